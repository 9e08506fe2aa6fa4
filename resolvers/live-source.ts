/** Open live queries and aggregates as sources of events, in the shape that the schema shows. */
import type { Member } from '../access/live/members.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';
import type { LiveSelection, SelectionListener } from './live-selection.ts';
import type { LiveResult, Membership, Merging, OpenSource, SourceListener } from './streams.ts';

type Shape<Change, Event> = (event: LiveEvent<Change>, merged: number) => Event;

/** The spread stands last, as V8 is slow to add fields after one. */
export const resultsOf =
  (collection: string): Shape<ResultChange, LiveResult> =>
  (event, merged) => ({ collection, merged, ...event });

export class OpenLiveSource<Change, Event extends LiveEvent<Change>> implements OpenSource<Event>, Merging<Event> {
  readonly #live: OpenLiveQuery<Change>;
  readonly #shape: Shape<Change, Event>;

  constructor(shape: Shape<Change, Event>, live: OpenLiveQuery<Change>) {
    this.#shape = shape;
    this.#live = live;
  }

  get merging(): Merging<Event> {
    return this;
  }

  first(after: string | undefined): Event {
    return this.#shape(this.#live.first(after), 1);
  }

  unchanged(): Event | undefined {
    const event = this.first(this.#live.first().token);
    return event.initial ? undefined : event;
  }

  since(missed: Event, _newest: Event, count: number): Event | undefined {
    const event = this.#live.since(missed);
    return event && this.#shape(event, count);
  }

  [Symbol.dispose](): void {
    this.#live[Symbol.dispose]();
  }
}

/** A live query that readers with other rights may join. */
export class JoinableSource extends OpenLiveSource<ResultChange, LiveResult> implements Membership<LiveResult> {
  readonly #collection: string;
  readonly #selection: LiveSelection;

  constructor(
    collection: string,
    open: (listener: SelectionListener) => LiveSelection,
    listener: SourceListener<LiveResult>,
  ) {
    const shape = resultsOf(collection);
    const selection = open({
      next: (event) => listener.next(shape(event, 1)),
      ended: listener.ended,
      parted: (members, openCopy, unread) =>
        listener.parted?.(members, (theirs) => new JoinableSource(collection, openCopy, theirs), unread),
    });
    super(shape, selection);
    this.#collection = collection;
    this.#selection = selection;
  }

  get membership(): Membership<LiveResult> {
    return this;
  }

  get resumes(): boolean {
    return this.#selection.resumes;
  }

  signatureOf(member: Member): string {
    return member.viewerIn(this.#collection).signature;
  }

  admit(member: Member): boolean {
    return this.#selection.admit(member);
  }

  release(member: Member): void {
    this.#selection.release(member);
  }

  isLike(other: Membership<LiveResult>): boolean {
    return other instanceof JoinableSource && this.#selection.isLike(other.#selection);
  }

  inherit(event: LiveResult): LiveResult {
    return this.#selection.inherit(event);
  }
}
