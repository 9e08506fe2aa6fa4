/**
 * Orders over documents: by values at keypaths, across types, with ties broken by `_id` (by code point), so no two
 * documents of a collection compare equal.
 * L8. The order is total: nothing there, null, false, true, numbers, strings by code point, arrays, objects,
 *      attachments; DESC reverses that; ties go by `_id`, ascending in either direction.
 */
import { mapped, type Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import { sorted } from '../../values/merge-sort.ts';
import { compareValues, type Value } from '../../values/value.ts';
import type { StoredDocument } from '../stored-document.ts';
import { fieldReader } from './fields.ts';

export interface OrderField {
  readonly path: Path;
  readonly direction: 'ASC' | 'DESC';
  /** Whether a missing value ties with null, as in the typed API, which shows both alike. */
  readonly isMissingNull?: boolean;
  /**
   * With `isMissingNull`: whether a missing value ties with 0 instead, as a counter does that was never incremented.
   */
  readonly isMissingZero?: boolean;
}

const compareAsNull: typeof compareValues = (a, b) => compareValues(a ?? null, b ?? null);
const compareAsZero: typeof compareValues = (a = 0, b = 0) => compareValues(a, b);

/** Compares the values of a field, ascending. */
export function comparerOf(field: Pick<OrderField, 'isMissingNull' | 'isMissingZero'>): typeof compareValues {
  if (!field.isMissingNull) return compareValues;
  return field.isMissingZero ? compareAsZero : compareAsNull;
}

/** The values at the order's keypaths; undefined where a document has none. */
export type OrderKeys = readonly (Value | undefined)[];

/** A document with its sort keys, read once for many comparisons. */
export interface Ranked<Document extends Pick<StoredDocument, 'id'> = Pick<StoredDocument, 'id'>> {
  readonly document: Document;
  readonly keys: OrderKeys;
}

const noKeys: OrderKeys = [];

export function compileKeys(order: readonly OrderField[]): (document: StoredDocument) => OrderKeys {
  if (order.length === 0) return () => noKeys;
  const readers = order.map(({ path }) => fieldReader(path));
  return (document) => readers.map((read) => read(document));
}

export function compileRankedOrder(order: readonly OrderField[]): (a: Ranked, b: Ranked) => number {
  const descending = order.map(({ direction }) => direction === 'DESC');
  const comparers = order.map(comparerOf);
  return (a, b) => {
    for (let field = 0; field < descending.length; field += 1) {
      const compared = (comparers[field] ?? compareValues)(a.keys[field], b.keys[field]);
      if (compared !== 0) return descending[field] ? -compared : compared;
    }
    return compareValues(a.document.id, b.document.id);
  };
}

/** Makes a test for one document: whether another document is before it. */
export type Precedes = (document: StoredDocument) => (other: StoredDocument) => boolean;

export function compilePrecedes(order: readonly OrderField[]): Precedes {
  const fields = order.map((field) => ({
    read: fieldReader(field.path),
    compare: comparerOf(field),
    descending: field.direction === 'DESC',
  }));
  return (document) => {
    const keys = fields.map(({ read }) => read(document));
    return (other) => {
      for (const [index, { read, compare, descending }] of fields.entries()) {
        const compared = compare(read(other), keys[index]);
        if (compared !== 0) return compared < 0 !== descending;
      }
      return compareValues(other.id, document.id) < 0;
    };
  };
}

export function* sortDocuments(
  documents: readonly StoredDocument[],
  order: readonly OrderField[],
): Steps<readonly StoredDocument[]> {
  const keysOf = compileKeys(order);
  const ranked = yield* mapped(documents, (document): Ranked<StoredDocument> => ({ document, keys: keysOf(document) }));
  return yield* mapped(yield* sorted(ranked, compileRankedOrder(order)), ({ document }) => document);
}
