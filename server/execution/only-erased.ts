/**
 * Tells whether a refused operation does nothing but upsert an erased document, so that its client can delete all its
 * values.
 */
import { Kind, valueFromASTUntyped } from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { namedRowsOf } from '../operation/device.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest } from '../operation/request.ts';

const argumentsWithoutValues: ReadonlySet<string> = new Set(['collection', 'strategy']);

export function upsertsOnly(erased: DocumentName, operation: Operation, request: OperationRequest): boolean {
  const [field, otherField] = operation.definition.selectionSet.selections;
  if (field?.kind !== Kind.FIELD || otherField) return false;
  // A custom resolver may make several documents of its input.
  if (namedRowsOf(request).length > 1) return false;
  const inputs = (field.arguments ?? [])
    .filter(({ name }) => !argumentsWithoutValues.has(name.value))
    .flatMap(({ value }) => valueFromASTUntyped(value, request.variables));
  return inputs.length > 0 && inputs.every((input) => isRecord(input) && input._id === erased.id);
}
