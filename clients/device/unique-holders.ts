/**
 * No two documents share the values of a unique key. So a row on the device proves that the server has no other
 * document with its values. The absence of a row proves nothing.
 */
import { fieldReader, formAt, storedPath } from '../../replica/query/filters/fields.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';
import type { Row } from './row.ts';

/** The values that a filter names for one keypath. */
interface Listing {
  readonly kind: 'in';
  readonly path: Path;
  readonly values: readonly Value[];
}

function listingsIn(filter: Filter | undefined): readonly Listing[] {
  if (filter === undefined) return [];
  if ('filters' in filter) return filter.filters.flatMap(listingsIn);
  if (filter.kind === 'eq') return [{ kind: 'in', path: filter.path, values: [filter.value] }];
  return filter.kind === 'in' ? [filter] : [];
}

/** A filter that ignores case may match several values of a key that heeds it. Collations tell all texts apart. */
function isAsExact(compared: Path, keyed: Path): boolean {
  if (equalValues(compared, keyed)) return true;
  return typeof formAt(compared) !== 'string' && equalValues(storedPath(compared), storedPath(keyed));
}

/** Leaves out null, which any number of documents may have. */
function listingFor(keyed: Path, listings: readonly Listing[]): Listing | undefined {
  const first = listings.find(({ path }) => isAsExact(path, keyed));
  if (first === undefined) return undefined;
  const values = listings.flatMap(({ path, values }) => (equalValues(path, first.path) ? values : []));
  return { ...first, values: values.filter((value) => value !== null) };
}

/**
 * The part of a read that rows on the device answer by their unique values.
 * @param key its keypaths, in the form in which it compares them
 * @param holders finds the rows that match a filter
 * @returns undefined unless the read names values for each field of the key, and some row has them
 */
export function heldPart(
  filter: Filter | undefined,
  key: readonly Path[],
  holders: (filter: Filter) => readonly Row[],
): Filter | undefined {
  const listings = listingsIn(filter);
  const named = key.flatMap((keyed) => listingFor(keyed, listings) ?? []);
  const rows = named.length === key.length ? holders({ kind: 'and', filters: named }) : [];
  const [only, second] = named;
  if (only === undefined || rows.length === 0) return undefined;
  if (second === undefined) return heldAt(only.path, rows);
  return {
    kind: 'or',
    filters: rows.map((row) => ({ kind: 'and', filters: named.map(({ path }) => heldAt(path, [row])) })),
  };
}

function heldAt(path: Path, rows: readonly Row[]): Listing {
  const read = fieldReader(path);
  return { kind: 'in', path, values: rows.map((row) => read(row) ?? null) };
}
