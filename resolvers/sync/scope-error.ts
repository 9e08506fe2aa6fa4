import { GraphQLError } from 'graphql';
import { HistoryUnavailableError, ServerBusyError, TidelineError } from '../../common/errors.ts';

/** Names the scope that is at fault, so that the device can go on without it. */
export function scopeError(error: Error, scope: string): Error {
  // A read's view expires only if the server is overloaded, so the device keeps the scope and asks again.
  if (error instanceof HistoryUnavailableError) return new ServerBusyError('the rows of a scope took too long to read');
  if (!(error instanceof TidelineError)) return error;
  return new GraphQLError(error.message, { extensions: { code: error.code, ...error.details, scope } });
}
