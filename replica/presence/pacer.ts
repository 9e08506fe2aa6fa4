/** Merges requests for some work into runs with a pause between them. After a rest, the next run comes at once. */
import type { Timers } from '../environment/timers.ts';

export class Pacer implements Disposable {
  readonly #timers: Timers;
  readonly #work: () => number;
  /** Undefined at rest. */
  #timer: Disposable | undefined;
  #isRequested = false;

  /** @param work returns the milliseconds to pause after it */
  constructor(timers: Timers, work: () => number) {
    this.#timers = timers;
    this.#work = work;
  }

  /** The work runs a millisecond later at the earliest, so the answer to the cause goes out first. */
  request(): void {
    this.#isRequested = true;
    this.#timer ??= this.#timers.after(1, () => this.#run());
  }

  [Symbol.dispose](): void {
    this.#isRequested = false;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  #run(): void {
    if (!this.#isRequested) {
      this.#timer = undefined;
      return;
    }
    this.#isRequested = false;
    const pause = this.#work();
    // The work may have disposed of its pacer.
    if (this.#timer !== undefined) this.#timer = this.#timers.after(pause, () => this.#run());
  }
}
