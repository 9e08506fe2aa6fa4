/** How queries follow a reference back, whether a field is one reference or a set of them. */
import type { Filter } from '../replica/query/filters/filter.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import { isMembersPath } from '../replica/query/members.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Value } from '../replica/values/value.ts';

/** Holds for the documents that refer to the one with this id. */
export const refersTo = (path: Path, id: string): Filter => ({
  kind: isMembersPath(path) ? 'contains' : 'eq',
  path,
  value: id,
});

/** Holds for the documents that refer to one of these. Of a set, it takes a test for each id. */
export const refersToOneOf = (path: Path, ids: readonly string[]): Filter =>
  isMembersPath(path)
    ? { kind: 'or', filters: ids.map((id) => refersTo(path, id)) }
    : { kind: 'in', path, values: ids };

/** The field of the index that serves these filters. */
export const indexOfReference = (path: Path): IndexField => ({ kind: isMembersPath(path) ? 'members' : 'value', path });

/** @param value what a document has at the keypath */
export function idsIn(path: Path, value: Value | undefined): readonly string[] {
  const values: readonly unknown[] = isMembersPath(path) && Array.isArray(value) ? value : [value];
  return values.filter((id) => typeof id === 'string');
}
