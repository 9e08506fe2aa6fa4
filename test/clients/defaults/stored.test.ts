/** The admin tells stored values from the defaults that stand in for missing values. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { command } from '../../../cli/commands/export.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { runCommand } from '../../cli/start-script.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { openServer } from '../../servers/tideline.ts';
import { dataOf, defaults, openTeam, release } from './releases.ts';

const tasks = [
  { _id: 'missing', place: { town: 'Ulm' } },
  { _id: 'null', priority: null },
  { _id: 'same', priority: 3, place: { zone: 'north' }, tags: ['a'] },
];

async function openDeployed() {
  const site = await openTeam(tasks);
  await site.deploy(release({ defaults }));
  return site;
}

const found = (where: string) => `{ documents(collection: "tasks", where: ${where}) { totalCount nodes { _id } } }`;
const page = (...ids: readonly string[]) => ({
  documents: { totalCount: ids.length, nodes: ids.map((_id) => ({ _id })) },
});

it.for([
  ['{ path: "priority", isStored: false }', page('missing', 'null')],
  ['{ path: "priority", isStored: true }', page('same')],
  ['{ path: "priority", eq: 3, isStored: false }', page('missing', 'null')],
  ['{ path: "place.zone", isStored: false }', page('missing', 'null')],
  ['{ path: "tags", isStored: false }', page('missing', 'null')],
  ['{ path: "_id", isStored: false }', page()],
] as const)('%s finds documents by what they store', async ([where, expected]) => {
  await using site = await openDeployed();

  expect(await dataOf(site.admin.execute(found(where)))).toEqual(expected);
});

it('the admin gives a value to the documents that store none, even the default', async () => {
  await using site = await openDeployed();
  const where = '{ path: "priority", isStored: false }';

  await dataOf(
    site.admin.execute(`mutation {
      updateMany(collection: "tasks", where: ${where}, operations: [{ set: { path: "priority", value: 3 } }]) { __typename }
    }`),
  );

  expect(await dataOf(site.admin.execute(found(where)))).toEqual(page());
});

it('only the admin learns what a document stores', async () => {
  await using site = await openDeployed();
  const stored = '{ document(collection: "tasks", id: "missing") { storedValue } }';
  const ann = site.user('ann');

  expect(await dataOf(site.admin.execute(stored))).toEqual({ document: { storedValue: { team: 'red', ...tasks[0] } } });
  for (const query of [stored, found('{ path: "cost", isStored: true }')])
    expect((await ann.execute(query)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
});

it('export --stored leaves out the defaults that stand in', async () => {
  await using folder = await temporaryFolder();
  const DATA_DIR = join(folder.path, 'data');
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import * as t from 'tideline';
    const tasks = t.collection('Task', { priority: t.int({ required: true, default: 3 }) });
    export default t.defineCollections({ tasks }, { api: { nonNull: true } });`,
  );
  {
    await using before = await openServer({ DATA_DIR });
    await before.run('mutation { upsertMany(collection: "tasks", documents: [{ _id: "a" }]) { __typename } }');
  }
  await using server = await openServer({ DATA_DIR, COLLECTIONS });
  const exported = async (...flags: readonly string[]) => {
    await runCommand(command, '--url', server.url, '--output', folder.path, ...flags);
    return JSON.parse(await readFile(join(folder.path, 'tasks.ndjson'), 'utf8'));
  };

  expect(await exported()).toEqual({ _id: 'a', priority: 3 });
  expect(await exported('--stored')).toEqual({ _id: 'a' });
});

it('readDefaults needs nonNull', () => {
  const definitions = t.defineCollections({}, { api: { nonNull: false, readDefaults: true } });

  expect(() => checkDefinitions(definitions)).toThrow('api.readDefaults needs api.nonNull');
});
