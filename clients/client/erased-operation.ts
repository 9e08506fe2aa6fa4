/** X45. A refused update of an erased document stays listed, without its values. */
import { getOperationAST, Kind, valueFromASTUntyped } from 'graphql';
import { isErasedIn } from '../connection/refused-writes.ts';
import { type OutboxWrite, operationRequest } from '../outbox/outbox-write.ts';
import { type OperationWrite, operationIn } from './operation-queue.ts';
import { documentOf } from './requests.ts';

/** @returns undefined unless the operation's only field names the erased document. Other fields are the user's work. */
export function withoutErased(write: OutboxWrite): OperationWrite | undefined {
  const { query, operationName, variables, extensions } = operationIn(write);
  const operation = getOperationAST(documentOf(query), operationName);
  const [field, other] = operation?.selectionSet.selections ?? [];
  const argument = field?.kind === Kind.FIELD && !other && field.arguments?.find(({ name }) => name.value === 'id');
  const id = argument && valueFromASTUntyped(argument.value, variables);
  if (!argument || !isErasedIn(write.errors ?? [], String(id))) return undefined;
  const blank = { query: `mutation ${operation?.name?.value ?? ''} { __typename }`, variables: { id }, extensions };
  return { ...write, request: operationRequest(blank), files: undefined };
}
