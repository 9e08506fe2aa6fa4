/**
 * Selections: which documents a caller wants, and which of their fields. A reader that knows both can test a stored
 * record by a few fields, and need not decode the others.
 */
import type { Path } from '../../values/keypath.ts';
import type { StoredDocument } from '../stored-document.ts';
import { isSearchPath, searchAt } from '../text/search.ts';
import { isIdPath } from './fields.ts';
import { compileFilter, type Filter, type Mask, type Predicate, partsOf } from './filter.ts';
import { needsWholeDocument } from './merge-paths.ts';

export interface Selection {
  /** May be given a document that has only `fields`. */
  readonly isMatch: Predicate;
  /** What `isMatch` tests, for a reader that tests stored bytes first. */
  readonly filter?: Filter | undefined;
  /** Learns of each record whose bytes fail the filter, as `isMatch` never sees it. */
  readonly onSifted?: () => void;
  /** The top-level fields that `isMatch` and the caller read; undefined for all of them. */
  readonly fields: readonly string[] | undefined;
  /**
   * Whether the caller may keep the matches, or show them. If not, a match may be partial: it has the values of
   * `fields`, but no other fields, and no true stamps.
   */
  readonly isWhole: boolean;
}

/** A reader of stored records. Callers use `scanned` and `selected` (indexes/scan.ts), which serve any reader. */
export interface SelectingReader {
  /**
   * The matches of a collection in arbitrary order. They come in batches, some empty; in a view, the caller may pause
   * after each.
   */
  scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]>;
  /** A document, if it matches. */
  select(collection: string, id: string, selection: Selection): StoredDocument | undefined;
}

/** @param paths all that the caller reads in the matches besides their ids; undefined if it needs whole documents */
export function selectionOf(filter: Filter | undefined, paths?: readonly Path[]): Selection {
  const isWhole = paths === undefined;
  const read = [...pathsOfFilter(filter), ...(paths ?? [])].filter((path) => !isIdPath(path));
  const keys = read.flatMap((path) => (isSearchPath(path) ? searchAt(path).fields : [path])).map(([key]) => key);
  // A conflict may be in any field, and a partial document does not tell stored values from implied values.
  const needsAll = keys.includes(undefined) || keys.some(needsWholeDocument) || (isWhole && filter === undefined);
  const fields = needsAll ? undefined : [...new Set(keys.filter((key) => key !== undefined))];
  return { isMatch: compileFilter(filter), filter, fields, isWhole };
}

/** All documents with all their fields, for a caller that keeps none. */
export const everything: Selection = { isMatch: () => true, fields: undefined, isWhole: false };

export function pathsOfFilter(filter: Filter | undefined): readonly Path[] {
  if (filter === undefined) return [];
  return 'path' in filter ? [filter.path] : partsOf(filter).flatMap(pathsOfFilter);
}

/** What a caller reads to know the values at some keypaths under masks. */
export const pathsUnder = (masks: readonly Mask[], paths: readonly Path[]): readonly Path[] =>
  masks.length === 0 ? paths : [...paths, ...masks.flatMap(({ filter }) => pathsOfFilter(filter))];
