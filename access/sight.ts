/** Applies the rights to read: which documents a principal sees, and which fields of them. */

import { BadUserInputError } from '../common/errors.ts';
import { memoized } from '../common/memoized.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { storedPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { mergeTestAt } from '../replica/query/filters/merge-paths.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { type Hidden, withoutHidden } from '../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, overlaps, type Path } from '../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { Rights } from './rights.ts';
import { conditionsOf, isPlain, type MaskRule, pathsOf, type RuleFilter, type SightRules } from './rule-filter.ts';
import { compileRule, type Referred } from './verdicts.ts';

/** Rights return the same filter for each call, so it is compiled once. */
export const predicateOf = /* @__PURE__ */ memoized((filter: RuleFilter) => compileRule(filter));

export function isVisible(rights: Rights, document: StoredDocument, referred: Referred): boolean {
  const visible = rights.visible(document.collection);
  return visible === undefined || predicateOf(visible)(document, referred);
}

/** The document as the principal sees it; undefined if the principal does not see it. */
export function seen(rights: Rights, document: StoredDocument, referred: Referred): StoredDocument | undefined {
  return isVisible(rights, document, referred) ? shownPart(rights, document, referred) : undefined;
}

/** The document without the fields that the principal does not see in it. */
export function shownPart(rights: Rights, document: StoredDocument, referred: Referred): StoredDocument {
  const shown = withoutHidden(document, rights.hidden(document.collection));
  return withoutHidden(shown, maskedIn(rights.masks(document.collection), document, referred));
}

/** The fields that masks hide in a document. */
export const maskedIn = (
  masks: readonly MaskRule[],
  document: StoredDocument,
  referred: Referred,
): readonly Hidden[] =>
  masks.length === 0
    ? none
    : masks.flatMap(({ paths, filter }) => (predicateOf(filter)(document, referred) ? [] : paths));

const none: readonly Path[] = [];

export const sightRules = (rights: Rights, collection: string): SightRules => ({
  visible: rights.visible(collection),
  masks: rights.masks(collection),
});

/** Whether what the principal sees of a collection's documents depends on other documents. */
export const isJoined = (rules: SightRules): boolean => !isPlain(conditionsOf(rules));

interface Query {
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly order?: readonly OrderField[];
}

export const both = (one: Filter | undefined, other: Filter | undefined): Filter | undefined =>
  one === undefined || other === undefined ? (one ?? other) : { kind: 'and', filters: [one, other] };

/** The part of rights that a device knows, too. */
export type HiddenFields = Pick<Rights, 'hidden'> & Partial<Pick<Rights, 'whyHiddenEverywhere'>>;

/**
 * A1. Neither the filter nor the order may depend on a hidden field.
 * @throws {BadUserInputError} the query names a hidden field, or one above or below it
 */
export function checkQuery(rights: HiddenFields, { collection, filter, order = [] }: Query): void {
  if (rights.hidden(collection).length === 0) return;
  if (filter !== undefined) for (const path of pathsOf(filter)) checkPath(rights, collection, path, 'where');
  for (const { path } of order) checkPath(rights, collection, path, 'orderBy');
}

/**
 * Refuses a write to a hidden field before the attempt, because its success could reveal the field's value.
 * @throws {BadUserInputError}
 */
export function checkOperations(
  rights: HiddenFields,
  collection: string,
  operations: readonly UpdateOperation[],
): void {
  if (rights.hidden(collection).length > 0)
    for (const { kind, path } of operations) checkPath(rights, collection, path, `${kind}.path`);
}

/** Like checkOperations, for the fields of an upsert. @throws {BadUserInputError} */
export function checkFields(rights: HiddenFields, collection: string, fields: ValueObject): void {
  for (const path of rights.hidden(collection)) {
    let value: Value | undefined = fields;
    for (const key of path) value = isValueObject(value) ? value[key] : value;
    if (value !== undefined) checkPath(rights, collection, path, 'document');
  }
}

/** A1. Like checkOperations, for keypaths that a query reads. @throws {BadUserInputError} */
export function checkRead(rights: HiddenFields, collection: string, paths: readonly Path[]): void {
  if (rights.hidden(collection).length > 0) for (const path of paths) checkPath(rights, collection, path, 'groupBy');
}

function checkPath(rights: HiddenFields, collection: string, path: Path, argument: string): void {
  if (mergeTestAt(path) !== undefined) {
    throw new BadUserInputError(argument, 'hasConflicts tells of all fields, and you may not read some: leave it out');
  }
  if (!rights.hidden(collection).some((other) => overlaps(path, other))) return;
  throw new BadUserInputError(
    argument,
    `you may not read ${formatKeypath(storedPath(path))}, or not all of it: leave it out`,
    { cause: rights.whyHiddenEverywhere?.(collection, path) },
  );
}
