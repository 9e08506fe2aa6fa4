/** For `api: { maskErrors: false }`: turns the plain errors of a custom resolver into errors that clients may see. */
import { GraphQLError } from 'graphql';
import { isPlainError } from '../resolvers/typed/plain-errors.ts';

/** Keeps the error's `code` and `extensions`, as a device does. */
function shown(error: unknown): unknown {
  const isShownAlready = Reflect.get(Object(error), Symbol.toStringTag) === 'GraphQLError';
  if (isShownAlready || !isPlainError(error)) return error;
  const { code, extensions } = Object(error);
  return new GraphQLError(error.message, { extensions: { ...(typeof code === 'string' && { code }), ...extensions } });
}

function rethrow(error: unknown): never {
  throw shown(error);
}

/** In a list, an error fails only its item. */
function shownItem(item: unknown): unknown {
  if (item instanceof Promise) return item.then(settled, rethrow);
  return Array.isArray(item) ? item.map(shownItem) : item instanceof Error ? shown(item) : item;
}

/** As in graphql-js, a returned error counts as thrown. */
const settled = (value: unknown): unknown => (value instanceof Error ? rethrow(value) : shownItem(value));

export function showingPlainErrors(resolve: () => unknown): unknown {
  try {
    const value = resolve();
    return value instanceof Promise ? value.then(settled, rethrow) : settled(value);
  } catch (error) {
    return rethrow(error);
  }
}

/** Many resolvers return nothing for an unknown id, and rely on this error. graphql-js throws it as a plain `Error`. */
export function showingMissingValue(value: unknown, field: string): unknown {
  if (value instanceof Promise) return value.then((resolved) => showingMissingValue(resolved, field));
  if (value != null) return value;
  const extensions = { code: 'INTERNAL_SERVER_ERROR' };
  throw new GraphQLError(`Cannot return null for non-nullable field ${field}.`, { extensions });
}
