/** JSON responses, and errors in the form of GraphQL errors, of all routes but /graphql. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { expectedUserHeader } from '../cookie-user.ts';
import { hiddenMessage, retryOf, statusByCode, TidelineError, UnauthenticatedError } from '../errors.ts';
import type { Logger } from '../logger.ts';

export function answerJson(response: ServerResponse, status: number, body: object): void {
  const text = JSON.stringify(body);
  response.writeHead(status, {
    'Content-Type': 'application/json; charset=utf-8',
    'Content-Length': Buffer.byteLength(text),
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(response.req.method === 'HEAD' ? undefined : text);
}

/** An error in the form of a GraphQL error, with the status of its code. */
export const errorAnswer = (code: string, message: string, details: object = {}) => ({
  status: statusByCode[code] ?? 500,
  body: { errors: [{ message, extensions: { code, ...details, retry: retryOf(code) } }] },
});

/** The code of the error with which a response is sent, for the list of failed requests. */
export const errorCodes = new WeakMap<ServerResponse, unknown>();

export function answerError(response: ServerResponse, code: string, message: string, details: object = {}): void {
  errorCodes.set(response, code);
  const { status, body } = errorAnswer(code, message, details);
  answerJson(response, status, body);
}

/** Sends an error that was thrown. If it is not a TidelineError, it is logged, and its message is not sent. */
export function answerThrown(response: ServerResponse, error: unknown, logger: Logger): void {
  const isOurs = error instanceof TidelineError;
  if (!isOurs) logger.error({ err: error }, 'a request failed unexpectedly');
  if (response.headersSent || response.destroyed) {
    response.destroy();
    return;
  }
  response.setHeader('Cache-Control', 'no-store');
  if (!isOurs) answerError(response, 'INTERNAL_SERVER_ERROR', hiddenMessage);
  else {
    if (statusByCode[error.code] === 503) response.setHeader('Retry-After', '1');
    const { retryAfterSeconds } = error.details;
    if (typeof retryAfterSeconds === 'number') response.setHeader('Retry-After', retryAfterSeconds);
    if (error instanceof UnauthenticatedError) response.setHeader('WWW-Authenticate', 'Bearer');
    if (error instanceof UnauthenticatedError && isBehindPassword(response.req)) answerKeepingPassword(response, error);
    else answerError(response, error.code, error.message, error.details);
  }
}

/** A device names its user only in its own header if a proxy's password needs `Authorization`. */
const isBehindPassword = ({ headers }: IncomingMessage): boolean =>
  headers[expectedUserHeader] !== undefined && !/^(cookie|bearer) /i.test(headers.authorization ?? '');

/** At a 401, a browser would forget the proxy's password. The device knows this 403 by its `WWW-Authenticate`. */
function answerKeepingPassword(response: ServerResponse, { code, message, details }: UnauthenticatedError): void {
  errorCodes.set(response, code);
  answerJson(response, 403, errorAnswer(code, message, details).body);
}
