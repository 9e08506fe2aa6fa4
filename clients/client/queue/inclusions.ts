/**
 * Learns which operations the synced rows include, so that the device stops replaying them. The server reports
 * those that arrive while the sync is open, and looks up the earlier ones when it opens. It would miss an operation
 * that is made and sent during the opening, so the outbox is held back for that time.
 */

import { syncLimits } from '../../../common/limits/devices.ts';
import { sha256Hex } from '../../../common/sha256.ts';
import { decodeToken } from '../../../replica/names/causality-token.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import type { SyncEvent } from '../../sync/state.ts';
import { type MoveTracker, siteOf } from './awaited.ts';
import type { OperationQueue } from './operation-queue.ts';

/** A WebSocket that does not open must not keep writes back for longer. */
const holdMilliseconds = 2_000;

const digestOf = (salt: string | null, key: string) => sha256Hex(JSON.stringify([salt, key, 0])).slice(0, 32);

const keysOf = (writes: readonly OutboxWrite[]) => new Set(writes.map(({ key }) => key));

const expiredProblem = 'the server no longer knows whether this write arrived: look at the data before you retry';

const lossErrors = finalErrors(
  'IDEMPOTENCY_EXPIRED',
  'the site had accepted this mutation but cannot confirm it, as after a restore: look at the data before you retry',
);

/**
 * Marks an accepted operation as lost (V39). A disconnected replica may still have it, so the error reports an unknown
 * outcome.
 */
const lostBySite = (write: OutboxWrite): OutboxWrite => ({ ...write, state: 'refused', errors: lossErrors });

const asAwaited = (write: OutboxWrite): OutboxWrite => ({ ...write, awaitedSince: Date.now() });

/** An accepted operation, and the token of its answer if the server is asked about that. */
interface AnsweredWrite {
  readonly write: OutboxWrite;
  readonly token: string | undefined;
}

/** `awaited`: only a linked site has the operation so far. */
type Fate = 'present' | 'awaited' | 'lost';

export class Inclusions {
  readonly #queue: OperationQueue;
  readonly #moves: MoveTracker;
  #salt: string | null = null;
  #digests = new WeakMap<OutboxWrite, string>();
  #asked: ReadonlySet<string> = new Set();
  /** The accepted operations that no version of this sync includes yet, in their order. */
  #answered: readonly AnsweredWrite[] = [];
  /** The tokens whose history the site has lost. */
  #unreachable: SyncEvent['unreachable'];
  /** The tokens of the accepted operations that only a linked site has so far. */
  #awaitedTokens: ReadonlySet<string> = new Set();
  /** The outbox's token when the sync was asked for, until the first whole version. */
  #tokenAtOpening: string | undefined;
  /** True from when the device gives up its stored version as lost (V9) until the next complete version has arrived. */
  #startsOver = false;
  #hold = holdMilliseconds;
  #release = () => {};

  constructor(queue: OperationQueue, moves: MoveTracker) {
    this.#queue = queue;
    this.#moves = moves;
  }

  get loaded(): Promise<void> | undefined {
    return this.#moves.loaded;
  }

  /** The arguments of `sync` about operations. Call `opened` or `lost` next. */
  ask(): object {
    const { outbox, store } = this.#queue;
    // A queued operation may have been sent while the storage failed.
    const queued = [...store.writes.values()].filter(({ state }) => state === 'queued');
    const sent = [...this.#sent(), ...queued].slice(0, syncLimits.operations);
    const release = outbox.hold();
    this.#release();
    const timer = setTimeout(release, this.#hold);
    this.#release = () => {
      clearTimeout(timer);
      release();
    };
    this.#tokenAtOpening = outbox.token;
    this.#asked = new Set(sent.map(idempotencyKeyOf));
    const accepted = sent.filter(({ state }) => state === 'accepted').sort(inOrder);
    const versions = this.#await(accepted);
    const keys = sent.map((write) => ({ key: idempotencyKeyOf(write), since: write.since }));
    return { client: store.client, sent: keys, ...(!this.#startsOver && versions) };
  }

  /** @returns false if the server may have missed an operation, so that the sync must open again */
  opened({ keySalt, unreachable, version }: SyncEvent): boolean {
    const isComplete = this.#sent().every((write) => this.#asked.has(idempotencyKeyOf(write)));
    this.#hold = isComplete ? holdMilliseconds : 2 * this.#hold;
    this.#salt = keySalt;
    this.#unreachable = unreachable;
    this.#awaitedTokens = new Set();
    this.#digests = new WeakMap();
    this.#release();
    return this.#moves.opened(version) && isComplete;
  }

  /** Resets the outbox's token, so that later operations do not wait for a write that no replica has. */
  startedOver(version: string): void {
    this.#startsOver = true;
    this.#queue.outbox.accepted({ source: this.#queue.name }, version);
  }

  lost(): void {
    this.#release();
  }

  close(): void {
    this.#release();
    this.#moves.close();
  }

  /** Call it for each whole version. */
  take({ changes, included, expired, version }: SyncEvent): Pick<SyncBatch, 'included' | 'awaited'> {
    const awaitedTokens = changes.find(({ awaited }) => awaited)?.awaited;
    if (awaitedTokens) this.#awaitedTokens = new Set(awaitedTokens);
    this.#replaceForeignToken(version);
    const shown = this.#named(included);
    const forgotten = this.#named(expired);
    for (const write of forgotten) {
      const error = new RequestError(finalErrors('IDEMPOTENCY_EXPIRED', expiredProblem));
      if (!isJudged(write)) this.#queue.refuse(write, error);
    }
    for (const write of shown) this.#queue.arrived(write, version);
    const { present, awaited } = this.#takeUnnamed(version, keysOf(shown), keysOf(forgotten));
    const added = [...present, ...shown];
    const { replayed, covered, overdue } = this.#moves.take(version, awaited, added);
    this.#handBack(overdue);
    const replayedKeys = keysOf(replayed);
    const fresh = replayed.filter(({ key }) => this.#isFresh(key));
    this.#answered = this.#answered.filter(({ write }) => replayedKeys.has(write.key));
    return { included: [...keysOf([...added, ...covered])], awaited: fresh.map(asAwaited) };
  }

  /** Whether the outbox has yet to store that an operation is awaited. */
  #isFresh(key: string): boolean {
    return this.#queue.store.writes.get(key)?.awaitedSince === undefined;
  }

  /** A request takes a limited number of tokens. For older operations, only the key can prove the inclusion. */
  #await(accepted: readonly OutboxWrite[]): object {
    const tokens = accepted.map(({ acceptedAt }) => acceptedAt ?? this.#queue.outbox.token);
    const answered = [...new Set(tokens)].filter((token) => token !== undefined).slice(-syncLimits.answeredTokens);
    this.#answered = accepted.map((write, place) => ({
      write,
      token: answered.find((token) => token === tokens[place]),
    }));
    return { atLeast: tokens.at(-1), answered };
  }

  /** Decides about the accepted operations that a version does not name, and hands back the lost ones. */
  #takeUnnamed(version: string, shown: ReadonlySet<string>, expired: ReadonlySet<string>): Record<Fate, OutboxWrite[]> {
    const fates: Record<Fate, OutboxWrite[]> = { present: [], awaited: [], lost: [] };
    for (const answered of this.#answered) {
      const { write } = answered;
      if (!shown.has(write.key)) fates[this.#fateOf(answered, version, expired.has(write.key))].push(write);
    }
    this.#startsOver = false;
    this.#handBack(fates.lost);
    return fates;
  }

  /**
   * Decides whether the site has an accepted operation whose key it did not report (V39). A site may not know the key
   * of an operation that it got from a linked site. A site that has forgotten a key still has the operation, as long as
   * it has the same log.
   */
  #fateOf({ write, token }: AnsweredWrite, version: string, isExpired: boolean): Fate {
    if (this.#startsOver) return 'lost';
    if (token === undefined) return this.#isLeftToLink(write, version) ? 'present' : 'lost';
    if (this.#unreachable?.includes(token)) return 'lost';
    // A spoke may have taken a resent operation, and forgotten its key since. A replay would then show it twice. A hub
    // keeps the key for as long as the operation's spoke is away.
    const mayBeForgotten = isExpired && write.isResent && siteOf(version) !== '';
    if (this.#awaitedTokens.has(token)) return mayBeForgotten ? 'present' : 'awaited';
    if (siteOf(token) !== siteOf(version)) return 'present';
    return isExpired && decodeToken(token, 'acceptedAt').log === decodeToken(version, 'version').log
      ? 'present'
      : 'lost';
  }

  /** Beyond the limit of tokens, an operation's arrival cannot be seen. But a site that is behind has lost nothing. */
  #isLeftToLink({ acceptedAt, awaitedSince }: OutboxWrite, version: string): boolean {
    if (awaitedSince !== undefined) return true;
    return this.#awaitedTokens.size > 0 && acceptedAt !== undefined && siteOf(acceptedAt) !== siteOf(version);
  }

  /** Later requests must not wait for the site that the device has left. The sync has told what this site lacks. */
  #replaceForeignToken(version: string): void {
    const { outbox, name } = this.#queue;
    const token = this.#tokenAtOpening;
    this.#tokenAtOpening = undefined;
    if (token === undefined || token !== outbox.token) return;
    if (siteOf(token) !== siteOf(version)) outbox.accepted({ source: name }, version);
  }

  /** Lists accepted operations as refused, because the site has lost them, as in a restore (V39). */
  #handBack(lost: readonly OutboxWrite[]): void {
    if (lost.length === 0) return;
    this.#moves.forget(lost);
    const refuse = (writes: readonly OutboxWrite[]) => new Map(writes.map((write) => [write.key, lostBySite(write)]));
    void this.#queue.store.update([...keysOf(lost)], refuse);
  }

  /** The operations of the outbox, and those that have left it but may be missing at this site. */
  #known(): Iterable<OutboxWrite> {
    const { writes } = this.#queue.store;
    const { recalled } = this.#moves;
    if (recalled.length === 0) return writes.values();
    return new Map([...recalled.map((write) => [write.key, write] as const), ...writes]).values();
  }

  #sent(): readonly OutboxWrite[] {
    return [...this.#known()].filter(({ state }) => state !== 'queued' && state !== 'refused');
  }

  #named(digests: readonly string[] | null): readonly OutboxWrite[] {
    const wanted = new Set(digests);
    const found: OutboxWrite[] = [];
    if (wanted.size === 0) return found;
    // An operation may have left the outbox since the server was asked about it. Unnamed, it would pass for lost.
    for (const write of [...this.#known(), ...this.#answered.map((answered) => answered.write)]) {
      if (wanted.size === 0) break;
      const digest = this.#digests.get(write) ?? digestOf(this.#salt, idempotencyKeyOf(write));
      this.#digests.set(write, digest);
      if (wanted.delete(digest)) found.push(write);
    }
    return found;
  }
}
