/** Makes and reads the results that the app gets. */
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import type { Result } from './types.ts';

export const resultFrom = (source: Result['extensions']['source'], result: unknown): Result => ({
  ...Object(result),
  extensions: { ...Object(result).extensions, source },
});

export const tokenIn = ({ extensions }: { readonly extensions?: unknown }): string | undefined =>
  Object(extensions).causality?.token;

/** The result of an operation that the device itself has ended. */
export function failure(error: unknown): Result {
  if (error instanceof RequestError) return resultFrom('device', { errors: error.errors });
  // The class itself would bring graphql-js into the first chunk.
  const isOfParser = error instanceof Error && error.name === 'GraphQLError';
  const code = isOfParser ? 'GRAPHQL_PARSE_FAILED' : 'INTERNAL_SERVER_ERROR';
  return resultFrom('device', { errors: finalErrors(code, String(Object(error).message ?? error)) });
}
