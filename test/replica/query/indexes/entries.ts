import { expect } from 'vitest';
import { fieldReader } from '../../../../replica/query/filters/fields.ts';
import type { Key } from '../../../../replica/query/filters/key-set.ts';
import { compareEntries, type IndexEntry, type SortedIndex } from '../../../../replica/query/indexes/sorted-index.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import { compareValues } from '../../../../replica/values/value.ts';

/** Checks every method of an index that should have these entries. */
export function expectEntries(index: SortedIndex, entries: readonly IndexEntry[], key: Key, id: string): void {
  const half = entries.length >>> 1;
  const before = (other: IndexEntry) => compareEntries(other, { key, id }) < 0;
  const found = {
    length: index.length,
    ids: [...index.ids(0, index.length)],
    half: [...index.ids(half, index.length)],
    each: entries.map((_, place) => index.idAt(place)),
    otherKeys: entries.filter((entry, place) => compareValues(index.keyAt(place), entry.key) !== 0),
    before: index.countWhile((otherKey, otherId) => before({ key: otherKey, id: otherId })),
  };
  const ids = entries.map((entry) => entry.id);
  const wanted = {
    ...{ length: ids.length, ids, half: ids.slice(half), each: ids },
    ...{ otherKeys: [], before: entries.filter(before).length },
  };
  // A matcher would take most of the time in so many calls.
  if (JSON.stringify(found) !== JSON.stringify(wanted)) expect(found).toEqual(wanted);
}

/** The entries that an index on a keypath has for some documents. */
export function entriesOf(documents: readonly StoredDocument[], path: readonly string[]): IndexEntry[] {
  const read = fieldReader(path);
  return documents.map((document) => ({ key: read(document), id: document.id })).sort(compareEntries);
}
