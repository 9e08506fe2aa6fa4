/**
 * Loads a prefix from the site alone: from the manifest, the chunks of a generation, and the log after its beginning.
 * Entries that a chunk's label covers do not change that chunk's documents (P29).
 */
import {
  BucketUnavailableError,
  isUndecodable,
  LogReplacedError,
  StoreUnavailableError,
  UnknownFormatError,
} from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Head, Position } from '../../crdt/version.ts';
import type { Steps, Turns } from '../../environment/turns.ts';
import { markAtStart } from '../../log/entry.ts';
import { isGrown, noGeneration } from '../../log/ids.ts';
import type { Log, LogEntry } from '../../log/log.ts';
import type { ClosedLog, Generation, GenerationName, Manifest, Snapshots } from '../../log/snapshots.ts';
import { Prefix } from '../../state/prefix/prefix.ts';
import { type DocumentsOptions, PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import type { Tables } from '../../table/table.ts';
import { MovingEnd } from '../moving-end.ts';
import { writePart } from '../table-writer.ts';
import type { BucketLoads } from './bucket-loads.ts';
import { ChunkLabels } from './chunk-labels.ts';
import {
  type ChunkSource,
  chunksInBucket,
  chunksInOrder,
  chunksInRedis,
  PartUnusable,
  readTable,
} from './chunk-source.ts';
import type { LoadProgress } from './load-progress.ts';
import { type Buckets, bucketAt, unknownBucketProblem } from './places.ts';
import { TableLoader } from './table-loader.ts';

export interface GenerationParts extends DocumentsOptions {
  /** `hasPages` while it has read pages ahead that the site may have trimmed. */
  readonly log: Pick<Log, 'read' | 'head'> & { readonly hasPages?: boolean };
  readonly logger: Logger;
  readonly turns: Turns;
  readonly tables: Tables;
  readonly progress?: LoadProgress;
}

export interface LoadParts extends GenerationParts, Buckets {
  readonly log: Log;
  readonly snapshots: Snapshots | undefined;
  readonly bucketLoads?: BucketLoads;
}

export interface LoadedPrefix {
  readonly prefix: Prefix;
  readonly manifest: Manifest | undefined;
  /** The newest generation, if a chunk of it is missing or unusable: then some replica has to write another one. */
  readonly missing: GenerationName | undefined;
  /** False if the site was not reached, and this is the replica's own checkpoint. */
  readonly isReached: boolean;
}

/** The stored data is incomplete, or changed while it was loaded: load it again. */
export class LoadInterrupted extends Error {
  /** See LoadedPrefix. */
  readonly missing: GenerationName | undefined;

  constructor(problem: string, missing?: GenerationName) {
    super(problem);
    this.missing = missing;
  }
}

/**
 * P29. Loads the state of the current log up to its end, or up to an entry that does not decode. The follower finds
 * that entry again and reports it.
 * @throws {LoadInterrupted} @throws {LogUnavailableError}
 */
export async function loadStored(parts: LoadParts, { log: id }: Head): Promise<LoadedPrefix> {
  const manifest = await readManifest(parts);
  let missing: GenerationName | undefined;
  const closedLogs = manifest?.generation.begin.log === id ? manifest.closedLogs : [];
  if (manifest && manifest.generation.begin.log === id) {
    for (const generation of [manifest.generation, manifest.before]) {
      if (generation === undefined || generation.begin.log !== id) continue;
      // After a move of the snapshots, the previous one may be in a bucket that this replica does not know.
      if (missing && generation.bucket && !bucketAt(parts, generation.bucket.address)) continue;
      const prefix = await loadIfWhole(parts, generation, closedLogs);
      if (prefix) return { prefix, manifest, missing, isReached: true };
      const now = await readManifest(parts);
      if (now?.generation.name !== manifest.generation.name) {
        warnOfOvertaking(parts, generation);
        throw new LoadInterrupted('another snapshot was written while one was loaded');
      }
      missing = manifest.generation.name;
    }
  }
  if (isGrown(id)) throw new LoadInterrupted('the snapshot that the log began with is gone', missing ?? noGeneration);
  const head = { log: id, position: 0, mark: markAtStart(id) };
  const prefix = new Prefix(head, closedLogs, newDocuments(parts), new Map());
  await follow(parts, prefix, missing ?? noGeneration, undefined, () => putAway(parts, prefix));
  return { prefix, manifest, missing, isReached: true };
}

/** The manifest; undefined if there is none, or it does not decode. @throws {LogUnavailableError} */
export async function readManifest({
  snapshots,
  logger,
}: Pick<LoadParts, 'snapshots' | 'logger'>): Promise<Manifest | undefined> {
  try {
    return await snapshots?.manifest();
  } catch (error) {
    if (!isUndecodable(error)) throw error;
    logger.error({ err: error }, 'the manifest of the snapshot does not decode');
    return undefined;
  }
}

/** @returns undefined if a chunk is missing or unusable */
async function loadIfWhole(
  parts: LoadParts,
  generation: Generation,
  closedLogs: readonly ClosedLog[],
): Promise<Prefix | undefined> {
  try {
    const source = await chunksOf(parts, generation);
    const documents = newDocuments(parts);
    await using load = generation.bucket && parts.bucketLoads?.begin(generation, source, documents);
    const log = load?.log ?? parts.log;
    return await loadGeneration({ ...parts, log }, generation, closedLogs, load?.source ?? source, documents);
  } catch (thrown) {
    const error = thrown instanceof LogReplacedError ? new LoadInterrupted(thrown.message, generation.name) : thrown;
    // Another generation would be in the same unknown format, or in the same bucket.
    if (error instanceof UnknownFormatError || error instanceof BucketUnavailableError)
      throw new LoadInterrupted(error.message);
    if (error instanceof LoadInterrupted && error.missing === generation.name) warnOfOvertaking(parts, generation);
    if (!(error instanceof PartUnusable)) throw error;
    parts.logger.warn({ generation: generation.name, problem: error.message }, 'a snapshot cannot be loaded');
    return undefined;
  }
}

/** P29. Nothing holds back trimming for a loader that reads Redis more slowly than the site writes to it. */
function warnOfOvertaking({ logger }: LoadParts, { name }: Generation): void {
  logger.warn(
    { generation: name },
    'the log was trimmed or replaced during the load of a snapshot, so the load starts over; if this repeats, slow the writes down until this replica is ready (docs/guide/snapshots.md)',
  );
}

async function chunksOf(parts: LoadParts, generation: Generation): Promise<ChunkSource> {
  const { name, begin, bucket: place } = generation;
  if (!place) return chunksInRedis(parts.snapshots, generation);
  const bucket = bucketAt(parts, place.address);
  if (!bucket) throw new LoadInterrupted(unknownBucketProblem(place.address));
  return chunksInBucket(bucket, begin.log, await readTable(bucket, begin.log, name));
}

/** Loads a generation, and the log after its beginning. @throws {PartUnusable} @throws {LoadInterrupted} */
export async function loadGeneration(
  parts: GenerationParts,
  { begin, origins, skipped, name }: Generation,
  closedLogs: readonly ClosedLog[],
  source: ChunkSource,
  documents = newDocuments(parts),
): Promise<Prefix> {
  const prefix = new Prefix(begin, closedLogs, documents, origins, skipped);
  const labels = new ChunkLabels(begin);
  const counts = await loadChunks(parts, prefix, source, labels);
  await parts.turns.inBackground(prefix.events.loaded(labels.newest));
  await finishIndexes(parts, prefix, counts);
  await follow(parts, prefix, name, labels, () => putAway(parts, prefix));
  // A chunk from after the log's end would show effects without their causes.
  if (labels.newest > prefix.head.position)
    throw new PartUnusable(`the log ends before a chunk of the snapshot ${name}`);
  return prefix;
}

/** @returns the number of documents, by collection */
async function loadChunks(parts: GenerationParts, prefix: Prefix, source: ChunkSource, labels: ChunkLabels) {
  await using loader = new TableLoader(prefix, parts);
  const advanced = parts.progress?.beginStep();
  let chunks = 0;
  for await (const decode of chunksInOrder(source)) {
    await parts.turns.pause('background');
    const chunk = decode();
    labels.add(chunk);
    await loader.take(chunk);
    chunks += 1;
    advanced?.((seconds) => {
      const rate = Math.round(sumOf(loader.counts) / seconds);
      return `loading the snapshot: ${chunks} of ${source.count} chunks, ${rate} documents a second`;
    });
  }
  await loader.end();
  return loader.counts;
}

const sumOf = (counts: ReadonlyMap<string, number>) => [...counts.values()].reduce((sum, one) => sum + one, 0);

const newDocuments = (parts: GenerationParts) => new PrefixDocuments(parts.tables.begin(), parts);

/** Completes the indexes of a loaded snapshot, before it serves any query. */
async function finishIndexes(
  parts: GenerationParts,
  prefix: Prefix,
  counts: ReadonlyMap<string, number>,
): Promise<void> {
  const { documents } = prefix;
  const advanced = parts.progress?.beginStep();
  for (let hasRoom = true; !documents.indexes.isBuilt; await parts.turns.pause('background')) {
    documents.indexes.build(documents);
    if (hasRoom && documents.indexes.store.excess > 0) hasRoom = await putAway(parts, prefix, turnLimits.keysPerTurn);
    advanced?.(
      () =>
        `building indexes: ${Math.floor(100 * (1 - documents.indexes.lacking(counts) / Math.max(1, sumOf(counts))))} %`,
    );
  }
}

/**
 * Moves documents from memory to the new table. What a disk does not take stays in memory.
 * @param records so many records of indexes go there in any case
 * @returns whether the disk took all
 */
async function putAway({ turns, logger }: GenerationParts, prefix: Prefix, records?: number): Promise<boolean> {
  try {
    if (records !== undefined) await writePart(prefix, turns, records);
    while (prefix.documents.changedCount > snapshotLimits.chunkDocuments) await writePart(prefix, turns);
    return true;
  } catch (error) {
    if (!(error instanceof StoreUnavailableError)) throw error;
    logger.warn({ err: error }, 'documents that were loaded could not be put into the data folder');
    return false;
  }
}

/** Brings a prefix up to the log's end. @param followed called after each entry */
async function follow(
  { log, turns, progress }: Pick<GenerationParts, 'log' | 'turns' | 'progress'>,
  prefix: Prefix,
  missing: GenerationName | undefined,
  labels?: ChunkLabels,
  followed?: () => Promise<unknown>,
): Promise<void> {
  const end = new MovingEnd(log);
  const advanced = progress?.beginStep();
  try {
    for (
      let entries = await readNext(log, prefix.head);
      entries.length > 0;
      entries = await readNext(log, prefix.head)
    ) {
      for (const entry of entries) {
        // The load pauses between turns, as the replica may still be serving its former state.
        await turns.inBackground(applyEntry(prefix, entry, labels));
        await followed?.();
        advanced?.(() => `reading the log: at position ${prefix.head.position}`);
      }
      if (!log.hasPages && (await end.isReachedAt(prefix.head))) return;
    }
  } catch (error) {
    if (error instanceof LogReplacedError) throw new LoadInterrupted(error.message, missing);
    if (!isUndecodable(error)) throw error;
  }
}

/**
 * Brings a prefix up to the log's end, or up to an entry that does not decode.
 * @throws {LoadInterrupted} the log does not continue at the prefix's head
 * @throws {LogUnavailableError}
 */
export const readTail = (parts: Pick<LoadParts, 'log' | 'turns' | 'progress'>, prefix: Prefix): Promise<void> =>
  follow(parts, prefix, undefined);

/**
 * Builds the indexes that a copied table lacks, and brings it up to the log's end.
 * @throws {LoadInterrupted} @throws {LogUnavailableError}
 */
export async function completeCopy(parts: GenerationParts, prefix: Prefix): Promise<void> {
  const { documents } = prefix;
  const counts = new Map(documents.collections().map((name) => [name, documents.indexes.countOf(name)]));
  await finishIndexes(parts, prefix, counts);
  await follow(parts, prefix, undefined, undefined, () => putAway(parts, prefix));
}

/** Some entries after a head; none at the log's end. */
async function readNext(log: GenerationParts['log'], head: Head): Promise<readonly LogEntry[]> {
  const entries = await log.read(head.log, head.position, logLimits.readEntries);
  if (entries.length === 0) await checkEnd(log, head);
  return entries;
}

/** @throws {LogReplacedError} the entry does not follow the head */
export function* applyEntry(prefix: Prefix, entry: LogEntry, labels?: ChunkLabels): Steps<void> {
  if (entry.first !== prefix.head.position + 1 || entry.before !== prefix.head.mark)
    throw new LogReplacedError(`nothing follows on position ${prefix.head.position}`);
  const { transactions } = yield* prefix.prepare(entry, undefined, { contained: labels });
  for (const transaction of transactions) prefix.put(transaction);
  prefix.advance(entry);
  // The chunks already had a part of this entry, so the former states of its documents are unknown.
  if (labels && entry.last <= labels.newest) prefix.recent.restart(entry.last);
}

async function checkEnd(log: GenerationParts['log'], at: Head): Promise<void> {
  const end = await log.head();
  if (end?.log !== at.log) throw new LogReplacedError(`log ${at.log} is gone`);
  if (end.position === at.position && end.mark !== at.mark)
    throw new LogReplacedError(`position ${at.position} has another chain hash`);
}

/**
 * The position up to which the log may be trimmed: the earlier beginning of the two snapshots, as a loader may fall
 * back to the previous one.
 */
export function trimmedUpTo(manifest: Manifest): Position {
  const { generation, before } = manifest;
  const { log, position } = generation.begin;
  return before?.begin.log === log ? Math.min(position, before.begin.position) : position;
}
