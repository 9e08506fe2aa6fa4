/** A client for a running server's GraphQL API: one request at a time, retried while the server is away. */

import { isRecord } from '../../common/is-record.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { printable } from '../../common/printable.ts';

/** The server processed the request and refused it. */
export class RefusedError extends Error {
  readonly code: string;
  /** The refused argument: `extensions.argument`, or the `extensions.path` of a type mismatch. */
  readonly argument: string | undefined;
  constructor(code: string, message: string, argument: string | undefined) {
    super(message);
    this.code = code;
    this.argument = argument;
  }
}

/** What a command prints of an error. */
export function messageOf(error: unknown): string {
  if (error instanceof RefusedError) return `${error.code}: ${error.message}`;
  return error instanceof Error ? error.message : String(error);
}

/** Retrying the request would not help. */
export class UnusableServerError extends Error {}

/** There was no response, or one that asks to retry later. */
class AwayError extends Error {}

class UnreachableError extends AwayError {}

export const remedyIfAway = 'Start the server, or say where it is with --url or PORT';

/** Codes with which the server asks to retry the same request later. */
const temporaryCodes = new Set([
  'STORE_UNAVAILABLE',
  'OUTCOME_UNKNOWN',
  'REPLICA_BEHIND',
  'TRANSACTION_CONFLICT',
  'RATE_LIMITED',
  'SERVER_BUSY',
]);

const temporaryStatuses = new Set([429, 502, 503, 504]);

export interface ServerOptions {
  readonly url: string;
  /** A user's token, or the ADMIN_SECRET of the server; undefined to stay anonymous. */
  readonly bearer?: string | undefined;
  /** Ends the waiting for a server that is away. A running request is finished. */
  readonly stopped?: AbortSignal;
  /** Called once each time the server goes away; prints the problem by default. */
  readonly onAway?: (problem: string) => void;
  readonly patienceMilliseconds?: number;
  /** Sent with every operation. */
  readonly extensions?: object;
}

export class Server {
  readonly #options: ServerOptions;
  #token: string | undefined;

  constructor(options: ServerOptions) {
    this.#options = options;
  }

  /**
   * Returns the `data` of one operation. It sees everything that earlier operations saw or wrote, whichever replica
   * answers. It may be sent more than once, so it must be idempotent.
   * @throws {RefusedError} @throws {UnusableServerError}
   */
  ask(query: string, variables: Readonly<Record<string, unknown>>, extensions = {}): Promise<Record<string, unknown>> {
    return this.askWithJson(query, JSON.stringify(variables), extensions);
  }

  /** Like `ask`. @param variables a JSON object */
  askWithJson(query: string, variables: string, extensions = {}): Promise<Record<string, unknown>> {
    return this.#patiently(() => this.#askOnce(query, variables, extensions));
  }

  /**
   * The response to a GET request, also one that refuses it. Its body may take any time.
   * @param path beside that of the GraphQL API: `attachments`
   * @throws {UnusableServerError}
   */
  get(path: string): Promise<Response> {
    return this.request(path, 'GET');
  }

  /** Like `get`. The request may be sent more than once. */
  request(path: string, method: 'GET' | 'POST'): Promise<Response> {
    const { url } = this.#options;
    return this.#patiently(async () => {
      const late = new AbortController();
      const onLate = () => late.abort(new DOMException('no answer', 'TimeoutError'));
      const timer = setTimeout(onLate, commandLimits.clientRequestMilliseconds);
      const response = await fetch(new URL(path, url), { method, headers: this.#authorization, signal: late.signal })
        .catch((error: unknown) => Promise.reject(awayOrUnusable(url, error)))
        .finally(() => clearTimeout(timer));
      if (!temporaryStatuses.has(response.status)) return response;
      await response.body?.cancel();
      throw new AwayError(`it answers with status ${response.status}`);
    });
  }

  get #authorization(): Readonly<Record<string, string>> {
    const { bearer } = this.#options;
    return bearer === undefined ? {} : { authorization: `Bearer ${bearer}` };
  }

  async #patiently<Result>(attempt: () => Promise<Result>): Promise<Result> {
    const { url, stopped, onAway = console.error } = this.#options;
    const giveUpAt = Date.now() + (this.#options.patienceMilliseconds ?? commandLimits.clientPatienceMilliseconds);
    for (let wait = 250, isReported = false; ; wait = Math.min(wait * 2, 5_000)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof AwayError)) throw error;
        const problem = `${url}: ${error.message}`;
        const remedy = error instanceof UnreachableError ? `. ${remedyIfAway}` : '';
        if (stopped?.aborted || Date.now() + wait > giveUpAt) throw new UnusableServerError(`${problem}${remedy}`);
        if (!isReported) onAway(`${problem}; trying again${remedy}`);
        isReported = true;
        await pause(wait, stopped);
      }
    }
  }

  async #askOnce(query: string, variables: string, given: object): Promise<Record<string, unknown>> {
    const usual = { causality: { token: this.#token }, asAdmin: true, generic: true, ...this.#options.extensions };
    const extensions = JSON.stringify({ ...usual, ...given });
    const json = `{"query":${JSON.stringify(query)},"variables":${variables},"extensions":${extensions}}`;
    const { status, body } = await this.#post(json);
    if (!isRecord(body) || !('data' in body || 'errors' in body)) {
      if (status === 429 || status >= 500) throw new AwayError(`it answers with status ${status}`);
      const problem = `it answers with status ${status}, but not with a GraphQL response`;
      throw new UnusableServerError(`${this.#options.url}: ${problem}: give Tideline's address with --url`);
    }
    const refused = firstRefusal(body.errors);
    if (refused?.code === 'TOKEN_UNREACHABLE' && this.#token !== undefined) {
      this.#token = undefined;
      return this.#askOnce(query, variables, given);
    }
    if (refused !== undefined && temporaryCodes.has(refused.code)) throw new AwayError(refused.message);
    // Everything else would get these, too. The rules may refuse a user one document, and allow the next.
    if (refused?.code === 'UNAUTHENTICATED' || (refused?.code === 'FORBIDDEN' && this.#options.bearer === undefined)) {
      const orUser = refused.message.includes('for the admin only') ? '' : ", or TIDELINE_TOKEN to a user's token";
      const remedy = `set ADMIN_SECRET to the one of the server${orUser}`;
      throw new UnusableServerError(`${refused.message}: ${remedy}`);
    }
    if (refused !== undefined) throw refused;
    this.#token = tokenOf(body.extensions) ?? this.#token;
    return isRecord(body.data) ? body.data : {};
  }

  async #post(json: string): Promise<{ status: number; body: unknown }> {
    const { url } = this.#options;
    let text: string;
    let status: number;
    try {
      const response = await fetch(url, {
        method: 'POST',
        headers: {
          'content-type': 'application/json',
          accept: 'application/graphql-response+json, application/json',
          ...this.#authorization,
        },
        body: json,
        signal: AbortSignal.timeout(commandLimits.clientRequestMilliseconds),
      });
      status = response.status;
      text = await response.text();
    } catch (error) {
      throw awayOrUnusable(url, error);
    }
    return { status, body: parsed(text) };
  }
}

/** Ends early if it is stopped. The console runs this too, so node:timers/promises is no choice. */
function pause(milliseconds: number, stopped: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      stopped?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, milliseconds);
    stopped?.addEventListener('abort', end);
  });
}

export const notUnderstood = (): Error =>
  new UnusableServerError("this is not a response of Tideline's GraphQL API: give the server's address with --url");

/** Reads the data of a query for `documents`. @throws {UnusableServerError} */
export function pageOf({ documents }: Record<string, unknown>) {
  if (!isRecord(documents) || !Array.isArray(documents.nodes) || !isRecord(documents.pageInfo)) throw notUnderstood();
  const { hasNextPage, endCursor } = documents.pageInfo;
  return {
    nodes: documents.nodes.map((node: unknown) => (isRecord(node) ? node : {})),
    total: Number(documents.totalCount),
    hasNextPage: hasNextPage === true,
    endCursor: typeof endCursor === 'string' ? endCursor : undefined,
  };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** fetch only says that it failed. The reason is in its cause: a network error has a code, an invalid URL has none. */
function awayOrUnusable(url: string, error: unknown): Error {
  if (!(error instanceof Error)) return new UnusableServerError(`${url}: ${String(error)}`);
  if (error.name === 'TimeoutError')
    return new AwayError(`no answer within ${commandLimits.clientRequestMilliseconds / 1000} s`);
  const { cause } = error;
  if (!(cause instanceof Error)) return new UnusableServerError(`${url}: ${error.message}`);
  if (!('code' in cause)) return new UnusableServerError(`${url}: ${cause.message}`);
  return new UnreachableError(`it cannot be reached (${String(cause.code)})`);
}

export function firstRefusal(errors: unknown): RefusedError | undefined {
  if (!Array.isArray(errors) || errors.length === 0) return undefined;
  const error: unknown = errors[0];
  const { message, extensions } = isRecord(error) ? error : {};
  const { code, path, argument = path } = isRecord(extensions) ? extensions : {};
  return new RefusedError(
    typeof code === 'string' ? code : 'UNKNOWN',
    typeof message === 'string' ? printable(message) : 'the server gave no reason',
    typeof argument === 'string' ? argument : undefined,
  );
}

function tokenOf(extensions: unknown): string | undefined {
  const causality = isRecord(extensions) ? extensions.causality : undefined;
  const token = isRecord(causality) ? causality.token : undefined;
  return typeof token === 'string' ? token : undefined;
}
