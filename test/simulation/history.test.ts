/** The history of a simulated site: one scenario per test. delivery.test.ts has random schedules. */
import { expect, it } from 'vitest';
import { historyLimits } from '../../common/limits/history.ts';
import { documentJson } from '../../replica/store/documents.ts';
import { dayMilliseconds } from '../../replica/values/time-zones.ts';
import { historySelection } from '../../replica/versions.ts';
import { siteWith } from './sinks.ts';
import { fresh, type SimulatedReplica, upserting } from './site.ts';
import type { World } from './world.ts';

const month = historySelection({ days: 30, bytes: historyLimits.keptBytes });

/** Newest first: the doors before and after. */
const doorsOf = ({ replica }: SimulatedReplica, id: string) =>
  Array.from(replica.versions.ofDocument({ collection: 'cars', id }), (version) =>
    [version.before(), version.after()].map((document) => document && documentJson(document).doors),
  );

async function daysLater(world: World, days: number): Promise<void> {
  for (const { clock } of world.machines) clock.jump(days * dayMilliseconds);
  await world.run(() => false, 181_000);
}

it('stores little for small writes to a large document, and has each version at a new replica', async () => {
  const snapshots = { snapshotMinimumBytes: 1, chunkDocuments: 20, leaseMilliseconds: 500, newLogKeepMilliseconds: 0 };
  const { a, world, settle } = await siteWith(month, { seed: 2, snapshots });
  const manual = 'x'.repeat(20_000);
  await a.upsert('cars', { _id: 'vw', manual, doors: 0 });
  for (let doors = 1; doors <= 200; doors += 1) await a.upsert('cars', { _id: 'vw', doors });
  await settle();

  const c = await fresh(world);

  expect(doorsOf(c, 'vw')).toEqual([...Array.from({ length: 200 }, (_, at) => [199 - at, 200 - at]), [undefined, 0]]);
  const [creation] = Array.from(c.replica.versions.ofCollection('cars', 'created'), (version) => version.after());
  expect(creation && documentJson(creation)).toEqual({ _id: 'vw', manual, doors: 0 });
  expect(c.replica.versions.status()?.bytes).toBeLessThan(20 * manual.length);
  expect(c.replica.versions.status()).toEqual(a.replica.versions.status());
});

it('drops the oldest versions past its bytes, and knows no transaction of which a part is gone', async () => {
  const { a, world } = await siteWith({ ...month, keptBytes: 3_000 }, { seed: 3 });
  await world.until(a.send(...['a', 'b', 'c', 'd', 'e'].map((_id) => upserting('cars', { _id, doors: 1 }))));
  const [{ transaction = '' } = {}] = a.replica.versions.ofCollection('cars');
  expect(Array.from(a.replica.versions.ofTransaction(transaction) ?? [], ({ id }) => id).join('')).toBe('abcde');

  for (let doors = 0; doors < 50 && doorsOf(a, 'a').length > 0; doors += 1)
    await a.upsert('cars', { _id: 'vw', doors });

  expect([doorsOf(a, 'a'), doorsOf(a, 'e')]).toEqual([[], [[undefined, 1]]]);
  expect(a.replica.versions.ofTransaction(transaction)).toBeUndefined();
  expect(a.replica.versions.status()?.bytes).toBeLessThanOrEqual(3_000);
});

it('drops versions after their days, and all of them a day after it was turned off', async () => {
  const { a, b, world } = await siteWith(month, { seed: 4 });
  await a.upsert('cars', { _id: 'vw', doors: 1 });
  await daysLater(world, 20);
  await a.upsert('cars', { _id: 'vw', doors: 2 });

  await daysLater(world, 11);
  expect(doorsOf(b, 'vw')).toEqual([[1, 2]]);

  for (const { replica } of [a, b]) await world.until(replica.events.declare([]));
  await daysLater(world, 1.1);
  expect([doorsOf(b, 'vw'), b.replica.versions.status()]).toEqual([[], undefined]);
});
