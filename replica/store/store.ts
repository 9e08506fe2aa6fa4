/** The document store: a replica with its adapters, in a data folder, on Redis, or both. */
import { ConfigurationError } from '../../common/errors.ts';
import { heapBytes } from '../../common/heap.ts';
import type { Logger } from '../../common/logger.ts';
import type { Head } from '../crdt/version.ts';
import type { Channel } from '../gossip/channel.ts';
import { inProcessGossip } from '../gossip/in-process.ts';
import type { OpenPresenceChannel } from '../gossip/presence-channel.ts';
import type { OpenTraceChannel } from '../gossip/trace-channel.ts';
import type { CopiedFolder, FetchStore } from '../lmdb/copied-folder.ts';
import { type DataFolder, type DataFolderOptions, openDataFolder } from '../lmdb/folder.ts';
import { removeIncoming, seedOf } from '../lmdb/seed.ts';
import { bucketOfNamespace } from '../log/bucket.ts';
import type { Leases } from '../log/leases.ts';
import type { ReplicaOptions } from '../options.ts';
import type { RedisSite, RedisSiteOptions } from '../redis/site.ts';
import type { Replica } from '../replica.ts';
import { moveIn } from '../running/move-in.ts';
import { openReplica } from '../running/running-replica.ts';
import { memoryTables } from '../table/memory.ts';
import type { Seed } from '../table/seed.ts';
import { turns as processTurns, random, recentDocumentBytesIn, timers } from './machine.ts';
import { openParts } from './open-parts.ts';

/**
 * Beside its place, a store takes the options of a replica. By default, it has the clock and the memory of this
 * machine, and logs nothing.
 */
export interface StoreOptions
  extends Partial<Omit<ReplicaOptions, 'log' | 'snapshots' | 'gossip' | 'journal' | 'tables' | 'seed'>> {
  /** The data folder, which is created if necessary; undefined for no disk, with `redisUrl`. */
  readonly folder?: string | undefined;
  /** Joins the replicas of this Redis: `redis://host:6379`. Undefined for a store that has only its folder. */
  readonly redisUrl?: string | undefined;
  /**
   * Says that Redis loses no answered write, so that the store need not flush it to its folder too. A store without a
   * folder needs this, unless Redis shows such settings.
   */
  readonly redisIsDurable?: boolean | undefined;
  /** Separates stores that share a Redis: 1 to 64 of [A-Za-z0-9._-]; `tideline` by default. */
  readonly namespace?: string | undefined;
  /** Gets a copy of another replica's store, from which a new folder on Redis starts. */
  readonly fetchSeed?: FetchStore | undefined;
}

/** Counts what clients have used at all replicas together. */
export interface Usage {
  /** @returns the sum in the present period, and the time until it ends */
  add(
    kind: string,
    client: string,
    amount: number,
    seconds: number,
  ): Promise<{ readonly total: number; readonly milliseconds: number }>;
}

export interface Store {
  readonly replica: Replica;
  /** Messages to other replicas; undefined, as `usage` and `leases` are, if there are none. */
  readonly channel: ((replicaId: string) => Channel) | undefined;
  readonly openPresenceChannel?: OpenPresenceChannel | undefined;
  readonly openTraceChannel?: OpenTraceChannel | undefined;
  readonly usage: Usage | undefined;
  readonly leases?: Leases | undefined;
  /** The most memory that Redis may use, in bytes; 0 if unknown. */
  readonly memoryLimit?: { read(): number } | undefined;
  /** For backups. Undefined without a folder. */
  readonly folder?: CopiedFolder | undefined;
  /** Asks Redis for the end of its log. Undefined without Redis. @throws {LogUnavailableError} */
  readonly siteHead?: (() => Promise<Head | undefined>) | undefined;
  /** Finishes running work, and releases everything. Idempotent. */
  readonly close: () => Promise<void>;
}

const silent: Logger = { info() {}, warn() {}, error() {} };

/**
 * Returns before the replica is ready: await `replica.ready`.
 * @throws {ConfigurationError} @throws {FolderInUseError} @throws {StoreUnavailableError}
 */
export function openStore(options: StoreOptions): Promise<Store> {
  return openParts(async (closers) => {
    const { namespace = 'tideline', name = 'replica', logger = silent, turns = processTurns } = options;
    const folder = await openFolder(options, { namespace, turns }, closers);
    const site = await openSite(options, { namespace, logger }, closers);
    const recentDocumentBytes = recentDocumentBytesIn(heapBytes);
    const common = { timers, random, recentDocumentBytes, indexes: [], ...options, name, logger, turns };
    if (folder?.embedded && site) {
      await moveIn({ ...common, ...site, embedded: folder.embedded, tables: folder.tables });
      logger.info({ folder: folder.path }, 'the site of this folder moves into Redis');
    }
    const seed = folder && site && options.fetchSeed && seedOf(folder, namespace, options.fetchSeed, turns);
    const replica = openReplica({
      ...common,
      ...placeOf(folder, site),
      snapshotBucket: options.snapshotBucket && bucketOfNamespace(options.snapshotBucket, namespace),
      formerSnapshotBucket: options.formerSnapshotBucket && bucketOfNamespace(options.formerSnapshotBucket, namespace),
      journal: folder?.journal,
      tables: folder?.tables ?? memoryTables,
      seed: seed && awaitedAtClose(seed, closers),
    });
    closers.defer(() => replica.close());
    const { channel, openPresenceChannel, openTraceChannel, usage, leases, memoryLimit } = site ?? {};
    const siteHead = site && (() => site.log.head());
    return { replica, channel, openPresenceChannel, openTraceChannel, usage, leases, memoryLimit, folder, siteHead };
  });
}

async function openFolder(
  { folder: path, redisUrl }: StoreOptions,
  common: Pick<DataFolderOptions, 'namespace' | 'turns'>,
  closers: AsyncDisposableStack,
): Promise<DataFolder | undefined> {
  if (path === undefined) return undefined;
  const folder = await openDataFolder({ ...common, path, kind: redisUrl === undefined ? 'EMBEDDED' : 'REPLICA' });
  closers.defer(() => folder.close());
  await removeIncoming(folder);
  return folder;
}

async function openSite(
  { redisUrl: url, redisIsDurable: isDurable }: StoreOptions,
  common: Pick<RedisSiteOptions, 'namespace' | 'logger'>,
  closers: AsyncDisposableStack,
): Promise<RedisSite | undefined> {
  if (url === undefined) return undefined;
  const { openRedisSite } = await import('../redis/site.ts');
  const site = openRedisSite({ ...common, url, isDurable });
  closers.defer(() => site.close());
  return site;
}

/** A replica closes without waiting for its start, but the copy must be gone before another process has the folder. */
function awaitedAtClose(seed: Seed, closers: AsyncDisposableStack): Seed {
  let running: ReturnType<Seed> | undefined;
  closers.defer(async () => void (await running?.catch(() => undefined)));
  return (check, signal) => {
    signal.throwIfAborted();
    running = seed(check, signal);
    return running.finally(() => {
      running = undefined;
    });
  };
}

function placeOf(
  folder: DataFolder | undefined,
  site: RedisSite | undefined,
): Pick<ReplicaOptions, 'log' | 'snapshots' | 'gossip'> {
  if (site !== undefined) return { log: site.log, snapshots: site.snapshots, gossip: site.gossip };
  // An embedded log stores document states itself.
  if (folder?.log !== undefined) return { log: folder.log, snapshots: undefined, gossip: inProcessGossip() };
  throw new ConfigurationError(['a store needs a folder, or the URL of a Redis']);
}
