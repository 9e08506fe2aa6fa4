/**
 * A site on Redis: the only code that opens connections to Redis. Opens at once, and reconnects for as long as Redis is
 * away.
 */
import { logLimits } from '../../common/limits/log.ts';
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Logger } from '../../common/logger.ts';
import type { Channel } from '../gossip/channel.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { OpenPresenceChannel } from '../gossip/presence-channel.ts';
import type { OpenTraceChannel } from '../gossip/trace-channel.ts';
import type { Leases } from '../log/leases.ts';
import type { Log } from '../log/log.ts';
import type { Snapshots } from '../log/snapshots.ts';
import { redisChannel } from './channel.ts';
import { ClusterChunkServers } from './cluster-chunks.ts';
import { describeAddress, parseRedisUrl } from './connection/address.ts';
import { Connection } from './connection/connection.ts';
import { LongStrings } from './connection/long-strings.ts';
import { serverFaults } from './connection/server-faults.ts';
import { Subscriber } from './connection/subscriber.ts';
import { DurabilityWatch, durabilityOf } from './durability.ts';
import { redisGossip } from './gossip.ts';
import { keysOf } from './keys.ts';
import { RedisLog } from './log.ts';
import { MemoryLimit } from './memory.ts';
import { RedisPresenceChannel } from './presence-channel.ts';
import { defineScripts } from './scripts/run.ts';
import { type ChunkServers, RedisSnapshots } from './snapshots.ts';
import { contextsReceived, redisTraceChannel } from './trace-channel.ts';
import { RedisUsage } from './usage.ts';

export interface RedisSiteOptions {
  /** In the format that replica/redis/connection/address.ts documents. */
  readonly url: string;
  readonly namespace: string;
  readonly logger: Logger;
  /** The operator's word that Redis loses no answered write. Without it, the site asks Redis. */
  readonly isDurable?: boolean | undefined;
}

export interface RedisSite {
  readonly log: Log;
  readonly snapshots: Snapshots;
  readonly leases: Leases;
  readonly gossip: Gossip;
  /** @param replicaId the id by which others address this replica */
  channel(replicaId: string): Channel;
  /** Its caller closes it. */
  readonly openPresenceChannel: OpenPresenceChannel;
  readonly openTraceChannel: OpenTraceChannel;
  readonly usage: RedisUsage;
  readonly memoryLimit: MemoryLimit;
  /** Idempotent. Pending commands fail with an unknown outcome. */
  close(): Promise<void>;
}

/** @throws {ConfigurationError} the URL is invalid */
export function openRedisSite({ url, namespace, logger, isDurable }: RedisSiteOptions): RedisSite {
  const address = parseRedisUrl(url);
  const redis = describeAddress(address);
  const keys = keysOf(namespace, address.database);
  const reachability = new Reachability(redis, logger);
  const failed = (problem: string) => reachability.failed(problem);
  const connect = (role: string, commandTimeoutMilliseconds: number, longStrings?: LongStrings) =>
    new Connection({
      address,
      key: keys.log,
      name: `tideline:${role}`,
      commandTimeoutMilliseconds,
      failed,
      longStrings,
    });

  const writer = connect('writer', logLimits.appendDeadlineMilliseconds);
  const reader = connect('reader', logLimits.readDeadlineMilliseconds);
  const follower = connect('follower', logLimits.appendDeadlineMilliseconds);
  const transfers = connect(
    'transfers',
    logLimits.appendDeadlineMilliseconds,
    new LongStrings(2 * transferLimits.transferChunkBytes),
  );
  const connections = [writer, reader, follower, transfers];

  // A replica without its subscription is late, but not cut off: it can still read and write the log.
  const update = () => reachability.update(writer.ready && reader.ready, () => reader.redis.info());
  for (const connection of [writer, reader]) {
    defineScripts(connection.redis);
    connection.watch(update);
  }

  const asked = isDurable ? undefined : new DurabilityWatch(() => durabilityOf(reader.redis, address));
  reachability.watch((isConnected) => asked?.connectionChanged(isConnected));

  const chunkServers: ChunkServers =
    address.kind === 'CLUSTER'
      ? new ClusterChunkServers(address)
      : { withOwnerOf: (_, commands) => commands(reader.redis), close: () => undefined };
  const followed = new Subscriber(follower);
  const transferred = new Subscriber(transfers);
  const snapshots = new RedisSnapshots(keys, writer, reader, chunkServers);
  let isTracing = false;
  return {
    log: new RedisLog(keys, {
      writer,
      reader,
      problem: () => reachability.problem,
      durability: () => asked?.durability ?? { kind: 'durable' },
      afterRead: () => (isTracing ? contextsReceived(follower) : undefined),
      watch: (changed) => reachability.watch(changed),
    }),
    snapshots,
    leases: snapshots,
    gossip: redisGossip(keys, writer, followed),
    channel: (replicaId) => redisChannel(keys, replicaId, reader, transferred),
    openPresenceChannel(name, handlers) {
      const sender = connect('presence-sender', logLimits.appendDeadlineMilliseconds);
      const listener = connect('presence-listener', logLimits.appendDeadlineMilliseconds);
      return new RedisPresenceChannel({ keys, sender, listener, logger }, name, handlers);
    },
    openTraceChannel(received) {
      isTracing = true;
      return redisTraceChannel({ channel: keys.traces, writer, follower, logger }, received);
    },
    usage: new RedisUsage(keys, writer),
    memoryLimit: new MemoryLimit(() => reader.redis.info('memory')),
    async close() {
      reachability.close();
      asked?.connectionChanged(false);
      chunkServers.close();
      for (const connection of connections) connection.close();
    },
  };
}

/** Whether Redis can be used. Logs each problem once, until the next connection. */
class Reachability {
  readonly #redis: string;
  readonly #logger: Logger;
  readonly #watchers = new Set<(connected: boolean) => void>();
  readonly #problemsLogged = new Set<string>();
  #lastProblem: string | undefined;
  #isConnected = false;

  constructor(redis: string, logger: Logger) {
    this.#redis = redis;
    this.#logger = logger;
  }

  get problem(): string | undefined {
    if (this.#isConnected) return undefined;
    return `Redis at ${this.#redis} cannot be used: ${this.#lastProblem ?? 'no connection yet'}`;
  }

  failed(problem: string): void {
    this.#lastProblem = problem;
    if (this.#problemsLogged.has(problem)) return;
    this.#problemsLogged.add(problem);
    this.#logger.warn({ redis: this.#redis, problem }, 'not connected to Redis: retrying');
  }

  /** @param readInfo reads the server's INFO, to warn of its faults after a connection */
  update(isConnected: boolean, readInfo: () => Promise<string>): void {
    if (isConnected === this.#isConnected) return;
    this.#isConnected = isConnected;
    if (isConnected) {
      const redis = this.#redis;
      this.#problemsLogged.clear();
      this.#lastProblem = undefined;
      this.#logger.info({ redis }, 'connected to Redis');
      void readInfo().then(
        (info) => {
          for (const fault of serverFaults(String(info))) this.#logger.warn({ redis }, fault);
        },
        () => undefined,
      );
    }
    for (const changed of this.#watchers) changed(isConnected);
  }

  /** Calls at once, and at each change. */
  watch(changed: (connected: boolean) => void): Disposable {
    this.#watchers.add(changed);
    changed(this.#isConnected);
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) };
  }

  close(): void {
    this.#watchers.clear();
  }
}
