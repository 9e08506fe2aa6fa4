/** A copy whose edits are not known any more gives its reader the whole result. */
import { expect, it } from 'vitest';
import { GuardedReplica } from '../../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { CopySource } from '../../../resolvers/copy-source.ts';
import type { LiveResult } from '../../../resolvers/streams.ts';
import { type OpenReplica, openEmbedded, openOnRedis, temporaryFolder, upsert } from '../../replica/replicas.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { there } from '../../servers/there.ts';
import { eventually } from '../../servers/wait.ts';
import { person } from '../rights.ts';
import choirs from './choirs.ts';

const definitions = checkDefinitions(choirs);

function songsOfAnn({ replica }: OpenReplica, events: LiveResult[]) {
  const guarded = new GuardedReplica(replica, rightsByRules(definitions)(person('ann')));
  const listener = { next: (event: LiveResult) => events.push(event), ended: () => expect.unreachable() };
  return new CopySource(guarded, { collection: 'songs', filter: undefined }, listener);
}

async function shown(event: LiveResult | undefined) {
  const change = (await event?.loading) ?? event?.change;
  return { initial: event?.initial, ids: change?.inserted.map(({ document }) => document.id) };
}

async function foundChoirs(replica: OpenReplica) {
  for (const choir of ['big', 'small']) {
    await upsert(replica, 'choirs', { _id: choir });
    await upsert(replica, 'songs', { _id: `${choir} hymn`, choir });
  }
  return await upsert(replica, 'voices', { _id: 'ann', singer: 'ann', choir: 'big' });
}

it('after the state was replaced, a copy begins again under the grants of that state', async () => {
  const timing = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 500, swappedDocuments: 0 };
  await using redis = await startRedis();
  await using proxy = await startProxy(redis);
  await using folder = await temporaryFolder();
  await using a = await openOnRedis({ url: redis.url, name: 'a', path: undefined, timing });
  await using b = await openOnRedis({ url: `redis://127.0.0.1:${proxy.port}`, name: 'b', path: folder.path, timing });
  await b.replica.waitFor(await foundChoirs(a), 20_000);
  const events: LiveResult[] = [];
  using _ = songsOfAnn(b, events);
  proxy.cut();
  await eventually('b is cut off', () => !b.replica.status.connected);
  await upsert(a, 'voices', { _id: 'ann', choir: 'small' });
  const end = a.replica.counters.snapshotsWritten + 4;
  for (let n = 0; a.replica.counters.snapshotsWritten < end; n += 1) await upsert(a, 'numbers', { _id: 'n', n });

  proxy.heal();
  await eventually('b is back', () => events.length > 0);
  for (const choir of ['big', 'small']) await upsert(b, 'songs', { _id: `${choir} round`, choir });

  expect(await Promise.all(events.map(shown))).toEqual([
    { initial: true, ids: ['small hymn'] },
    { initial: false, ids: ['small round'] },
  ]);
});

it('a slow reader gets the missed edits as one event, and the whole result once they are too many', async () => {
  await using folder = await temporaryFolder();
  await using replica = await openEmbedded(folder.path, 'a', definitions.indexes);
  await foundChoirs(replica);
  const events: LiveResult[] = [];
  using source = songsOfAnn(replica, events);
  for (const _id of ['a', 'b']) await upsert(replica, 'songs', { _id, choir: 'big' });
  const caughtUp = () =>
    shown(source.since(there(events[0], 'first event'), there(events.at(-1), 'last event'), events.length));
  const edit = { id: 'gone', was: undefined, is: undefined, reason: undefined };
  const missMany = () => source.edited({ edit, earlier: undefined, length: liveLimits.liveDocuments + 1 });

  missMany();
  expect(await caughtUp()).toEqual({ initial: false, ids: ['a', 'b'] });
  missMany();
  expect(await caughtUp()).toEqual({ initial: true, ids: ['a', 'b', 'big hymn'] });
});
