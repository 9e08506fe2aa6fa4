/**
 * The roles that parts of a replica play for each other. A part names the roles that it needs, and running/wiring.ts
 * gives it the parts that play them.
 */
import type { Delta } from '../crdt/delta.ts';
import type { Head, Mark, Origin, Position } from '../crdt/version.ts';
import type { StagedTransaction } from '../history/staged.ts';
import type { Eviction, KnownHistory } from '../log/journal.ts';
import type { DocumentChange } from '../query/live/result-change.ts';
import type { Prefix, PreparedTransaction } from './prefix/prefix.ts';

/** This replica's place in the log. ReplicaState implements it. */
export interface LogPlace {
  /** The last position that was applied here, with its mark. */
  readonly head: Head;
  /** The mark at a position; undefined if it is not known any more. */
  markAt(position: Position): Mark | undefined;
  /** The history up to the head, for the journal. @param since the head up to which the journal has it */
  knownSince(since: Head | undefined): KnownHistory;
}

/** A prefix loaded beside the present one, with the durable transactions that it lacks, and those staged over them. */
export interface NextState {
  readonly prefix: Prefix;
  readonly journaled: readonly StagedTransaction[];
  readonly pending: readonly StagedTransaction[];
}

/** The state that readers see. ReplicaState implements it. */
export interface Shown {
  /** The token of the present durable state. */
  readonly token: string;
  /** Shows a transaction that the journal holds. @param isStaged whether staging has it */
  journal(transaction: StagedTransaction, isStaged: boolean): void;
  /** Removes a refused transaction from staging; readers never saw it. */
  unstage(transaction: StagedTransaction): void;
  /** Removes a transaction that the log skipped, whether it is durable or pending. */
  drop(transaction: StagedTransaction): void;
}

/** The writes of this replica that have not come back in the log. Unsent implements it. */
export interface OwnWrites {
  get(origin: Origin, number: number): StagedTransaction | undefined;
  /** A transaction came back in the log: answers its client with the token of the present state. */
  cameBack(origin: Origin, number: number, shown: Pick<Shown, 'token'>): void;
  /** P41. The log skipped all transactions up to these numbers. @returns the refused ones, oldest first */
  cameTooLate(numbers: ReadonlyMap<Origin, number>): readonly StagedTransaction[];
  /** Counts transactions as late, and leaves them in a file for people. */
  setAside(transactions: readonly StagedTransaction[]): void;
  /**
   * Shows the journaled transactions of an earlier process whose dependencies have become visible.
   * @param origins the last number by origin in the log
   * @returns the transactions that become visible, oldest first
   */
  reveal(origins: ReadonlyMap<Origin, number>): readonly StagedTransaction[];
}

/** Is notified of each change of the state, in the turn of the change. */
export interface StateWatcher {
  /** The durable state changed. `changes` is empty if readers see no difference. */
  changed?(changes: readonly DocumentChange[]): void;
  /**
   * A new prefix has replaced the former, with no list of the documents that differ. `changed` follows with none.
   * @param changes from the new prefix to the durable state
   */
  replaced?(changes: readonly DocumentChange[]): void;
  /** A transaction of the log was applied. */
  applied?(transaction: PreparedTransaction, at: Head): void;
  /** Readers see a transaction of the journal. */
  journaled?(delta: Delta): void;
  /** Another prefix is taking the place of the former. The state may not be read yet. */
  rebased?(): void;
  /** An evicted document was written to again. Its mark may be deleted once that write is on disk. */
  shownAgain?(mark: Eviction): void;
}
