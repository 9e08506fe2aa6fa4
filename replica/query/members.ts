/**
 * Filters, indexes, searches and groups read a set at a computed keypath, where it is the sorted list of its
 * members. So they treat it as they treat a list, and a list that is stored in its place as a set.
 */
import { listAt, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Path } from '../values/keypath.ts';
import { isMember, keyOfMember, membersOf } from '../values/sets.ts';
import { equalValues, type Value } from '../values/value.ts';

/** No document has such a key of its own. */
const membersKey = '\u0000members';

export const membersPath = <Key>(path: readonly Key[]): readonly (Key | string)[] => [...path, membersKey];

export const isMembersPath = (path: readonly unknown[]): boolean => path.at(-1) === membersKey;

/** The keypath at which a document stores the members; any other keypath as it is. */
export const withoutMembers = <Key>(path: readonly Key[]): readonly Key[] =>
  isMembersPath(path) ? path.slice(0, -1) : path;

/** Like valueAt, also for a keypath of members. These are null if the document has neither a set nor a list there. */
export function readAt(state: DocumentState, path: Path): Value | undefined {
  if (!isMembersPath(path)) return valueAt(state, path);
  const value = valueAt(state, withoutMembers(path));
  return value === undefined ? undefined : (membersOf(value) ?? null);
}

/** Looks one key up, however many members there are. @param path a keypath of members */
export function memberTest(path: Path, member: Value): (state: DocumentState) => boolean {
  const stored = withoutMembers(path);
  const atKey = isMember(member) ? [...stored, keyOfMember(member)] : undefined;
  return (state) =>
    (atKey !== undefined && valueAt(state, atKey) === true) ||
    (listAt(state, stored)?.some((item) => equalValues(item, member)) ?? false);
}
