/**
 * All subscriptions of this server, by what they ask for.
 *
 * Equal subscriptions share one source, and one execution and serialisation of each event, errors included. Those that
 * start at the same version share their first event.
 *
 * Their total is limited, and the share of each client, as each takes memory for as long as its reader stays.
 */
import type { GraphQLError } from 'graphql';
import { BadUserInputError, TooManySubscriptionsError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import type { Replica } from '../../replica/replica.ts';
import type { SubscriptionRoom } from '../../resolvers/context.ts';
import { ClientShares } from '../traffic/client-shares.ts';
import type { Connection } from './connection.ts';
import { JoinableTopics } from './joinable-topics.ts';
import type { Payload, SharedEvent } from './payload.ts';
import { type Relay, type Subscriber, Subscription } from './subscription.ts';
import { type Asked, Topic, type TopicHost } from './topic.ts';

export interface DeliveryObserver {
  /** @returns a function to call once the readers have the event; undefined if no write has caused it in this turn */
  event(operationName: string | undefined, readers: number): (() => void) | undefined;
}

export interface SubscriptionsOptions {
  /** The token of the present durable version. */
  readonly token: () => string;
  /** Undefined if it is always whole. */
  readonly replica?: Pick<Replica, 'isWhole' | 'waitFor'>;
  readonly publicError: (error: unknown) => GraphQLError;
  /** @param change 1 when a subscription starts, -1 when it ends */
  readonly changed: (change: 1 | -1) => void;
  readonly deliveries?: DeliveryObserver | undefined;
  readonly heap?: (SubscriptionRoom & { subscribed(change: 1 | -1): void }) | undefined;
  readonly maximum?: number;
  /** Without this scheduler, topics that show the same again are never merged. */
  readonly turns?: Pick<Turns, 'inNextTurn' | 'hasWaitingEvents'>;
}

/** A subscriber, and the connection that writes to it. */
export interface Reader {
  readonly connection: Connection;
  /** The id under which the connection writes its events. */
  readonly id: string;
  /** False if it left while its subscription was being opened. */
  isWaiting(): boolean;
  /** Makes its client connect again. It is called while a transaction is applied, so it may act only afterwards. */
  restart(): void;
  /** Called if the subscription must wait for its start. */
  queued?(admitted: Promise<void>): void;
  /** The open subscriptions of its connection. */
  others?(): readonly Subscription[];
  readonly relay?: Relay | undefined;
}

interface FirstEvent {
  readonly event: SharedEvent;
  /** Its size, once it is serialised. */
  bytes: number;
}

export class Subscriptions implements TopicHost {
  readonly #options: SubscriptionsOptions;
  readonly #topics = new Set<Topic>();
  readonly #byKey = new Map<string, Topic>();
  readonly #joinable = new JoinableTopics<Topic>();
  /** The topics that look for an equal topic to merge with in the next turn. */
  readonly #uniting = new Set<Topic>();
  /** First events at one version, by topic and the token with which their readers resume. */
  readonly #firsts = new Map<string, FirstEvent>();
  #firstsToken = '';
  #firstsBytes = 0;
  readonly #shares: ClientShares;
  #size = 0;
  #offered = 0;
  #held: Promise<void> | undefined;

  constructor(options: SubscriptionsOptions) {
    this.#options = options;
    this.#shares = new ClientShares(options.maximum ?? socketLimits.subscriptions);
  }

  /** The numbers of open subscriptions and of distinct topics. */
  get size(): { readonly subscriptions: number; readonly topics: number } {
    return { subscriptions: this.#size, topics: this.#topics.size };
  }

  /** The events so far, counted for each reader. */
  get offeredEvents(): number {
    return this.#offered;
  }

  get isOverloaded(): boolean {
    return this.#options.turns?.hasWaitingEvents ?? false;
  }

  topics(): readonly Topic[] {
    return [...this.#topics];
  }

  /** @param characters of the request @throws {TooManySubscriptionsError} @throws {BadUserInputError} */
  check(characters: number, { client }: Connection): void {
    const maximum = this.#options.maximum ?? socketLimits.subscriptions;
    if (this.#size >= maximum) throw new TooManySubscriptionsError(`this server has ${maximum} subscriptions open`);
    if (!this.#shares.hasRoom(client)) {
      throw new TooManySubscriptionsError(`you have ${maximum * rateLimits.clientShare} subscriptions open here`);
    }
    const refusal = this.#options.heap?.refusal;
    if (refusal !== undefined) throw refusal;
    if (characters > socketLimits.subscriptionCharacters) {
      const problem = `a subscription's query and variables may have at most ${socketLimits.subscriptionCharacters} characters`;
      throw new BadUserInputError('variables', problem);
    }
  }

  /** In one turn, sends the first event and starts to send all later ones, so that none is missed. */
  open(asked: Asked, reader: Reader, subscriber?: Subscriber): Subscription {
    const { key, audience, source } = asked;
    const topic =
      this.#byKey.get(key) ?? this.#admitting(audience, subscriber, source.after) ?? this.#openTopic(asked, subscriber);
    return this.#subscribe(topic, reader, subscriber, source.after);
  }

  /** Like `open`, without a source. @returns undefined unless an open topic shows the same to the subscriber */
  join(audience: string, reader: Reader, subscriber: Subscriber, after?: string): Subscription | undefined {
    const topic = this.#admitting(audience, subscriber, after);
    return topic && this.#subscribe(topic, reader, subscriber, undefined);
  }

  /** Whether a topic is open that `join` may find. */
  has(audience: string): boolean {
    return this.#joinable.count(audience) > 0;
  }

  publicError(error: unknown): GraphQLError {
    return this.#options.publicError(error);
  }

  token(): string {
    return this.#options.token();
  }

  held(): Promise<void> | undefined {
    const { replica } = this.#options;
    if (replica === undefined || replica.isWhole) return undefined;
    this.#held ??= this.#untilWhole(replica);
    return this.#held;
  }

  async #untilWhole(replica: Pick<Replica, 'isWhole' | 'waitFor'>): Promise<void> {
    // Each wait has an end, so that none outlives the last subscription.
    do await replica.waitFor(this.token(), operationLimits.tokenWaitMilliseconds).catch(() => undefined);
    while (!replica.isWhole && this.#size > 0);
    this.#held = undefined;
  }

  shareFirst(name: string, make: () => SharedEvent | undefined): SharedEvent | undefined {
    const token = this.token();
    if (token !== this.#firstsToken) this.#forgetFirsts();
    this.#firstsToken = token;
    const known = this.#firsts.get(name);
    if (known !== undefined) return known.event;
    const made = make();
    if (made !== undefined) this.#firsts.set(name, { event: made, bytes: 0 });
    return made;
  }

  firstRendered(name: string, payload: Payload): void {
    const first = this.#firsts.get(name);
    if (first === undefined) return;
    const bytes = payload.bytes + socketLimits.sharedFirstOverheadBytes;
    this.#firstsBytes += bytes - first.bytes;
    first.bytes = bytes;
    if (this.#firstsBytes > socketLimits.sharedFirstBytes) this.#forgetFirsts();
  }

  forgetFirst(name: string): void {
    this.#firstsBytes -= this.#firsts.get(name)?.bytes ?? 0;
    this.#firsts.delete(name);
  }

  offered({ operation }: Topic, event: SharedEvent, readers: number): void {
    this.#offered += readers;
    const delivered = this.#options.deliveries?.event(operation?.definition.name?.value, readers);
    if (delivered) event.whenRendered(delivered);
  }

  left({ connection }: Subscription): void {
    this.#changed(-1, connection.client);
  }

  opened(topic: Topic, subscriber: Subscriber | undefined): void {
    const { key, audience } = topic;
    this.#topics.add(topic);
    if (!this.#byKey.has(key)) this.#byKey.set(key, topic);
    if (audience && subscriber) this.#joinable.add(audience, topic, () => topic.signatureOf(subscriber));
  }

  mayUnite(topic: Topic): void {
    const { turns } = this.#options;
    if (turns === undefined || topic.audience === undefined || this.#joinable.count(topic.audience) < 2) return;
    if (this.#uniting.size === 0) turns.inNextTurn(() => this.#unite());
    this.#uniting.add(topic);
  }

  closed(topic: Topic): void {
    const { key, audience } = topic;
    this.#topics.delete(topic);
    if (this.#byKey.get(key) === topic) this.#byKey.delete(key);
    if (audience !== undefined) this.#joinable.delete(audience, topic);
  }

  #subscribe(topic: Topic, reader: Reader, subscriber: Subscriber | undefined, after: string | undefined) {
    const { connection, id, relay } = reader;
    const subscription = new Subscription(id, connection, topic, after);
    subscription.relay = relay;
    if (topic.audience !== undefined) subscription.subscriber = subscriber;
    this.#changed(1, connection.client);
    connection.joined();
    topic.join(subscription);
    return subscription;
  }

  #admitting(audience: string | undefined, subscriber: Subscriber | undefined, after?: string): Topic | undefined {
    if (audience === undefined || subscriber === undefined) return undefined;
    const topic = this.#candidates(audience, subscriber).find((one) => one.admits(subscriber, after));
    if (topic !== undefined) this.#joinable.prefer(audience, topic);
    return topic;
  }

  #candidates(audience: string, subscriber: Subscriber): readonly Topic[] {
    return this.#joinable.candidates(audience, (topic) => topic.signatureOf(subscriber));
  }

  #unite(): void {
    for (const topic of this.#uniting)
      topic.uniteWith((subscriber) => this.#candidates(topic.audience ?? '', subscriber));
    this.#uniting.clear();
  }

  #openTopic(asked: Asked, subscriber: Subscriber | undefined): Topic {
    const topic = new Topic(asked, this);
    if (!topic.hasEnded) this.opened(topic, subscriber);
    return topic;
  }

  #forgetFirsts(): void {
    this.#firsts.clear();
    this.#firstsBytes = 0;
  }

  #changed(change: 1 | -1, client: string | undefined): void {
    this.#size += change;
    this.#shares.change(client, change);
    this.#options.heap?.subscribed(change);
    this.#options.changed(change);
  }
}
