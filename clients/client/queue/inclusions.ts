/**
 * Learns which operations the synced rows include, so that the device stops replaying them (V3). The server reports
 * those that arrive while the sync is open, and looks up the earlier ones when it opens. It would miss an operation
 * that is made and sent during the opening, so the outbox is held back for that time.
 */

import { syncLimits } from '../../../common/limits/devices.ts';
import { sha256Hex } from '../../../common/sha256.ts';
import { decodeToken } from '../../../replica/names/causality-token.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { SyncEvent } from '../../sync/state.ts';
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

/** V39. A replica that is cut off may still have the operation, so the code is that of an open outcome. */
const lostBySite = (write: OutboxWrite): OutboxWrite => ({ ...write, state: 'refused', errors: lossErrors });

/** An accepted operation, and the token of its answer if the server is asked about that. */
interface AnsweredWrite {
  readonly write: OutboxWrite;
  readonly token: string | undefined;
}

export class Inclusions {
  readonly #queue: OperationQueue;
  #salt: string | null = null;
  #digests = new WeakMap<OutboxWrite, string>();
  #asked: ReadonlySet<string> = new Set();
  /** The accepted operations, in their order. The server waits for them before it sends its first version. */
  #awaited: readonly AnsweredWrite[] = [];
  /** The tokens whose history the site has lost. Undefined if the server is too old to tell. */
  #unreachable: SyncEvent['unreachable'];
  /** True from giving up the stored version until the next whole one, which may take several requests (V9). */
  #startsOver = false;
  #hold = holdMilliseconds;
  #release = () => {};

  constructor(queue: OperationQueue) {
    this.#queue = queue;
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
    this.#asked = new Set(sent.map(idempotencyKeyOf));
    const accepted = sent.filter(({ state }) => state === 'accepted').sort(inOrder);
    const versions = this.#await(accepted);
    const keys = sent.map((write) => ({ key: idempotencyKeyOf(write), since: write.since }));
    return { client: store.client, sent: keys, ...(!this.#startsOver && versions) };
  }

  /** @returns false if the server may have missed an operation, so that the sync must open again */
  opened({ keySalt, unreachable }: SyncEvent): boolean {
    const isComplete = this.#sent().every((write) => this.#asked.has(idempotencyKeyOf(write)));
    this.#hold = isComplete ? holdMilliseconds : 2 * this.#hold;
    this.#salt = keySalt;
    this.#unreachable = unreachable;
    this.#digests = new WeakMap();
    this.#release();
    return isComplete;
  }

  /** Resets the outbox's token, so that later operations do not wait for a write that no replica has. */
  startedOver(version: string): void {
    this.#startsOver = true;
    this.#queue.outbox.accepted({ source: this.#queue.name }, version);
  }

  lost(): void {
    this.#release();
  }

  /** @returns the keys of the operations that a whole version adds */
  take({ included, expired, version }: SyncEvent): readonly string[] {
    const shown = this.#named(included);
    const forgotten = this.#named(expired);
    for (const write of forgotten) {
      const error = new RequestError(finalErrors('IDEMPOTENCY_EXPIRED', expiredProblem));
      if (!isJudged(write)) this.#queue.refuse(write, error);
    }
    for (const write of shown) this.#queue.arrived(write, version);
    const shownKeys = keysOf(shown);
    return [...this.#takeUnnamed(version, shownKeys, keysOf(forgotten)), ...shownKeys];
  }

  /** A request takes a limited number of tokens. For older operations, only the key can prove the inclusion. */
  #await(accepted: readonly OutboxWrite[]): object {
    const tokens = accepted.map(({ acceptedAt }) => acceptedAt ?? this.#queue.outbox.token);
    const answered = [...new Set(tokens)].filter((token) => token !== undefined).slice(-syncLimits.answeredTokens);
    this.#awaited = accepted.map((write, place) => ({
      write,
      token: answered.find((token) => token === tokens[place]),
    }));
    return { atLeast: tokens.at(-1), answered };
  }

  /** @returns the keys of the awaited operations that a version has although it does not name them */
  #takeUnnamed(version: string, shown: ReadonlySet<string>, expired: ReadonlySet<string>): ReadonlySet<string> {
    const last = this.#awaited.at(-1)?.write;
    const present: OutboxWrite[] = [];
    const lacking: OutboxWrite[] = [];
    for (const { write, token } of this.#awaited) {
      if (shown.has(write.key)) continue;
      if (this.#lacks(version, token, expired.has(write.key))) lacking.push(write);
      else present.push(write);
    }
    this.#awaited = [];
    this.#startsOver = false;
    // An older server waits only for the last operation. An earlier one stays accepted, so the sync opens again.
    const mayBeLate = this.#unreachable === undefined && lacking.at(-1) !== last;
    if (lacking.length > 0 && !mayBeLate) this.#handBack(lacking);
    return keysOf(present);
  }

  /** Lists accepted operations as refused, because the site has lost them, as in a restore (V39). */
  #handBack(lost: readonly OutboxWrite[]): void {
    const refuse = (writes: readonly OutboxWrite[]) => new Map(writes.map((write) => [write.key, lostBySite(write)]));
    void this.#queue.store.update([...keysOf(lost)], refuse);
  }

  /**
   * Whether a version lacks an accepted operation whose key it does not name (V39). A linked site has other keys, and
   * a site that has forgotten a key still has the operation while it keeps the same log.
   */
  #lacks(version: string, token: string | undefined, isExpired: boolean): boolean {
    if (token === undefined || this.#startsOver || this.#unreachable?.includes(token)) return true;
    const accepted = decodeToken(token, 'acceptedAt');
    const shown = decodeToken(version, 'version');
    return accepted.spoke?.name === shown.spoke?.name && (!isExpired || accepted.log !== shown.log);
  }

  #sent(): readonly OutboxWrite[] {
    return [...this.#queue.store.writes.values()].filter(({ state }) => state !== 'queued' && state !== 'refused');
  }

  #named(digests: readonly string[] | null): readonly OutboxWrite[] {
    const wanted = new Set(digests);
    const found: OutboxWrite[] = [];
    for (const write of this.#queue.store.writes.values()) {
      if (wanted.size === 0) break;
      const digest = this.#digests.get(write) ?? digestOf(this.#salt, idempotencyKeyOf(write));
      this.#digests.set(write, digest);
      if (wanted.delete(digest)) found.push(write);
    }
    return found;
  }
}
