/** One user's device in one tab: it wires the store, the queue, the sync and the other tabs together. */

import { syncLimits } from '../../../common/limits/devices.ts';
import type { Connection } from '../../connection/connection.ts';
import { RequestError } from '../../connection/request-error.ts';
import { type Status, type SyncStatus, statusOf } from '../../connection/status.ts';
import { guarded } from '../../connection/store.ts';
import type { User } from '../../connection/users.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { WriteStore } from '../../outbox/write-store.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import { AutoSync } from '../auto-sync/auto-sync.ts';
import type { Budget } from '../auto-sync/options.ts';
import { Waiters } from '../link/waiters.ts';
import { OperationQueue } from '../queue/operation-queue.ts';
import type { AppResolvers } from '../rows/app-resolvers.ts';
import { CatchUps } from '../rows/catch-ups.ts';
import { DeviceStore } from '../rows/device-store.ts';
import type { OpenReader } from '../rows/open-reader.ts';
import { ProvisionalTimes } from '../rows/provisional-times.ts';
import {
  type KeyedScope,
  nameOf,
  type ScopeName,
  WantedScopes,
  type WindowSizes,
  withoutFiles,
} from '../rows/scopes.ts';
import { ShownState } from '../rows/shown-state.ts';
import { SeenState } from '../seen/seen-state.ts';
import { storageOf } from '../storage/user-storage.ts';
import { TabLead } from '../tabs/tab-lead.ts';
import type { TabMessage } from './tab-messages.ts';

export interface SessionOptions {
  readonly connection: Connection;
  readonly storage: DeviceStorage;
  readonly user: User;
  /** @see deviceNameOf */
  readonly device: string;
  readonly scopes: readonly ScopeName[];
  readonly resolvers: AppResolvers;
  readonly budget?: Budget | undefined;
  /** Another tab is deleting the user's data. */
  cleared(): void;
  /** The store may have changed. */
  stored(): void;
  /** Gets the confirmed rows that changed or left, once they are shown; or none, if only `filesScopes` has changed. */
  rowsChanged?(changes: readonly RowUpdate[]): void;
}

export class Session {
  readonly connection: Connection;
  readonly user: User;
  readonly signal: AbortSignal;
  readonly status: Status;
  readonly shown: ShownState;
  readonly seen: SeenState;
  readonly queue: OperationQueue;
  readonly store: DeviceStore;
  readonly catchUps: CatchUps;
  readonly autoSync: AutoSync | undefined;
  /** Whether the first attempt to sync has brought a manifest, or has failed. */
  hasTried = false;
  /** Whether this tab or another has cleared the user's storage. */
  isCleared = false;
  readonly #options: SessionOptions;
  readonly #ended = new AbortController();
  readonly #scopes: WantedScopes;
  readonly #tabs: TabLead<TabMessage>;
  readonly #waiters = new Waiters(this.#ended.signal);
  readonly #storage: DeviceStorage;
  #openReader: OpenReader | undefined;
  #chunkError: RequestError | undefined;
  /** Undefined in a tab that follows. */
  #reader: SyncReader | undefined;
  /** Ends the subscription by which a tab that follows knows whether it is connected. */
  #following: AbortController | undefined;
  /** The progress of the leader, for a tab that follows. */
  #loading: SyncStatus['loading'];
  /** The keys of `filesScopes` at the last call of `rowsChanged`. */
  #filesKeys = '';
  /** A write that caused no event may be the reason for a refusal. A retry then needs a later token. */
  #needsToken = false;

  constructor(options: SessionOptions) {
    const { connection, user, device } = options;
    const [{ signal }, status, outbox] = [this.#ended, statusOf(connection).part(), Outbox.of(connection)];
    this.#options = options;
    this.connection = connection;
    this.user = user;
    this.signal = signal;
    this.status = status;
    const storage = storageOf(options.storage, user, device, signal);
    const store = new WriteStore(storage, (keys) => this.#tabs.tell({ kind: 'stored', keys }, { mustArrive: true }));
    this.#storage = storage;
    this.shown = new ShownState(options.resolvers, new ProvisionalTimes(outbox));
    this.seen = new SeenState(this.shown, () => outbox.token);
    this.queue = new OperationQueue({
      outbox,
      store,
      user,
      status,
      customMutations: new Set(options.resolvers.mutations),
      answered: () => this.#check(),
      shownVersion: () => this.shown.basedOn,
      isLeader: () => this.#tabs.isLeader,
    });
    this.#scopes = new WantedScopes(storage, options.scopes);
    this.store = new DeviceStore({
      ...{ storage, status, signal, queue: this.queue, shown: this.shown },
      replaced: () => {
        // Two processes must not undo each other's growth for ever.
        for (const scope of this.#reader ? this.store.copy.scopes : [])
          if (scope.size) this.#scopes.grow([[nameOf(scope), scope.size]]);
        this.#closeReader();
        // Another process may have changed the scopes.
        void this.#loadScopes();
      },
      changed: () => {
        options.stored();
        this.#check();
      },
      rowsShown: (changes) => {
        this.seen.rowsChanged(changes);
        this.#tellRows(changes);
      },
    });
    this.#tabs = new TabLead({
      ...{ storage, signal, name: device },
      changed: () => void this.#leadChanged(),
      hear: (message) => void this.#hear(message),
    });
    this.catchUps = new CatchUps({
      connection,
      user,
      signal,
      store: this.store,
      tabs: this.#tabs,
      reader: () => this.#reader,
      contacted: (token) => this.seen.noteContact(token),
      until: (holds, ended) => this.until(holds, ended),
    });
    this.autoSync = options.budget && new AutoSync(signal, storage, device, options.budget);
    store.subscribe((changes) => {
      for (const write of changes.values()) {
        this.#needsToken ||= write?.errors?.[0]?.extensions?.code === 'PRECONDITION_FAILED';
        if (write?.state === 'refused' && this.#tabs.isLeader)
          this.#tabs.tell({ kind: 'verdict', key: write.key, errors: write.errors });
      }
      this.#check();
    });
    storage.onEnd((end) => (end === 'deleted' ? this.#cleared() : void this.store.inTurn(() => this.#restore())));
  }

  get reader(): SyncReader | undefined {
    return this.#reader;
  }

  get declaredScopes(): readonly ScopeName[] {
    return this.#scopes.names;
  }

  /** Why a scope, or the whole sync, is refused. */
  get refusal(): RequestError | undefined {
    const [error] = this.#scopes.refused.values();
    return error ?? this.#chunkError ?? this.#reader?.error;
  }

  /** The loaded scopes whose attachments are wanted. */
  get filesScopes(): readonly KeyedScope[] {
    const names = this.#scopes.withFiles;
    return names.size === 0 ? [] : this.store.copy.scopes.filter((scope) => names.has(nameOf(scope)));
  }

  /** Resolves once the stored state is shown. */
  async open(beforeLead: () => Promise<void>): Promise<void> {
    const { queue, signal, connection } = this;
    const { outbox } = queue;
    this.status.set({ loading: { loaded: 0 } });
    await Promise.all([this.store.inTurn(() => this.store.load()), this.autoSync?.open()]);
    queue.adoptStoredToken();
    outbox.add(queue.store, signal);
    outbox.attach(queue, signal);
    outbox.serve(this.user);
    let wasConnected = false;
    const leave = connection.status.subscribe(() => {
      const { isConnected } = connection.status.get();
      if (isConnected && !wasConnected) this.#reader?.hurry();
      wasConnected = isConnected;
      this.#check();
    });
    signal.addEventListener('abort', leave);
    await beforeLead();
    void this.#tabs.claim();
  }

  /** @param isCleared whether the other tabs must stop, too */
  async close(isCleared = false): Promise<void> {
    this.isCleared ||= isCleared;
    if (isCleared) this.#tabs.tell({ kind: 'cleared' });
    this.status.close();
    await this.store.settled();
    if (this.autoSync && !isCleared) await this.autoSync.saved();
    const reader = this.#reader;
    this.#ended.abort();
    this.#closeReader();
    this.#following?.abort();
    this.#check();
    await Promise.all([this.store.settled(), this.queue.store.saved(), reader?.settled()]);
  }

  startSync(openReader: OpenReader): void {
    this.#openReader = openReader;
    this.#chunkError = undefined;
    this.#playRole();
  }

  cannotSync(error: RequestError): void {
    this.#chunkError ??= error;
    this.hasTried = true;
    void this.followScopes();
  }

  async lead(): Promise<void> {
    if (!this.#tabs.isLeader) await this.#tabs.claim();
  }

  /** Adds or evicts a scope. */
  setScope(checked: ScopeName, isAdded: boolean): Promise<void> {
    const name = withoutFiles(checked);
    return this.store.inTurn(async () => {
      this.#scopes.refused.delete(name);
      try {
        await this.#scopes.set(checked, isAdded);
      } finally {
        if (!this.#scopes.names.includes(name)) {
          this.#playRole();
          this.#reader?.evict(name);
          await this.store.evict(name);
        }
        this.#tabs.tell({ kind: 'scopes', declared: this.#options.scopes, changed: name });
        // V705. This one may pass through `localStorage`, so it names no filter.
        this.#tabs.tell({ kind: 'scopes', declared: [] }, { mustArrive: true });
        this.#playRole();
      }
    });
  }

  /** V19. Has the sync bring further rows of windows. */
  grow(sizes: WindowSizes): void {
    this.#scopes.grow(sizes);
    this.#tabs.tell({ kind: 'grow', sizes });
    void this.followScopes();
  }

  followScopes(): Promise<void> {
    return this.store.inTurn(() => this.#playRole());
  }

  /** @see Waiters.until */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean> {
    return this.#waiters.until(holds, signal);
  }

  checkWaiters(): void {
    this.#waiters.check();
  }

  #check(): void {
    if (this.#needsToken && !this.store.findPending()) {
      this.#needsToken = false;
      this.#reader?.restart();
    }
    this.autoSync?.derived?.wake();
    this.checkWaiters();
  }

  async #leadChanged(): Promise<void> {
    const { sizes } = this.#scopes;
    this.#tabs.tell({ kind: 'scopes', declared: this.#options.scopes });
    if (sizes.length > 0) this.#tabs.tell({ kind: 'grow', sizes });
    this.catchUps.askAgain();
    this.#loading = undefined;
    void this.store.inTurn(() => Promise.all([this.store.load(), this.#scopes.load()]));
    await this.store.inTurn(() => this.#playRole());
  }

  #loadScopes(): Promise<void> {
    return this.store.inTurn(() => this.#scopes.load().finally(() => this.#playRole()));
  }

  /** Call it in a task. */
  #playRole(): void {
    if (this.signal.aborted) return;
    if (this.#tabs.isLeader && this.#openReader) {
      this.#following?.abort();
      this.#following = undefined;
      if (this.#reader === undefined) this.autoSync?.derived?.lead();
      this.#reader ??= this.#newReader(this.#openReader);
      // A failed read must not cost the device the rows of its added scopes.
      for (const scope of this.#scopes.isLoaded ? [] : this.store.copy.scopes)
        if (!scope.isDerived) this.#scopes.assume(nameOf(scope));
      const { names, sizes } = this.#scopes;
      const derived = this.autoSync?.derived?.names.slice(0, Math.max(0, syncLimits.scopes - names.length)) ?? [];
      this.#reader.follow([...names, ...derived], sizes);
    } else if (this.#tabs.isDecided && this.#following === undefined) {
      this.#closeReader();
      this.#following = new AbortController();
      void this.catchUps.probe(undefined, () => undefined, this.#following.signal);
    }
    const isLoading = !this.#tabs.isDecided || (!this.#reader && this.store.copy.token === undefined);
    const told = this.#tabs.isLeader ? undefined : this.#loading;
    const [error = this.#chunkError] = this.#scopes.refused.values();
    this.status.set({ error, loading: told ?? (isLoading ? { loaded: 0 } : undefined) });
    this.queue.outbox.wake();
    this.#tellRows([]);
  }

  #tellRows(changes: readonly RowUpdate[]): void {
    const keys = this.filesScopes.map(({ key }) => key).join();
    if (changes.length === 0 && keys === this.#filesKeys) return;
    this.#filesKeys = keys;
    guarded(() => this.#options.rowsChanged?.(changes));
  }

  #newReader(open: OpenReader): SyncReader {
    const reader = open(this.#storage, this.#tabs.entry, {
      changed: () => this.#check(),
      mutations: this.#options.resolvers.mutations,
      answered: async (manifest) => {
        if (manifest !== undefined) await this.store.takeFirstManifest(manifest);
        if (manifest !== undefined) this.#options.resolvers.check(manifest.manifest);
        this.hasTried = true;
        this.#check();
      },
      refused: (name, error) => {
        if (JSON.parse(name).isDerived) return this.autoSync?.derived?.refuse(name, error);
        this.#tabs.tell({ kind: 'refused', name, errors: error.errors });
        void this.#refuse(name, error);
      },
      interrupted: () => {
        this.autoSync?.derived?.interrupted();
        const names = this.#scopes.forgetRefusals();
        for (const changed of names) this.#tabs.tell({ kind: 'scopes', declared: [], changed });
        if (names.length > 0) void this.#loadScopes();
      },
    });
    reader.status.subscribe(() => {
      const { loading } = reader.status.get();
      this.#tabs.tell({ kind: 'loading', loading: loading?.loaded ? loading : undefined });
    });
    return reader;
  }

  #refuse(name: ScopeName, error: RequestError): Promise<void> {
    const hasRows = this.store.copy.scopes.some((scope) => nameOf(scope) === name);
    const isDropped = this.#scopes.refuse(name, error, hasRows);
    return this.store.inTurn(async () => {
      try {
        if (isDropped) await this.#scopes.set(name, false);
      } finally {
        this.#playRole();
      }
    });
  }

  #closeReader(): void {
    this.#reader?.close();
    this.#reader = undefined;
  }

  async #hear(message: TabMessage): Promise<void> {
    switch (message.kind) {
      case 'stored':
        return this.store.refresh(message.keys);
      case 'verdict':
        return this.queue.keepAnswer(message.key, { data: null, errors: message.errors });
      case 'scopes':
        for (const name of message.declared) this.#scopes.declared.add(name);
        this.#scopes.refused.delete(message.changed ?? '');
        return await this.#loadScopes();
      case 'grow':
        this.#scopes.grow(message.sizes);
        return await this.store.inTurn(() => this.#playRole());
      case 'refused':
        return await this.#refuse(message.name, new RequestError(message.errors));
      case 'catch up':
      case 'caught up':
        return await this.catchUps.hear(message);
      case 'loading':
        return await this.store.inTurn(() => {
          this.#loading = message.loading;
          this.#playRole();
        });
      case 'cleared':
        return this.#cleared();
    }
  }

  #cleared(): void {
    this.isCleared = true;
    this.autoSync?.end();
    this.#options.cleared();
  }

  async #restore(): Promise<void> {
    await this.#scopes.save();
    await this.store.restore();
  }
}
