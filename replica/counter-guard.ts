/** How a server keeps the minimums of its counters in every transaction that its replica commits. */
import type { DocumentName, Minimum, WireOperation } from './crdt/delta.ts';
import type { Steps } from './environment/turns.ts';
import type { DocumentChange, DocumentWriter } from './transaction.ts';

/** A document that a run writes to. */
export interface DraftedDocument extends DocumentChange, DocumentName {
  readonly operations: readonly WireOperation[];
  /** Whether the run has removed it, whatever is left of it. */
  readonly isRemoved: boolean;
}

/** A run of a transaction whose last request has ended. */
export interface GuardedRun {
  readonly writer: DocumentWriter;
  /** With the system documents. */
  readonly documents: readonly DraftedDocument[];
  /** The transaction counts only if it leaves these counters at their minimums or above, or leaves no document. */
  requireMinimums(document: DraftedDocument, minimums: readonly Minimum[]): void;
  /** Whether the transaction has generated this id, so that no other one creates a document with it. */
  isGenerated(id: string): boolean;
  /** Whether this site is a spoke that has the documents of the collection from its hub. */
  isFromHub(collection: string): boolean;
}

/** Serves all runs of one transaction. */
export interface CounterGuard {
  /** Tells the commit after the first run which counters the transaction lowers. It refuses nothing. */
  announce(run: GuardedRun): Steps<void>;
  /** Whatever it throws refuses the transaction. It may write, and postpone the run. */
  judge(run: GuardedRun): Steps<void>;
}
