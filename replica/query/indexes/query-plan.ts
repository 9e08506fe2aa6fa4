/**
 * Query plans: a query finds its documents by the keys that its filter can hold for, by an index that has its order,
 * or, if no index helps, by scanning the collection.
 * L21. Results do not depend on which indexes exist.
 */
import { HistoryUnavailableError, PayloadTooLargeError } from '../../../common/errors.ts';
import type { Steps } from '../../environment/turns.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import type { Path } from '../../values/keypath.ts';
import { fieldReader, idPath, isIdPath } from '../filters/fields.ts';
import { compileFilter, type Filter, ifSettled, type Predicate } from '../filters/filter.ts';
import { keysOfFilter, type Piece } from '../filters/filter-keys.ts';
import { holdsKey, isBefore, type Key, type KeySet, soleKeyOf } from '../filters/key-set.ts';
import { type OrderField, sortDocuments } from '../filters/order.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { DocumentReader } from './document-reader.ts';
import { OrderedEntries, type Segment } from './ordered-entries.ts';
import { unsettledMisses, withoutEntries } from './settled-entries.ts';
import type { SortedIndex } from './sorted-index.ts';

/** Entries in the order of the query. `isMatch` is undefined if all of them match. */
export interface OrderedPlan {
  /** May be read only in the turn in which the plan was made. */
  readonly entries: OrderedEntries;
  /** The same entries for a later turn, if the reader is a view. @throws {HistoryUnavailableError} the index is gone */
  readonly entriesNow: () => OrderedEntries;
  readonly isMatch: Predicate | undefined;
  /** The most entries that a page tests. Beyond that, it is cheaper to find all matches by the filter's own indexes. */
  readonly longestWalk: number;
}

/** Documents or ids that are read before a query may pause: some tenths of a millisecond. */
const readAtOnce = 256;
/** The same for the entries of an index that is asked for again after each pause. */
const entriesAtOnce = 256;

/** All matches in a collection, in any order. They come in batches, some empty, so the caller may pause after each. */
export function* matching(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
): Generator<readonly StoredDocument[], void, undefined> {
  const lookups = new Lookups(reader, collection);
  const keys = keysOfFilter(filter, (piece) => lookups.costOf(piece));
  if (keys.kind === 'none') return;
  const isMatch = compileFilter(filter);
  const pieces = keys.kind === 'some' ? keys.cover?.pieces : undefined;
  if (pieces === undefined) {
    reader.noteQuery('scan');
    for (const documents of inBatches(reader.all(collection))) yield documents.filter(isMatch);
    return;
  }
  reader.noteQuery('index');
  for (const [index, piece] of pieces.entries()) {
    // A document has one key per keypath, but may have keys in several pieces.
    const earlier = pieces.slice(0, index).map(leadsTo);
    for (const ids of lookups.ids(piece)) {
      const matches: StoredDocument[] = [];
      for (const id of ids) {
        const document = reader.get(collection, id);
        if (document !== undefined && isMatch(document) && !earlier.some((isFound) => isFound(document)))
          matches.push(document);
      }
      yield matches;
    }
  }
}

export interface SearchCost {
  /** About how many documents `matching` reads. */
  readonly documents: number;
  /** Whether all of them match. */
  readonly isExact: boolean;
}

export function costOfMatching(reader: DocumentReader, collection: string, filter: Filter | undefined): SearchCost {
  const lookups = new Lookups(reader, collection);
  const keys = keysOfFilter(ifSettled(filter), (piece) => lookups.costOf(piece));
  if (keys.kind !== 'some') return { documents: keys.kind === 'all' ? reader.count(collection) : 0, isExact: true };
  if (keys.cover === undefined) return { documents: reader.count(collection), isExact: false };
  return { documents: keys.cover.cost, isExact: keys.exactly !== undefined };
}

function leadsTo({ path, keys }: Piece): Predicate {
  const read = fieldReader(path);
  return (document) => {
    const key = read(document);
    const interval = keys[partitionPoint(0, keys.length, (at) => !isBefore(key, keys[at]?.to))];
    return interval !== undefined && holdsKey(interval, key);
  };
}

function* inBatches<Item>(items: Iterable<Item>): Generator<readonly Item[], void, undefined> {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.push(item) < readAtOnce) continue;
    yield batch;
    batch = [];
  }
  yield batch;
}

/**
 * Undefined if no index has the order, or if the matches are so few that sorting them is cheaper.
 * @param wanted the maximum number of documents that will be read
 */
export function orderedPlan(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  order: readonly OrderField[],
  wanted: number,
): OrderedPlan | undefined {
  const [{ path, direction } = { path: idPath, direction: 'ASC' as const }, second, ...more] = order;
  if (more.length > 0 || (second !== undefined && !isTie(second))) return undefined;
  const isFalling = direction === 'DESC';
  const lookups = new Lookups(reader, collection);
  const settled = ifSettled(filter);
  const keys = keysOfFilter(settled, (piece) => lookups.costOf(piece));
  if (keys.kind === 'none') return undefined;

  const exactly = keys.kind === 'some' ? keys.exactly : undefined;
  if (exactly !== undefined && (samePath(exactly, path) || (order.length === 0 && hasSoleKey(exactly)))) {
    if (isById(exactly)) return undefined;
    const index = lookups.index(exactly.path);
    if (index !== undefined) {
      const misses = settled === filter ? [] : unsettledMisses(reader, collection, filter, lookups.costOf(exactly));
      const without = withoutEntries(misses ?? [], exactly.path);
      const indexAgain = () => without(indexNow(reader, collection, exactly.path));
      const kept = without(index);
      const segments = kept === index ? lookups.segments(exactly, index) : segmentsOf(exactly, kept);
      return planOf(kept, indexAgain, segments, isFalling, misses ? undefined : compileFilter(filter), kept.length);
    }
  }

  const allowed = keys.kind === 'some' ? keys.byPath.get(JSON.stringify(path)) : undefined;
  if (allowed !== undefined && isById(allowed)) return undefined;
  const count = Math.min(reader.count(collection), allowed ? lookups.costOf(allowed) : Number.POSITIVE_INFINITY);
  const candidates = keys.kind === 'some' ? (keys.cover?.cost ?? count) : count;
  // If the candidates are spread evenly over the order, finding `wanted` takes wanted * count / candidates steps.
  if (candidates < count && candidates * candidates < wanted * count) return undefined;
  const index = lookups.index(path);
  if (index === undefined) return undefined;
  const isMatch = keys.kind === 'all' && settled === filter ? undefined : compileFilter(filter);
  const segments: readonly Segment[] = allowed ? lookups.segments(allowed, index) : [[0, index.length]];
  return planOf(index, () => indexNow(reader, collection, path), segments, isFalling, isMatch, candidates);
}

const planOf = (
  index: SortedIndex,
  indexAgain: () => SortedIndex,
  segments: readonly Segment[],
  isFalling: boolean,
  isMatch: Predicate | undefined,
  longestWalk: number,
): OrderedPlan => ({
  entries: new OrderedEntries(index, segments, isFalling),
  entriesNow: () => new OrderedEntries(indexAgain(), segments, isFalling),
  isMatch,
  longestWalk,
});

/** An index that was there when the query began. */
function indexNow(reader: DocumentReader, collection: string, path: Path): SortedIndex {
  const index = reader.index(collection, path);
  if (index === undefined) throw new HistoryUnavailableError('an index that this operation reads is built again');
  return index;
}

/**
 * The matching documents at the places between two in the order of a plan: from the first up to the second, or down to
 * it. They come in batches, some of them empty: the caller may pause after each.
 * @param wanted at most so many documents
 * @param entries those of the plan, if it was made in this turn
 */
export function* inOrder(
  reader: DocumentReader,
  collection: string,
  { entriesNow, isMatch }: OrderedPlan,
  [from, to]: readonly [from: number, to: number],
  wanted: number,
  entries?: OrderedEntries,
): Generator<readonly StoredDocument[], void, undefined> {
  let left = wanted;
  let count = Math.min(wanted, entriesAtOnce);
  let present = entries;
  for (let place = from; place !== to && left > 0; count = Math.min(2 * count, entriesAtOnce)) {
    const next = place < to ? Math.min(to, place + count) : Math.max(to, place - count);
    present ??= entriesNow();
    const ids = [...present.ids(Math.min(place, next), Math.max(place, next))];
    // The next batch may be read in another turn.
    present = undefined;
    const matches: StoredDocument[] = [];
    for (const id of place < next ? ids : ids.reverse()) {
      const document = reader.get(collection, id);
      if (document === undefined || !(isMatch?.(document) ?? true)) continue;
      matches.push(document);
      left -= 1;
      if (left === 0) break;
    }
    yield matches;
    place = next;
  }
}

/** All matching documents, sorted. @throws {PayloadTooLargeError} there are more than `most` */
export function* sortedMatches(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  order: readonly OrderField[],
  most = Number.POSITIVE_INFINITY,
): Steps<readonly StoredDocument[]> {
  const plan = orderedPlan(reader, collection, filter, order, Number.POSITIVE_INFINITY);
  const documents: StoredDocument[] = [];
  if (plan !== undefined) reader.noteQuery('index');
  const batches = plan
    ? inOrder(reader, collection, plan, [0, plan.entries.length], Number.POSITIVE_INFINITY, plan.entries)
    : matching(reader, collection, filter);
  for (const matches of batches) {
    for (const document of matches) documents.push(document);
    if (documents.length > most) throw tooManyMatches(most);
    yield;
  }
  return plan ? documents : yield* sortDocuments(documents, order);
}

const tooManyMatches = (most: number) =>
  new PayloadTooLargeError(
    'a live query that keeps all of its matches',
    undefined,
    most,
    'filter more narrowly, or give `first`, order by a field with `index: true`, and filter by no other; with `first: 0` it only counts',
    'documents',
  );

/** Asks for each index and each place in it once for a plan: the index may have to build an overlay. */
class Lookups {
  readonly #indexes = new Map<string, SortedIndex | undefined>();
  readonly #segments = new Map<Piece, readonly Segment[]>();
  readonly #reader: DocumentReader;
  readonly #collection: string;
  /** Whether the indexes were asked for in a turn that may be over. */
  #isLater = false;

  constructor(reader: DocumentReader, collection: string) {
    this.#reader = reader;
    this.#collection = collection;
  }

  index(path: Path): SortedIndex | undefined {
    const text = JSON.stringify(path);
    if (!this.#indexes.has(text)) this.#indexes.set(text, this.#reader.index(this.#collection, path));
    return this.#indexes.get(text);
  }

  /** @param index the one of the piece's keypath, asked for in this turn */
  segments(piece: Piece, index: SortedIndex): readonly Segment[] {
    const known = this.#segments.get(piece);
    if (known !== undefined) return known;
    const found = segmentsOf(piece, index);
    this.#segments.set(piece, found);
    return found;
  }

  /** The number of documents that a piece leads to; infinite if there is no index for it. */
  costOf(piece: Piece): number {
    if (isById(piece)) return piece.keys.length;
    const index = this.index(piece.path);
    if (index === undefined) return Number.POSITIVE_INFINITY;
    return this.segments(piece, index).reduce((sum, [from, to]) => sum + to - from, 0);
  }

  /** The ids in batches, each read in one turn. */
  *ids(piece: Piece): Generator<readonly string[], void, undefined> {
    const isLater = this.#isLater;
    this.#isLater = true;
    if (isById(piece)) {
      const keys = solesOf(piece.keys) ?? [];
      yield* inBatches(keys.filter((key) => typeof key === 'string'));
      return;
    }
    let index = isLater ? indexNow(this.#reader, this.#collection, piece.path) : this.index(piece.path);
    if (index === undefined) return;
    let ids: string[] = [];
    for (const [from, to] of this.segments(piece, index))
      for (let place = from; place < to; ) {
        index ??= indexNow(this.#reader, this.#collection, piece.path);
        const end = Math.min(to, place + entriesAtOnce - ids.length);
        for (const id of index.ids(place, end)) ids.push(id);
        place = end;
        if (ids.length < entriesAtOnce) continue;
        yield ids;
        ids = [];
        index = undefined;
      }
    yield ids;
  }
}

const segmentsOf = ({ keys }: Piece, index: SortedIndex): readonly Segment[] =>
  keys.map(({ from, to }) => [
    index.countWhile((key) => isBefore(key, from)),
    to === undefined ? index.length : index.countWhile((key) => isBefore(key, to)),
  ]);

const isTie = ({ path, direction }: OrderField): boolean => isIdPath(path) && direction === 'ASC';

const samePath = ({ path }: Piece, other: Path): boolean =>
  path.length === other.length && path.every((key, index) => key === other[index]);

/** Entries that share one key are sorted by id. */
const hasSoleKey = ({ keys: [only, ...others] }: Piece): boolean =>
  only !== undefined && others.length === 0 && soleKeyOf(only) !== undefined;

/** Whether the piece lists ids: such documents are read one by one. */
const isById = ({ path, keys }: Piece): boolean => isIdPath(path) && solesOf(keys) !== undefined;

/** The keys, if every interval contains a single key. */
function solesOf(keys: KeySet): readonly Key[] | undefined {
  const soles: Key[] = [];
  for (const interval of keys) {
    const sole = soleKeyOf(interval);
    if (sole === undefined) return undefined;
    soles.push(sole.key);
  }
  return soles;
}
