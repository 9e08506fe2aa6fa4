/**
 * Requests with idempotency keys. Of all with one key, the first transaction in the log takes effect (M26), and the
 * others are answered with its recorded ids and the present contents of those documents. A replica runs one request
 * with a key at a time.
 */

import {
  IdempotencyExpiredError,
  IdempotencyMismatchError,
  OutcomeUnknownError,
  ReplicaBehindError,
} from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';
import type { KeyedTransaction } from '../codec/idempotency-codec.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import { isConditional, type StagedTransaction } from '../history/staged.ts';
import type { IdempotencyKey } from '../replica.ts';
import { horizonId, horizonIn, hubRequestsCollection, recordedRequest } from '../sites/requests/request-records.ts';
import { isSkipped } from '../skip-mark.ts';
import type { PreparedTransaction } from '../state/prefix/prefix.ts';
import type { StateWatcher } from '../state/roles.ts';
import type { ReplicaState } from '../state/state.ts';

/** The right of a request to run with its key. Others with the key wait until it is released. */
export interface Claim extends IdempotencyKey {
  /** Idempotent. */
  release(): void;
}

interface Running {
  readonly ended: Promise<void>;
  /** The transaction that counts, once it is applied here. */
  counted: KeyedTransaction | undefined;
}

export interface IdempotentRequestsOptions {
  readonly state: ReplicaState;
  /** Waits for changes of the state. */
  readonly waiters: {
    wait(isHere: () => boolean, maximumMilliseconds: number, missing: () => number): Promise<void>;
  };
  /** Journaled transactions that are not visible yet. */
  readonly hidden: { hidesKey(key: string): boolean };
}

export class IdempotentRequests implements StateWatcher {
  readonly #options: IdempotentRequestsOptions;
  readonly #running = new Map<string, Running>();

  constructor(options: IdempotentRequestsOptions) {
    this.#options = options;
    options.state.watch(this);
  }

  /**
   * Waits for another request with the key, if one runs here.
   * @returns the transaction that counts for the key; if this replica knows none, a claim, which the
   *   caller must release
   * @throws {IdempotencyMismatchError} @throws {OutcomeUnknownError}
   * @throws {IdempotencyExpiredError} an earlier attempt may have been committed, under a key that is forgotten
   */
  async claim(asked: IdempotencyKey): Promise<KeyedTransaction | Claim> {
    for (;;) {
      const key = [asked.key, asked.otherKey].find((one) => one !== undefined && this.#isUsed(one));
      if (key === undefined) break;
      const running = this.#running.get(key);
      const known = running ? undefined : this.known(key);
      if (known) return this.#checked(known, asked);
      await (running ? running.ended : this.#outcome(key));
    }
    if (asked.since !== undefined && !this.reachBackTo(asked.since)) throw new IdempotencyExpiredError();
    return this.#begin(asked);
  }

  /** Whether this site knows each key that it, or its hub, has committed after a stamp was taken. */
  reachBackTo(stamp: number): boolean {
    const { prefix } = this.#options.state;
    if (!prefix.idempotencyKeys.reachBackTo(stamp)) return false;
    const { droppedUntil } = horizonIn(prefix.state(hubRequestsCollection, horizonId));
    // A recent stamp always passes, or a spoke whose clock is days behind would refuse all requests.
    const recent = millisecondsOf(prefix.removed.newest) - transactionLimits.keyMilliseconds;
    return droppedUntil === 0 || stamp > Math.min(droppedUntil, recent);
  }

  #begin({ key, fingerprint }: IdempotencyKey): Claim {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const running: Running = { ended, counted: undefined };
    this.#running.set(key, running);
    const release = () => {
      if (this.#running.get(key) === running) this.#running.delete(key);
      end();
    };
    return { key, fingerprint, release };
  }

  /**
   * The transaction that counts instead of a committed one.
   * @throws {IdempotencyMismatchError} it is of another request
   */
  countedFor({ delta: { origin, number, idempotency } }: StagedTransaction): KeyedTransaction | undefined {
    if (idempotency === undefined) return undefined;
    const counted = this.counted(idempotency);
    return counted?.origin === origin && counted.number === number ? undefined : counted;
  }

  /** The transaction of the log that counts for a key. @throws {IdempotencyMismatchError} it is of another request */
  counted(asked: IdempotencyKey): KeyedTransaction | undefined {
    const { prefix } = this.#options.state;
    const { idempotencyKeys } = prefix;
    const { key } = asked;
    const counted =
      this.#running.get(key)?.counted ??
      (idempotencyKeys.has(asked) ? idempotencyKeys.find(key) : undefined) ??
      // A refresh may have brought the hub's run of the request since this one began.
      (prefix.hub.settings.voidsSecondRuns && recordedRequest(prefix, key));
    return counted && this.#checked(counted, asked);
  }

  applied({ delta: { origin, number, idempotency }, isVoid }: PreparedTransaction): void {
    const running = idempotency && this.#running.get(idempotency.key);
    if (running && !isVoid) running.counted = { ...idempotency, origin, number };
  }

  #checked(counted: KeyedTransaction, { fingerprint }: IdempotencyKey): KeyedTransaction {
    if (counted.fingerprint !== fingerprint)
      throw new IdempotencyMismatchError(this.#options.state.token, isSkipped(counted));
    return counted;
  }

  #isUsed(key: string): boolean {
    return this.#running.has(key) || this.known(key) !== undefined || this.#isOpen(key);
  }

  /** The transaction that counts for a key, in the log, in a hub's records or in this replica's journal. */
  known(key: string): KeyedTransaction | undefined {
    const { state } = this.#options;
    const counted = state.prefix.idempotencyKeys.find(key) ?? recordedRequest(state.prefix, key);
    if (counted) return counted;
    const [first] = state.staging.keys.get(key);
    const { idempotency } = first?.delta ?? {};
    if (first === undefined || idempotency === undefined || isConditional(first)) return undefined;
    const { origin, number } = first;
    return state.holdsJournaled(origin, number) ? { ...idempotency, origin, number } : undefined;
  }

  /** Whether a transaction with the key may still enter the log, although its client has no answer. */
  #isOpen(key: string): boolean {
    const { state, hidden } = this.#options;
    return state.staging.keys.get(key).length + state.undecided.keys.get(key).length > 0 || hidden.hidesKey(key);
  }

  async #outcome(key: string): Promise<void> {
    const isSettled = () => this.known(key) !== undefined || !this.#isOpen(key);
    try {
      await this.#options.waiters.wait(isSettled, operationLimits.tokenWaitMilliseconds, () => 1);
    } catch (error) {
      throw error instanceof ReplicaBehindError ? new OutcomeUnknownError() : error;
    }
  }
}
