/** Results and errors as plain JSON, with the server's codes. */
import type { FormattedExecutionResult, GraphQLError, GraphQLFormattedError } from 'graphql';
import { retryOf, TidelineError } from '../../common/errors.ts';
import type { Uncovered } from './engine-types.ts';

/** Ends an operation that only the server can answer. */
export class NotSyncedError extends TidelineError {
  readonly code = 'NOT_SYNCED';
}

export const needsServer = (what: string): NotSyncedError =>
  new NotSyncedError(`${what} needs the server: try again online`);

/** GraphQL wraps what a resolver or a scalar throws, sometimes twice. */
export const causeOf = (error: Error): Error =>
  'originalError' in error && error.originalError instanceof Error ? causeOf(error.originalError) : error;

export function plainError(error: Error & Partial<GraphQLError>, usualCode = 'BAD_USER_INPUT'): GraphQLFormattedError {
  const cause = causeOf(error);
  const { message, locations, path } = cause instanceof NotSyncedError ? { ...error, message: cause.message } : error;
  const code = 'code' in cause && typeof cause.code === 'string' ? cause.code : usualCode;
  const extensions = { code, ...(cause instanceof TidelineError ? cause.details : error.extensions) };
  return {
    message,
    ...(locations && { locations }),
    ...(path && { path }),
    extensions: { retry: retryOf(extensions.code), ...extensions },
  };
}

/** The error of a hole. It says whether the field is non-null, because the adapters of the libraries have no schema. */
export function holeError(
  reason: Error,
  path: GraphQLFormattedError['path'],
  isNonNull: boolean,
): GraphQLFormattedError {
  const error = plainError(reason);
  return { ...error, path, extensions: { ...error.extensions, ...(isNonNull && { nonNull: true }) } };
}

/** The result of an operation that the device could not run, for whatever reason. */
export const notSynced = (error: unknown): FormattedExecutionResult => ({
  errors: [plainError(error instanceof NotSyncedError ? error : needsServer(`what failed on the device (${error})`))],
});

export const uncovered = (offline: FormattedExecutionResult): Uncovered => ({ kind: 'uncovered', offline });

export function sameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a))
    return Array.isArray(b) && a.length === b.length && a.every((item, at) => sameJson(item, b[at]));
  const keys = Object.keys(a);
  return (
    !Array.isArray(b) &&
    keys.length === Object.keys(b).length &&
    keys.every((key) => sameJson(Reflect.get(a, key), Reflect.get(b, key)))
  );
}
