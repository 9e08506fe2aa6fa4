/** The entry `tideline/urql`: the device client beneath urql. */
import { type Exchange, getOperationName, makeResult, type Operation, type OperationResult } from '@urql/core';
import { filter, makeSubject, merge, pipe, tap } from 'wonka';
import type { OperationClient, Result } from '../client/types.ts';
import { optionsIn } from '../libraries/context.ts';
import { expiring } from './expiring.ts';

interface Watch {
  operation: Operation;
  stop?: () => void;
  latest?: Result | undefined;
  /** Whether urql's last result is that of a former user. */
  isOutdated?: boolean;
  /** Whether a suspending hook has asked for the query. */
  suspends?: boolean;
  /** Are called at the next result, or when the watch ends. */
  readonly waiting: (() => void)[];
}

/**
 * Answers all operations, and keeps queries live. It replaces the exchanges for caching, fetching and subscriptions.
 */
export function tidelineExchange(client: OperationClient): Exchange {
  return ({ forward }) => {
    const results = makeSubject<OperationResult>();
    const watchesByKey = new Map<number, Watch>();
    const { connection } = client;
    let userChanges = 0;
    connection.onUser((_, former) => {
      userChanges += 1;
      for (const watch of [...watchesByKey.values()]) {
        if (watch.latest === undefined) continue;
        watch.isOutdated = true;
        watch.latest = undefined;
        if (watch.operation.kind !== 'query') continue;
        // The client has answered for its likely user. If it was right, it does not answer again by itself.
        if (former === undefined) start(watch);
        // A mounted hook cannot be made to suspend, and its component relies on data.
        else if (!watch.suspends) withdraw(watch, null);
      }
    });

    async function renewed(key: number): Promise<void> {
      await connection.presentUser();
      const watch = watchesByKey.get(key);
      if (watch?.isOutdated) await new Promise<void>((resolve) => watch.waiting.push(resolve));
    }

    function publish(result: OperationResult): void {
      const { kind, key } = result.operation;
      const isBlank = result.stale;
      const madeAt = userChanges;
      const isOutdated = () => isBlank || madeAt !== userChanges || connection.glance() === 'other';
      const isKept = kind === 'query' && watchesByKey.get(key)?.suspends;
      results.next(isKept ? expiring(result, isOutdated, () => renewed(key)) : result);
    }

    function emit(operation: Operation, { data, errors, extensions }: Partial<Result>, hasNext?: boolean): void {
      publish(makeResult(operation, { data, errors: errors && [...errors], extensions, hasNext }));
    }

    /**
     * V25. urql gives a new subscriber its last result, as a stale one.
     * @param data null empties mounted hooks, too
     */
    function withdraw({ operation }: Watch, data?: null): void {
      // The hooks of React take `fetching` from the result.
      const blank = { ...makeResult(operation, { data }), stale: true, fetching: true };
      publish(blank);
    }

    function start(watch: Watch): void {
      const { operation } = watch;
      const show = (result: Result) => {
        watch.latest = result;
        watch.isOutdated = false;
        emit(operation, result);
        wake(watch);
      };
      const onEnd = () => operation.kind === 'subscription' && emit(operation, { errors: watch.latest?.errors }, false);
      watch.stop?.();
      watch.stop = client.watch(operation.query, { ...operation.variables }, show, { ...optionsOf(operation), onEnd });
    }

    function run(operation: Operation): void {
      const { kind, key, query, variables } = operation;
      if (kind === 'mutation') {
        void client.execute(query, { ...variables }, optionsOf(operation)).then((result) => emit(operation, result));
        return;
      }
      const watch = watchesByKey.get(key) ?? { operation, waiting: [] };
      if (kind === 'teardown') {
        watch.stop?.();
        watchesByKey.delete(key);
        wake(watch);
        return;
      }
      watchesByKey.set(key, watch);
      watch.operation = operation;
      watch.suspends ||= operation.context.suspense === true;
      const { latest } = watch;
      const user = kind === 'query' && latest ? connection.glance() : undefined;
      if (user === 'other' || (kind === 'query' && watch.isOutdated)) withdraw(watch);
      // The device's answer is always current, whatever the request policy is.
      if (user === 'same' && latest?.extensions.source === 'device' && !latest.errors) emit(operation, latest);
      else start(watch);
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

function wake({ waiting }: Watch): void {
  for (const resolve of waiting.splice(0)) resolve();
}

const optionsOf = ({ query, context }: Operation) => ({
  ...optionsIn(context),
  operationName: getOperationName(query),
});
