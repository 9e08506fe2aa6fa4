/** Comparisons of defined fields whose values mean more than their text or number says. */

import { pathAs } from '../replica/query/filters/fields.ts';
import type { Comparison, Filter } from '../replica/query/filters/filter.ts';
import { membersPath } from '../replica/query/members.ts';
import { foldCase } from '../replica/values/case.ts';
import { type Collated, type Form, isTime, sortKey } from '../replica/values/forms.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { FieldDefinition } from './definitions.ts';
import { formOf } from './kinds.ts';
import { hasItems } from './values.ts';

/**
 * The filter that compares a field as its kind asks.
 * @param kind of the field, or of the items of a list; undefined without a definition
 */
export function fieldComparison(filter: Comparison, kind: string | undefined): Filter {
  if (kind === 'counter') return orUncounted(filter);
  const form = formOf(kind);
  return form === undefined ? filter : comparisonAs(filter, form);
}

/** The filter that compares texts without regard to case. Other values are compared as usual. */
export const ignoringCase = (filter: Comparison): Filter =>
  comparisonAs(filter, ['eq', 'ne', 'in'].includes(filter.kind) ? 'folded' : 'caseless');

export const collationOf = (field: FieldDefinition | undefined): Collated | undefined =>
  field?.kind === 'string' && field.collation !== undefined ? { collation: field.collation } : undefined;

/**
 * The filter for a request's comparison. A collation orders only whole texts, so `startsWith` and `contains` test the
 * stored text.
 */
export function requestedComparison(filter: Comparison, field: FieldDefinition | undefined): Filter {
  const collated = collationOf(field);
  if (collated === undefined) return fieldComparison(filter, field?.kind);
  return filter.kind === 'contains' ? filter : comparisonAs(filter, collated);
}

function comparisonAs(filter: Comparison, form: Form): Filter {
  const path = pathAs(filter.path, form);
  if (filter.kind === 'in') return { ...filter, path, values: filter.values.map((value) => sortKey(form, value)) };
  if (filter.kind !== 'startsWith') return { ...filter, path, value: sortKey(form, filter.value) };
  if (form === 'caseless') return { ...filter, path, value: foldCase(filter.value) };
  // The key of a time is its text, so that the index finds those of one month.
  return isTime(form) && /^\d/.test(filter.value) ? { ...filter, path } : filter;
}

/** The keypath by which the values of a kind sort. Access rules use it, so that no collation decides a right. */
export function sortedPath(path: Path, kind: string | undefined): Path {
  const form = formOf(kind);
  return form === undefined ? path : pathAs(path, form);
}

/** The kind of a field, or of the innermost items of a list or a set. */
export const innermostKind = (field: FieldDefinition | undefined): string | undefined =>
  hasItems(field) ? innermostKind(field.of) : field?.kind;

/** The keypath at which queries read a field: for a set, that of its members. */
export const queriedPath = (path: Path, field: FieldDefinition | undefined): Path =>
  field?.kind === 'setOf' ? membersPath(path) : path;

/** The keypath by which filters, orders, groups and indexes compare the values of a field. */
export function comparedPath(path: Path, field: FieldDefinition | undefined): Path {
  const collated = collationOf(field);
  return collated ? pathAs(path, collated) : sortedPath(queriedPath(path, field), innermostKind(field));
}

/** A counter that was never written is shown as 0, so a comparison that holds for 0 holds for an absent counter. */
const orUncounted = (filter: Comparison): Filter =>
  holdsForZero(filter)
    ? { kind: 'or', filters: [filter, { kind: 'exists', path: filter.path, value: false }] }
    : filter;

function holdsForZero(filter: Comparison): boolean {
  switch (filter.kind) {
    case 'eq':
      return filter.value === 0;
    case 'ne':
      return filter.value !== 0;
    case 'in':
      return filter.values.includes(0);
    case 'gt':
      return typeof filter.value === 'number' && filter.value < 0;
    case 'gte':
      return typeof filter.value === 'number' && filter.value <= 0;
    case 'lt':
      return typeof filter.value === 'number' && filter.value > 0;
    case 'lte':
      return typeof filter.value === 'number' && filter.value >= 0;
    default:
      return false;
  }
}
