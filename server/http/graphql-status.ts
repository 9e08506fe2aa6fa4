/** The HTTP status of GraphQL responses, by the codes of their errors. */
import type { GraphQLError } from 'graphql';
import { statusByCode } from '../../common/errors.ts';
import { clientError } from '../operation/graphql-errors.ts';

/** Refusals by HTTP itself: their status applies whatever media type the client accepts. */
const refusals: ReadonlySet<string> = new Set([
  'BAD_REQUEST',
  'FORBIDDEN',
  'IDEMPOTENCY_EXPIRED',
  'IDEMPOTENCY_MISMATCH',
  'METHOD_NOT_ALLOWED',
  'NOT_ACCEPTABLE',
  'PAYLOAD_TOO_LARGE',
  'RATE_LIMITED',
  'SERVER_BUSY',
  'UNAUTHENTICATED',
  'UNSUPPORTED_MEDIA_TYPE',
  'UNTRUSTED_DOCUMENT',
  'UPGRADE_REQUIRED',
]);

const headersByCode: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  METHOD_NOT_ALLOWED: { Allow: 'GET, POST' },
  SERVER_BUSY: { 'Retry-After': '1' },
  UNAUTHENTICATED: { 'WWW-Authenticate': 'Bearer' },
};

/** Further headers for an error that has no data beside it. */
export function headersOf({ extensions }: GraphQLError): Readonly<Record<string, string>> | undefined {
  const { code, retryAfterSeconds } = extensions;
  const headers = headersByCode[String(code)];
  return typeof retryAfterSeconds === 'number' ? { ...headers, 'Retry-After': String(retryAfterSeconds) } : headers;
}

/**
 * The status of any other error for clients that accept application/graphql-response+json; all others expect 200. Every
 * fault of the client is 400, as 404 or 409 would seem to be about /graphql itself.
 */
function strictStatusOf(code: string): number {
  const status = statusByCode[code] ?? 400;
  return status < 500 ? 400 : status;
}

/**
 * Adds the status for yoga as `extensions.http`, which is never sent. Errors that yoga found itself may have one
 * already.
 */
export function withStatus(error: GraphQLError): GraphQLError {
  const { message, nodes, source, positions, path, extensions } = error;
  if (extensions.http?.status !== undefined && !extensions.http.spec) return error;
  const code = String(extensions.code);
  const headers = headersOf(error);
  const http = refusals.has(code)
    ? { status: statusByCode[code], ...(headers && { headers }) }
    : { status: strictStatusOf(code), spec: true };
  return clientError(message, { nodes, source, positions, path, extensions: { ...extensions, http } });
}

/**
 * The status of a response without data.
 * @param isStrict whether the client accepts application/graphql-response+json
 */
export function statusOf(errors: readonly GraphQLError[], isStrict: boolean): number {
  let highest = 0;
  for (const { extensions } of errors) {
    const code = String(extensions.code);
    if (refusals.has(code)) highest = Math.max(highest, statusByCode[code] ?? 0);
    else if (isStrict) highest = Math.max(highest, strictStatusOf(code));
  }
  return highest === 0 ? 200 : highest;
}
