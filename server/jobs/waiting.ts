/** Waiting that a signal ends. */
import type { Timers } from '../../replica/environment/timers.ts';

/**
 * After a `poll`, a job only looks for work, so that may end early. A `backoff` must take its time. A `breather`
 * lies between two parts of the same work.
 */
export type RestKind = 'poll' | 'backoff' | 'breather';

export interface JobTimers extends Timers {
  /** Stands for `after` while a job waits. By this, a test site knows when its jobs are done. */
  readonly rest?: ((milliseconds: number, call: () => void, kind: RestKind) => Disposable) | undefined;
}

const rest = (timers: JobTimers, milliseconds: number, call: () => void, kind: RestKind): Disposable =>
  timers.rest?.(milliseconds, call, kind) ?? timers.after(milliseconds, call);

/** @returns false if the signal has ended the wait */
export function wait(
  timers: JobTimers,
  milliseconds: number,
  signal: AbortSignal,
  kind: RestKind = 'poll',
): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const end = () => {
      timer[Symbol.dispose]();
      signal.removeEventListener('abort', end);
      resolve(!signal.aborted);
    };
    const timer = rest(timers, milliseconds, end, kind);
    signal.addEventListener('abort', end);
  });
}

/** Settles like the work, or rejects with the signal's reason once that aborts. It does not cancel the work. */
export function untilAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/** Lets work sleep until there is more to do. A ring while it is awake ends its next wait at once. */
export class Alarm {
  readonly #timers: JobTimers;
  readonly #signal: AbortSignal;
  #hasRung = false;
  #wake: (() => void) | undefined;

  /** @param signal ends all waiting */
  constructor(timers: JobTimers, signal: AbortSignal) {
    this.#timers = timers;
    this.#signal = signal;
    signal.addEventListener('abort', () => this.ring(), { once: true });
  }

  ring(): void {
    this.#hasRung = true;
    this.#wake?.();
  }

  async wait(milliseconds: number): Promise<void> {
    if (!this.#hasRung && !this.#signal.aborted) {
      using _ = rest(this.#timers, milliseconds, () => this.ring(), 'poll');
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    this.#hasRung = false;
  }
}
