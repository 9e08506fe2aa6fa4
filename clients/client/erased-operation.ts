/** X45. A refused write to an erased document stays listed, without its values. */

import { getOperationAST, Kind, valueFromASTUntyped } from 'graphql';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { erasureIn, isErasedIn } from '../connection/refused-writes.ts';
import { type OutboxWrite, operationRequest } from '../outbox/outbox-write.ts';
import { type OperationWrite, operationIn } from './operation-queue.ts';
import { documentOf } from './requests.ts';

/** @returns undefined if the operation may have other work of the user */
export function withoutErased(write: OutboxWrite): OperationWrite | undefined {
  const { query, operationName, variables, extensions } = operationIn(write);
  const operation = getOperationAST(documentOf(query), operationName);
  const [field, other] = operation?.selectionSet.selections ?? [];
  const given = field?.kind === Kind.FIELD && !other ? field.arguments : undefined;
  const argument = given?.find(({ name }) => name.value === 'id');
  const id = argument && valueFromASTUntyped(argument.value, variables);
  const { errors = [] } = write;
  const isNamed = argument && isErasedIn(errors, String(id));
  if (!isNamed && !errors[0]?.extensions?.onlyErased) return undefined;
  const blank = {
    query: `mutation ${operation?.name?.value ?? ''} { __typename }`,
    variables: isNamed ? { id } : {},
    extensions,
  };
  return { ...write, request: operationRequest(blank), files: undefined };
}

/** Each takes a request. A footprint has the nearest references first. */
const mostSuspects = 10;

/** X48. The documents whose erasure may be why a write was refused. A rule that follows a reference names none. */
export function suspectsOf({ errors, footprint }: OperationWrite): readonly DocumentName[] {
  const { code, erased, collection, id } = erasureIn(errors) ?? errors?.[0]?.extensions ?? {};
  if (erased && typeof collection === 'string' && typeof id === 'string') return [{ collection, id }];
  if (footprint === undefined || (code !== 'FORBIDDEN' && code !== 'DOCUMENT_NOT_FOUND')) return [];
  return [...footprint.needs, ...footprint.changes].slice(0, mostSuspects).map((key) => {
    const space = key.indexOf(' ');
    return { collection: key.slice(0, space), id: key.slice(space + 1) };
  });
}
