/**
 * Finds the live queries that the changes of a turn may concern: those whose filters can hold for a document's state
 * before or after.
 *
 * A change is passed only to queries of its collection whose filters can hold for it. Each query is filed under the
 * keys of one cover of its filter, or under its combined keys: single keys in a map, intervals in a tree. So a
 * change costs as many steps as it concerns queries, however many there are. A query whose filter has no cover gets
 * every change of its collection.
 */
import { liveLimits } from '../../../common/limits/live-queries.ts';
import type { Path } from '../../values/keypath.ts';
import { fieldReader } from '../filters/fields.ts';
import type { Filter } from '../filters/filter.ts';
import { type Cover, keysOfFilter, type Piece } from '../filters/filter-keys.ts';
import { type Identity, type Interval, identityOf, type Key, soleKeyOf } from '../filters/key-set.ts';
import type { StoredDocument } from '../stored-document.ts';
import { SmallSet } from '../structures/small-set.ts';
import { isSearchPath } from '../text/search.ts';
import { type Combination, type CombinedKeys, combinedKeysOf, combinedKeysReader } from './combined-keys.ts';
import { IntervalTree } from './interval-tree.ts';
import type { DocumentChange } from './result-change.ts';

export class QueryIndex<Query extends NonNullable<unknown>> {
  readonly #collections = new Map<string, CollectionQueries<Query>>();

  get isEmpty(): boolean {
    return this.#collections.size === 0;
  }

  add(query: Query, collection: string, filter: Filter | undefined): void {
    this.#collections.getOrInsertComputed(collection, () => new CollectionQueries()).add(query, filter);
  }

  delete(query: Query, collection: string): void {
    const queries = this.#collections.get(collection);
    if (queries === undefined) return;
    queries.delete(query);
    if (queries.isEmpty) this.#collections.delete(collection);
  }

  /** For each query that may be concerned: its changes, in order. */
  concerned(changes: readonly DocumentChange[]): ReadonlyMap<Query, readonly DocumentChange[]> {
    const byCollection = new Map<string, DocumentChange[]>();
    for (const change of changes) append(byCollection, change.collection, change);
    const concerned = new Map<Query, readonly DocumentChange[]>();
    for (const [collection, ofCollection] of byCollection) {
      this.#collections.get(collection)?.concerned(ofCollection, concerned);
    }
    return concerned;
  }
}

/** The live queries of one collection. */
class CollectionQueries<Query extends NonNullable<unknown>> {
  /** The places under which each query is filed; none if its filter never holds. */
  readonly #places = new Map<Query, readonly Place<Query>[] | 'everywhere'>();
  /** Queries that any document may match. */
  readonly #everywhere = new Set<Query>();
  readonly #byPath = new Map<string, PathQueries<Query>>();

  get isEmpty(): boolean {
    return this.#places.size === 0;
  }

  add(query: Query, filter: Filter | undefined): void {
    const places = this.#placesOf(filter);
    if (places === undefined) {
      this.#places.set(query, 'everywhere');
      this.#everywhere.add(query);
      return;
    }
    // A copy has no spare capacity, which would be most of the list.
    this.#places.set(query, [...places]);
    for (const { queries, at } of places) queries.add(at, query);
  }

  delete(query: Query): void {
    const places = this.#places.get(query);
    this.#places.delete(query);
    if (places === 'everywhere') this.#everywhere.delete(query);
    else
      for (const { queries, at } of places ?? []) {
        queries.delete(at, query);
        if (queries.isEmpty) this.#byPath.delete(queries.text);
      }
  }

  concerned(changes: readonly DocumentChange[], concerned: Map<Query, readonly DocumentChange[]>): void {
    for (const query of this.#everywhere) concerned.set(query, changes);
    if (this.#byPath.size === 0) return;
    const changesByQuery = new Map<Query, DocumentChange[]>();
    for (const change of changes) {
      const found = (query: Query): void => {
        const known = changesByQuery.get(query);
        if (known === undefined) changesByQuery.set(query, [change]);
        else if (known.at(-1) !== change) known.push(change);
      };
      for (const queries of this.#byPath.values()) queries.find(change, found);
    }
    for (const [query, ofQuery] of changesByQuery) concerned.set(query, ofQuery);
  }

  /** Undefined if any document may match. */
  #placesOf(filter: Filter | undefined): readonly Place<Query>[] | undefined {
    const found = keysOfFilter(filter, (piece) => this.#costOf(piece));
    if (found.kind !== 'some') return found.kind === 'none' ? [] : undefined;
    const combined = combinedKeysOf(filter, found.byPath);
    if (combined !== undefined && this.#isBetter(combined, found.cover)) {
      const queries = this.#queriesAt(combined.combination);
      return combined.keys.map((identity) => ({ queries, at: { identity } }));
    }
    return found.cover?.pieces.flatMap(({ path, keys }) => {
      const queries = this.#queriesAt(path);
      return keys.map((interval) => ({ queries, at: spotOf(interval) }));
    });
  }

  /** A cover may be a range or several alternatives, which combined keys leave out. */
  #isBetter({ combination, keys }: CombinedKeys, cover: Cover | undefined): boolean {
    if (cover === undefined) return true;
    const paths = combination.paths.map((path) => JSON.stringify(path));
    if (cover.pieces.length === 1 && paths.includes(JSON.stringify(cover.pieces[0]?.path))) return true;
    const others = this.#byPath.get(JSON.stringify(combination))?.countOf(keys[0]) ?? 0;
    return paths.length > 0 && others < cover.cost;
  }

  #queriesAt(where: Path | Combination): PathQueries<Query> {
    const text = JSON.stringify(where);
    return this.#byPath.getOrInsertComputed(text, () => new PathQueries(keysReader(where), text));
  }

  /**
   * Estimates how many queries a write would notify in vain: those that are already filed under the same keys, and
   * those with wide ranges.
   */
  #costOf({ path, keys }: Piece): number {
    // Each search has a keypath of its own, which every write of the collection would have to compute.
    if (isSearchPath(path) || keys.length > liveLimits.liveQueryKeys) return Number.POSITIVE_INFINITY;
    if (keys.length > countedQueries) return keys.length;
    const queries = this.#byPath.get(JSON.stringify(path));
    let cost = 0;
    for (const interval of keys) cost += widthOf(interval) * (1 + (queries?.countAt(interval) ?? 0));
    return cost;
  }
}

/** The keys of a document; undefined if it concerns the queries of all keys. */
type KeysReader = (document: StoredDocument) => readonly Key[] | undefined;

function keysReader(where: Path | Combination): KeysReader {
  if ('paths' in where) return combinedKeysReader(where);
  const read = fieldReader(where);
  return (document) => [read(document)];
}

/** A single key of a keypath, or an interval of keys. */
type Spot = { readonly identity: Identity } | { readonly interval: Interval };

function spotOf(interval: Interval): Spot {
  const identity = soleIdentityOf(interval);
  return identity === undefined ? { interval } : { identity };
}

interface Place<Query extends NonNullable<unknown>> {
  readonly queries: PathQueries<Query>;
  readonly at: Spot;
}

/** The estimated share of writes whose key is in the interval, relative to a single key. */
function widthOf(interval: Interval): number {
  if (soleKeyOf(interval) !== undefined) return 1;
  const { from, to } = interval;
  if (to === undefined) return from.key === undefined && !from.isBehind ? Number.POSITIVE_INFINITY : widest;
  const hasBothEnds = typeof from.key === typeof to.key && from.key !== '' && to.key !== '';
  return hasBothEnds ? 4 : widest / 4;
}

const widest = 256;
/** The count of queries stops here, because more would not change the choice of a cover. */
const countedQueries = 64;

/** The live queries filed under the keys of one keypath, or of one combination. */
class PathQueries<Query extends NonNullable<unknown>> {
  readonly #read: KeysReader;
  readonly #bySoleKey = new Map<Identity, SmallSet<Query>>();
  readonly #byInterval = new IntervalTree<Query>();

  /** The keypath or the combination as text. */
  readonly text: string;

  constructor(read: KeysReader, text: string) {
    this.text = text;
    this.#read = read;
  }

  get isEmpty(): boolean {
    return this.#bySoleKey.size === 0 && this.#byInterval.isEmpty;
  }

  add(at: Spot, query: Query): void {
    if ('interval' in at) {
      this.#byInterval.add(at.interval, query);
      return;
    }
    this.#bySoleKey.getOrInsertComputed(at.identity, () => new SmallSet()).add(query);
  }

  delete(at: Spot, query: Query): void {
    if ('interval' in at) {
      this.#byInterval.delete(at.interval, query);
      return;
    }
    const queries = this.#bySoleKey.get(at.identity);
    queries?.delete(query);
    if (queries?.size === 0) this.#bySoleKey.delete(at.identity);
  }

  countOf(identity: Identity | undefined): number {
    return identity === undefined ? 0 : (this.#bySoleKey.get(identity)?.size ?? 0);
  }

  /** The number of queries that are filed at the start of an interval, counted up to `countedQueries`. */
  countAt(interval: Interval): number {
    let count = this.countOf(soleIdentityOf(interval));
    this.#byInterval.visit(interval.from.key, ({ size }) => {
      count += size;
      return count > countedQueries ? 'enough' : undefined;
    });
    return Math.min(count, countedQueries);
  }

  /**
   * Calls `found` for each query that is filed under the document's key before or after the change; for some queries
   * twice.
   */
  find({ before, after }: DocumentChange, found: (query: Query) => void): void {
    const [was, is] = [before === undefined ? [] : this.#read(before), after === undefined ? [] : this.#read(after)];
    if (was === undefined || is === undefined) {
      for (const queries of this.#bySoleKey.values()) for (const query of queries) found(query);
      return;
    }
    for (const key of was) this.#findAt(key, found);
    for (const [place, key] of is.entries()) if (place >= was.length || key !== was[place]) this.#findAt(key, found);
  }

  #findAt(key: Key, found: (query: Query) => void): void {
    const identity = identityOf(key);
    if (identity !== undefined) for (const query of this.#bySoleKey.get(identity) ?? []) found(query);
    this.#byInterval.visit(key, (queries) => {
      for (const query of queries) found(query);
      return undefined;
    });
  }
}

function soleIdentityOf(interval: Interval): Identity | undefined {
  const sole = soleKeyOf(interval);
  return sole && identityOf(sole.key);
}

function append<Name, Member>(lists: Map<Name, Member[]>, name: Name, member: Member): void {
  const list = lists.get(name);
  if (list === undefined) lists.set(name, [member]);
  else list.push(member);
}
