/**
 * Live queries whose selection reads other documents than those of the result, or that users with other rights share.
 *
 * L64. The execution of each event records what it reads for each document of the result. When a write outdates one of
 * these reads, the document is in `updated`, in the event of the same transaction.
 *
 * Users who stop seeing the same get a clone of the query, as it was before the write or execution that separated them.
 */

import type { LiveListener } from '../access/live/granted-query.ts';
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import { afterEvent, following } from '../access/live/joined-live.ts';
import type { Member, Members, Parting, Test } from '../access/live/members.ts';
import type { Read, ReadName, Recorder } from '../access/live/recording-reader.ts';
import type { SharedRead } from '../access/live/shared-read.ts';
import { type HeldReads, heldAs, type WatchedReads } from '../access/live/watched-reads.ts';
import { asError } from '../common/as-error.ts';
import { invariant } from '../common/invariant.ts';
import { chained, type MaybePromise, type Steps } from '../replica/environment/turns.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import type { LiveQueryDefinition, ResultChange } from '../replica/query/live/result-change.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';
import type { View } from '../replica/view.ts';
import type { SubscriptionRoom } from './context.ts';
import { swapped, unchangedSince, withUpdated } from './event-changes.ts';
import { EventPlaces, type Place, type ReadsAt } from './event-places.ts';
import { type EventExecution, type Outcome, Recording } from './recording.ts';
import type { ListSelection } from './selection.ts';
import { type Part, type PlacedReads, WatchedParts } from './watched-parts.ts';

/** Opens a live query. @param ended is called if it cannot go on */
export type OpenLive = (next: (event: LiveEvent) => void, ended: (error: Error) => void) => OpenLiveQuery;

/** What the events of a subscription show beyond the documents of its result. */
export interface Shown extends Pick<Recorder, 'mayShow'> {
  /** Undefined if each event shows the whole result. */
  readonly list?: ListSelection;
  readonly order?: readonly OrderField[];
  /** Whether a custom resolver gets the events, and with them the reader's token. */
  readonly isPersonal?: boolean;
}

export interface SelectionOptions {
  readonly replica: GuardedReplica;
  readonly heap?: SubscriptionRoom | undefined;
  /** Undefined if the events read no other documents. */
  readonly shown: Shown | undefined;
  /** Only a definition takes members, as it is the same for all rights. */
  readonly query: OpenLive | LiveQueryDefinition;
}

export interface SelectionListener extends LiveListener<ResultChange> {
  /** @see SourceListener.parted */
  parted?(members: Parting['members'], open: (listener: SelectionListener) => LiveSelection, unread?: LiveEvent): void;
}

/** What the execution of an event has read, for other subscriptions that take its result. */
export interface RecordedEvent {
  readonly author: WeakRef<WatchedReads<Part>>;
  /** @see WatchedReads.version */
  readonly version: number;
  /** The number of the event among those of its author. */
  readonly number: number;
  readonly places: readonly PlacedReads[];
}

/** The source of events that it must execute itself, to watch what they read. */
export abstract class EventWatcher {
  abstract execute<Result extends Outcome>(
    event: WatchedEvent,
    execution: EventExecution<Result>,
    recorded?: (event: RecordedEvent) => void,
  ): MaybePromise<Result>;
  /** @returns whether the event may take the result of another subscription's execution */
  abstract adopt(event: WatchedEvent, recorded: RecordedEvent, isSameVersion: () => boolean): boolean;
}

export interface WatchedEvent extends LiveEvent<Pick<ResultChange, 'inserted'>> {
  readonly selection: EventWatcher;
  /** Events are numbered from 1. A first or merged event has the number of the newest. */
  readonly number: number;
}

interface ListEvent extends WatchedEvent {
  readonly change: ResultChange;
  readonly selection: LiveSelection;
}

/** Some reads of an event's execution. */
interface Executed {
  readonly event: ListEvent;
  readonly version: number;
  readonly placed: readonly PlacedReads[];
  /** Those that no longer hold. */
  readonly outdated: ReadonlySet<SharedRead>;
  readonly hasFailed: boolean;
}

export const isWatched = (event: unknown): event is WatchedEvent =>
  typeof event === 'object' && event !== null && 'selection' in event && event.selection instanceof EventWatcher;

export class LiveSelection extends EventWatcher implements OpenLiveQuery {
  readonly #options: SelectionOptions;
  readonly #listener: SelectionListener;
  readonly #live: OpenLiveQuery;
  readonly #parts: WatchedParts;
  /** Checked until the first reads are recorded, because many large subscriptions may have been admitted together. */
  #heap: SubscriptionRoom | undefined;
  #last: LiveEvent;
  #count = 0;
  /** Whether `#last` is still an event of the shared query that this query's subscribers have left. */
  #isInherited = false;
  #isClosed = false;

  constructor(options: SelectionOptions, listener: SelectionListener) {
    super();
    const { replica, heap, query } = options;
    this.#options = options;
    this.#heap = heap;
    this.#listener = listener;
    this.#parts = new WatchedParts(replica, this);
    const next = this.#changed.bind(this);
    const ended = this.#listEnded.bind(this);
    this.#live = typeof query === 'function' ? query(next, ended) : replica.live(query, next, ended);
    this.#last = this.#live.first();
  }

  static open(options: SelectionOptions, listener: SelectionListener): LiveSelection {
    const selection = new LiveSelection(options, listener);
    selection.#follow(selection.#last.change);
    return selection;
  }

  changed(): void {
    if (this.#parts.hasOutdated || this.#isInherited || this.#members !== undefined) this.#changed();
  }

  /** What a list's documents showed at a token's version is not known, so its first event is the whole result. */
  get resumes(): boolean {
    return this.#options.shown?.list === undefined;
  }

  first(after?: string): LiveEvent {
    return this.#numbered(this.#live.first(this.resumes ? after : undefined));
  }

  /** A document that changed and changed back is updated, too: what it reads was not watched in between. */
  since(missed: LiveEvent): LiveEvent | undefined {
    const { shown } = this.#options;
    const own = this.#live.since(missed);
    this.#part(() => this.#testsOfRemovals(own, missed.token));
    if (shown === undefined || this.#isClosed) return own;
    const changed = this.#parts.changedSince(isWatched(missed) ? missed.number : 0);
    return this.#numbered(withUpdated(own ?? unchangedSince(missed, this.#live.first()), changed, shown.order));
  }

  preferAsBase(): void {
    this.#live.preferAsBase();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#parts[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  ended(error: unknown): void {
    if (this.#isClosed) return;
    this[Symbol.dispose]();
    this.#listener.ended(asError(error));
  }

  /** Lets a user with other rights share this query, if they see the same. @returns whether they were added */
  admit(member: Member): boolean {
    const { query } = this.#options;
    if (this.#isClosed || this.#isInherited || this.#parts.hasOutdated || typeof query === 'function') return false;
    return this.#parts.reads.admit(member, query);
  }

  /** Lets a member go on alone. */
  release(member: Member): void {
    this.#part(() => [(one) => (one === member ? 'released' : '')]);
  }

  /** Whether a reader who has all events of this query lacks nothing at the other, if that admits the reader. */
  isLike(other: LiveSelection): boolean {
    const own = this.#last.change.after;
    const theirs = other.#last.change.after;
    if (this.#isInherited || own.length !== theirs.length || own.at(0)?.id !== theirs.at(0)?.id) return false;
    return this.#parts.areLike(other.#parts);
  }

  /** Takes over an event of the shared query that the subscribers have left, to execute it with their own rights. */
  inherit<Event extends LiveEvent>(event: Event): Event {
    const token = this.#options.replica.retagged(event.token);
    return isWatched(event) ? { ...event, token, selection: this } : { ...event, token };
  }

  /** @throws {TooManySubscriptionsError} */
  execute<Result extends Outcome>(
    event: ListEvent,
    execution: EventExecution<Result>,
    recorded?: (event: RecordedEvent) => void,
  ): MaybePromise<Result> {
    const refusal = this.#heap?.refusal;
    if (refusal !== undefined) {
      queueMicrotask(() => this.ended(refusal));
      throw refusal;
    }
    const { inserted, updated } = event.change;
    const { list, mayShow, isPersonal } = this.#options.shown ?? {};
    const { reads } = this.#parts;
    if (isPersonal && execution.use) execution.use.isNoted = true;
    const places = new EventPlaces();
    const listed = list ? [...inserted, ...updated].map(({ document }) => document.id) : [];
    const find = reads.known();
    const { version } = reads;
    // An explanation tells what the reads cost, whoever else holds them.
    const isExplained = execution.context.turns.profile?.isExplained;
    const known = (read: ReadName, place: Place) => (isExplained ? undefined : find(read, this.#parts.heldAt(place)));
    const recording = new Recording(execution, { known, mayShow });
    const run = (shown: LiveEvent) => recording.run(shown, (path) => places.at(path, list, shown.change));
    // `updated` may select what `inserted` never reads, or the reverse: an execution that nobody gets reads it.
    const rehearse = () =>
      list?.hasUnlikeChanges && listed.length > 0 ? run({ ...event, change: swapped(event.change) }) : undefined;
    const batches = places.inBatches(recording.reads, listed);
    const watch = () => {
      const { hasFailed } = recording;
      return execution.context.turns.run(this.#watch({ event, version, hasFailed }, batches, execution.view));
    };
    return chained(run(event), (result) =>
      chained(chained(rehearse(), watch), (placed) => {
        // Nobody has asked whether members would find the same.
        if (placed === undefined && execution.use) execution.use.isNoted = true;
        if (placed && !recording.hasFailed)
          recorded?.({ author: new WeakRef(reads), version, number: event.number, places: placed });
        return result;
      }),
    );
  }

  /** Takes the reads of another subscription's equal event, unless its own execution would find something else. */
  adopt(event: ListEvent, recorded: RecordedEvent, isSameVersion: () => boolean): boolean {
    if (this.#isClosed) return false;
    if (this.#holdsAlready(event, recorded)) return true;
    const { author, version, places } = recorded;
    const own = this.#parts.reads;
    const outdated = new Set<SharedRead>();
    for (const [, reads] of places)
      for (const read of reads.values()) {
        if (own.holds(read)) continue;
        const other = isSameVersion() ? author.deref() : undefined;
        if (other === undefined || !own.wasAlike(other, read, version)) return false;
        outdated.add(read);
      }
    this.#hold({ event, version, placed: places, outdated, hasFailed: false });
    this.#heap = undefined;
    return true;
  }

  /**
   * Whether this query has taken these reads for the same event, and nothing has outdated one since. So it is for the
   * first event of each colleague who joins after a write that does not concern the query.
   */
  #holdsAlready({ number }: ListEvent, recorded: RecordedEvent): boolean {
    if (this.#parts.hasOutdated || this.#isInherited || number !== this.#count) return false;
    return recorded.number === number && recorded.author.deref() === this.#parts.reads;
  }

  /** Undefined if there is none. */
  get #members(): Members | undefined {
    const { members } = this.#parts.reads;
    return members?.size ? members : undefined;
  }

  /** @returns undefined if the subscription has ended */
  *#watch(
    { event, version, hasFailed }: Pick<Executed, 'event' | 'version' | 'hasFailed'>,
    batches: Iterable<readonly ReadsAt[]>,
    view: View,
  ): Steps<PlacedReads[] | undefined> {
    const watched: PlacedReads[] = [];
    try {
      for (const batch of batches) {
        if (this.#isClosed) return undefined;
        const formers = new Map<Read, HeldReads>();
        for (const [place, reads] of batch)
          for (const read of reads.values()) formers.set(read, this.#parts.heldAt(place));
        const { all, outdated } = this.#parts.reads.share(formers, view);
        const placed = batch.map(([place, reads]): PlacedReads => [place, heldAs(reads, all)]);
        if (!this.#hold({ event, version, placed, outdated, hasFailed })) return undefined;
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

  /** @returns false if the reads are too many, or all readers have left */
  #hold({ event, version, placed, outdated, hasFailed }: Executed): boolean {
    const { reads } = this.#parts;
    const all = () => placed.flatMap(([, some]) => [...some.values()]);
    this.#part(() => reads.testsOf(all(), outdated, version), event);
    if (this.#isClosed) return false;
    this.#parts.hold(placed, event.number, outdated, hasFailed);
    const excess = reads.excess ?? this.#heap?.refusal;
    // A connection is taking this event, and can take nothing else before.
    if (excess || this.#parts.hasOutdated) queueMicrotask(() => (excess ? this.ended(excess) : this.changed()));
    return excess === undefined;
  }

  /** @param told the event of the list, if that is why it is called */
  #changed(told?: LiveEvent): void {
    if (this.#isClosed) return;
    try {
      const last = this.#last;
      const own = told?.change.before === last.change.after ? following(last, told) : this.#changeOfList();
      this.#part(() => this.#testsOfRemovals(own, own?.token));
      if (this.#isClosed || (own === undefined && !this.#parts.hasOutdated)) return;
      this.#count += 1;
      if (own !== undefined) this.#follow(own.change);
      const outdated = this.#parts.takeOutdated(this.#count);
      const event = own ?? unchangedSince(afterEvent(this.#last), this.#live.first());
      this.#last = withUpdated(event, outdated, this.#options.shown?.order);
      this.#listener.next(this.#numbered(this.#last));
    } catch (error) {
      this.#listEnded(error);
    } finally {
      this.#isInherited = false;
    }
  }

  /** Since the last event. */
  #changeOfList(): LiveEvent | undefined {
    const missed = afterEvent(this.#last);
    if (!this.#isInherited) return this.#live.since(missed);
    const present = this.#live.first();
    const own = this.#live.since({ ...missed, token: present.token });
    if (own === undefined) this.#last = { ...present, writes: this.#last.writes };
    return own;
  }

  /** The rules of the host may have caused the error. */
  #listEnded(error: unknown): void {
    this.#part((members) => [members.ofRules()]);
    this.ended(error);
  }

  #follow(change: ResultChange): void {
    if (this.#options.shown?.list !== undefined) this.#parts.follow(change, this.#count);
  }

  /** @param token of the first event that the readers lack */
  #testsOfRemovals(event: LiveEvent | undefined, token: string | undefined): readonly Test[] {
    const { replica, query } = this.#options;
    const members = this.#members;
    if (!members || !token || !event?.change.removed.length || typeof query === 'function') return [];
    const ids = event.change.removed.map(({ id }) => id);
    return [members.ofRemovals(() => replica.statesBehindReasons(query.collection, ids, token))];
  }

  /**
   * Moves the members whose test results differ from the host's to queries of their own.
   * @param unread the event whose execution the tests are about
   */
  #part(testsOf: (members: Members) => readonly Test[], unread?: LiveEvent): void {
    const members = this.#members;
    if (members === undefined || this.#isClosed) return;
    for (const parting of members.part(testsOf(members))) {
      invariant(this.#listener.parted !== undefined, 'whoever admits members takes those who leave');
      this.#listener.parted(parting.members, (listener) => this.#copyFor(parting, listener), unread);
    }
  }

  #copyFor(parting: Parting, listener: SelectionListener): LiveSelection {
    const { replica, shown, query } = this.#options;
    this.#live.preferAsBase();
    const copy = new LiveSelection({ replica: replica.as(parting.members[0].rights), shown, query }, listener);
    copy.#last = this.#last;
    copy.#count = this.#count;
    copy.#isInherited = true;
    copy.#parts.copy(this.#parts, parting);
    if (typeof query !== 'function') for (const member of parting.members) copy.#parts.reads.add(member, query);
    // A connection may be taking an event. The copy tells of the present transaction in its turn, if there is one.
    copy.#parts.reads.wake();
    queueMicrotask(() => copy.changed());
    return copy;
  }

  #numbered(event: LiveEvent): LiveEvent | ListEvent {
    const { initial, change, token, writes } = event;
    return this.#options.shown ? { initial, change, token, writes, selection: this, number: this.#count } : event;
  }
}
