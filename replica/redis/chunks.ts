/** The storage of snapshot chunks in Redis: large values, one key each, which a cluster distributes. */
import type { Redis } from 'ioredis';
import { orUnavailable } from './connection/errors.ts';
import { isValue, shaped } from './connection/shapes.ts';
import { piecesOfChunk } from './keys.ts';
import { isLong, runInPieces } from './pieces.ts';

/** The servers that store chunks. */
export interface ChunkServers {
  /** @param commands may be repeated @throws {LogUnavailableError} */
  withOwnerOf<Answer>(key: string, commands: (redis: Redis) => Promise<Answer>): Promise<Answer>;
  close(): void;
}

const putScript = `return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])`;

export class Chunks {
  readonly #servers: ChunkServers;

  constructor(servers: ChunkServers) {
    this.#servers = servers;
  }

  async put(key: string, bytes: Buffer, keepMilliseconds: number): Promise<void> {
    const long = { script: putScript, keys: [key], values: [bytes, keepMilliseconds], prefix: piecesOfChunk(key) };
    await this.#servers.withOwnerOf(key, (redis) =>
      isLong(bytes.length) ? runInPieces(redis, long) : orUnavailable(redis.set(key, bytes, 'PX', keepMilliseconds)),
    );
  }

  /** May be repeated. @returns false if the chunk does not exist */
  async makePermanent(key: string): Promise<boolean> {
    // PERSIST also returns 0 for a chunk that is permanent already, so ask whether it exists.
    const [made, there] = await this.#servers.withOwnerOf(key, (redis) =>
      orUnavailable(Promise.all([redis.persist(key), redis.exists(key)])),
    );
    return made === 1 || there === 1;
  }

  async read(key: string): Promise<Uint8Array | undefined> {
    const read = (redis: Redis) => orUnavailable(shaped(redis.getBuffer(key), isValue));
    return (await this.#servers.withOwnerOf(key, read)) ?? undefined;
  }

  async delete(key: string): Promise<void> {
    await this.#servers.withOwnerOf(key, (redis) => orUnavailable(redis.unlink(key)));
  }
}
