/**
 * C60. Turns a query into a filter that can go into the log. Every replica must give that filter the same meaning, so
 * a test that depends on locale data or on this process is left out. The logged filter then matches more documents,
 * which can only make a transaction run again without need.
 */
import { type LoggedFilter, loggedFilterDepth } from '../../crdt/query-conditions.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, CollatedText, emptyObject, isWellFormed, type Value } from '../../values/value.ts';
import type { StoredDocument } from '../stored-document.ts';
import { isSearchPath } from '../text/search.ts';
import { fieldReader, formAt, idPath, valueType } from './fields.ts';
import type { Filter } from './filter.ts';
import type { OrderField } from './order.ts';

const always: LoggedFilter = { kind: 'and', filters: [] };
const never: LoggedFilter = { kind: 'or', filters: [] };

/** Matches at least what the filter matches. It is the same object if it matches just that. */
export const loggedFilterOf = (filter: Filter | undefined): LoggedFilter =>
  filter === undefined ? always : approximated(filter, always, loggedFilterDepth);

/**
 * Nearly every typed query tests completeness (D12), which depends on the definitions. This asks only that the fields
 * have values, so it also matches the documents with a value of a wrong kind.
 */
export function withPresenceTests(filter: Filter): Filter {
  if (filter.kind === 'complete') return presenceTest(filter.filter);
  if (!('filters' in filter)) return filter;
  const filters = filter.filters.map(withPresenceTests);
  return filters.every((member, place) => member === filter.filters[place]) ? filter : { ...filter, filters };
}

function presenceTest(filter: Filter): Filter {
  if (filter.kind === 'passes') return { kind: 'exists', path: filter.path, value: true };
  return 'filters' in filter ? { ...filter, filters: filter.filters.map(presenceTest) } : filter;
}

/** @param unknown stands for a test that cannot be logged: `always`, and `never` beneath a negation */
function approximated(filter: Filter, unknown: LoggedFilter, levels: number): LoggedFilter {
  if (isLoggable(filter, levels)) return filter;
  if (levels === 1) return unknown;
  if ('filters' in filter)
    return { kind: filter.kind, filters: filter.filters.map((member) => approximated(member, unknown, levels - 1)) };
  if (filter.kind === 'certain') return { kind: 'certain', filter: approximated(filter.filter, unknown, levels - 1) };
  if (filter.kind !== 'not') return unknown;
  return { kind: 'not', filter: approximated(filter.filter, unknown === always ? never : always, levels - 1) };
}

function isLoggable(filter: Filter, levels: number): filter is LoggedFilter {
  if (levels === 0 || filter.kind === 'masked' || filter.kind === 'passes' || filter.kind === 'complete') return false;
  if ('filters' in filter) return filter.filters.every((member) => isLoggable(member, levels - 1));
  if ('filter' in filter) return isLoggable(filter.filter, levels - 1);
  return isLoggablePath(filter.path) && isEncodable(filter.kind === 'in' ? filter.values : filter.value);
}

/** Words, cases and collations follow the Unicode tables of the runtime, which two replicas need not share. */
function isLoggablePath(path: Path): boolean {
  const form = formAt(path);
  if (isSearchPath(path) || typeof form === 'object' || form === 'caseless' || form === 'folded') return false;
  return path.every((key) => isWellFormed(key));
}

function isEncodable(value: Value): boolean {
  if (typeof value === 'string') return isWellFormed(value);
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || value === null || value instanceof AttachmentToken) return true;
  return !(value instanceof CollatedText) && Object.values(value).every(isEncodable);
}

/** The least value of each type, in the order of the types (L8). */
const leastValues: readonly Value[] = [null, false, -Number.MAX_VALUE, '', [], emptyObject(), new AttachmentToken('')];

/**
 * Matches at least the documents that come no later than one in an order. A full page depends on no others, so
 * "the newest invoice" has no condition on the older ones.
 */
export function upTo(last: StoredDocument, order: readonly OrderField[]): Filter {
  const [first] = order;
  if (first === undefined) return { kind: 'lte', path: idPath, value: last.id };
  const { path, direction, isMissingZero } = first;
  const value = fieldReader(path)(last) ?? null;
  if (typeof value === 'object') return always;
  // A comparison holds only within one type, so each type that sorts before the value needs its own.
  const place = leastValues.findIndex((least) => valueType(least) === valueType(value));
  const earlier = direction === 'ASC' ? leastValues.slice(0, place) : leastValues.slice(place + 1);
  const filters: Filter[] = earlier.map((least) => ({ kind: 'gte', path, value: least }));
  if (direction === 'ASC' || isMissingZero) filters.push({ kind: 'exists', path, value: false });
  return { kind: 'or', filters: [{ kind: direction === 'ASC' ? 'lte' : 'gte', path, value }, ...filters] };
}
