/**
 * A topic is the shared side of equal subscriptions: one source, and one execution and serialization of each event.
 *
 * A new subscriber gets a first event of its own, and all later events from the same turn on, so it misses nothing in
 * between. Subscribers may have different rights. They move to another topic once they see something else, and back
 * when they see the same again (A8).
 */

import type { GraphQLError } from 'graphql';
import type { Member } from '../../access/live/members.ts';
import type { Principal } from '../../access/principal.ts';
import { asError } from '../../common/as-error.ts';
import { invariant } from '../../common/invariant.ts';
import { chained } from '../../replica/environment/turns.ts';
import { isWatched } from '../../resolvers/live-selection.ts';
import { failedSource, type OpenSource, type Source } from '../../resolvers/streams.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { SecretFinder } from '../operation/result.ts';
import { type Execute, Payload, SharedEvent, TokenPayload } from './payload.ts';
import { takesToken } from './sharing-key.ts';
import type { SubscribedTopic, Subscriber, Subscription } from './subscription.ts';

/** The services that all topics share. */
export interface TopicHost {
  readonly isOverloaded: boolean;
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
  /** Called for a topic of members who have left another. */
  opened(topic: Topic, first: Subscriber): void;
  /** Called after an execution that others could share. */
  mayUnite(topic: Topic): void;
  /** Called when the topic has no readers any more, or has ended. */
  closed(topic: Topic): void;
  /** Undefined unless a spoke is installing a large refresh in parts. The promise settles once that is done. */
  held(): Promise<void> | undefined;
  /** The token of the present durable version. */
  token(): string;
}

export interface TopicExecutor {
  /** Never fails. */
  execute(event: unknown): ReturnType<Execute>;
  /** The same with other rights. Needed for a topic with an `audience`. */
  as?(principal: Principal): TopicExecutor;
}

/** The common request of a topic's subscriptions. */
export interface Asked {
  readonly key: string;
  /** For the admin's list of open subscriptions. */
  readonly operation?: Operation | undefined;
  readonly source: Pick<Source<unknown>, 'after' | 'open'>;
  /** Equal for subscriptions that may be one topic despite their rights. */
  readonly audience?: string | undefined;
  readonly compressUnless?: SecretFinder | undefined;
  /** Whether the readers may ask how many events were merged. */
  readonly showsMerged?: boolean;
  readonly executor: TopicExecutor;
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
  /** Undefined if the topic serves only its own rights. */
  readonly audience: string | undefined;
  readonly #number = topics++;
  readonly #showsMerged: boolean;
  readonly #host: TopicHost;
  readonly #executor: TopicExecutor;
  readonly #source: OpenSource<unknown>;
  readonly #members = new Set<Subscription>();
  /** Subscriptions that are still being brought up to date. */
  #joining: Map<Subscription, Disposable> | undefined;
  /** The subscriptions with other rights. */
  #guests: Map<Member, Subscription> | undefined;
  /** By the events of the topics that the readers have left. */
  #inherited: WeakMap<SharedEvent, SharedEvent> | undefined;
  /** Whether the last execution was for this topic's rights alone. */
  #isPersonal = false;
  #caughtUp: WeakMap<object, CaughtUp> | undefined;
  #newest: unknown;
  #ending: Subscription['ending'];
  #isClosed = false;
  #isFrozen = false;
  /** False while such an execution runs, so that they cannot pile up. */
  #executesUnread: boolean;
  /** The number of events so far. */
  count = 0;

  constructor(asked: Asked, host: TopicHost) {
    const { key, operation, source, executor, compressUnless, showsMerged = false } = asked;
    this.#showsMerged = showsMerged;
    this.#executesUnread = showsMerged;
    this.compressUnless = compressUnless;
    this.key = key;
    this.operation = operation;
    this.#host = host;
    this.#executor = executor;
    this.#source = source.open({
      next: (event) => this.#next(event),
      ended: (error) => this.#ended(error),
      parted: (...parting) => this.#parted(...parting),
    });
    this.audience = this.#source.membership && asked.audience;
  }

  /** Whether several events can be merged into one. */
  get isMerged(): boolean {
    return this.#source.merging !== undefined;
  }

  get isOverloaded(): boolean {
    return this.#host.isOverloaded;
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

  signatureOf({ member }: Subscriber): string {
    return this.#source.membership?.signatureOf(member) ?? '';
  }

  /**
   * Whether a subscriber with other rights sees the same as this topic. If so, its subscription must join in this turn.
   * @param after the token from which it resumes
   */
  admits({ member }: Subscriber, after?: string): boolean {
    const { membership } = this.#source;
    if (membership === undefined || this.#isPersonal || (after !== undefined && membership.resumes)) return false;
    return membership.admit(member);
  }

  join(subscription: Subscription): void {
    const { after, connection } = subscription;
    const { catchUp } = this.#source;
    if (after !== undefined && catchUp !== undefined) {
      this.#catchUp(subscription, (reader) => catchUp(after, reader));
      return;
    }
    this.#take(subscription);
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
    if (subscription.subscriber) this.#guests?.delete(subscription.subscriber.member);
    this.#joining?.get(subscription)?.[Symbol.dispose]();
    this.#joining?.delete(subscription);
  }

  /**
   * Stops the topic's events, because its rights are outdated. It takes no more subscribers, and its own wait until
   * they are disconnected.
   */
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
      return new SharedEvent(this, event, (payload) => this.#host.firstRendered(name, payload));
    });
  }

  execute(event: unknown): ReturnType<Execute> {
    const result = this.#executor.execute(event);
    if (this.audience === undefined) return result;
    return chained(result, (shown) => {
      this.#isPersonal = !(shown instanceof TokenPayload);
      if (!this.#isPersonal) this.#host.mayUnite(this);
      return shown;
    });
  }

  payloadFor(subscription: Subscription, event: SharedEvent): Payload | Promise<Payload> {
    const { subscriber } = subscription;
    const isGuest = subscriber !== undefined && subscriber.key !== this.key;
    // A source that has ended no longer knows who sees the same.
    if (isGuest && this.#ending?.error) return new Payload({ errors: [this.#ending.error] });
    const { payload } = event.author === this ? event : this.#inherit(event);
    if (!isGuest || subscription.topic !== this || payload instanceof Promise) return payload;
    if (payload instanceof TokenPayload) return payload.for(subscriber.member.rights);
    this.#source.membership?.release(subscriber.member);
    invariant(subscription.topic !== this, 'a personal result reaches no other reader');
    return payload;
  }

  /** Moves subscribers to the first of these topics that shows the same, and has at least as many of them. */
  uniteWith(others: (subscriber: Subscriber) => readonly Topic[]): void {
    const { membership } = this.#source;
    const [first] = this.#members;
    if (membership === undefined || first?.subscriber === undefined || this.#isPersonal) return;
    if (this.#isFrozen || this.hasEnded || !first.isUpToDate) return;
    for (const other of others(first.subscriber)) {
      const theirs = other.#source.membership;
      if (other === this || other.readers < this.readers || !theirs || !membership.isLike(theirs)) continue;
      for (const subscription of this.#members) {
        const { subscriber, isUpToDate } = subscription;
        if (!isUpToDate) continue;
        if (subscriber === undefined || !other.admits(subscriber)) break;
        this.#handOver(subscription, other);
      }
      if (this.readers === 0) break;
    }
    if (this.readers === 0) this.#close();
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
    // The execution may move readers to another topic, and they need this event all the same.
    const readers = [...this.#members];
    const shared = this.#shared(event);
    const held = this.isMerged ? this.#host.held() : undefined;
    if (held) for (const subscription of readers) subscription.connection.hold(subscription, shared, held);
    else for (const subscription of readers) subscription.connection.offer(subscription, shared);
    this.#host.offered(this, shared, readers.length);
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
    return new SharedEvent(this, event);
  }

  #take(subscription: Subscription): void {
    const { subscriber } = subscription;
    subscription.topic = this;
    this.#members.add(subscription);
    if (subscriber === undefined || subscriber.key === this.key) return;
    this.#guests ??= new Map();
    this.#guests.set(subscriber.member, subscription);
  }

  #handOver(subscription: Subscription, other: Topic): void {
    this.stop(subscription);
    other.#take(subscription);
  }

  #parted(members: readonly Member[], open: Source<unknown>['open'], unread: unknown): void {
    const leaving = members.flatMap((member) => this.#guests?.get(member) ?? []);
    const host = leaving[0]?.subscriber;
    invariant(host?.member === members[0] && host !== undefined, 'each member has a subscription');
    const topic = this.#topicFor(host, open);
    topic.count = this.count;
    topic.#newest = this.#newest;
    topic.#isPersonal = this.#isPersonal;
    for (const subscription of leaving) this.#handOver(subscription, topic);
    if (this.#isFrozen) topic.freeze();
    else this.#host.opened(topic, host);
    if (unread !== undefined && this.#showsMerged)
      queueMicrotask(() => topic.#isClosed || topic.#executeUnread(topic.#inherit(this.#shared(unread))));
    if (this.readers === 0) this.#close();
  }

  /** Never throws: if the source cannot be opened, the topic shows nothing, and ends after this turn's events. */
  #topicFor({ key, principal }: Subscriber, open: Source<unknown>['open']): Topic {
    const { operation, audience, compressUnless } = this;
    const asked = { key, operation, audience, compressUnless, showsMerged: this.#showsMerged };
    try {
      return new Topic(
        { ...asked, source: { after: undefined, open }, executor: this.#executorFor(principal) },
        this.#host,
      );
    } catch (error) {
      const executor = { execute: () => ({ errors: [this.#host.publicError(error)] }) };
      return new Topic({ ...asked, source: failedSource(asError(error)), executor }, this.#host);
    }
  }

  #executorFor(principal: Principal): TopicExecutor {
    const executor = this.#executor.as?.(principal);
    invariant(executor !== undefined, 'a topic with an audience can be executed with other rights');
    return executor;
  }

  #inherit(shared: SharedEvent): SharedEvent {
    this.#inherited ??= new WeakMap();
    const known = this.#inherited.get(shared);
    if (known !== undefined) return known;
    const own = this.#shared(this.#source.membership?.inherit(shared.event) ?? shared.event);
    this.#inherited.set(shared, own);
    return own;
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#source[Symbol.dispose]();
    this.#host.closed(this);
  }
}
