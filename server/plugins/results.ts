/** Results on their way to plugins, and back. */
import { type ExecutionResult, GraphQLError, type GraphQLFormattedError } from 'graphql';
import { hiddenMessage } from '../../common/errors.ts';
import type { Logger } from '../../common/logger.ts';
import { causes, clientError, isGraphQLError, originalBehind, publicError } from '../operation/graphql-errors.ts';
import type { Result } from '../operation/result.ts';
import { type HttpHead, laterError, laterExtensions } from './later.ts';

/** Errors that clients may see as they are. */
const shown = new WeakSet<object>();

/** The unexpected errors that plugins have got as `originalError`. The log has them already. */
const disclosed = new WeakSet<object>();

/** An error from its JSON, or from what a plugin has made of one. */
function revived({ message, locations, path, extensions }: GraphQLFormattedError): GraphQLError {
  const error = clientError(String(message), { path, extensions: { code: 'BAD_USER_INPUT', ...extensions } });
  shown.add(Object.assign(error, { locations }));
  return error;
}

/**
 * A copy of a public error, with its `originalError`. The message stays hidden, as plugins pass messages on to traces
 * and caches.
 */
export function withCause(error: GraphQLError): GraphQLError {
  const { message, nodes, source, positions, path, extensions } = error;
  const originalError = originalBehind(error);
  const copy = clientError(message, { nodes, source, positions, path, extensions, originalError });
  if (originalError === undefined || isGraphQLError(originalError)) shown.add(copy);
  else disclosed.add(originalError);
  return copy;
}

/** What a plugin has written into the error stays, such as the id of a report, unless it repeats the cause. */
function withoutCause(error: GraphQLError, cause: Error): GraphQLError {
  const { message, nodes, source, positions, path, extensions } = error;
  const code = 'INTERNAL_SERVER_ERROR';
  const quotation = JSON.stringify(cause.message).slice(1, -1);
  const isQuoted = quotation !== '' && JSON.stringify([message, extensions]).includes(quotation);
  // A GraphQLError without extensions takes those of its cause.
  const isInherited = extensions === Reflect.get(cause, 'extensions');
  const place = { nodes, source, positions, path };
  return isQuoted || isInherited
    ? clientError(hiddenMessage, { ...place, extensions: { code } })
    : clientError(message, { ...place, extensions: { code, ...extensions } });
}

/** What the client gets of an error that a plugin has thrown or passed on. */
export function pluginError(thrown: unknown, logger: Logger, ofResult?: HttpHead): GraphQLError {
  const cause = causes(thrown).at(-1);
  const isDisclosed = isGraphQLError(thrown) && cause instanceof Error && disclosed.has(cause);
  return publicError(laterError(isDisclosed ? withoutCause(thrown, cause) : thrown, ofResult), logger);
}

/** A result whose objects nobody else has. @param errors those that the JSON was made from, if they are known */
export function parsedResult(json: string, errors: Result['errors']): Result {
  const result: Result = JSON.parse(json);
  return result.errors ? { ...result, errors: errors?.map(withCause) ?? result.errors.map(revived) } : result;
}

/** The data of a result may contain objects of stored documents, which a plugin must not change. */
export function copyOf({ data, errors, extensions }: Result): Result {
  return { ...(errors && { errors: errors.map(withCause) }), ...JSON.parse(JSON.stringify({ data, extensions })) };
}

/** What the client gets of a plugin's result: errors that were not made for it are logged and hidden. */
export function publicResult(result: ExecutionResult | undefined, logger: Logger): Result {
  const { data, errors, extensions } = result ?? {};
  const head: HttpHead = extensions?.http ?? {};
  const publicErrors = (errors ?? []).map((error: GraphQLError | GraphQLFormattedError) => {
    if (isGraphQLError(error) && shown.has(error)) return error;
    if (error instanceof Error) return pluginError(error, logger, head);
    return revived({ ...error, extensions: laterExtensions({ ...error.extensions }, head) });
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
