/** Translates between urql's operations and results, and those of the device client. */
import { makeResult, type Operation, type OperationResult } from '@urql/core';
import { type DocumentNode, Kind, print } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import type { Result } from '../client/api/types.ts';
import { optionsIn } from '../libraries/context.ts';
import type { Request } from '../libraries/page.ts';

const textOf = memoized((document: DocumentNode) => print(document));

export function requestOf({ query, variables, context }: Operation): Request {
  const document: DocumentNode = query;
  const first = document.definitions.find((definition) => definition.kind === Kind.OPERATION_DEFINITION);
  const options = { ...optionsIn(context), operationName: first?.name?.value };
  return { document, text: textOf(document), variables: { ...variables }, options };
}

export function headersOf({ context: { fetchOptions } }: Operation): Record<string, string> {
  const { headers } = (typeof fetchOptions === 'function' ? fetchOptions() : fetchOptions) ?? {};
  const pairs: Iterable<readonly string[]> =
    headers && Symbol.iterator in headers ? headers : Object.entries(headers ?? {});
  return Object.fromEntries(pairs);
}

export const resultOf = (operation: Operation, { data, errors, extensions }: Partial<Result>): OperationResult =>
  makeResult(operation, { data, errors: errors && [...errors], extensions });
