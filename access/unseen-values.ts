/**
 * A40. Rewrites a user's write so that it keeps the undefined fields within the values that it replaces: the user has
 * not seen them, and cannot send them back. They go only with the map or the item of a list that holds them.
 * A write to a document without such fields stays as it is.
 */

import type { DocumentNode } from '../replica/crdt/document-node.ts';
import { nodeAt, shownType } from '../replica/crdt/node.ts';
import { memberOutline, nodeWithin, type Outline, outlineAt, valueWithin } from '../replica/crdt/outline.ts';
import { shownValue } from '../replica/crdt/shown.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { canonicalJson } from '../replica/values/canonical-json.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { isWithin } from '../replica/values/keypath.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { Rights } from './rights.ts';

type SetOperation = Extract<UpdateOperation, { readonly kind: 'set' }>;

/** @param before undefined if the upsert creates the document */
export function upsertKeepingUnseen(
  rights: Rights,
  before: StoredDocument | undefined,
  fields: ValueObject,
): ValueObject {
  const outline = before && rights.undefinedFields(before.collection)?.outline;
  return before && outline && hasUnseen(outline, before.state.root)
    ? mergedFields(outline, before.state.root, fields)
    : fields;
}

/** An upsert merges into maps, but replaces lists and the objects that are stored whole. */
function mergedFields(outline: Outline, node: DocumentNode, fields: ValueObject): ValueObject {
  const kept = Object.assign(emptyObject(), fields);
  for (const [key, value] of Object.entries(fields)) {
    const member = memberOutline(outline, key);
    const child = node.map?.get(key);
    if (member === undefined || child === undefined || !hasUnseen(member, child)) continue;
    const merges = isValueObject(value) && shownType(child) === 'MAP';
    kept[key] = merges ? mergedFields(member, child, value) : withUnseen(member, shownValue(child), value);
  }
  return kept;
}

export function updateKeepingUnseen(
  rights: Rights,
  { collection, state: { root } }: StoredDocument,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  const outline = rights.undefinedFields(collection)?.outline;
  if (outline === undefined) return operations;
  return operations.flatMap((operation, index) => {
    if (operation.kind !== 'set') return operation;
    const { path } = operation;
    const replaced = outlineAt(outline, path);
    const node = nodeAt(root, path);
    if (replaced === undefined || node === undefined || !hasUnseen(replaced, node)) return operation;
    const isRemoved = operations.slice(0, index).some((one) => one.kind === 'remove' && isWithin(path, one.path));
    return isRemoved ? operation : setKeepingUnseen(replaced, node, operation);
  });
}

const hasUnseen = (outline: Outline, node: DocumentNode): boolean => nodeWithin(outline, node) !== node;

/** A map is replaced key by key, so that its undefined fields keep their stamps, conflicts and counters. */
function setKeepingUnseen(outline: Outline, node: DocumentNode, operation: SetOperation): readonly UpdateOperation[] {
  const { path, value, as } = operation;
  if (!isValueObject(value) || as === 'REGISTER' || shownType(node) !== 'MAP')
    return [{ ...operation, value: withUnseen(outline, shownValue(node), value) }];
  const keys = new Set([...(node.map?.keys() ?? []), ...Object.keys(value)]);
  return [...keys].flatMap((key): readonly UpdateOperation[] => {
    const member = memberOutline(outline, key);
    if (member === undefined) return [];
    const child = node.map?.get(key);
    const removal = { kind: 'remove', path: [...path, key] } as const;
    const given = Object.hasOwn(value, key) ? value[key] : undefined;
    if (given === undefined) return [removal];
    const set = { ...operation, path: removal.path, value: given, as: undefined };
    if (child && hasUnseen(member, child)) return setKeepingUnseen(member, child, set);
    // Without the removal, the number would take the place of the counter instead of starting it again.
    return child?.counter ? [removal, set] : [set];
  });
}

/** The given value with the undefined fields of the stored one. */
function withUnseen(outline: Outline, stored: Value | undefined, given: Value): Value {
  if (Array.isArray(stored) && Array.isArray(given)) return itemsWithUnseen(outline, stored, given);
  if (outline.kind === 'anyValue' || !isValueObject(stored) || !isValueObject(given)) return given;
  const kept = Object.assign(emptyObject(), given);
  for (const [key, value] of Object.entries(stored)) {
    const member = memberOutline(outline, key);
    const replacement = kept[key];
    if (member === undefined) kept[key] = value;
    else if (replacement !== undefined) kept[key] = withUnseen(member, value, replacement);
  }
  return kept;
}

const keyOf = (item: Value): string => canonicalJson(jsonFromValue(item));

/** Items have no ids. So an item is the same one only if it shows the same, and an edited item is a new one. */
function itemsWithUnseen(outline: Outline, stored: readonly Value[], given: readonly Value[]): readonly Value[] {
  const byShown = Map.groupBy(stored, (item) => keyOf(valueWithin(outline, item)));
  return given.map((item) => byShown.get(keyOf(item))?.shift() ?? item);
}
