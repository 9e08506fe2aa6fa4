/** The pauses of a loop that moves files in the background. */
import { SilenceError } from '../connection/http.ts';
import { pause } from '../connection/pause.ts';
import { RequestError } from '../connection/request-error.ts';
import { longestRetryAfter, sleep } from '../connection/retry-after.ts';

export class Backoff {
  readonly #signal: AbortSignal;
  #failures = 0;
  #hurry = new AbortController();

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /** Resolves when the next attempt may be made. */
  async failed(error: unknown): Promise<void> {
    // The request has already waited out its timeout, so the retry needs no backoff.
    if (error instanceof SilenceError) return;
    const seconds = Math.min((error instanceof RequestError && error.retryAfterSeconds) || 0, longestRetryAfter);
    await sleep(performance.now() + seconds * 1_000, this.#signal);
    await pause(this.#failures++, this.#signal, this.#hurry.signal);
  }

  /** The server answers again. */
  hurry(): void {
    this.#hurry.abort();
    this.#hurry = new AbortController();
  }
}
