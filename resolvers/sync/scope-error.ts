import { GraphQLError } from 'graphql';
import { HistoryUnavailableError, ServerBusyError, TidelineError } from '../../common/errors.ts';

/** Names the scope that is at fault, so that the device can go on without it. */
export function scopeError(error: Error, scope: string): Error {
  // L89. A read outlives its version only by waiting for others, so the device keeps the scope and asks again.
  if (error instanceof HistoryUnavailableError) return new ServerBusyError('the rows of a scope took too long to read');
  if (!(error instanceof TidelineError)) return error;
  return new GraphQLError(error.message, { extensions: { code: error.code, ...error.details, scope } });
}
