/** The chunks of a snapshot in a bucket, in their order: the new ones, and those that it reuses. */
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { ChunkRecord } from '../../codec/chunk-codec.ts';
import type { StoredKeyBlock } from '../../codec/idempotency-codec.ts';
import { documentExists } from '../../crdt/document.ts';
import type { Position } from '../../crdt/version.ts';
import { lastCountsIn } from '../../events/event-records.ts';
import type { Chunk } from '../../log/chunk.ts';
import type { ChunkContent, TableRow } from '../../log/chunk-table.ts';
import type { DocumentKey, RemovedDocument } from '../../log/log.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import { retainedBytes } from '../../state/prefix/retained-bytes.ts';
import { rulingsBetween } from '../../state/prefix/rulings.ts';
import { compareStrings, sortStrings } from '../../values/value.ts';
import { keyBlocksAtOnce } from '../table-writer.ts';
import { isAfter, type Range } from './changed-ranges.ts';

export interface NewChunk extends Partial<Pick<Chunk, 'records' | 'removed' | 'keys' | 'marks'>> {
  readonly content: ChunkContent;
}

/** What a generation can take from the one before it. */
export interface Reusable {
  readonly ranges: readonly Range[];
  /** Its chunks of idempotency keys, marks and events. */
  readonly others: readonly TableRow[];
}

/** A range is small if so many of its size fit into a chunk. */
const smallPerChunk = 4;

/** Yields each new chunk as of the turn in which it is requested. The keys and `hub` are as of `begin`. */
export function* chunksOf(
  prefix: Prefix,
  begin: Position,
  { keys, hub }: { readonly keys: readonly StoredKeyBlock[]; readonly hub: readonly ChunkRecord[] },
  { ranges, others }: Reusable,
  chunkDocuments: number,
): Generator<NewChunk | TableRow, void> {
  let after: DocumentKey | undefined;
  if (ranges.length === 0) yield* rangeChunks(prefix.documents, undefined, 'REST', chunkDocuments);
  for (const [index, { row, end, isChanged }] of ranges.entries()) {
    // Changed ranges that follow on one another are divided anew.
    if (isChanged && ranges[index + 1]?.isChanged) continue;
    yield* isChanged ? rangeChunks(prefix.documents, after, end, chunkDocuments) : [row];
    if (end !== 'REST') after = end;
  }
  yield* keyChunks(keys, others);
  const { storedMarks } = prefix;
  const { full, rest } = storedMarks.ranges();
  for (const range of full) {
    const tag = `marks ${range.from} ${range.before}`;
    yield rowWith(tag, others) ?? { content: { kind: 'keys', tag }, marks: storedMarks.blocksIn(range) };
  }
  for (const records of prefix.removalNotes.chunks(chunkDocuments)) yield { content: { kind: 'other' }, records };
  // The outcomes of conditions follow all documents that a condition can name, so a loader has each one that it cannot
  // test (C5).
  const records = [...rulingsBetween(prefix, begin, prefix.head), ...hub];
  yield { content: { kind: 'other' }, records, marks: storedMarks.blocksIn(rest) };
  yield* eventChunks(prefix, others, chunkDocuments);
}

function* rangeChunks(
  documents: PrefixDocuments,
  from: DocumentKey | undefined,
  upTo: DocumentKey | 'REST',
  chunkDocuments: number,
): Generator<NewChunk> {
  for (let after = from, isLast = false; !isLast;) {
    const records: ChunkRecord[] = [];
    const removed: RemovedDocument[] = [];
    let [count, bytes] = [0, 0];
    const fill = () => Math.max(count / chunkDocuments, bytes / snapshotLimits.chunkBytes);
    isLast = true;
    for (const key of keysAfter(documents, after)) {
      if (isAfter(key, upTo)) break;
      isLast = fill() < 1;
      if (!isLast) break;
      const state = documents.peek(key.collection, key.id);
      const removal = documentExists(state) ? undefined : documents.removal(key.collection, key.id);
      if (state) records.push({ collection: key.collection, id: key.id, state });
      if (removal) removed.push(removal);
      if (state || removal) count += 1;
      if (state) bytes += retainedBytes(state, undefined);
      after = key;
    }
    const end = isLast || !after ? upTo : after;
    yield { content: { kind: 'range', end, isSmall: fill() * smallPerChunk <= 1 }, records, removed };
  }
}

/** The keys of documents and of removals, in their order. */
function* keysAfter(documents: PrefixDocuments, key: DocumentKey | undefined): Generator<DocumentKey> {
  const { collection: first = '', id: from = '' } = key ?? {};
  const collections = new Set([...documents.collections(), ...documents.collections(documents.table.removals)]);
  for (const collection of sortStrings([...collections])) {
    if (compareStrings(collection, first) < 0) continue;
    for (let after: string | undefined = collection === first ? from : ''; after !== undefined;) {
      const { ids, last } = documents.touchedIdsAfter(collection, after);
      for (const id of ids) yield { collection, id };
      after = last;
    }
  }
}

const rowWith = (tag: string, rows: readonly TableRow[]): TableRow | undefined =>
  rows.find(({ content }) => content.kind === 'keys' && content.tag === tag);

/** P88. The log alone decides what a block has, and a block only grows: its number and length identify it. */
function* keyChunks(blocks: readonly StoredKeyBlock[], former: readonly TableRow[]): Generator<NewChunk | TableRow> {
  for (let from = 0; from < blocks.length;) {
    const first = blocks[from]?.number ?? 0;
    const keys = blocks.slice(from, from + keyBlocksAtOnce - (first % keyBlocksAtOnce));
    const tag = `${first} ${keys.length} ${keys.reduce((sum, { bytes }) => sum + bytes.length, 0)}`;
    yield rowWith(tag, former) ?? { content: { kind: 'keys', tag }, keys };
    from += keys.length;
  }
}

/** O3. An event never changes, so a full chunk of events stays until its sinks have dropped all of them. */
function* eventChunks({ events }: Prefix, former: readonly TableRow[], chunkDocuments: number) {
  const stored = new Map<string, number>();
  for (const row of former) {
    if (row.content.kind !== 'events') continue;
    const { counts } = row.content;
    if (![...events.sinks.values()].some(({ birth, oldest }) => (counts.get(birth) ?? 0) > oldest.count)) continue;
    for (const [birth, count] of counts) stored.set(birth, count);
    yield row;
  }
  for (const records of events.chunks(chunkDocuments, stored)) {
    const counts = lastCountsIn(records);
    const content: ChunkContent = counts ? { kind: 'events', counts } : { kind: 'other' };
    yield { content, records };
  }
}
