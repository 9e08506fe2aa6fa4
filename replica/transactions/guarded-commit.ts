/**
 * Shows the runs of one commit to the guard of counters, and lets them build on undecided decrements.
 *
 * A decrement sees this replica's undecided decrements of the same document, and is void if the previous one is.
 * Otherwise each sale of an item would wait for a round trip to the log.
 */
import type { CounterGuard, DraftedDocument, GuardedRun } from '../counter-guard.ts';
import { isCounterCondition, isTooCoarseForLog, minimumForLog } from '../crdt/counter-conditions.ts';
import type { Condition, Minimum } from '../crdt/delta.ts';
import { each, type Steps } from '../environment/turns.ts';
import type { ReplicaState } from '../state/state.ts';
import type { OpenView } from '../state/views.ts';
import { CounterRun } from './counter-run.ts';
import type { LoggedState } from './logged-state.ts';
import type { PrivateView } from './private-view.ts';
import type { RequestTransaction } from './requests.ts';

/** Documents that are listed in one step: a millisecond. */
const listedAtOnce = 1_000;

export class GuardedCommit {
  readonly #guard: CounterGuard;
  readonly #transaction: RequestTransaction;
  readonly #state: ReplicaState;
  readonly #logged: LoggedState;

  constructor(guard: CounterGuard, transaction: RequestTransaction, state: ReplicaState, logged: LoggedState) {
    this.#guard = guard;
    this.#transaction = transaction;
    this.#state = state;
    this.#logged = logged;
  }

  /** @returns the conditions of the first run, with those on its counters */
  *announce(): Steps<readonly Condition[] | undefined> {
    const { view } = this.#transaction;
    yield* this.#guard.announce(yield* this.#runOf(view));
    return view.basis.conditions();
  }

  /**
   * Shows a new run the undecided decrements of the documents that the last run has lowered. Otherwise each sale of an
   * item would wait for the log's answer to the sale before it.
   * @param base the view of staging beneath `view`
   */
  buildOnDecrements(view: PrivateView, base: OpenView, lastConditions: readonly Condition[] = []): void {
    const { undecided, prefix } = this.#state;
    for (const name of lastConditions.filter(isCounterCondition)) {
      // A run under the origin of conditional transactions may round an amount otherwise, and lower nothing. Without a
      // condition it would go back to the other origin, and so on for ever.
      countersOf(view).requireMinimums(name, []);
      const decrement = undecided.lastDecrement(name);
      if (decrement === undefined) continue;
      const state = undecided.replayedOver(name, base.former(name.collection, name.id).state, prefix.ancestry);
      countersOf(view).buildOn(name, { state, hidden: false, decrement });
      view.basis.hasBuiltOn = true;
    }
  }

  /**
   * Refuses a run that takes a counter below its minimum. Only the result matters, so call it after the last write.
   * @throws {PreconditionFailedError} @throws {StoreUnavailableError}
   */
  *judge(view: PrivateView): Steps<void> {
    yield* this.#guard.judge(yield* this.#runOf(view));
  }

  *#runOf(view: PrivateView): Steps<GuardedRun> {
    const documents: DraftedDocument[] = [];
    yield* each(view.changes(), (document) => documents.push(document), listedAtOnce);
    const { generatedIds } = this.#transaction;
    return {
      writer: view,
      documents,
      requireMinimums: (document, minimums) => requireMinimums(view, document, minimums),
      isGenerated: (id) => generatedIds.has(id),
      isFromHub: (collection) => this.#logged.isFromHub(collection),
    };
  }
}

function requireMinimums(view: PrivateView, document: DraftedDocument, minimums: readonly Minimum[]): void {
  const after = document.after?.state;
  countersOf(view).requireMinimums(
    document,
    minimums.map((minimum) => minimumForLog(minimum, after)),
  );
  if (minimums.some(({ path }) => isTooCoarseForLog(after, path))) view.require(document.collection, document.id);
}

function countersOf(view: PrivateView): CounterRun {
  view.basis.counters ??= new CounterRun();
  return view.basis.counters;
}
