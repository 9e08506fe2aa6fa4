/**
 * Event sources: a subscription's root field returns a source instead of the events. The server opens equal sources
 * once for all their subscribers, and creates each event once.
 */
import type { Member } from '../access/live/members.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { LiveEvent } from '../replica/replica.ts';

/** One event of a live query, or several merged ones. */
export interface LiveResult extends LiveEvent {
  readonly collection: string;
  readonly merged: number;
  /** Takes the place of `change`, which is still being read. */
  readonly loading?: Promise<ResultChange> | undefined;
}

/** An open source of events, shared by all subscribers to the same thing. */
export interface OpenSource<Event> extends Disposable {
  /** The first event for a new subscriber; undefined if it has to wait for one. @param after a token */
  first(after: string | undefined): Event | undefined;
  /** An event without changes, with the present token. Undefined if a subscriber could not resume from that. */
  unchanged?(): Event | undefined;
  /** Merges the events that a slow reader missed. Undefined: events cannot be merged, and are delivered one by one. */
  readonly merging: Merging<Event> | undefined;
  /** Without `merging`: the error for a reader with too many unread events. @param last the last event that it gets */
  tooSlow?(last: Event): Error;
  /** Brings a subscriber that joins with a token up to date. If it is missing, `first` does that. */
  readonly catchUp?: ((after: string, reader: ReaderBehind<Event>) => Disposable) | undefined;
  /** Undefined if the source serves only the rights with which it was opened. */
  readonly membership?: Membership<Event>;
}

/** How a source serves readers with other rights. */
export interface Membership<Event> {
  /** Whether a first event depends on its reader's token, and so on what that reader saw before. */
  readonly resumes: boolean;
  /** Equal for members who most likely see the same. */
  signatureOf(member: Member): string;
  /** @returns whether the member sees the same. If so, it is a member of this source alone, until it is `parted` */
  admit(member: Member): boolean;
  /** The member is `parted` at once. */
  release(member: Member): void;
  /** Whether a reader who has all events of this source may go on with the other, if that admits the reader. */
  isLike(other: Membership<Event>): boolean;
  /** An event of the source that the readers have left, for an execution with this source's rights. */
  inherit(event: Event): Event;
}

export interface Merging<Event> {
  /**
   * Merges several events, up to the newest, into one; undefined if they cancel out.
   * @param missed the first of them
   * @param count their number
   */
  since(missed: Event, newest: Event, count: number): Event | undefined;
}

export interface ReaderBehind<Event> {
  next(event: Event): void;
  /** From now on the reader gets the same events as all others. */
  joined(): void;
  ended(error: Error): void;
}

/** Called in the turn of each event; neither method may throw. */
export interface SourceListener<Event> {
  next(event: Event): void;
  /** The source has ended for all subscribers. */
  ended(error: Error | undefined): void;
  /**
   * Called when some members stop seeing the same as the topic's host.
   * @param open opens their own source, with the rights of the first. It continues after the last event of this one
   * @param unread the event whose execution has separated them
   */
  parted?(
    members: readonly [Member, ...Member[]],
    open: (listener: SourceListener<Event>) => OpenSource<Event>,
    unread: unknown,
  ): void;
}

/** Declared iterable, as graphql-js requires, but never iterated. Must be disposed of, even if it was never opened. */
export class Source<Event> implements AsyncIterable<Event>, Disposable {
  /** The token with which this subscriber resumes. Equal sources differ only in it. */
  readonly after: string | undefined;
  readonly open: (listener: SourceListener<Event>) => OpenSource<Event>;
  readonly #prepared: Disposable | undefined;

  /** @param prepared what makes `open` fast */
  constructor(
    after: string | null | undefined,
    open: (listener: SourceListener<Event>) => OpenSource<Event>,
    prepared?: Disposable,
  ) {
    this.after = after ?? undefined;
    this.open = open;
    this.#prepared = prepared;
  }

  [Symbol.dispose](): void {
    this.#prepared?.[Symbol.dispose]();
  }

  [Symbol.asyncIterator](): AsyncIterator<Event> {
    throw new Error('a source cannot be iterated: open it');
  }
}

/** A source that is opened for each subscriber, even if an equal subscription is open. */
export class PrivateSource<Event> extends Source<Event> {}

/** For sources of a state: the newest event replaces all before it. */
export const newestOnly = { since: <Event>(_missed: Event, newest: Event): Event => newest };

/** Has no events, and ends once the present work is done. */
export const failedSource = (error: Error): Source<never> =>
  new Source<never>(undefined, ({ ended }) => {
    queueMicrotask(() => ended(error));
    return { first: () => undefined, merging: { since: () => undefined }, [Symbol.dispose]() {} };
  });
