/**
 * Begins and commits transactions. If staging has changed since the beginning, commit runs the requests once more. It
 * makes the delta in the same turn, and then awaits the answer.
 */
import { OutcomeUnknownError, PayloadTooLargeError, TidelineError, TransactionConflictError } from '../../errors.ts';
import { limits } from '../../limits.ts';
import { encodeDelta } from '../codec/delta-codec.ts';
import type { KeyedTransaction } from '../codec/idempotency-codec.ts';
import type { HybridClock } from '../crdt/clock.ts';
import type { Delta } from '../crdt/delta.ts';
import { type Context, noOthers, type Origin } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { newDocumentId, repeatableDocumentId } from '../log/ids.ts';
import type { Eviction, Journal } from '../log/journal.ts';
import type { Committed, IdempotencyKey } from '../replica.ts';
import type { ReplicaState } from '../state/state.ts';
import type { CommitCheck, RequestResult, Transaction } from '../transaction.ts';
import type { Claim, IdempotentRequests } from './idempotent-requests.ts';
import { PrivateView } from './private-view.ts';
import { recorded } from './recorded-results.ts';
import { RecordedTransaction, RequestTransaction } from './requests.ts';

interface Run {
  readonly view: PrivateView;
  readonly results: readonly RequestResult[];
  readonly again: Transaction | undefined;
}

/** Takes committed transactions. The outbox implements it. */
export interface CommitQueue {
  /** The last number by origin of the visible transactions in the queue. */
  readonly numbers: ReadonlyMap<Origin, number>;
  /** The highest number that was ever pushed. */
  readonly lastNumber: number;
  /** @throws {StoreUnavailableError} the queue takes no transactions now */
  checkOpen(): void;
  push(transaction: StagedTransaction): Promise<string>;
  settled(): Promise<string | undefined>;
}

export interface TransactionsOptions {
  readonly state: ReplicaState;
  readonly queue: CommitQueue;
  readonly journal: Journal | undefined;
  readonly clock: HybridClock;
  readonly random: Random;
  readonly origin: Origin;
  /** The highest number of this origin that may be in use. */
  readonly lastNumber: number;
  readonly idempotent: IdempotentRequests;
}

export class Transactions {
  readonly #options: TransactionsOptions;
  /** Transactions that are durable. */
  committed = 0;

  constructor(options: TransactionsOptions) {
    this.#options = options;
  }

  /** @param claim of a request with an idempotency key */
  begin(claim?: Claim): Transaction {
    const { state, clock, origin, random } = this.#options;
    let ids = 0;
    const base = state.stagingViews.open(state.token);
    const view = new PrivateView(base, { origin, number: this.#nextNumber(), time: clock.tick() });
    return new RequestTransaction(
      view,
      state.stagingVersion,
      () => (claim ? repeatableDocumentId(claim.key, claim.fingerprint, ids++) : newDocumentId(random)),
      () => base.close(),
      claim,
    );
  }

  /** P89. Begins a transaction, or returns the results of the one that counts for the key. */
  async beginOnce(key: IdempotencyKey): Promise<Transaction | Committed> {
    const claimed = await this.#options.idempotent.claim(key);
    return 'release' in claimed ? this.begin(claimed) : this.#replay(claimed);
  }

  /**
   * Does everything but the answer in this turn. Not async, so that the transaction does not stay in memory until the
   * answer comes.
   * @returns rejects with a TransactionConflictError, PayloadTooLargeError, StoreUnavailableError or
   * OutcomeUnknownError
   */
  commit(transaction: Transaction, author?: string, check?: CommitCheck): Promise<Committed> {
    const claim = transaction instanceof RequestTransaction ? transaction.claim : undefined;
    const committed = this.#tryCommit(transaction, author, check);
    return claim ? committed.finally(() => claim.release()) : committed;
  }

  #tryCommit(transaction: Transaction, author: string | undefined, check: CommitCheck | undefined): Promise<Committed> {
    try {
      return this.#commit(transaction, author, check);
    } catch (error) {
      return Promise.reject(error);
    } finally {
      transaction.close();
    }
  }

  #commit(transaction: Transaction, principal: string | undefined, check: CommitCheck | undefined): Promise<Committed> {
    const { queue, state, idempotent } = this.#options;
    queue.checkOpen();
    if (!(transaction instanceof RequestTransaction)) throw new Error('only a transaction that was begun is committed');
    transaction.seal();
    const { view, again, results } = this.#finalRun(transaction, check);
    view.checkSizes();
    const operations = view.operations();
    const evictions = view.evictions();
    // Close the view now: an open view keeps former document states in memory.
    transaction.close();
    const { claim } = transaction;
    const idempotency = claim && { key: claim.key, fingerprint: claim.fingerprint, results: recorded(results) };
    // A key is recorded even if nothing was written: a later repetition must not write either.
    const author = idempotent.hasKeys ? principal : undefined;
    const hasEffect = operations.length > 0 || idempotency !== undefined;
    const staged = hasEffect ? this.#stage(view, { operations, idempotency, author }) : undefined;
    const answered = staged ? queue.push(staged) : queue.settled();
    const write = operations.length > 0 && staged ? nameOf(staged) : undefined;
    const done = (token = state.token): Committed => {
      this.committed += 1;
      const counted = staged && idempotent.countedFor(staged);
      if (!counted) return { token, again, write, replay: undefined };
      again?.close();
      return this.#replay(counted);
    };
    if (evictions.length > 0) return this.#evict(answered, evictions, write !== undefined).then(done);
    return answered.then(done);
  }

  /** The answer to a request that was carried out before. */
  #replay(counted: KeyedTransaction): Committed {
    const { token, durableViews } = this.#options.state;
    const replay = { results: counted.results, view: durableViews.open(token) };
    return { token, again: undefined, write: nameOf(counted), replay };
  }

  async #evict(answered: Promise<unknown>, evictions: readonly Eviction[], hasWritten: boolean): Promise<undefined> {
    const { state, journal } = this.#options;
    await answered;
    try {
      await journal?.saveEvictions(evictions, []);
    } catch (error) {
      // The transaction is durable. After any other error the client would send it again.
      throw hasWritten ? new OutcomeUnknownError() : error;
    }
    state.evict(evictions);
  }

  /** Runs the requests for the delta. The caller makes the delta in the same turn. */
  #finalRun(transaction: RequestTransaction, check: CommitCheck | undefined): Run {
    const { state, origin, clock } = this.#options;
    if (transaction.stagingVersion === state.stagingVersion) {
      const { view, results } = transaction;
      check?.(view.changes());
      return { view, results, again: undefined };
    }
    const base = state.stagingViews.open('');
    const view = new PrivateView(base, { origin, number: this.#nextNumber(), time: clock.tick() });
    let results: readonly RequestResult[];
    try {
      const again = transaction.runAgain(view);
      results = again.results;
      check?.(view.changes());
      if (!again.same) return { view, results, again: new RecordedTransaction(view, results, () => base.close()) };
    } catch (error) {
      base.close();
      if (!(error instanceof TidelineError)) throw error;
      throw new TransactionConflictError(
        `what this operation read has changed meanwhile (${error.message}): send it again`,
        { cause: error },
      );
    }
    base.close();
    return { view, results, again: undefined };
  }

  #stage(view: PrivateView, written: Pick<Delta, 'operations' | 'idempotency' | 'author'>): StagedTransaction {
    const { state, queue, origin } = this.#options;
    const { head, origins } = state.prefix;
    const numberBefore = queue.numbers.get(origin) ?? origins.get(origin) ?? 0;
    const context = { log: head.log, position: head.position, numberBefore, others: othersOf(origin, queue.numbers) };
    const { number, time } = view;
    const delta: Delta = { origin, number, context, time, ...written };
    const bytes = encodeDelta(delta);
    if (bytes.length > limits.transactionBytes)
      throw new PayloadTooLargeError('what this operation writes', bytes.length, limits.transactionBytes);
    const staged: StagedTransaction = { origin, number, numberBefore, bytes, context: head, delta };
    state.stage(staged);
    return staged;
  }

  #nextNumber(): number {
    const { state, queue, origin, lastNumber } = this.#options;
    return Math.max(lastNumber, queue.lastNumber, state.prefix.origins.get(origin) ?? 0) + 1;
  }
}

const nameOf = ({ origin, number }: { readonly origin: Origin; readonly number: number }): string =>
  `${origin}:${number}`;

/** Almost always, no other origin has transactions in the queue. */
function othersOf(origin: Origin, numbers: ReadonlyMap<Origin, number>): Context['others'] {
  const isAlone = numbers.size === 0 || (numbers.size === 1 && numbers.has(origin));
  return isAlone ? noOthers : new Map([...numbers].filter(([other]) => other !== origin));
}
