/** An operation's turns. A small one needs only one; one that reads many documents, in any fields, yields to others. */
import { operationLimits } from '../common/limits/operations.ts';
import { each, type MaybePromise, type Meter, type Steps, type Turns } from '../replica/environment/turns.ts';
import type { Profile } from './profile.ts';

/** What one read costs besides its documents, in documents. */
const costOfRead = 16;
/** An operation that costs no more, in documents, does not look at the clock: it takes some milliseconds. */
const smallCost = 256;
/** Items of a list that are completed before the clock is looked at. */
const itemsAtOnce = 16;

const ignore = () => {};

interface ListMemory {
  retainUntil(ended: Promise<void>, bytes: number): void;
}

export class OperationTurns {
  /** Undefined for events of subscriptions, except the first of one that is explained. */
  readonly profile: Profile | undefined;
  readonly #turns: Turns;
  readonly #meter: Meter | undefined;
  #cost = 0;

  /** @param meter is told of the turns after the first */
  constructor(turns: Turns, meter?: Meter, profile?: Profile) {
    this.profile = profile;
    this.#turns = turns;
    this.#meter = meter;
  }

  /** For a source that outlives its request. A profile keeps query plans, so it stays only if a client gets it. */
  forSubscription(): OperationTurns {
    return this.profile?.isExplained ? this : new OperationTurns(this.#turns, this.#meter);
  }

  /** Returns a promise only if the work does not end in this turn. */
  run<Result>(work: Steps<Result>): MaybePromise<Result> {
    return this.#run(this.profile?.steps(work) ?? work);
  }

  /** Like `run`, but begins in this turn: many small writes of one operation then commit without a second run. */
  runNow<Result>(work: Steps<Result>): MaybePromise<Result> {
    return this.#turns.run(this.profile?.steps(work) ?? work, this.#meter);
  }

  /** Runs work after a wait. It counts for the field that calls this, whichever others are resolved meanwhile. */
  async runAfter<Result>(waiting: Promise<unknown>, work: Steps<Result>): Promise<Result> {
    const steps = this.profile?.steps(work) ?? work;
    await waiting;
    return this.#run(steps);
  }

  #run<Result>(steps: Steps<Result>): MaybePromise<Result> {
    this.#cost += costOfRead;
    const mustWait = this.#cost > smallCost && this.#turns.isOver;
    const running = mustWait ? this.#turns.runLater(steps, this.#meter) : this.#turns.run(steps, this.#meter);
    // The other fields of the operation may be as large.
    if (running instanceof Promise) this.#cost = Number.POSITIVE_INFINITY;
    return running;
  }

  /** For a source of events that is no generator: it awaits this between two events. */
  pause(): MaybePromise<void> {
    return this.#turns.pause('events');
  }

  /** The items of a list, to be completed one after the other. Returns a promise only if the list has to wait. */
  list<Item>(items: readonly Item[], memory?: ListMemory): MaybePromise<readonly Item[] | PacedList<Item>> {
    this.#cost += items.length;
    if (this.#cost <= smallCost) return items;
    const list = new PacedList(items, this.#turns, this.#meter, memory);
    const admitted = admissionOf(items, this.#turns);
    return admitted ? admitted.then(() => list) : list;
  }
}

/** A short list is most often part of an item that the backlog counts already. */
const isLong = (items: readonly unknown[]): boolean => items.length > smallCost;

/** Waits until the long lists in progress leave memory for this one. Returns undefined if it may begin at once. */
export const admissionOf = (items: readonly unknown[], turns: Turns): Promise<void> | undefined =>
  isLong(items) ? turns.backlog.admission(items.length) : undefined;

/** A list whose items are completed in as many turns as they need. */
export class PacedList<Item> implements Iterable<Item | Promise<Item>> {
  readonly #items: readonly Item[];
  readonly #turns: Turns;
  readonly #meter: Meter | undefined;
  readonly #memory: ListMemory | undefined;

  constructor(items: readonly Item[], turns: Turns, meter: Meter | undefined, memory?: ListMemory) {
    this.#memory = memory;
    this.#items = items;
    this.#turns = turns;
    // The long lists of other clients wait for this one, so it must not wait for its client's time.
    this.#meter = meter && isLong(items) ? { begin: () => meter.begin(), took: (begun) => meter.took(begun) } : meter;
    // Custom resolvers may return promises, and one may reject before its turn has come.
    for (const item of items) if (item instanceof Promise) item.catch(ignore);
  }

  /** Calls a function with each item. Returns a promise only if that does not end in this turn. */
  completeEach(complete: (item: Item) => void): MaybePromise<void> {
    const steps = each(this.#items, complete, itemsAtOnce);
    const running = this.#turns.isOver ? this.#turns.runLater(steps, this.#meter) : this.#turns.run(steps, this.#meter);
    if (running instanceof Promise) this.#countUntil(running.catch(ignore));
    return running;
  }

  /** For graphql-js, which takes a list at once: items that do not fit into this turn are promised for later ones. */
  *[Symbol.iterator](): Generator<Item | Promise<Item>> {
    let begun: number | undefined;
    const later = async () => {
      if (begun !== undefined) this.#meter?.took(begun);
      await this.#turns.later();
      begun = this.#meter?.begin();
    };
    /** Undefined for the items of the present turn. */
    let turn: Promise<void> | undefined;
    let promised = 0;
    for (const [index, item] of this.#items.entries()) {
      if (turn === undefined) turn = this.#turns.isOver ? later() : undefined;
      else if (index % itemsAtOnce === 0) turn = turn.then(() => (this.#turns.isOver ? later() : undefined));
      if (turn !== undefined) promised += 1;
      yield turn === undefined ? item : turn.then(() => item);
    }
    if (turn === undefined) return;
    this.#countUntil(turn);
    this.#memory?.retainUntil(turn, promised * operationLimits.promisedItemBytes);
  }

  #countUntil(ended: Promise<void>): void {
    if (isLong(this.#items)) this.#turns.backlog.add(this.#items.length, ended);
  }
}
