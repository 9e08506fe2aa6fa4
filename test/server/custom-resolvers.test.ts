/** The checkout of docs/guide/custom-resolvers.md, at two replicas of one site. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { blockOf } from '../guide/pages.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';

const buy = 'mutation Buy($product: ID!) { checkOut(product: $product, pieces: 1) { _id product { stock } } }';

let folder: string;
let redis: RedisServer;
let a: EmbeddedServer;
let b: EmbeddedServer;
let auditLog: string;
let COLLECTIONS: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-custom-resolvers-'));
  auditLog = join(folder, 'audit.log');
  COLLECTIONS = join(folder, 'collections.ts');
  const manifest = join(folder, 'documents.json');
  await writeFile(COLLECTIONS, blockOf('docs/guide/custom-resolvers.md', 'ts', 'collections').text);
  await writeFile(manifest, JSON.stringify({ buy }));
  redis = await startRedisWithLog();
  const settings = { REDIS_URL: redis.url, COLLECTIONS };
  a = await openServer({ ...settings, REPLICA_ID: 'a', AUDIT_LOG: auditLog, TRUSTED_DOCUMENTS: manifest });
  b = await openServer({ ...settings, REPLICA_ID: 'b' });
});
afterAll(async () => {
  for (const open of [a, b, redis]) await open?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

/** Adds a product that both replicas know. */
async function stock(product: string, pieces: number): Promise<void> {
  const add = `mutation ($product: ID!, $pieces: Float!) {
    upsertProduct(product: { _id: $product }) { product { _id } }
    updateProduct(id: $product, increment: { stock: $pieces }) { product { _id } }
  }`;
  const { token = '' } = await a.ask(add, { product, pieces });
  expect((await b.ask('{ products { totalCount } }', {}, { 'causality-token': token })).errors).toEqual([]);
}

const stockAt = async (server: EmbeddedServer, product: string) =>
  await server.run('query ($product: ID!) { product(id: $product) { stock } }', { product });

it('counts once for one Idempotency-Key, at whichever replica it arrives', async () => {
  await stock('lamp', 5);
  const headers = { 'idempotency-key': 'one' };
  const first = await a.ask(buy, { product: 'lamp' }, headers);
  expect(first.data).toEqual({ checkOut: { _id: expect.any(String), product: { stock: 4 } } });
  const again = await b.ask(buy, { product: 'lamp' }, { ...headers, 'causality-token': first.token ?? '' });
  expect(again.data).toEqual(first.data);
  expect(await stockAt(b, 'lamp')).toEqual({ product: { stock: 4 } });
});

it('may be a trusted document, and is in the audit log with all that it writes', async () => {
  await stock('desk', 1);
  const response = await fetch(`${a.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ documentId: 'buy', variables: { product: 'desk' } }),
  });
  const { data } = JSON.parse(await response.text());
  const lines = (await readFile(auditLog, 'utf8')).trim().split('\n');
  expect(JSON.parse(lines.at(-1) ?? '')).toMatchObject({
    documentId: 'buy',
    documents: { products: ['desk'], purchases: [data.checkOut._id] },
  });
});

it('costs its client as much as other mutations', async () => {
  await using limited = await openServer({
    COLLECTIONS,
    ACCESS: 'open',
    TRUST_PROXY: '1',
    CLIENT_COST_PER_MINUTE: '100',
  });
  const purchases = Array.from({ length: 10 }, (_, index) => `p${index}: checkOut(product: "a", pieces: 1) { _id }`);
  const { errors } = await limited.ask(`mutation { ${purchases} }`, {}, { 'x-forwarded-for': '203.0.113.7' });
  expect(errors).toMatchObject([{ extensions: { code: 'OPERATION_TOO_COSTLY' } }]);
});

it('does not hold up the end of the server', async () => {
  const file = join(folder, 'never.ts');
  await writeFile(
    file,
    `import { defineCollections } from 'tideline';
    const resolve = () => new Promise((release) => Object.assign(globalThis, { releaseResolver: release }));
    export default defineCollections({}, { extend: (builder) => builder.mutationField('never', (t) => t.boolean({ resolve })) });`,
  );
  const server = await openServer({ COLLECTIONS: file });
  const answered = server.ask('mutation { never }').catch(() => 'no answer');
  await eventually('the custom resolver is waiting', () => 'releaseResolver' in globalThis);
  await server[Symbol.asyncDispose]();
  expect(await answered).toBe('no answer');
  // Otherwise the resolver's time limit would end, and be logged, during another test.
  Reflect.get(globalThis, 'releaseResolver')(true);
});

it('sells the last piece once at two replicas, and nothing while they cannot reach Redis', async () => {
  const codeAt = async (server: EmbeddedServer, product: string) =>
    (await server.ask(buy, { product })).errors[0]?.extensions?.code ?? 'sold';
  await stock('sofa', 1);
  await stock('chair', 1);

  expect((await Promise.all([codeAt(a, 'sofa'), codeAt(b, 'sofa')])).sort()).toEqual(['OUT_OF_STOCK', 'sold']);

  await redis.stop();
  for (const server of [a, b])
    await eventually('the replica refuses', async () => (await codeAt(server, 'chair')) === 'STORE_UNAVAILABLE');
  for (const server of [a, b]) expect(await stockAt(server, 'chair')).toEqual({ product: { stock: 1 } });
});
