/** Plugins ask for a later attempt by the status 429 or 503. A socket has no status, so the error says it. */
import { GraphQLError, type GraphQLErrorExtensions } from 'graphql';
import { retryOf } from '../../common/errors.ts';
import { isGraphQLError } from '../operation/graphql-errors.ts';

/** The codes for a plugin that names none. */
const temporaryStatuses: ReadonlyMap<unknown, string> = new Map([
  [429, 'RATE_LIMITED'],
  [503, 'SERVER_BUSY'],
]);

/** The wait of a busy server, and of a plugin that says `retry` without a time. */
const briefSeconds = 1;

const secondsByUnit: Readonly<Record<string, number>> = {
  ms: 0.001,
  milli: 0.001,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
  w: 604_800,
};

/** `extensions.http` of an error or a result. */
export interface HttpHead {
  readonly status?: number | undefined;
  /** The spelling of Envelop's rate limiter. */
  readonly statusCode?: number | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** @param retryAfter seconds or a date as in HTTP, or a duration such as `20s`, which Envelop's rate limiter writes */
export function secondsIn(retryAfter: string, now: number): number | undefined {
  const [, amount, unit = 's'] = /^([\d.]+) *(?:(ms|milli|[smhdw])[a-z]*)?$/.exec(retryAfter.toLowerCase()) ?? [];
  const seconds = retryAfter.endsWith('GMT')
    ? (Date.parse(retryAfter) - now) / 1_000
    : Number(amount) * Number(secondsByUnit[unit]);
  return Number.isFinite(seconds) ? Math.max(0, Math.ceil(seconds)) : undefined;
}

export const isTemporaryStatus = (status: unknown): boolean => temporaryStatuses.has(status);

const isRetryAfter = ([name]: readonly [string, string]): boolean => name.toLowerCase() === 'retry-after';

/** Whether a status blames the server or the network, and not the request. */
const isFailure = (status = 0): boolean => status === 408 || status >= 500;

/**
 * `retryAssumed` marks an error whose plugin has given a status, but neither a wait nor `retry`.
 * @param ofResult the head of the result that has the error
 * @returns the same object if the status says nothing about a later attempt
 */
export function laterExtensions(extensions: GraphQLErrorExtensions, ofResult?: HttpHead): GraphQLErrorExtensions {
  const head: HttpHead = extensions.http ?? ofResult ?? {};
  const status = head.status ?? head.statusCode;
  const usualCode = temporaryStatuses.get(status);
  if (usualCode === undefined && !isFailure(status)) return extensions;
  if (extensions.retry === 'never' || extensions.retry === 'elsewhere' || extensions.retryAssumed) return extensions;
  const given = Object.entries(head.headers ?? {});
  const asked = secondsIn(String(given.find(isRetryAfter)?.[1] || extensions.retryAfterSeconds), Date.now());
  const isSaid = asked !== undefined || extensions.retry === 'same';
  if (!isSaid && usualCode === undefined) return { ...extensions, retryAssumed: true };
  const retryAfterSeconds = asked ?? (isSaid || status === 503 ? briefSeconds : undefined);
  const others = Object.fromEntries(given.filter((header) => !isRetryAfter(header)));
  const headers = retryAfterSeconds === undefined ? others : { ...others, 'retry-after': String(retryAfterSeconds) };
  const code = extensions.code ?? usualCode ?? 'BAD_USER_INPUT';
  const retry = retryOf(code) === 'never' ? 'same' : extensions.retry;
  const later = { ...extensions, code, retry, retryAfterSeconds, http: { status, headers } };
  return isSaid ? later : { ...later, retryAssumed: true };
}

/** What a plugin has thrown, as a temporary error if its status says so. */
export function laterError(thrown: unknown, ofResult?: HttpHead): unknown {
  if (!isGraphQLError(thrown)) return thrown;
  const extensions = laterExtensions(thrown.extensions, ofResult);
  if (extensions === thrown.extensions) return thrown;
  const { message, nodes, source, positions, path, originalError } = thrown;
  return new GraphQLError(message, { nodes, source, positions, path, originalError, extensions });
}
