/** Decimal, noisy and large amounts in a site of two replicas. */
import { beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { settled, shareWorld } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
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
  tally,
  write,
} from './shops.ts';

let a: WorldServer;
let b: WorldServer;

shareWorld();
beforeAll(async () => {
  const { site } = await openChain({ replicas: 2, collections: collectionsWith(0, { isLinked: false }) });
  [a, b] = [site.at(0), site.at(1)];
});

/** Creates an item, and adds the amounts one after the other. @returns their outcomes */
async function count(id: string, amounts: readonly number[], servers = [a]): Promise<unknown[]> {
  await write(a, create(id, `store: "${id}"`));
  const outcomes = [];
  for (const [place, amount] of amounts.entries()) {
    await settled();
    outcomes.push(await write(servers[place % servers.length] ?? a, add(id, amount)));
  }
  await settled();
  return outcomes;
}

const everywhere = (id: string) => Promise.all([a, b].map((server) => leftOf(server, id)));

it.each([
  ['noise', [5, -1, -1e-17], { ok: 3 }, 4],
  ['an amount that only one origin rounds away', [5000, -1000, -1e-14, -1e-14], { ok: 4 }, 4000],
  ['too much', [1e17, -1e17, -1], { BAD_USER_INPUT: 2, PRECONDITION_FAILED: 1 }, 0],
  ['tenths', [0.3, -0.1, -0.1, -0.1, -0.1], { ok: 4, PRECONDITION_FAILED: 1 }, 0],
  ['all that is shown', [10, 2 / 3, -10.6666666666667], { ok: 3 }, 0],
  ['a like after large amounts', [9e15, -9e15, 9e15, -9e15, 1], { ok: 5 }, 1],
])('answers %s', async (name, amounts, outcomes, left) => {
  for (const servers of [[a], [a, b]]) {
    const id = `${name} at ${servers.length}`;
    expect(tally(await count(id, amounts, servers))).toEqual(outcomes);
    expect(await everywhere(id)).toEqual([left, left]);
  }
});

it('answers amounts whose sum is a decrement only under one origin', async () => {
  await count('thirds', [1000]);
  expect(await write(a, `up: ${add('thirds', 1 / 3)} down: ${add('thirds', -1 / 3)}`)).toBe('ok');
  expect(await leftOf(a, 'thirds')).toBeCloseTo(1000, 10);
});

it.each([
  ['a fresh counter', [3]],
  ['totals in which a float loses a tenth', [9e15, -9e15, 3]],
])('sells exactly the stock to rivals, from %s', async (id, amounts) => {
  await count(id, amounts, [a, b]);

  const sales = [a, b].flatMap((server) => Array.from({ length: 20 }, () => write(server, add(id, -0.1))));

  expect(tally(await Promise.all(sales))).toEqual({ ok: 30, PRECONDITION_FAILED: 10 });
  await settled();
  expect(await everywhere(id)).toEqual([0, 0]);
});

it('adds exactly through the generic API, a resolver, a key of a map and an undo', async () => {
  await count('ways', [0.1]);
  await write(a, generic('ways', 'increment: { path: "left", by: 0.2 }'));
  await write(a, 'buy(id: "ways", name: "x", amount: 0.1)');
  for (const s of [0.1, 0.7]) await write(a, edit('ways', `increment: { left: ${s}, sizes: { s: ${s} } }`));
  const query = 'history(collection: "items", id: "ways") { nodes { transaction } }';
  const [, tenth] = await nodesOf(a, query, z.object({ transaction: z.string() }));
  const shown = () => run(a, '{ item(id: "ways") { left sizes } }');
  expect(await shown()).toEqual({ item: { left: 1, sizes: { s: 0.8 } } });

  expect(await write(a, `undo(transaction: "${tenth?.transaction}") { restored }`)).toBe('ok');

  expect(await shown()).toEqual({ item: { left: 0.9, sizes: { s: 0.7 } } });
});

it('adds exactly what RxDB pushes to the JSON API', async () => {
  await count('pushed', [100.38]);
  const [assumedMasterState, newDocumentState] = [100.38, 100.38 + 0.01].map((left) => ({ _id: 'pushed', left }));
  const body = JSON.stringify({ rows: [{ assumedMasterState, newDocumentState }] });

  const headers = { ...asAdmin, 'content-type': 'application/json' };
  const response = await fetch(`${a.url}/api/v1/replication/items/push`, { method: 'POST', headers, body });

  expect([response.status, await leftOf(a, 'pushed')]).toEqual([200, 100.39]);
});

it('sums and filters counters as decimal numbers', async () => {
  for (const left of [0.1, 0.2]) await write(a, create(`sum ${left}`, `store: "sum", left: ${left}`));
  await count('filtered', [0.11, 0.22]);

  const sums = 'itemsAggregate(where: { store: { eq: "sum" } }) { groups { left { sum avg } } }';
  const data = await run(a, `{ ${sums} items(where: { left: { eq: 0.33 } }) { nodes { _id } } }`);

  const itemsAggregate = { groups: [{ left: { sum: 0.3, avg: 0.15 } }] };
  expect(data).toEqual({ itemsAggregate, items: { nodes: [{ _id: 'filtered' }] } });
});
