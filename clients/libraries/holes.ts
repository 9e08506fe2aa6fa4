/** W66. Offline, a field whose value the device lacks keeps the value that the library has. */
import type { Result } from '../client/api/types.ts';
import { valueAt, withValueAt } from './data.ts';
import { isHole } from './results.ts';

export type ErrorPath = readonly (string | number)[];

/** @param knownAt gives undefined for a value that the library lacks, too */
export function withKnownValues(result: Result, knownAt: (path: ErrorPath) => unknown): Result {
  let { data } = result;
  const errors = [];
  for (const error of result.errors ?? []) {
    const { path = [] } = error;
    const known = isHole(error, result) ? knownAt(path) : undefined;
    if (known === undefined) errors.push(error);
    else data = withValueAt(data, path, known);
  }
  if (data === result.data) return result;
  return { data, ...(errors.length > 0 && { errors }), extensions: { ...result.extensions, stale: true } };
}

/** A mutation's result, with the values of its optimistic response for the fields that the device lacks. */
export const withGuessedValues = (result: Result, guess: unknown): Result =>
  withKnownValues(result, (path) => valueAt(guess, path));

/** An app shows an error in the place of all data, so the values that single rows lack must not count as one. */
export function withoutRowErrors(result: Result): Result {
  const { errors, ...rest } = result;
  const isInRow = (path: ErrorPath = []) => path.some((step) => typeof step === 'number');
  return errors?.every((error) => isHole(error, result) && isInRow(error.path)) ? rest : result;
}

/** A queued mutation has succeeded, even if its result lacks values of the server. */
export function asSuccess(result: Result): Result {
  const { errors, ...rest } = result;
  return rest.extensions.pending && errors?.every((error) => isHole(error, result)) ? rest : result;
}
