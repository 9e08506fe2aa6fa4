/**
 * Groups the matches of a filter. If one index decides the filter and has all fields that the groups read, then counts,
 * minima and maxima come from its keys. Their cost depends on the number of distinct keys, and no document is read.
 */

import type { Steps } from '../../environment/turns.ts';
import { CollatedText } from '../../values/value.ts';
import { formAt, isIdPath } from '../filters/fields.ts';
import { compileMasks, type Filter, type Mask } from '../filters/filter.ts';
import type { Key } from '../filters/key-set.ts';
import { pathsUnder } from '../filters/selection.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { placeOfValue } from '../plans/index-fit.ts';
import { compileEntryKeys } from '../plans/index-order.ts';
import { alikeEntries, type IndexRanges } from '../plans/index-ranges.ts';
import { matchesBy } from '../plans/matching.ts';
import { neededForMatches } from '../plans/needed-index.ts';
import type { Planner } from '../plans/planner.ts';
import { plannerFor } from '../plans/searching-planner.ts';
import { Grouping, type GroupingDefinition, isByMembers, readPaths } from './grouping.ts';

export interface GroupedQuery {
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly grouping: GroupingDefinition;
  /** The documents are grouped without the fields that these masks hide. */
  readonly masks?: readonly Mask[] | undefined;
}

export interface GroupingOptions {
  /** Whether documents will be removed from the groups. */
  readonly mayShrink: boolean;
  /** Is called before each pause, and may throw. */
  readonly check: (grouping: Grouping, documentsRead: number) => void;
}

/** Computations in one step: a millisecond, or some if they sort decimals. */
const computationsAtOnce = 512;

export function* groupMatches(
  reader: DocumentReader,
  { collection, filter, grouping: definition, masks = [] }: GroupedQuery,
  options: GroupingOptions,
): Steps<{ readonly grouping: Grouping; readonly isFromKeys: boolean }> {
  const paths = pathsUnder(masks, readPaths(definition));
  const wanted = masks.length === 0 && mayUseKeys(definition, options.mayShrink) ? paths : undefined;
  const planner = yield* plannerFor(reader, collection, filter, (trial) => neededForMatches(trial, wanted));
  const search = planner.search(wanted);
  if (planner.isFromKeys(search, wanted)) {
    const grouping = yield* groupKeys(planner, search, definition, options);
    if (grouping !== undefined) return { grouping, isFromKeys: true };
  }
  const grouping = new Grouping(definition, options.mayShrink);
  const atOnce = Math.ceil(computationsAtOnce / (1 + definition.compute.length));
  const shown = compileMasks(masks);
  let placed = 0;
  for (const documents of matchesBy(planner, search, paths)) {
    for (const document of documents) {
      placed += grouping.add(shown(document));
      if (placed < atOnce) continue;
      placed = 0;
      // A batch of large sets would make millions of groups.
      options.check(grouping, grouping.documents);
      yield;
    }
    options.check(grouping, grouping.documents);
    yield;
  }
  return { grouping, isFromKeys: false };
}

/** A key does not tell how a decimal is spelt, and extremes that may shrink keep a value for each document. */
const mayUseKeys = (definition: GroupingDefinition, mayShrink: boolean): boolean =>
  definition.compute.every(({ kind }) => !mayShrink && (kind === 'min' || kind === 'max')) &&
  readPaths(definition).every((path) => formAt(path) !== 'decimal' && !isIdPath(path) && !isByMembers(path));

/** Undefined if a key does not tell the values of its documents. */
function* groupKeys(
  { conjunction }: Planner,
  ranges: IndexRanges,
  definition: GroupingDefinition,
  { mayShrink, check }: GroupingOptions,
): Steps<Grouping | undefined> {
  const { shape } = ranges.fit;
  const paths = readPaths(definition);
  const keysOf = compileEntryKeys(shape, conjunction, paths);
  const grouping = new Grouping(definition, mayShrink);
  for (const batch of alikeEntries(ranges, Math.max(0, ...paths.map((path) => placeOfValue(shape, path) + 1)))) {
    for (const { key, count } of batch) {
      const keys = keysOf(key, '');
      if (!keys.every(isOwnValue)) return undefined;
      grouping.addAlike(keys, count);
    }
    check(grouping, 0);
    yield;
  }
  return grouping;
}

/** A large number may be a float or an integer, and a form puts a text that it cannot read into a list. */
function isOwnValue(key: Key): boolean {
  if (typeof key === 'number') return Math.abs(key) <= Number.MAX_SAFE_INTEGER;
  return key === null || key instanceof CollatedText || (typeof key !== 'object' && typeof key !== 'bigint');
}
