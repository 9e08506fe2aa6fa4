/** The package in an app with graphql 16, which Apollo Client 3 and graphql-request need. Other tests run 17. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buildClientSchema, buildSchema, findBreakingChanges, getIntrospectionQuery } from 'graphql';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { blockOf } from '../guide/pages.ts';
import { type Child, startChild } from '../servers/child.ts';
import { eventually } from '../servers/wait.ts';
import { type App, emptyFolder, installed, installMilliseconds, isPinned, npmInstall, run } from './installed.ts';

const definitions = `
import { GraphQLError, versionInfo } from 'graphql';
import { collection, counter, defineCollections, int, string } from 'tideline';

export default defineCollections(
  { notes: collection('Note', { text: string(), stars: int(), likes: counter() }) },
  {
    plugins: [{ onContextBuilding: ({ extendContext }) => extendContext({ major: versionInfo.major }) }],
    extend(builder) {
      builder.queryField('versions', (t) =>
        t.intList({ resolve: (_, __, context) => [versionInfo.major, context.major] }));
      builder.mutationField('buy', (t) =>
        t.int({ resolve() { throw new GraphQLError('none left', { extensions: { code: 'SOLD_OUT' } }); } }));
    },
  },
);`;

const contracts = `
import { mkdtempSync } from 'node:fs';
import { memoryTables } from 'tideline/replica';
import { describeTable } from 'tideline/replica/contracts';
import { describeBlobStore } from 'tideline/server/contracts';
import { volumeStore } from './volume-store.ts';

describeTable('a table of the app', async () => ({ tables: memoryTables }));
describeBlobStore('a store of the app', async () => ({ store: volumeStore(mkdtempSync('volume-')) }));`;

const device = `
import apollo from '@apollo/client';
import { request } from 'graphql-request';
import { createApolloClient } from 'tideline/apollo';
import { createClient } from 'tideline/client';

const { gql } = apollo;
const url = process.argv[2];
const client = createClient({ url, autoSync: true, waitFor: 'server' });
const app = createApolloClient(client);
const mutation = gql('mutation ($note: NoteInput!) { upsertNote(note: $note) { note { _id } } }');
const query = gql(\`query ($stars: Int = 77, $all: Boolean!) {
  notes(where: { stars: { eq: $stars } }) { nodes { text @include(if: $all) stars @skip(if: $all) } }
}\`);
const show = ({ notes }) => console.log(notes.nodes.map(({ text, stars }) => [text, stars ?? 'none']).join());

await app.mutate({ mutation, variables: { note: { text: 'bread', stars: 77 } } });
show(await request(url, query, { all: true }));
show((await app.query({ query, variables: { all: true } })).data);
await client.close();`;

const tideline = 'node_modules/.bin/tideline';
let app: App;
let server: Child;
let url: string;

beforeAll(async () => {
  app = await emptyFolder();
  const libraries = { '@apollo/client': '3.14.0', 'graphql-request': '7.4.0', react: '19', vitest: '5' };
  const dependencies = { graphql: isPinned ? '16.15.0' : '16', ...libraries };
  await writeFile(join(app.path, 'package.json'), JSON.stringify({ type: 'module', dependencies }));
  await writeFile(join(app.path, 'collections.ts'), definitions);
  await npmInstall(app.path, (await installed()).tarball);
  server = startChild(process.execPath, [tideline], { cwd: app.path, env: { PORT: '0', LOG_LEVEL: 'warn' } });
  await server.said('/graphql\n');
  url = /http:\S+\/graphql/.exec(server.lastWords)?.[0] ?? '';
  await eventually('the server is ready', async () => (await fetch(new URL('/health/ready', url))).ok);
}, 2 * installMilliseconds);
afterAll(async () => {
  await server?.end('SIGTERM');
  await app?.[Symbol.asyncDispose]();
});

async function ask(query: string, variables = {}) {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
  return JSON.parse(await (await fetch(url, { ...request, body: JSON.stringify({ query, variables }) })).text());
}

const node = async (...args: string[]) =>
  (await run(process.execPath, args, { cwd: app.path, env: { NO_COLOR: '1' } })).stdout;

const upsert = 'mutation ($note: NoteInput!) { upsertNote(note: $note, clientMutationId: "m") { clientMutationId } }';
const refusalOf = (argument: string) => ({ errors: [{ extensions: { code: 'BAD_USER_INPUT', argument } }] });

it("Custom resolvers run with the app's graphql, and their errors keep their codes", async () => {
  expect(await ask('{ versions }')).toMatchObject({ data: { versions: [16, 16] } });
  expect(await ask('mutation { buy }')).toMatchObject({ errors: [{ extensions: { code: 'SOLD_OUT' } }] });
});

it('A subscription with variables shows a mutation, and refuses an invalid variable', async () => {
  const client = createClient({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket });
  const query = `subscription ($stars: Int, $all: Boolean = true) {
    notes(where: { stars: { eq: $stars } }) { nodes @include(if: $all) { text } }
  }`;
  const events = client.iterate({ query, variables: { stars: 5 } });
  expect(await events.next()).toMatchObject({ value: { data: { notes: { nodes: [] } } } });

  const written = await ask(upsert, { note: { text: 'milk', stars: 5 } });

  expect(written.data).toEqual({ upsertNote: { clientMutationId: 'm' } });
  expect(await events.next()).toMatchObject({ value: { data: { notes: { nodes: [{ text: 'milk' }] } } } });
  const refused = client.iterate({ query, variables: { stars: 'five' } }).next();
  expect((await refused).value).toMatchObject(refusalOf('stars'));
  await client.dispose();
});

it('An invalid filter is refused with its place, also once the operation has a plan', async () => {
  const query = 'query ($where: NoteFilter) { notes(where: $where) { totalCount } }';
  const count = (stars: unknown) => ask(query, { where: { stars: { in: [stars] } } });
  for (const stars of [8, 9]) expect((await count(stars)).data).toEqual({ notes: { totalCount: 0 } });

  expect(await count('many')).toMatchObject(refusalOf('where.stars.in.0'));
});

it('An infinite number is refused, although graphql 16 accepts its literal', async () => {
  await ask(upsert, { note: { _id: 'endless' } });
  const mutation = 'mutation { updateNote(id: "endless", increment: { likes: 1e999 }) { note { _id } } }';

  expect(await ask(mutation)).toMatchObject(refusalOf('increment.likes'));
});

it('Apollo Client 3 writes and reads through the device client, and graphql-request sees the write', async () => {
  await writeFile(join(app.path, 'device.js'), device);

  expect(await node('device.js', url)).toBe('bread,none\nbread,none\n');
});

it('The commands import, export and check, and print the schema that a client of graphql 17 sees', async () => {
  const note = { _id: 'tea', text: 'green', stars: 1 };
  await writeFile(join(app.path, 'notes.ndjson'), JSON.stringify(note));

  await node(tideline, 'import', 'notes', 'notes.ndjson', '--url', url);
  await node(tideline, 'export', 'notes', '--url', url);

  expect(await readFile(join(app.path, 'export/notes.ndjson'), 'utf8')).toContain('"text":"green"');
  await node(tideline, 'check', '--url', url);
  const seen = buildClientSchema((await ask(getIntrospectionQuery({ inputValueDeprecation: true }))).data);
  expect(findBreakingChanges(buildSchema(await node(tideline, 'print-schema')), seen)).toEqual([]);
});

it("The contracts run in the app's Vitest", async () => {
  await writeFile(join(app.path, 'volume-store.ts'), blockOf('docs/guide/blob-stores.md', 'ts', 'volume').text);
  await writeFile(join(app.path, 'contracts.test.ts'), contracts);

  expect(await node('node_modules/.bin/vitest', 'run')).toMatch(/RUN +v5\..*Tests +\d+ passed/s);
});
