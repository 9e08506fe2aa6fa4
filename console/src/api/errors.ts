/** The console's requests fail with the error class of the client adapters. */
import { type GraphQLAnswerError, RequestError, temporaryErrors } from '../../../clients/connection/request-error.ts';

export { RequestError };

/** The code of a request that got no answer. The others are in docs/guide/errors.md. */
export const unreachable = 'UNREACHABLE';

export const unreachableError = (): RequestError =>
  new RequestError(temporaryErrors(unreachable, 'The server does not answer.'));

export const asError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));

/** @throws {RequestError} the answer has errors, or no data */
export function dataOf<Result>(answer: {
  readonly data?: Result | null;
  readonly errors?: readonly GraphQLAnswerError[];
}): Result {
  const { data, errors } = answer;
  if (errors !== undefined) throw new RequestError(errors);
  if (data === undefined || data === null) throw unreachableError();
  return data;
}
