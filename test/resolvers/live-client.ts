/** A client of a live query or live aggregate: it has what the events say, and nothing else. */
import type { OpenSource, Source } from '../../resolvers/streams.ts';

interface Event {
  readonly initial: boolean;
  readonly token: string;
}

export interface Followed<Shown, LiveEvent extends Event> {
  /** Subscribes at some replica. */
  readonly open: (after: string | undefined) => Promise<Source<LiveEvent>>;
  readonly nothing: Shown;
  readonly apply: (shown: Shown, event: LiveEvent) => Shown;
  /** Compares with a fresh evaluation at that replica. @throws they differ */
  readonly check: (shown: Shown) => void;
}

export class LiveClient<Shown, LiveEvent extends Event> {
  #followed: Followed<Shown, LiveEvent>;
  #source: OpenSource<LiveEvent> | undefined;
  #shown: Shown;
  #token: string | undefined;
  /** Since the last check. */
  #events = 0;
  /** Of a client that does not read: its first unread event, the newest, and their number. */
  #unread: { readonly first: LiveEvent; readonly newest: LiveEvent; readonly count: number } | undefined;
  #isReading = true;

  constructor(followed: Followed<Shown, LiveEvent>) {
    this.#followed = followed;
    this.#shown = followed.nothing;
  }

  /**
   * Connects, perhaps to another replica than before, with the token of the last event.
   * @returns whether it got the whole result
   */
  async connect(followed: Followed<Shown, LiveEvent>): Promise<boolean> {
    this.#source?.[Symbol.dispose]();
    this.#followed = followed;
    this.#unread = undefined;
    this.#isReading = true;
    using source = await followed.open(this.#token);
    const next = (event: LiveEvent) => this.#next(event);
    const ended = (error: Error | undefined) => {
      throw error ?? new Error('a live query has ended');
    };
    this.#source = source.open({ next, ended });
    const first = this.#source.first(this.#token);
    if (first === undefined) throw new Error('the first event is missing');
    this.#take(first);
    this.#events = 0;
    this.check();
    return first.initial;
  }

  /** Begins to read events, or stops that. A client that did not read gets one event for all that it missed. */
  read(isReading: boolean): void {
    this.#isReading = isReading;
    if (!isReading || this.#unread === undefined) return;
    const { first, newest, count } = this.#unread;
    this.#unread = undefined;
    const event = this.#source?.merging?.since(first, newest, count);
    if (event !== undefined) this.#take(event);
    this.check();
  }

  /** Call it after each transaction. */
  check(): void {
    if (this.#events > 1) throw new Error('more than one event for a transaction');
    this.#events = 0;
    if (this.#isReading) this.#followed.check(this.#shown);
  }

  close(): void {
    this.#source?.[Symbol.dispose]();
  }

  #next(event: LiveEvent): void {
    this.#events += 1;
    if (this.#isReading) this.#take(event);
    else this.#unread = { first: this.#unread?.first ?? event, newest: event, count: (this.#unread?.count ?? 0) + 1 };
  }

  #take(event: LiveEvent): void {
    this.#shown = this.#followed.apply(event.initial ? this.#followed.nothing : this.#shown, event);
    this.#token = event.token;
  }
}
