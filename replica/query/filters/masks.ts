/**
 * Rewrites the filter of a user who sees some fields only in some documents, so that it cannot reveal a masked value.
 * The result tests unmasked documents, and is planned like any other filter. A condition that reads no masked field
 * stays as it is.
 */
import type { Path } from '../../values/keypath.ts';
import { hidesAll, hidesAny } from '../hidden-fields.ts';
import { isSearchPath, searchAt } from '../text/search.ts';
import { storedPath } from './fields.ts';
import { type Filter, type Mask, partsOf } from './filter.ts';
import { isConflictsPath, mergeTestAt } from './merge-paths.ts';

type Fields = Pick<Mask, 'paths'>;
type Test = Extract<Filter, { readonly path: Path }>;

/** The masks on which the values at some keypaths depend. */
export function masksOver<One extends Fields>(masks: readonly One[], paths: readonly Path[]): readonly One[] {
  if (masks.length === 0) return masks;
  const read = paths.flatMap(fieldsAt);
  return masks.filter((mask) => read.some((path) => hidesAny(mask.paths, path)));
}

/** The masks on which the verdict of a filter depends. */
export const masksOverFilter = <One extends Fields>(
  masks: readonly One[],
  filter: Filter | undefined,
): readonly One[] => (masks.length === 0 || filter === undefined ? [] : masksOver(masks, testedPaths(filter)));

/** Completeness depends only on fields that every reader sees (D12), even where it tests the map around others. */
function testedPaths(filter: Filter): readonly Path[] {
  if (filter.kind === 'complete') return [];
  return 'path' in filter ? [filter.path] : partsOf(filter).flatMap(testedPaths);
}

function fieldsAt(path: Path): readonly Path[] {
  if (isSearchPath(path)) return searchAt(path).fields;
  // A conflict may be in any field.
  return [mergeTestAt(path) === undefined ? storedPath(path) : []];
}

/** Holds for a document if the filter holds for what the masks leave of it. */
export function underMasks(filter: Filter, all: readonly Mask[]): Filter {
  if (filter.kind === 'complete') return filter;
  if ('filters' in filter) return { ...filter, filters: filter.filters.map((member) => underMasks(member, all)) };
  if ('filter' in filter) return { ...filter, filter: underMasks(filter.filter, all) };
  const masks = masksOver(all, [filter.path]);
  if (masks.length === 0) return filter;
  if (!isAllOrNothing(filter, masks)) {
    const masked: Filter = { kind: 'masked', filter, masks };
    return holdsUnmasked(filter) ? { kind: 'and', filters: [filter, masked] } : masked;
  }
  const ifShown = (test: Test): Filter => ({ kind: 'and', filters: [test, ...masks.map((mask) => mask.filter)] });
  return isAbsence(filter) ? { kind: 'not', filter: ifShown({ ...filter, value: true }) } : ifShown(filter);
}

/** Holds at least where `underMasks` does, whatever the filters of the masks are; undefined holds everywhere. */
export function despiteMasks(filter: Filter | undefined, all: readonly Fields[]): Filter | undefined {
  if (filter === undefined || masksOverFilter(all, filter).length === 0) return filter;
  if ('filters' in filter) {
    const filters = filter.filters.flatMap((member) => despiteMasks(member, all) ?? []);
    return filter.kind === 'and' || filters.length === filter.filters.length ? { ...filter, filters } : undefined;
  }
  if ('filter' in filter || isAbsence(filter)) return undefined;
  return holdsUnmasked(filter) || isAllOrNothing(filter, masksOver(all, [filter.path])) ? filter : undefined;
}

/** Whether each mask leaves the tested value whole, or nothing of it. */
const isAllOrNothing = ({ path }: Test, masks: readonly Fields[]): boolean =>
  masks.every(({ paths }) => hidesAll(paths, path));

/** Whether a test that holds for a part of a document holds for the whole too, so that its index finds each match. */
function holdsUnmasked(test: Test): boolean {
  if (test.kind === 'exists') return test.value;
  return isSearchPath(test.path) || (isConflictsPath(test.path) && test.kind === 'eq' && test.value === true);
}

const isAbsence = (test: Test): test is Extract<Test, { readonly kind: 'exists' }> & { readonly value: false } =>
  test.kind === 'exists' && !test.value;
