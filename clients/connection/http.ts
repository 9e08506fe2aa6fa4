/** One request over HTTP, and what its answer means. It may come from a proxy, or from the app's own server. */

import { isCookieAuthorization } from '../../common/cookie-user.ts';
import { lineLimits } from '../../common/limits/lines.ts';
import { withProtocol } from '../../common/protocol.ts';
import { utf8Length } from '../../common/utf8.ts';
import type { Address } from './address.ts';
import type { Reachability } from './reachability.ts';
import {
  BlockedError,
  finalErrors,
  type GraphQLAnswerError,
  notReached,
  RequestError,
  temporaryErrors,
} from './request-error.ts';
import { retryAfterIn } from './retry-after.ts';
import { anySignal, unlessAborted } from './signals.ts';
import type { Expectation, Watchdog, WatchedRequest } from './watchdog.ts';

export interface Answer<Data> {
  readonly data: Data;
  /** The causality token of the state that the answer shows; undefined if it shows no data. */
  readonly token: string | undefined;
  /** The time of the server, in whole seconds as milliseconds; undefined if the page may not read it. */
  readonly date: number | undefined;
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export interface Post {
  readonly fetch: Fetch;
  readonly url: Address;
  readonly body: string;
  readonly accessToken: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
}

export interface Exchange extends Post {
  /** A member that Tideline's answer has, if that is known. */
  readonly member?: string | undefined;
  readonly expectation: Expectation;
  /** Whether other requests succeed, so that a failure of this request says nothing about the network. */
  readonly failsAlone?: (() => boolean) | undefined;
}

/** A request has ended after seconds without a byte. */
export class SilenceError extends Error {
  readonly code = 'NO_ANSWER';
  /** @see WatchedRequest.hasStalled */
  readonly hasStalled: boolean;

  constructor(url: Address, hasStalled: boolean) {
    super(`${url.href} ${hasStalled ? 'does not answer in time' : 'loses the connection before it answers'}`);
    this.hasStalled = hasStalled;
  }
}

/** Codes with which a server turns a request away unread. Rules and custom resolvers use some of them, too. */
const admissionCodes: ReadonlySet<unknown> = new Set([
  'FORBIDDEN',
  'METHOD_NOT_ALLOWED',
  'NOT_ACCEPTABLE',
  'NOT_FOUND',
  'UNSUPPORTED_MEDIA_TYPE',
  'UNTRUSTED_DOCUMENT',
]);

export function authorizationOf(accessToken: string | undefined): Record<string, string> {
  if (accessToken === undefined) return {};
  return { authorization: isCookieAuthorization(accessToken) ? accessToken : `Bearer ${accessToken}` };
}

/** The client passes its headers as plain objects. A probe has none, and stays short, as it repeats on slow lines. */
export const namingProtocol =
  (fetch: Fetch): Fetch =>
  (url, init) =>
    fetch(
      url,
      init.headers ? { ...init, headers: withProtocol(Object.fromEntries(Object.entries(init.headers))) } : init,
    );

export function post({ fetch, url, body, accessToken, headers, signal }: Post): Promise<Response> {
  return fetch(url.href, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers, ...authorizationOf(accessToken) },
    body,
    signal: signal ?? null,
  });
}

/** @throws {BlockedError} @throws {RequestError} the server refused it @throws {Error} there is no answer */
export async function exchange<Data>(
  request: Exchange,
  reachability: Reachability,
  watchdog: Watchdog,
): Promise<Answer<Data>> {
  const { member, expectation } = request;
  const watched = watchdog.watch({ ...expectation, bytes: utf8Length(request.body) });
  const ended = reachability.watch(() => watched.end());
  const signal = request.signal ? anySignal([request.signal, watched.signal]) : watched.signal;
  let isTideline = false;
  try {
    const response = await post({ ...request, signal });
    const data = parsed<Data>(await unlessAborted(textOf(response, watched), signal));
    const isAnswer =
      response.ok && data !== undefined && data.errors === undefined && (member === undefined || member in data);
    isTideline = isAnswer || errorsIn(data) !== undefined;
    if (!isAnswer) throw failureOf(request.url, response, data);
    const { headers } = response;
    return {
      data,
      token: headers.get('causality-token') ?? undefined,
      date: Date.parse(headers.get('date') ?? '') || undefined,
    };
  } catch (error) {
    const wasSilent = performance.now() - watched.heardAt >= lineLimits.quietMilliseconds;
    throw wasSilent && !isTideline ? new SilenceError(request.url, watched.hasStalled) : error;
  } finally {
    ended();
    watched.end();
    if (isTideline) reachability.answered();
    else if (!request.signal?.aborted && !request.failsAlone?.()) reachability.lost();
  }
}

async function textOf(response: Response, watched: WatchedRequest): Promise<string> {
  watched.heard();
  // React Native has no streams, and node-fetch has Node's.
  const pieces = typeof TextDecoder === 'undefined' ? undefined : response.body?.getReader?.();
  if (pieces === undefined) return await response.text();
  const decoder = new TextDecoder();
  let text = '';
  for (let piece = await pieces.read(); !piece.done; piece = await pieces.read()) {
    watched.heard();
    text += decoder.decode(piece.value, { stream: true });
  }
  return text + decoder.decode();
}

type Body = { readonly data?: unknown; readonly errors?: readonly GraphQLAnswerError[] };

/** @returns undefined unless the text is a JSON object */
export function parsed<Data>(text: string): (Data & Body) | undefined {
  try {
    const json = JSON.parse(text);
    return typeof json === 'object' && json !== null ? json : undefined;
  } catch {
    return undefined;
  }
}

/** @returns undefined unless they are Tideline's */
function errorsIn(body: Body | undefined): readonly GraphQLAnswerError[] | undefined {
  const errors = Array.isArray(body?.errors) ? body.errors : [];
  return errors.some((error) => error?.extensions?.retry !== undefined) ? errors : undefined;
}

export function failureOf(url: Address, { ok, status, headers }: Response, body: Body | undefined): Error {
  const errors = errorsIn(body);
  const retryAfter = retryAfterIn(headers);
  if (errors !== undefined) {
    const isTurnedAway = ({ path, extensions }: GraphQLAnswerError) =>
      admissionCodes.has(extensions?.code) && path === undefined && extensions?.argument === undefined;
    const isBlocked = status === 401 || (!ok && body?.data === undefined && errors.every(isTurnedAway));
    if (!isBlocked) return Object.assign(new RequestError(errors, retryAfter), { answer: body });
    return errors[0]?.extensions?.code === 'NOT_FOUND' ? notReached(url, 'answers 404') : new BlockedError(errors);
  }
  const answered = `answers ${status} (${headers.get('content-type') ?? 'no content'})`;
  if (status === 429 || (status === 503 && retryAfter !== undefined)) {
    const code = status === 429 ? 'RATE_LIMITED' : 'SERVER_BUSY';
    return new RequestError(temporaryErrors(code, `${url.href} ${answered}`), retryAfter);
  }
  if (status >= 500 || status === 408) return new Error(`${url.href} ${answered}`);
  if (status === 401) return new BlockedError(finalErrors('UNAUTHENTICATED', `${url.href} ${answered}: sign in again`));
  if (status !== 413) return notReached(url, `${answered}, and not as Tideline does`);
  return new RequestError(finalErrors('PAYLOAD_TOO_LARGE', `${url.href} ${answered}: send less at once`));
}
