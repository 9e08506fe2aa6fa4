/**
 * Live queries whose selection reads other documents than those of the result.
 * L64. The execution of each event records what it reads for each document of the result. When a change outdates one of
 *      these reads, the document is in `updated`, in the event of the same transaction.
 */

import type { LiveListener } from '../access/live/granted-query.ts';
import { afterEvent, following } from '../access/live/joined-live.ts';
import type { Read, ReadName, Recorder } from '../access/live/recording-reader.ts';
import type { SharedRead } from '../access/live/shared-read.ts';
import {
  type HeldReads,
  heldAs,
  noReads,
  type Owner,
  type ReadsListener,
  type Slot,
  type WatchedReads,
} from '../access/live/watched-reads.ts';
import { asError } from '../common/as-error.ts';
import { memoized } from '../common/memoized.ts';
import { chained, type MaybePromise, type Steps } from '../replica/environment/turns.ts';
import { compilePrecedes, type OrderField } from '../replica/query/filters/order.ts';
import { DocumentList } from '../replica/query/live/document-list.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';
import { partitionPoint } from '../replica/values/binary-search.ts';
import type { View } from '../replica/view.ts';
import type { Context, SubscriptionRoom } from './context.ts';
import { EventPlaces, type Place, type ReadsAt, rest } from './event-places.ts';
import { type EventExecution, type Outcome, Recording } from './recording.ts';
import type { ListSelection } from './selection.ts';

/** Opens a live query. @param ended is called if it cannot go on */
export type OpenLive = (next: (event: LiveEvent) => void, ended: (error: Error) => void) => OpenLiveQuery;

/** What the events of a subscription show. */
export interface Shown extends Pick<Recorder, 'mayShow'> {
  /** Undefined if each event shows the whole result. */
  readonly list?: ListSelection;
  readonly order?: readonly OrderField[];
  /** A36. Whether a custom resolver gets the events, and with them the reader's token. */
  readonly isPersonal?: boolean;
}

/** A document of the result, named by its `_id`, or the rest of an event. */
interface Part extends Owner {
  document: StoredDocument | undefined;
  /** The number of the last event that changed it. */
  changedIn: number;
}

const newPart = (name: string): Part => ({
  name,
  inNodes: noReads,
  inChanges: noReads,
  document: undefined,
  changedIn: 0,
});

type PlacedReads = readonly [Place, HeldReads];

/** What the execution of an event has read, for other subscriptions that take its result. */
export interface RecordedEvent {
  readonly author: WeakRef<WatchedReads<Part>>;
  /** @see WatchedReads.version */
  readonly version: number;
  readonly places: readonly PlacedReads[];
}

interface WatchedEvent extends LiveEvent {
  readonly selection: LiveSelection;
  /** Events are numbered from 1. A first or merged event has the number of the newest. */
  readonly number: number;
}

export const isWatched = (event: unknown): event is WatchedEvent =>
  typeof event === 'object' && event !== null && 'selection' in event && event.selection instanceof LiveSelection;

/**
 * Executes an event of any subscription. Returns a promise only if the execution does, or has read much.
 * @param recorded is called once the reads of a selection are watched
 */
export function executeEvent<Result extends Outcome>(
  event: unknown,
  execution: EventExecution<Result>,
  recorded?: (event: RecordedEvent) => void,
): MaybePromise<Result> {
  if (isWatched(event)) return event.selection.execute(event, execution, recorded);
  return execution.run(execution.use?.of(execution.context) ?? execution.context, event);
}

/** A36. Takes the reads of another subscription's equal event, unless its own execution would find something else. */
export const adoptEvent = (
  event: unknown,
  recorded: RecordedEvent | undefined,
  isSameVersion: () => boolean,
): boolean => !isWatched(event) || (recorded !== undefined && event.selection.adopt(event, recorded, isSameVersion));

/** @returns a function that opens the live query, and also reports changes of what its selection reads */
export const withSelection =
  ({ replica, heap }: Context, shown: Shown, open: OpenLive): OpenLive =>
  (next, ended) =>
    new LiveSelection({ replica, heap }, shown, open, { next, ended });

/** By result and document. All readers of a result look for the same documents. */
const indexesIn = memoized((_: DocumentList) => new Map<string, ResultChange['updated'][number]>());

class LiveSelection implements OpenLiveQuery, ReadsListener<Part> {
  readonly #rest = newPart(rest);
  readonly owners = new Map([[rest, this.#rest]]);
  readonly #shown: Shown;
  readonly #listener: LiveListener<ResultChange>;
  readonly #live: OpenLiveQuery;
  readonly #reads: WatchedReads<Part>;
  /** For the next event. */
  #outdated: Set<Part> | undefined;
  /** L80. Until the first reads are held: many large subscriptions may have been admitted together. */
  #heap: SubscriptionRoom | undefined;
  #last: LiveEvent;
  #count = 0;
  #isClosed = false;

  constructor(
    { replica, heap }: Pick<Context, 'replica' | 'heap'>,
    shown: Shown,
    open: OpenLive,
    listener: LiveListener<ResultChange>,
  ) {
    this.#heap = heap;
    this.#shown = shown;
    this.#listener = listener;
    this.#reads = replica.watchReads(this);
    this.#live = open(this.#changed.bind(this), this.ended.bind(this));
    this.#last = this.#live.first();
    this.#follow(this.#last.change);
  }

  outdated(part: Part): void {
    this.#outdated ??= new Set();
    this.#outdated.add(part);
  }

  changed(): void {
    if (this.#outdated !== undefined) this.#changed();
  }

  /** What a list's documents showed at a token's version is not known, so its first event is the whole result. */
  first(after?: string): LiveEvent {
    return this.#numbered(this.#live.first(this.#shown.list === undefined ? after : undefined));
  }

  /** A document that changed and changed back is updated, too: what it reads was not watched in between. */
  since(missed: LiveEvent): LiveEvent {
    const number = isWatched(missed) ? missed.number : 0;
    const changed = [...this.owners.values()].filter(({ changedIn }) => changedIn >= number);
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

  /** @throws {TooManySubscriptionsError} */
  execute<Result extends Outcome>(
    event: WatchedEvent,
    execution: EventExecution<Result>,
    recorded?: (event: RecordedEvent) => void,
  ): MaybePromise<Result> {
    const refusal = this.#heap?.refusal;
    if (refusal !== undefined) {
      queueMicrotask(() => this.ended(refusal));
      throw refusal;
    }
    const { inserted, updated } = event.change;
    const { list, mayShow, isPersonal } = this.#shown;
    if (isPersonal && execution.use) execution.use.isNoted = true;
    const places = new EventPlaces();
    const listed = list ? [...inserted, ...updated].map(({ document }) => document.id) : [];
    const [find, { version }] = [this.#reads.known(), this.#reads];
    // An explanation tells what the reads cost, whoever else holds them.
    const isExplained = execution.context.turns.profile?.isExplained;
    const known = (read: ReadName, place: Place) => (isExplained ? undefined : find(read, this.#heldAt(place)));
    const recording = new Recording(execution, { known, mayShow });
    const run = (shown: LiveEvent) => recording.run(shown, (path) => places.at(path, list, shown.change));
    // `updated` may select what `inserted` never reads, or the reverse: an execution that nobody gets reads it.
    const rehearse = () =>
      list?.hasUnlikeChanges && listed.length > 0 ? run({ ...event, change: swapped(event.change) }) : undefined;
    const batches = places.inBatches(recording.reads, listed);
    const watch = () => execution.context.turns.run(this.#watch(recording, batches, event.number, execution.view));
    return chained(run(event), (result) =>
      chained(chained(rehearse(), watch), (placed) => {
        if (placed && !recording.hasFailed) recorded?.({ author: new WeakRef(this.#reads), version, places: placed });
        return result;
      }),
    );
  }

  adopt({ number }: WatchedEvent, { author, version, places }: RecordedEvent, isSameVersion: () => boolean): boolean {
    if (this.#isClosed) return false;
    let outdated: Set<SharedRead> | undefined;
    for (const [, reads] of places)
      for (const read of reads.values()) {
        if (this.#reads.holds(read)) continue;
        const other = isSameVersion() ? author.deref() : undefined;
        if (other === undefined || !this.#reads.wasAlike(other, read, version)) return false;
        outdated = (outdated ?? new Set()).add(read);
      }
    this.#hold(places, number, (part, slot, reads) => this.#reads.hold(part, slot, reads, outdated));
    this.#heap = undefined;
    return true;
  }

  #heldAt({ name, slot }: Place): HeldReads {
    return this.owners.get(name)?.[slot] ?? noReads;
  }

  /** @returns undefined if the subscription has ended */
  *#watch(
    { hasFailed }: Recording<Place, Outcome>,
    batches: Iterable<readonly ReadsAt[]>,
    number: number,
    view: View,
  ): Steps<PlacedReads[] | undefined> {
    const watched: PlacedReads[] = [];
    try {
      for (const batch of batches) {
        if (this.#isClosed) return undefined;
        const formers = new Map<Read, HeldReads>();
        for (const [place, reads] of batch) for (const read of reads.values()) formers.set(read, this.#heldAt(place));
        const { all, outdated } = this.#reads.share(formers, view);
        const placed = batch.map(([place, reads]): PlacedReads => [place, heldAs(reads, all)]);
        const hold = hasFailed ? 'holdBeside' : 'hold';
        if (!this.#hold(placed, number, (...held) => this.#reads[hold](...held, outdated))) return undefined;
        watched.push(...placed);
        yield;
      }
      this.#heap = undefined;
      return watched;
    } catch (error) {
      queueMicrotask(() => this.ended(error));
      return undefined;
    }
  }

  /**
   * L75. Leaves out documents that a later event has changed: all who get this event get that one, too.
   * @returns false if the reads are too many
   */
  #hold(
    placed: readonly PlacedReads[],
    number: number,
    hold: (part: Part, slot: Slot, reads: HeldReads) => void,
  ): boolean {
    for (const [{ name, slot }, reads] of placed) {
      const part = this.owners.get(name);
      if (part !== undefined && part.changedIn <= number && part[slot].size + reads.size > 0) hold(part, slot, reads);
    }
    const excess = this.#reads.excess ?? this.#heap?.refusal;
    // A connection is taking this event, and can take nothing else before.
    if (excess ?? this.#outdated) queueMicrotask(() => (excess ? this.ended(excess) : this.changed()));
    return excess === undefined;
  }

  /** @param told the event of the list, if that is why it is called */
  #changed(told?: LiveEvent): void {
    if (this.#isClosed) return;
    try {
      const last = this.#last;
      const own =
        told?.change.before === last.change.after ? following(last, told) : this.#live.since(afterEvent(last));
      if (own === undefined && this.#outdated === undefined) return;
      this.#count += 1;
      if (own !== undefined) this.#follow(own.change);
      const outdated = this.#outdated ? [...this.#outdated].filter(({ changedIn }) => changedIn < this.#count) : [];
      this.#outdated = undefined;
      this.#rest.changedIn = this.#count;
      for (const part of outdated) part.changedIn = this.#count;
      this.#last = this.#withUpdated(own ?? this.#unchanged(afterEvent(last)), outdated);
      this.#listener.next(this.#numbered(this.#last));
    } catch (error) {
      this.ended(error);
    }
  }

  ended(error: unknown): void {
    if (this.#isClosed) return;
    this[Symbol.dispose]();
    this.#listener.ended(asError(error));
  }

  #follow(change: ResultChange): void {
    if (this.#shown.list === undefined) return;
    for (const { id } of change.removed) {
      const part = this.owners.get(id);
      if (part === undefined) continue;
      part.document = undefined;
      this.#reads.forget(part);
      this.owners.delete(id);
    }
    for (const { document } of [...change.inserted, ...change.updated]) {
      const part = this.owners.get(document.id) ?? newPart(document.id);
      part.document = document;
      part.changedIn = this.#count;
      this.owners.set(document.id, part);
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
    if (parts.length === 0) return event;
    const { after, inserted } = event.change;
    const updated = [...event.change.updated];
    const listed = new Set([...inserted, ...updated].map(({ document }) => document.id));
    for (const { document } of parts)
      if (document !== undefined && !listed.has(document.id)) updated.push(placeIn(after, this.#shown.order, document));
    return { ...event, change: { ...event.change, updated: updated.sort((a, b) => a.index - b.index) } };
  }

  #numbered({ initial, change, token, writes }: LiveEvent): WatchedEvent {
    return { initial, change, token, writes, selection: this, number: this.#count };
  }
}

const swapped = (change: ResultChange): ResultChange => ({
  ...change,
  after: DocumentList.of([]),
  inserted: change.updated,
  updated: change.inserted,
});

function placeIn(result: DocumentList, order: Shown['order'], sought: StoredDocument): ResultChange['updated'][number] {
  let found = indexesIn(result).get(sought.id);
  if (found === undefined) {
    const isBefore = compilePrecedes(order ?? [])(sought);
    const index = partitionPoint(0, result.length, (at) => isBefore(result.at(at) ?? sought));
    found = { index, document: result.at(index) ?? sought };
    indexesIn(result).set(sought.id, found);
  }
  return found;
}
