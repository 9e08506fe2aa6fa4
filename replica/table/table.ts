/**
 * The port of documents at rest, and of their indexes: the state of a log up to a position, as bytes in a table that a
 * replica reads in the same turn. Held by the contract suite replica/contracts/table.ts (P33).
 */

import type { StoredKeyBlock } from '../codec/idempotency-codec.ts';
import type { Head, Origin, Position, Time } from '../crdt/version.ts';
import type { RemovedDocument } from '../log/log.ts';
import type { ClosedLog, SkippedNumbers } from '../log/snapshots.ts';

/** At most one record for each document. */
export interface RecordsByDocument<Content> {
  /** Undefined if the table has none. @throws {MalformedBytesError} the record is damaged */
  get(collection: string, id: string): Content | undefined;
  /**
   * Ids of a collection's documents that come after an id, by code point, in that order: at most `limit`.
   * @param after '': from the first on
   */
  ids(collection: string, after: string, limit: number): readonly string[];
  /** The names of all collections that have a record. */
  collections(): readonly string[];
}

/**
 * Its own records are the states of documents, encoded (codec/document-codec.ts). Reads show every write that has
 * settled. The bytes that `get` and `indexRecord` return are valid until the next read of any table.
 */
export interface DocumentTable extends RecordsByDocument<Uint8Array> {
  /** The records of recently removed documents, which tell a returning client what to delete. */
  readonly removals: RecordsByDocument<RemovedDocument>;
  /**
   * States of the documents that come after an id, encoded, in the order of `ids`: so many that they reach a
   * size, if there are.
   * @param bytes the size @throws {MalformedBytesError} a record is damaged
   */
  states(collection: string, after: string, bytes: number): readonly StoredState[];
  /**
   * Like `states`, for a table that is faster if it copies nothing. Shows one state after the other, until `visit`
   * returns false. Its bytes are valid until `visit` returns, which reads no table.
   * @param skips may be asked once about a state, just before `visit` would get it. If it says true, `visit` does not
   * get the state. The bytes need not be checked yet. A table for which an id costs nothing need not ask.
   * @throws {MalformedBytesError} a record is damaged, be it skipped or not
   */
  walk?(collection: string, after: string, visit: StateVisitor, skips?: (state: Uint8Array) => boolean): void;
  /** A record of an index, encoded (codec/index-codec.ts). @throws {MalformedBytesError} it is damaged */
  indexRecord(number: number): Uint8Array | undefined;
  /** The numbers of records of indexes from one on, rising: at most `limit`. */
  indexRecords(from: number, limit: number): readonly number[];
  /**
   * Writes a change, in one step. Settles once it is flushed, in the order of the calls.
   * @throws {StoreUnavailableError} the disk is full or failing: nothing was done
   */
  write(change: TableChange): Promise<void>;
}

/** A document of a known collection, encoded (codec/document-codec.ts). */
export type StoredState = readonly [id: string, state: Uint8Array];

/** @returns whether it wants the next state */
export type StateVisitor = (id: string, state: Uint8Array) => boolean;

/** The tables of a replica: one that is whole, and one that is written beside it. */
export interface Tables {
  /** Whether they take entries of the log, too: on a disk that has no log beside them. */
  readonly keepEntries: boolean;
  /**
   * The last whole table; undefined if there is none.
   * @throws {MalformedBytesError} @throws {UnknownFormatError} what it says of itself does not decode
   */
  load(): Promise<LoadedTable | undefined>;
  /**
   * An empty table. The whole one stays until a change makes this one whole: then, in the same step, this one takes its
   * place. Whoever dies meanwhile may be the last who has it. A table that was begun before, and is not whole, is
   * nobody's any more.
   */
  begin(): DocumentTable;
  /** The request of the last `forget`; 0 if a table was begun since. Absent if `forget` is. */
  readonly forgotten?: number;
  /**
   * Drops the entries up to a position, a table that is not whole, and the bytes of all that was deleted. Absent
   * if the tables keep no such bytes.
   * @throws {StoreUnavailableError}
   */
  forget?(request: number, upTo: Position, signal: AbortSignal): Promise<void>;
}

/** A whole table. */
export interface LoadedTable extends Omit<TableEnd, 'keptFrom'> {
  readonly table: DocumentTable;
  readonly origins: ReadonlyMap<Origin, number>;
  /** The newest of the log, as far as they are kept, rising. The last ones may lie after the head. */
  readonly runs: readonly TableRun[];
  /** The blocks of idempotency keys (P88), in the order of their numbers. */
  readonly keys: Iterable<StoredKeyBlock>;
}

/** Entries of the log that follow on one another. */
export interface TableRun {
  /** Position of the last transaction in it. */
  readonly last: Position;
  /** Encoded (log/run.ts). */
  readonly bytes: Uint8Array;
}

/** What a table keeps of a document. */
export interface TableDocument {
  readonly collection: string;
  readonly id: string;
  /** Encoded (codec/document-codec.ts); undefined: nothing. */
  readonly state: Uint8Array | undefined;
  /** The removal, if the document was removed. */
  readonly removed: RemovedDocument | undefined;
}

export interface TableChange {
  readonly documents: readonly TableDocument[];
  /** Last numbers of those that changed. */
  readonly origins: ReadonlyMap<Origin, number>;
  /** Entries of the log, which follow on those that were given before. They may lie after the table's head. */
  readonly runs: readonly TableRun[];
  readonly keys?: TableKeys;
  /** Undefined, if this makes a whole: its indexes are not as of there, and are not loaded again. */
  readonly indexRecords?: readonly TableIndexRecord[];
  /** With this change the table is as of there. Undefined: it has only runs, or the table is not whole yet. */
  readonly whole: TableEnd | undefined;
}

export interface TableIndexRecord {
  readonly number: number;
  /** Encoded (codec/index-codec.ts); undefined: it is not needed any more. */
  readonly bytes: Uint8Array | undefined;
}

/** P88. Changed blocks of idempotency keys. */
export interface TableKeys {
  /** Each takes the place of the one with its number. */
  readonly blocks: readonly StoredKeyBlock[];
  /** Those with lower numbers need not be kept any more. */
  readonly keptFrom: number;
}

export interface TableEnd {
  readonly head: Head;
  readonly closedLogs: readonly ClosedLog[];
  readonly skipped: readonly SkippedNumbers[];
  /** Entries that end at or before this position need not be kept any more. */
  readonly keptFrom: Position;
  /**
   * The newest format of documents that the writer of the table knows. Undefined if it may have documents that do
   * not decode: whoever loads it reads all of them first.
   */
  readonly documentFormat?: number | undefined;
  /** The newest time in the log. Earlier versions do not write it. */
  readonly newestTime?: Time | undefined;
}
