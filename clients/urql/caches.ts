/** The app's own cache, which stands before the device client. */
import { type Client, formatDocument, makeOperation, type Operation, type OperationResult } from '@urql/core';
import { pipe, subscribe } from 'wonka';
import type { Result } from '../client/api/types.ts';

export type CacheKind = 'none' | 'document' | 'normalized';

/** Each cache marks the operations that it passes on. */
export function cacheBefore({ context }: Operation): CacheKind {
  if (context.optimistic !== undefined) return 'normalized';
  return context.meta?.cacheOutcome === undefined ? 'none' : 'document';
}

/**
 * Reports each mounted query that an earlier exchange has answered. No later exchange gets such a query, so this
 * listens to `operations$`, as urql's bindings for React do.
 */
export function onCacheHit(
  urql: Client,
  hasArrived: (key: number) => boolean,
  listener: (operation: Operation, cached: Result) => void,
): void {
  const begunByKey = new Map<number, Operation>();

  function look(key: number): void {
    const operation = begunByKey.get(key);
    begunByKey.delete(key);
    if (operation === undefined || hasArrived(key)) return;
    const { query, variables, context } = operation;
    // A query that is still on its way, as through `authExchange`, has no data.
    const cached = urql.readQuery(query, variables, { ...context, requestPolicy: 'cache-only' });
    if (!cached?.data) return;
    listener(makeOperation('query', { ...operation, query: formatDocument(query) }, context), cachedResult(cached));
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

/** The document cache keeps a result's errors. Without them, a null for a missing value would pass for a real one. */
function cachedResult({ data, error }: OperationResult): Result {
  const errors = error?.graphQLErrors.map(({ message, path = [], extensions }) => ({ message, path, extensions }));
  return { data, ...(errors && { errors }), extensions: { source: 'server' } };
}
