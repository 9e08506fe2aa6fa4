/** A commit on its way from the request's last run to staging. */
import type { Condition } from '../crdt/delta.ts';
import type { Context, Head, Origin } from '../crdt/version.ts';
import type { StagingObserver } from '../environment/write-observer.ts';
import type { StagedTransaction } from '../history/staged.ts';
import type { UnbuiltIndexError } from '../query/indexes/unbuilt-index.ts';
import type { CommitCheck, Errand } from '../transaction.ts';
import type { GuardedCommit } from './guarded-commit.ts';
import type { PrivateView } from './private-view.ts';
import type { RequestTransaction, Run } from './requests.ts';

/** A run that has ended, and where it stands in the log. */
export interface Ran extends Pick<Run, 'results'> {
  readonly view: PrivateView;
  readonly origin: Origin;
  readonly context: Context;
  readonly head: Head;
}

/** A transaction that is ready to be staged. */
export interface Prepared extends Pick<Run, 'again'> {
  readonly kind: 'prepared';
  readonly view: PrivateView;
  /** Undefined if it has no effect. */
  readonly staged: StagedTransaction | undefined;
}

/** Why a commit runs its requests again later. */
export type Wait =
  /** Commits that came earlier, or another replica whose transaction was void, go first. */
  | { readonly kind: 'turn'; readonly until: Promise<void> }
  /** The log has yet to decide a transaction that this one has missed, or has built on. */
  | { readonly kind: 'decisions'; readonly until: Promise<void> | undefined }
  /** A unique key needs an index that is being built. */
  | { readonly kind: 'index'; readonly error: UnbuiltIndexError }
  /** The site is about to get the format in which checks can be logged. */
  | { readonly kind: 'format' }
  /** The state has changed during each of several runs, and other commits must get on. */
  | { readonly kind: 'quiet' }
  /** Another site has to grant something. */
  | { readonly kind: 'errand'; readonly errand: Errand };

/** The run does not count, and the next one can follow at once. */
export const outdated = { kind: 'outdated' } as const;

export type Attempt = Prepared | Wait | typeof outdated;

/** The arguments of a commit, and what its attempts have found. */
export interface Commit {
  readonly transaction: RequestTransaction;
  readonly principal?: string | undefined;
  readonly check: CommitCheck | undefined;
  readonly subject?: string | undefined;
  readonly observer: StagingObserver | undefined;
  /** Undefined in a site whose counters have no minimums. */
  readonly guard: GuardedCommit | undefined;
  /** Those of the last run. */
  conditions: readonly Condition[] | undefined;
  hasRun: boolean;
  /** Whether a run had reads that must hold. */
  hasReads: boolean;
  /** Whether a run was checked, so that all writes must show (C61). */
  isChecked: boolean;
  /** Whether the log has voided a run. */
  wasVoid: boolean;
  /** When it first had to wait. */
  since?: number | undefined;
  /** Why its last run failed, while it waits for that index. */
  unbuilt?: UnbuiltIndexError | undefined;
}

/** What of a commit goes into its delta. */
export type Sent = Pick<Commit, 'transaction' | 'principal' | 'subject' | 'conditions'>;
