/** Tideline's own clients against definitions that take the built-in names which these clients use. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { command as exportCommand } from '../../cli/commands/export.ts';
import { command as importCommand } from '../../cli/commands/import.ts';
import { command as updateCommand } from '../../cli/commands/update.ts';
import { collectionDocuments } from '../../clients/connection/collection-documents.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { buildSchema } from '../../schema/schema.ts';
import { examplesFor } from '../../server/graphiql/graphiql.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { Page } from './adapters/page.ts';

const types = [
  'Order',
  'Filter',
  'Document',
  'Collection',
  'Replica',
  'JSON',
  'CausalToken',
  'UpdateOperation',
  'Many',
];
const definitions = `import { collection, defineCollections, int } from 'tideline';
export default defineCollections({
  changes: collection('Change', { n: int() }),
  ${types.map((type) => `${type.toLowerCase()}s: collection('${type}', { n: int() }),`).join('\n')}
});`;

let folder: string;
let server: EmbeddedServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-names-'));
  await writeFile(join(folder, 'collections.ts'), definitions);
  server = await openServer({ COLLECTIONS: join(folder, 'collections.ts') });
});
afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

it('the commands import, update and export', async () => {
  const file = join(folder, 'given.ndjson');
  await writeFile(file, '{"_id":"a","n":1}\n{"_id":"b","n":2}\n');
  const [url, from] = [['--url', server.url], { from: 'user' } as const] as const;
  await importCommand.parseAsync(['orders', file, ...url], from);
  await updateCommand.parseAsync(['orders', '--where', '{"path":"n","eq":2}', '--set', '{"n":3}', ...url], from);
  await exportCommand.parseAsync(['--output', folder, ...url], from);
  expect(await readFile(join(folder, 'orders.ndjson'), 'utf8')).toBe('{"_id":"a","n":1}\n{"_id":"b","n":3}\n');
});

it('the routes without GraphQL, and those of RxDB, find documents', async () => {
  await server.run('mutation { upsertChanges(documents: [{ _id: "a", n: 1 }, { _id: "b", n: 2 }]) { __typename } }');
  const post = async (path: string, json: object) => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(json) };
    return (await fetch(`${server.url}/api/v1/${path}`, request)).json();
  };
  const found = await post('store/find', { collection: 'changes', orderBy: [{ path: 'n', direction: 'DESC' }] });
  expect(found.documents).toMatchObject([{ _id: 'b' }, { _id: 'a' }]);
  expect((await post('replication/changes/pull', {})).documents).toMatchObject([{ _id: 'a' }, { _id: 'b' }]);
});

it('the adapter for TanStack DB writes, copies, and watches in an order', async () => {
  const page = new Page({ url: `${server.url}/graphql` }, { collection: 'documents' });
  await page.collection.preload();
  await page.collection.insert({ _id: 'a', n: 1 }).isPersisted.promise;
  await server.run('mutation { upsertDocument(document: { _id: "b", n: 2 }) { __typename } }');
  await expect.poll(() => page.rows.map(({ _id }) => _id)).toEqual(['a', 'b']);
  await page.close();

  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
  const variables = { collection: 'documents', orderBy: [{ path: 'n', direction: 'DESC' }], first: 1 };
  const { value } = await client.iterate({ query: collectionDocuments.live, variables }).next();
  expect(value.data.documents.inserted).toMatchObject([{ node: { value: { _id: 'b' } } }]);
  await client.dispose();
});

it('the examples of GraphiQL run', async () => {
  const served = await loadDefinitions(join(folder, 'collections.ts'));
  const queries = examplesFor(buildSchema(served), served).map(({ query }) => query);
  const runnable = queries.filter((query) => !/^subscription|\$file/m.test(query));
  expect(runnable.length).toBeGreaterThan(1);
  for (const query of runnable) expect((await server.ask(query)).errors, query).toEqual([]);
});
