import { GraphQLError } from 'graphql';
import { TidelineError } from '../../common/errors.ts';

/** Names the scope that is at fault, so that the device can go on without it. */
export const scopeError = (error: Error, scope: string): Error =>
  error instanceof TidelineError
    ? new GraphQLError(error.message, { extensions: { code: error.code, ...error.details, scope } })
    : error;
