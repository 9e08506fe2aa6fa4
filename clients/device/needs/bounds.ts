/** The range conditions of a filter, such as `startsAt: { gte: $from, lt: $to }`. */
import { memoized } from '../../../common/memoized.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { compareValues, equalValues, type Value } from '../../../replica/values/value.ts';

export interface Bound {
  readonly kind: 'gt' | 'gte' | 'lt' | 'lte';
  readonly path: Path;
  readonly value: Value;
}

export const isBound = (filter: Filter): filter is Bound => /^[gl]te?$/.test(filter.kind);

/** The conditions that must all hold. */
export const conjunctsOf = (filter: Filter | undefined): readonly Filter[] =>
  filter?.kind === 'and' ? filter.filters.flatMap(conjunctsOf) : filter ? [filter] : [];

const knownBounds = memoized((filter: Filter) => conjunctsOf(filter).filter(isBound));

export const boundsOf = (filter: Filter | undefined): readonly Bound[] => (filter ? knownBounds(filter) : []);

/**
 * Whether one range begins after the other has ended, in any field.
 * @param mayTouch whether ranges that share only an end count as apart
 */
export function areApart(one: readonly Bound[], other: readonly Bound[], mayTouch = false): boolean {
  const isAbove = (lower: Bound, upper: Bound) => {
    if (lower.kind[0] !== 'g' || upper.kind[0] !== 'l') return false;
    const order = compareValues(lower.value, upper.value);
    const isSeparated = order > 0 || (order === 0 && (mayTouch || lower.kind === 'gt' || upper.kind === 'lt'));
    return isSeparated && equalValues(lower.path, upper.path);
  };
  return one.some((a) => other.some((b) => isAbove(a, b) || isAbove(b, a)));
}
