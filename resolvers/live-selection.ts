/**
 * Live queries whose selection reads other documents than those of the result.
 * L64. The execution of each event records what it reads for each document of the result. When a change outdates one of
 *      these reads, the document is in `updated`, in the event of the same transaction.
 */
import type { GuardedReplica } from '../access/guarded-replica.ts';
import { afterEvent } from '../access/live/joined-live.ts';
import type { Reads, WatchedReads } from '../access/live/watched-reads.ts';
import type { MaybePromise, Steps } from '../replica/environment/turns.ts';
import { compilePrecedes, type OrderField, type Precedes } from '../replica/query/filters/order.ts';
import { DocumentList } from '../replica/query/live/document-list.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';
import { partitionPoint } from '../replica/values/binary-search.ts';
import type { View } from '../replica/view.ts';
import { type EventExecution, type Outcome, Recording, type ResponsePath } from './recording.ts';
import type { ListSelection } from './selection.ts';

/** Opens a live query. @param ended is called if it cannot go on */
export type OpenLive = (next: (event: LiveEvent) => void, ended: (error: Error) => void) => OpenLiveQuery;

/** What the events of a list show, and the order of its documents. */
export interface ShownList extends ListSelection {
  readonly order: readonly OrderField[];
}

/** A document of the result, or the rest of an event. */
class Part {
  /** `nodes` shows a document in every event, `inserted` and `updated` only in some: so each has its own reads. */
  readonly inNodes: Owner = { part: this };
  readonly inChanges: Owner = { part: this };
  document: StoredDocument | undefined;
  /** The number of the last event that changed it; infinite once it has left the result. */
  changedIn = 0;
}

interface Owner {
  readonly part: Part;
}

interface WatchedEvent extends LiveEvent {
  readonly selection: LiveSelection;
  /** Events are numbered from 1. A first or merged event has the number of the newest. */
  readonly number: number;
}

const isWatched = (event: unknown): event is WatchedEvent =>
  typeof event === 'object' && event !== null && 'selection' in event && event.selection instanceof LiveSelection;

/** Executes an event of any subscription. Returns a promise only if the execution does, or has read much. */
export const executeEvent = <Result extends Outcome>(
  event: unknown,
  execution: EventExecution<Result>,
): MaybePromise<Result> =>
  isWatched(event) ? event.selection.execute(event, execution) : execution.run(execution.context, event);

/**
 * @param list undefined if each event shows the whole result
 * @returns a function that opens the live query, and also reports changes of what its selection reads
 */
export const withSelection =
  (replica: GuardedReplica, list: ShownList | undefined, open: OpenLive): OpenLive =>
  (next, ended) =>
    new LiveSelection({ replica, list, open, next, ended });

interface SelectionOptions {
  readonly replica: GuardedReplica;
  readonly list: ShownList | undefined;
  readonly open: OpenLive;
  readonly next: (event: LiveEvent) => void;
  readonly ended: (error: Error) => void;
}

/** Reads that begin to be watched in one step: some milliseconds. */
const readsAtOnce = 512;

class LiveSelection implements OpenLiveQuery {
  readonly #options: SelectionOptions;
  readonly #live: OpenLiveQuery;
  readonly #reads: WatchedReads<Owner>;
  readonly #precedes: Precedes;
  /** By `_id`: the documents of a list. */
  readonly #parts = new Map<string, Part>();
  readonly #rest = new Part();
  /** For the next event. */
  readonly #outdated = new Set<Part>();
  #last: LiveEvent;
  #count = 0;
  #isClosed = false;

  constructor(options: SelectionOptions) {
    this.#options = options;
    const changed = () => this.#outdated.size > 0 && this.#changed();
    const ended = (error: Error) => this.#end(error);
    this.#reads = options.replica.watchReads({ outdated: ({ part }) => this.#outdated.add(part), changed, ended });
    this.#precedes = compilePrecedes(options.list?.order ?? []);
    this.#live = options.open((event) => this.#changed(event), ended);
    this.#last = this.#live.first();
    this.#follow(this.#last.change);
  }

  /** What a list's documents showed at a token's version is not known, so its first event is the whole result. */
  first(after?: string): LiveEvent {
    return this.#numbered(this.#live.first(this.#options.list === undefined ? after : undefined));
  }

  /** A document that changed and changed back is updated, too: what it reads was not watched in between. */
  since(missed: LiveEvent): LiveEvent {
    const number = isWatched(missed) ? missed.number : 0;
    const changed = [...this.#parts.values()].filter(({ changedIn }) => changedIn >= number);
    return this.#numbered(this.#withUpdated(this.#live.since(missed) ?? this.#unchanged(missed), changed));
  }

  preferAsBase(): void {
    this.#live.preferAsBase();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#reads[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  execute<Result extends Outcome>(event: WatchedEvent, execution: EventExecution<Result>): MaybePromise<Result> {
    const { inserted, updated } = event.change;
    const { list } = this.#options;
    const listed = list ? [...inserted, ...updated].flatMap(({ document }) => this.#parts.get(document.id) ?? []) : [];
    const renewed = [this.#rest, ...listed].flatMap(({ inNodes, inChanges }) => [inNodes, inChanges]);
    const recording = new Recording(execution, this.#reads.known(), renewed);
    const run = (shown: LiveEvent) => recording.run(shown, (path) => this.#ownerAt(path, shown.change));
    // `updated` may select what `inserted` never reads, or the reverse: an execution that nobody gets reads it.
    const rehearse = () =>
      list?.hasUnlikeChanges && listed.length > 0 ? run({ ...event, change: swapped(event.change) }) : undefined;
    const watch = () => execution.context.turns.run(this.#watch(recording, event.number, execution.view));
    return chained(run(event), (result) => chained(chained(rehearse(), watch), () => result));
  }

  /** The path of a field within a document begins with the root field, a list of the event, and an index. */
  #ownerAt(path: ResponsePath | undefined, change: ResultChange): Owner | undefined {
    const { list } = this.#options;
    let item = path;
    while (item?.prev?.prev?.prev !== undefined) item = item.prev;
    const name = item?.prev?.prev && list?.fieldsByKey.get(String(item.prev.key));
    const index = Number(item?.key);
    const partOf = (document: StoredDocument | undefined) => document && this.#parts.get(document.id);
    if (name === 'nodes') return partOf(change.after.at(index))?.inNodes;
    if (name === 'inserted' || name === 'updated') return partOf(change[name][index]?.document)?.inChanges;
    return this.#rest.inNodes;
  }

  /** L75. Leaves out documents that a later event has changed: all who get this event get that one, too. */
  *#watch(recording: Recording<Owner, Outcome>, number: number, view: View): Steps<void> {
    try {
      for (const batch of inBatches(recording.reads)) {
        if (this.#isClosed) return;
        const present = batch.filter(([{ part }]) => part.changedIn <= number);
        this.#reads.watch(new Map(present), view, !recording.hasFailed);
        // A connection is taking this event, and can take nothing else before.
        if (this.#outdated.size > 0) queueMicrotask(() => this.#changed());
        yield;
      }
    } catch (error) {
      queueMicrotask(() => this.#end(error));
    }
  }

  /** @param told the event of the list, if that is why it is called */
  #changed(told?: LiveEvent): void {
    if (this.#isClosed) return;
    try {
      const unseen = afterEvent(this.#last);
      const isNext = told !== undefined && told.change.before === unseen.change.before;
      const own = isNext
        ? { ...told, writes: { after: unseen.writes.after, upTo: told.writes.upTo } }
        : this.#live.since(unseen);
      if (own === undefined && this.#outdated.size === 0) return;
      this.#count += 1;
      if (own !== undefined) this.#follow(own.change);
      const outdated = [...this.#outdated].filter(({ changedIn }) => changedIn < this.#count);
      this.#outdated.clear();
      for (const part of [this.#rest, ...outdated]) part.changedIn = this.#count;
      this.#last = this.#withUpdated(own ?? this.#unchanged(unseen), outdated);
      this.#options.next(this.#numbered(this.#last));
    } catch (error) {
      this.#end(error);
    }
  }

  #end(error: unknown): void {
    if (this.#isClosed) return;
    this[Symbol.dispose]();
    this.#options.ended(error instanceof Error ? error : new Error(String(error)));
  }

  #follow(change: ResultChange): void {
    if (this.#options.list === undefined) return;
    for (const { id } of change.removed) {
      const part = this.#parts.get(id);
      if (part === undefined) continue;
      part.changedIn = Number.POSITIVE_INFINITY;
      for (const owner of [part.inNodes, part.inChanges]) this.#reads.forget(owner);
      this.#parts.delete(id);
    }
    for (const { document } of [...change.inserted, ...change.updated]) {
      const part = this.#parts.get(document.id) ?? new Part();
      part.document = document;
      part.changedIn = this.#count;
      this.#parts.set(document.id, part);
    }
  }

  /** In the place of missed events that left the documents of the result as they were. */
  #unchanged(missed: LiveEvent): LiveEvent {
    const { token, writes, change } = this.#live.first();
    return {
      initial: false,
      token,
      writes: { after: missed.writes.after, upTo: writes.upTo },
      change: { before: missed.change.before, after: change.after, inserted: [], updated: [], removed: [], moved: [] },
    };
  }

  #withUpdated(event: LiveEvent, parts: readonly Part[]): LiveEvent {
    const { after, inserted } = event.change;
    const updated = [...event.change.updated];
    const listed = new Set([...inserted, ...updated].map(({ document }) => document.id));
    for (const { document } of parts) {
      if (document === undefined || listed.has(document.id)) continue;
      const isBefore = this.#precedes(document);
      const index = partitionPoint(0, after.length, (at) => isBefore(after.at(at) ?? document));
      updated.push({ index, document });
    }
    return { ...event, change: { ...event.change, updated: updated.sort((a, b) => a.index - b.index) } };
  }

  #numbered(event: LiveEvent): WatchedEvent {
    return { ...event, selection: this, number: this.#count };
  }
}

const swapped = (change: ResultChange): ResultChange => ({
  ...change,
  after: DocumentList.of([]),
  inserted: change.updated,
  updated: change.inserted,
});

function* inBatches(reads: ReadonlyMap<Owner, Reads>): Generator<readonly (readonly [Owner, Reads])[]> {
  let [batch, size]: [(readonly [Owner, Reads])[], number] = [[], 0];
  for (const entry of reads) {
    if (size >= readsAtOnce) {
      yield batch;
      [batch, size] = [[], 0];
    }
    batch.push(entry);
    size += Math.max(1, entry[1].size);
  }
  yield batch;
}

const chained = <Value, Next>(
  value: MaybePromise<Value>,
  next: (value: Value) => MaybePromise<Next>,
): MaybePromise<Next> => (value instanceof Promise ? value.then(next) : next(value));
