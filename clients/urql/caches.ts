/** The app's own cache, which stands before the device client. */
import { type Client, formatDocument, makeOperation, type Operation, type OperationResult } from '@urql/core';
import { map, pipe, subscribe } from 'wonka';
import type { Result } from '../client/api/types.ts';

export type CacheKind = 'none' | 'document' | 'normalized';

/** Each cache marks the operations that it passes on. */
export function cacheBefore({ context }: Operation): CacheKind {
  if (context.optimistic !== undefined) return 'normalized';
  return context.meta?.cacheOutcome === undefined ? 'none' : 'document';
}

/**
 * W67. Reports each mounted query that an earlier exchange has answered. No later exchange gets such a query, so this
 * listens to `operations$`, as urql's bindings for React do.
 */
export function onCacheHit(
  urql: Client,
  hasArrived: (key: number) => boolean,
  listener: (operation: Operation, data: Result['data']) => void,
): void {
  const begunByKey = new Map<number, Operation>();

  function look(key: number): void {
    const operation = begunByKey.get(key);
    begunByKey.delete(key);
    if (operation === undefined || hasArrived(key)) return;
    const { query, variables, context } = operation;
    // A query that is still on its way, as through `authExchange`, has no data.
    const data = urql.readQuery(query, variables, { ...context, requestPolicy: 'cache-only' })?.data;
    if (data) listener(makeOperation('query', { ...operation, query: formatDocument(query) }, context), data);
  }

  pipe(
    urql.operations$,
    subscribe((operation) => {
      const { kind, key, context } = operation;
      if (kind === 'teardown') begunByKey.delete(key);
      if (kind !== 'query' || context.requestPolicy !== 'cache-first') return;
      begunByKey.set(key, operation);
      queueMicrotask(() => look(key));
    }),
  );
}

/** Marks the blank result that a query shows between two users. Graphcache passes `extensions` on as they are. */
export const betweenUsers: Readonly<Record<string, unknown>> = {};

/**
 * The hooks of React take `fetching` from a result, but Graphcache drops that member. A hook would then have no data,
 * no error and no sign of loading. No exchange of ours runs after Graphcache, so this wraps a method of the client.
 */
export function showFetchingBetweenUsers(urql: Client): void {
  const execute = urql.executeRequestOperation.bind(urql);
  const marked = (result: OperationResult) =>
    result.extensions === betweenUsers ? { ...result, fetching: true } : result;
  function executeRequestOperation(operation: Operation) {
    const results = execute(operation);
    // The source also has methods, such as `toPromise`.
    return Object.assign(pipe(results, map(marked)), results);
  }
  Object.assign(urql, { executeRequestOperation });
}
