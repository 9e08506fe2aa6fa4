/** Opens the Redis adapters for the contract suites. */
import type { LogUnderTest } from '../../../replica/contracts/log.ts';
import type { SnapshotsUnderTest } from '../../../replica/contracts/snapshots.ts';
import { batch } from '../../../replica/contracts/transactions.ts';
import { openRedisSite, type RedisSite } from '../../../replica/redis/site.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { connected, quiet } from '../redis/sites.ts';

/** The place of a test site: one server or a cluster. */
export interface Place {
  readonly url: string;
  readonly namespace: string;
  readonly servers: readonly RedisServer[];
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

/**
 * Redis expires keys by the machine's clock. So that real time decides nothing, keys live this many times longer than
 * the suites say, and time passes by shortening their lives.
 */
const stretch = 1_000;

function stretchExpiries({ log, snapshots }: RedisSite): void {
  const create = log.create.bind(log);
  log.create = (id, keep, format) => create(id, keep && keep * stretch, format);
  for (const name of ['takeLease', 'renewLease'] as const) {
    const lease = snapshots[name].bind(snapshots);
    snapshots[name] = (kind, token, milliseconds) => lease(kind, token, milliseconds * stretch);
  }
  const putChunk = snapshots.putChunk.bind(snapshots);
  snapshots.putChunk = (generation, index, bytes, keep) => putChunk(generation, index, bytes, keep * stretch);
  const prepareLog = snapshots.prepareLog.bind(snapshots);
  snapshots.prepareLog = (entries, keep) => prepareLog(entries, keep * stretch);
}

async function ageKeys({ client }: RedisServer, milliseconds: number): Promise<void> {
  for (const key of await client.keys('*')) {
    const left = await client.pttl(key);
    // PEXPIRE deletes a key for which no time is left.
    if (left >= 0) await client.pexpire(key, left - milliseconds);
  }
}

export async function snapshotsUnderTest(place: Place): Promise<SnapshotsUnderTest> {
  const { one, other, close } = await openTwo(place);
  stretchExpiries(one);
  stretchExpiries(other);
  return {
    log: one.log,
    snapshots: one.snapshots,
    another: other.snapshots,
    async pass(milliseconds) {
      for (const server of place.servers) await ageKeys(server, milliseconds * stretch);
    },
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
