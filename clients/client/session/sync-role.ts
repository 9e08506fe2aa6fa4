/**
 * What a tab does for the sync. The leading tab runs it, for the scopes of all tabs. A following tab reads the rows
 * from the storage, and only keeps a socket open to know whether it is connected.
 */
import { ignore } from '../../../common/ignore.ts';
import { RequestError } from '../../connection/request-error.ts';
import type { Status, SyncStatus } from '../../connection/status.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { AppResolvers } from '../rows/app-resolvers.ts';
import type { CatchUps } from '../rows/catch-ups.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import { nameOf, type ScopeName, WantedScopes, type WindowSizes, withoutFiles } from '../rows/scopes.ts';
import type { TabLead } from '../tabs/tab-lead.ts';
import type { SyncMessage, TabMessage } from './tab-messages.ts';

export interface SyncRoleOptions {
  readonly storage: DeviceStorage;
  readonly store: DeviceStore;
  readonly tabs: TabLead<TabMessage>;
  readonly catchUps: CatchUps;
  readonly autoSync: AutoSync | undefined;
  readonly resolvers: AppResolvers;
  /** The scopes in this tab's options. */
  readonly declared: readonly ScopeName[];
  readonly status: Status;
  readonly signal: AbortSignal;
  /** Is called when the sync has made progress. */
  progressed(): void;
  /** Is called after the role or the scopes may have changed. */
  updated(): void;
}

/** What only the leading tab does. leader-sync.ts has the code. */
export interface LeaderSync {
  open(): SyncReader;
  /** Tells the reader which scopes the tabs want now. */
  followScopes(reader: SyncReader): void;
}

type Activity =
  | { readonly kind: 'idle' }
  | { readonly kind: 'syncing'; readonly reader: SyncReader }
  | { readonly kind: 'following'; readonly ended: AbortController };

/** The sync's code comes with the second chunk. */
type SyncCode =
  | { readonly kind: 'awaited' }
  | { readonly kind: 'failed'; readonly error: RequestError }
  | { readonly kind: 'loaded'; readonly leader: LeaderSync };

export class SyncRole {
  readonly scopes: WantedScopes;
  /** Whether the first attempt to sync has brought a manifest, or has failed. */
  hasTried = false;
  readonly options: SyncRoleOptions;
  #activity: Activity = { kind: 'idle' };
  #code: SyncCode = { kind: 'awaited' };
  #leaderProgress: SyncStatus['loading'];

  constructor(options: SyncRoleOptions) {
    this.options = options;
    this.scopes = new WantedScopes(options.storage, options.declared);
    options.signal.addEventListener('abort', () => this.#stop());
  }

  /** Undefined unless this tab runs the sync. */
  get reader(): SyncReader | undefined {
    return this.#activity.kind === 'syncing' ? this.#activity.reader : undefined;
  }

  /** Why a scope, or the whole sync, is refused. */
  get refusal(): RequestError | undefined {
    return this.#ownRefusal ?? this.reader?.error;
  }

  get #ownRefusal(): RequestError | undefined {
    const [error] = this.scopes.refused.values();
    return error ?? (this.#code.kind === 'failed' ? this.#code.error : undefined);
  }

  /** Call it in a task of the store. */
  codeLoaded(leader: LeaderSync): void {
    this.#code = { kind: 'loaded', leader };
    this.#update();
  }

  codeFailed(error: RequestError): void {
    if (this.#code.kind === 'awaited') this.#code = { kind: 'failed', error };
    this.hasTried = true;
    void this.followScopes();
  }

  /** Adds or evicts a scope. */
  setScope(checked: ScopeName, isAdded: boolean): Promise<void> {
    const { store, tabs, declared } = this.options;
    const name = withoutFiles(checked);
    return store.inTurn(async () => {
      this.scopes.refused.delete(name);
      try {
        await this.scopes.set(checked, isAdded);
      } finally {
        if (!this.scopes.names.includes(name)) {
          this.#update();
          this.reader?.evict(name);
          await store.evict(name);
        }
        tabs.tell({ kind: 'scopes', declared, changed: name });
        // This message may pass through `localStorage`, which is never encrypted, so it contains no filter.
        tabs.tell({ kind: 'scopes', declared: [] }, { mustArrive: true });
        this.#update();
      }
    });
  }

  /** Enlarges windows, so that the sync loads their further rows. */
  grow(sizes: WindowSizes): void {
    this.scopes.grow(sizes);
    this.options.tabs.tell({ kind: 'grow', sizes });
    void this.followScopes();
  }

  followScopes(): Promise<void> {
    return this.options.store.inTurn(() => this.#update());
  }

  /** Another tab or process has stored rows, so the sync must begin again from them. */
  restart(): void {
    if (this.reader) {
      // Two processes must not undo each other's growth for ever.
      for (const scope of this.options.store.copy.scopes)
        if (scope.size) this.scopes.grow([[nameOf(scope), scope.size]]);
      this.#stop();
    }
    // The other process may have changed the scopes too.
    void this.loadScopes();
  }

  /** Tells a new leader what this tab needs, and reads what the former leader has stored. */
  leadChanged(): void {
    const { store, tabs, catchUps, declared } = this.options;
    const { sizes } = this.scopes;
    tabs.tell({ kind: 'scopes', declared });
    if (sizes.length > 0) tabs.tell({ kind: 'grow', sizes });
    catchUps.askAgain();
    this.#leaderProgress = undefined;
    void store.inTurn(() => Promise.all([store.load(), this.scopes.load()]));
    void this.followScopes();
  }

  hear(message: SyncMessage): Promise<void> {
    switch (message.kind) {
      case 'scopes':
        for (const name of message.declared) this.scopes.declared.add(name);
        this.scopes.refused.delete(message.changed ?? '');
        return this.loadScopes();
      case 'grow':
        this.scopes.grow(message.sizes);
        return this.followScopes();
      case 'refused':
        return this.refuse(message.name, new RequestError(message.errors));
      case 'loading':
        return this.options.store.inTurn(() => {
          this.#leaderProgress = message.loading;
          this.#update();
        });
    }
  }

  loadScopes(): Promise<void> {
    return this.options.store.inTurn(() => this.scopes.load().finally(() => this.#update()));
  }

  /** Call it in a task of the store, so that no batch of rows is half applied. */
  #update(): void {
    const { tabs, store, status, signal } = this.options;
    if (signal.aborted) return;
    if (tabs.isLeader && this.#code.kind === 'loaded') this.#sync(this.#code.leader);
    else if (tabs.isDecided) this.#follow();
    const lacksRows = this.reader === undefined && store.copy.token === undefined;
    const isLoading = !tabs.isDecided || lacksRows;
    const told = tabs.isLeader ? undefined : this.#leaderProgress;
    status.set({ error: this.#ownRefusal, loading: told ?? (isLoading ? { loaded: 0 } : undefined) });
    this.options.updated();
  }

  #sync(leader: LeaderSync): void {
    let { reader } = this;
    if (reader === undefined) {
      this.#stop();
      reader = leader.open();
      this.#activity = { kind: 'syncing', reader };
    }
    leader.followScopes(reader);
  }

  #follow(): void {
    if (this.#activity.kind === 'following') return;
    this.#stop();
    const ended = new AbortController();
    this.#activity = { kind: 'following', ended };
    void this.options.catchUps.probe(undefined, ignore, ended.signal);
  }

  #stop(): void {
    const activity = this.#activity;
    if (activity.kind === 'syncing') activity.reader.close();
    if (activity.kind === 'following') activity.ended.abort();
    this.#activity = { kind: 'idle' };
  }

  refuse(name: ScopeName, error: RequestError): Promise<void> {
    const { store } = this.options;
    const hasRows = store.copy.scopes.some((scope) => nameOf(scope) === name);
    const isDropped = this.scopes.refuse(name, error, hasRows);
    return store.inTurn(async () => {
      try {
        if (isDropped) await this.scopes.set(name, false);
      } finally {
        this.#update();
      }
    });
  }
}
