/**
 * Shares the event loop. Long work is a generator that yields often; only `Turns` decides where it pauses.
 * L65. Work that turns out to be large pauses after some milliseconds, and goes on in a later turn. Small work runs to
 *      its end at once, and does not even look at the clock.
 */

import { turnLimits } from '../../common/limits/turns.ts';
import { Backlog } from './backlog.ts';
import { forgetWait, takeWait } from './step-waits.ts';
import type { Timers } from './timers.ts';

/** Work that may be interrupted wherever it yields, which it does after some tenths of a millisecond. */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** A promise only if the work does not end in the turn in which it began. */
export type MaybePromise<Value> = Value | Promise<Value>;

/** Like `then`, but goes on in this turn if the value is there. */
export const chained = <Value, Next>(
  value: MaybePromise<Value>,
  next: (value: Value) => MaybePromise<Next>,
): MaybePromise<Next> => (value instanceof Promise ? value.then(next) : next(value));

/** Does all steps in this turn. */
export function atOnce<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (!step.done) step = steps.next();
  return step.value;
}

/** Steps of which none is left. */
export function* done<Result>(result: Result): Steps<Result> {
  yield* [];
  return result;
}

/** The same steps with another result. */
export function* converted<Result, Other>(steps: Steps<Result>, convert: (result: Result) => Other): Steps<Other> {
  return convert(yield* steps);
}

/** Like Array.map. @param itemsAtOnce that are converted in one step */
export function* mapped<Item, Result>(
  items: readonly Item[],
  convert: (item: Item, index: number) => Result,
  itemsAtOnce = 1_024,
): Steps<Result[]> {
  const results: Result[] = [];
  for (const item of items) if (results.push(convert(item, results.length)) % itemsAtOnce === 0) yield;
  return results;
}

/** Calls a function with each item. It yields only if an item is left. @param itemsAtOnce that are taken in one step */
export function* each<Item>(items: Iterable<Item>, take: (item: Item) => void, itemsAtOnce = 1): Steps<void> {
  let taken = 0;
  for (const item of items) {
    if (taken > 0 && taken % itemsAtOnce === 0) yield;
    take(item);
    taken += 1;
  }
}

/** The result, unless a test fails first. It is made before each step but the first. */
export function* asLongAs<Result>(goesOn: () => boolean, steps: Steps<Result | undefined>): Steps<Result | undefined> {
  try {
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
      yield;
      if (!goesOn()) return undefined;
    }
  } finally {
    steps.return(undefined);
  }
}

/** Throws into the steps as soon as there is an objection, which is asked for before each step but the first. */
export function* unless<Result>(objection: () => Error | undefined, steps: Steps<Result>): Steps<Result> {
  let step = steps.next();
  while (!step.done) {
    yield;
    const error = objection();
    step = error === undefined ? steps.next() : steps.throw(error);
  }
  return step.value;
}

/** Steps that several callers need: each of them does the next one, until there is none left. */
export class SharedSteps<Result> {
  readonly #steps: Steps<Result>;
  #result: (() => Result) | undefined;
  #callers = 0;

  constructor(steps: Steps<Result>) {
    this.#steps = steps;
  }

  /** An error that is thrown into the last caller ends the steps, too. @throws whatever one of the steps threw */
  *all(): Steps<Result> {
    this.#callers += 1;
    try {
      for (;;) {
        this.#result ??= this.#next();
        if (this.#result !== undefined) return this.#result();
        yield;
      }
    } catch (error) {
      if (this.#callers === 1) this.#result ??= this.#next({ error });
      throw error;
    } finally {
      this.#callers -= 1;
    }
  }

  #next(thrown?: { readonly error: unknown }): (() => Result) | undefined {
    try {
      const step = thrown ? this.#steps.throw(thrown.error) : this.#steps.next();
      return step.done ? () => step.value : undefined;
    } catch (error) {
      return () => {
        throw error;
      };
    }
  }
}

/** Measures the time of work. */
export interface Meter {
  /** @returns the time, for `took` */
  begin(): number;
  took(begun: number): void;
  /** What the work must wait for before its next turn, such as its client's time budget; undefined if it may go on. */
  readonly pause?: () => Promise<void> | undefined;
}

export interface TurnsOptions {
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** Calls once in the next turn of the event loop. */
  readonly next: (call: () => void) => void;
  /** Calls in this turn, once all that a resolved promise sets off is done. Without it, a turn resumes one request. */
  readonly afterMicrotasks?: (call: () => void) => void;
  /** How long large work may go on in one turn. */
  readonly milliseconds: number;
  /**
   * How long the work of one turn may take if other work keeps the event loop busy. By default, no longer than usual.
   */
  readonly mostMilliseconds?: number;
  /** The size of the backlog, if not that of `turnLimits`. */
  readonly promisedItems?: number;
}

/**
 * The queue in which work waits for a turn. The replica's own work waits in `background`: commits, log entries,
 * checkpoints, snapshots, loads and index builds. The queues are served in rotation, so none starves another.
 */
export type Line = 'requests' | 'events' | 'background';

/** The order in which the lines are asked after a turn of each. */
const linesAfter = {
  requests: ['background', 'events'],
  background: ['events', 'requests'],
  events: ['requests', 'background'],
} as const;

export class Turns {
  /** The items of lists that are promised for later turns. */
  readonly backlog: Backlog;
  /** The factor by which a turn of `inBackground` is longer than others, while the checkpoint is behind. */
  haste = 1;
  readonly #options: TurnsOptions;
  /** Each call lets some work go on. They are made in the order of their line. */
  readonly #waiting: Readonly<Record<Line, Set<() => void>>> = {
    requests: new Set(),
    events: new Set(),
    background: new Set(),
  };
  #lastLine: Line = 'background';
  /** Undefined until large work looks at the clock in this turn. */
  #endsAt: number | undefined;
  /** The length of this turn. */
  #milliseconds: number;
  /** The time for which other work ran before this turn. */
  #gap = 0;

  constructor(options: TurnsOptions) {
    this.#options = options;
    this.#milliseconds = options.milliseconds;
    this.backlog = new Backlog(options.promisedItems ?? turnLimits.promisedItems, () => this.later());
  }

  /** Whether large work must pause now. */
  get isOver(): boolean {
    const now = this.#options.elapsed();
    this.#endsAt ??= this.#begin(now);
    return now >= this.#endsAt;
  }

  /** Whether events wait for their execution. */
  get hasWaitingEvents(): boolean {
    return this.#waiting.events.size > 0;
  }

  /** Resolves in a later turn, in which the caller may go on. */
  later(line: Line = 'requests'): Promise<void> {
    this.#endsAt ??= this.#begin(this.#options.elapsed());
    return new Promise((resolve) => this.#waiting[line].add(resolve));
  }

  /** For small work that must not wait behind long work. */
  inNextTurn(call: () => void): void {
    this.#options.next(call);
  }

  /** For work that is not a generator: it awaits this between its steps. Waits only if this turn is over. */
  pause(line: Line): MaybePromise<void> {
    return this.isOver ? this.later(line) : undefined;
  }

  /** Does work of the replica's own. Even the first step waits if this turn is over. */
  async inBackground<Result>(steps: Steps<Result>): Promise<Result> {
    for (;;) {
      if (this.isOver) {
        await this.later('background');
        if (this.#endsAt !== undefined) this.#endsAt += (this.haste - 1) * this.#options.milliseconds;
      }
      const step = steps.next();
      if (step.done) return step.value;
    }
  }

  /** Does work of a request, which may wait for a promise (step-waits.ts). @param meter is told of each later turn */
  run<Result>(steps: Steps<Result>, meter?: Meter): MaybePromise<Result> {
    for (let isFirst = true; ; isFirst = false) {
      forgetWait();
      const step = steps.next();
      if (step.done) return step.value;
      const wait = takeWait();
      if (wait !== undefined) return wait.then(() => this.runLater(steps, meter));
      // Small work yields once at most.
      if (!isFirst && this.isOver) return this.runLater(steps, meter);
    }
  }

  /** Like `run`, from a later turn on. */
  runLater<Result>(steps: Steps<Result>, meter?: Meter): Promise<Result> {
    return this.later().then(() => {
      const paused = meter?.pause?.();
      if (paused !== undefined) return paused.then(() => this.runLater(steps, meter));
      const begun = meter?.begin();
      try {
        return this.run(steps, meter);
      } finally {
        if (begun !== undefined) meter?.took(begun);
      }
    });
  }

  #begin(now: number): number {
    this.#options.next(() => this.#next());
    return now + this.#milliseconds;
  }

  #next(): void {
    this.#lastLine = linesAfter[this.#lastLine].find((line) => this.#waiting[line].size > 0) ?? this.#lastLine;
    const waiting = this.#waiting[this.#lastLine];
    const now = this.#options.elapsed();
    this.#stretch(waiting.size === 0 ? 0 : now - (this.#endsAt ?? now));
    this.#endsAt = waiting.size === 0 ? undefined : this.#begin(now);
    this.#resume(waiting, this.#lastLine === 'background' ? 1 : waiting.size);
  }

  /**
   * Lengthens the turns of waiting work to half the time that other work took twice in a row. A single stall changes
   * nothing.
   */
  #stretch(gap: number): void {
    const { milliseconds, mostMilliseconds = 0 } = this.#options;
    this.#milliseconds = Math.max(milliseconds, Math.min(Math.min(gap, this.#gap) / 2, mostMilliseconds));
    this.#gap = gap;
  }

  /**
   * Resumes as many requests or events as fit in the turn, because one operation may wait as many small jobs.
   * @param most excludes the jobs that begin to wait in this turn
   */
  #resume(waiting: Set<() => void>, most: number): void {
    const [goOn] = waiting;
    if (goOn === undefined) return;
    waiting.delete(goOn);
    goOn();
    if (most > 1) this.#options.afterMicrotasks?.(() => this.isOver || this.#resume(waiting, most - 1));
  }
}

/** Turns by the clock of some timers, which may be virtual. */
export const turnsBy = (timers: Timers): Turns =>
  new Turns({
    elapsed: () => timers.now(),
    next: (call) => timers.after(0, call),
    milliseconds: turnLimits.turnMilliseconds,
  });
