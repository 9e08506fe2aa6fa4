/** The writes that a set needs besides those that a client names. They depend on what the document has. */

import { listAt, valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation, WriteStrategy } from '../replica/crdt/writes.ts';
import { isMembersPath, withoutMembers } from '../replica/query/members.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { keyOfMember, storedSet } from '../replica/values/sets.ts';
import { equalValues, isValueObject, type ValueObject } from '../replica/values/value.ts';
import { memberAt } from './required.ts';

/**
 * A list that is stored in the place of a set becomes one with the first change of a member.
 * @param sets the keypaths of the document's sets
 */
export function withListsAsSets(
  sets: readonly Path[],
  { state }: StoredDocument,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  const conversions = sets.flatMap((set): readonly UpdateOperation[] => {
    const list = listAt(state, set);
    if (list === undefined || !operations.some(({ path }) => equalValues(path.slice(0, -1), set))) return [];
    return [{ kind: 'set', path: set, value: storedSet(list), as: undefined }];
  });
  return conversions.length === 0 ? operations : [...conversions, ...operations];
}

/**
 * An upsert replaces the members of a set that its writer sees, although it merges other maps.
 * @returns the keypaths of the members that the document has, and the upsert's sets lack
 */
export function membersLeftOut(
  sets: readonly Path[],
  { state }: StoredDocument,
  fields: ValueObject,
  strategy: WriteStrategy,
): readonly Path[] {
  if (strategy !== 'MERGE' && strategy !== 'UPDATE_DIFFERENT') return [];
  return sets.flatMap((set) => {
    const given = memberAt(fields, set);
    if (!isValueObject(given)) return [];
    const stored = valueAt(state, set);
    return Object.keys(isValueObject(stored) ? stored : {}).flatMap((key) => (key in given ? [] : [[...set, key]]));
  });
}

/** Removes a reference, or discards it from a set. */
export function clearing(document: StoredDocument, path: Path, id: string): readonly UpdateOperation[] {
  if (!isMembersPath(path)) return [{ kind: 'remove', path }];
  const set = withoutMembers(path);
  return withListsAsSets([set], document, [{ kind: 'remove', path: [...set, keyOfMember(id)] }]);
}
