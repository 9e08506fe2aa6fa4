/** Random histories in which a reader gains and loses documents through memberships, on two replicas. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type OpenReplica, openOnRedis, twoFolders } from '../replica/replicas.ts';
import { scaled } from '../seed.ts';
import { startProxy } from '../servers/proxy.ts';
import { startRedis } from '../servers/redis.ts';
import { eventually } from '../servers/wait.ts';
import { liveCopies, syncedCopies } from './sight-clients.ts';
import { beginning, commit, rightsIn, ruleNames, trackerWith, transactions } from './sight-tracker.ts';

const allRights = ruleNames.map((name) => rightsIn(trackerWith(name, true)));
const step = fc.record({ writes: transactions, isAtA: fc.boolean(), first: fc.nat(3), readsAtA: fc.boolean() });
const steps = fc.array(step, { minLength: 8, maxLength: 12 });

async function merged(...both: readonly OpenReplica[]): Promise<void> {
  await eventually('both have handed all on', () =>
    both.every(({ replica }) => replica.status.connected && replica.status.unsent === 0),
  );
  for (const one of both) for (const other of both) await one.replica.waitFor(other.replica.token, 10_000);
}

it('a reader goes on with its token at the other replica, also after that has restarted', async () => {
  await using redis = await startRedis();
  await using folders = await twoFolders();
  await using a = await openOnRedis({ url: redis.url, name: 'a', path: folders.a });
  const openB = () => openOnRedis({ url: redis.url, name: 'b', path: folders.b });
  let b = await openB();
  await commit(a.replica, beginning);
  // A replica keeps the history of what it was asked for.
  for (const copy of allRights.flatMap(syncedCopies)) await copy.sync(b.replica, 10);
  const property = fc.property(steps, steps, async (early, late) => {
    const [synced, lives] = [allRights.flatMap(syncedCopies), allRights.flatMap(liveCopies)];
    for (const history of [early, late]) {
      await b.close();
      b = await openB();
      for (const { writes, isAtA, first, readsAtA } of history) {
        await commit((isAtA ? a : b).replica, writes);
        await merged(a, b);
        const { replica } = readsAtA ? a : b;
        if (first === 0) continue;
        for (const copy of synced) if (!(await copy.readPage(replica, first))) copy.check(replica);
        for (const live of lives) {
          live.connect(replica);
          live.check(replica);
          live.disconnect();
        }
      }
    }
    for (const copy of synced) expect(copy.beginnings).toBeLessThanOrEqual(1);
    for (const { told } of lives) expect(told.filter(({ initial }) => initial).length).toBeLessThanOrEqual(2);
  });
  try {
    await fc.assert(property, { numRuns: scaled(1), endOnFailure: true });
  } finally {
    await b.close();
  }
});

it('R1, R2: a reader has right copies while its replica is cut off, and after the merge', async () => {
  await using redis = await startRedis();
  await using proxy = await startProxy(redis);
  await using folders = await twoFolders();
  await using a = await openOnRedis({ url: `redis://127.0.0.1:${proxy.port}`, name: 'a', path: folders.a });
  await using b = await openOnRedis({ url: redis.url, name: 'b', path: folders.b });
  await commit(a.replica, beginning);
  const [synced, lives] = [allRights.flatMap(syncedCopies), allRights.flatMap(liveCopies)];
  for (const live of lives) live.connect(a.replica);
  const property = fc.property(steps, steps, async (apart, together) => {
    for (const history of [apart, together]) {
      if (history === apart) {
        proxy.cut();
        await eventually('a is cut off', () => !a.replica.status.connected);
      } else proxy.heal();
      for (const { writes, isAtA, first } of history) {
        await commit((isAtA ? a : b).replica, writes);
        if (history === together) await merged(a, b);
        for (const live of lives) live.check(a.replica);
        if (first > 0) for (const copy of synced) if (!(await copy.readPage(a.replica, first))) copy.check(a.replica);
      }
    }
  });
  await fc.assert(property, { numRuns: scaled(3), endOnFailure: true });
});
