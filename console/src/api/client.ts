/**
 * The console's connection to the replica that served it. Unlike the connection of the adapters it does not send a
 * request again: the admin sees each failure, and decides.
 */
import { CloseCode, createClient } from 'graphql-ws/client';
import { authorizationOf, failureOf, parsed } from '../../../clients/connection/http.ts';
import { finalErrors, type GraphQLAnswerError, isServerFault } from '../../../clients/connection/request-error.ts';
import { serviceRestart } from '../../../clients/connection/wires/race.ts';
import { consoleLimits } from '../../../common/limits/console.ts';
import { dataOf, RequestError, unreachableError } from './errors.ts';
import type { Operation } from './operation.ts';
import { serverUrl } from './served.ts';

export type Extensions = Readonly<Record<string, unknown>>;

export interface RequestOptions {
  readonly extensions?: Extensions | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A GraphQL response as the server sent it. */
export interface Answer<Result> {
  readonly data?: Result | null;
  readonly errors?: readonly GraphQLAnswerError[];
  readonly extensions?: Extensions & { readonly causality?: { readonly token?: string } };
}

export interface Observer<Result> {
  /** After a lost connection the subscription starts again, with a first event. */
  next(data: Result): void;
  /** The server has ended the subscription for good. */
  error?(error: RequestError): void;
  complete?(): void;
}

export interface Api {
  /** For code that sends requests by itself. Undefined on an open server. */
  readonly secret: string | undefined;
  /** @throws {RequestError} the answer has errors, or there is none @throws the signal's reason */
  request<R, V>(operation: Operation<R, V>, variables: NoInfer<V>, options?: RequestOptions): Promise<R>;
  /** Like `request`, but returns the whole answer, with its errors and extensions. */
  send<R, V>(operation: Operation<R, V>, variables: NoInfer<V>, options?: RequestOptions): Promise<Answer<R>>;
  /** @returns a function that ends the subscription */
  subscribe<R, V>(
    operation: Operation<R, V>,
    variables: NoInfer<V>,
    observer: Observer<NoInfer<R>>,
    options?: Pick<RequestOptions, 'extensions'>,
  ): () => void;
  /**
   * `fetch` as the admin.
   * @param path below the server's address, such as `attachments` @throws {RequestError} the status is 400 or more
   */
  fetch(path: string, init?: RequestInit): Promise<Response>;
}

export interface ClientEvents {
  /** The WebSocket has opened, or is lost. */
  connected(isConnected: boolean): void;
  /** The server does not take the secret. */
  refused(): void;
}

export interface Client extends Api {
  /** Ends the wait before the next attempt to connect. */
  reconnect(): void;
  close(): void;
}

const endpoint = new URL('graphql', serverUrl);

/** Each pause is twice as long as the one before, up to a limit. */
const pauseBefore = (attempt: number) =>
  Math.min(consoleLimits.pageRetryMilliseconds * 2 ** attempt, consoleLimits.pageLongestRetryMilliseconds);

/** The server pings every 12 seconds, so a longer silence means that the network has dropped the connection. */
const longestSilenceMilliseconds = 30_000;

/** On an open server, only a request that says so reaches the collections with `api: false`. */
const asAdmin = (extensions: Extensions = {}) => (extensions.viewAs ? extensions : { ...extensions, asAdmin: true });

/** The server does not count the console's requests as uses of deprecated fields. */
export const fromConsole = { fromConsole: true };

const ownExtensions = (extensions?: Extensions) => ({ ...asAdmin(extensions), ...fromConsole });

const closeCodeOf = (event: unknown) => (event instanceof CloseEvent ? event.code : undefined);

export function openClient(secret: string | undefined, events: ClientEvents): Client {
  let silence: ReturnType<typeof setTimeout> | undefined;
  const heard = () => {
    clearTimeout(silence);
    silence = setTimeout(() => socket.terminate(), longestSilenceMilliseconds);
  };
  const socket = createClient({
    url: endpoint.href.replace(/^http/, 'ws'),
    connectionParams: authorizationOf(secret),
    // Each subscription starts itself again, as graphql-ws gives up at some close codes.
    retryAttempts: 0,
    lazyCloseTimeout: 5_000,
    on: {
      connecting: heard,
      message: heard,
      connected: () => events.connected(true),
      closed(event) {
        clearTimeout(silence);
        const code = closeCodeOf(event);
        if (code === CloseCode.Unauthorized) events.refused();
        // After a replica's restart code, the next attempt tells whether another one answers.
        else if (code !== 1000 && code !== serviceRestart) events.connected(false);
      },
    },
  });
  /** The subscriptions that wait to start again. */
  const waiting = new Map<() => void, ReturnType<typeof setTimeout>>();
  const stopWaiting = (start: () => void) => {
    clearTimeout(waiting.get(start));
    waiting.delete(start);
  };
  const wake = () => {
    for (const start of [...waiting.keys()]) start();
  };
  socket.on('connected', wake);

  async function answerTo(path: string, init: RequestInit = {}): Promise<Response> {
    const url = new URL(path.replace(/^\/+/, ''), serverUrl);
    const headers = new Headers(init.headers);
    if (secret !== undefined && url.origin === serverUrl.origin) headers.set('authorization', `Bearer ${secret}`);
    return await fetch(url, { ...init, headers }).catch(() => {
      init.signal?.throwIfAborted();
      throw unreachableError();
    });
  }

  function failure(response: Response, text: string): RequestError {
    const error = failureOf(new URL(response.url), response, parsed(text));
    return error instanceof RequestError ? error : unreachableError();
  }

  const send: Api['send'] = async <R, V>({ text }: Operation<R, V>, variables: V, options: RequestOptions = {}) => {
    const { extensions, signal } = options;
    const body = JSON.stringify({ query: text, variables, extensions: ownExtensions(extensions) });
    const headers = { 'content-type': 'application/json' };
    const response = await answerTo('graphql', { method: 'POST', headers, body, signal });
    const json = await response.text().catch(() => '');
    signal?.throwIfAborted();
    // With `viewAs`, it may be the user who is refused. The WebSocket tells of the secret in any case.
    if (response.status === 401 && extensions?.viewAs === undefined) events.refused();
    const answer = parsed<Answer<R>>(json);
    if (answer?.data === undefined && !Array.isArray(answer?.errors)) throw failure(response, json);
    return answer;
  };

  return {
    secret,
    send,
    request: async (operation, variables, options) => dataOf(await send(operation, variables, options)),
    async fetch(path, init) {
      const response = await answerTo(path, init);
      if (response.status < 400) return response;
      const text = await response.text();
      const errors = parsed(text)?.errors;
      throw Array.isArray(errors) ? new RequestError(errors) : failure(response, text);
    },
    subscribe<R, V>(
      { text }: Operation<R, V>,
      variables: V,
      observer: Observer<R>,
      { extensions }: RequestOptions = {},
    ) {
      let leave = () => {};
      let attempt = 0;
      const start = () => {
        stopWaiting(start);
        let isOver = false;
        const end = (errors?: readonly GraphQLAnswerError[]) => {
          if (isOver) return;
          leave();
          const error = errors && new RequestError(errors);
          if (error !== undefined && (!error.isTemporary || isServerFault(error))) {
            observer.error?.(error);
          } else waiting.set(start, setTimeout(start, pauseBefore(attempt++)));
        };
        const unsubscribe = socket.subscribe<R>(
          { query: text, variables: Object(variables), extensions: ownExtensions(extensions) },
          {
            next({ data, errors }) {
              if (errors) end(errors);
              else if (data && !isOver) {
                attempt = 0;
                observer.next(data);
              }
            },
            error(error) {
              if (Array.isArray(error)) end(error);
              else if (error instanceof CloseEvent && error.code === CloseCode.BadRequest) {
                end(finalErrors('BAD_REQUEST', error.reason));
              } else end();
            },
            complete: () => isOver || observer.complete?.(),
          },
        );
        leave = () => {
          isOver = true;
          unsubscribe();
        };
      };
      start();
      return () => {
        stopWaiting(start);
        leave();
      };
    },
    reconnect: wake,
    close() {
      for (const start of [...waiting.keys()]) stopWaiting(start);
      Promise.resolve(socket.dispose()).catch(() => undefined);
    },
  };
}
