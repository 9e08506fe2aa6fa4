/** Starts from the replica's checkpoint (P33): for its site, the restart is only a pause. */
import { isUndecodable, LogUnavailableError, UnknownFormatError } from '../../../common/errors.ts';
import { newestDocumentFormat } from '../../codec/document-codec.ts';
import { type Head, isWithin, type Origin } from '../../crdt/version.ts';
import { Backoff, pause, type Timers } from '../../environment/timers.ts';
import { each, type Steps } from '../../environment/turns.ts';
import type { EarlierEntries } from '../../history/kept-entries.ts';
import { deltasOf } from '../../log/entry.ts';
import { checkFormat, type FormatRange } from '../../log/formats.ts';
import type { JournaledTransaction } from '../../log/journal.ts';
import type { LogEntry } from '../../log/log.ts';
import { decodeRun, entriesFollowing } from '../../log/run.ts';
import type { GenerationName } from '../../log/snapshots.ts';
import { everything } from '../../query/filters/selection.ts';
import { Prefix } from '../../state/prefix/prefix.ts';
import { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import { inRanges } from '../../state/prefix/states.ts';
import type { LoadedTable, TableRun } from '../../table/table.ts';
import {
  applyEntry,
  type LoadedPrefix,
  LoadInterrupted,
  type LoadParts,
  readManifest,
  readTail,
} from '../snapshots/load.ts';
import type { TableWriter } from '../table-writer.ts';

export interface DiskStartParts extends LoadParts {
  readonly tableWriter: TableWriter;
  readonly timers: Timers;
  readonly retryMilliseconds: readonly [number, number];
  /** How long the start waits for the site. */
  readonly siteMilliseconds: number;
  /** The contents of the journal. */
  readonly journaled: readonly JournaledTransaction[];
  readonly host: Pick<StartHost, 'waitsFor'>;
  /** Aborted once the replica is closed: then the start ends. */
  readonly signal: AbortSignal;
  /** The formats of a site that this version reads. */
  readonly reads: FormatRange;
}

/** Learns how a start proceeds. */
export interface StartHost {
  /** @param problem a line for people that says what the start waits for */
  waitsFor(problem: string): void;
  /** This replica cannot load a generation. */
  missing(generation: GenerationName): void;
}

/**
 * Loads the checkpoint, and brings it up to the log's end if the site answers in time.
 * @returns undefined if there is no checkpoint, or the log was trimmed past it
 * @throws {UnknownFormatError} another version wrote the checkpoint
 */
export async function startFromDisk(parts: DiskStartParts): Promise<LoadedPrefix | undefined> {
  // A replica with Redis can replace a damaged checkpoint by the snapshot, so it looks for damage before anybody reads.
  const prefix = await loadKept(parts, parts.log.storage === 'EMBEDDED');
  if (!prefix) return undefined;
  const { timers, journaled, signal } = parts;
  // Journaled transactions are only shown over a state that has everything that they saw.
  const mayStartAlone = journaled.every(
    ({ context }) => context.log === prefix.head.log && context.position <= prefix.head.position,
  );
  let isLate = false;
  using _ = timers.after(parts.siteMilliseconds, () => {
    isLate = true;
  });
  const backoff = new Backoff(parts.retryMilliseconds);
  while (!signal.aborted) {
    try {
      const manifest = await readManifest(parts);
      return (await catchUp(parts, prefix)) ? { prefix, manifest, missing: undefined, isReached: true } : undefined;
    } catch (error) {
      if (!(error instanceof LogUnavailableError)) throw error;
      parts.host.waitsFor(`waiting for Redis: ${error.message}`);
      if (isLate && mayStartAlone) return { prefix, manifest: undefined, missing: undefined, isReached: false };
    }
    await pause(timers, backoff.next());
  }
  return undefined;
}

/** @returns false if the log does not continue the prefix, and the site's snapshot has all that the prefix has */
async function catchUp(parts: DiskStartParts, prefix: Prefix): Promise<boolean> {
  try {
    await readTail(parts, prefix);
    checkFormat(parts.log.format, parts.reads);
    return true;
  } catch (error) {
    if (!(error instanceof LoadInterrupted)) throw error;
    const { generation } = (await readManifest(parts)) ?? {};
    // If the snapshot lacks something that this replica has, the site may have lost writes. Start with them, and
    // rejoin.
    return !(generation && isWithin(prefix.origins, generation.origins));
  }
}

/**
 * Opens the checkpoint, and applies the entries that were flushed after it (P34). If it is damaged, the replica loads
 * its state from the site.
 * @param mayCheckLater whether documents that decoded when they were written need not be compared with their checksums
 * now
 * @throws {UnknownFormatError} another version wrote the checkpoint: replacing it could delete the only copy
 */
export async function loadKept(
  parts: Omit<LoadParts, 'log' | 'snapshots'> & { readonly tableWriter: TableWriter },
  mayCheckLater = false,
): Promise<Prefix | undefined> {
  const { tables, tableWriter, logger } = parts;
  try {
    const loaded = await tables.load();
    if (!loaded) return undefined;
    const prefix = await prefixOfTable(parts, loaded, mayCheckLater);
    const later = entriesFollowing(loaded.head, loaded.runs);
    tableWriter.begin(prefix, true, later.at(-1)?.last);
    for (const entry of later) await parts.turns.inBackground(applyEntry(prefix, entry));
    return prefix;
  } catch (error) {
    if (error instanceof UnknownFormatError) throw new UnknownFormatError('the state in DATA_DIR', error.format);
    if (!isUndecodable(error)) throw error;
    logger.error({ err: error }, 'the state in the data folder does not decode: it is loaded from the site');
    return undefined;
  }
}

/** Checks the documents of a table, and opens it. @throws {MalformedBytesError} @throws {UnknownFormatError} */
export async function prefixOfTable(
  parts: Omit<LoadParts, 'log' | 'snapshots'>,
  loaded: LoadedTable,
  mayCheckLater = false,
): Promise<Prefix> {
  const { turns } = parts;
  const { table, head, closedLogs, origins, skipped, documentFormat } = loaded;
  const documents = new PrefixDocuments(table, parts);
  // Without its index on `_id`, the start reads a collection to count it, and must not meet a damaged document then.
  const isCounted = documents.collections().every((name) => documents.indexes.get(name, ['_id']) !== undefined);
  const didDecode = documentFormat === newestDocumentFormat && isCounted;
  if (!didDecode) await turns.inBackground(decodeDocuments(documents));
  if (!didDecode || !mayCheckLater) await turns.inBackground(documents.check());
  const prefix = new Prefix(head, closedLogs, documents, origins, skipped, earlierEntries(head, origins, loaded.runs));
  await turns.inBackground(each(loaded.keys, (block) => prefix.idempotencyKeys.load(block)));
  prefix.removed.advanceTo(loaded.newestTime ?? 0);
  return prefix;
}

/** Decodes all documents. @throws {MalformedBytesError} @throws {UnknownFormatError} one does not decode */
function* decodeDocuments(documents: PrefixDocuments): Steps<void> {
  for (const collection of documents.collections())
    for (const _ of inRanges(collection, (range) => documents.range(range, everything))) yield;
}

/** The entries up to the prefix's head, without a gap. @throws {MalformedBytesError} @throws {UnknownFormatError} */
function earlierEntries(head: Head, origins: ReadonlyMap<Origin, number>, runs: readonly TableRun[]): EarlierEntries {
  const entries: LogEntry[] = [];
  let first: Head = head;
  for (const entry of newestFirst(runs)) {
    if (entry.last > first.position) continue;
    if (entry.log !== head.log || entry.last !== first.position || entry.mark !== first.mark) break;
    entries.push(entry);
    first = { log: head.log, position: entry.first - 1, mark: entry.before };
  }
  entries.reverse();
  const before = new Map(origins);
  const seen = new Set<Origin>();
  for (const entry of entries) {
    if (seen.has(entry.origin)) continue;
    seen.add(entry.origin);
    const [delta] = deltasOf(entry);
    if (delta) before.set(entry.origin, delta.context.numberBefore);
  }
  return { head: first, origins: before, entries };
}

function* newestFirst(runs: readonly TableRun[]): Generator<LogEntry> {
  for (const { bytes } of runs.toReversed()) yield* decodeRun(bytes).toReversed();
}
