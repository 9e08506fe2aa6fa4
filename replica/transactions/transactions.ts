/**
 * Begins and commits transactions. If staging has changed since the beginning, commit runs the requests once more. It
 * makes the delta of that version, and then awaits the answer. A large transaction takes several turns for that.
 */

import { OutcomeUnknownError, PayloadTooLargeError, TransactionConflictError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';
import { encodeDelta } from '../codec/delta-codec.ts';
import type { KeyedTransaction } from '../codec/idempotency-codec.ts';
import type { CounterGuard } from '../counter-guard.ts';
import type { HybridClock } from '../crdt/clock.ts';
import { type Context, noOthers, type Origin } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import { pause, type Timers } from '../environment/timers.ts';
import { atOnce, type Steps, type Turns } from '../environment/turns.ts';
import type { StagingObserver } from '../environment/write-observer.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { newDocumentId, repeatableDocumentId } from '../log/ids.ts';
import type { Eviction, Journal } from '../log/journal.ts';
import { nameOf } from '../names/event-id.ts';
import { UnbuiltIndexError } from '../query/indexes/unbuilt-index.ts';
import type { Committed, IdempotencyKey } from '../replica.ts';
import type { ReplicaState } from '../state/state.ts';
import type { OpenView } from '../state/views.ts';
import type { CommitCheck, EarlierWrite, Transaction } from '../transaction.ts';
import { ClientSight } from './client-sight.ts';
import type { Attempt, Commit, Prepared, Ran, Sent } from './commit.ts';
import { CommitLine } from './commit-line.ts';
import type { CommitQueue } from './commit-queue.ts';
import { GuardedCommit } from './guarded-commit.ts';
import type { Claim, IdempotentRequests } from './idempotent-requests.ts';
import { LoggedState } from './logged-state.ts';
import { PrivateView } from './private-view.ts';
import { recorded } from './recorded-results.ts';
import { firstRunOf, RequestTransaction, runAgain } from './requests.ts';
import type { SiteOrder } from './site-order.ts';
import { type WritingSite, writesOf } from './site-writes.ts';

/** Between two attempts of a commit that waits for an index, or whose runs are outdated again and again. */
const pollMilliseconds = 50;

export interface TransactionsOptions extends WritingSite {
  readonly state: ReplicaState;
  readonly queue: CommitQueue;
  readonly journal: Journal | undefined;
  readonly clock: HybridClock;
  readonly random: Random;
  readonly origin: Origin;
  /** The highest number of this origin that may be in use. */
  readonly lastNumber: number;
  readonly idempotent: IdempotentRequests;
  readonly order: SiteOrder;
  readonly timers: Timers;
  readonly turns: Turns;
  /** The most documents that a commit checks and encodes without a pause. */
  readonly appliedDocuments: number;
  readonly newCounterGuard?: (() => CounterGuard) | undefined;
}

export class Transactions {
  readonly #options: TransactionsOptions;
  readonly #line: CommitLine;
  readonly #logged: LoggedState;
  /** Transactions that are durable. */
  committed = 0;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#line = new CommitLine(options.turns);
    this.#logged = new LoggedState(options.state);
  }

  /** @param claim of a request with an idempotency key */
  begin(earlier?: EarlierWrite, claim?: Claim): Transaction {
    const { state, origin, random } = this.#options;
    let ids = 0;
    const base = state.staging.views.open(state.token);
    return new RequestTransaction(
      this.#viewOf(base, origin, false, earlier),
      this.#version,
      () => (claim ? repeatableDocumentId(claim.key, claim.fingerprint, ids++) : newDocumentId(random)),
      () => base.close(),
      claim,
      earlier,
    );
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
    const conditions = transaction.view.conditions();
    const guard = this.#guardOf(transaction);
    const commit = { transaction, principal, check, subject, observer, guard, conditions, hasRun: false };
    const committed = this.#line.run(this.#commit(commit));
    return claim ? committed.finally(() => claim.release()) : committed;
  }

  /** @see Replica.rehearse */
  *rehearse(transaction: Transaction, check?: CommitCheck): Steps<void> {
    invariant(transaction instanceof RequestTransaction, 'only a transaction that was begun is rehearsed');
    const { state, queue, order } = this.#options;
    const { view, results } = transaction;
    transaction.seal();
    queue.checkOpen();
    yield* view.end();
    yield* this.#guardOf(transaction)?.judge(view) ?? [];
    yield* view.judged(check);
    if (view.isConditional) order.checkAttached();
    const ran = { view, results, origin: view.origin, context: this.#contextOf(view.origin), head: state.prefix.head };
    yield* this.#staged({ transaction, conditions: view.conditions() }, ran);
  }

  *#commit(commit: Commit): Steps<Promise<Committed>> {
    const { transaction, guard } = commit;
    let attempt: Attempt;
    try {
      if (guard && !commit.hasRun) commit.conditions = yield* this.#paced(transaction.view, guard.announce());
      for (let left = transactionLimits.runsInLine; attempt === undefined && left > 0; left--)
        attempt = yield* this.#tryToPrepare(commit);
      // Other commits get their turn, and this one goes on only until its time is up.
      attempt ??= pause(this.#options.timers, pollMilliseconds);
    } catch (error) {
      transaction.close();
      // The same request may have counted at another replica meanwhile, and be the reason why this run failed.
      const counted = transaction.claim && this.#options.idempotent.counted(transaction.claim);
      if (!counted) throw error;
      return Promise.resolve(this.#replay(counted));
    }
    if (attempt instanceof Promise) return this.#commitAfter(attempt, commit);
    if ('run' in attempt) return this.#commitAfter(attempt.run(this.#options.timers), commit).finally(attempt.end);
    if (attempt.staged) commit.observer?.(attempt.staged.delta);
    if (attempt.staged?.delta.conditions) return this.#decide(attempt, attempt.staged, commit);
    // Close the view before the transaction is staged: an open view keeps former document states in memory.
    transaction.close();
    const { queue, state } = this.#options;
    const { staged } = attempt;
    if (staged) state.staging.add(staged);
    return this.#answer(attempt, staged ? queue.push(staged) : queue.settled());
  }

  /** Begins the commit again. @throws {TransactionConflictError} it has tried for too long */
  async #commitAfter(waited: Promise<void> | undefined, commit: Commit): Promise<Committed> {
    const { timers } = this.#options;
    commit.since ??= timers.now();
    await waited?.catch((error: unknown) => {
      commit.transaction.close();
      throw error;
    });
    if (timers.now() - commit.since <= transactionLimits.contentionMilliseconds)
      return this.#line.run(this.#commit(commit));
    commit.transaction.close();
    if (commit.unbuilt) throw commit.unbuilt;
    throw new TransactionConflictError('too many other writes compete for the same documents: send it again');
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
      // Those that were built on it are void, too, and must be gone first.
      return await this.#commitAfter(order.waitForDecisions(), commit);
    } catch (error) {
      again?.close();
      throw error;
    } finally {
      commit.transaction.close();
    }
  }

  /**
   * What the log brings meanwhile is concurrent with the transaction, as if it had come just after the commit.
   * @returns undefined if something that the transaction saw was taken back or decided meanwhile
   */
  *#tryToPrepare(commit: Commit): Steps<Attempt> {
    const { state, queue, order } = this.#options;
    queue.checkOpen();
    const waited = (commit.conditions && order.waitToStage(commit.conditions)) ?? this.#waitForIndex(commit);
    if (waited) return waited;
    const [{ prefix }, { withdrawnCount }, number] = [state, queue, this.#nextNumber()];
    const { version } = state.undecided;
    const steps: Steps<Attempt> = this.#prepare(commit);
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        yield;
        queue.checkOpen();
        if (state.prefix !== prefix || queue.withdrawnCount !== withdrawnCount || this.#nextNumber() !== number)
          return undefined;
        if (state.undecided.version !== version) return undefined;
      }
    } finally {
      steps.return(undefined);
    }
  }

  /** Waits for an index that the last run needed. Undefined if it lacked none. */
  #waitForIndex(commit: Commit): Promise<void> | undefined {
    const { state, timers } = this.#options;
    const index = commit.unbuilt?.index;
    if (index && this.#logged.hurry(index)) {
      // This starts the build at once. The commit has its own time limit, and cannot scan after that of the readers.
      void state.durable.lateIndexes?.builds.hurry(index);
      return pause(timers, pollMilliseconds);
    }
    commit.unbuilt = undefined;
    return undefined;
  }

  /** Makes the delta over staging as it is in the first step. */
  *#prepare(commit: Commit): Steps<Attempt> {
    const { state, order } = this.#options;
    const { transaction } = commit;
    const { head } = state.prefix;
    const { view: first, earlier } = transaction;
    const isCurrent = !commit.hasRun && !first.hasMissed && transaction.stagingVersion === this.#version;
    commit.hasRun = true;
    const base = isCurrent ? undefined : state.staging.views.open('');
    const view = base ? this.#viewOf(base, this.#originFor(commit.conditions !== undefined), true, earlier) : first;
    if (base) commit.guard?.buildOnDecrements(view, base, commit.conditions);
    let context = this.#contextOf(view.origin);
    let prepared: Prepared | undefined;
    try {
      const { results, again } = base ? yield* runAgain(transaction, view, base) : firstRunOf(transaction);
      if (view.hasEnds) yield* view.end();
      if (commit.guard) yield* this.#paced(view, commit.guard.judge(view));
      commit.conditions = view.conditions();
      const origin = this.#originFor(view.isConditional);
      if (origin !== view.origin) {
        if (view.isBoundToOrigin || state.prefix.head !== head) return undefined;
        context = this.#contextOf(origin);
      }
      const judging = view.judged(commit.check);
      if (this.#isLarge(view)) yield* judging;
      else atOnce(judging);
      const staged = yield* this.#staged(commit, { view, results, origin, context, head });
      // A run that missed an undecided write, or saw one and wrote nothing, has no condition that the log could test.
      // It waits, and runs again.
      const isInDoubt = view.hasMissed || (view.hasBuiltOn && staged === undefined);
      const waited =
        (commit.conditions && order.waitToStage(commit.conditions)) ??
        (isInDoubt ? order.waitForDecisions() : undefined);
      if (waited || view.errand) return waited ?? view.errand;
      prepared = { view, again, staged };
      return prepared;
    } catch (error) {
      if (error instanceof UnbuiltIndexError && this.#logged.willHave(error.index)) {
        commit.unbuilt = error;
        commit.conditions = view.conditions();
        return undefined;
      }
      const waited = view.hasMissed || view.hasBuiltOn ? order.waitForDecisions() : undefined;
      if (waited) return waited;
      if (view.hasBuiltOn) order.checkAttached();
      throw error;
    } finally {
      if (prepared?.again === undefined) base?.close();
    }
  }

  /** @returns undefined if the transaction has no effect @throws {PayloadTooLargeError} */
  *#staged(commit: Sent, { view, results, origin, context, head }: Ran): Steps<StagedTransaction | undefined> {
    const { transaction, principal: author, subject, conditions } = commit;
    const { claim } = transaction;
    const idempotency = claim && { key: claim.key, fingerprint: claim.fingerprint, results: recorded(results) };
    const writing = writesOf(this.#options, view, transaction.earlier, idempotency);
    const { operations, observed } = this.#isLarge(view) ? yield* writing : atOnce(writing);
    // A key is recorded even if nothing was written: a later repetition must not write either.
    if (operations.length === 0 && idempotency === undefined) return undefined;
    const { number, time, earlier } = view;
    const delta = {
      origin,
      number,
      context,
      time,
      operations,
      idempotency,
      author,
      subject,
      conditions,
      earlier,
      observed,
      undoes: view.undoes,
      asAdmin: subject === undefined ? undefined : view.asAdmin,
    };
    const bytes = this.#isLarge(view) ? yield* encodeDelta(delta) : atOnce(encodeDelta(delta));
    if (bytes.length > transactionLimits.transactionBytes)
      throw new PayloadTooLargeError('what this operation writes', bytes.length, transactionLimits.transactionBytes);
    return { origin, number, numberBefore: context.numberBefore, bytes, context: head, delta };
  }

  /** Rises whenever a run may find something else. */
  get #version(): number {
    const { staging, undecided } = this.#options.state;
    return staging.version + undecided.version;
  }

  #originFor(isConditional: boolean): Origin {
    return isConditional ? this.#options.order.origin : this.#options.origin;
  }

  /** @param mayBuildOn false for a first run: the caller would see what it throws, before anything is decided */
  #viewOf(base: OpenView, origin: Origin, mayBuildOn: boolean, earlier: EarlierWrite | undefined): PrivateView {
    const { state, clock, standing, ownersOf } = this.#options;
    const { undecided } = state;
    const beside = undecided.isEmpty ? undefined : { undecided, mayBuildOn };
    const sight = earlier && new ClientSight(earlier, state.prefix, standing, state.staging.pending, ownersOf);
    const name = { origin, number: this.#nextNumber(), time: clock.tick() };
    return new PrivateView(base, name, beside, this.#logged, sight);
  }

  #contextOf(origin: Origin): Context {
    const { state, queue, order } = this.#options;
    const { head, origins } = state.prefix;
    const { numbers } = queue;
    const numberBefore = numbers.get(origin) ?? origins.get(origin) ?? 0;
    let others: Map<Origin, number> | undefined;
    // Almost always, no other origin has transactions in the queue.
    if (numbers.size > (numbers.has(origin) ? 1 : 0))
      others = new Map([...numbers].filter(([other]) => other !== origin && !order.isOrigin(other)));
    return { log: head.log, position: head.position, numberBefore, others: others ?? noOthers };
  }

  /** A small transaction never pauses, however busy the replica is: all other commits would wait for it. */
  #isLarge(view: PrivateView): boolean {
    return view.documentCount > this.#options.appliedDocuments;
  }

  *#paced<Result>(view: PrivateView, steps: Steps<Result>): Steps<Result> {
    return this.#isLarge(view) ? yield* steps : atOnce(steps);
  }

  #guardOf(transaction: RequestTransaction): GuardedCommit | undefined {
    const { newCounterGuard, state } = this.#options;
    return newCounterGuard && new GuardedCommit(newCounterGuard(), transaction, state, this.#logged);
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

  #nextNumber(): number {
    const { state, queue, origin, lastNumber } = this.#options;
    return Math.max(lastNumber, queue.lastNumber, state.prefix.origins.get(origin) ?? 0) + 1;
  }
}
