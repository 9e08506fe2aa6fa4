/** Finds the documents with some values of a unique key, in an index that begins with the key's fields. */
import { uniqueLimits } from '../../common/limits/unique-values.ts';
import { memoized } from '../../common/memoized.ts';
import { serves } from '../../definitions/indexes.ts';
import { indexFieldsOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { Key } from '../../replica/query/filters/key-set.ts';
import { type DocumentReader, indexesOf } from '../../replica/query/indexes/document-reader.ts';
import { IndexShape } from '../../replica/query/indexes/index-shape.ts';
import { KeptIndex, type SortedIndex } from '../../replica/query/indexes/sorted-index.ts';
import { compareValues } from '../../replica/values/value.ts';

export class KeyIndex {
  readonly entries: SortedIndex;
  readonly #shape: IndexShape;

  constructor(shape: IndexShape, entries: SortedIndex) {
    this.#shape = shape;
    this.entries = entries;
  }

  /** The first fields of the entry at a place. */
  valuesAt(place: number, count: number): readonly Key[] {
    const key = this.entries.keyAt(place);
    return Array.from({ length: count }, (_, field) => this.#shape.keyAt(key, field));
  }

  /** Whether there is an entry at a place, and it begins with these values. */
  hasAt(place: number, values: readonly Key[]): boolean {
    return place >= 0 && place < this.entries.length && this.#compare(this.entries.keyAt(place), values) === 0;
  }

  /** The place after the entries that begin with these values, or with smaller ones. */
  placeAfter(values: readonly Key[]): number {
    return this.entries.countWhile((key) => this.#compare(key, values) <= 0);
  }

  idsWith(values: readonly Key[]): Iterable<string> {
    let hasMetEqual = false;
    const end = this.entries.countWhile((key) => {
      const order = this.#compare(key, values);
      hasMetEqual ||= order === 0;
      return order <= 0;
    });
    // Most values are free. A search for smaller ones would then get the same answers, and end at the same place.
    const start = hasMetEqual ? this.entries.countWhile((key) => this.#compare(key, values) < 0) : end;
    return start === end ? [] : this.entries.ids(start, end);
  }

  #compare(key: Key, values: readonly Key[]): number {
    for (let field = 0; field < values.length; field += 1) {
      const order = compareValues(this.#shape.keyAt(key, field), values[field]);
      if (order !== 0) return order;
    }
    return 0;
  }
}

const ownShapeOf = memoized((key: UniqueKey) => new IndexShape(indexFieldsOf(key)));

/** The key's own index, or a longer one that the definitions have in its place. */
export function shapeFor(reader: DocumentReader, key: UniqueKey): IndexShape {
  const { collection } = key;
  const shapes = indexesOf(reader, collection);
  const own = ownShapeOf(key);
  if (shapes.some(({ text }) => text === own.text)) return own;
  return shapes.find(({ fields }) => serves({ collection, fields }, { collection, fields: own.fields })) ?? own;
}

/** A stand-in for an index that is not whole yet. Undefined if the collection is too large. */
export function scannedIndex(reader: DocumentReader, key: UniqueKey): KeyIndex | undefined {
  const { collection } = key;
  if (reader.count(collection) > uniqueLimits.documentsScannedForKey) return undefined;
  const shape = ownShapeOf(key);
  const entries = new KeptIndex();
  for (const document of reader.all(collection)) entries.add({ key: shape.keysOf(document)[0], id: document.id });
  return new KeyIndex(shape, entries);
}
