/**
 * Writes all documents of a prefix into a generation, chunk by chunk, while the prefix keeps changing. Reads the keys
 * once, in their order.
 */
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { ChunkRecord } from '../../codec/chunk-codec.ts';
import type { StoredKeyBlock } from '../../codec/idempotency-codec.ts';
import type { Head, Position } from '../../crdt/version.ts';
import { type Chunk, type ChunkEnd, encodeStoredChunk } from '../../log/chunk.ts';
import type { DocumentKey, RemovedDocument } from '../../log/log.ts';
import type { GenerationName, ListedGeneration, Snapshots } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import { retainedBytes } from '../../state/prefix/retained-bytes.ts';
import { rulingsBetween } from '../../state/prefix/rulings.ts';
import { keyBlocksAtOnce } from '../table-writer.ts';

export interface ChunkParts {
  readonly snapshots: Snapshots;
  readonly prefix: Prefix;
  readonly generation: GenerationName;
  /** P88. The prefix's idempotency keys at the beginning of the generation. */
  readonly keys: readonly StoredKeyBlock[];
  /** What a spoke had stored about its link at the beginning of the generation. */
  readonly hub: readonly ChunkRecord[];
  /** The token of the lease `snapshot`. */
  readonly lease: string;
  /**
   * The label of all chunks, if the prefix does not change meanwhile. The chunks then need no ranges. Otherwise
   * each chunk has the head of the prefix when it is made.
   */
  readonly label?: Head;
  readonly chunkKeepMilliseconds: number;
  /** The maximum number of documents in a chunk. */
  readonly chunkDocuments: number;
  /** Runs before each chunk, with the size of those before it. If it throws, the writing ends. */
  readonly renew: (bytes: number) => Promise<void>;
}

export interface WrittenChunks {
  readonly chunks: number;
  /** The size of all chunks. */
  readonly bytes: number;
  /** The other generations, which were listed before this one. */
  readonly listedBefore: readonly ListedGeneration[];
}

/** @returns undefined if the lease has expired */
export async function writeChunks(parts: ChunkParts): Promise<WrittenChunks | undefined> {
  const { snapshots, prefix, generation, lease, label, chunkKeepMilliseconds, chunkDocuments, renew } = parts;
  const contents = contentsOf(prefix, prefix.head.position, chunkDocuments, parts.keys, parts.hub);
  let listedBefore: readonly ListedGeneration[] = [];
  let bytes = 0;
  for (let index = 0; ; index += 1) {
    if (index % snapshotLimits.chunksListedAtOnce === 0) {
      const listed = await snapshots.list(
        { name: generation, chunks: index + snapshotLimits.chunksListedAtOnce },
        lease,
      );
      if (!listed) return undefined;
      listedBefore = listed;
    }
    await renew(bytes);
    const next = contents.next();
    if (next.done) return { chunks: index, bytes, listedBefore };
    const at = label ?? prefix.head;
    const removed = removedAsOf(next.value.removed, at);
    const end = label ? 'NO_RANGE' : next.value.end;
    const chunk = encodeStoredChunk({ generation, index, label: at, ...next.value, removed, end });
    bytes += chunk.length;
    await snapshots.putChunk(generation, index, chunk, chunkKeepMilliseconds);
  }
}

/** In a new log, all earlier removals belong to its beginning. */
export const removedAsOf = (removed: readonly RemovedDocument[], { position }: Head): readonly RemovedDocument[] =>
  removed.map((one) => (one.position > position ? { ...one, position } : one));

/** Yields the contents of each chunk, as of the turn in which it is requested. */
function* contentsOf(
  prefix: Prefix,
  begin: Position,
  chunkDocuments: number,
  keys: readonly StoredKeyBlock[],
  hub: readonly ChunkRecord[],
): Generator<Pick<Chunk, 'records' | 'removed' | 'keys' | 'marks' | 'end'>, void> {
  const { documents, events, storedMarks } = prefix;
  let { records, end } = recordsAfter(documents, undefined, chunkDocuments);
  while (typeof end === 'object') {
    yield { records, removed: [], keys: [], end };
    ({ records, end } = recordsAfter(documents, end, chunkDocuments));
  }
  // A document may be removed until its chunk is made, so removals come last.
  let gone: RemovedDocument[] = [];
  for (const one of documents.removals()) {
    gone.push(one);
    if (gone.length < chunkDocuments) continue;
    yield { records, removed: gone, keys: [], end };
    [records, gone] = [[], []];
  }
  const { full, rest } = storedMarks.ranges();
  yield { records, removed: gone, keys: keys.slice(0, keyBlocksAtOnce), marks: storedMarks.blocksIn(rest), end };
  for (const range of full) yield { records: [], removed: [], keys: [], marks: storedMarks.blocksIn(range), end };
  for (let from = keyBlocksAtOnce; from < keys.length; from += keyBlocksAtOnce)
    yield { records: [], removed: [], keys: keys.slice(from, from + keyBlocksAtOnce), end };
  // The outcomes of conditions follow all documents that a condition can name, so a loader has each one that it cannot
  // test (C5).
  const rulings = rulingsBetween(prefix, begin, prefix.head);
  if (rulings.length > 0) yield { records: rulings, removed: [], keys: [], end };
  if (hub.length > 0) yield { records: hub, removed: [], keys: [], end };
  for (const records of prefix.removalNotes.chunks(chunkDocuments)) yield { records, removed: [], keys: [], end };
  // The events come last, so they include all that a loader cannot derive (O3).
  for (const records of events.chunks(chunkDocuments)) yield { records, removed: [], keys: [], end };
}

function recordsAfter(documents: PrefixDocuments, after: DocumentKey | undefined, chunkDocuments: number) {
  const records: ChunkRecord[] = [];
  let bytes = 0;
  let end: ChunkEnd = 'REST';
  for (const record of documents.statesAfter(after)) {
    records.push(record);
    bytes += retainedBytes(record.state, undefined);
    if (records.length < chunkDocuments && bytes < snapshotLimits.chunkBytes) continue;
    end = record;
    break;
  }
  return { records, end };
}
