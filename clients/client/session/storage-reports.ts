/**
 * Tells the storage's state machine whether a session can store, and shares that among the tabs.
 *
 * A following tab gets its rows through the storage. If the leader cannot store them, the follower's own calls succeed,
 * but its rows stand still. So the leader announces its failure. A follower then tries to lead, in case only the other
 * tab is affected, and treats the failure as its own for as long as it follows.
 */
import { RequestError } from '../../connection/request-error.ts';
import type { Store } from '../../connection/store.ts';
import { errorOf, type StorageEvent, type StorageState } from '../storage/transitions.ts';
import type { TabLead } from '../tabs/tab-lead.ts';
import type { StorageMessage, TabMessage } from './tab-messages.ts';

export interface StorageReportsOptions {
  readonly tabs: TabLead<TabMessage>;
  /** The failure of this tab's last read or commit of rows. */
  readonly ownError: Store<RequestError | undefined>;
  readonly state: Store<StorageState>;
  readonly signal: AbortSignal;
  report(event: StorageEvent): void;
}

export class StorageReports {
  readonly #options: StorageReportsOptions;
  #leaderError: RequestError | undefined;
  /** Without this limit of one try, tabs on a full disk would take the lead from each other for ever. */
  #hasTriedToLead = false;

  constructor(options: StorageReportsOptions) {
    const { ownError, state, signal, tabs } = options;
    this.#options = options;
    ownError.subscribe(() => this.#report());
    let announced = errorOf(state.get());
    const unsubscribe = state.subscribe(() => {
      const error = errorOf(state.get());
      if (state.get().kind === 'ready') this.#hasTriedToLead = false;
      const isNews = error?.message !== announced?.message;
      announced = error;
      if (isNews && tabs.isLeader) tabs.tell({ kind: 'storage', errors: error?.errors });
    });
    signal.addEventListener('abort', unsubscribe);
  }

  /**
   * Tells the leader's state when a tab begins to follow, also a good one. That tab may have led until now, and have
   * announced a failure that nobody else would take back.
   */
  repeat(): void {
    const { tabs, state } = this.#options;
    if (tabs.isLeader) tabs.tell({ kind: 'storage', errors: errorOf(state.get())?.errors });
  }

  leadChanged(): void {
    this.#leaderError = undefined;
    this.#report();
  }

  hear({ errors }: StorageMessage): void {
    const { tabs } = this.#options;
    if (tabs.isLeader) return;
    this.#leaderError = errors && new RequestError(errors);
    this.#report();
    if (errors === undefined || this.#hasTriedToLead) return;
    this.#hasTriedToLead = true;
    void tabs.claim();
  }

  #report(): void {
    const error = this.#options.ownError.get() ?? this.#leaderError;
    this.#options.report(error ? { kind: 'failed', error } : { kind: 'recovered' });
  }
}
