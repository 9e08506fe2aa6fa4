/** Applies the rights to read: which documents a principal sees, and which fields of them. */

import { BadUserInputError } from '../common/errors.ts';
import { memoized } from '../common/memoized.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { storedPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { mergeTestAt } from '../replica/query/filters/merge-paths.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { withoutHidden } from '../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { Rights } from './rights.ts';
import { pathsOf, type RuleFilter } from './rule-filter.ts';
import { compileRule, type Referred } from './verdicts.ts';

/** Rights return the same filter for each call, so it is compiled once. */
const predicateOf = memoized((filter: RuleFilter) => compileRule(filter));

export function isVisible(rights: Rights, document: StoredDocument, referred: Referred): boolean {
  const visible = rights.visible(document.collection);
  return visible === undefined || predicateOf(visible)(document, referred);
}

/** The document as the principal sees it; undefined if the principal does not see it. */
export function seen(rights: Rights, document: StoredDocument, referred: Referred): StoredDocument | undefined {
  return isVisible(rights, document, referred) ? shownPart(rights, document) : undefined;
}

/** The document without its hidden fields. */
export const shownPart = (rights: Rights, document: StoredDocument): StoredDocument =>
  withoutHidden(document, rights.hidden(document.collection));

interface Query {
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly order?: readonly OrderField[];
}

/**
 * The filter that finds only visible documents. It is combined before the query is planned, so that the condition of a
 * rule can use an index.
 * @param visible the filter of the rules, as of the version that the query reads; undefined allows all documents
 * @throws {BadUserInputError} like checkQuery
 */
export function visibleFilter(rights: Rights, query: Query, visible: Filter | undefined): Filter | undefined {
  checkQuery(rights, query);
  return both(visible, query.filter);
}

export const both = (one: Filter | undefined, other: Filter | undefined): Filter | undefined =>
  one === undefined || other === undefined ? (one ?? other) : { kind: 'and', filters: [one, other] };

/**
 * A1, A2. Neither the filter nor the order may depend on a hidden field.
 * @throws {BadUserInputError} the query names a hidden field, or one above or below it
 */
export function checkQuery(rights: Rights, { collection, filter, order = [] }: Query): void {
  const hidden = rights.hidden(collection);
  if (hidden.length === 0) return;
  if (filter !== undefined) for (const path of pathsOf(filter)) checkPath(path, hidden, 'where');
  for (const { path } of order) checkPath(path, hidden, 'orderBy');
}

/**
 * A5. Refuses a write to a hidden field before the attempt, because its success could reveal the field's value.
 * @throws {BadUserInputError}
 */
export function checkOperations(rights: Rights, collection: string, operations: readonly UpdateOperation[]): void {
  const hidden = rights.hidden(collection);
  if (hidden.length > 0) for (const { kind, path } of operations) checkPath(path, hidden, `${kind}.path`);
}

/** Like checkOperations, for the fields of an upsert. @throws {BadUserInputError} */
export function checkFields(rights: Rights, collection: string, fields: ValueObject): void {
  for (const path of rights.hidden(collection)) {
    let value: Value | undefined = fields;
    for (const key of path) value = isValueObject(value) ? value[key] : value;
    if (value !== undefined) checkPath(path, [path], 'document');
  }
}

/** A1. Like checkOperations, for keypaths that a query reads. @throws {BadUserInputError} */
export function checkRead(rights: Rights, collection: string, paths: readonly Path[]): void {
  const hidden = rights.hidden(collection);
  if (hidden.length > 0) for (const path of paths) checkPath(path, hidden, 'groupBy');
}

function checkPath(path: Path, hidden: readonly Path[], argument: string): void {
  if (mergeTestAt(path) !== undefined) {
    throw new BadUserInputError(argument, 'hasConflicts tells of all fields, and you may not read some: leave it out');
  }
  if (!hidden.some((other) => isWithin(path, other) || isWithin(other, path))) return;
  throw new BadUserInputError(
    argument,
    `you may not read ${formatKeypath(storedPath(path))}, or not all of it: leave it out`,
  );
}

/** Whether a path is another one, or below it. */
export const isWithin = (path: Path, other: Path): boolean =>
  path.length >= other.length && other.every((key, depth) => key === path[depth]);
