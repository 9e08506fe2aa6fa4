/**
 * The events of one device's sync. The next event is made only once the connection has taken the last, so a slow
 * device holds one event, and its later changes merge.
 * V1. An event without `hasMore` brings all scopes to one version, between two transactions.
 * That event names the device's operations that the version is the first to include.
 */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { fenceFingerprint } from '../../access/operation-keys.ts';
import { taggedForReadRules } from '../../access/token-tags.ts';
import { asError } from '../../common/as-error.ts';
import { ReplicaBehindError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { loadLimits } from '../../common/limits/loads.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { type Steps, unless } from '../../replica/environment/turns.ts';
import { decodeToken, withoutTag } from '../../replica/names/causality-token.ts';
import type { KeyListener } from '../../replica/replica.ts';
import type { Context } from '../context.ts';
import { newestOnly, type OpenSource, type SourceListener } from '../streams.ts';
import type { AwaitedTokens } from './device-versions.ts';
import { Recounts } from './recounts.ts';
import type { ScopeChange, SyncMode } from './rows.ts';
import { scopeError } from './scope-error.ts';
import { type CheckedScope, type FeedHost, ScopeFeed, type Start } from './scope-feed.ts';
import { partialToken, placeIn, type SyncToken, spellHashes, wholeToken } from './sync-token.ts';
import type { Room } from './unsent-rows.ts';

/** What only the first event has. */
export interface Opening {
  readonly keySalt: string | undefined;
  readonly manifest: object | undefined;
  readonly unreachable?: readonly string[];
}

export interface SyncEvent {
  readonly changes: readonly ScopeChange[];
  readonly hasMore: boolean;
  /** The subscription ends with this event. */
  readonly isLast: boolean;
  /** The causality token. */
  readonly token: string;
  readonly syncToken: string;
  readonly included: readonly string[] | undefined;
  readonly expired: readonly string[] | undefined;
  readonly opening: Opening | undefined;
  /** Whether it has few rows, and neither `hasMore`, `isLast` nor a manifest. */
  readonly isSmall?: boolean;
  readonly source: Pick<SyncSource, 'taken'>;
}

/** Thousands of devices can take so much in one turn. */
const [fewRows, smallBytes] = [16, 32 * 1024];

/**
 * An event has at most this share of what was sent before it, so an interruption wastes little at any network speed.
 */
const eventShare = 1 / 64;

const none: readonly never[] = [];

export interface SyncSourceOptions {
  /** The hash under which the device writes. */
  readonly client: string | undefined;
  readonly mode: SyncMode | undefined;
  readonly opening: Opening;
  /** The token of the device's rows, if the site has lost their history. */
  readonly lost?: SyncToken | undefined;
  readonly awaited?: AwaitedTokens | undefined;
  readonly disposed?: (() => void) | undefined;
}

export class SyncSource implements OpenSource<SyncEvent>, FeedHost, KeyListener {
  readonly merging = newestOnly;
  readonly replica: GuardedReplica;
  mode: SyncMode | undefined;
  readonly #turns: Context['turns'];
  readonly #heap: Context['heap'];
  readonly #keyWatch: Disposable | undefined;
  readonly #fileWatch: Disposable;
  readonly #disposed: SyncSourceOptions['disposed'];
  readonly #awaited: AwaitedTokens | undefined;
  #feeds: readonly ScopeFeed[] = [];
  #hashes: string | undefined;
  /** What the next event begins with. Undefined unless that event is due even without rows. */
  #notes: ScopeChange[] | undefined;
  /** Since the last whole version. */
  #sentBytes = 0;
  #opening: Opening | undefined;
  #lost: SyncToken | undefined;
  #included: string[] | undefined;
  #expired: string[] | undefined;
  #listener: SourceListener<SyncEvent> | undefined;
  /** `making`: an event is due or being read. An event: the connection has not taken it yet. */
  #state: 'opening' | 'idle' | 'making' | SyncEvent | 'ended' = 'opening';
  #error: Error | undefined;

  constructor(
    { replica, turns, heap }: Context,
    { client, mode, opening, lost, awaited, disposed }: SyncSourceOptions,
  ) {
    this.replica = replica;
    this.mode = mode;
    this.#disposed = disposed;
    this.#turns = turns.forSubscription();
    this.#heap = heap;
    this.#opening = opening;
    this.#lost = lost;
    this.#awaited = awaited;
    this.#keyWatch = client === undefined ? undefined : replica.keys.watch(client, this);
    // A file of a synced row was erased. The sync starts over, and sends the rows of journaled writes again with the
    // files that are left.
    this.#fileWatch = replica.watchLostFiles((collections) => {
      if (this.#feeds.some(({ scope }) => collections.has(scope.definition.name))) this.lostTrack();
    });
  }

  get isOpen(): boolean {
    return this.#listener !== undefined;
  }

  get isLoad(): boolean {
    return this.mode === 'LOAD' || this.mode === 'LOAD_LIVE';
  }

  get hasEnded(): boolean {
    return this.#state === 'ended';
  }

  get scopes(): readonly CheckedScope[] {
    return this.#feeds.map(({ scope }) => scope);
  }

  /** Whether a LIVE sync leaves the rest of its version to a load, which is compressed. */
  get isDeferred(): boolean {
    if (this.mode !== 'LIVE') return false;
    const hasMany = this.#feeds.some(({ editCount }) => editCount > loadLimits.liveRows);
    return hasMany || this.#sentBytes > loadLimits.liveBytes || this.#opening?.manifest !== undefined;
  }

  async add(scope: CheckedScope, start: Start): Promise<void> {
    if (this.hasEnded) return;
    const progress = this.#lost && decodeToken(this.#lost.version, 'after').progress;
    const feed = new ScopeFeed(scope, this, start, progress && new Recounts(progress.time));
    this.#feeds = [...this.#feeds, feed];
    this.#hashes = undefined;
    if (this.isOpen) this.#note({ scope: scope.key, joined: true });
    else if (this.isLoad && start.kind === 'nothing')
      this.#note({ scope: scope.key, due: await this.#turns.run(feed.count()) });
  }

  /** Drops scopes from the open sync. The next event has a token without them. */
  remove(keys: readonly string[]): void {
    if (keys.length === 0) return;
    this.#keepOnly(({ scope }) => !keys.includes(scope.key));
    this.#note();
  }

  /** Looks for an operation that the device sent before this sync. @param since its idempotency stamp */
  lookUp(key: string, since: number | undefined): void {
    const { keys } = this.replica;
    if (keys.isSkipped(key)) return;
    const fingerprint = keys.fingerprintOf(key);
    if (fingerprint !== undefined) this.counted(key, fingerprint);
    else if (since !== undefined && !keys.reachBackTo(since)) {
      this.#expired ??= [];
      this.#expired.push(key);
    }
  }

  open(listener: SourceListener<SyncEvent>): this {
    this.#listener = listener;
    if (this.#state === 'ended') queueMicrotask(() => listener.ended(this.#error));
    return this;
  }

  first(): undefined {
    if (this.#state === 'opening') this.#make();
  }

  taken(event: SyncEvent): void {
    if (this.#state !== event) return;
    this.#state = 'idle';
    if (event.isLast) this.#end(undefined);
    else if (this.#included || this.#notes || this.#feeds.some(({ hasUnsent }) => hasUnsent)) this.#make();
  }

  wake(): void {
    if (this.#state === 'idle') this.#make();
  }

  counted(key: string, fingerprint: string): void {
    if (fingerprint === fenceFingerprint) return;
    this.#included ??= [];
    if (this.#included.push(key) > syncLimits.operations) this.lostTrack();
    this.wake();
  }

  /** The device subscribes again, and then asks about its operations. */
  lostTrack(): void {
    this.#end(undefined);
  }

  fail(error: Error, scope: string): void {
    this.#end(scopeError(error, scope));
  }

  [Symbol.dispose](): void {
    this.#state = 'ended';
    this.#keyWatch?.[Symbol.dispose]();
    this.#fileWatch[Symbol.dispose]();
    this.#keepOnly(() => false);
    this.#disposed?.();
  }

  #end(error: Error | undefined): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#error = error;
    const listener = this.#listener;
    // The replica may be in the middle of a change.
    queueMicrotask(() => listener?.ended(error));
  }

  #keepOnly(isKept: (feed: ScopeFeed) => boolean): void {
    for (const feed of this.#feeds) if (!isKept(feed)) feed[Symbol.dispose]();
    this.#feeds = this.#feeds.filter(isKept);
    this.#hashes = undefined;
  }

  #note(...notes: readonly ScopeChange[]): void {
    this.#notes = [...(this.#notes ?? []), ...notes];
    this.wake();
  }

  #make(): void {
    this.#state = 'making';
    this.#offerNext().catch((error: unknown) => this.#end(asError(error)));
  }

  /** The memory of the rows of the next event. */
  get #eventBytes(): number {
    const { firstEventBytes, eventBytes } = syncLimits;
    if (this.mode === undefined) return eventBytes;
    return Math.min(Math.max(firstEventBytes, eventShare * this.#sentBytes), eventBytes);
  }

  async #offerNext(): Promise<void> {
    // All feeds hear of a transaction in one turn.
    await undefined;
    const paused = this.#feeds.some(({ editCount }) => editCount > fewRows) && this.replica.turns.pause('requests');
    if (paused) await paused;
    const bytes = this.isDeferred ? 0 : this.#eventBytes;
    const room: Room = { bytes };
    const taken: ScopeChange[] = [];
    const take = (feed: ScopeFeed) => {
      const change = feed.take(room);
      if (change !== undefined) taken.push(change);
    };
    while (this.#state === 'making' && room.bytes > 0) {
      const paging = this.#feeds.find(({ isPaging }) => isPaging);
      if (paging?.needsPage) await this.#turns.run(this.#pageOf(paging));
      else if (paging && room.bytes < bytes && paging.runBytes > room.bytes) room.bytes = 0;
      else if (paging) take(paging);
      else if (this.replica.isWhole) break;
      else await this.replica.waitFor(this.replica.token, operationLimits.tokenWaitMilliseconds).catch(unlessBehind);
    }
    if (this.#state !== 'making') return;
    const isFull = room.bytes <= 0;
    if (!isFull) {
      this.#feeds.forEach(take);
      const { copyToken } = this.replica;
      for (const feed of this.#feeds) if (!feed.hasUnsent && !feed.differs) feed.reached(copyToken);
    }
    this.#sentBytes += bytes - room.bytes;
    const hasUnsent = isFull || this.#feeds.some((feed) => feed.hasUnsent);
    const isWhole = !hasUnsent && !this.#feeds.some(({ differs }) => differs);
    const event = isWhole ? this.#wholeEvent(taken) : this.#partialEvent(taken, hasUnsent);
    this.#state = event;
    this.#opening = undefined;
    // Another event follows a partial event, even if no row is left.
    this.#notes = isWhole ? undefined : [];
    return this.#offer(event);
  }

  #offer(event: SyncEvent): Promise<void> | undefined {
    const offer = () => {
      if (this.#state === event) this.#listener?.next(event);
    };
    // The device deletes the operations that the event includes, so the event counts as their answer (P34).
    const flushed = event.included && this.replica.keys.flushed();
    if (flushed) return flushed.then(offer);
    offer();
    return undefined;
  }

  *#pageOf(feed: ScopeFeed): Steps<void> {
    try {
      yield* unless(() => this.#heap?.refusal, feed.readPage());
    } catch (error) {
      throw scopeError(asError(error), feed.scope.key);
    }
  }

  #partialEvent(taken: readonly ScopeChange[], hasUnsent: boolean): SyncEvent {
    const { token } = this.replica;
    const opening = this.#opening;
    const event = { hasMore: true, token, included: undefined, expired: undefined, opening, source: this };
    if (this.mode === undefined) {
      const places = this.#feeds.flatMap(({ scope, place }) => (place ? [[scope, place] as const] : []));
      return { ...event, changes: this.#changesOf(taken, []), isLast: false, syncToken: partialToken(token, places) };
    }
    const syncToken = partialToken(token, []);
    if (this.mode === 'LIVE' && opening !== undefined) {
      // The device keeps its exact token, so the load can send patches.
      const changes = this.#feeds.flatMap(({ scope, differs }) => (differs ? { scope: scope.key, differs: 0 } : []));
      return { ...event, changes, isLast: true, syncToken, opening: { ...opening, manifest: undefined } };
    }
    const moved = this.#feeds.filter(({ scope }) => taken.some((change) => change.scope === scope.key));
    const isLast = !hasUnsent || this.isDeferred;
    return { ...event, changes: this.#changesOf(taken, moved), isLast, syncToken };
  }

  #wholeEvent(taken: readonly ScopeChange[]): SyncEvent {
    const { token, copyToken } = this.replica;
    const isLast = this.mode === 'LOAD';
    const lostTokens = this.#takeLostTokens();
    const awaited = this.#awaited?.takeChange();
    const verdicts = awaited ? [...lostTokens, awaited] : lostTokens;
    this.#hashes ??= spellHashes(this.scopes);
    const event = {
      changes: this.#changesOf(verdicts.length === 0 ? taken : [...taken, ...verdicts], isLast ? this.#feeds : none),
      hasMore: false,
      isLast,
      token,
      syncToken: wholeToken(copyToken, this.#hashes),
      included: this.#included,
      expired: this.#expired,
      opening: this.#opening,
      isSmall: !this.#opening?.manifest && !isLast && this.#sentBytes <= smallBytes,
      source: this,
    };
    this.#included = this.#expired = undefined;
    this.#sentBytes = 0;
    if (this.mode === 'LOAD_LIVE') this.mode = 'LIVE';
    return event;
  }

  /**
   * The changes that tell each scope of a lost token. The token gets a tag only if the scope's rules and filter are
   * unchanged.
   */
  #takeLostTokens(): readonly ScopeChange[] {
    const lost = this.#lost;
    if (lost === undefined) return none;
    this.#lost = undefined;
    for (const feed of this.#feeds) feed.endRecounts();
    return this.scopes.map((scope) => ({
      scope: scope.key,
      lostToken: placeIn(lost, scope.former ?? scope, this.replica)
        ? taggedForReadRules(this.replica.rights, scope.definition.name, lost.version)
        : withoutTag(lost.version),
    }));
  }

  /** @param resumed the feeds that get a token of their own */
  #changesOf(taken: readonly ScopeChange[], resumed: readonly ScopeFeed[]): readonly ScopeChange[] {
    const isFull = (change: ScopeChange) => Object.keys(change).length > 1;
    if (this.#notes === undefined && resumed.length === 0 && taken.every(isFull)) return taken;
    const tokens = resumed.map((feed) => ({ scope: feed.scope.key, after: feed.tokenAt(this.replica.token) }));
    return [...(this.#notes ?? []), ...taken.filter(isFull), ...tokens];
  }
}

function unlessBehind(error: unknown): void {
  if (!(error instanceof ReplicaBehindError)) throw error;
}
