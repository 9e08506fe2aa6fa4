/** The entry `tideline/urql`: the device client beneath urql. */
import { type Exchange, getOperationName, makeResult, type Operation, type OperationResult } from '@urql/core';
import { filter, makeSubject, merge, pipe, tap } from 'wonka';
import type { OperationClient, Result } from '../client/types.ts';
import { optionsIn } from '../libraries/context.ts';

interface Watch {
  readonly stop: () => void;
  latest?: Result | undefined;
}

/**
 * Answers all operations, and keeps queries live. It replaces the exchanges for caching, fetching and subscriptions.
 */
export function tidelineExchange(client: OperationClient): Exchange {
  return ({ forward }) => {
    const results = makeSubject<OperationResult>();
    const watchesByKey = new Map<number, Watch>();
    client.connection.onUser(() => {
      for (const watch of watchesByKey.values()) watch.latest = undefined;
    });

    function emit(operation: Operation, { data, errors, extensions }: Partial<Result>, hasNext?: boolean): void {
      results.next(makeResult(operation, { data, errors: errors && [...errors], extensions, hasNext }));
    }

    function start(operation: Operation): void {
      const show = (result: Result) => {
        watch.latest = result;
        emit(operation, result);
      };
      const onEnd = () => operation.kind === 'subscription' && emit(operation, { errors: watch.latest?.errors }, false);
      const options = { ...optionsOf(operation), onEnd };
      const watch: Watch = { stop: client.watch(operation.query, { ...operation.variables }, show, options) };
      watchesByKey.set(operation.key, watch);
    }

    function run(operation: Operation): void {
      const { kind, key, query, variables } = operation;
      const { latest, stop } = watchesByKey.get(key) ?? {};
      if (kind === 'mutation') {
        void client.execute(query, { ...variables }, optionsOf(operation)).then((result) => emit(operation, result));
      } else if (kind === 'query' && latest?.extensions.source === 'device' && latest.errors === undefined) {
        // The device's answer is always current, whatever the request policy is.
        emit(operation, latest);
      } else {
        stop?.();
        watchesByKey.delete(key);
        if (kind !== 'teardown') start(operation);
      }
    }

    return (operations) => {
      const teardowns = pipe(
        operations,
        tap(run),
        filter(({ kind }) => kind === 'teardown'),
      );
      return merge([results.source, forward(teardowns)]);
    };
  };
}

const optionsOf = ({ query, context }: Operation) => ({
  ...optionsIn(context),
  operationName: getOperationName(query),
});
