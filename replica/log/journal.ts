/**
 * The port for the data that a replica keeps on its own disk beside the log: unsent transactions, its clean mark,
 * evictions.
 */
import type { LastWriter } from '../crdt/document-node.ts';
import type { Head, Mark, Origin, Position } from '../crdt/version.ts';
import type { NumberedTransaction } from './log.ts';

export interface JournaledTransaction extends NumberedTransaction {
  /** The delta, encoded in full, because it may be sent later and to another log. */
  readonly bytes: Uint8Array;
  /** The position of its context, with the mark. */
  readonly context: Head;
}

/** A log entry that this replica knew when it journaled. It is needed to cut contexts if the log is rolled back. */
export interface KnownEntry {
  readonly first: Position;
  readonly last: Position;
  readonly before: Mark;
  readonly mark: Mark;
  readonly origin: Origin;
  readonly firstNumber: number;
  readonly lastNumber: number;
}

/** The point from which a history is known: its mark, and the last number by origin there. */
export interface KnownBase {
  readonly mark: Mark;
  readonly origins: ReadonlyMap<Origin, number>;
}

/** The known part of the histories in which a replica made its transactions: several after a log was rolled back. */
export interface KnownHistory {
  readonly bases: readonly KnownBase[];
  readonly entries: readonly KnownEntry[];
}

/** The note of a process that closed cleanly. */
export interface CleanMark {
  readonly origin: Origin;
  readonly number: number;
  readonly secret: string;
}

export interface Eviction {
  readonly collection: string;
  readonly id: string;
  /** The document is hidden as long as this is its last writer. */
  readonly lastWriter: LastWriter;
}

/** Remembers on the disk the highest format that the site had. */
export interface KeptFormat {
  readonly siteFormat: number;
  /** Does nothing if a higher one is noted. */
  keepSiteFormat(format: number): Promise<void>;
}

/**
 * Every method settles once its change is on disk.
 * @throws {StoreUnavailableError} the disk or the journal is full, or the disk fails
 */
export interface Journal extends Partial<KeptFormat> {
  /** The transactions in the journal when the process began, oldest first. */
  load(): Promise<readonly JournaledTransaction[]>;
  /** @param known the history up to the newest context, without the parts that earlier calls passed */
  add(transactions: readonly JournaledTransaction[], known: KnownHistory): Promise<void>;
  known(): Promise<KnownHistory>;
  /**
   * Removes an origin's transactions up to a number, because they came back. With the last transaction, it also removes
   * the known history.
   */
  removeUpTo(origin: Origin, number: number): Promise<void>;

  /** Writes late transactions to a file for people, and removes them from the journal. */
  setAside(transactions: readonly JournaledTransaction[]): Promise<void>;

  /** Removes the clean mark from the disk, and returns it, unless it came here with a copy of the disk. */
  takeCleanMark(): Promise<CleanMark | undefined>;
  leaveCleanMark(mark: CleanMark): Promise<void>;

  loadEvictions(): Promise<readonly Eviction[]>;
  /** @param removed marks to delete, unless another mark of the same document has replaced them */
  saveEvictions(added: readonly Eviction[], removed: readonly Eviction[]): Promise<void>;

  close(): Promise<void>;

  /** Drops the values of erased documents from the transactions that were saved because they came too late. */
  forget?(isErased: IsErased): Promise<void>;
}

/** @param writtenAtMilliseconds tells a write to a new document with the same id */
export type IsErased = (collection: string, id: string, writtenAtMilliseconds?: number) => boolean;
