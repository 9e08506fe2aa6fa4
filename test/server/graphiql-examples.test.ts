/** GraphiQL's first tabs run on the user's own definitions. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadDefinitions } from '../../definitions/load.ts';
import { appSchema } from '../../schema/app-schema.ts';
import { buildSchema } from '../../schema/schema.ts';
import { examplesFor } from '../../server/graphiql/graphiql.ts';
import { openServer } from '../servers/tideline.ts';

/** @returns the names of the tabs, and the answer of the first after the mutation Add, if there is one */
async function tried(collections: string, options = '{}') {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-examples-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import * as t from 'tideline'; export default t.defineCollections({ ${collections} }, ${options});`,
  );
  const definitions = await loadDefinitions(COLLECTIONS);
  const queries = examplesFor(appSchema(buildSchema(definitions)), definitions).map(({ query }) => query);
  await using server = await openServer({ COLLECTIONS });
  for (const query of queries.filter((text) => text.includes('mutation Add'))) await server.run(query);
  const names = queries.map((query) => /^(?:query|mutation|subscription) (\w+)/m.exec(query)?.[1]);
  return { names, shown: await server.run(queries[0] ?? '') };
}

const _id = expect.any(String);

it('The example of a write passes the checks of all required fields', async () => {
  const { names, shown } = await tried(`people: t.collection('Person', {
    name: t.string({ was: 'called' }),
    email: t.email({ required: true }),
    age: t.int({ required: true, min: 18 }),
    level: t.enumeration('Level', ['LOW', 'HIGH'], { required: true }),
    credit: t.decimal({ required: true, max: '5' }),
    number: t.int64({ required: true, min: 9007199254740993n }),
    address: t.map({ code: t.string({ required: true, maxLength: 2 }) }, { required: true }),
    tags: t.list(t.string(), { required: true }),
    salary: t.int({ read: t.role('boss') }),
    boss: t.reference('people'),
    photo: t.attachment(),
  })`);

  expect(names).toEqual(['People', 'Add', 'Watch', 'Files']);
  const person = { _id, name: 'Hello', email: 'ada@example.com', age: 18, level: 'LOW', credit: '5' };
  expect(shown).toEqual({
    people: { totalCount: 1, nodes: [{ ...person, number: '9007199254740993', tags: [], bossId: null }] },
  });
});

it('The examples prefer a collection whose documents need no other document', async () => {
  const { shown } = await tried(`tasks: t.collection('Task', { project: t.reference('projects', { required: true }) }),
    projects: t.collection('Project', { budget: t.int() })`);

  expect(shown).toEqual({ projects: { totalCount: 1, nodes: [{ _id, budget: null }] } });
});

it('The examples leave out private collections, and write no field that the server sets', async () => {
  const { shown } = await tried(`secrets: t.collection('Secret', { text: t.string() }, { api: false }),
    notes: t.collection('Note', { author: t.string({ onCreate: t.claim('sub') }), text: t.string(),
      day: t.date({ onCreate: t.now, required: true }) })`);

  expect(shown).toMatchObject({ notes: { nodes: [{ author: null, text: 'Hello', day: expect.any(String) }] } });
});

it('No write is offered if no value is known to pass', async () => {
  const { names } = await tried(
    "countries: t.collection('Country', { code: t.string({ required: true, pattern: /^\\d{3}$/ }) })",
    '{ api: { generic: true } }',
  );

  expect(names).toEqual(['Countries', 'Watch', 'Files', 'ThisReplica']);
});

it('Without definitions, the examples use the generic API', async () => {
  const { names, shown } = await tried('');

  expect(names).toEqual(['Documents', 'Add', 'Watch', 'Files', 'ThisReplica']);
  expect(shown).toEqual({ documents: { totalCount: 1, nodes: [{ _id, value: { _id, text: 'Hello' } }] } });
});

it('Without the generic API, the examples keep to the schema that users see', async () => {
  const options = '{ api: { generic: false } }';
  const defined = await tried(
    "days: t.collection('Day', { day: t.date({ required: true, was: 'The Day' }) })",
    options,
  );
  const empty = await tried('', options);

  expect(defined.names).toEqual(['Days', 'Add', 'Watch', 'Files']);
  expect(defined.shown).toEqual({ days: { totalCount: 1, nodes: [{ _id, day: '2026-02-28' }] } });
  expect(empty).toEqual({ names: ['Viewer', 'Files'], shown: { viewer: { subject: null } } });
});
