export interface RetryOptions {
  readonly firstMilliseconds: number;
  /** Each further delay is twice as long, up to this one. By default, all delays are equal. */
  readonly longestMilliseconds?: number;
  /** Cancels the pending attempt, and all later ones. */
  readonly signal?: AbortSignal;
}

/** Repeats background work that has failed. At most one attempt is pending, and it does not keep Node running. */
export class Retry {
  readonly #attempt: () => unknown;
  readonly #options: RetryOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;

  /** @param attempt calls `schedule` again if it fails, and never rejects */
  constructor(attempt: () => unknown, options: RetryOptions) {
    this.#attempt = attempt;
    this.#options = options;
  }

  get isPending(): boolean {
    return this.#timer !== undefined && !this.#options.signal?.aborted;
  }

  /** Does nothing while an attempt is pending, so frequent failures cannot put the attempt off for ever. */
  schedule(): void {
    const { firstMilliseconds, longestMilliseconds = firstMilliseconds, signal } = this.#options;
    if (this.isPending || signal?.aborted) return;
    const delay = Math.min(firstMilliseconds * 2 ** this.#failures, longestMilliseconds);
    this.#failures += 1;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      // A listener on the signal would do too, but Node warns of more than ten on one signal.
      if (!signal?.aborted) this.#attempt();
    }, delay);
    this.#timer.unref?.();
  }

  /** Call it after a success too, so that the next failure gets the first delay again. */
  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#failures = 0;
  }
}
