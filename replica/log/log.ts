/** The port for the site's log. Every adapter passes its contract suite, replica/contracts/log.ts. */

import type { DocumentState } from '../crdt/document-node.ts';
import type { Head, LogId, Mark, Origin, Position, Time } from '../crdt/version.ts';

/** The name of a transaction, and the number before it. */
export interface NumberedTransaction {
  readonly origin: Origin;
  readonly number: number;
  /** The origin's number before this one; 0 before the first. Refused numbers are skipped. */
  readonly numberBefore: number;
}

/** A transaction that a replica offers to the log. */
export interface OfferedTransaction extends NumberedTransaction {
  /** The delta, as codec/delta-codec.ts encodes it in a batch. */
  readonly frame: Uint8Array;
  /** The numbers of other origins that its context names. The log must have them before this transaction. */
  readonly seen: ReadonlyMap<Origin, number>;
  /**
   * The transaction has waited long enough. The log takes it without the missing numbers, and counts them as present.
   */
  readonly isOverdue: boolean;
}

/** Transactions for a log, oldest first. Those of one origin are in the order of their numbers. */
export interface Batch {
  /** The site's format in which the frames are written. */
  readonly format: number;
  /** The part that all frames share. */
  readonly shared: Uint8Array;
  readonly transactions: readonly OfferedTransaction[];
}

/** Consecutive transactions of one origin, of which each names the one before it. They share one mark. */
export interface LogEntry {
  readonly log: LogId;
  /** The positions of its first and last transaction. */
  readonly first: Position;
  readonly last: Position;
  readonly before: Mark;
  readonly mark: Mark;
  readonly origin: Origin;
  readonly firstNumber: number;
  readonly lastNumber: number;
  /** The number of transactions. */
  readonly count: number;
  /** The deltas: the shared part of their batch, then their frames. codec/delta-codec.ts decodes them. */
  readonly body: Uint8Array;
}

export interface DocumentKey {
  readonly collection: string;
  readonly id: string;
}

/** A document of a prefix. An undefined state means that nothing is left of it. */
export interface DocumentRecord extends DocumentKey {
  readonly state: DocumentState | undefined;
}

export interface OriginClaim {
  readonly origin: Origin;
  /** The origin's last number in the log, and its secret, as its former process noted them when it closed cleanly. */
  readonly number: number;
  readonly secret: string;
  /** The secret of the claiming process. */
  readonly nextSecret: string;
}

/** Whether a log keeps each append that it has answered, through a crash, a power loss and a failover. */
export type LogDurability =
  | { readonly kind: 'durable' }
  /** `cause` is a clause for the operator. */
  | { readonly kind: 'volatile'; readonly cause: string }
  /** The log has not been reached, or has not told yet. */
  | { readonly kind: 'unknown' };

export interface Log {
  readonly storage: 'EMBEDDED' | 'REDIS';
  readonly durability: LogDurability;
  /**
   * True for an embedded log that is older than this process. It may come from a backup, and no other replica can bring
   * lost entries back.
   */
  readonly mayBeRestored?: boolean;
  /** A line for the operator that says why the site cannot be reached; undefined while it can. */
  readonly problem: string | undefined;

  /** The site's format, as of the last answer of `head`, `read` or `append`. Before that, the first format. */
  readonly format: number;

  /** The present end of the log; undefined if there is no log. @throws {LogUnavailableError} */
  head(): Promise<Head | undefined>;

  /**
   * Creates a log with this id if there is none, and returns the head of the present log. The same step deletes the
   * origins and the manifest of an earlier log.
   * @param keepMilliseconds how long a new log is not trimmed (Snapshots.trim); 0 by default
   * @param format the format of the site that begins with a new log; `baseFormat` by default
   * @throws {LogUnavailableError}
   */
  create(log: LogId, keepMilliseconds?: number, format?: number): Promise<Head>;

  /**
   * Appends transactions in the given order. Settles once no crash of this process can lose them. Idempotent: a
   * transaction that is in the log keeps its position, and is skipped. Consecutive transactions of one origin, of which
   * each names the one before it, become one entry. The append stops at the first transaction that names a missing
   * number, in its context or as the one before it. An overdue transaction is appended in spite of that; the log then
   * counts the missing numbers as present.
   * @param seen the sender's head; nothing is appended if it is not in the log's history
   * @param secret the secret of the sender's process. The log keeps it with the origin's number, so nobody else can
   * claim the origin
   * @returns the new entries, in order. They do not contain skipped transactions: read the log for those
   * @throws {LogReplacedError} nothing was appended
   * @throws {LogUnavailableError} if `refused` is true, nothing was appended; otherwise the outcome is unknown, so
   * append again. The log refuses a batch that is not in the site's format, which `format` then tells
   */
  append(batch: Batch, seen: Head, secret: string): Promise<readonly LogEntry[]>;

  /**
   * The entries after a position, in order. Returns at most `limit` entries, fewer if they are large, and none only at
   * the log's end. The caller compares the first entry's `before` with its own mark.
   * @param after a position, or 0. If it lies within an entry, that entry is the first one
   * @throws {LogReplacedError} the log has another id, ends before `after`, or was trimmed past it
   * @throws {MalformedBytesError} the first entry does not decode. Earlier calls return the entries before it
   * @throws {UnknownFormatError} the first entry is in a newer format
   * @throws {LogUnavailableError}
   */
  read(log: LogId, after: Position, limit: number): Promise<readonly LogEntry[]>;

  /** The last number of each origin in the log. @throws {LogUnavailableError} */
  origins(): Promise<ReadonlyMap<Origin, number>>;

  /**
   * Claims the origin of a process that closed cleanly. If number and secret are as noted, replaces the secret and
   * returns true.
   * @throws {LogUnavailableError}
   */
  claimOrigin(claim: OriginClaim): Promise<boolean>;

  /**
   * P83. Raises the site's format. Does nothing if the site has that format or a higher one, or the log is another one.
   * @throws {LogUnavailableError}
   */
  raiseFormat(log: LogId, format: number): Promise<void>;

  /**
   * Reports whether the site is reachable, as far as the adapter knows: at once, within this call, and at each change.
   * An embedded log always is.
   */
  watchConnection(changed: (connected: boolean) => void): Disposable;

  close(): Promise<void>;

  /** Only in an embedded log: drops the entries up to that of a position, if the checkpoint has their effects. */
  trim?(position: Position): Promise<void>;
}

/** A document that was removed. */
export interface RemovedDocument {
  readonly collection: string;
  readonly id: string;
  /** The position of the removing transaction in the chunk's log; 0 if it is in an ancestor of that log. */
  readonly position: Position;
  readonly time: Time;
}

/** An embedded site whose data folder is opened beside a Redis, until it has moved. */
export interface EmbeddedSite {
  readonly log: Log;
  /** It was restored from the backup of a site in Redis, whose log has the same id and another history since. */
  readonly isDetached: boolean;
  /** The folder is a replica's from now on, for ever: its table is what the site was. Settles once it is flushed. */
  moved(): Promise<void>;
}
