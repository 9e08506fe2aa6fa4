/**
 * The connection of one client, which writes the events of all its subscriptions.
 *
 * L32. Frames are written in the order of the log, while subscriptions start and end. An event whose execution is
 * asynchronous holds back those behind it.
 *
 * L33. A connection falls behind if its client does not read, or if the server cannot keep up with executing its
 * events. Its subscriptions then get no events, and none are queued. Later, all that missed events are brought to one
 * version, in consecutive frames with one token. Events that cannot be merged are queued up to a limit, above which
 * their subscription ends with an error that says where to resume.
 *
 * So the unread bytes are bounded. A connection is closed if its client reads nothing for too long, or if too much is
 * unsent when there is more to send.
 */
import type { GraphQLError } from 'graphql';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { SecretFinder } from '../operation/result.ts';
import type { Payload, SharedEvent } from './payload.ts';
import type { SubscriberConnection, Subscription } from './subscription.ts';

/** The transport to which frames are written. */
export interface Outlet {
  /** Bytes written and not yet taken. */
  readonly unsentBytes: number;
  /** Bytes taken since the beginning; changes with each byte. */
  readonly takenBytes: number;
  /** Grows while the client itself reports that it reads. */
  readonly reportedBytes?: number | undefined;
  /** Writes an event; does nothing after it was closed. */
  write(id: string, payload: Payload, compressUnless?: SecretFinder): void;
  /** Tells the client that a subscription ended on the server's side. @param error the reason */
  end(id: string, error: GraphQLError | undefined): void;
  /** Closes a connection whose client does not read. */
  closeUnread(): void;
}

export interface ConnectionOptions {
  readonly outlet: Outlet;
  readonly client?: string | undefined;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** The number of unsent bytes at which writing stops. */
  readonly unsentBytes?: number;
  /** How long the client may take nothing. */
  readonly unreadMilliseconds?: number;
}

type Waiting =
  | { readonly subscription: Subscription; readonly event: SharedEvent; isRelayed?: true }
  | { readonly subscription: Subscription; readonly ending: Subscription['ending'] };

export class Connection implements SubscriberConnection {
  /** Changes at most once, when the client has signed in, before its first subscription. */
  client: string | undefined;
  readonly #outlet: Outlet;
  readonly #elapsed: () => number;
  readonly #unsentBytes: number;
  readonly #unreadMilliseconds: number;
  /** Events that wait for room or behind an execution. Those before `#next` are done. Undefined if nothing waits. */
  #queue: Waiting[] | undefined;
  #next = 0;
  /** Subscriptions that missed events, in the order in which they fell behind; undefined if there are none. */
  #behind: Set<Subscription> | undefined;
  #awaitsExecution = false;
  /** The time since which the queue has not been empty. */
  #queuedSince = 0;
  #heldUntil: Promise<void> | undefined;
  /** The last progress of the client: the number of received bytes, and the time. */
  #stall: { readonly bytes: number; readonly since: number } | undefined;
  #subscriptions = 0;

  constructor({ outlet, client, elapsed, unsentBytes, unreadMilliseconds }: ConnectionOptions) {
    this.client = client;
    this.#outlet = outlet;
    this.#elapsed = elapsed;
    this.#unsentBytes = unsentBytes ?? socketLimits.connectionUnsentBytes;
    this.#unreadMilliseconds = unreadMilliseconds ?? socketLimits.unreadMilliseconds;
  }

  /** The number of open subscriptions. */
  get size(): number {
    return this.#subscriptions;
  }

  /** Whether events wait for room, or for their execution. */
  get hasWaiting(): boolean {
    return this.#queue !== undefined;
  }

  joined(): void {
    this.#subscriptions += 1;
  }

  left(subscription: Subscription): void {
    this.#subscriptions -= 1;
    this.#behind?.delete(subscription);
    if (this.#behind?.size === 0) this.#behind = undefined;
    // Its queued events are skipped later; without any subscription they are dropped at once.
    if (this.#subscriptions === 0) this.#clearQueue();
  }

  /** Sends a new subscription its first event, if its topic has one. */
  begin(subscription: Subscription): void {
    if (subscription.topic.isMerged && this.#mustFallBehind) this.#fallBehind(subscription, undefined);
    else this.#tellFirst(subscription);
  }

  offer(subscription: Subscription, event: SharedEvent): void {
    if (subscription.isOver) return;
    if (subscription.missed !== undefined) {
      this.#checkUnread();
      return;
    }
    if (this.#isClear && subscription.relay === undefined) {
      const payload = subscription.payloadOf(event);
      if (!(payload instanceof Promise)) {
        this.#outlet.write(subscription.id, payload, subscription.topic.compressUnless);
        return;
      }
    }
    if (!subscription.topic.isMerged) this.#queueOrFail(subscription, event);
    else if (this.#mustFallBehind) this.#fallBehind(subscription, event.isFirst ? undefined : event.event);
    else this.#push(subscription, event);
    // Write only queued events: other subscriptions may not have got this turn's event yet, so none is brought up to
    // date here.
    this.#writeQueued();
  }

  hold(subscription: Subscription, event: SharedEvent, until: Promise<void>): void {
    if (subscription.isOver) return;
    if (subscription.missed === undefined) this.#fallBehind(subscription, event.event);
    if (this.#heldUntil === until) return;
    this.#heldUntil = until;
    void until.then(() => {
      if (this.#heldUntil === until) this.#heldUntil = undefined;
      this.#pump();
    });
  }

  /**
   * Sends an event without changes to a subscription that is up to date. It then has the current token, and can resume
   * at a replica whose recent history is short.
   */
  renewToken(subscription: Subscription): void {
    if (subscription.isOver || this.#mustFallBehind) return;
    const event = subscription.topic.unchanged();
    if (event !== undefined) this.offer(subscription, event);
  }

  /** Sends the end of a subscription after all its events. */
  end(subscription: Subscription, ending: NonNullable<Subscription['ending']>): void {
    if (subscription.isOver) return;
    if (subscription.missed !== undefined) subscription.ending = ending;
    else if (this.#queue !== undefined) this.#queue.push({ subscription, ending });
    else this.#tellEnd(subscription, ending.error);
  }

  write({ id, topic }: Subscription, payload: Payload): void {
    this.#outlet.write(id, payload, topic.compressUnless);
  }

  finish(subscription: Subscription, error: GraphQLError | undefined): void {
    if (subscription.isOver) return;
    subscription.leave();
    this.#outlet.end(subscription.id, error);
  }

  /** Called when there is room to write again. */
  drained(): void {
    this.#stall = undefined;
    this.#pump();
  }

  /** Called at intervals, as there may be no events for a long time. */
  look(): void {
    if (this.#outlet.unsentBytes > 0) this.#checkStall();
    else this.#stall = undefined;
  }

  get #isClear(): boolean {
    return this.#queue === undefined && this.#behind === undefined && !this.#isFull;
  }

  get #isFull(): boolean {
    const isFull = this.#outlet.unsentBytes >= this.#unsentBytes;
    if (isFull) this.#checkUnread();
    return isFull;
  }

  /** Called when the connection is full and there is more to send. */
  #checkUnread(): void {
    if (this.#outlet.unsentBytes > socketLimits.socketUnsentBytes) this.#outlet.closeUnread();
    else this.#checkStall();
  }

  /** Called while bytes are unsent. */
  #checkStall(): void {
    const { takenBytes, reportedBytes, unsentBytes } = this.#outlet;
    const bytes = takenBytes + (reportedBytes ?? 0);
    const now = this.#elapsed();
    if (this.#stall?.bytes !== bytes) this.#stall = { bytes, since: now };
    const atOnce = Math.min(unsentBytes, socketLimits.takenAtOnceBytes);
    const allowed = this.#unreadMilliseconds + (atOnce * 1_000) / socketLimits.slowestBytesPerSecond;
    const forReport = reportedBytes === undefined ? 0 : socketLimits.reportMilliseconds;
    if (now - this.#stall.since > allowed + forReport) this.#outlet.closeUnread();
  }

  get #mustFallBehind(): boolean {
    const queued = (this.#queue?.length ?? 0) - this.#next;
    // A slow resolver or plugin on a calm server loses no event.
    const isOverloaded = this.#queue?.[this.#next]?.subscription.topic.isOverloaded ?? false;
    const isLate = isOverloaded && this.#elapsed() - this.#queuedSince >= socketLimits.queuedMilliseconds;
    return this.#behind !== undefined || queued >= socketLimits.queuedEvents || isLate || this.#isFull;
  }

  #fallBehind(subscription: Subscription, first: unknown): void {
    subscription.missed = { first, count: subscription.topic.count - (first === undefined ? 0 : 1) };
    this.#behind ??= new Set();
    this.#behind.add(subscription);
  }

  #queueOrFail(subscription: Subscription, event: SharedEvent): void {
    if (subscription.queued < socketLimits.unreadTransactions) this.#push(subscription, event);
    else {
      const error = subscription.topic.tooSlow(subscription.lastQueued);
      subscription.topic.stop(subscription);
      this.#wait({ subscription, ending: { error } });
    }
  }

  #push(subscription: Subscription, event: SharedEvent): void {
    subscription.queued += 1;
    subscription.lastQueued = event.isFirst ? undefined : event.event;
    this.#wait({ subscription, event });
  }

  #wait(waiting: Waiting): void {
    if (this.#queue === undefined) this.#queuedSince = this.#elapsed();
    this.#queue ??= [];
    this.#queue.push(waiting);
  }

  #pump(): void {
    do {
      if (!this.#writeQueued()) return;
    } while (this.#heldUntil === undefined && this.#catchUp());
  }

  /** @returns whether the queue is empty and there is room */
  #writeQueued(): boolean {
    for (let waiting = this.#queue?.[this.#next]; waiting !== undefined; waiting = this.#queue?.[this.#next]) {
      const { subscription } = waiting;
      if (subscription.isOver) this.#next += 1;
      else if ('ending' in waiting) {
        this.#next += 1;
        this.#tellEnd(subscription, waiting.ending?.error);
      } else {
        if (this.#awaitsExecution || this.#isFull) return false;
        const payload = subscription.payloadOf(waiting.event);
        if (payload instanceof Promise) {
          this.#await(payload);
          return false;
        }
        if (subscription.relay && !waiting.isRelayed) {
          waiting.isRelayed = true;
          this.#await(subscription.relay.offer(payload));
          return false;
        }
        this.#next += 1;
        subscription.queued -= 1;
        if (subscription.queued === 0) subscription.lastQueued = undefined;
        if (!waiting.isRelayed) this.write(subscription, payload);
      }
    }
    this.#clearQueue();
    return this.#behind === undefined || !this.#isFull;
  }

  #tellEnd(subscription: Subscription, error: GraphQLError | undefined): void {
    if (subscription.relay) subscription.relay.end(error);
    else this.finish(subscription, error);
  }

  #await(payload: Promise<unknown>): void {
    this.#awaitsExecution = true;
    payload.then(() => {
      this.#awaitsExecution = false;
      this.#pump();
    });
  }

  #clearQueue(): void {
    this.#queue = undefined;
    this.#next = 0;
  }

  /** Queues one merged event for each subscription that is behind. @returns whether the queue has events now */
  #catchUp(): boolean {
    const behind = [...(this.#behind ?? [])];
    this.#behind = undefined;
    for (const subscription of behind) {
      const { missed, ending } = subscription;
      subscription.missed = undefined;
      if (missed === undefined) continue;
      const event = missed.first === undefined ? this.#firstOf(subscription) : subscription.since(missed);
      if (event !== undefined) this.#push(subscription, event);
      if (ending !== undefined) this.#wait({ subscription, ending });
    }
    return this.#queue !== undefined;
  }

  #tellFirst(subscription: Subscription): void {
    const event = this.#firstOf(subscription);
    if (event !== undefined) this.offer(subscription, event);
  }

  #firstOf(subscription: Subscription): SharedEvent | undefined {
    const event = subscription.topic.first(subscription.after);
    subscription.after = undefined;
    return event;
  }
}
