/** Stores snapshot chunks on all nodes of a cluster. Connects to each node when it is first needed. */
import type { Redis } from 'ioredis';
import { LogUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { RedisAddress, RedisHost } from './connection/address.ts';
import { nameOf } from './connection/client.ts';
import { ClusterSlots, ownerOf, type SlotRange } from './connection/cluster.ts';
import { Connection } from './connection/connection.ts';
import { explained } from './connection/problems.ts';
import type { ChunkServers } from './snapshots.ts';

export class ClusterChunkServers implements ChunkServers {
  readonly #address: RedisAddress;
  readonly #slots: ClusterSlots;
  /** By the name of the node. */
  readonly #connections = new Map<string, Connection>();
  #ranges: Promise<readonly SlotRange[]> | undefined;
  #isClosed = false;

  constructor(address: RedisAddress) {
    this.#address = address;
    this.#slots = new ClusterSlots(address);
  }

  withOwnerOf<Answer>(key: string, commands: (redis: Redis) => Promise<Answer>): Promise<Answer> {
    // The slot may have moved, or its node been replaced, since the slots were read.
    return this.#attempt(key, commands).catch(() => this.#attempt(key, commands));
  }

  close(): void {
    this.#isClosed = true;
    this.#closeUnless(() => false);
  }

  async #attempt<Answer>(key: string, commands: (redis: Redis) => Promise<Answer>): Promise<Answer> {
    if (this.#isClosed) throw closed();
    this.#ranges ??= this.#readRanges(key);
    const ranges = this.#ranges;
    try {
      return await commands(await this.#clientOf(ownerOf(key, await ranges), key));
    } catch (error) {
      if (this.#ranges === ranges) this.#ranges = undefined;
      if (error instanceof LogUnavailableError) throw error;
      throw new LogUnavailableError(`Redis: ${explained(error)}`, true, { cause: error });
    }
  }

  async #readRanges(key: string): Promise<readonly SlotRange[]> {
    const ranges = await this.#slots.read(key);
    const owners = new Set(ranges.map(({ owner }) => nameOf(owner)));
    this.#closeUnless((name, { ready }) => ready && owners.has(name));
    return ranges;
  }

  async #clientOf(node: RedisHost, key: string): Promise<Redis> {
    if (this.#isClosed) throw closed();
    const { hosts, credentials, tls } = this.#address;
    const connection =
      this.#connections.get(nameOf(node)) ??
      new Connection({
        // The other hosts give the names that the node's certificate may have.
        address: { kind: 'SERVER', hosts: [node, ...hosts], credentials, tls, database: 0 },
        key,
        name: 'tideline:chunks',
        commandTimeoutMilliseconds: logLimits.readDeadlineMilliseconds,
        failed: () => undefined,
      });
    this.#connections.set(nameOf(node), connection);
    await connection.tried;
    if (connection.redis.status === 'ready') return connection.redis;
    throw new LogUnavailableError(`Redis: the node ${nameOf(node)} cannot be reached`, true);
  }

  #closeUnless(isKept: (name: string, connection: Connection) => boolean): void {
    for (const [name, connection] of this.#connections) {
      if (isKept(name, connection)) continue;
      connection.close();
      this.#connections.delete(name);
    }
  }
}

const closed = () => new LogUnavailableError('Redis cannot be reached', true);
