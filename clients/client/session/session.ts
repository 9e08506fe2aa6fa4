/** One user's device in one tab. It wires the stored rows, the queue of mutations, the sync and the other tabs. */

import type { Connection } from '../../connection/connection.ts';
import type { RequestError } from '../../connection/request-error.ts';
import { anySignal } from '../../connection/signals.ts';
import { type Status, statusOf } from '../../connection/status.ts';
import { guarded, type Store } from '../../connection/store.ts';
import type { User } from '../../connection/users.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { isSkipped } from '../../outbox/transitions.ts';
import { toldByConnection } from '../../outbox/write-claims.ts';
import { type WriteChanges, WriteStore } from '../../outbox/write-store.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { Log } from '../api/types.ts';
import { AutoSync } from '../auto-sync/auto-sync.ts';
import type { Budget } from '../auto-sync/options.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { Waiters } from '../link/waiters.ts';
import { OperationQueue } from '../queue/operation-queue.ts';
import type { AppResolvers } from '../rows/app-resolvers.ts';
import { CatchUps } from '../rows/catch-ups.ts';
import { DeviceStore } from '../rows/device-store.ts';
import { ProvisionalTimes } from '../rows/provisional-times.ts';
import { type KeyedScope, nameOf, type ScopeName, type WindowSizes } from '../rows/scopes.ts';
import { ShownState } from '../rows/shown-state.ts';
import { SeenState } from '../seen/seen-state.ts';
import type { StorageEvent, StorageState } from '../storage/transitions.ts';
import { storageOf } from '../storage/user-storage.ts';
import { TabLead } from '../tabs/tab-lead.ts';
import { type MigrationParts, migrateStoredOperations } from './migrations.ts';
import { queuedWritesOf } from './queued-writes.ts';
import { StorageReports } from './storage-reports.ts';
import { SyncRole } from './sync-role.ts';
import type { TabMessage } from './tab-messages.ts';

export interface SessionOptions {
  readonly link: OnlineLink;
  readonly storage: DeviceStorage;
  readonly storageState: Store<StorageState>;
  /** @see deviceNameOf */
  readonly device: string;
  readonly scopes: readonly ScopeName[];
  readonly resolvers: AppResolvers;
  readonly migrations: MigrationParts['chunk'];
  readonly budget?: Budget | undefined;
  readonly log: Log | undefined;
  readonly mayMove: boolean;
  reportStorage(event: StorageEvent): void;
  /** @see storageOf */
  misnamed(): void;
  /** Is called when another tab deletes the user's data. */
  cleared(): void;
  /** Is called after each task of the store. */
  stored(): void;
  /** Gets the confirmed rows that changed or left, once they are shown; or none, if only `filesScopes` has changed. */
  rowsChanged(changes: readonly RowUpdate[]): void;
}

export class Session {
  readonly link: OnlineLink;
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
  readonly sync: SyncRole;
  /** Whether `url` can lead to more than one site. */
  readonly mayMove: boolean;
  /** Whether this tab or another has cleared the user's storage. */
  isCleared = false;
  readonly #options: SessionOptions;
  readonly #ended = new AbortController();
  readonly #tabs: TabLead<TabMessage>;
  readonly #storageReports: StorageReports;
  readonly #waiters = new Waiters(this.#ended.signal);
  /** The keys of `filesScopes` at the last call of `rowsChanged`. */
  #filesKeys = '';
  /** A write that caused no event may be the reason for a refusal. A retry then needs a later token. */
  #needsToken = false;

  constructor(options: SessionOptions) {
    const { link, device, resolvers, misnamed } = options;
    const { connection, user } = link;
    const { signal } = this.#ended;
    const status = statusOf(connection).part();
    const outbox = Outbox.of(connection);
    const storage = storageOf(options.storage, user, device, signal, misnamed);
    this.#options = options;
    this.link = link;
    this.mayMove = options.mayMove;
    this.connection = connection;
    this.user = user;
    this.signal = signal;
    this.status = status;
    this.shown = new ShownState(resolvers, new ProvisionalTimes(outbox));
    this.seen = new SeenState(this.shown, () => outbox.token);
    this.queue = new OperationQueue({
      outbox,
      store: new WriteStore(storage, (keys) => this.#tabs.tell({ kind: 'stored', keys }, { mustArrive: true })),
      user,
      status,
      customMutations: new Set(resolvers.mutations),
      answered: () => this.#check(),
      shownVersion: () => this.shown.basedOn,
      isLeader: () => this.#tabs.isLeader,
    });
    // A write replaces the earlier writes with the same client name. The first request stores a name, but a full
    // storage may refuse that, so the tabs start with the device's name, which they already share.
    this.queue.store.client = device;
    this.store = new DeviceStore({
      storage,
      status,
      signal,
      queue: this.queue,
      shown: this.shown,
      replaced: () => this.sync.restart(),
      changed: () => {
        options.stored();
        this.#check();
      },
      rowsShown: (changes) => {
        this.seen.rowsChanged(changes);
        this.#tellRows(changes);
      },
      full: () => void this.autoSync?.freeSpace(),
    });
    this.#tabs = new TabLead({
      storage,
      // Node warns of more than ten listeners on one signal.
      signal: anySignal([signal]),
      name: device,
      log: options.log,
      changed: () => {
        this.#storageReports.leadChanged();
        this.sync.leadChanged();
      },
      hear: (message) => void this.#hear(message),
    });
    this.#storageReports = new StorageReports({
      tabs: this.#tabs,
      ownError: this.store.error,
      state: options.storageState,
      signal,
      report: options.reportStorage,
    });
    this.catchUps = new CatchUps({
      connection,
      user,
      signal,
      store: this.store,
      tabs: this.#tabs,
      reader: () => this.reader,
      contacted: (token) => this.seen.noteContact(token),
      until: (holds, ended) => this.until(holds, ended),
    });
    this.autoSync = options.budget && new AutoSync(signal, storage, device, options.budget);
    this.sync = new SyncRole({
      storage,
      status,
      signal,
      resolvers,
      store: this.store,
      tabs: this.#tabs,
      catchUps: this.catchUps,
      autoSync: this.autoSync,
      declared: options.scopes,
      progressed: () => this.#check(),
      updated: () => {
        outbox.wake();
        this.#tellRows([]);
      },
    });
    migrateStoredOperations({ connection, chunk: options.migrations, signal }, this.queue.store, storage);
    this.queue.store.subscribe((changes) => this.#writesChanged(changes));
    storage.onEnd((end) => (end === 'deleted' ? this.#cleared() : void this.store.inTurn(() => this.#restore())));
  }

  /** Undefined unless this tab runs the sync. */
  get reader(): SyncReader | undefined {
    return this.sync.reader;
  }

  /** @see SyncRole.hasTried */
  get hasTried(): boolean {
    return this.sync.hasTried;
  }

  get declaredScopes(): readonly ScopeName[] {
    return this.sync.scopes.names;
  }

  /** @see SyncRole.refusal */
  get refusal(): RequestError | undefined {
    return this.sync.refusal;
  }

  /** The loaded scopes whose attachments are wanted. */
  get filesScopes(): readonly KeyedScope[] {
    const names = this.sync.scopes.withFiles;
    return names.size === 0 ? [] : this.store.copy.scopes.filter((scope) => names.has(nameOf(scope)));
  }

  /** Resolves once the stored state is shown, or the storage has failed. */
  async open(beforeLead: () => Promise<void>): Promise<void> {
    const { queue, signal, connection, store } = this;
    const { outbox } = queue;
    this.status.set({ loading: { loaded: 0 } });
    await Promise.all([store.inTurn(() => store.load()), this.autoSync?.open()]);
    if (signal.aborted) return;
    const isPresent = () => connection.bulkParts.users.latest?.user === this.user;
    toldByConnection.set(connection, () => (isPresent() ? store.copy.manifest?.manifest : undefined));
    outbox.add(queue.store, signal);
    outbox.attach(queue, signal);
    outbox.serve(this.user);
    this.link.device = {
      queuedWrites: () => queuedWritesOf(store, queue),
      contacted: (token) => this.seen.noteContact(token),
    };
    let wasConnected = false;
    const unsubscribe = connection.status.subscribe(() => {
      const { isConnected } = connection.status.get();
      if (isConnected && !wasConnected) this.reader?.hurry();
      wasConnected = isConnected;
      this.#check();
    });
    signal.addEventListener('abort', unsubscribe);
    await beforeLead();
    void this.#tabs.claim();
  }

  /** Stores what is pending, and ends. @param isCleared whether the other tabs must stop too */
  async close(isCleared = false): Promise<void> {
    this.isCleared ||= isCleared;
    if (isCleared) this.#tabs.tell({ kind: 'cleared' });
    this.status.close();
    // A session that the storage's recovery replaces may still have scopes only in memory.
    const { scopes } = this.sync;
    if (!isCleared && !scopes.isSaved) await this.store.inTurn(() => scopes.save());
    await this.store.settled();
    if (this.autoSync && !isCleared) await this.autoSync.saved();
    const { reader } = this;
    this.end();
    await Promise.all([this.store.settled(), this.queue.store.saved(), reader?.settled()]);
  }

  /** Stops all timers and requests at once, without waiting for the storage. */
  end(): void {
    this.status.close();
    this.#ended.abort();
    this.#check();
  }

  async lead(): Promise<void> {
    if (!this.#tabs.isLeader) await this.#tabs.claim();
  }

  /** After the storage was unavailable: stores what it has missed, and resolves once the rows have caught up. */
  async resume(signal: AbortSignal): Promise<void> {
    const { scopes } = this.sync;
    await Promise.all([scopes.isSaved || this.store.inTurn(() => scopes.save()), this.autoSync?.saved()]);
    // Several tabs may lead now, since none could read or write who does. A new claim lets the storage decide.
    if (this.#tabs.isLeader) await this.#tabs.claim();
    await this.catchUps.run(this.link.token ?? this.shown.basedOn, signal);
  }

  /** @see SyncRole.grow */
  grow(sizes: WindowSizes): void {
    this.sync.grow(sizes);
  }

  followScopes(): Promise<void> {
    return this.sync.followScopes();
  }

  /** @see Waiters.until */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean> {
    return this.#waiters.until(holds, signal);
  }

  checkWaiters(): void {
    this.#waiters.check();
    this.link.checkWaiters();
  }

  #writesChanged(changes: WriteChanges): void {
    for (const write of changes.values()) {
      this.#needsToken ||= write?.errors?.[0]?.extensions?.code === 'PRECONDITION_FAILED';
      if (write?.state === 'refused' && !isSkipped(write) && this.#tabs.isLeader)
        this.#tabs.tell({ kind: 'verdict', key: write.key, errors: write.errors });
    }
    this.#check();
  }

  #check(): void {
    if (this.#needsToken && !this.store.findPending()) {
      this.#needsToken = false;
      this.reader?.restart();
    }
    this.autoSync?.derived?.wake();
    this.checkWaiters();
  }

  #tellRows(changes: readonly RowUpdate[]): void {
    const keys = this.filesScopes.map(({ key }) => key).join();
    if (changes.length === 0 && keys === this.#filesKeys) return;
    this.#filesKeys = keys;
    guarded(() => this.#options.rowsChanged(changes));
  }

  async #hear(message: TabMessage): Promise<void> {
    switch (message.kind) {
      case 'stored':
        return this.store.refresh(message.keys);
      case 'verdict':
        return this.queue.keepAnswer(message.key, { data: null, errors: message.errors });
      case 'catch up':
      case 'caught up':
        return await this.catchUps.hear(message);
      case 'storage':
        return this.#storageReports.hear(message);
      case 'cleared':
        return this.#cleared();
      case 'scopes':
        // Each tab sends its scopes when the lead changes.
        this.#storageReports.repeat();
        return await this.sync.hear(message);
      default:
        return await this.sync.hear(message);
    }
  }

  #cleared(): void {
    this.isCleared = true;
    this.autoSync?.end();
    this.#options.cleared();
  }

  async #restore(): Promise<void> {
    await this.sync.scopes.save();
    await this.store.restore();
  }
}
