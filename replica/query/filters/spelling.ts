/** Compares filters by the way in which they are spelt. */
import { jsonFromValue } from '../../values/json.ts';
import { type Filter, type Mask, partsOf } from './filter.ts';

/** JSON that is equal for filters that are spelt the same. */
export const spellFilter = (filter: Filter | undefined): unknown => spell(filter, true);

/** JSON that is equal for filters that differ only in the values of `in`. */
export const spellOutline = (filter: Filter | undefined): unknown => spell(filter, false);

/** @param spelling that of their filters */
export const spellMasks = (masks: readonly Mask[] = [], spelling = spellFilter): unknown =>
  masks.map(({ paths, filter }) => [paths, spelling(filter)]);

function spell(filter: Filter | undefined, hasLists: boolean): unknown {
  if (filter === undefined) return null;
  switch (filter.kind) {
    case 'and':
    case 'or':
      return [filter.kind, filter.filters.map((member) => spell(member, hasLists))];
    case 'not':
    case 'certain':
      return [filter.kind, spell(filter.filter, hasLists)];
    case 'complete':
      return [filter.kind, filter.index];
    case 'masked':
      return [filter.kind, spell(filter.filter, hasLists), spellMasks(filter.masks, (one) => spell(one, hasLists))];
    case 'in':
      return [filter.kind, filter.path, hasLists ? filter.values.map(jsonFromValue) : []];
    case 'passes':
      return [filter.kind, filter.path];
    default:
      return [filter.kind, filter.path, jsonFromValue(filter.value)];
  }
}

export const sameFilter = (one: Filter | undefined, other: Filter | undefined): boolean =>
  one === other || (isSpeltOut(one) && JSON.stringify(spellFilter(one)) === JSON.stringify(spellFilter(other)));

/** No spelling tells which values pass a test. */
const isSpeltOut = (filter: Filter | undefined): boolean =>
  filter === undefined || filter.kind === 'complete' || (filter.kind !== 'passes' && partsOf(filter).every(isSpeltOut));
