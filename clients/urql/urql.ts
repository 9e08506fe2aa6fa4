/** The entry `tideline/urql`: the device client beneath urql. */
import { type Exchange, getOperationName, makeResult, type Operation, type OperationResult } from '@urql/core';
import { filter, makeSubject, merge, pipe, tap } from 'wonka';
import type { OperationClient, Result } from '../client/types.ts';
import { optionsIn } from '../libraries/context.ts';

interface Watch {
  readonly stop: () => void;
  latest?: Result | undefined;
  /** Whether urql's last result is that of a former user. */
  isOutdated?: boolean;
}

/**
 * Answers all operations, and keeps queries live. It replaces the exchanges for caching, fetching and subscriptions.
 */
export function tidelineExchange(client: OperationClient): Exchange {
  return ({ forward }) => {
    const results = makeSubject<OperationResult>();
    const watchesByKey = new Map<number, Watch>();
    client.connection.onUser(() => {
      for (const watch of watchesByKey.values()) {
        watch.isOutdated ||= watch.latest !== undefined;
        watch.latest = undefined;
      }
    });

    function emit(operation: Operation, { data, errors, extensions }: Partial<Result>, hasNext?: boolean): void {
      results.next(makeResult(operation, { data, errors: errors && [...errors], extensions, hasNext }));
    }

    /** V25. urql gives a new subscriber its last result, as a stale one. A suspending hook must always have data. */
    function withdraw(operation: Operation): void {
      // The hooks of React take `fetching` from the result.
      const blank = { ...makeResult(operation, { data: undefined }), stale: true, fetching: true };
      if (!operation.context.suspense) results.next(blank);
    }

    function start(operation: Operation): void {
      const show = (result: Result) => {
        watch.latest = result;
        watch.isOutdated = false;
        emit(operation, result);
      };
      const onEnd = () => operation.kind === 'subscription' && emit(operation, { errors: watch.latest?.errors }, false);
      const options = { ...optionsOf(operation), onEnd };
      const watch: Watch = { stop: client.watch(operation.query, { ...operation.variables }, show, options) };
      watchesByKey.set(operation.key, watch);
    }

    function run(operation: Operation): void {
      const { kind, key, query, variables } = operation;
      const { latest, stop, isOutdated } = watchesByKey.get(key) ?? {};
      if (kind === 'mutation') {
        void client.execute(query, { ...variables }, optionsOf(operation)).then((result) => emit(operation, result));
        return;
      }
      const user = kind === 'query' && stop ? client.connection.glance() : undefined;
      if (user === 'other' || (user && isOutdated)) withdraw(operation);
      if (user === 'same' && latest?.extensions.source === 'device' && latest.errors === undefined) {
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
