/** The tool `find` sorts by any field, even one that GraphQL's `orderBy` lacks, such as a reference. */
import type { CollectionDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { keyNamed } from '../../definitions/names.ts';
import { fieldAt } from '../../definitions/values.ts';
import { isTypedInput, type TypedInput } from '../typed/filters.ts';

/** Whether each item names one defined field, or `_id`, and a direction. */
export const isFindOrder = ({ fields }: CollectionDefinition, orderBy: unknown): orderBy is readonly TypedInput[] =>
  Array.isArray(orderBy) && orderBy.every((item) => sortsByOneOf({ _id: { kind: 'id' }, ...fields }, item));

function sortsByOneOf(fields: FieldDefinitions, item: unknown): boolean {
  const [entry, further] = isTypedInput(item) ? Object.entries(item) : [];
  if (entry === undefined || further !== undefined) return false;
  const [name, member] = entry;
  const field = fieldAt(fields, keyNamed(fields, name));
  if (field?.kind === 'map') return sortsByOneOf(field.fields, member);
  return field !== undefined && (member === 'ASC' || member === 'DESC');
}
