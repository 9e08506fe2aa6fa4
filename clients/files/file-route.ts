/** Single requests to the routes of attachments, with the token of one user. */
import type { Connection } from '../connection/connection.ts';
import { failureOf, parsed } from '../connection/http.ts';
import { BlockedError, finalErrors, RequestError } from '../connection/request-error.ts';
import { anySignal, timeoutSignal } from '../connection/signals.ts';
import type { User } from '../connection/users.ts';

export interface FileRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PATCH' | 'DELETE';
  /** Below `/attachments/`. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer>;
}

export interface FileAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Undefined unless the answer is JSON. */
  readonly json: Readonly<Record<string, unknown>> | undefined;
  /** What the answer means if the caller did not expect it. */
  failure(): Error;
}

/** Time for one chunk on a very slow network. */
const longestAnswerMilliseconds = 90_000;

/** Browsers open six connections to a server, and mutations need some of them. */
const requestsAtOnce = 3;

const notPassedOn = (status: number) =>
  new BlockedError(
    finalErrors(
      'NOT_FOUND',
      `/attachments answers ${status}, and not as Tideline does: let proxies and routes pass it on`,
    ),
  );

export class FileRoute {
  readonly #connection: Connection;
  readonly #user: User;
  readonly #signal: AbortSignal;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(connection: Connection, user: User, signal: AbortSignal) {
    this.#connection = connection;
    this.#user = user;
    this.#signal = signal;
  }

  /** @throws {RequestError} another user is signed in @throws {Error} there is no answer */
  async send(request: FileRequest): Promise<FileAnswer> {
    if (this.#running < requestsAtOnce) this.#running += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const done = new AbortController();
    try {
      return await this.#send(
        request,
        anySignal([this.#signal, done.signal, timeoutSignal(longestAnswerMilliseconds)]),
      );
    } finally {
      done.abort();
      const next = this.#waiting.shift();
      if (next) next();
      else this.#running -= 1;
    }
  }

  async #send({ path, ...init }: FileRequest, signal: AbortSignal): Promise<FileAnswer> {
    // V22. The browser's cache would keep a file after the right to read it has ended.
    const response = await this.#connection.fetchAs(this.#user, `attachments/${path}`, {
      ...init,
      cache: 'no-store',
      signal,
    });
    const { ok, status, headers } = response;
    const isFile = ok && !path.startsWith('uploads');
    const bytes = new Uint8Array(isFile ? await response.arrayBuffer() : new ArrayBuffer(0));
    const json = isFile ? undefined : parsed<Record<string, unknown>>(await response.text());
    const failure = () => {
      const error = failureOf({ href: '/attachments' }, response, json);
      return error instanceof RequestError && error.code === 'NOT_FOUND' ? notPassedOn(status) : error;
    };
    return { status, headers, bytes, json, failure };
  }
}

/** Whether the server has judged this very file. Anything else may pass. */
export const isRefusal = (error: unknown): error is RequestError =>
  error instanceof RequestError &&
  !(error instanceof BlockedError) &&
  !error.isTemporary &&
  error.code !== 'INTERNAL_SERVER_ERROR';
