/**
 * Chooses how a query finds its matches: by ids, by ranges of one index, by a search for each branch of an `or`, or by
 * a scan. Indexes count their entries, so the sizes of ranges are measured, not estimated.
 * L21. Results do not depend on which indexes exist.
 */
import type { Path } from '../../values/keypath.ts';
import { isIdPath } from '../filters/fields.ts';
import { type Filter, ifSettled } from '../filters/filter.ts';
import type { OrderField } from '../filters/order.ts';
import { type DocumentReader, indexesOf } from '../indexes/document-reader.ts';
import type { IndexShape } from '../indexes/index-shape.ts';
import type { SortedIndex } from '../indexes/sorted-index.ts';
import { type Condition, type Conjunction, conjunctionOf, fixedKeyAt, listedIds } from './conditions.ts';
import { fitsOf, type IndexFit, placeOfValue } from './index-fit.ts';
import { type IndexRanges, rangesIn, rangesOf } from './index-ranges.ts';
import { settledRanges } from './settled-entries.ts';
import { suggestedIndex } from './suggested-index.ts';

/** A way to all matches, and perhaps to other documents. */
export type Search =
  | IndexRanges
  | { readonly kind: 'ids'; readonly ids: readonly string[] }
  | { readonly kind: 'union'; readonly branches: readonly Branch[] };

/** Ranges that leave nothing to test on documents. */
type KeyRanges = IndexRanges & { readonly rest: { readonly length: 0 } };

/** The search finds all matches for which this member of an `or` holds. */
export interface Branch {
  readonly filter: Filter;
  readonly search: Search;
}

/** An index that was made for one query, and has at least its matches. */
export interface MadeIndex {
  readonly shape: IndexShape;
  readonly index: SortedIndex;
  /** The stored index that it was made from. */
  readonly source: IndexShape;
}

/** What the steps of a plan cost, if reading a document by its id costs 1. */
export const costs = { range: 0.5, entry: 0.05, scanned: 0.3, sorted: 0.05 } as const;

/** The share of documents that is assumed to pass a condition which no range has measured. */
const guessedShare = 0.3;

/** The lists of several fields multiply. Beyond this number of ranges, the later lists are tested on the keys. */
const mostRanges = 1_000;

/** So many documents are read sooner than a page of an index that is not in memory. */
const fewIds = 8;

const nothing: Search = { kind: 'ids', ids: [] };

/** Plans one query, in one turn. It measures each index at most once. */
export class Planner {
  readonly reader: DocumentReader;
  readonly collection: string;
  readonly filter: Filter | undefined;
  /** The filter as it holds for settled documents; undefined if it holds for none. */
  readonly conjunction: Conjunction | undefined;
  /** Those with the fewest ranges first, which are the cheapest to measure. */
  readonly fits: readonly IndexFit[];
  readonly #shapes: readonly IndexShape[];
  readonly #hasCertain: boolean;
  readonly #made: MadeIndex | undefined;
  readonly #measured = new Map<IndexFit, IndexRanges | undefined>();

  constructor(reader: DocumentReader, collection: string, filter: Filter | undefined, made?: MadeIndex) {
    this.#made = made;
    this.reader = reader;
    this.collection = collection;
    this.filter = filter;
    const shapes = indexesOf(reader, collection);
    this.#shapes = made ? [...shapes, made.shape] : shapes;
    const settled = ifSettled(filter);
    this.#hasCertain = settled !== filter;
    this.conjunction = conjunctionOf(settled);
    this.fits = this.conjunction === undefined ? [] : this.#fitsOf(this.conjunction, mostRanges);
  }

  /** Undefined if the index is not whole. */
  ranges(fit: IndexFit): IndexRanges | undefined {
    if (!this.#measured.has(fit)) {
      const made = fit.shape === this.#made?.shape ? this.#made.index : undefined;
      this.#measured.set(fit, made ? rangesIn(made, fit, () => made) : rangesOf(this.reader, this.collection, fit));
    }
    return this.#measured.get(fit);
  }

  /** The fits that were asked for so far, and whose indexes are not whole. */
  unfinishedFits(): readonly IndexFit[] {
    return [...this.#measured].flatMap(([fit, ranges]) => (ranges === undefined ? fit : []));
  }

  /**
   * Takes out of the ranges the unsettled and incomplete documents that fail the filter. Until then, ranges assume that
   * `certain` and `complete` hold.
   */
  settled(ranges: IndexRanges): IndexRanges {
    const { reader, collection, filter } = this;
    return this.#hasCertain && filter !== undefined ? settledRanges(reader, collection, filter, ranges) : ranges;
  }

  /**
   * The cheapest search, whose ranges are not yet `settled`; undefined if only a scan finds all matches.
   * @param paths all that the caller reads in the matches besides their ids; undefined if it needs whole documents
   */
  cheapest(paths?: readonly Path[]): Search | undefined {
    const { conjunction } = this;
    return conjunction === undefined ? nothing : this.#cheapest(conjunction, this.fits, paths, mostRanges);
  }

  /**
   * Like `cheapest`, ready to be read. It tells the reader how the query is served.
   * @param order in which the caller sorts the matches. Without one, a better index only needs to have the `paths`.
   */
  search(paths?: readonly Path[], order?: readonly OrderField[]): Search | undefined {
    const search = this.cheapest(paths);
    const lacking = paths === undefined || this.isFromKeys(search, paths) ? [] : paths;
    if (this.conjunction !== undefined) this.note(search, order ?? lacking.map((path) => ({ path, direction: 'ASC' })));
    return search?.kind === 'ranges' ? this.settled(search) : search;
  }

  note(search: Search | undefined, order: readonly OrderField[]): void {
    const { reader, collection, conjunction } = this;
    const isScan = search === undefined || isScanById(search);
    const used = isScan ? [] : indexesIn(search);
    const made = this.#made;
    reader.noteQuery(isScan ? 'scan' : 'index', {
      collection,
      indexes: made ? [made.source, ...used.filter((shape) => shape !== made.shape)] : used,
      suggest: (fieldFor) =>
        made ? undefined : conjunction && suggestedIndex(conjunction, order, fieldFor, this.#shapes),
    });
  }

  /** @param paths as for `cheapest` */
  costOf(search: Search, paths?: readonly Path[]): number {
    if (search.kind === 'ids') return search.ids.length;
    if (search.kind === 'union') return search.branches.reduce((sum, branch) => sum + this.costOf(branch.search), 0);
    return search.fit.rangeCount * costs.range + search.length * costOfEntry(search, !this.isFromKeys(search, paths));
  }

  /** Whether the entries of a search tell which documents match, and their keys at some keypaths. */
  isFromKeys(search: Search | undefined, paths: readonly Path[] | undefined): search is KeyRanges {
    return search?.kind === 'ranges' && search.rest.length === 0 && this.#hasKeysOf(search.fit.shape, paths);
  }

  #hasKeysOf(shape: IndexShape, paths: readonly Path[] | undefined): boolean {
    const { conjunction } = this;
    const isKnown = (path: Path) =>
      isIdPath(path) || placeOfValue(shape, path) >= 0 || (conjunction && fixedKeyAt(conjunction, path)) !== undefined;
    return paths?.every(isKnown) ?? false;
  }

  /**
   * Estimates the number of matches from the ranges that were measured. It takes conditions on different fields as
   * independent.
   */
  estimate(): number {
    const all = this.reader.count(this.collection);
    let left = this.conjunction?.conditions ?? [];
    let matches = all;
    const measured = [...this.#measured.values()].filter((ranges) => ranges !== undefined);
    for (const { fit, length } of measured.sort((a, b) => a.length - b.length)) {
      const narrowing = this.conjunction?.conditions.filter((condition) => isInLevels(fit, condition)) ?? [];
      if (narrowing.length === 0 || !narrowing.every((condition) => left.includes(condition))) continue;
      matches *= length / Math.max(1, all);
      left = left.filter((condition) => !narrowing.includes(condition));
    }
    return matches * guessedShare ** Math.min(left.length, 2);
  }

  #fitsOf(conjunction: Conjunction, most: number): readonly IndexFit[] {
    const fits: IndexFit[] = [];
    for (const shape of this.#shapes) fits.push(...fitsOf(shape, conjunction, most));
    return fits.sort((a, b) => a.rangeCount - b.rangeCount || looseness(a) - looseness(b));
  }

  #cheapest(
    conjunction: Conjunction,
    fits: readonly IndexFit[],
    paths: readonly Path[] | undefined,
    most: number,
  ): Search | undefined {
    const ids = listedIds(conjunction);
    let best: Search | undefined = ids && { kind: 'ids', ids };
    let least = ids?.length ?? Number.POSITIVE_INFINITY;
    if (least <= fewIds) return best;
    for (const fit of fits) {
      if (fit.rangeCount * costs.range >= least) break;
      const hasKeys = fit.rest.length === 0 && this.#hasKeysOf(fit.shape, paths);
      // To read documents in the order of an index that cuts nothing off costs more than a scan.
      if (fit.levels.length === 0 && !hasKeys) continue;
      const ranges = this.ranges(fit);
      const cost = ranges === undefined ? least : this.costOf(ranges, paths);
      if (ranges === undefined || cost >= least) continue;
      [best, least] = [ranges, cost];
      if (isExact(ranges) && (hasKeys || paths === undefined)) return best;
    }
    for (const { filter, exactly } of conjunction.conditions) {
      if (filter.kind !== 'or' || exactly !== undefined) continue;
      const union = this.#union(filter.filters, conjunction, least, most);
      if (union !== undefined) [best, least] = [union, this.costOf(union)];
    }
    return best;
  }

  /** Undefined if a member needs a scan, or if all together cost `least` or more. */
  #union(members: readonly Filter[], around: Conjunction, least: number, most: number): Search | undefined {
    const mostEach = Math.max(1, most / members.length);
    // The conditions beside the `or` narrow each member, unless their lists are too long to repeat.
    const beside = {
      conditions: around.conditions.filter(({ filter }) => filter.kind !== 'or'),
      pieces: around.pieces.filter(({ keys }) => keys.length <= mostEach),
    };
    const branches: Branch[] = [];
    let cost = 0;
    for (const filter of members) {
      const conjunction = conjunctionOf(filter, beside);
      if (conjunction === undefined) continue;
      const search = this.#cheapest(conjunction, this.#fitsOf(conjunction, mostEach), undefined, mostEach);
      if (search === undefined) return undefined;
      cost += this.costOf(search);
      if (cost >= least) return undefined;
      branches.push({ filter, search });
    }
    return { kind: 'union', branches };
  }
}

/** Whether the ranges have the entries of the matches, and no others. */
export const isExact = ({ passes, rest }: IndexRanges): boolean => passes === undefined && rest.length === 0;

/** What it costs to go past one entry. @param readsDocuments whether those that pass the test of keys are read */
export const costOfEntry = ({ passes }: IndexRanges, readsDocuments: boolean): number =>
  costs.entry + (readsDocuments ? (passes === undefined ? 1 : guessedShare) : 0);

const looseness = ({ rest, tests }: IndexFit): number => 2 * rest.length + tests.length;

function isInLevels({ shape, levels, rest }: IndexFit, condition: Condition): boolean {
  if (rest.includes(condition)) return false;
  const place = condition.exactly && placeOfValue(shape, condition.exactly.path);
  return (place === undefined || place < 0 ? (shape.several ?? 0) : place) < levels.length;
}

/** To test all documents in the order of their ids is a scan, even if it ends early. */
const isScanById = (search: Search): boolean =>
  search.kind === 'ranges' &&
  search.fit.levels.length === 0 &&
  search.rest.length > 0 &&
  isIdPath(search.fit.shape.path);

function indexesIn(search: Search): readonly IndexShape[] {
  if (search.kind === 'union') return [...new Set(search.branches.flatMap((branch) => indexesIn(branch.search)))];
  return search.kind === 'ranges' ? [search.fit.shape] : [];
}
