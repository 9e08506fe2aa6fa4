/** Tells watchers which changes may concern their filters. Unlike a live query, a watch reads and keeps no document. */
import { type DocumentReader, indexesOf } from '../indexes/document-reader.ts';
import { OverlaidIndexes } from '../indexes/overlaid-indexes.ts';
import { QueryIndex } from './query-index.ts';
import type { DocumentChange, Watched } from './result-change.ts';

/** What happened between two versions. */
export interface Touched {
  /** For each watch, at least the changes of documents that match its filter before or after. */
  readonly changes: ReadonlyMap<Watched, readonly DocumentChange[]>;
  /** Reads the earlier version. */
  readonly before: DocumentReader;
  /** Reads the later version, which is the present one. */
  readonly after: DocumentReader;
}

/** Neither method may throw. */
export interface Watcher {
  /** The live queries that it serves, and their readers. By default, it counts as one reader. */
  readonly size?: { readonly queries: number; readonly readers: number };
  /**
   * Called before any reader of a live query is notified.
   * @param touched undefined if anything may have changed
   */
  judge(touched: Touched | undefined): void;
  /** Called after `judge`, in the same turn, with the readers of live queries. */
  notify(): void;
}

export interface Watch extends Watched {
  readonly watcher: Watcher;
}

export class Watches {
  readonly reader: DocumentReader;
  readonly #index = new QueryIndex<Watch>();
  readonly #byWatcher = new Map<Watcher, Set<Watch>>();

  /** @param reader the durable state */
  constructor(reader: DocumentReader) {
    this.reader = reader;
  }

  get sizes(): readonly NonNullable<Watcher['size']>[] {
    return Array.from(this.#byWatcher.keys(), ({ size = { queries: 0, readers: 1 } }) => size);
  }

  add(watch: Watch): void {
    this.#byWatcher.getOrInsertComputed(watch.watcher, () => new Set()).add(watch);
    this.#index.add(watch, watch.collection, watch.filter);
  }

  delete(watch: Watch): void {
    const watches = this.#byWatcher.get(watch.watcher);
    watches?.delete(watch);
    if (watches?.size === 0) this.#byWatcher.delete(watch.watcher);
    this.#index.delete(watch, watch.collection);
  }

  /** @see SharedResults.apply */
  apply(changes: readonly DocumentChange[]): () => void {
    if (this.#byWatcher.size === 0) return () => {};
    const byWatcher = new Map<Watcher, Map<Watch, readonly DocumentChange[]>>();
    for (const [watch, concerning] of this.#index.concerned(changes))
      byWatcher.getOrInsertComputed(watch.watcher, () => new Map()).set(watch, concerning);
    const before = readerBefore(changes, this.reader);
    for (const [watcher, ofWatcher] of byWatcher) watcher.judge({ changes: ofWatcher, before, after: this.reader });
    return notifying(byWatcher.keys());
  }

  /** Like `apply`, after the state was replaced. */
  replace(): () => void {
    const watchers = [...this.#byWatcher.keys()];
    for (const watcher of watchers) watcher.judge(undefined);
    return notifying(watchers);
  }
}

const notifying = (watchers: Iterable<Watcher>) => (): void => {
  for (const watcher of watchers) watcher.notify();
};

/** Reads the version before changes that lead to the present one. */
export function readerBefore(changes: readonly DocumentChange[], present: DocumentReader): Touched['before'] {
  const byCollection = new Map<string, ReadonlyMap<string, DocumentChange>>();
  const changesOf = (collection: string) => {
    const known = byCollection.get(collection);
    if (known !== undefined) return known;
    // The first change of a document has its earliest state.
    const latestFirst = changes.filter((change) => change.collection === collection).reverse();
    const byId = new Map(latestFirst.map((change) => [change.id, change]));
    byCollection.set(collection, byId);
    return byId;
  };
  const get: DocumentReader['get'] = (collection, id) => {
    const change = changesOf(collection).get(id);
    return change === undefined ? present.get(collection, id) : change.before;
  };
  const indexes = new OverlaidIndexes(present, { get }, (collection) => changesOf(collection).keys());
  return {
    get,
    *all(collection) {
      const changed = changesOf(collection);
      for (const document of present.all(collection)) if (!changed.has(document.id)) yield document;
      for (const { before } of changed.values()) if (before !== undefined) yield before;
    },
    collections: () => new Set([...present.collections(), ...changes.map(({ collection }) => collection)]),
    count: (collection) => indexes.count(collection),
    indexes: (collection) => indexesOf(present, collection),
    index: (...named) => indexes.index(...named),
    lateIndexes: present.lateIndexes,
    documentsWith: (attachment) => present.documentsWith(attachment),
    noteQuery: (how) => present.noteQuery(how),
  };
}

/** Like `Touched.changes`, for filters that were not watched when the changes happened. */
export function concerning<Filtered extends Watched>(
  filtered: Iterable<Filtered>,
  changes: readonly DocumentChange[],
): ReadonlyMap<Filtered, readonly DocumentChange[]> {
  const index = new QueryIndex<Filtered>();
  if (changes.length > 0) for (const one of filtered) index.add(one, one.collection, one.filter);
  return index.concerned(changes);
}
