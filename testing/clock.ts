/**
 * The time of a test site. Time-outs and other short waits take real time, so a jump ends no request. Jobs rest until
 * `wake`, so they never run at a moment that the test has not chosen, unless a write has made events for them.
 */
import { BadUserInputError } from '../common/errors.ts';
import type { Timers } from '../replica/environment/timers.ts';
import { timers } from '../replica/store/machine.ts';
import { type JobTimers, untilAborted } from '../server/jobs/waiting.ts';
import type { Duration, Instant } from './types.ts';

const units: Readonly<Record<string, number>> = {
  days: 86_400_000,
  hours: 3_600_000,
  minutes: 60_000,
  seconds: 1_000,
  milliseconds: 1,
};

/** The server takes an earlier `writtenAt` for seconds, and its hybrid clock ends in 2248. */
const [earliest, latest] = [Date.UTC(1974, 0), Date.UTC(2200, 0)];

export function millisecondsAt(time: Instant, argument: string): number {
  const milliseconds = new Date(time).getTime();
  if (milliseconds >= earliest && milliseconds < latest) return milliseconds;
  throw new BadUserInputError(argument, "must be a time from 1974 to 2199, such as '2030-01-01T09:00:00Z'");
}

export function millisecondsIn(duration: Duration): number {
  const parts = Object.entries(Object(duration)).map(([unit, count]) => Number(count ?? 0) * Number(units[unit]));
  if (parts.length > 0 && parts.every((part) => part >= 0)) return parts.reduce((sum, part) => sum + part);
  const remedy = `must be like { hours: 2 }, with 0 or more ${Object.keys(units).join(', ')}`;
  throw new BadUserInputError('duration', remedy);
}

export class Clock {
  now: number;
  readonly #timers = new Set<Disposable>();
  readonly #rests = new Set<{ readonly until: number; readonly call: () => void }>();
  readonly #lookers: (() => void)[] = [];

  constructor(now: number) {
    this.now = now;
  }

  readonly timers: Timers = {
    now: () => this.now,
    after: (milliseconds, call) => {
      const timer = timers.after(milliseconds, () => {
        this.#timers.delete(timer);
        call();
      });
      this.#timers.add(timer);
      return { [Symbol.dispose]: () => void (this.#timers.delete(timer) && timer[Symbol.dispose]()) };
    },
  };

  readonly jobTimers: JobTimers = {
    ...this.timers,
    rest: (milliseconds, call, kind) => {
      if (kind === 'breather') return this.timers.after(milliseconds, call);
      const rest = { until: kind === 'poll' ? 0 : this.now + milliseconds, call };
      this.#rests.add(rest);
      for (const look of this.#lookers.splice(0)) look();
      return { [Symbol.dispose]: () => void this.#rests.delete(rest) };
    },
  };

  /** Resolves once so many jobs rest. @throws the signal's reason */
  async resting(jobs: number, signal: AbortSignal): Promise<void> {
    while (this.#rests.size < jobs) await untilAborted(new Promise<void>((look) => this.#lookers.push(look)), signal);
  }

  /** Lets each resting job look for work, unless it waits for a later time. */
  wake(): void {
    for (const rest of [...this.#rests]) if (rest.until <= this.now && this.#rests.delete(rest)) rest.call();
  }

  /** Ends the timers that a closed server has left to run out. */
  clear(): void {
    for (const timer of this.#timers) timer[Symbol.dispose]();
    this.#timers.clear();
  }
}
