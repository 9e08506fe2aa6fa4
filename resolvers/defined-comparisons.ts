/** Comparisons of the generic API at the keypath of a defined field. They read their values as writes do. */

import type { FieldDefinition } from '../definitions/definitions.ts';
import { collationOf, fieldComparison, innermostKind, requestedComparison } from '../definitions/field-comparison.ts';
import { formOf, readAs } from '../definitions/kinds.ts';
import { hasItems } from '../definitions/values.ts';
import { refusalOf } from '../definitions/written-values.ts';
import type { Comparison, Filter } from '../replica/query/filters/filter.ts';
import { decimalFrom } from '../replica/values/decimal.ts';
import { type Form, isTime } from '../replica/values/forms.ts';
import { membersOf } from '../replica/values/sets.ts';
import { equalValues, type Value } from '../replica/values/value.ts';
import { type HasDocument, withNamedIds } from './document-names.ts';

export interface ComparisonPlace {
  readonly argument: string;
  /** Whether an odd number of `not` stands above the comparison. */
  readonly isNegated: boolean;
  readonly has: HasDocument;
}

/** The field whose values a comparison takes; undefined if it takes a part of a text. */
export function operandField(
  kind: Comparison['kind'],
  field: FieldDefinition | undefined,
): FieldDefinition | undefined {
  if (kind !== 'contains') return field;
  return hasItems(field) ? field.of : undefined;
}

/** @throws {BadUserInputError} a value is not of the field's kind, and would select the wrong documents */
export function definedComparison(
  filter: Comparison,
  compared: FieldDefinition | undefined,
  place: ComparisonPlace,
): Filter {
  const field = operandField(filter.kind, compared);
  if (field === undefined) return filter;
  if (field.kind === 'setOf') return ofWholeSet(filter);
  if (collationOf(field) !== undefined) return requestedComparison(filter, field);
  const kind = innermostKind(field);
  const form = formOf(kind);
  if (form === undefined) return inAnySpelling(filter, field, place.has);
  if (filter.kind === 'startsWith') return fieldComparison(filter, kind);
  for (const [index, value] of (filter.kind === 'in' ? filter.values : [filter.value]).entries()) {
    const read = readAs(field, value);
    if ('problem' in read && misleads(value, filter.kind, form, place.isNegated))
      throw refusalOf(read, filter.kind === 'in' ? `${place.argument}.${index}` : place.argument);
  }
  return fieldComparison(filter, kind);
}

/** A set compares as the sorted list of its members. */
function ofWholeSet(filter: Comparison): Filter {
  const sorted = (value: Value) => membersOf(value) ?? value;
  if (filter.kind === 'in') return { ...filter, values: filter.values.map(sorted) };
  return filter.kind === 'startsWith' ? filter : { ...filter, value: sorted(filter.value) };
}

/** A year, a month or a day. As a text it comes right before the times within it, in UTC. */
const period = /^\d{0,4}$|^\d{4}(?:-\d\d){1,2}$/;
const timeOfDay = /^\d{4}-\d\d-\d\d[T ]/;

/**
 * Whether a value that the field cannot have would decide about documents whose value fits. Otherwise it is compared
 * all the same: it finds what was stored under another definition.
 */
function misleads(value: Value, comparison: Comparison['kind'], form: Form, isNegated: boolean): boolean {
  const isRange = ['gt', 'gte', 'lt', 'lte'].includes(comparison);
  if (form === 'integer' && (typeof value === 'number' || typeof value === 'bigint'))
    return !isRange && isAmbiguous(value);
  if (!isRange) return isNegated !== (comparison === 'ne') && typeof value !== 'object' && /\d/.test(String(value));
  if (typeof value !== 'string') return isNegated;
  return !(isTime(form) && period.test(value)) && !(form === 'day' && timeOfDay.test(value));
}

/** Whether a double is printed as one integer, and is another. */
const isAmbiguous = (value: number | bigint): boolean =>
  Number.isInteger(value) && String(BigInt(value)) !== decimalFrom(String(value));

/** An equality that holds for a value as it is given, and as a write would store it. */
export function inAnySpelling(filter: Comparison, field: FieldDefinition, has: HasDocument): Filter {
  const spellings = (given: Value): readonly Value[] => {
    const read = readAs(field, given);
    const stored = 'value' in read ? withNamedIds(field, read.value, has) : given;
    return equalValues(stored, given) ? [given] : [given, stored];
  };
  if (filter.kind === 'in') return { ...filter, values: filter.values.flatMap(spellings) };
  if (filter.kind !== 'eq' && filter.kind !== 'ne' && filter.kind !== 'contains') return filter;
  const filters = spellings(filter.value).map((value) => ({ ...filter, value }));
  return filters.length === 1 ? filter : { kind: filter.kind === 'ne' ? 'and' : 'or', filters };
}
