/**
 * A topic: the shared side of equal subscriptions, with one source, and one execution and serialisation of each event.
 * L31. A new subscriber gets a first event of its own, and all later events from the same turn on. So it misses nothing
 * in between.
 */

import type { GraphQLError } from 'graphql';
import { isWatched } from '../../resolvers/live-selection.ts';
import type { OpenSource, Source } from '../../resolvers/streams.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { SecretFinder } from '../operation/result.ts';
import { type Payload, type Render, SharedEvent } from './payload.ts';
import { takesToken } from './sharing-key.ts';
import type { SubscribedTopic, Subscription } from './subscription.ts';

/** The services that all topics share. */
export interface TopicHost {
  publicError(error: unknown): GraphQLError;
  /** The first event for subscribers with a token, created once for all who join with it at the same version. */
  shareFirst(name: string, make: () => SharedEvent | undefined): SharedEvent | undefined;
  /** Called once a first event is serialised. */
  firstRendered(name: string, payload: Payload): void;
  forgetFirst(name: string): void;
  /** Called for each event but the first ones, once it has been offered to its readers. */
  offered(topic: Topic, event: SharedEvent, readers: number): void;
  /** Called for each subscription that left. */
  left(subscription: Subscription): void;
  /** Called when the topic has no readers any more, or has ended. */
  closed(topic: Topic): void;
  /** S18. Undefined while the replica shows whole transactions; otherwise settles once it does. */
  held(): Promise<void> | undefined;
  /** The token of the present durable version. */
  token(): string;
}

/** The common request of a topic's subscriptions. */
export interface Asked {
  readonly key: string;
  /** For the admin's list of open subscriptions. */
  readonly operation?: Operation | undefined;
  readonly source: Source<unknown>;
  readonly compressUnless?: SecretFinder | undefined;
  /** Whether the readers may ask how many events were merged. */
  readonly showsMerged?: boolean;
  /** Never fails. */
  execute(event: unknown): ReturnType<Render>;
}

/** Several missed events merged into one, for all who missed the same. */
interface CaughtUp {
  /** The number of the topic's events at that time. */
  readonly count: number;
  readonly token: string;
  readonly shared: SharedEvent | undefined;
}

/** How many topics were opened. */
let topics = 0;

export class Topic implements SubscribedTopic {
  readonly key: string;
  readonly operation: Operation | undefined;
  readonly compressUnless: SecretFinder | undefined;
  readonly #number = topics++;
  readonly #host: TopicHost;
  readonly #execute: Asked['execute'];
  readonly #source: OpenSource<unknown>;
  readonly #members = new Set<Subscription>();
  /** Subscriptions that are still being brought up to date. */
  #joining: Map<Subscription, Disposable> | undefined;
  #caughtUp: WeakMap<object, CaughtUp> | undefined;
  #newest: unknown;
  #ending: Subscription['ending'];
  #isClosed = false;
  #isFrozen = false;
  /** False while such an execution runs, so that they cannot pile up. */
  #executesUnread: boolean;
  /** The number of events so far. */
  count = 0;

  constructor({ key, operation, source, execute, compressUnless, showsMerged = false }: Asked, host: TopicHost) {
    this.#executesUnread = showsMerged;
    this.compressUnless = compressUnless;
    this.key = key;
    this.operation = operation;
    this.#host = host;
    this.#execute = execute;
    this.#source = source.open({
      next: (event) => this.#next(event),
      ended: (error) => this.#ended(error),
    });
  }

  /** Whether several events can be merged into one. */
  get isMerged(): boolean {
    return this.#source.merging !== undefined;
  }

  get hasEnded(): boolean {
    return this.#ending !== undefined;
  }

  get readers(): number {
    return this.#members.size + (this.#joining?.size ?? 0);
  }

  get stalledReaders(): number {
    let stalled = 0;
    for (const { isStalled } of this.#members) if (isStalled) stalled += 1;
    return stalled;
  }

  join(subscription: Subscription): void {
    const { after, connection } = subscription;
    const { catchUp } = this.#source;
    if (after !== undefined && catchUp !== undefined) {
      this.#catchUp(subscription, (reader) => catchUp(after, reader));
      return;
    }
    this.#members.add(subscription);
    connection.begin(subscription);
    if (this.#ending !== undefined) connection.end(subscription, this.#ending);
  }

  leave(subscription: Subscription): void {
    this.stop(subscription);
    this.#host.left(subscription);
    if (this.readers === 0) this.#close();
  }

  /** Sends the subscription nothing more, although it has not left yet. */
  stop(subscription: Subscription): void {
    this.#members.delete(subscription);
    this.#joining?.get(subscription)?.[Symbol.dispose]();
    this.#joining?.delete(subscription);
  }

  /** A42. The topic makes no more events and takes no more readers. Its readers wait until they are dismissed. */
  freeze(): void {
    this.#isFrozen = true;
    this.#host.closed(this);
  }

  first(after: string | undefined): SharedEvent | undefined {
    if (this.#isFrozen) return undefined;
    // L64. A source learns what to watch by executing its first event, so an earlier source's execution is of no use.
    const name = `${this.#number} ${this.count} ${after ?? ''}`;
    // Keep it beyond this turn only if there are other subscribers, who may resume with the same token.
    if (this.#members.size <= 1) queueMicrotask(() => this.#members.size <= 1 && this.#host.forgetFirst(name));
    return this.#host.shareFirst(name, () => {
      const event = this.#source.first(after);
      if (event === undefined) return undefined;
      return new SharedEvent(
        undefined,
        () => this.#execute(event),
        (payload) => this.#host.firstRendered(name, payload),
      );
    });
  }

  unchanged(): SharedEvent | undefined {
    if (this.hasEnded || this.#isFrozen || this.operation === undefined || !takesToken(this.operation))
      return undefined;
    const event = this.#source.unchanged?.();
    return event === undefined ? undefined : this.#shared(event);
  }

  /** Merges all events from `missed` on into one. @param before the number of events before it */
  since(missed: unknown, before: number): SharedEvent | undefined {
    const { merging } = this.#source;
    if (this.#isFrozen || merging === undefined || typeof missed !== 'object' || missed === null) return undefined;
    const { count } = this;
    const token = this.#host.token();
    this.#caughtUp ??= new WeakMap();
    const known = this.#caughtUp.get(missed);
    if (known?.count === count && known.token === token) return known.shared;
    const event = merging.since(missed, this.#newest, count - before);
    const shared = event === undefined ? undefined : this.#shared(event);
    this.#caughtUp.set(missed, { count, token, shared });
    return shared;
  }

  /**
   * The error for a subscription with too many unread events that cannot be merged.
   * @param last the last event that its reader got
   */
  tooSlow(last: unknown): GraphQLError {
    return this.#host.publicError(this.#source.tooSlow?.(last));
  }

  #next(event: unknown): void {
    if (this.#isFrozen) return;
    this.count += 1;
    this.#newest = event;
    const { size } = this.#members;
    const shared = this.#shared(event);
    const held = this.isMerged ? this.#host.held() : undefined;
    if (held) for (const subscription of this.#members) subscription.connection.hold(subscription, shared, held);
    else for (const subscription of this.#members) subscription.connection.offer(subscription, shared);
    this.#host.offered(this, shared, size);
    if (this.#executesUnread && !held && isWatched(event)) this.#executeUnread(shared);
  }

  /** L64. Only an execution finds what to watch. Without it, a slow reader's `merged` would depend on other readers. */
  #executeUnread({ payload }: SharedEvent): void {
    if (!(payload instanceof Promise)) return;
    this.#executesUnread = false;
    void payload.then(() => {
      this.#executesUnread = true;
    });
  }

  #ended(error: Error | undefined): void {
    this.#ending = { error: error && this.#host.publicError(error) };
    for (const subscription of [...this.#members]) subscription.connection.end(subscription, this.#ending);
    this.#host.closed(this);
  }

  #catchUp(
    subscription: Subscription,
    begin: (reader: Parameters<NonNullable<OpenSource<unknown>['catchUp']>>[1]) => Disposable,
  ) {
    const { connection } = subscription;
    const reading = begin({
      next: (event) => {
        if (!this.#isFrozen) connection.offer(subscription, this.#shared(event));
      },
      joined: () => {
        this.stop(subscription);
        if (!subscription.isOver) this.#members.add(subscription);
      },
      ended: (error) => connection.end(subscription, { error: this.#host.publicError(error) }),
    });
    // A reader that has missed nothing has joined already, and would get each event twice.
    if (this.#members.has(subscription)) return reading[Symbol.dispose]();
    this.#joining ??= new Map();
    this.#joining.set(subscription, reading);
  }

  #shared(event: unknown): SharedEvent {
    return new SharedEvent(event, () => this.#execute(event));
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#source[Symbol.dispose]();
    this.#host.closed(this);
  }
}
