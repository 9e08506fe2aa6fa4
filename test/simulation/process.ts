/**
 * One process of a replica, as its machine sees it. While the process is frozen, everything from outside waits. Once it
 * is dead, nothing goes in or out. It may die in the middle of a turn, at a call of a port: its code then runs on to
 * the next `await`, without any effect outside.
 */
import type { Timers } from '../../replica/environment/timers.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import { countedTurns } from '../replica/counted-turns.ts';
import type { Scheduler } from './scheduler.ts';
import type { Sizes } from './sizes.ts';

export interface Clock {
  /** The wall clock, in whole milliseconds. */
  now(): number;
  /** How many milliseconds this clock advances in one millisecond of virtual time. */
  readonly rate: number;
}

export class Process {
  readonly name: string;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly #scheduler: Scheduler;
  readonly #died: () => void;
  isAlive = true;
  /** Calls that arrived while the process was frozen; undefined while it runs. */
  #held: (() => void)[] | undefined;
  /** Calls of ports until it dies. `#lastGoesOut` says whether the last one still takes effect. */
  #callsLeft = Number.POSITIVE_INFINITY;
  #lastGoesOut = false;

  /** @param died called in the same turn if the process dies at a call of its own */
  constructor(name: string, scheduler: Scheduler, clock: Clock, died: () => void, sizes?: Sizes) {
    const { turnMilliseconds = 0, stepsPerTurn = Number.POSITIVE_INFINITY } = sizes ?? {};
    this.name = name;
    this.#scheduler = scheduler;
    this.#died = died;
    this.timers = {
      now: () => clock.now(),
      after: (milliseconds, call) => {
        let isOn = true;
        const delay = milliseconds === 0 ? turnMilliseconds : milliseconds / clock.rate;
        const timer = scheduler.after(delay, () => this.deliver(() => isOn && call()));
        return {
          [Symbol.dispose]: () => {
            isOn = false;
            timer[Symbol.dispose]();
          },
        };
      },
    };
    this.turns = countedTurns(this.timers, stepsPerTurn);
  }

  /** Whether the process will die at one of its next calls. */
  get isDoomed(): boolean {
    return this.isAlive && this.#callsLeft !== Number.POSITIVE_INFINITY;
  }

  get isFrozen(): boolean {
    return this.#held !== undefined;
  }

  /** Hands in a call from outside. */
  deliver(call: () => void): void {
    if (!this.isAlive) return;
    if (this.#held) this.#held.push(call);
    else call();
  }

  /** Resolves after the given time, or never if the process is dead by then. */
  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      this.#scheduler.after(milliseconds, () => this.deliver(resolve));
    });
  }

  /** Counts a call of a port. @returns whether the call takes effect */
  calls(): boolean {
    if (!this.isAlive) return false;
    this.#callsLeft -= 1;
    if (this.#callsLeft > 0) return true;
    this.die();
    this.#died();
    return this.#lastGoesOut;
  }

  dieAtCall(calls: number, lastGoesOut: boolean): void {
    this.#callsLeft = calls;
    this.#lastGoesOut = lastGoesOut;
  }

  freeze(): void {
    this.#held ??= [];
  }

  /** Delivers the calls that waited, each in a turn of its own. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const call of held) this.#scheduler.after(0, () => this.deliver(call));
  }

  die(): void {
    this.isAlive = false;
    this.#held = undefined;
  }
}
