/** The values that a document holds in a unique key. */
import { hash } from 'node:crypto';
import { memoized } from '../../common/memoized.ts';
import { memberAt } from '../../definitions/required.ts';
import { ignoresCase, type KeyField, keyedPath, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { DocumentNode } from '../../replica/crdt/document-node.ts';
import { type Entry, sameStamp } from '../../replica/crdt/stamp.ts';
import { type StoredDocument, storedRoot } from '../../replica/query/stored-document.ts';
import { sortKey } from '../../replica/values/forms.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';

/** One for each field, as filters and indexes compare it. */
export type KeyValues = readonly Value[];

/** A value that has lost against a concurrent null counts too: a removal that saw only the null would uncover it. */
function heldEntry(node: DocumentNode | undefined, path: Path): Entry<Value> | undefined {
  if (node === undefined) return undefined;
  const [key] = path;
  const below = key === undefined ? undefined : heldEntry(node.map?.get(key), path.slice(1));
  if (below !== undefined) return below;
  for (const { stamp, value: whole } of node.registers) {
    const value = memberAt(whole, path) ?? null;
    if (value !== null) return { stamp, value };
  }
  return undefined;
}

/** @param valueAt reads a document @returns undefined if a field is null or absent */
export function keyValuesBy(
  fields: readonly KeyField[],
  valueAt: (path: Path) => Value | undefined,
): KeyValues | undefined {
  const values: Value[] = [];
  for (const { path, form } of fields) {
    const value = valueAt(path) ?? null;
    if (value === null) return undefined;
    values.push(form === undefined ? value : sortKey(form, value));
  }
  return values;
}

export const heldValues = (fields: readonly KeyField[], document: StoredDocument | undefined): KeyValues | undefined =>
  document && keyValuesBy(fields, (path) => heldEntry(document.state.root, path)?.value);

export const holds = (document: StoredDocument | undefined, { fields }: UniqueKey, values: KeyValues): boolean =>
  equalValues(heldValues(fields, document), values);

/** Whether one of the fields was given a value other than null between two states, even the one that it had. */
export const isAssigned = (
  fields: readonly KeyField[],
  before: StoredDocument | undefined,
  after: StoredDocument | undefined,
): boolean =>
  fields.some(({ path }) => {
    const is = heldEntry(after?.state.root, path);
    if (is === undefined) return false;
    const was = heldEntry(before?.state.root, path);
    return was === undefined || !sameStamp(was.stamp, is.stamp) || !equalValues(was.value, is.value);
  });

/** Whether a field stores this value, and no other in conflict with it. */
export function hasOnly(document: StoredDocument, path: Path, value: Value | undefined): boolean {
  const node = path.reduce<DocumentNode | undefined>((above, key) => above?.map?.get(key), storedRoot(document));
  if (node === undefined || node.map !== undefined || node.counter !== undefined) return false;
  return node.registers.length === 1 && equalValues(node.registers[0]?.value, value);
}

/** A key that ignores case is another key than the one that heeds it, with claims and deciders of its own. */
const nameOf = memoized(({ collection, fields }: UniqueKey) =>
  JSON.stringify([collection, fields.map((field) => (ignoresCase(field) ? keyedPath(field) : field.path))]),
);

const spelled = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? { $: String(value) } : value);

/**
 * The id of the system document about some values of a key. Sites store these ids, so the hash must never change. It
 * keeps them short, and keeps the values out of the system collections.
 */
export const idOfValues = (key: UniqueKey, values: KeyValues): string =>
  hash('sha256', nameOf(key) + JSON.stringify(values, spelled), 'base64url').slice(0, 22);
