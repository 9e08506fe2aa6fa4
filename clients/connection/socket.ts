/** The WebSocket of one user. The server keeps the identity that opened it, so the next user gets another. */

import type { FormattedExecutionResult } from 'graphql';
import { type Client, CloseCode, createClient } from 'graphql-ws/client';
import type { Address } from './address.ts';
import type { DeviceClock } from './device-clock.ts';
import { authorizationOf } from './http.ts';
import type { Reachability } from './reachability.ts';
import { BlockedError, finalErrors, type GraphQLAnswerError, RequestError } from './request-error.ts';

export interface SocketOptions {
  address(): Address;
  /** The connection to this address is lost. */
  lost(address: Address | undefined): void;
  accessToken(): string | undefined;
  readonly reachability: Reachability;
  readonly clock: DeviceClock;
  readonly webSocketImpl: unknown;
}

export interface Operation {
  readonly query: string;
  readonly variables: Record<string, unknown>;
}

export interface ReadOptions {
  /** Whether the variables have a token from pages of `changes`, which are read anew for each attempt. */
  readonly readsPages?: boolean | undefined;
  /** Takes each whole result in the place of `next`. Errors beside `data` then do not end the subscription. */
  readonly results?: ((result: FormattedExecutionResult<unknown, unknown>) => void) | undefined;
  /** Is called if the server ends the subscription without an error. */
  readonly completed?: (() => void) | undefined;
}

/** A WebSocket counts as lost after this many milliseconds of silence. */
const longestSilence = 30_000;

/** A replica that shuts down sends its clients to the others. */
export const serviceRestart = 1012;

/** Close codes with which the server answers. */
const answers: ReadonlySet<number | undefined> = new Set([
  serviceRestart,
  CloseCode.BadRequest,
  CloseCode.Unauthorized,
  CloseCode.Forbidden,
]);

export class Socket {
  readonly #client: Client;
  /** Each ends a subscription. */
  readonly #ends = new Set<() => void>();
  /** Whether the last attempt to connect came as far as an open WebSocket. */
  hasOpened = false;
  #isAcknowledged = false;
  /** Whether the server took the token at the last attempt to connect. */
  #wasAcknowledged = false;

  constructor({ address, lost, accessToken, reachability, clock, webSocketImpl }: SocketOptions) {
    // A device that changes its network does not notice that its connection is gone.
    let silence: ReturnType<typeof setTimeout> | undefined;
    const cut = () => this.#client.terminate();
    const heard = () => {
      this.hasOpened = true;
      clearTimeout(silence);
      silence = setTimeout(cut, longestSilence);
    };
    let used: Address | undefined;
    let greeted = clock.now();
    let unwatch = () => {};
    const implementation = webSocketImpl ?? globalThis.WebSocket;
    this.#client = createClient({
      url: () => {
        this.hasOpened = this.#wasAcknowledged = false;
        used = address();
        return used.href.replace(/^http/, 'ws');
      },
      connectionParams: () => {
        greeted = clock.now();
        return { ...authorizationOf(accessToken()), wantsTime: true };
      },
      webSocketImpl: isClass(implementation) ? hearingErrors(implementation) : implementation,
      // The connection subscribes again, as it has to ask for the variables first.
      retryAttempts: 0,
      // Browsers hide the server's own pings from a page, so only the answers to these end a silence.
      keepAlive: longestSilence / 2,
      on: {
        connecting: () => {
          unwatch = reachability.watch(cut);
          clearTimeout(silence);
          silence = setTimeout(cut, longestSilence);
        },
        opened: heard,
        connected: (_, payload) => {
          // W41. A device that has only read must know its offset before it goes offline, too.
          if (typeof payload?.time === 'number') clock.measure(payload.time, greeted);
          this.#isAcknowledged = this.#wasAcknowledged = true;
        },
        message: () => {
          heard();
          reachability.answered();
        },
        closed: (event) => {
          clearTimeout(silence);
          unwatch();
          this.#isAcknowledged = false;
          const code = isClosed(event) ? event.code : undefined;
          // 1000: no live query is left.
          if (code === 1000) return;
          lost(used);
          // A WebSocket that never opened may have been stopped by a proxy that passes requests on.
          if (this.hasOpened && !answers.has(code)) reachability.lost();
        },
      },
    });
  }

  /**
   * Resolves if the signal or the network ends the subscription, or a server that stops.
   * @returns the error with which the server has ended it, if that is temporary
   * @throws {BlockedError} the server refused the token @throws {RequestError} @throws what `next` throws
   */
  async subscribe<Data>(
    operation: Operation,
    next: (data: Data) => void,
    signal: AbortSignal,
    { readsPages, results, completed }: ReadOptions = {},
  ): Promise<RequestError | undefined> {
    if (signal.aborted) return undefined;
    let end = () => {};
    return await new Promise<RequestError | undefined>((resolve, reject) => {
      let isEnded = false;
      const fail = (errors: readonly GraphQLAnswerError[]) => {
        const error = new RequestError(errors);
        isEnded = true;
        // A35. A reader gets its next token from the pages that it reads before each attempt.
        if (error.isTemporary || (readsPages && errors[0]?.extensions?.resumeFrom === 'changes')) resolve(error);
        else reject(error);
      };
      const leave = this.#client.subscribe<Data>(operation, {
        next(result) {
          if (isEnded) return;
          const { data, errors } = result;
          try {
            if (results && (data !== undefined || !errors)) results(result);
            else if (errors) fail(errors);
            else if (data) next(data);
          } catch (error) {
            reject(error);
          }
        },
        error: (error) => {
          if (Array.isArray(error)) fail(error);
          else if (!isClosed(error)) resolve(undefined);
          else if (error.code === CloseCode.BadRequest) fail(finalErrors('BAD_REQUEST', error.reason));
          else if (this.#isRefusalOfToken(error.code)) {
            reject(new BlockedError(finalErrors('UNAUTHENTICATED', error.reason)));
          } else resolve(undefined);
        },
        complete() {
          if (!isEnded) completed?.();
          resolve(undefined);
        },
      });
      end = () => {
        isEnded = true;
        leave();
        resolve(undefined);
      };
      signal.addEventListener('abort', end);
      this.#ends.add(end);
    }).finally(() => {
      signal.removeEventListener('abort', end);
      this.#ends.delete(end);
      end();
    });
  }

  /** W28. A token that expires while the WebSocket is open is no error: the next attempt may have a new one. */
  #isRefusalOfToken(code: number): boolean {
    return code === CloseCode.Unauthorized || (code === CloseCode.Forbidden && !this.#wasAcknowledged);
  }

  /** @returns undefined unless the WebSocket is open until the answer comes @throws {RequestError} */
  async send<Data>(operation: Operation, signal: AbortSignal): Promise<Data | undefined> {
    if (!this.#isAcknowledged) return undefined;
    let answer: Data | undefined;
    const keep = (data: Data) => {
      answer = data;
    };
    const refusal = await this.subscribe(operation, keep, signal);
    if (refusal !== undefined) throw refusal;
    return answer;
  }

  /** Ends its subscriptions at once, and closes the WebSocket. */
  async dispose(): Promise<void> {
    for (const end of this.#ends) end();
    try {
      const disposed = this.#client.dispose();
      // It awaits the handshake, which a silent network never ends.
      if (!this.#isAcknowledged) this.#client.terminate();
      await disposed;
    } catch {
      // It was about to connect.
    }
  }
}

/** graphql-ws checks the rest. */
const isClass = (value: unknown): value is typeof WebSocket => typeof value === 'function';

/** graphql-ws stops listening when it terminates a socket. One of `ws` that still connects then throws its error. */
const hearingErrors = (Base: typeof WebSocket): typeof WebSocket =>
  class extends Base {
    constructor(...parameters: ConstructorParameters<typeof WebSocket>) {
      super(...parameters);
      // graphql-ws also takes a class that has only the `on…` properties.
      this.addEventListener?.('error', () => {});
    }
  };

const isClosed = (error: unknown): error is { readonly code: number; readonly reason: string } =>
  typeof error === 'object' && error !== null && 'code' in error && 'reason' in error;
