/**
 * The live results of a replica. Subscribers with equal definitions share one result, and a write is passed only to the
 * results that it may affect.
 *
 * Each subscriber is notified of every change in the turn of `apply`, after all results have reached the new version.
 * One that has closed gets nothing more, and one that has opened meanwhile gets no change that its result already
 * shows.
 *
 * A large first result is read from a view, over several turns. The writes during that time are applied before any
 * subscriber gets it. If the replica switches to another state without a list of changes, each result is read from that
 * state beforehand, and replaces the current one.
 */
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { atOnce, SharedSteps, type Steps } from '../../environment/turns.ts';
import { documentRoom } from '../document-room.ts';
import { spellFilter, spellOutline } from '../filters/spelling.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { readObserver } from '../indexes/read-observer.ts';
import type { Hold } from '../stored-document.ts';
import type { DocumentList } from './document-list.ts';
import { type FirstVersion, MissedChanges } from './missed-changes.ts';
import { QueryIndex } from './query-index.ts';
import type { DocumentChange, LiveQuery, ResultChange, Watched } from './result-change.ts';
import { SimilarQueries } from './similar-queries.ts';
import { readSuccessors } from './successors.ts';

export interface LiveReader<Result = DocumentList, Change = ResultChange> {
  readonly result: Result;
  /** The change from the result before `changes`, which have been applied, to the present result. */
  since(changes: readonly DocumentChange[]): Change;
  /** Makes the next query that differs only in its lists of ids start from this result. */
  preferAsBase(): void;
  close(): void;
}

/** Turns a filter into JSON. */
export type Spell = typeof spellFilter;

/** What is made of the documents that match. */
export interface ResultKind<Definition, Result, Change> {
  /** Equal for definitions that are spelt the same. */
  keyOf(definition: Definition, spell: Spell): string;
  /** Reads the first result. */
  read(definition: Definition, first: FirstVersion): Steps<LiveQuery<Result, Change>>;
}

/** A live query and its readers. */
interface SharedQuery<Result, Change, Definition = Watched> {
  readonly key: string;
  readonly definition: Definition;
  query: LiveQuery<Result, Change>;
  readonly readers: Set<Reader<Result, Change>>;
}

interface Notification<Result, Change> {
  readonly change: Change;
  /** The readers that were open when the change was made. */
  readonly readers: readonly Reader<Result, Change>[];
}

/**
 * Each pass reads the successors of the queries that were opened during the one before. Clients may open queries
 * without end, so those that are opened later are read in the turn of `replace`.
 */
const passes = 4;

export class SharedResults<Definition extends Watched, Result, Change> {
  readonly #reader: DocumentReader;
  readonly #kind: ResultKind<Definition, Result, Change>;
  readonly #sharedByKey = new Map<string, SharedQuery<Result, Change, Definition>>();
  /** The queries that are being read in several turns, for all who wait for them. */
  readonly #readings = new Map<string, SharedSteps<void>>();
  /** Who hears of changes: live queries, and those that are still being read. */
  readonly #index = new QueryIndex<SharedQuery<Result, Change> | MissedChanges>();
  readonly #similar: SimilarQueries<Definition, Result, Change>;
  #readers = 0;
  /** The same queries over the next state, by key. */
  readonly #successors = new Map<string, LiveQuery<Result, Change>>();
  /** How often the state was replaced. */
  #replacements = 0;

  /** @param reader the durable state */
  constructor(reader: DocumentReader, kind: ResultKind<Definition, Result, Change>) {
    this.#reader = reader;
    this.#kind = kind;
    this.#similar = new SimilarQueries(reader, (definition) => kind.keyOf(definition, spellOutline));
  }

  /**
   * @param changed called in the turn in which the result changes; must not throw
   * @throws {TidelineError} whatever the kind's `read` throws, or `SimilarQueries.derive`
   */
  open(definition: Definition, changed: (change: Change) => void): LiveReader<Result, Change> {
    const key = this.#kind.keyOf(definition, spellFilter);
    const shared = this.#sharedByKey.get(key) ?? this.#share(key, definition, this.#readNow(definition));
    this.#readers += 1;
    const prefer = () => this.#similar.prefer(shared.definition, shared);
    return new Reader(shared, changed, () => this.#left(shared), prefer);
  }

  /**
   * Reads a result in steps, so that `open` has it at once until the returned object is disposed of.
   * @param openView opens a view of the present version
   * @throws {TidelineError} whatever the kind's `read` throws @throws {HistoryUnavailableError} it took too long
   */
  *prepare(definition: Definition, openView: () => DocumentReader & Disposable): Steps<Disposable> {
    const key = this.#kind.keyOf(definition, spellFilter);
    if (this.#sharedByKey.has(key) && readObserver()?.isExplained) {
      // An explanation tells what the query costs, whoever else has it open.
      using view = openView();
      yield* this.#kind.read(definition, again(view));
    }
    while (!this.#sharedByKey.has(key)) {
      const reading = this.#readings.getOrInsertComputed(
        key,
        () => new SharedSteps(this.#readView(key, definition, openView)),
      );
      yield* reading.all();
    }
    const reader = this.open(definition, () => {});
    // Its lists of ids may be outdated by now.
    reader.preferAsBase();
    return { [Symbol.dispose]: () => reader.close() };
  }

  /**
   * Applies all changes of one turn at once; the reader must already show them.
   * @returns notifies the readers, and is to be called once all other results are at the new version, too
   */
  apply(changes: readonly DocumentChange[]): () => void {
    const notifications: Notification<Result, Change>[] = [];
    if (this.#sharedByKey.size + this.#readings.size > 0)
      for (const [concerned, concerning] of this.#index.concerned(changes)) {
        if (concerned instanceof MissedChanges) {
          concerned.add(concerning);
          continue;
        }
        const change = concerned.query.apply(concerning);
        if (change !== undefined) notifications.push({ change, readers: [...concerned.readers] });
      }
    return () => notifyAll(notifications);
  }

  /**
   * Reads all results from the state that `replace` will bring.
   * @param next that state, which does not change meanwhile @param ownSteps see successors.ts
   */
  *readSuccessors(next: DocumentReader, ownSteps?: number): Steps<void> {
    this.#successors.clear();
    const read = (definition: Definition, reader: DocumentReader) => this.#kind.read(definition, again(reader));
    for (let pass = 0; pass < passes; pass += 1) {
      const unread = new Map<string, Definition>();
      for (const [key, { definition }] of this.#sharedByKey)
        if (!this.#successors.has(key)) unread.set(key, definition);
      for (const [key, query] of yield* readSuccessors(unread, next, read, ownSteps)) this.#successors.set(key, query);
    }
  }

  /**
   * Like `apply`, after the state was replaced by the one of `readSuccessors`.
   * @param changes from that state to what the reader shows
   * @param between the change from one result of a definition to another; undefined if they are equal
   */
  replace(
    changes: readonly DocumentChange[],
    between: (definition: Definition, before: Result, after: Result) => Change | undefined,
  ): () => void {
    this.#replacements += 1;
    const concerning = this.#index.concerned(changes);
    const notifications: Notification<Result, Change>[] = [];
    for (const [key, shared] of this.#sharedByKey) {
      const { definition, query: former } = shared;
      const successor = this.#successors.get(key);
      successor?.apply(concerning.get(shared) ?? []);
      shared.query = successor ?? atOnce(this.#kind.read(definition, again(this.#reader)));
      const change = between(definition, former.result, shared.query.result);
      if (change !== undefined) notifications.push({ change, readers: [...shared.readers] });
    }
    this.#successors.clear();
    return () => notifyAll(notifications);
  }

  /** The number of distinct live queries, and of their readers. */
  get size(): { readonly queries: number; readonly readers: number } {
    return { queries: this.#sharedByKey.size, readers: this.#readers };
  }

  #left(shared: SharedQuery<Result, Change, Definition>): void {
    const { key, definition } = shared;
    this.#readers -= 1;
    if (shared.readers.size > 0) return;
    this.#sharedByKey.delete(key);
    this.#index.delete(shared, definition.collection);
    this.#similar.delete(definition, shared);
  }

  *#readView(key: string, definition: Definition, openView: () => DocumentReader & Disposable): Steps<void> {
    const { collection, filter } = definition;
    const missed = new MissedChanges();
    try {
      using view = openView();
      this.#index.add(missed, collection, filter);
      const steps = this.#read(key, definition, {
        reader: view,
        missed,
        most: liveLimits.liveDocuments,
        hold: liveRoom(),
      });
      // Nobody tells it what differs in a state that replaces this one, so `prepare` begins again then.
      for (const begun = this.#replacements; begun === this.#replacements && !steps.next().done;) yield;
    } finally {
      this.#index.delete(missed, collection);
      this.#readings.delete(key);
    }
  }

  *#read(key: string, definition: Definition, first: FirstVersion): Steps<void> {
    const query = yield* this.#kind.read(definition, first);
    // Somebody else may have opened it meanwhile, in one turn.
    if (!this.#sharedByKey.has(key)) this.#share(key, definition, query);
  }

  #readNow(definition: Definition): LiveQuery<Result, Change> {
    const first = { ...presentOf(this.#reader), most: definition.most ?? Number.POSITIVE_INFINITY, hold: liveRoom() };
    return this.#similar.derive(definition) ?? atOnce(this.#kind.read(definition, first));
  }

  #share(
    key: string,
    definition: Definition,
    query: LiveQuery<Result, Change>,
  ): SharedQuery<Result, Change, Definition> {
    const shared = { key, definition, query, readers: new Set<Reader<Result, Change>>() };
    this.#sharedByKey.set(key, shared);
    this.#index.add(shared, definition.collection, definition.filter);
    this.#similar.add(definition, shared);
    return shared;
  }
}

const liveRoom = (): Hold =>
  documentRoom('a live query', 'filter more narrowly, or give a small `first` and an order that an index has');

/** Nothing changes while the present version is read in one turn. */
const presentOf = (reader: DocumentReader): FirstVersion => ({
  reader,
  missed: new MissedChanges(),
  most: Number.POSITIVE_INFINITY,
});

const again = (reader: DocumentReader): FirstVersion => ({ ...presentOf(reader), hasReaders: true });

function notifyAll<Result, Change>(notifications: readonly Notification<Result, Change>[]): void {
  for (const { change, readers } of notifications) for (const reader of readers) reader.notify(change);
}

class Reader<Result, Change> implements LiveReader<Result, Change> {
  readonly #shared: SharedQuery<Result, Change>;
  readonly #changed: (change: Change) => void;
  readonly #left: () => void;
  readonly preferAsBase: () => void;

  constructor(
    shared: SharedQuery<Result, Change>,
    changed: (change: Change) => void,
    left: () => void,
    prefer: () => void,
  ) {
    this.preferAsBase = prefer;
    this.#shared = shared;
    this.#changed = changed;
    this.#left = left;
    shared.readers.add(this);
  }

  get result(): Result {
    return this.#shared.query.result;
  }

  since(changes: readonly DocumentChange[]): Change {
    return this.#shared.query.since(changes);
  }

  /** Does nothing after close. */
  notify(change: Change): void {
    if (this.#shared.readers.has(this)) this.#changed(change);
  }

  close(): void {
    if (this.#shared.readers.delete(this)) this.#left();
  }
}
