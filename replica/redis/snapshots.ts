/** The snapshots and leases of a site in Redis (P47). */
import type { Redis } from 'ioredis';
import { LogReplacedError, LogUnavailableError, MalformedBytesError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { logLimits } from '../../common/limits/log.ts';
import { redisLimits } from '../../common/limits/redis.ts';
import type { Head, Position } from '../crdt/version.ts';
import { encodeEntry } from '../log/entry.ts';
import type { Leases } from '../log/leases.ts';
import type { LogEntry } from '../log/log.ts';
import { decodeManifest, encodeManifest } from '../log/manifest.ts';
import type { GenerationName, ListedGeneration, LogBeginning, Manifest, Snapshots } from '../log/snapshots.ts';
import type { Connection } from './connection/connection.ts';
import { orUnavailable } from './connection/errors.ts';
import { isValue, isValues, shaped } from './connection/shapes.ts';
import { unlessOther } from './head.ts';
import { type Keys, piecesOfChunk } from './keys.ts';
import { isLong, runInPieces } from './pieces.ts';
import { prepareLogScript } from './scripts/snapshots.lua.ts';

/** The servers that store chunks: large values, one key each, which a cluster distributes. */
export interface ChunkServers {
  /** @param commands may be repeated @throws {LogUnavailableError} */
  withOwnerOf<Answer>(key: string, commands: (redis: Redis) => Promise<Answer>): Promise<Answer>;
  close(): void;
}

type ChunkCommands = (redis: Redis, key: string) => Promise<boolean>;

const putScript = `return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])`;

export class RedisSnapshots implements Snapshots, Leases {
  readonly #keys: Keys;
  readonly #writer: Connection;
  readonly #reader: Connection;
  readonly #chunks: ChunkServers;

  constructor(keys: Keys, writer: Connection, reader: Connection, chunks: ChunkServers) {
    this.#keys = keys;
    this.#writer = writer;
    this.#reader = reader;
    this.#chunks = chunks;
  }

  async manifest(): Promise<Manifest | undefined> {
    const fields = this.#reader.redis.hmgetBuffer(this.#keys.manifest, 'generation', 'manifest');
    const stored = await unlessOther(shaped(fields, isValues(2)));
    // The next manifest replaces a key of another type.
    if (!stored) throw new MalformedBytesError('the manifest of the snapshot is malformed: its key holds another type');
    const [generation, bytes] = stored;
    if (!bytes) return undefined;
    const manifest = decodeManifest(bytes);
    if (String(generation) !== manifest.generation.name) {
      throw new MalformedBytesError('the manifest of the snapshot is malformed: another generation is named beside it');
    }
    return manifest;
  }

  async list({ name, chunks }: ListedGeneration, lease: string): Promise<readonly ListedGeneration[] | undefined> {
    const keys = [this.#keys.lease('snapshot'), this.#keys.generations] as const;
    const [outcome, ...listed] = answerOf(
      await orUnavailable(this.#writer.redis.tidelineList(...keys, lease, name, chunks)),
    );
    if (outcome !== 'LISTED') return undefined;
    const before: ListedGeneration[] = [];
    for (let index = 0; index + 1 < listed.length; index += 2) {
      const listedName = listed[index];
      invariant(listedName !== undefined, 'the script answers names and counts by turns');
      before.push({ name: listedName, chunks: Number(listed[index + 1]) });
    }
    return before;
  }

  async putChunk(
    generation: GenerationName,
    index: number,
    bytes: Uint8Array,
    keepMilliseconds: number,
  ): Promise<void> {
    const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const key = this.#keys.chunk(generation, index);
    const long = { script: putScript, keys: [key], values: [value, keepMilliseconds], prefix: piecesOfChunk(key) };
    await this.#chunks.withOwnerOf(key, (redis) =>
      isLong(value.length) ? runInPieces(redis, long) : orUnavailable(redis.set(key, value, 'PX', keepMilliseconds)),
    );
  }

  async makePermanent({ name, chunks }: ListedGeneration): Promise<boolean> {
    return await this.#ofEach(name, chunks, async (redis, key) => {
      // PERSIST also returns 0 for a chunk that is permanent already, so ask whether it exists.
      const [made, there] = await orUnavailable(Promise.all([redis.persist(key), redis.exists(key)]));
      return made === 1 || there === 1;
    });
  }

  async name(manifest: Manifest, seen: Head, lease: string): Promise<boolean> {
    const { log, manifest: key } = this.#keys;
    const keys = [log, this.#keys.stream(seen.log), this.#keys.lease('snapshot'), key] as const;
    const { name } = manifest.generation;
    const named = this.#writer.redis.tidelineName(...keys, ...placeOf(seen), lease, name, encodeManifest(manifest));
    return outcomeOf(await orUnavailable(named)) === 'NAMED';
  }

  async trim(upTo: Position, generation: GenerationName, seen: Head, isTooLong = false): Promise<boolean> {
    const { log, manifest, kept } = this.#keys;
    const keys = [log, this.#keys.stream(seen.log), manifest, kept] as const;
    for (;;) {
      const trimmed = this.#writer.redis.tidelineTrim(
        ...keys,
        ...placeOf(seen),
        generation,
        upTo,
        redisLimits.trimmedPositions,
        Number(isTooLong),
      );
      const outcome = outcomeOf(await orUnavailable(trimmed));
      if (outcome !== 'MORE') return outcome === 'TRIMMED';
    }
  }

  async delete({ name, chunks }: ListedGeneration): Promise<void> {
    await this.#ofEach(name, chunks, async (redis, key) => {
      await orUnavailable(redis.unlink(key));
      return true;
    });
    await orUnavailable(this.#writer.redis.hdel(this.#keys.generations, name));
  }

  async readChunk(generation: GenerationName, index: number): Promise<Uint8Array | undefined> {
    const key = this.#keys.chunk(generation, index);
    const read = (redis: Redis) => orUnavailable(shaped(redis.getBuffer(key), isValue));
    return (await this.#chunks.withOwnerOf(key, read)) ?? undefined;
  }

  async takeLease(name: string, token: string, milliseconds: number): Promise<boolean> {
    const taken = this.#writer.redis.tidelineTakeLease(this.#keys.lease(name), token, milliseconds);
    return (await orUnavailable(taken)) === 1;
  }

  async renewLease(name: string, token: string, milliseconds: number): Promise<boolean> {
    const renewed = this.#writer.redis.tidelineRenewLease(this.#keys.lease(name), token, milliseconds);
    return (await orUnavailable(renewed)) === 1;
  }

  async releaseLease(name: string, token: string): Promise<void> {
    await orUnavailable(this.#writer.redis.tidelineReleaseLease(this.#keys.lease(name), token));
  }

  async prepareLog(entries: readonly LogEntry[], keepMilliseconds: number): Promise<void> {
    let some: (string | Buffer)[] = [];
    let bytes = 0;
    for (const [index, entry] of entries.entries()) {
      const encoded = encodeEntry(entry);
      some.push(`${entry.last}-0`, encoded);
      bytes += encoded.length;
      // All clients wait for a script, so none writes much more than an append may.
      if (bytes < logLimits.appendBytes && index + 1 < entries.length) continue;
      const keys = [this.#keys.stream(entry.log)];
      const request = {
        script: prepareLogScript,
        keys,
        values: [keepMilliseconds, ...some],
        prefix: this.#keys.pieces,
      };
      outcomeOf(await runInPieces(this.#writer.redis, request));
      [some, bytes] = [[], 0];
    }
  }

  async beginLog({ manifest, head, origins, over }: LogBeginning, lease: string): Promise<boolean> {
    const keys = this.#keys;
    const begun = this.#writer.redis.tidelineBeginLog(
      keys.log,
      keys.stream(over?.log ?? head.log),
      keys.stream(head.log),
      keys.origins,
      keys.manifest,
      keys.lease('heal'),
      keys.kept,
      lease,
      ...(over === undefined ? ['', '', ''] : placeOf(over)),
      ...placeOf(head),
      manifest.generation.name,
      encodeManifest(manifest),
      [...origins].flat(),
    );
    return (await orUnavailable(begun)) === 1;
  }

  /** Processes the chunks in order, some at a time. @returns false as soon as one of them fails */
  async #ofEach(name: GenerationName, chunks: number, one: ChunkCommands): Promise<boolean> {
    const atOwner = (key: string) => this.#chunks.withOwnerOf(key, (redis) => one(redis, key));
    for (let first = 0; first < chunks; first += redisLimits.chunkCommandsAtOnce) {
      const count = Math.min(redisLimits.chunkCommandsAtOnce, chunks - first);
      const keys = Array.from({ length: count }, (_, at) => this.#keys.chunk(name, first + at));
      if ((await Promise.all(keys.map(atOwner))).includes(false)) return false;
    }
    return true;
  }
}

const placeOf = ({ log, position, mark }: Head) => [log, position, mark] as const;

const answerOf = (answer: unknown): readonly string[] => (Array.isArray(answer) ? answer.map(String) : []);

/** @throws {LogReplacedError} @throws {LogUnavailableError} */
function outcomeOf(answer: unknown): string | undefined {
  const [outcome, why] = answerOf(answer);
  if (outcome === 'REPLACED') throw new LogReplacedError(String(why));
  if (outcome === 'UNREADABLE' || outcome === 'DAMAGED') throw new LogUnavailableError(`Redis: ${why}`, true);
  return outcome;
}
