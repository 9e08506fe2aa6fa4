/** Stored events in data folders and on a real Redis. test/simulation/events.test.ts has the rules. */
import { describe, expect, it } from 'vitest';
import type { SinkSelection } from '../../../replica/events.ts';
import { copyStore } from '../../../replica/lmdb/copy.ts';
import type { Replica } from '../../../replica/replica.ts';
import { openStore } from '../../../replica/store/library.ts';
import { startRedis } from '../../servers/redis.ts';
import { there } from '../../servers/there.ts';
import { everything, idsOf } from '../../simulation/sinks.ts';
import { openEmbedded, temporaryFolder, twoFolders, upsert } from '../replicas.ts';

const mail: SinkSelection = { name: 'mail', collections: undefined, before: true, isPulled: false };

const waitingAt = ({ events }: Replica) => events.consumer('mail').peek(everything);

/** Leaves one event that is delivered, and one that waits. */
async function fill(replica: Replica): Promise<void> {
  await replica.events.declare([mail]);
  for (const _id of ['delivered', 'waiting']) await upsert({ replica }, 'cars', { _id });
  const consumer = replica.events.consumer('mail');
  consumer.pass(there(consumer.peek(everything)[0], 'event'));
  await consumer.save();
}

describe('events and cursors', () => {
  it('survive a restart, and are in a backup of a running replica', async () => {
    await using folders = await twoFolders();
    await using first = await openEmbedded(folders.a);
    await fill(first.replica);
    const waiting = waitingAt(first.replica);

    await copyStore(folders.a, folders.b);
    await first.close();

    expect(idsOf(waiting)).toEqual(['waiting']);
    for (const path of [folders.a, folders.b]) {
      await using again = await openEmbedded(path);
      expect(waitingAt(again.replica)).toEqual(waiting);
    }
  });

  it('move to Redis with their site, where a new replica gets them', async () => {
    await using folder = await temporaryFolder();
    await using redis = await startRedis();
    await using embedded = await openEmbedded(folder.path);
    await fill(embedded.replica);
    await embedded.close();

    const moved = await openStore({ folder: folder.path, redisUrl: redis.url });
    await moved.replica.ready;
    await upsert(moved, 'cars', { _id: 'later' });
    await expect.poll(() => idsOf(waitingAt(moved.replica)), { timeout: 20_000 }).toEqual(['waiting', 'later']);
    const other = await openStore({ redisUrl: redis.url });
    await other.replica.ready;

    expect([other.replica.siteFormat, waitingAt(other.replica)]).toEqual([7, waitingAt(moved.replica)]);
    await Promise.all([moved.close(), other.close()]);
  });
});
