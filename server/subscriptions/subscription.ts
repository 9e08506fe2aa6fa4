/**
 * One subscriber's side of a subscription. graphql-ws owns the life cycle and only calls `return`; the connection
 * writes the events.
 * Leaving releases everything at once and exactly once, however the subscription ends.
 */
import type { GraphQLError } from 'graphql';
import type { Member } from '../../access/live/members.ts';
import type { Principal } from '../../access/principal.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { SecretFinder } from '../operation/result.ts';
import type { Payload, SharedEvent } from './payload.ts';

/** Writes the events of all subscriptions of one client. */
export interface SubscriberConnection {
  /** The client to which its subscriptions are counted: its name from `clientOf`. */
  readonly client: string | undefined;
  joined(): void;
  left(subscription: Subscription): void;
  /** Sends a new subscription its first event, if its topic has one. */
  begin(subscription: Subscription): void;
  offer(subscription: Subscription, event: SharedEvent): void;
  /** In the place of `offer`: merges this event and those after it, until `until` settles. */
  hold(subscription: Subscription, event: SharedEvent, until: Promise<void>): void;
  /** Sends the end of a subscription after all its events. */
  end(subscription: Subscription, ending: NonNullable<Subscription['ending']>): void;
  /** For a relay: writes an event at once. */
  write(subscription: Subscription, payload: Payload): void;
  /** For a relay: ends a subscription at once, unless it is over. */
  finish(subscription: Subscription, error: GraphQLError | undefined): void;
}

/** Takes the events of a subscription before its client, and has the connection write what it makes of them. */
export interface Relay {
  /** Resolves once it can take the next event. Never rejects. */
  offer(payload: Payload): Promise<void>;
  end(error: GraphQLError | undefined): void;
  left(): void;
}

/** Executes the events of all equal subscriptions. */
export interface SubscribedTopic {
  readonly key: string;
  /** Whether several events can be merged into one. */
  readonly isMerged: boolean;
  /** Undefined if its events must not be compressed. */
  readonly compressUnless?: SecretFinder | undefined;
  /** Whether the server has a backlog of events to execute. */
  readonly isOverloaded: boolean;
  /** The number of events so far. */
  readonly count: number;
  leave(subscription: Subscription): void;
  /** Sends the subscription nothing more, although it has not left yet. */
  stop(subscription: Subscription): void;
  first(after: string | undefined): SharedEvent | undefined;
  /** The event as this subscription gets it. Meaningless if that moves the subscription to another topic. */
  payloadFor(subscription: Subscription, event: SharedEvent): Payload | Promise<Payload>;
  /** An event without changes, with the present token; undefined if its subscribers could not resume from that. */
  unchanged(): SharedEvent | undefined;
  /** Merges all events from `missed` on into one. @param before the number of events before it */
  since(missed: unknown, before: number): SharedEvent | undefined;
  /**
   * The error for a subscription with too many unread events that cannot be merged.
   * @param last the last event that its reader got
   */
  tooSlow(last: unknown): GraphQLError;
}

/** What lets a subscription share a topic with users who have other rights, and continue on its own topic later. */
export interface Subscriber {
  /** That of a topic with its own rights. */
  readonly key: string;
  readonly principal: Principal;
  readonly member: Member;
}

/** The events missed by a subscriber that fell behind. */
export interface Missed {
  /** The first missed event; undefined if the subscriber has not got any event yet. */
  readonly first: unknown;
  /** The number of events of its topic before that one. */
  readonly count: number;
}

export class Subscription implements AsyncIterable<never> {
  /** The id under which its connection writes. */
  readonly id: string;
  readonly connection: SubscriberConnection;
  topic: SubscribedTopic;
  /** Undefined if its topic serves no other rights. */
  subscriber: Subscriber | undefined;
  /** The token with which it resumes, until its first event. */
  after: string | undefined;
  missed: Missed | undefined;
  /** Set if its source ended while it was behind: the reader learns this after the events that it missed. */
  ending: { readonly error: GraphQLError | undefined } | undefined;
  /** The number of its events in the connection's queue, and the last of them. */
  queued = 0;
  lastQueued: unknown;
  isOver = false;
  /** Set on a server with plugins. */
  relay: Relay | undefined;
  /** Is disposed when it leaves. */
  held: Disposable | undefined;

  constructor(id: string, connection: SubscriberConnection, topic: SubscribedTopic, after: string | undefined) {
    this.id = id;
    this.connection = connection;
    this.topic = topic;
    this.after = after;
  }

  /** L33. Whether it has fallen behind, or events that cannot be merged pile up for it. */
  get isStalled(): boolean {
    return this.missed !== undefined || this.queued >= socketLimits.queuedEvents;
  }

  /** Whether its connection has written all of its events. */
  get isUpToDate(): boolean {
    return this.missed === undefined && this.queued === 0;
  }

  payloadOf(event: SharedEvent): Payload | Promise<Payload> {
    const { topic } = this;
    const payload = topic.payloadFor(this, event);
    return this.topic === topic ? payload : this.payloadOf(event);
  }

  /** One event in the place of those that it has missed. */
  since(missed: Missed): SharedEvent | undefined {
    const { topic } = this;
    const event = topic.since(missed.first, missed.count);
    return this.topic === topic ? event : this.since(missed);
  }

  [Symbol.asyncIterator](): AsyncIterator<never> {
    throw new Error('a subscription cannot be iterated: its connection writes the events');
  }

  /** Called when the reader leaves, or knows that the subscription ended. Idempotent. */
  leave(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#release();
  }

  /** Like `leave`, while a transaction is being applied: it gets no further event, and its source closes afterwards. */
  abandon(): void {
    if (this.isOver) return;
    this.isOver = true;
    queueMicrotask(() => this.#release());
  }

  #release(): void {
    this.held?.[Symbol.dispose]();
    this.connection.left(this);
    this.topic.leave(this);
    this.subscriber?.member[Symbol.dispose]();
    this.relay?.left();
  }

  return(): Promise<void> {
    this.leave();
    return Promise.resolve();
  }
}
