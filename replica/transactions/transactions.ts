/**
 * Begins and commits transactions. A commit makes attempts until one gives a delta, waits between them for what each
 * has named, and then awaits the log's answer. A conditional transaction that the log voids begins again.
 */

import { OutcomeUnknownError, StoreUnavailableError, TransactionConflictError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';
import type { KeyedTransaction } from '../codec/idempotency-codec.ts';
import type { Random } from '../environment/random.ts';
import { pause, type Timers } from '../environment/timers.ts';
import type { Steps, Turns } from '../environment/turns.ts';
import type { StagingObserver } from '../environment/write-observer.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { newDocumentId, repeatableDocumentId } from '../log/ids.ts';
import type { Eviction, Journal } from '../log/journal.ts';
import { nameOf } from '../names/event-id.ts';
import type { Committed, IdempotencyKey } from '../replica.ts';
import type { CommitCheck, EarlierWrite, Transaction } from '../transaction.ts';
import { Attempts, type AttemptsOptions } from './attempts.ts';
import { type Attempt, type Commit, outdated, type Prepared, type Wait } from './commit.ts';
import { CommitLine } from './commit-line.ts';
import type { Claim, IdempotentRequests } from './idempotent-requests.ts';
import { RequestTransaction } from './requests.ts';

/** Between two attempts of a commit that gets no signal when its wait is over. */
const pollMilliseconds = 50;

export interface TransactionsOptions extends AttemptsOptions {
  readonly journal: Journal | undefined;
  readonly random: Random;
  readonly idempotent: IdempotentRequests;
  readonly timers: Timers;
  readonly turns: Turns;
}

export class Transactions {
  readonly #options: TransactionsOptions;
  readonly #line: CommitLine;
  readonly #attempts: Attempts;
  readonly #deciding = new Set<Promise<Committed>>();
  /** Transactions that are durable. */
  committed = 0;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#line = new CommitLine(options.turns);
    this.#attempts = new Attempts(options);
  }

  /** @param claim of a request with an idempotency key */
  begin(earlier?: EarlierWrite, claim?: Claim): Transaction {
    const { random } = this.#options;
    let ids = 0;
    return new RequestTransaction({
      open: (former) => this.#attempts.openFirstRun(earlier, former),
      makeId: () => (claim ? repeatableDocumentId(claim.key, claim.fingerprint, ids++) : newDocumentId(random)),
      claim,
      earlier,
    });
  }

  /** Begins a transaction, or returns the results of the one that has taken effect for the idempotency key. */
  async beginOnce(key: IdempotencyKey, earlier?: EarlierWrite): Promise<Transaction | Committed> {
    const claimed = await this.#options.idempotent.claim(key);
    return 'release' in claimed ? this.begin(earlier, claimed) : this.#replay(claimed);
  }

  /**
   * Does everything but the answer in this turn, unless this transaction or an earlier one is large. Not async, so that
   * the transaction does not stay in memory until the answer comes.
   * @returns rejects with a TransactionConflictError, PayloadTooLargeError, StoreUnavailableError or
   * OutcomeUnknownError
   */
  commit(
    transaction: Transaction,
    principal?: string,
    check?: CommitCheck,
    subject?: string,
    observer?: StagingObserver,
  ): Promise<Committed> {
    if (!(transaction instanceof RequestTransaction)) {
      transaction.close();
      return Promise.reject(new Error('only a transaction that was begun is committed'));
    }
    const { claim } = transaction;
    transaction.seal();
    const commit: Commit = {
      transaction,
      principal,
      check,
      subject,
      observer,
      guard: this.#attempts.guardOf(transaction),
      conditions: undefined,
      hasRun: false,
      hasReads: transaction.view.hasReads,
      isChecked: transaction.view.isChecked,
      wasVoid: false,
    };
    const committed = this.#line.run(this.#commit(commit));
    return claim ? committed.finally(() => claim.release()) : committed;
  }

  /** @see Replica.rehearse */
  rehearse(transaction: Transaction, check?: CommitCheck): Steps<void> {
    invariant(transaction instanceof RequestTransaction, 'only a transaction that was begun is rehearsed');
    transaction.seal();
    return this.#attempts.rehearse(transaction, check);
  }

  /** @see Replica.decided */
  async decided(): Promise<void> {
    await Promise.allSettled(this.#deciding);
  }

  *#commit(commit: Commit): Steps<Promise<Committed>> {
    const { transaction } = commit;
    let attempt: Attempt = outdated;
    try {
      for (let left = transactionLimits.runsInLine; attempt.kind === 'outdated' && left > 0; left--)
        attempt = yield* this.#attempts.make(commit);
    } catch (error) {
      transaction.close();
      // The same request may have counted at another replica meanwhile, and be the reason why this run failed.
      const counted = transaction.claim && this.#options.idempotent.counted(transaction.claim);
      if (!counted) throw error;
      return Promise.resolve(this.#replay(counted));
    }
    if (attempt.kind === 'prepared') return this.#send(attempt, commit);
    return this.#commitAfter(attempt.kind === 'outdated' ? { kind: 'quiet' } : attempt, commit);
  }

  #send(prepared: Prepared, commit: Commit): Promise<Committed> {
    const { queue, state } = this.#options;
    const { staged } = prepared;
    if (staged) commit.observer?.(staged.delta);
    if (staged?.delta.conditions) return this.#tracked(this.#decide(prepared, staged, commit));
    // Close the view before the transaction is staged: an open view keeps former document states in memory.
    commit.transaction.close();
    if (staged) state.staging.add(staged);
    return this.#answer(prepared, staged ? queue.push(staged) : queue.settled());
  }

  #tracked(deciding: Promise<Committed>): Promise<Committed> {
    const forget = () => this.#deciding.delete(deciding);
    this.#deciding.add(deciding);
    deciding.then(forget, forget);
    return deciding;
  }

  /** Begins the commit again. @throws {TransactionConflictError} it has tried for too long */
  async #commitAfter(wait: Wait, commit: Commit): Promise<Committed> {
    const { timers } = this.#options;
    commit.since ??= timers.now();
    try {
      await this.#endOf(wait);
      if (timers.now() - commit.since > transactionLimits.contentionMilliseconds) throw errorAfter(wait);
      return await this.#line.run(this.#commit(commit));
    } catch (error) {
      commit.transaction.close();
      throw error;
    } finally {
      if (wait.kind === 'errand') wait.errand.end();
    }
  }

  #endOf(wait: Wait): Promise<void> | undefined {
    const { timers } = this.#options;
    if (wait.kind === 'errand') return wait.errand.run(timers);
    return 'until' in wait ? wait.until : pause(timers, pollMilliseconds);
  }

  /** C2. Sends a conditional transaction to the log, and runs it again if it is void there. */
  async #decide(prepared: Prepared, staged: StagedTransaction, commit: Commit): Promise<Committed> {
    const { queue, state, order, idempotent } = this.#options;
    const { view, again } = prepared;
    try {
      state.undecided.add(staged, (collection, id) => view.formerOf(collection, id));
      const token = await order.decision(staged.number, queue.push(staged));
      if (token !== undefined || idempotent.countedFor(staged)) return this.#answer(prepared, Promise.resolve(token));
      again?.close();
      commit.wasVoid = true;
      // Those that were built on it are void, too, and must be gone first.
      return await this.#commitAfter({ kind: 'decisions', until: order.waitForDecisions() }, commit);
    } catch (error) {
      again?.close();
      throw error;
    } finally {
      commit.transaction.close();
    }
  }

  /** @param answered settles once the transaction is durable, with its token */
  #answer({ view, again, staged }: Prepared, answered: Promise<string | undefined>): Promise<Committed> {
    const { state, idempotent } = this.#options;
    const evictions = view.evictions();
    const write = staged && staged.delta.operations.length > 0 ? nameOf(staged) : undefined;
    const committed = (token = state.token): Committed => {
      this.committed += 1;
      const counted = staged && idempotent.countedFor(staged);
      if (!counted) return { token, again, write, replay: undefined, made: staged?.delta };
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
    return { token, again: undefined, write: nameOf(counted), replay, made: { ...counted, idempotency: counted } };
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
}

/** Why a commit has given up. */
function errorAfter(wait: Wait): Error {
  if (wait.kind === 'index') return wait.error;
  if (wait.kind === 'format') return new StoreUnavailableError('the site has not got the format for checks yet');
  return new TransactionConflictError('too many other writes compete for the same documents: send it again');
}
