/**
 * Filters over documents: a small tree, compiled once into a predicate. The schema's `Filter` documents each
 * comparison.
 *
 * If a path has no value, only `exists: false` holds; null is a value. `gt`, `gte`, `lt` and `lte` hold only within one
 * type. Numbers are one type, and integers of any size compare exactly.
 */

import { isRemnant, rivalStates } from '../../crdt/unsettled.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import type { Path } from '../../values/keypath.ts';
import { compareValues, equalValues, type Value } from '../../values/value.ts';
import { type Hidden, withoutHidden } from '../hidden-fields.ts';
import { isMembersPath, memberTest } from '../members.ts';
import type { StoredDocument } from '../stored-document.ts';
import { fieldReader, valueType } from './fields.ts';

/** A checked filter with parsed paths. The path ['_id'] reads the id. */
export type Filter =
  | { readonly kind: 'and' | 'or'; readonly filters: readonly Filter[] }
  | { readonly kind: 'not'; readonly filter: Filter }
  /** The filter holds, whatever a merge has taken from the document or put beside its values. */
  | { readonly kind: 'certain'; readonly filter: Filter }
  | CompleteFilter
  /** The filter holds for what the masks leave of the document. */
  | { readonly kind: 'masked'; readonly filter: Filter; readonly masks: readonly Mask[] }
  | {
      readonly kind: 'eq' | 'ne' | 'gt' | 'gte' | 'lt' | 'lte' | 'contains';
      readonly path: Path;
      readonly value: Value;
    }
  | { readonly kind: 'in'; readonly path: Path; readonly values: readonly Value[] }
  | { readonly kind: 'startsWith'; readonly path: Path; readonly value: string }
  | { readonly kind: 'exists'; readonly path: Path; readonly value: boolean }
  /**
   * Like `in`, for values that cost more to list than to test one by one. The test holds for one version, so no live
   * query may have it.
   */
  | { readonly kind: 'passes'; readonly path: Path; readonly test: Test };

/**
 * The test that a document has all its non-null fields (D12). It holds for nearly all documents, and an index lists the
 * others. The name of that index stands for the filter, whose tests hold for all versions.
 */
export interface CompleteFilter {
  readonly kind: 'complete';
  readonly filter: Filter;
  readonly index: Path;
}

/** A15. Fields that exist only in the documents that match a filter. The filter reads the whole document. */
export interface Mask<Condition = Filter> {
  readonly paths: readonly Hidden[];
  readonly filter: Condition;
}

/** A comparison of the value at a path; it never holds if there is none. */
export type Comparison = Exclude<
  Filter,
  { readonly kind: 'and' | 'or' | 'not' | 'certain' | 'complete' | 'masked' | 'exists' | 'passes' }
>;

export type Predicate = (document: StoredDocument) => boolean;

/** A test of the value at a path; it is not called if there is none. */
type Test = (found: Value) => boolean;

export const compileFilter = (filter: Filter | undefined): Predicate =>
  filter === undefined ? () => true : compileWith(filter, undefined);

/** Returns what a reader has of a document. @param hidden the fields that it lacks in all documents */
export function compileMasks(
  masks: readonly Mask[] = [],
  hidden: readonly Path[] = [],
): (document: StoredDocument) => StoredDocument {
  const tests = masks.map(({ paths, filter }) => ({ paths, shows: compileFilter(filter) }));
  return (document) => {
    let shown = withoutHidden(document, hidden);
    for (const { paths, shows } of tests) if (!shows(document)) shown = withoutHidden(shown, paths);
    return shown;
  };
}

/** The result of each condition on a missing field, which `not` inverts. If undefined, only `exists: false` holds. */
type IfMissing = boolean | undefined;

const negated = (ifMissing: IfMissing): IfMissing => (ifMissing === undefined ? undefined : !ifMissing);

function compileWith(filter: Filter, ifMissing: IfMissing): Predicate {
  switch (filter.kind) {
    case 'and': {
      const predicates = filter.filters.map((member) => compileWith(member, ifMissing));
      return (document) => predicates.every((predicate) => predicate(document));
    }
    case 'or': {
      const predicates = filter.filters.map((member) => compileWith(member, ifMissing));
      return (document) => predicates.some((predicate) => predicate(document));
    }
    case 'not': {
      const predicate = compileWith(filter.filter, negated(ifMissing));
      return (document) => !predicate(document);
    }
    case 'certain':
      return certain(filter.filter);
    case 'complete':
      return compileWith(filter.filter, ifMissing);
    case 'masked': {
      const [shown, predicate] = [compileMasks(filter.masks), compileWith(filter.filter, ifMissing)];
      return (document) => predicate(shown(document));
    }
    case 'exists': {
      const read = fieldReader(filter.path);
      const { value } = filter;
      return (document) => (read(document) === undefined ? (ifMissing ?? !value) : value);
    }
    default: {
      if (filter.kind === 'contains' && isMembersPath(filter.path)) {
        // A remnant has only some members of its sets, so one that it lacks counts as a missing field (R1).
        const has = memberTest(filter.path, filter.value);
        return ({ state }) => ifMissing === true || has(state);
      }
      const read = fieldReader(filter.path);
      const test = filter.kind === 'passes' ? filter.test : compileComparison(filter);
      return (document) => {
        const found = read(document);
        return found === undefined ? ifMissing === true : test(found);
      };
    }
  }
}

/**
 * R1. In a remnant, a condition on a missing field is unknown, and so is its negation.
 * R2. For a document with two creators, the condition must hold for what each of them wrote.
 */
function certain(filter: Filter): Predicate {
  const holds = compileWith(filter, undefined);
  let holdsInRemnant: Predicate | undefined;
  return (document) => {
    if (!isRemnant(document.state))
      return holds(document) && rivalStates(document.state).every((state) => holds({ ...document, state }));
    holdsInRemnant ??= compileWith(filter, false);
    return holdsInRemnant(document);
  };
}

/** The filters of which a filter is made; none if it tests a keypath. */
export function partsOf(filter: Filter): readonly Filter[] {
  if ('filters' in filter) return filter.filters;
  if (filter.kind === 'masked') return [filter.filter, ...filter.masks.map((mask) => mask.filter)];
  return 'filter' in filter ? [filter.filter] : [];
}

const always: Filter = { kind: 'and', filters: [] };

/**
 * Matches the same settled and complete documents, and at least the same others. A filter without `certain` and
 * `complete` stays as is.
 */
export function ifSettled(filter: Filter | undefined): Filter | undefined {
  if (filter?.kind === 'certain') return filter.filter;
  if (filter?.kind === 'complete') return always;
  if (filter === undefined || !('filters' in filter)) return filter;
  const filters = filter.filters.map((member) => ifSettled(member) ?? member);
  return filters.every((member, place) => member === filter.filters[place]) ? filter : { ...filter, filters };
}

export function compileComparison(filter: Comparison): Test {
  switch (filter.kind) {
    case 'eq': {
      const { value } = filter;
      return (found) => equalValues(found, value);
    }
    case 'ne': {
      const { value } = filter;
      return (found) => !equalValues(found, value);
    }
    case 'gt':
      return within(filter.value, (order) => order > 0);
    case 'gte':
      return within(filter.value, (order) => order >= 0);
    case 'lt':
      return within(filter.value, (order) => order < 0);
    case 'lte':
      return within(filter.value, (order) => order <= 0);
    case 'in':
      return oneOf(filter.values);
    case 'startsWith': {
      const { value } = filter;
      return (found) => typeof found === 'string' && found.startsWith(value);
    }
    case 'contains': {
      const { value } = filter;
      return (found) => {
        if (typeof found === 'string') return typeof value === 'string' && found.includes(value);
        return isArray(found) && found.some((member) => equalValues(member, value));
      };
    }
  }
}

function within(value: Value, holds: (order: number) => boolean): Test {
  const type = valueType(value);
  return (found) => valueType(found) === type && holds(compareValues(found, value));
}

/** Finds strings in a set. Other values are few in practice, and are found by binary search. */
function oneOf(values: readonly Value[]): Test {
  const strings = new Set<Value>();
  const others: Value[] = [];
  for (const value of values) {
    if (typeof value === 'string') strings.add(value);
    else others.push(value);
  }
  others.sort(compareValues);
  return (found) => {
    if (typeof found === 'string') return strings.has(found);
    const index = partitionPoint(0, others.length, (at) => compareValues(others[at], found) < 0);
    return index < others.length && compareValues(others[index], found) === 0;
  };
}

const isArray = (value: Value): value is readonly Value[] => Array.isArray(value);
