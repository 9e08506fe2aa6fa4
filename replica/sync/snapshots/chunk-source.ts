/**
 * Reads and checks the chunks of a snapshot, in Redis or in a bucket. A chunk that does not decode, or is not the
 * requested one, counts as missing.
 */
import { MalformedBytesError } from '../../../common/errors.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { LogId } from '../../crdt/version.ts';
import type { Bucket } from '../../log/bucket.ts';
import { chunkKey, tableKey } from '../../log/bucket-keys.ts';
import { type Chunk, decodeStoredChunk } from '../../log/chunk.ts';
import { type ChunkTable, decodeChunkTable } from '../../log/chunk-table.ts';
import type { Generation, GenerationName, Snapshots } from '../../log/snapshots.ts';

/** A part of a generation is gone or damaged. The message names it. */
export class PartUnusable extends Error {}

/**
 * A chunk waits as bytes: decoded, it would outlive collections of the young garbage.
 * @throws {PartUnusable} @throws {UnknownFormatError}
 */
type DecodeChunk = () => Chunk;

export interface ChunkSource {
  readonly count: number;
  /** The size to expect. */
  bytesOf(index: number): number;
  /** @throws {LogUnavailableError} @throws {BucketUnavailableError} */
  read(index: number): Promise<DecodeChunk>;
}

export function chunksInRedis(snapshots: Snapshots | undefined, { name, begin, chunks }: Generation): ChunkSource {
  return {
    count: chunks,
    bytesOf: () => snapshotLimits.chunkBytes,
    async read(index) {
      const bytes = await snapshots?.readChunk(name, index);
      return () =>
        checkedChunk(`chunk ${index} of the snapshot ${name}`, bytes, begin.log, { generation: name, index });
    },
  };
}

export function chunksInBucket(bucket: Bucket, log: LogId, { rows }: ChunkTable): ChunkSource {
  return {
    count: rows.length,
    bytesOf: (index) => rows[index]?.bytes ?? 0,
    async read(index) {
      const row = rows[index];
      if (!row) throw new RangeError(`the table has no chunk ${index}`);
      const key = chunkKey(log, row);
      const bytes = await bucket.get(key);
      return () => checkedChunk(`the chunk ${key}`, bytes, log, row);
    },
  };
}

/**
 * The next chunks are under way while the caller takes one. They are requested in groups, which takes less time.
 * @throws as `ChunkSource.read` does
 */
export async function* chunksInOrder(source: ChunkSource): AsyncGenerator<DecodeChunk> {
  const reading: Promise<DecodeChunk>[] = [];
  for (let index = 0; index < source.count; index += 1) {
    const read = source.read(index);
    // It may fail before it is awaited.
    read.catch(() => {});
    reading.push(read);
    const bytes = reading.reduce((sum, _, back) => sum + source.bytesOf(index - back), 0);
    if (reading.length >= snapshotLimits.chunksAtOnce || bytes >= snapshotLimits.chunkBytesAtOnce)
      yield* reading.splice(0, Math.ceil(reading.length / 2));
  }
  yield* reading;
}

/** @throws {PartUnusable} @throws {UnknownFormatError} @throws {BucketUnavailableError} */
export async function readTable(bucket: Bucket, log: LogId, generation: GenerationName): Promise<ChunkTable> {
  const key = tableKey(log, generation);
  const table = decodedPart(`the table ${key}`, await bucket.get(key), decodeChunkTable);
  if (table.generation !== generation) throw new PartUnusable(`the table ${key} is another one's`);
  return table;
}

/** For a `catch` of those who can do without the part. */
export function unlessUnusable(error: unknown): undefined {
  if (!(error instanceof PartUnusable)) throw error;
}

/** @throws {PartUnusable} @throws {UnknownFormatError} */
export function decodedPart<Part>(
  what: string,
  bytes: Uint8Array | undefined,
  decode: (bytes: Uint8Array) => Part,
): Part {
  if (!bytes) throw new PartUnusable(`${what} is gone`);
  try {
    return decode(bytes);
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    throw new PartUnusable(`${what} is damaged`, { cause: error });
  }
}

function checkedChunk(
  what: string,
  bytes: Uint8Array | undefined,
  log: LogId,
  { generation, index }: Pick<Chunk, 'generation' | 'index'>,
): Chunk {
  const chunk = decodedPart(what, bytes, decodeStoredChunk);
  if (chunk.generation === generation && chunk.index === index && chunk.label.log === log) return chunk;
  throw new PartUnusable(`${what} is another one's`);
}
