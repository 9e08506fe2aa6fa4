/**
 * Live queries whose filters differ only in their lists of ids, as they do before and after a change behind a
 * reference.
 *
 * A query that is opened in one turn begins with the result of a similar one, if that is cheaper than a search. It then
 * reads only the documents that have one of the ids in which the lists differ.
 */
import { PayloadTooLargeError } from '../../../common/errors.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { type Filter, partsOf } from '../filters/filter.ts';
import { unsettledPath } from '../filters/merge-paths.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { costOfMatching, matching } from '../plans/matching.ts';
import type { LiveQuery, Watched } from './result-change.ts';

interface OpenQuery<Result, Change> {
  readonly definition: Watched;
  readonly query: LiveQuery<Result, Change>;
}

/** The open queries of one outline. */
interface Similar<Result, Change> {
  readonly all: Set<OpenQuery<Result, Change>>;
  /** Any other gives a right result, too, but may have far more ids that differ. */
  preferred: OpenQuery<Result, Change> | undefined;
}

export class SimilarQueries<Definition extends Watched, Result, Change> {
  readonly #reader: DocumentReader;
  readonly #outlineOf: (definition: Definition) => string;
  readonly #byOutline = new Map<string, Similar<Result, Change>>();

  /**
   * @param reader the version that all results show
   * @param outlineOf is equal for definitions that differ only in the values of `in`
   */
  constructor(reader: DocumentReader, outlineOf: (definition: Definition) => string) {
    this.#reader = reader;
    this.#outlineOf = outlineOf;
  }

  add(definition: Definition, open: OpenQuery<Result, Change>): void {
    if (!dependsOnOthers(definition)) return;
    const outline = this.#outlineOf(definition);
    this.#byOutline.getOrInsertComputed(outline, () => ({ all: new Set(), preferred: undefined })).all.add(open);
  }

  /** Makes a query that was added the one with which the next similar query begins. */
  prefer(definition: Definition, open: OpenQuery<Result, Change>): void {
    const similar = this.#similarTo(definition);
    if (similar?.all.has(open)) similar.preferred = open;
  }

  delete(definition: Definition, open: OpenQuery<Result, Change>): void {
    const similar = this.#similarTo(definition);
    if (similar === undefined) return;
    similar.all.delete(open);
    if (similar.preferred === open) similar.preferred = undefined;
    if (similar.all.size === 0) this.#byOutline.delete(this.#outlineOf(definition));
  }

  /**
   * Undefined if the query must search.
   * @throws {PayloadTooLargeError} either way reads too many documents for one turn, or the result is too large
   * @throws {BadUserInputError} an aggregate has too many groups
   */
  derive(definition: Definition): LiveQuery<Result, Change> | undefined {
    const similar = this.#similarTo(definition);
    const [base] = similar?.preferred ? [similar.preferred] : (similar?.all ?? []);
    if (base === undefined) return undefined;
    const { collection, filter } = definition;
    const search = costOfMatching(this.#reader, collection, filter);
    const concerned = differenceOfLists(base.definition, definition);
    const documents = base.query.isServedByIndex
      ? Number.POSITIVE_INFINITY
      : costOfMatching(this.#reader, collection, concerned).documents;
    // A search that reads little more than the difference may give a window, which the base lacks if it is small.
    if (documents > liveLimits.liveDocuments || search.documents <= Math.min(2 * documents, liveLimits.liveDocuments)) {
      // An exact search reads a window, or ends once it has found too many.
      if (search.documents > liveLimits.liveDocuments && !search.isExact) throw tooManyConcerned(collection);
      return undefined;
    }
    return base.query.refiltered(definition, [...matching(this.#reader, collection, concerned)].flat());
  }

  #similarTo(definition: Definition): Similar<Result, Change> | undefined {
    return dependsOnOthers(definition) ? this.#byOutline.get(this.#outlineOf(definition)) : undefined;
  }
}

const dependsOnOthers = ({ most }: Watched): boolean => most !== undefined;

/** Holds for all documents for which two definitions of one outline may differ. */
function differenceOfLists(one: Watched, other: Watched): Filter {
  const others = listsOf(other);
  const filters = listsOf(one).flatMap(({ list, isCertain }, place): readonly Filter[] => {
    const [before, after] = [new Set(list.values), new Set(others[place]?.list.values)];
    const values = [...before, ...after].filter((value) => before.has(value) !== after.has(value));
    // One of the values may be that of a concurrent creator, under which no index lists the document (R2).
    return isCertain && values.length > 0 ? [{ ...list, values }, unsettled] : [{ ...list, values }];
  });
  return { kind: 'or', filters };
}

const unsettled: Filter = { kind: 'eq', path: unsettledPath, value: true };

interface List {
  readonly list: Extract<Filter, { readonly kind: 'in' }>;
  /** Whether it stands within `certain`. */
  readonly isCertain: boolean;
}

const listsOf = ({ filter, masks = [] }: Watched): readonly List[] =>
  [filter, ...masks.map((mask) => mask.filter)].flatMap((one) => listsIn(one));

function listsIn(filter: Filter | undefined, isCertain = false): readonly List[] {
  if (filter === undefined) return [];
  if (filter.kind === 'in') return [{ list: filter, isCertain }];
  return partsOf(filter).flatMap((part) => listsIn(part, isCertain || filter.kind === 'certain'));
}

const tooManyConcerned = (collection: string) =>
  new PayloadTooLargeError(
    `what a live query reads in ${collection} after a change behind a reference`,
    undefined,
    liveLimits.liveDocuments,
    'subscribe again, and give the reference `index: true` if it has none',
    'documents',
  );
