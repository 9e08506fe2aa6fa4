/** The entry `tideline/urql`: the device client beneath urql. */
import type { Exchange, Operation, OperationResult } from '@urql/core';
import * as core from '@urql/core';
import { filter, makeSubject, merge, pipe, tap } from 'wonka';
import type { OperationClient, Result } from '../client/api/types.ts';
import { headerCheck } from '../libraries/headers.ts';
import { asSuccess, withMissingAsHoles } from '../libraries/holes.ts';
import { sourceFor } from '../libraries/uploads.ts';
import { UnsupportedVersionError } from '../libraries/versions.ts';
import { showLoadingBetweenUsers, withOwnPolicy } from './between-users.ts';
import { onCacheHit } from './caches.ts';
import { headersOf, requestOf, resultOf } from './operations.ts';
import { Queries } from './queries.ts';

/**
 * Answers all operations, and keeps queries live. It replaces the exchanges for fetching and subscriptions.
 * @throws {UnsupportedVersionError}
 */
export function tidelineExchange(client: OperationClient): Exchange {
  // Version 5 has removed this export.
  if ('dedupExchange' in core) throw new UnsupportedVersionError('@urql/core');
  const checkHeaders = headerCheck(client.connection);

  return ({ client: urql, forward }) => {
    // urql marks this member as internal, so a later version may lack it.
    if (!('operations$' in urql)) throw new UnsupportedVersionError('@urql/core');
    const results = makeSubject<OperationResult>();
    const queries = new Queries(client, urql, results.next);
    const stopsByKey = new Map<number, () => void>();
    showLoadingBetweenUsers(urql, queries);
    onCacheHit(
      urql,
      (key) => queries.isMounted(key),
      (operation, cached) => queries.adopt(operation, cached),
    );

    async function mutate(operation: Operation): Promise<void> {
      const { document, variables, options } = requestOf(operation);
      const correct = queries.beforeUpdate();
      const emit = queries.emitterFor(operation);
      const headers = headersOf(operation);
      const source = sourceFor(client, variables);
      const result = await source.execute(document, variables, { ...options, headers });
      checkHeaders(headers, true);
      emit(resultOf(operation, asSuccess(queries.filled(withMissingAsHoles(result)))));
      correct(result);
    }

    function subscribe(operation: Operation): void {
      const { document, variables, options } = requestOf(operation);
      const emit = queries.emitterFor(operation);
      let errors: Result['errors'];
      const take = (result: Result) => {
        const correct = queries.beforeUpdate();
        errors = result.errors;
        emit(resultOf(operation, result));
        correct(result);
      };
      const onEnd = () => results.next({ ...resultOf(operation, { errors }), hasNext: false });
      stopsByKey.get(operation.key)?.();
      stopsByKey.set(operation.key, client.watch(document, variables, take, { ...options, onEnd }));
    }

    function tearDown({ key }: Operation): void {
      stopsByKey.get(key)?.();
      stopsByKey.delete(key);
      queries.unmount(key);
    }

    function run(operation: Operation): void {
      if (operation.kind !== 'mutation') checkHeaders(headersOf(operation));
      if (operation.kind === 'query') queries.run(withOwnPolicy(operation));
      else if (operation.kind === 'mutation') void mutate(operation);
      else if (operation.kind === 'subscription') subscribe(operation);
      else tearDown(operation);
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
