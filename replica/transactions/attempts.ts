/**
 * One attempt of a commit. If staging has changed since the transaction began, it runs the requests once more. It then
 * makes the delta of that version, or says what the commit must wait for. A large transaction takes several turns.
 */
import { PayloadTooLargeError } from '../../common/errors.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';
import { encodeDelta } from '../codec/delta-codec.ts';
import type { CounterGuard } from '../counter-guard.ts';
import type { HybridClock } from '../crdt/clock.ts';
import { isCounterCondition } from '../crdt/counter-conditions.ts';
import type { Condition } from '../crdt/delta.ts';
import { type Context, type Head, noOthers, type Origin } from '../crdt/version.ts';
import { atOnce, type Steps } from '../environment/turns.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { checksFormat } from '../log/formats.ts';
import { UnbuiltIndexError } from '../query/indexes/unbuilt-index.ts';
import type { OpenView } from '../state/views.ts';
import type { SiteFormat } from '../sync/site-format.ts';
import type { CommitCheck, EarlierWrite } from '../transaction.ts';
import { conditionsOfChecks } from './check-conditions.ts';
import { ClientSight } from './client-sight.ts';
import { type Attempt, type Commit, outdated, type Ran, type Sent, type Wait } from './commit.ts';
import type { CommitQueue } from './commit-queue.ts';
import { GuardedCommit } from './guarded-commit.ts';
import { LoggedState } from './logged-state.ts';
import { PrivateView, type RunOptions } from './private-view.ts';
import { recorded } from './recorded-results.ts';
import { type FirstRun, firstRunOf, type RequestTransaction, runAgain } from './requests.ts';
import type { Beside } from './run-basis.ts';
import type { SiteOrder } from './site-order.ts';
import { type WritingSite, writesOf } from './site-writes.ts';

export interface AttemptsOptions extends WritingSite {
  readonly queue: CommitQueue;
  readonly clock: HybridClock;
  readonly origin: Origin;
  /** The highest number of this origin that may be in use. */
  readonly lastNumber: number;
  readonly order: SiteOrder;
  readonly format: Pick<SiteFormat, 'ask'>;
  /** The most documents that a commit checks and encodes without a pause. */
  readonly appliedDocuments: number;
  readonly newCounterGuard?: (() => CounterGuard) | undefined;
}

interface RunSetting extends Pick<RunOptions, 'wasChecked' | 'firstTime'> {
  readonly origin: Origin;
  readonly earlier: EarlierWrite | undefined;
  readonly buildsOn: Beside['buildsOn'];
}

export class Attempts {
  readonly #options: AttemptsOptions;
  readonly #logged: LoggedState;

  constructor(options: AttemptsOptions) {
    this.#options = options;
    this.#logged = new LoggedState(options.state);
  }

  /**
   * A first run sees no undecided write, as its caller would get what it throws before anything is decided. A refreshed
   * one does, and its caller has the failure confirmed.
   * @param former the view that `Transaction.refresh` replaces
   */
  openFirstRun(earlier: EarlierWrite | undefined, former: PrivateView | undefined): FirstRun {
    const { state, origin, order } = this.#options;
    const base = state.staging.views.open(state.token);
    const buildsOn = former && !order.isCutOff ? 'all' : 'none';
    const view = this.#viewOf(base, { origin, earlier, buildsOn, wasChecked: former?.isChecked ?? false });
    const version = this.#version;
    return {
      view,
      isCurrent: () => version === this.#version,
      isFailureInDoubt: () => {
        if (view.hasReads) order.checkAttached();
        return view.basis.hasBuiltOn;
      },
      close: () => base.close(),
    };
  }

  guardOf(transaction: RequestTransaction): GuardedCommit | undefined {
    const { newCounterGuard, state } = this.#options;
    return newCounterGuard && new GuardedCommit(newCounterGuard(), transaction, state, this.#logged);
  }

  /** Judges the first run, and commits nothing. */
  *rehearse(transaction: RequestTransaction, check: CommitCheck | undefined): Steps<void> {
    const { state, queue, order } = this.#options;
    const { view, results } = transaction;
    queue.checkOpen();
    yield* view.end();
    yield* this.guardOf(transaction)?.judge(view) ?? [];
    yield* view.judged(check);
    if (view.basis.isConditional || view.hasReads) order.checkAttached();
    const ran = { view, results, origin: view.origin, context: this.#contextOf(view.origin), head: state.prefix.head };
    yield* this.#staged({ transaction, conditions: view.basis.conditions() }, ran);
  }

  /** What the log brings meanwhile is concurrent with the transaction, as if it had come just after the commit. */
  *make(commit: Commit): Steps<Attempt> {
    const { state, queue } = this.#options;
    if (!commit.hasRun) yield* this.#announce(commit);
    queue.checkOpen();
    const wait = this.#waitBeforeRun(commit);
    if (wait) return wait;
    const [{ prefix }, { withdrawnCount }, number] = [state, queue, this.#nextNumber()];
    const { version } = state.undecided;
    const steps: Steps<Attempt> = this.#prepare(commit);
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        yield;
        queue.checkOpen();
        // Something that the run has seen was taken back or decided.
        if (state.prefix !== prefix || queue.withdrawnCount !== withdrawnCount || this.#nextNumber() !== number)
          return outdated;
        if (state.undecided.version !== version) return outdated;
      }
    } finally {
      steps.return(outdated);
    }
  }

  /** Takes the conditions of the first run, unless they are there only because that run has seen undecided writes. */
  *#announce(commit: Commit): Steps<void> {
    const { view } = commit.transaction;
    const conditions = commit.guard ? yield* this.#paced(view, commit.guard.announce()) : view.basis.conditions();
    const own = view.basis.hasBuiltOn ? conditions?.filter(isCounterCondition) : conditions;
    commit.conditions = own?.length ? own : undefined;
  }

  #waitBeforeRun(commit: Commit): Wait | undefined {
    const { state, order } = this.#options;
    const wait = commit.conditions && order.waitToStage(commit.conditions);
    if (wait) return wait;
    const error = commit.unbuilt;
    if (error && this.#logged.hurry(error.index)) {
      // This starts the build at once. The commit has its own time limit, and cannot scan after that of the readers.
      void state.durable.lateIndexes?.builds.hurry(error.index);
      return { kind: 'index', error };
    }
    commit.unbuilt = undefined;
    return undefined;
  }

  /** Makes the delta over staging as it is in the first step. */
  *#prepare(commit: Commit): Steps<Attempt> {
    const { transaction } = commit;
    const base = !commit.hasRun && transaction.isCurrent ? undefined : this.#options.state.staging.views.open('');
    const view = base ? this.#viewForRerun(commit, base) : transaction.view;
    let attempt: Attempt | undefined;
    commit.hasRun = true;
    try {
      attempt = yield* this.#run(commit, view, base);
    } catch (error) {
      attempt = this.#afterFailure(commit, view, error);
    } finally {
      if (attempt?.kind !== 'prepared' || attempt.again === undefined) base?.close();
    }
    return attempt;
  }

  #viewForRerun(commit: Commit, base: OpenView): PrivateView {
    const { transaction, conditions, hasReads, isChecked, guard } = commit;
    const origin = this.#originFor(conditions !== undefined || (hasReads && !commit.hasRun));
    const buildsOn = hasReads ? 'all' : 'required';
    const { earlier, firstTime } = transaction;
    const view = this.#viewOf(base, { origin, earlier, buildsOn, wasChecked: isChecked, firstTime });
    guard?.buildOnDecrements(view, base, conditions);
    return view;
  }

  /** @param base undefined if `view` is that of the first run */
  *#run(commit: Commit, view: PrivateView, base: OpenView | undefined): Steps<Attempt> {
    const { state, order, format } = this.#options;
    const { transaction, guard } = commit;
    const { head } = state.prefix;
    let context = this.#contextOf(view.origin);
    const { results, again } = base ? yield* runAgain(transaction, view, base) : firstRunOf(transaction);
    if (view.hasEnds) yield* view.end();
    if (guard) yield* this.#paced(view, guard.judge(view));
    const judging = view.judged(commit.check);
    if (this.#isLarge(view)) yield* judging;
    else atOnce(judging);
    if (hasLearntOfChecks(commit, view)) return outdated;
    // While a replica of the previous release runs, the log cannot take checks, and they hold at this replica only.
    const checks = view.hasReads ? format.ask(checksFormat) : 'blocked';
    commit.conditions = checks === 'written' ? this.#withChecks(view, commit, head) : view.basis.conditions();
    if (checks === 'coming') return order.waitToStage([]) ?? { kind: 'format' };
    const origin = this.#originFor(commit.conditions !== undefined);
    if (origin !== view.origin) {
      if (view.isBoundToOrigin || state.prefix.head !== head) return outdated;
      context = this.#contextOf(origin);
    }
    const staged = yield* this.#staged(commit, { view, results, origin, context, head });
    return this.#waitAfterRun(commit, view, staged) ?? { kind: 'prepared', view, again, staged };
  }

  #withChecks(view: PrivateView, { transaction, wasVoid }: Commit, seen: Head): readonly Condition[] {
    const setting = { state: this.#options.state, seen, generatedIds: transaction.generatedIds, isRepeated: wasVoid };
    const { conditions, hasMissed } = conditionsOfChecks(view.ended, setting);
    view.basis.hasMissed ||= hasMissed;
    return [...(view.basis.conditions() ?? []), ...conditions];
  }

  #waitAfterRun({ conditions }: Commit, view: PrivateView, staged: StagedTransaction | undefined): Wait | undefined {
    // A run that missed an undecided write, or saw one and wrote nothing, has no condition that the log could test.
    const isInDoubt = view.basis.hasMissed || (view.basis.hasBuiltOn && staged === undefined);
    const wait = (conditions && this.#options.order.waitToStage(conditions)) ?? (isInDoubt && this.#decisions());
    return wait || (view.errand && { kind: 'errand', errand: view.errand });
  }

  /** @throws the run's error, unless another run may succeed */
  #afterFailure(commit: Commit, view: PrivateView, error: unknown): Attempt {
    if (hasLearntOfChecks(commit, view)) return outdated;
    if (error instanceof UnbuiltIndexError && this.#logged.willHave(error.index)) {
      commit.unbuilt = error;
      commit.conditions = view.basis.conditions();
      return outdated;
    }
    const wait = view.basis.hasMissed || view.basis.hasBuiltOn ? this.#decisions() : undefined;
    if (wait) return wait;
    if (view.basis.hasBuiltOn || view.hasReads) this.#options.order.checkAttached();
    throw error;
  }

  #decisions(): Wait | undefined {
    const until = this.#options.order.waitForDecisions();
    return until && { kind: 'decisions', until };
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
    const { number, stampTime: time, earlier } = view;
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

  #viewOf(base: OpenView, { origin, earlier, buildsOn, wasChecked = false, firstTime }: RunSetting): PrivateView {
    const { state, clock, standing, ownersOf } = this.#options;
    const { undecided } = state;
    const beside = undecided.isEmpty ? undefined : { undecided, buildsOn };
    const sight = earlier && new ClientSight(earlier, state.prefix, standing, state.staging.pending, ownersOf);
    const name = { origin, number: this.#nextNumber(), time: clock.tick() };
    return new PrivateView(base, name, { beside, logged: this.#logged, sight, wasChecked, firstTime });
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

  #nextNumber(): number {
    const { state, queue, origin, lastNumber } = this.#options;
    return Math.max(lastNumber, queue.lastNumber, state.prefix.origins.get(origin) ?? 0) + 1;
  }
}

/**
 * A run finds out only on its way that it has checks, a `beforeCommit`'s even at its end.
 * @returns whether one that knows this from the start would write otherwise, or would not have to wait
 */
function hasLearntOfChecks(commit: Commit, view: PrivateView): boolean {
  const couldBuildOn = view.hasReads && view.basis.hasMissed && !view.basis.buildsOnAll;
  commit.hasReads ||= view.hasReads;
  commit.isChecked ||= view.isChecked;
  return couldBuildOn || view.mayHideCheckedWrite;
}
