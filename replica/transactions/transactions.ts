/**
 * Begins and commits transactions. If staging has changed since the beginning, commit runs the requests once more. It
 * makes the delta of that version, and then awaits the answer. A large transaction takes several turns for that (P97).
 */
import {
  OutcomeUnknownError,
  PayloadTooLargeError,
  StoreUnavailableError,
  TidelineError,
  TransactionConflictError,
} from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { limits } from '../../common/limits.ts';
import { encodeDelta } from '../codec/delta-codec.ts';
import type { KeyedTransaction } from '../codec/idempotency-codec.ts';
import type { HybridClock } from '../crdt/clock.ts';
import type { Delta } from '../crdt/delta.ts';
import { type Context, noOthers, type Origin } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import { atOnce, done, type Steps, type Turns } from '../environment/turns.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { newDocumentId, repeatableDocumentId } from '../log/ids.ts';
import type { Eviction, Journal } from '../log/journal.ts';
import { RecordedTransaction } from '../recorded-transaction.ts';
import type { Committed, IdempotencyKey } from '../replica.ts';
import type { ReplicaState } from '../state/state.ts';
import type { OpenView } from '../state/views.ts';
import type { CommitCheck, RequestResult, Transaction } from '../transaction.ts';
import { CommitLine } from './commit-line.ts';
import type { Claim, IdempotentRequests } from './idempotent-requests.ts';
import { PrivateView } from './private-view.ts';
import { recorded } from './recorded-results.ts';
import { RequestTransaction } from './requests.ts';

interface Run {
  readonly view: PrivateView;
  readonly results: readonly RequestResult[];
  /** Undefined if the results are those of the first run. */
  readonly again: Transaction | undefined;
}

/** A transaction that is ready to be staged. */
interface Prepared extends Omit<Run, 'results'> {
  /** Undefined if it has no effect. */
  readonly staged: StagedTransaction | undefined;
}

/** The arguments of a commit. */
interface Commit {
  readonly transaction: RequestTransaction;
  readonly principal: string | undefined;
  readonly check: CommitCheck | undefined;
}

/** Takes committed transactions. The outbox implements it. */
export interface CommitQueue {
  /** The last number by origin of the visible transactions in the queue. */
  readonly numbers: ReadonlyMap<Origin, number>;
  /** The highest number that was ever pushed. */
  readonly lastNumber: number;
  /** The number of transactions that it took, and that will never be in the log. */
  readonly withdrawnCount: number;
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
  readonly turns: Turns;
  /** The most documents that a commit checks and encodes without a pause. */
  readonly appliedDocuments: number;
}

export class Transactions {
  readonly #options: TransactionsOptions;
  readonly #line: CommitLine;
  /** Transactions that are durable. */
  committed = 0;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#line = new CommitLine(options.turns);
  }

  /** @param claim of a request with an idempotency key */
  begin(claim?: Claim): Transaction {
    const { state, clock, origin, random } = this.#options;
    let ids = 0;
    const base = state.staging.views.open(state.token);
    const view = new PrivateView(base, { origin, number: this.#nextNumber(), time: clock.tick() });
    return new RequestTransaction(
      view,
      state.staging.version,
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
   * Does everything but the answer in this turn, unless this transaction or an earlier one is large. Not async, so that
   * the transaction does not stay in memory until the answer comes.
   * @returns rejects with a TransactionConflictError, PayloadTooLargeError, StoreUnavailableError or
   * OutcomeUnknownError
   */
  commit(transaction: Transaction, principal?: string, check?: CommitCheck): Promise<Committed> {
    if (!(transaction instanceof RequestTransaction)) {
      transaction.close();
      return Promise.reject(new Error('only a transaction that was begun is committed'));
    }
    const { claim } = transaction;
    transaction.seal();
    const committed = this.#line.run(this.#commit({ transaction, principal, check }));
    return claim ? committed.finally(() => claim.release()) : committed;
  }

  *#commit(commit: Commit): Steps<Promise<Committed>> {
    let prepared: Prepared | undefined;
    try {
      while (prepared === undefined) prepared = yield* this.#tryToPrepare(commit);
    } finally {
      // Close the view before the transaction is staged: an open view keeps former document states in memory.
      commit.transaction.close();
    }
    return this.#handOn(prepared);
  }

  /**
   * P97. What the log brings meanwhile is concurrent with the transaction, as if it had come just after the commit.
   * @returns undefined if something that the transaction saw was taken back meanwhile
   */
  *#tryToPrepare(commit: Commit): Steps<Prepared | undefined> {
    const { state, queue } = this.#options;
    queue.checkOpen();
    const [{ prefix }, { withdrawnCount }, number] = [state, queue, this.#nextNumber()];
    const steps: Steps<Prepared | undefined> = this.#prepare(commit);
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        yield;
        queue.checkOpen();
        if (state.prefix !== prefix || queue.withdrawnCount !== withdrawnCount || this.#nextNumber() !== number)
          return undefined;
      }
    } finally {
      steps.return(undefined);
    }
  }

  /** Makes the delta over staging as it is in the first step. */
  *#prepare({ transaction, principal, check }: Commit): Steps<Prepared> {
    const { state, queue, origin, idempotent } = this.#options;
    const { head, origins } = state.prefix;
    const numberBefore = queue.numbers.get(origin) ?? origins.get(origin) ?? 0;
    const context = { log: head.log, position: head.position, numberBefore, others: othersOf(origin, queue.numbers) };
    const base = transaction.stagingVersion === state.staging.version ? undefined : state.staging.views.open('');
    let prepared: Prepared | undefined;
    try {
      const { view, results, again } = base ? yield* this.#runAgain(transaction, base) : firstRunOf(transaction);
      yield* this.#paced(view, view.judged(check));
      const operations = yield* this.#paced(view, view.checkedOperations());
      const { claim } = transaction;
      const idempotency = claim && { key: claim.key, fingerprint: claim.fingerprint, results: recorded(results) };
      const author = idempotent.hasKeys ? principal : undefined;
      const { number, time } = view;
      const delta: Delta = { origin, number, context, time, operations, idempotency, author };
      // A key is recorded even if nothing was written: a later repetition must not write either.
      const hasEffect = operations.length > 0 || idempotency !== undefined;
      const bytes = hasEffect ? yield* this.#paced(view, encodeDelta(delta)) : undefined;
      if (bytes && bytes.length > limits.transactionBytes)
        throw new PayloadTooLargeError('what this operation writes', bytes.length, limits.transactionBytes);
      prepared = { view, again, staged: bytes && { origin, number, numberBefore, bytes, context: head, delta } };
      return prepared;
    } finally {
      if (prepared?.again === undefined) base?.close();
    }
  }

  /** @param base a view of staging @throws {TransactionConflictError} */
  *#runAgain(transaction: RequestTransaction, base: OpenView): Steps<Run> {
    const { origin, clock } = this.#options;
    const view = new PrivateView(base, { origin, number: this.#nextNumber(), time: clock.tick() });
    try {
      const { results, same } = yield* transaction.runAgain(view);
      const again = same ? undefined : new RecordedTransaction(view, inOrder(results), () => base.close());
      return { view, results, again };
    } catch (error) {
      if (!(error instanceof TidelineError) || error instanceof StoreUnavailableError) throw error;
      throw new TransactionConflictError(
        `what this operation read has changed meanwhile (${error.message}): send it again`,
        { cause: error },
      );
    }
  }

  /** A small transaction never pauses, however busy the replica is: all other commits would wait for it. */
  #paced<Result>(view: PrivateView, steps: Steps<Result>): Steps<Result> {
    return view.documentCount > this.#options.appliedDocuments ? steps : done(atOnce(steps));
  }

  /** Stages a transaction, and awaits its answer. */
  #handOn({ view, again, staged }: Prepared): Promise<Committed> {
    const { queue, state, idempotent } = this.#options;
    const evictions = view.evictions();
    if (staged) state.staging.add(staged);
    const answered = staged ? queue.push(staged) : queue.settled();
    const write = staged && staged.delta.operations.length > 0 ? nameOf(staged) : undefined;
    const committed = (token = state.token): Committed => {
      this.committed += 1;
      const counted = staged && idempotent.countedFor(staged);
      if (!counted) return { token, again, write, replay: undefined };
      again?.close();
      return this.#replay(counted);
    };
    if (evictions.length > 0) return this.#evict(answered, evictions, write !== undefined).then(committed);
    return answered.then(committed);
  }

  /** The answer to a request that was carried out before. */
  #replay(counted: KeyedTransaction): Committed {
    const { token, durableViews } = this.#options.state;
    const replay = { results: counted.results, view: durableViews.open(token) };
    return { token, again: undefined, write: nameOf(counted), replay };
  }

  async #evict(answered: Promise<unknown>, evictions: readonly Eviction[], hasWritten: boolean): Promise<undefined> {
    const { state, journal, turns } = this.#options;
    await answered;
    try {
      await journal?.saveEvictions(evictions, []);
    } catch (error) {
      // The transaction is durable. After any other error the client would send it again.
      throw hasWritten ? new OutcomeUnknownError() : error;
    }
    await turns.inBackground(state.evict(evictions));
  }

  #nextNumber(): number {
    const { state, queue, origin, lastNumber } = this.#options;
    return Math.max(lastNumber, queue.lastNumber, state.prefix.origins.get(origin) ?? 0) + 1;
  }
}

const firstRunOf = ({ view, results }: RequestTransaction): Run => ({ view, results, again: undefined });

function inOrder(results: readonly RequestResult[]): () => RequestResult {
  let given = 0;
  return () => {
    const result = results[given++];
    invariant(result !== undefined, 'an operation that is executed again makes the same requests');
    return result;
  };
}

const nameOf = ({ origin, number }: { readonly origin: Origin; readonly number: number }): string =>
  `${origin}:${number}`;

/** Almost always, no other origin has transactions in the queue. */
function othersOf(origin: Origin, numbers: ReadonlyMap<Origin, number>): Context['others'] {
  const isAlone = numbers.size === 0 || (numbers.size === 1 && numbers.has(origin));
  return isAlone ? noOthers : new Map([...numbers].filter(([other]) => other !== origin));
}
