/**
 * The unsent writes of a connection, from all adapters, tabs and earlier pages.
 *
 *   source ──put──▶ WriteStore ──change──▶ Outbox ──▶ Sender of the user ──▶ server
 *      ▲               │  ▲                                   │
 *      └────change─────┘  └──────────claim, verdict───────────┘
 */

import { memoized } from '../../common/memoized.ts';
import type { Connection } from '../connection/connection.ts';
import { clockOf } from '../connection/device-clock.ts';
import type { EditMoment } from '../connection/moments.ts';
import { newKey } from '../connection/random.ts';
import { mostSeen } from '../connection/shown-tokens.ts';
import { SiteClock } from '../connection/site-clock.ts';
import { statusOf } from '../connection/status.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { forgetNotes, mirrorNotes } from '../migrations/unsent-notes.ts';
import { encryptions } from '../storage/encryption-port.ts';
import type { Claim } from './attempts.ts';
import { mayInherit } from './last-user.ts';
import { outboxPortOf } from './outbox-port.ts';
import { isJudged, isOperation, type OutboxWrite } from './outbox-write.ts';
import { Sender, type SenderHost } from './sender.ts';
import { type Attempt, claimed, judged, type Verdict } from './transitions.ts';
import { WriteGuard } from './write-guard.ts';
import type { WriteSource } from './write-source.ts';
import { WriteStatus } from './write-status.ts';
import { keptMilliseconds, type LastAnswer, type WriteChanges, type WriteStore } from './write-store.ts';
import { type OpenedStore, WriteStores } from './write-stores.ts';

/** For so many milliseconds, other tabs leave a new write to its own tab, which knows all writes before it. */
const headStart = 250;

export class Outbox implements SenderHost {
  readonly connection: Connection;
  readonly clock: SiteClock;
  readonly tab = newKey();
  readonly sources = new Set<WriteSource>();
  readonly guard = new WriteGuard();
  readonly #stores = new WriteStores(
    (opened) => this.#watch(opened),
    () => encryptions.get(this.connection),
  );
  /** Those that sources of this page have asked for. */
  readonly #ownStores = new Set([this.#stores.memory]);
  readonly #storeByKey = new Map<string, WriteStore>();
  readonly #senders = new Map<User | null, Sender>();
  /** The endpoints that the connection has used. An app may talk to several sites. */
  readonly #addresses = new Set<string | undefined>();
  /** The names under which this page has sent writes. */
  readonly #clients = new Set<string>();
  /** Has the writes whose source is not open. */
  readonly #status: WriteStatus<unknown>;
  #user: User | undefined;
  #answer: LastAnswer | undefined;
  #time = 0;
  #areAddedStoresInMemory = false;
  #connectedAt = Number.POSITIVE_INFINITY;
  /** Ends when the connection is disposed of. */
  #lifetime: AbortSignal | undefined;

  /** This field is private because a public one compiles to a static block, which React Native cannot bundle. */
  static readonly #of = memoized((connection: Connection): Outbox => new Outbox(connection));

  static of(connection: Connection): Outbox {
    return Outbox.#of(connection);
  }

  private constructor(connection: Connection) {
    this.connection = connection;
    outboxPortOf(connection).outbox = this;
    this.clock = new SiteClock(connection);
    this.#status = new WriteStatus(statusOf(connection).part(), (key) => this.dismiss(key));
    this.#watch(this.#stores.open(undefined));
    clockOf(connection).measured.subscribe(() => this.#keepMeasurement());
    connection.status.subscribe(() => {
      const { isConnected } = connection.status.get();
      this.#connectedAt = isConnected ? Math.min(this.#connectedAt, this.now()) : Number.POSITIVE_INFINITY;
      this.#noteAddress();
    });
  }

  /** W41. Dates an edit that is made now. */
  moment(): EditMoment {
    const clock = clockOf(this.connection);
    const measured = clock.measured.get() ?? [...this.#ownStores].find((store) => store.measured)?.measured;
    return { ...clock.now(), measured };
  }

  /** Orders writes. Is later at each call, and later than all known writes, even if the device's clock was set back. */
  now(): number {
    this.#time = Math.max(Date.now(), this.#time + 0.001);
    return this.#time;
  }

  /** @param name under which the browser stores the writes; undefined if it does not */
  open(name: string | undefined): OpenedStore {
    const opened = this.#stores.open(name);
    this.#ownStores.add(opened.store);
    void opened.loaded.then(() => this.#keepMeasurement());
    return opened;
  }

  /** Says that the stores which `add` gets end with the page. */
  expectMemoryStores(): void {
    this.#areAddedStoresInMemory = true;
  }

  /** Sends the writes of a source's own store, until the signal ends. */
  add(store: WriteStore, ended: AbortSignal): void {
    for (const stores of [this.#ownStores, this.#stores.given]) stores.add(store);
    this.#keepMeasurement();
    const stopGuarding = this.guard.follow(store, this.#areAddedStoresInMemory);
    const leave = store.subscribe((changes) => this.#route(store, changes));
    ended.addEventListener('abort', () => {
      stopGuarding();
      leave();
      for (const stores of [this.#ownStores, this.#stores.given]) stores.delete(store);
      this.#route(store, new Map(Array.from(store.writes.keys(), (key) => [key, undefined])));
    });
  }

  attach(source: WriteSource, ended: AbortSignal): void {
    this.#start();
    this.sources.add(source);
    ended.addEventListener('abort', () => {
      this.sources.delete(source);
      this.#routeAll();
    });
    this.#routeAll();
  }

  /** Holds all writes back until a source has put its stored edits into the outbox. */
  async awaitStored({ name }: WriteSource, found: Promise<unknown>): Promise<void> {
    const release = this.hold();
    await found;
    forgetNotes((source) => source === name);
    mirrorNotes(this.#stores.memory);
    release();
  }

  /** The members that a new write starts with. */
  queued(): Pick<OutboxWrite, 'state' | 'address' | 'lease'> {
    if (this.sources.size > 0) this.#start();
    const lease = { tab: this.tab, until: Date.now() + headStart };
    return { state: 'queued', address: this.connection.lastAddress, lease };
  }

  /** @see OutboxPort.hold */
  hold(time?: number): () => void {
    return outboxPortOf(this.connection).hold(time);
  }

  /** Sends the writes of a user from now on, whenever that user is signed in. */
  serve(user: User | null): void {
    if (this.#senders.has(user)) return;
    this.#senders.set(user, new Sender(user, this));
    this.#routeAll();
  }

  wake(): void {
    for (const sender of this.#senders.values()) sender.wake();
  }

  /** @see WriteSource.rested */
  isResting(user: User | null): boolean {
    return this.#senders.get(user)?.isResting ?? false;
  }

  /** The causality token of the last write that the site took from this browser. */
  get token(): string | undefined {
    let last = this.#answer;
    for (const { answer } of this.#stores.all)
      if (answer && answer.at > (last?.at ?? 0) && (this.#isOpen(answer) || this.#addresses.has(answer.address)))
        last = answer;
    return last?.token;
  }

  async dismiss(key: string): Promise<void> {
    const store = this.#storeByKey.get(key);
    store?.put([], [key]);
    await store?.saved();
  }

  isHeld(write: OutboxWrite): boolean {
    if (write.isCancelling) return true;
    // A connection that was disposed of waits for nobody.
    if (!this.#isRunning && this.sources.size === 0 && !this.canSend(write)) return true;
    return outboxPortOf(this.connection).holds(write.made.last);
  }

  canSend({ key, source, address, needsSource }: OutboxWrite): boolean {
    for (const open of this.sources) if (open.name === source && (open.isReady?.() ?? true)) return true;
    if (needsSource) return false;
    return this.#stores.memory.writes.has(key) || (this.#addresses.has(address) && this.#isRunning);
  }

  async claim({ key, user, made }: OutboxWrite, attempt: Attempt): Promise<Claim | undefined> {
    const store = this.#storeByKey.get(key);
    const changes = await store?.update([key], ([write]) => {
      // Another tab may have given the write to its user, or joined it with others.
      const isSame =
        write !== undefined && (write.user ?? user) === user && (!write.request || write.made.first === made.first);
      const next = isSame ? claimed({ ...write, user }, this.tab, Date.now(), attempt) : undefined;
      return new Map(next && [[key, next]]);
    });
    const [write, { token }] = [changes?.get(key), this];
    const isOwnToken = token !== undefined && token === this.#answer?.token;
    return store && write && { since: write.since, client: store.client, token, isOwnToken };
  }

  /**
   * The `causality.seen` of a removal: what its user has seen of the rows to which it may cascade. An adapter's removal
   * that was made online sends none, because the tokens of quiet collections stay old. An operation has one token for
   * all collections, and needs it only to list the other clients of its page.
   */
  seen({ seen: tokens, made, request }: OutboxWrite, client: string): object | undefined {
    this.#clients.add(client);
    const isNeeded = isOperation(request) ? this.#clients.size > 1 : made.last < this.#connectedAt;
    return tokens && isNeeded ? { tokens, clients: [...this.#clients].slice(-mostSeen) } : undefined;
  }

  /** The members of an operation's `causality` that hold only if the device has been connected ever since the write. */
  whileConnected({ made, request }: OutboxWrite): object | undefined {
    const causality = request?.causality;
    if (causality?.lastContact === undefined || made.last < this.#connectedAt) return undefined;
    const isAwaited = this.now() < (causality.awaitedUntil ?? 0);
    return { online: !causality.isExplicit || undefined, awaited: isAwaited || undefined };
  }

  accepted({ source }: Pick<OutboxWrite, 'source'>, token: string | undefined): LastAnswer | undefined {
    if (token !== undefined) this.#answer = { source, token, address: this.connection.lastAddress, at: this.now() };
    return this.#answer;
  }

  async record({ key }: OutboxWrite, verdict: Verdict): Promise<void> {
    const judge = (writes: readonly OutboxWrite[]) => new Map(writes.map((write) => [key, judged(write, verdict)]));
    await this.#storeByKey
      .get(key)
      ?.update([key], judge, { answer: verdict.kind === 'accepted' ? this.#answer : undefined });
  }

  get #isRunning(): boolean {
    return this.#lifetime?.aborted === false;
  }

  #start(): void {
    if (this.#isRunning) return;
    const { connection } = this;
    this.#lifetime = connection.lifetime;
    this.#lifetime.addEventListener('abort', () => this.wake());
    void this.#stores.follow(this.#lifetime).finally(this.hold());
    globalThis.addEventListener?.('storage', () => mirrorNotes(this.#stores.memory), { signal: this.#lifetime });
    connection.onUser((user) => {
      this.#user = user;
      this.#routeAll();
    });
    mirrorNotes(this.#stores.memory);
    this.#noteAddress();
  }

  #keepMeasurement(): void {
    const measured = clockOf(this.connection).measured.get();
    if (measured) for (const store of this.#ownStores) store.keepMeasurement(measured);
  }

  #noteAddress(): void {
    const address = this.connection.lastAddress;
    if (address === undefined || this.#addresses.has(address)) return;
    this.#addresses.add(address);
    this.#routeAll();
  }

  #isOpen({ source }: Pick<OutboxWrite, 'source'>): boolean {
    return [...this.sources].some(({ name }) => name === source);
  }

  #watch({ store, loaded }: OpenedStore): void {
    void loaded.finally(this.hold());
    this.guard.follow(store, store === this.#stores.memory);
    store.subscribe((changes) => this.#route(store, changes));
  }

  #routeAll(): void {
    for (const store of this.#stores.all) if (store.writes.size > 0) this.#route(store, store.writes);
  }

  /** Passes the writes that concern this connection to the senders of their users. */
  #route(store: WriteStore, changes: WriteChanges): void {
    const isForSite = ({ address }: OutboxWrite) => this.#addresses.has(address);
    const isAbandoned = (write: OutboxWrite) =>
      !write.request &&
      !this.#isOpen(write) &&
      (Date.now() - write.made.last > keptMilliseconds || [...this.sources].some((source) => source.replaces?.(write)));
    const unowned: string[] = [];
    for (const [key, write] of changes) {
      if (write === undefined) this.#storeByKey.delete(key);
      else this.#storeByKey.set(key, store);
      const waits = write !== undefined && !isJudged(write) && !isAbandoned(write);
      const own = waits && (this.#ownStores.has(store) || isForSite(write)) ? write : undefined;
      for (const [user, sender] of this.#senders) sender.set(key, own?.user === user ? own : undefined);
      this.#time = Math.max(this.#time, own?.made.last ?? 0, store.answer?.at ?? 0);
      if (own?.user === null && this.#ownStores.has(store) && mayInherit(this.#user, own.formerUser)) unowned.push(key);
    }
    const user = isSomebody(this.#user) ? this.#user : null;
    // Assigns the writes without a user to the previous user who returns, or, if there was none, to the first who signs
    // in.
    if (user !== null && unowned.length > 0) {
      const give = (writes: readonly OutboxWrite[]) =>
        new Map(writes.map((write) => [write.key, { ...write, user: write.user ?? user, formerUser: undefined }]));
      void store.update(unowned, give).finally(this.hold());
    }
    const isUnattended = (write: OutboxWrite) => !write.needsSource && isForSite(write) && !this.#isOpen(write);
    const isListed = (write: OutboxWrite) =>
      write.formerUser === undefined || isOperation(write.request)
        ? write.user === user
        : write.formerUser === this.connection.lastSignedIn;
    this.#status.update(changes, (write) => isListed(write) && isUnattended(write));
    this.wake();
  }
}
