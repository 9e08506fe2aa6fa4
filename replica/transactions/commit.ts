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
  readonly view: PrivateView;
  /** Undefined if it has no effect. */
  readonly staged: StagedTransaction | undefined;
}

/** A promise or an errand: try again after it. Undefined: try again now. */
export type Attempt = Prepared | Promise<void> | Errand | undefined;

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
  /** When it first had to wait. */
  since?: number | undefined;
  /** Why its last run failed, while it waits for that index. */
  unbuilt?: UnbuiltIndexError | undefined;
}

/** What of a commit goes into its delta. */
export type Sent = Pick<Commit, 'transaction' | 'principal' | 'subject' | 'conditions'>;
