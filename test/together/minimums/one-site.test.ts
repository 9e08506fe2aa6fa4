/** The minimums of counters in a site of two replicas, by each way to write. */
import { beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { collection, counter, defineCollections, int } from '../../../definitions/language.ts';
import { refusedCollection } from '../../../replica/values/collections.ts';
import { putRecord } from '../../../resolvers/constraints/deciders.ts';
import { writeEach } from '../../../server/deciders/records.ts';
import type { Hub } from '../../world/hub.ts';
import { settled, shareWorld } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import {
  add,
  asAdmin,
  collectionsWith,
  create,
  edit,
  generic,
  leftOf,
  nodesOf,
  openChain,
  run,
  rush,
  tally,
  write,
} from './shops.ts';

let site: Hub;
let a: WorldServer;
let b: WorldServer;

shareWorld();
beforeAll(async () => {
  site = await openChain({ replicas: 2, collections: collectionsWith(0, { isLinked: false }) });
  [a, b] = [site.site.at(0), site.site.at(1)];
});

async function stock(id: string, fields: string): Promise<void> {
  expect(await write(a, create(id, fields))).toBe('ok');
  await settled();
}

it('C50: buyers at two replicas get exactly the stock, and no sale is made twice while it lasts', async () => {
  await stock('rush', 'left: 100');
  const positionOf = () => a.tideline.replica.status.version.reduce((sum, { position }) => sum + position, 0);
  const before = positionOf();

  expect(await rush([a, b], 'rush', 45)).toEqual({ ok: 90 });
  await settled();
  expect(positionOf() - before).toBe(90);

  expect(await rush([a, b], 'rush', 20)).toEqual({ ok: 10, PRECONDITION_FAILED: 30 });
  await settled();
  expect([await leftOf(a, 'rush'), await leftOf(b, 'rush')]).toEqual([0, 0]);
});

it('a sale that has seen a void one runs again, and keeps nothing of it', async () => {
  await stock('chained', 'left: 10, note: ""');
  const buy = (server: WorldServer, name: string, amount: number) =>
    write(server, `buy(id: "chained", name: "${name}", amount: ${amount})`);

  const outcomes = await Promise.all([buy(b, 'x', 7), buy(a, 'y', 6), buy(b, 'p', 1), buy(a, 'q', 1)]);

  await settled();
  const loser = outcomes[0] === 'ok' ? 'y' : 'x';
  expect(tally(outcomes)).toEqual({ ok: 3, PRECONDITION_FAILED: 1 });
  const query = 'sales(where: { item: { eq: "chained" } }) { nodes { buyers } }';
  const sales = await nodesOf(a, query, z.object({ buyers: z.string() }));
  expect(sales.map(({ buyers }) => buyers.includes(loser))).toEqual([false, false, false]);
});

it('C50: a cut-off replica refuses a decrement for now, and takes an increment and other edits', async () => {
  await stock('cut', 'left: 0');
  b.cutFromRedis();
  await World.present.pass(10_000);

  const outcomes = [add('cut', -1), add('cut', 2), add('cut', -1), edit('cut', 'set: { note: "n" }')];
  const codes = [];
  for (const fields of outcomes) codes.push(await write(b, fields));

  b.healRedis();
  await settled();
  expect(codes).toEqual(['STORE_UNAVAILABLE', 'ok', 'STORE_UNAVAILABLE', 'ok']);
  expect(await rush([a, b], 'cut', 2)).toEqual({ ok: 2, PRECONDITION_FAILED: 2 });
});

it('names the field and the remedy', async () => {
  await stock('named', 'left: 1, sizes: { s: 1 }');
  const messageOf = async (fields: string) => (await a.ask(`mutation { ${fields} }`, {}, asAdmin)).errors[0]?.message;

  expect(await messageOf(add('named', -2))).toBe(
    'document "named" of "items" would get its field left below the min of 0: left does not have 2 to spare, so take less, or add to it first',
  );
  expect(await messageOf(generic('named', 'set: { path: "sizes", value: { s: -1 } }'))).toBe(
    'document "named" of "items" would get its field sizes.s below the min of 0: read it again, and leave at least 0 in sizes.s',
  );
});

describe('refuses a result below the minimum, and writes nothing', () => {
  beforeAll(() => stock('it', 'left: 1, sizes: { s: 1 }, shelf: { boxes: 1 }, note: "first"'));

  it.each([
    ['a typed increment', add('it', -1.5)],
    ['a key of a mapOf', edit('it', 'increment: { sizes: { s: -2 } }')],
    ['a missing key of a mapOf', edit('it', 'increment: { sizes: { m: -1 } }')],
    ['a field of a map', edit('it', 'increment: { shelf: { boxes: -2 } }')],
    ['two decrements that fit one by one', `one: ${add('it', -1)} two: ${add('it', -1)}`],
    ['a write by filter', 'updateItems(where: { note: { eq: "first" } }, increment: { left: -2 }) { __typename }'],
    ['a generic increment', generic('it', 'increment: { path: "left", by: -2 }')],
    ['a generic set', generic('it', 'set: { path: "left", value: -1 }')],
    ['the set of a map', generic('it', 'set: { path: "shelf", value: { boxes: -1 } }')],
    ['a creation', create('new', 'left: -1')],
    ['a creation under a generated id', 'upsert(collection: "items", document: { left: -1 }) { __typename }'],
    ['a custom mutation', 'buy(id: "it", name: "n", amount: 2)'],
  ])('%s', async (_, fields) => {
    expect(await write(a, `before: ${edit('it', 'set: { region: "r" }')} ${fields}`)).toBe('PRECONDITION_FAILED');
    const kept = { left: 1, sizes: { s: 1 }, shelf: { boxes: 1 }, region: null };
    expect(await run(a, '{ item(id: "it") { left sizes shelf { boxes } region } }')).toEqual({ item: kept });
  });

  it('the JSON API', async () => {
    const commands = [
      { method: 'update', collection: 'items', id: 'it', value: [{ method: 'increment', path: 'left', value: -2 }] },
    ];
    const headers = { ...asAdmin, 'content-type': 'application/json' };
    const answer = await fetch(`${a.url}/api/v1/store/write`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ commands }),
    });

    expect([await answer.text(), await leftOf(a, 'it')]).toEqual([expect.stringContaining('PRECONDITION_FAILED'), 1]);
  });
});

it('judges only the result of a transaction', async () => {
  await stock('result', 'left: 0');

  expect(await write(a, `one: ${add('result', -3)} two: ${add('result', 4)}`)).toBe('ok');
  expect(await leftOf(a, 'result')).toBe(1);
});

it('with a minimum above 0, a new document needs a value and a reset is refused, but a removal is not', async () => {
  const crew = (fields: string) => `upsert(collection: "crews", document: { _id: "c", ${fields} }) { __typename }`;
  const codes = [];
  for (const fields of [
    crew(''),
    crew('pilots: 3'),
    'updateCrew(id: "c", increment: { pilots: -2 }) { __typename }',
    'updateCrew(id: "c", increment: { pilots: -1 }) { __typename }',
    'update(collection: "crews", id: "c", operations: [{ remove: { path: "pilots" } }]) { __typename }',
    'removeCrew(id: "c") { __typename }',
  ])
    codes.push(await write(a, fields));

  const refused = 'PRECONDITION_FAILED';
  expect(codes).toEqual([refused, 'ok', refused, 'ok', refused, 'ok']);
});

it.each([
  ['a reset', generic('a reset', 'remove: { path: "left" }')],
  ['a removal', 'removeItem(id: "a removal") { __typename }'],
])('C50: %s that crosses sales at another replica leaves no debt', async (id, change) => {
  await stock(id, 'left: 9');

  const [outcome] = await Promise.all([write(a, change), rush([b], id, 5)]);

  await settled();
  expect([outcome, await leftOf(a, id)]).toEqual(['ok', id === 'a reset' ? 0 : undefined]);
});

it('refuses the undo of a delivery that is sold, and takes that of the sale', async () => {
  await stock('undone', 'left: 0');
  await write(a, add('undone', 2));
  await write(a, add('undone', -1));
  const query = 'history(collection: "items", id: "undone") { nodes { transaction } }';
  const [sale, delivery] = await nodesOf(a, query, z.object({ transaction: z.string() }));
  const undo = (version: typeof sale) => write(a, `undo(transaction: "${version?.transaction}") { restored }`);

  expect([await undo(delivery), await undo(sale), await undo(delivery)]).toEqual(['PRECONDITION_FAILED', 'ok', 'ok']);
  expect(await leftOf(a, 'undone')).toBe(0);
});

it('an operator cannot apply a refused sale of stock that is gone', async () => {
  await using hub = await openChain();
  await write(hub, create('gone', 'left: 1'));
  const writes = JSON.stringify([
    { collection: 'items', id: 'gone', operations: [{ kind: 'increment', path: 'left', by: -1 }] },
  ]);
  const record = { spoke: 'east', reason: 'it was outside', writtenAt: Date.now(), refusedAt: Date.now(), writes };
  for (const number of [1, 2])
    await writeEach(hub.tideline.replica, [`east.spoke.a.00000000:${number}`], (writer, id) =>
      putRecord(writer, refusedCollection, id, record),
    );

  const data = await run(hub, 'mutation { it: applyRefusedWrites(until: "2100-01-01T00:00:00Z") { applied problem } }');

  expect(data).toEqual({ it: { applied: 1, problem: expect.stringContaining('left below the min of 0') } });
  expect(await leftOf(hub, 'gone')).toBe(0);
});

it('a migration stops at a document that it would take below the minimum, and names it', async () => {
  const migrate = ({ owed }: { owed?: number | null }) => (owed ? { left: -owed, owed: null } : undefined);
  const items = collection('Item', { left: counter({ min: 0 }), owed: int() }, { migrate });
  const former = collection('Item', { owed: int() });
  await using other = await openChain({ collections: defineCollections({ items: former }) });
  await write(other, create('owing', 'owed: 2'));
  await other.site.deploy({ collections: defineCollections({ items }) });

  const answer = await other.ask(
    'mutation { migrateDocuments(collection: "items", ids: ["owing"]) { _id problem } }',
    {},
    asAdmin,
  );

  expect(JSON.stringify([answer.data, answer.errors])).toContain('would get its field left below the min of 0');
  expect(await leftOf(other, 'owing')).toBe(0);
});

it('a counter that is below its new minimum already can rise', async () => {
  await using other = await openChain({ collections: collectionsWith(undefined, { isLinked: false }) });
  await write(other, create('low', 'left: -3'));
  await settled();

  await other.site.deploy({ collections: collectionsWith(0, { isLinked: false }) });
  const codes = [];
  for (const fields of [
    add('low', -1),
    add('low', 1),
    edit('low', 'set: { note: "n" }'),
    generic('low', 'set: { path: "left", value: -4 }'),
    generic('low', 'set: { path: "left", value: -1 }'),
    add('low', 3),
    add('low', -2),
  ])
    codes.push(await write(other, fields));

  expect(codes).toEqual(['PRECONDITION_FAILED', 'ok', 'ok', 'PRECONDITION_FAILED', 'ok', 'ok', 'ok']);
  expect(await leftOf(other, 'low')).toBe(0);
});
