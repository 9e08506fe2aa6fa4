/** The GraphQL endpoint that a connection uses, and the questions that the connection asks it on its own account. */

import { type Address, addressOf } from './address.ts';
import { probes } from './documents.ts';
import { type Answer, type Exchange, exchange, type Fetch, post } from './http.ts';
import type { Reachability } from './reachability.ts';
import { BlockedError, notReached, RequestError, type Waiting } from './request-error.ts';
import { timeoutSignal } from './signals.ts';
import { WritableStore } from './store.ts';
import { type User, userOf } from './users.ts';
import { Watchdog } from './watchdog.ts';

export type { Waiting };

/** How long the answer to a probe may take, in milliseconds. */
const longestProbe = 5_000;

export class Endpoint {
  readonly watchdog: Watchdog;
  /** The last address, as the app has written it. */
  readonly url = new WritableStore('');
  readonly #url: string | (() => string);
  readonly #accessToken: () => string | undefined;
  readonly #reachability: Reachability;
  readonly #fetch: Fetch;
  /** Requests and live queries use the same replica, until it fails. */
  #address: Address | undefined;
  #lastAddress: string | undefined;
  #probe: Promise<unknown> | undefined;

  constructor(
    url: string | (() => string),
    accessToken: () => string | undefined,
    reachability: Reachability,
    fetch: Fetch,
  ) {
    this.#fetch = fetch;
    this.#reachability = reachability;
    this.#url = url;
    this.#accessToken = accessToken;
    this.watchdog = new Watchdog(
      (signal) => this.#probeLine(signal),
      () => reachability.lost(),
    );
  }

  get address(): Address {
    if (this.#address) return this.#address;
    const url = typeof this.#url === 'function' ? this.#url.call(undefined) : this.#url;
    const address = addressOf(url, globalThis.location?.href);
    this.#address = address;
    this.#lastAddress = address.href;
    this.url.set(String(url));
    return address;
  }

  get lastAddress(): string | undefined {
    try {
      return this.#lastAddress ?? this.address.href;
    } catch {
      // Requests report a wrong `url`.
      return undefined;
    }
  }

  /** The server at this address failed: the next attempt may find another one. */
  leave(address: Address | undefined): void {
    if (this.#address === address) this.#address = undefined;
  }

  /** One attempt. @see exchange */
  exchange<Data>(request: Omit<Exchange, 'fetch'>): Promise<Answer<Data>> {
    return exchange({ ...request, fetch: this.#fetch }, this.#reachability, this.watchdog);
  }

  /** Asks whose token this is. @throws {BlockedError} @throws {Error} there is no answer */
  async identify(accessToken: string): Promise<User> {
    try {
      const { viewer } = await this.#ask<{ viewer?: { subject: unknown } }>(probes.viewer, accessToken);
      return userOf(viewer?.subject);
    } catch (error) {
      if (error instanceof RequestError && !error.isTemporary && !(error instanceof BlockedError))
        return userOf(undefined);
      throw error;
    }
  }

  /**
   * A browser does not tell a page why a WebSocket did not open, nor what another origin answered without CORS. If the
   * endpoint answers both before and after such a failure, the network is not the cause.
   * @returns a function to call after each of these failures
   */
  diagnosis(
    problem: string,
    waiting?: Waiting,
    signal?: AbortSignal,
  ): (url: Address, attempt: number) => Promise<void> {
    let answeredAt: number | undefined;
    return async (url, attempt) => {
      if (waiting === undefined || attempt === 0 || signal?.aborted) return;
      this.#probe ??= this.#ask(probes.typename, this.#accessToken(), timeoutSignal(longestProbe))
        .catch((error: unknown) => error)
        .finally(() => {
          this.#probe = undefined;
        });
      const outcome = await this.#probe;
      if (signal?.aborted) return;
      if (outcome instanceof BlockedError) waiting(outcome, attempt);
      if (outcome instanceof Error) return;
      if (answeredAt === attempt - 1) waiting(notReached(url, problem), attempt);
      answeredAt = attempt;
    };
  }

  /**
   * Sends a probe. One to another origin must need no CORS preflight: Chromium does not abort a preflight with its
   * request, so six probes during an outage would occupy all its connections.
   */
  #probeLine(signal: AbortSignal): Promise<Response> {
    const url = this.address;
    const query = probes.typename;
    const origin = globalThis.document?.location?.origin;
    if (origin === undefined || url.href.startsWith(`${origin}/`))
      return post({
        fetch: this.#fetch,
        url,
        body: JSON.stringify({ query }),
        accessToken: this.#accessToken(),
        signal,
      });
    const target = new URL(url.href);
    target.searchParams.set('query', query);
    return this.#fetch(target.href, { cache: 'no-store', signal });
  }

  async #ask<Data>(query: string, accessToken: string | undefined, signal?: AbortSignal): Promise<Data> {
    const url = this.address;
    try {
      const request = { url, body: JSON.stringify({ query }), accessToken, signal, member: 'data' };
      return (await this.exchange<{ data: Data }>({ ...request, expectation: { isPrompt: true } })).data.data;
    } catch (error) {
      this.leave(url);
      throw error;
    }
  }
}
