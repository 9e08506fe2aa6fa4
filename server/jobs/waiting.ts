/** Waiting that a signal ends. */
import type { Timers } from '../../replica/environment/timers.ts';

/** @returns false if the signal has ended the wait */
export function wait(timers: Timers, milliseconds: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const end = () => {
      timer[Symbol.dispose]();
      signal.removeEventListener('abort', end);
      resolve(!signal.aborted);
    };
    const timer = timers.after(milliseconds, end);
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
  readonly #timers: Timers;
  readonly #signal: AbortSignal;
  #hasRung = false;
  #wake: (() => void) | undefined;

  /** @param signal ends all waiting */
  constructor(timers: Timers, signal: AbortSignal) {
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
      using _ = this.#timers.after(milliseconds, () => this.ring());
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    this.#hasRung = false;
  }
}
