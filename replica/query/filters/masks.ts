/**
 * Rewrites the filter of a user who sees some fields only in some documents, so that it cannot reveal a masked value.
 * The result tests unmasked documents, and is planned like any other filter. A condition that reads no masked field
 * stays as it is.
 */
import { isWithin, overlaps, type Path } from '../../values/keypath.ts';
import { isSearchPath, searchAt } from '../text/search.ts';
import { storedPath } from './fields.ts';
import type { Filter, Mask } from './filter.ts';
import { mergeTestAt } from './merge-paths.ts';
import { pathsOfFilter } from './selection.ts';

type Fields = Pick<Mask, 'paths'>;
type Test = Extract<Filter, { readonly path: Path }>;

/** The masks on which the values at some keypaths depend. */
export function masksOver<One extends Fields>(masks: readonly One[], paths: readonly Path[]): readonly One[] {
  if (masks.length === 0) return masks;
  const read = paths.flatMap(fieldsAt);
  return masks.filter((mask) => mask.paths.some((masked) => read.some((path) => overlaps(path, masked))));
}

function fieldsAt(path: Path): readonly Path[] {
  if (isSearchPath(path)) return searchAt(path).fields;
  // A conflict may be in any field.
  return [mergeTestAt(path) === undefined ? storedPath(path) : []];
}

/** Holds for a document if the filter holds for what the masks leave of it. */
export function underMasks(filter: Filter, all: readonly Mask[]): Filter {
  if ('filters' in filter) return { ...filter, filters: filter.filters.map((member) => underMasks(member, all)) };
  if ('filter' in filter) return { ...filter, filter: underMasks(filter.filter, all) };
  const masks = masksOver(all, [filter.path]);
  if (masks.length === 0) return filter;
  if (!isAllOrNothing(filter, masks)) {
    const masked: Filter = { kind: 'masked', filter, masks };
    return isSearchPath(filter.path) ? { kind: 'and', filters: [filter, masked] } : masked;
  }
  const ifShown = (test: Test): Filter => ({ kind: 'and', filters: [test, ...masks.map((mask) => mask.filter)] });
  return isAbsence(filter) ? { kind: 'not', filter: ifShown({ ...filter, value: true }) } : ifShown(filter);
}

/** Holds at least where `underMasks` does, whatever the filters of the masks are; undefined holds everywhere. */
export function despiteMasks(filter: Filter | undefined, all: readonly Fields[]): Filter | undefined {
  if (filter === undefined || masksOver(all, pathsOfFilter(filter)).length === 0) return filter;
  if ('filters' in filter) {
    const filters = filter.filters.flatMap((member) => despiteMasks(member, all) ?? []);
    return filter.kind === 'and' || filters.length === filter.filters.length ? { ...filter, filters } : undefined;
  }
  if ('filter' in filter || isAbsence(filter)) return undefined;
  return isSearchPath(filter.path) || isAllOrNothing(filter, masksOver(all, [filter.path])) ? filter : undefined;
}

/** Whether each mask leaves the tested value whole, or nothing of it. */
const isAllOrNothing = ({ path }: Test, masks: readonly Fields[]): boolean =>
  masks.every(({ paths }) => paths.some((masked) => isWithin(path, masked)));

const isAbsence = (test: Test): test is Extract<Test, { readonly kind: 'exists' }> & { readonly value: false } =>
  test.kind === 'exists' && !test.value;
