/** Opens the Redis adapters for the contract suites. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LogUnderTest } from '../../../replica/contracts/log.ts';
import type { SnapshotsUnderTest } from '../../../replica/contracts/snapshots.ts';
import { batch } from '../../../replica/contracts/transactions.ts';
import { openRedisSite } from '../../../replica/redis/site.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { connected, quiet } from '../redis/sites.ts';

/** The place of a test site: one server or a cluster. */
export interface Place {
  readonly url: string;
  readonly namespace: string;
  /** The server that holds the site's log. */
  owner(): Promise<RedisServer>;
  /** Called after a restart of the owner. Resolves when it takes writes. */
  restarted(): Promise<void>;
  close(): Promise<void>;
}

async function openTwo({ url, namespace }: Place) {
  const open = () => openRedisSite({ url, namespace, logger: quiet });
  const [one, other] = [open(), open()];
  await Promise.all([connected(one.log), connected(other.log)]);
  const close = async () => {
    await one.close();
    await other.close();
  };
  return { one, other, close };
}

export async function logUnderTest(place: Place): Promise<LogUnderTest> {
  const { one, other, close } = await openTwo(place);
  return {
    log: one.log,
    another: other.log,
    async appendAndKill(log, appended) {
      const head = await one.log.head();
      if (head?.log !== log) throw new Error('another log');
      await one.log.append(batch(...appended), head, 'secret');
      const owner = await place.owner();
      await owner.kill();
      await owner.restart();
      await place.restarted();
      await close();
      // Disposing the first adapter closes the place.
      return await logUnderTest({ ...place, close: async () => undefined });
    },
    async [Symbol.asyncDispose]() {
      await close();
      await place.close();
    },
  };
}

export async function snapshotsUnderTest(place: Place): Promise<SnapshotsUnderTest> {
  const { one, other, close } = await openTwo(place);
  return {
    log: one.log,
    snapshots: one.snapshots,
    another: other.snapshots,
    // The server uses the machine's clock, so only waiting helps.
    pass: async (milliseconds) => void (await sleep(milliseconds)),
    async damageManifest(bytes) {
      const { client } = await place.owner();
      await client.hset(`{${place.namespace}}:snapshot`, 'manifest', Buffer.from(bytes));
    },
    async [Symbol.asyncDispose]() {
      await close();
      await place.close();
    },
  };
}
