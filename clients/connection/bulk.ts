/** One run of a subscription over a request of its own, whose results come as compressed frames. */
import { bulkType } from '../../common/bulk-format.ts';
import { bulkLimits } from '../../common/limits/bulk.ts';
import { lineLimits } from '../../common/limits/lines.ts';
import { memoized } from '../../common/memoized.ts';
import { utf8Length } from '../../common/utf8.ts';
import type { Address } from './address.ts';
import { BulkReader, type NextChunk } from './bulk-reader.ts';
import type { Endpoint, Waiting } from './endpoint.ts';
import { type Fetch, failureOf, parsed, post } from './http.ts';
import { jsonFieldsOf } from './json.ts';
import { nextTask, sliceMilliseconds } from './next-task.ts';
import type { Reachability } from './reachability.ts';
import { notSignedIn, RequestError } from './request-error.ts';
import { firstResponseBytes, nextResponseBytes, type Transfer } from './response-size.ts';
import { type RateLimit, Refusals } from './retry-after.ts';
import { anySignal, throwIfAborted, unlessAborted } from './signals.ts';
import type { User, Users } from './users.ts';
import type { WatchedRequest } from './watchdog.ts';

export interface BulkOperation {
  readonly query: string;
  readonly variables: object;
  readonly extensions?: object | undefined;
}

export interface BulkOptions {
  readonly user?: User | undefined;
  readonly signal: AbortSignal;
  /** Is told of a long wait for the rate limit. */
  readonly waiting?: Waiting | undefined;
}

/** `ended`: between two frames, perhaps before the last result. `unavailable`: the answer is not bulk. */
export type BulkOutcome = 'ended' | 'unavailable';

export type TakeData<Data> = (data: Data) => void | Promise<void>;

export interface BulkParts {
  readonly endpoint: Endpoint;
  readonly users: Users;
  readonly rateLimit: RateLimit;
  readonly reachability: Reachability;
  readonly fetch: Fetch;
}

/** The waits of one attempt for the network. */
class Attempt implements Transfer {
  bytes = 0;
  longestSilenceMilliseconds = 0;
  readonly signal: AbortSignal;
  readonly #watched: WatchedRequest;

  constructor(watched: WatchedRequest, signal: AbortSignal) {
    this.signal = anySignal([signal, watched.signal]);
    this.#watched = watched;
  }

  async wait<Value>(arrival: Promise<Value>): Promise<Value> {
    const begun = performance.now();
    try {
      const value = await unlessAborted(arrival, this.signal);
      this.#watched.heard();
      return value;
    } finally {
      this.longestSilenceMilliseconds = Math.max(this.longestSilenceMilliseconds, performance.now() - begun);
    }
  }

  chunksOf(response: Response): NextChunk {
    const stream = response.body?.getReader?.();
    let isRead = false;
    const read = async () => {
      if (stream) return (await stream.read()).value;
      if (isRead) return undefined;
      isRead = true;
      return new Uint8Array(await response.arrayBuffer());
    };
    return async () => {
      const chunk = await this.wait(read());
      this.bytes += chunk?.length ?? 0;
      return chunk;
    };
  }
}

/** The loads of a connection share what they learn of its line. */
export const bulkOf = memoized((connection: { readonly bulkParts: BulkParts }) => new Bulk(connection.bulkParts));

class Bulk {
  readonly #parts: BulkParts;
  #responseBytes = firstResponseBytes();
  #stalls = 0;

  constructor(parts: BulkParts) {
    this.#parts = parts;
  }

  /**
   * Makes one attempt, and waits for `next` after each result.
   * @throws {RequestError} @throws {Error} there is no answer @throws what `next` throws @throws the signal's reason
   */
  async run<Data>(operation: BulkOperation, next: TakeData<Data>, options: BulkOptions): Promise<BulkOutcome> {
    const results = this.#results<Data>(operation, options);
    let sliceEnd = performance.now() + sliceMilliseconds;
    for await (const result of results) {
      if (result === 'unavailable') return result;
      throwIfAborted(options.signal);
      await next(result.data);
      if (performance.now() < sliceEnd) continue;
      await nextTask();
      sliceEnd = performance.now() + sliceMilliseconds;
    }
    return 'ended';
  }

  async *#results<Data>(
    operation: BulkOperation,
    { user, signal, waiting }: BulkOptions,
  ): AsyncGenerator<{ data: Data } | 'unavailable'> {
    const { endpoint, users, rateLimit, reachability, fetch } = this.#parts;
    const refusals = new Refusals(rateLimit, waiting);
    await refusals.passed(0, signal);
    const signedIn = await users.lookFor({ user, signal });
    throwIfAborted(signal);
    if (user !== undefined && signedIn.user !== user) throw notSignedIn();
    const body = this.#bodyOf(operation);
    const url = endpoint.address;
    const watched = this.#watch(utf8Length(body));
    const attempt = new Attempt(watched, signal);
    const unwatch = reachability.watch(() => watched.end());
    try {
      const request = { fetch, url, body, accessToken: signedIn.accessToken, headers: { accept: bulkType } };
      const response = await attempt.wait(post({ ...request, signal: attempt.signal }));
      const reader = new BulkReader(attempt.chunksOf(response));
      if (!(await reader.begin())) {
        this.#checkRefusal(url, response, await reader.refusal());
        return yield 'unavailable';
      }
      for (let json = await reader.next(); json !== undefined; json = await reader.next()) {
        const result = JSON.parse(json);
        this.#stalls = 0;
        reachability.answered();
        if (result.errors) throw new RequestError(result.errors);
        yield result;
      }
    } catch (error) {
      throwIfAborted(signal);
      endpoint.leave(url);
      if (error instanceof RequestError) refusals.met(error);
      else reachability.lost();
      if (watched.hasStalled) this.#stalls += 1;
      throw error;
    } finally {
      unwatch();
      watched.end();
      if (!signal.aborted) this.#responseBytes = nextResponseBytes(this.#responseBytes, attempt);
    }
  }

  #watch(bytes: number): WatchedRequest {
    const stalls = this.#stalls;
    const uploadMilliseconds = (1_000 * bytes) / lineLimits.slowestBytesPerSecond;
    const mostMilliseconds = (bulkLimits.silentMilliseconds + uploadMilliseconds) * 2 ** stalls;
    return this.#parts.endpoint.watchdog.watch({ bytes, stalls, mostMilliseconds });
  }

  #bodyOf({ query, variables, extensions }: BulkOperation): string {
    const fields = jsonFieldsOf({ query, variables }, []);
    // Each further response repeats the request, so a response is never the smaller of the two.
    const responseBytes = Math.max(this.#responseBytes, JSON.stringify(fields).length);
    const asked = Number.isFinite(responseBytes) ? { ...extensions, responseBytes } : extensions;
    return JSON.stringify({ ...fields, extensions: asked });
  }

  /** @throws if another transport would fare no better */
  #checkRefusal(url: Address, response: Response, text: string): void {
    const { status } = response;
    const body = parsed(text);
    const failure = failureOf(url, response, body);
    const isTideline = failure instanceof RequestError && failure.errors === body?.errors;
    if (isTideline) this.#parts.reachability.answered();
    // A route may have replaced the Accept header.
    if (status === 406) return;
    if (isTideline || status >= 500 || [401, 408, 429].includes(status)) throw failure;
  }
}
