/**
 * The events of one device's sync. The next event is made only once the connection has taken the last, so a slow
 * device holds one event, and its later changes merge.
 * V1. An event without `hasMore` brings all scopes to one version, between two transactions.
 * V3. That event names the device's operations that the version is the first to include.
 */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { fenceFingerprint } from '../../access/operation-keys.ts';
import { asError } from '../../common/as-error.ts';
import { ReplicaBehindError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { type Steps, unless } from '../../replica/environment/turns.ts';
import type { KeyListener } from '../../replica/replica.ts';
import type { Context } from '../context.ts';
import { newestOnly, type OpenSource, type SourceListener } from '../streams.ts';
import type { ScopeChange } from './rows.ts';
import { scopeError } from './scope-error.ts';
import { type CheckedScope, type FeedHost, ScopeFeed } from './scope-feed.ts';
import { partialToken, type SyncToken, wholeToken } from './sync-token.ts';
import type { Room } from './unsent-rows.ts';

/** What only the first event has. */
export interface Opening {
  readonly keySalt: string | undefined;
  readonly manifest: object | undefined;
}

export interface SyncEvent {
  readonly changes: readonly ScopeChange[];
  readonly hasMore: boolean;
  /** The causality token. */
  readonly token: string;
  readonly syncToken: string;
  readonly included: readonly string[] | undefined;
  readonly expired: readonly string[] | undefined;
  readonly opening: Opening | undefined;
  /** Whether it has few rows, and neither `hasMore`, `expired` nor `opening`. */
  readonly isSmall?: boolean;
  readonly source: Pick<SyncSource, 'taken'>;
}

/** Thousands of devices can take so much in one turn. */
const [fewRows, smallBytes] = [16, 32 * 1024];

export class SyncSource implements OpenSource<SyncEvent>, FeedHost, KeyListener {
  readonly merging = newestOnly;
  readonly replica: GuardedReplica;
  readonly #turns: Context['turns'];
  readonly #heap: Context['heap'];
  readonly #feeds: ScopeFeed[] = [];
  readonly #keyWatch: Disposable | undefined;
  readonly #fileWatch: Disposable;
  #hashes = '';
  #opening: Opening | undefined;
  #included: string[] | undefined;
  #expired: string[] | undefined;
  #listener: SourceListener<SyncEvent> | undefined;
  /** `making`: an event is due or being read. An event: the connection has not taken it yet. */
  #state: 'opening' | 'idle' | 'making' | SyncEvent | 'ended' = 'opening';
  #error: Error | undefined;

  /** @param client the hash under which the device writes */
  constructor({ replica, turns, heap }: Context, client: string | undefined, opening: Opening) {
    this.replica = replica;
    this.#turns = turns;
    this.#heap = heap;
    this.#opening = opening;
    this.#keyWatch = client === undefined ? undefined : replica.keys.watch(client, this);
    // X50. The next sync sends the rows of journaled writes again, with the records that are left.
    this.#fileWatch = replica.watchLostFiles((collections) => {
      if (this.#feeds.some(({ scope }) => collections.has(scope.definition.name))) this.lostTrack();
    });
  }

  get isOpen(): boolean {
    return this.#listener !== undefined;
  }

  add(scope: CheckedScope, after: SyncToken | undefined): void {
    this.#feeds.push(new ScopeFeed(scope, this, after));
    this.#hashes += scope.hash;
  }

  /** Looks for an operation that the device sent before this sync. @param since its idempotency stamp */
  lookUp(key: string, since: number | undefined): void {
    const { keys } = this.replica;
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
    if (this.#included || this.#feeds.some(({ hasUnsent }) => hasUnsent)) this.#make();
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
    for (const feed of this.#feeds.splice(0)) feed[Symbol.dispose]();
  }

  #end(error: Error | undefined): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#error = error;
    const listener = this.#listener;
    // The replica may be in the middle of a change.
    queueMicrotask(() => listener?.ended(error));
  }

  #make(): void {
    this.#state = 'making';
    this.#offerNext().catch((error: unknown) => this.#end(asError(error)));
  }

  async #offerNext(): Promise<void> {
    // All feeds hear of a transaction in one turn.
    await undefined;
    const paused = this.#feeds.some(({ editCount }) => editCount > fewRows) && this.replica.turns.pause('requests');
    if (paused) await paused;
    const room: Room = { bytes: syncLimits.eventBytes };
    const changes: ScopeChange[] = [];
    const take = (feed: ScopeFeed) => {
      const change = feed.take(room);
      if (change !== undefined) changes.push(change);
    };
    while (this.#state === 'making' && room.bytes > 0) {
      const paging = this.#feeds.find(({ isPaging }) => isPaging);
      if (paging?.needsPage) await this.#turns.run(this.#pageOf(paging));
      else if (paging) take(paging);
      else if (this.replica.isWhole) break;
      else await this.replica.waitFor(this.replica.token, operationLimits.tokenWaitMilliseconds).catch(unlessBehind);
    }
    if (this.#state !== 'making') return;
    const isFull = room.bytes <= 0;
    this.#feeds.forEach(take);
    this.#state = this.#event(changes, isFull || this.#feeds.some(({ hasUnsent }) => hasUnsent), room);
    this.#listener?.next(this.#state);
  }

  *#pageOf(feed: ScopeFeed): Steps<void> {
    try {
      yield* unless(() => this.#heap?.refusal, feed.readPage());
    } catch (error) {
      throw scopeError(asError(error), feed.scope.key);
    }
  }

  #event(changes: readonly ScopeChange[], hasMore: boolean, room: Room): SyncEvent {
    const [{ token }, opening, included, expired] = [this.replica, this.#opening, this.#included, this.#expired];
    this.#opening = undefined;
    if (hasMore) {
      // So another event follows, even if no row is left.
      this.#included ??= [];
      const places = this.#feeds.flatMap(({ scope, place }) => (place ? [[scope.hash, place] as const] : []));
      const syncToken = partialToken(token, places);
      return { changes, hasMore, token, syncToken, included: undefined, expired: undefined, opening, source: this };
    }
    const { copyToken } = this.replica;
    for (const feed of this.#feeds) feed.reached(copyToken);
    this.#included = this.#expired = undefined;
    const syncToken = wholeToken(copyToken, this.#hashes);
    const isSmall = !opening && !expired && syncLimits.eventBytes - room.bytes <= smallBytes;
    return { changes, hasMore, token, syncToken, included, expired, opening, isSmall, source: this };
  }
}

function unlessBehind(error: unknown): void {
  if (!(error instanceof ReplicaBehindError)) throw error;
}
