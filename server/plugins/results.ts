/** Results on their way to plugins, and back. */
import { type ExecutionResult, GraphQLError, type GraphQLFormattedError } from 'graphql';
import type { Logger } from '../../common/logger.ts';
import { clientError, publicError } from '../operation/graphql-errors.ts';
import type { Result } from '../operation/result.ts';

/** Errors that clients may see as they are. */
const shown = new WeakSet<object>();

/** An error from its JSON, or from what a plugin has made of one. */
function revived({ message, locations, path, extensions }: GraphQLFormattedError): GraphQLError {
  const error = clientError(String(message), { path, extensions: { code: 'BAD_USER_INPUT', ...extensions } });
  shown.add(Object.assign(error, { locations }));
  return error;
}

/** A result whose objects nobody else has. */
export function parsedResult(json: string): Result {
  const result: Result = JSON.parse(json);
  return result.errors ? { ...result, errors: result.errors.map(revived) } : result;
}

/** The data of a result may contain objects of stored documents, which a plugin must not change. */
export function copyOf({ data, errors, extensions }: Result): Result {
  for (const error of errors ?? []) shown.add(error);
  return { ...(errors && { errors }), ...JSON.parse(JSON.stringify({ data, extensions })) };
}

/** What the client gets of a plugin's result: errors that were not made for it are logged and hidden. */
export function publicResult(result: ExecutionResult | undefined, logger: Logger): Result {
  const { data, errors, extensions } = result ?? {};
  const publicErrors = (errors ?? []).map((error) => {
    if (shown.has(error)) return error;
    return error instanceof Error ? publicError(error, logger) : revived(error);
  });
  if (data === undefined && publicErrors.length === 0)
    publicErrors.push(publicError(new Error('a plugin has left a result without data and errors'), logger));
  return {
    ...(publicErrors.length > 0 && { errors: publicErrors }),
    ...(data !== undefined && { data }),
    ...(extensions && Object.keys(extensions).length > 0 && { extensions }),
  };
}

/** Without a path, an outbox takes FORBIDDEN for a refusal of its origin, and holds all its writes back for ever. */
export const asRefusal = (result: Result): Result =>
  result.errors
    ? { ...result, errors: result.errors.map((error) => revived({ path: [], ...error.toJSON() })) }
    : result;

/** Plugins ask for a status and headers in `extensions.http`, which is never sent. */
export function withoutHttp({ extensions: all, errors, ...others }: ExecutionResult): Result {
  const { http: _, ...extensions } = all ?? {};
  const plain = (error: GraphQLError) => {
    const { http, unexpected, ...kept } = error.extensions;
    if (!(http ?? unexpected)) return error;
    const { message, path, locations } = error;
    return Object.assign(new GraphQLError(message, { path, extensions: kept }), { locations });
  };
  return {
    ...(errors && { errors: errors.map(plain) }),
    ...others,
    ...(Object.keys(extensions).length > 0 && { extensions }),
  };
}
