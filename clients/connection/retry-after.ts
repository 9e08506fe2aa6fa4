/** Delays requests for as long as the server asks with `Retry-After`. */
import { RequestError, temporaryErrors, type Waiting } from './request-error.ts';

/** Milliseconds after which an app is told why it gets no answer. */
export const longestQuietWait = 10_000;

/** A wrong header of a proxy stops a page for no longer, in seconds. */
export const longestRetryAfter = 3_600;

/** The header has seconds, or a date. @returns seconds */
export function retryAfterIn(headers: Headers): number | undefined {
  const header = headers.get('retry-after') ?? '';
  const seconds = /^\d+$/.test(header) ? Number(header) : (Date.parse(header) - Date.now()) / 1_000;
  return seconds > 0 ? Math.ceil(seconds) : undefined;
}

/** The rate limit of a connection. It is the user's, so it holds back all requests and subscriptions. */
export class RateLimit {
  #last: Refusal | undefined;
  #lifted = new AbortController();

  met(refusal: Refusal): void {
    if (refusal.until > (this.#last?.until ?? 0)) this.#last = refusal;
  }

  /** The next user has a budget of their own. */
  lift(): void {
    this.#last = undefined;
    this.#lifted.abort();
    this.#lifted = new AbortController();
  }

  get last(): Refusal | undefined {
    return this.#last;
  }

  get lifted(): AbortSignal {
    return this.#lifted.signal;
  }
}

interface Refusal {
  readonly error: RequestError;
  /** In the milliseconds of `performance.now`. */
  readonly until: number;
}

/** The temporary refusals of one request or subscription. */
export class Refusals {
  readonly #limit: RateLimit;
  readonly #waiting: Waiting | undefined;
  #last: Refusal | undefined;
  /** When the first of them came. */
  #since: number | undefined;
  #reported: string | undefined;

  constructor(limit: RateLimit, waiting: Waiting | undefined) {
    this.#limit = limit;
    this.#waiting = waiting;
  }

  met(error: RequestError): void {
    const seconds = Math.min(error.retryAfterSeconds ?? 0, longestRetryAfter);
    this.#last = { error, until: performance.now() + seconds * 1_000 };
    if (error.code === 'RATE_LIMITED') this.#limit.met(this.#last);
  }

  /** The server has answered. */
  end(): void {
    this.#last = this.#since = this.#reported = undefined;
  }

  /** Resolves when the next attempt may be made, or when the signal ends. @throws what `waiting` throws */
  async passed(attempt: number, signal: AbortSignal | undefined): Promise<void> {
    const own = this.#last;
    this.#last = undefined;
    if (own !== undefined) {
      this.#report(own, attempt);
      if (own.error.code !== 'RATE_LIMITED') await sleep(own.until, signal);
    }
    for (let limit = this.#limit.last; limit && limit.until > performance.now(); limit = this.#limit.last) {
      if (signal?.aborted) return;
      this.#report(limit, attempt);
      await sleep(limit.until, signal, this.#limit.lifted);
    }
  }

  #report({ error, until }: Refusal, attempt: number): void {
    this.#since ??= performance.now();
    // Waiting does not help an outdated client.
    const mayPassSoon = error.code !== 'UPGRADE_REQUIRED' && until - this.#since < longestQuietWait;
    if (mayPassSoon || error.code === this.#reported) return;
    this.#reported = error.code;
    this.#waiting?.(error, attempt);
  }
}

/** @param until in the milliseconds of `performance.now` */
export async function sleep(until: number, ...signals: readonly (AbortSignal | undefined)[]): Promise<void> {
  while (until > performance.now() && !signals.some((signal) => signal?.aborted)) {
    await new Promise<void>((resolve) => {
      const end = () => {
        clearTimeout(timer);
        for (const signal of signals) signal?.removeEventListener('abort', end);
        resolve();
      };
      const timer = setTimeout(end, Math.ceil(until - performance.now()));
      for (const signal of signals) signal?.addEventListener('abort', end);
    });
  }
}

/**
 * For a load that has nothing to show yet: reports that the server does not answer, unless an answer or another error
 * comes in time.
 * @returns the function to call when one does
 */
export function expectAnswer(waiting: Waiting, signal: AbortSignal): () => void {
  const problem = `the server has not answered for ${longestQuietWait / 1_000} s: check the network and the option url`;
  const timer = setTimeout(() => waiting(new RequestError(temporaryErrors('NO_ANSWER', problem)), 0), longestQuietWait);
  const answered = () => {
    clearTimeout(timer);
    signal.removeEventListener('abort', answered);
  };
  if (signal.aborted) answered();
  else signal.addEventListener('abort', answered);
  return answered;
}
