/** What the compiler says to the scopes and optimistic functions of an app. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { compilerErrors } from '../../../servers/compiler.ts';
import { root } from '../../../tidy/source-files.ts';

const head = `import * as t from 'tideline';
import { createClient } from 'tideline/client';
import { createApolloClient } from 'tideline/apollo';
const plain = {
  parts: t.collection('Part', { name: t.string(), stock: t.counter(), size: t.map({ width: t.int() }) }),
  jobs: t.collection('Job', {
    status: t.enumeration('Status', ['OPEN', 'DONE', 'ARCHIVED']), crew: t.mapOf(t.boolean()), tags: t.setOf(t.string()),
  }),
  lines: t.collection('Line', { job: t.reference('jobs', { reverse: 'lines' }), count: t.int() }),
};
const defined = t.defineCollections(plain);
const url = '/graphql';
const client = createClient<typeof defined>({ url });`;

const scope = (collection: string, where: string) => `client.sync({ collection: '${collection}', where: ${where} });`;
const window = (members: string) => `client.sync({ collection: 'parts', ${members} });`;
const optimistic = (run: string) => `createClient<typeof defined>({ url, optimistic: { run: ${run} } });`;
const options = [
  "url, sync: [{ collection: 'parts' }, { collection: 'jobs', where: { status: { ne: 'ARCHIVED' } } }]",
  "optimistic: { completeJob: ({ id }, { update }) => update('jobs', id, { set: { status: 'DONE' } }) }",
].join();

const right = [
  ...['<typeof defined>', '<typeof plain>', ''].map((types) => `createClient${types}({ ${options} });`),
  `createClient({ ${options} }).sync({ collection: 'any', where: { thing: 1 } });`,
  'createApolloClient(client);',
  scope('lines', "{ jobId: { in: ['j'] }, _id: { ne: 'l' }, job: { is: { status: { eq: 'OPEN' } } } }"),
  scope('parts', "{ or: [{ name: { contains: 'a', mode: 'INSENSITIVE' } }, { not: { size: { width: { gt: 1 } } } }] }"),
  scope('jobs', "{ crew: { key: 'ann', eq: true }, tags: { contains: 'a' }, lines: { some: { count: { gt: 0 } } } }"),
  scope('jobs', '{ lines: { none: {} } }'),
  window("orderBy: { name: 'DESC' }, first: 30, files: true"),
  window("where: { stock: { gt: 0 } }, orderBy: [{ size: { width: 'ASC' } }, { _id: 'DESC' }], first: 30"),
  optimistic(
    "(args: { id: string; n: number }, { update }) => update('parts', args.id, { increment: { stock: -args.n } })",
  ),
  optimistic("({ job, count }, { upsert }) => { upsert('lines', { job, count }); }"),
];

const wrong = [
  "createClient<typeof plain>({ url, sync: [{ collection: 'prats' }] });",
  scope('jobs', "{ staus: { eq: 'OPEN' } }"),
  scope('jobs', "{ status: { eq: 'OPEN' }, tgas: { contains: 'a' } }"),
  scope('jobs', "{ status: { eq: 'OPNE' } }"),
  scope('jobs', "{ status: { gt: 'OPEN' } }"),
  scope('jobs', "{ name: { eq: 'of a part' } }"),
  scope('jobs', "{ and: [{ not: { staus: { eq: 'OPEN' } } }] }"),
  scope('jobs', '{ lines: { some: { cuont: { gt: 0 } } } }'),
  scope('lines', "{ job: { is: { staus: { eq: 'OPEN' } } } }"),
  scope('parts', '{ size: { widht: { gt: 1 } } }'),
  window("orderBy: { nmae: 'DESC' }, first: 30"),
  window("orderBy: { name: 'DOWN' }, first: 30"),
  optimistic("({ id }, { update }) => update('jbos', id, {})"),
  optimistic("({ id }, { update }) => update('jobs', id, { set: { staus: 'DONE' } })"),
];

it('compiles scopes and optimistic functions that fit the definitions, and no misspelled one', async () => {
  const lines = [...head.split('\n'), ...right, ...wrong];
  const folder = await mkdtemp(join(root, 'test/clients/node_modules/.typed-'));
  await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  await writeFile(join(folder, 'app.mts'), lines.join('\n'));
  const project = { extends: join(root, 'clients/tsconfig.json'), include: [], files: ['app.mts'] };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(project));

  const errors = await compilerErrors(folder);

  const refused = [...errors.matchAll(/^app\.mts\((\d+)/gm)].map(([, line]) => lines[Number(line) - 1]);
  expect([...new Set(refused)], errors).toEqual(wrong);
});
