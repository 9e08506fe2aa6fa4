/** A refused write to an erased document stays listed, but the device must not keep the erased values. */

import { getOperationAST, Kind, valueFromASTUntyped } from 'graphql';
import { isErasedIn } from '../../connection/refused-writes.ts';
import { type OutboxWrite, operationRequest } from '../../outbox/outbox-write.ts';
import { documentOf } from '../api/requests.ts';
import { type OperationWrite, operationIn } from './operation-queue.ts';

/** @returns undefined if the operation may also hold input for other documents, which the user must not lose */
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
    // A digest of a short value could be guessed.
    extensions: { ...extensions, device: { ...extensions.device, effects: undefined, replaced: undefined } },
  };
  return { ...write, request: operationRequest(blank), files: undefined };
}
