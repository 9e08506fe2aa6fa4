/** `extensions.explain`, the log of slow operations, and the warning of scans, on real servers. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { telemetryLimits } from '../../common/limits/telemetry.ts';
import type { Explanation } from '../../resolvers/profile.ts';
import { OncePerShape } from '../../server/execution/once-per-shape.ts';
import type { Result } from '../../server/operation/result.ts';
import { type EmbeddedServer, type Environment, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

const definitions = (line: string) => `
import { collection, dateTime, defineCollections, int, list, mapOf, reference, signedIn, string } from 'tideline';
export default defineCollections({
  shops: collection('Shop', { name: string() }, { access: { read: signedIn } }),
  orders: collection(
    'Order',
    {
      shop: reference('shops', { reverse: 'orders' }),
      state: string({ was: 'status' }),
      note: string(),
      amount: int(),
      placedAt: dateTime(),
      tags: list(string()),
      seenBy: mapOf(int()),
    },
    { access: { read: signedIn }, ${line} },
  ),
}, {
  extend(builder, { reader }) {
    builder.queryField('late', (t) => t.int({
      async resolve(_, __, context) {
        await Promise.resolve();
        return (await reader(context).find('orders', { where: { shopId: { eq: 's1' } }, first: 5 })).length;
      },
    }));
  },
});`;

const admin = bearer(adminSecret);
const orders = telemetryLimits.scanWarningDocuments;
const logged: { readonly message: string; readonly fields: object }[] = [];
const logger = { info() {}, error() {}, warn: (fields: object, message: string) => logged.push({ message, fields }) };
let folder: string;
let server: EmbeddedServer;
let starts = 0;

async function restart(line: string, settings: Environment = {}): Promise<void> {
  if (starts > 0) await server[Symbol.asyncDispose]();
  const COLLECTIONS = join(folder, `collections-${starts++}.ts`);
  await writeFile(COLLECTIONS, definitions(line));
  const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  server = await openServer({ COLLECTIONS, DATA_DIR: join(folder, 'data'), ...keys, ...settings }, { logger });
  await eventually('the indexes are built', () => server.tideline.replica.status.unindexedCount === 0);
  logged.length = 0;
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-explain-'));
  await restart('');
  const documents = Array.from({ length: orders }, (_, at) => ({
    ...{ _id: `o${at}`, shop: `s${at % 4}`, state: at % 10 === 0 ? 'open' : 'done', amount: at },
    ...{ placedAt: new Date(at * 1_000).toISOString(), tags: [`t${at % 50}`], seenBy: { [`u${at % 50}`]: 1 } },
  }));
  const write = `mutation ($documents: [OrderInput!]!) {
    upsertShops(documents: [{ _id: "s0" }, { _id: "s1" }, { _id: "s2" }, { _id: "s3" }]) { __typename }
    upsertOrders(documents: $documents) { __typename } }`;
  expect((await server.ask(write, { documents }, admin)).errors).toEqual([]);
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

async function post(query: string, extensions: object = { explain: true }, who = admin): Promise<Result> {
  const headers = { 'content-type': 'application/json', ...who };
  const body = JSON.stringify({ query, extensions });
  const result: Result = await (await fetch(`${server.url}/graphql`, { method: 'POST', headers, body })).json();
  expect(result.errors).toBeUndefined();
  return result;
}

const explain = async (query: string) => (await post(query)).extensions?.explain ?? expect.unreachable('it explains');

function connect(who = admin) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams: who });
  const open = (query: string, extensions = {}) => {
    const events = client.iterate({ query, extensions });
    return async (): Promise<Result> => (await events.next()).value;
  };
  return { open, [Symbol.asyncDispose]: async () => client.dispose() };
}

const openOrders =
  '{ orders(where: { state: { eq: "open" } }, orderBy: [{ placedAt: DESC }], first: 3) { nodes { _id } } }';
const scanOfOpenOrders: Explanation = {
  path: 'orders',
  collection: 'orders',
  index: null,
  // The scan tests a few fields of each, and then the page fetches its documents.
  documentsRead: orders + 3,
  milliseconds: expect.any(Number),
  suggestedIndex: "indexes: [['state', 'placedAt']]",
};

describe('extensions.explain', () => {
  it('is the same by GET and POST, without and with a plan, and over the WebSocket', async () => {
    const parameters = new URLSearchParams({ query: openOrders, extensions: '{"explain":true}' });
    await using socket = connect();

    const results = [
      await post(openOrders),
      await post(openOrders),
      await socket.open(openOrders, { explain: true })(),
    ];
    results.push(await (await fetch(`${server.url}/graphql?${parameters}`, { headers: admin })).json());

    for (const { extensions } of results) expect(extensions?.explain).toEqual([scanOfOpenOrders]);
    expect((await post(openOrders, {})).extensions).not.toHaveProperty('explain');
  });

  it('sums the fields under a list, and counts totalCount for its page', async () => {
    const fields = await explain(`{ all: shops { nodes { orders(first: 2) { nodes { shop { name } } } } }
      order(id: "o1") { amount }
      counted: orders(where: { amount: { lt: 5 } }, first: 0) { totalCount } }`);

    expect(Object.fromEntries(fields.map(({ path, index, documentsRead }) => [path, [index, documentsRead]]))).toEqual({
      all: ["['_id']", 4],
      'all.nodes.orders': ["['shop']", 8],
      'all.nodes.orders.nodes.shop': ["['_id']", 8],
      order: ["['_id']", 1],
      counted: [null, orders],
    });
  });

  it.each([
    ['an aggregate', '{ ordersAggregate(where: { amount: { lt: 0 } }) { groups { count } } }'],
    ['the generic API', '{ documents(collection: "orders", where: { path: "amount", lt: 0 }) { totalCount } }'],
    ['a mutation', 'mutation { removeOrders(where: { amount: { lt: 0 } }) { __typename } }'],
  ])('explains %s', async (_, query) => {
    expect(await explain(query)).toMatchObject([{ index: null, suggestedIndex: "indexes: [['amount']]" }]);
  });

  it.each([
    '{ orders(where: { shopId: { eq: "s1" } }) { totalCount } }',
    '{ documents(collection: "orders", where: { path: "shop", in: ["s1", "s2"] }, last: 5) { totalCount } }',
    '{ ordersAggregate(groupBy: [shop]) { groups { count } } }',
  ])('shows that counts from an index read no document: %s', async (query) => {
    expect(await explain(query)).toMatchObject([{ index: "['shop']", documentsRead: 0, suggestedIndex: null }]);
  });

  it('explains `changes`, each under its own path', async () => {
    const fields = await explain(`{
      ofShop: changes(collection: "orders", where: { path: "shop", eq: "s1" }, first: 2) { hasMore }
      shops: changes(collection: "shops") { hasMore }
      late }`);

    expect(fields.map(({ path, collection, index }) => [path, collection, index]).sort()).toEqual([
      ['late', 'orders', "['shop']"],
      ['ofShop', 'orders', "['shop']"],
      ['shops', 'shops', "['_id']"],
    ]);
    expect(fields.find(({ path }) => path === 'shops')?.documentsRead).toBeGreaterThanOrEqual(4);
  });

  it('explains a custom resolver that awaits before it reads', async () => {
    expect(await explain('{ late }')).toContainEqual(expect.objectContaining({ path: 'late', index: "['shop']" }));
  });

  it('is in the first event of a subscription only, also if others have it open', async () => {
    const query = `subscription { orders(where: { shopId: { eq: "s2" } }, first: 2) { nodes { note shop { name } } } }`;
    await using socket = connect();
    const plain = socket.open(query);
    await plain();
    const explained = socket.open(query, { explain: true });

    expect((await explained()).extensions?.explain).toMatchObject([
      { path: 'orders', index: "['shop']" },
      { path: 'orders.nodes.shop', collection: 'shops' },
    ]);
    await post('mutation { updateOrder(id: "o10", set: { note: "gift" }) { __typename } }', {});
    for (const next of [plain, explained]) expect((await next()).extensions).not.toHaveProperty('explain');
  });

  it('warns only the user who has asked for it, among those who see the same', async () => {
    const query = 'subscription { orders(first: 1) { nodes { shop { name } } } }';
    await using ann = connect(bearer(await tokenOf({ sub: 'ann' })));

    const warnings = [];
    for (const explain of [true, false, true])
      warnings.push((await ann.open(query, { explain })()).extensions?.warnings);

    expect(warnings.map((all) => String(all).includes('admin only'))).toEqual([true, false, true]);
  });

  it('tells a user that it is for the admin, and answers the operation', async () => {
    const ann = bearer(await tokenOf({ sub: 'ann' }));
    await using socket = connect(ann);
    const query = '{ shops(first: 1) { nodes { _id } } }';

    const results = [await post(query, { explain: true }, ann)];
    results.push(await socket.open(`subscription ${query}`, { explain: true })());

    for (const { data, extensions } of results) {
      expect(data).toEqual({ shops: { nodes: [{ _id: 's0' }] } });
      expect(extensions).not.toHaveProperty('explain');
      expect(extensions?.warnings).toEqual([expect.stringContaining('explain is for the admin only')]);
    }
  });

  it('suggests the keys of a map, and nothing for a part of a text', async () => {
    const [ofKey] = await explain(
      '{ documents(collection: "orders", where: { path: "seenBy.u7", exists: true }) { totalCount } }',
    );
    const [ofText] = await explain('{ orders(where: { note: { contains: "if" } }) { totalCount } }');

    expect([ofKey?.suggestedIndex, ofText?.suggestedIndex]).toEqual(["indexes: [['seenBy']]", null]);
  });

  it('suggests a line that, pasted into the definitions, serves the query', async () => {
    const query = `{ orders(where: { state: { eq: "open" }, tags: { contains: "t10" } }, orderBy: [{ placedAt: DESC }], first: 3) {
      totalCount nodes { _id } } }`;
    const before = await post(query);

    await restart(before.extensions?.explain?.[0]?.suggestedIndex ?? expect.unreachable('it suggests an index'));
    // The replica builds a new index in the background.
    await expect.poll(async () => (await post(query)).extensions?.explain?.[0]?.documentsRead).toBe(3);

    const after = await post(query);
    expect(after.data).toEqual(before.data);
    expect(after.extensions?.explain).toMatchObject([
      { index: "['state', 'tags', 'placedAt']", documentsRead: 3, suggestedIndex: null },
    ]);
  });
});

describe('the log', () => {
  const lines = (message: string) =>
    logged.filter((line) => line.message.includes(message)).map(({ fields }) => fields);

  it('warns of a large scan in development: in each answer, and once in the log', async () => {
    await restart('');

    const results = [await post(openOrders, {}), await post(openOrders.replace('open', 'done'), {})];
    await post('{ shops(where: { name: { eq: "x" } }) { totalCount } }', {});

    const warning = "orders scans the collection orders: add indexes: [['state', 'placedAt']] to its definition";
    for (const { extensions } of results) expect(extensions?.warnings).toEqual([warning]);
    expect(lines('scans a large collection')).toEqual([scanOfOpenOrders]);
  });

  it('names a slow operation of a user once, without its values; production has no warning of scans', async () => {
    await restart('', { SLOW_OPERATION_MILLISECONDS: '0', PUBLIC_URL: 'http://127.0.0.1' });
    const ann = bearer(await tokenOf({ sub: 'ann' }));

    const { extensions } = await post(`query Open ${openOrders}`, {}, ann);
    await post(`query Open ${openOrders.replace('open', 'done')}`, {}, ann);
    await post('{ order(id: "o1") { amount } }', {}, ann);

    expect(lines('is slow')).toEqual([
      { operation: 'Open', kind: 'query', milliseconds: expect.any(Number), fields: [scanOfOpenOrders] },
    ]);
    expect([lines('scans'), extensions?.warnings]).toEqual([[], undefined]);
  });

  it('has few lines in a window, however many shapes clients send', () => {
    let now = 0;
    const once = new OncePerShape(() => now, 2, 60);

    expect([...'aabc'].map((shape) => once.admits(shape))).toEqual([true, false, true, false]);
    now = 60;
    expect([...'cab'].map((shape) => once.admits(shape))).toEqual([true, true, false]);
  });
});
