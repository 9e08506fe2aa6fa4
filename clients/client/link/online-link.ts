/**
 * The base of the client: one user's way to the server. It needs neither storage nor engine, so queries and mutations
 * can use it while the device is opening or its storage is unavailable.
 */
import type { Connection } from '../../connection/connection.ts';
import type { Store } from '../../connection/store.ts';
import type { User } from '../../connection/users.ts';
import { outboxPortOf } from '../../outbox/outbox-port.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { StorageState } from '../storage/transitions.ts';
import { Waiters } from './waiters.ts';

/** What a link tells and asks the device, once there is one. */
export interface LinkedDevice {
  /** @returns a test whether the server has all mutations that are queued now */
  queuedWrites(): () => boolean;
  /** Gets the causality token of each answer. */
  contacted(token: string | undefined): void;
}

export class OnlineLink {
  readonly connection: Connection;
  readonly user: User;
  /** Ends when the user leaves, or the client closes. */
  readonly signal: AbortSignal;
  device: LinkedDevice | undefined;
  /** With a list of addresses: moves the device to the site that has the query's documents. */
  beforeQuery: ((request: ClientRequest) => Promise<void>) | undefined;
  readonly #storage: Store<StorageState>;
  readonly #waiters: Waiters;
  readonly #unstored = new Set<Promise<unknown>>();
  /** The token of the last result of each watch that the server answers; undefined while it waits for a first one. */
  readonly watchTokens = new Map<object, string | undefined>();

  constructor(connection: Connection, user: User, storage: Store<StorageState>, signal: AbortSignal) {
    connection.isRoaming = true;
    this.connection = connection;
    this.user = user;
    this.signal = signal;
    this.#storage = storage;
    this.#waiters = new Waiters(signal);
    const subscriptions = [connection.status, storage].map((store) => store.subscribe(() => this.checkWaiters()));
    signal.addEventListener('abort', () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      this.checkWaiters();
    });
  }

  /** The causality token of the last committed write. Any replica that gets it answers with that write included. */
  get token(): string | undefined {
    return outboxPortOf(this.connection).outbox?.token;
  }

  /**
   * @returns a test whether an operation that is made now may be sent without overtaking a queued mutation. While the
   * storage hangs, the queue cannot move, so nothing waits for it.
   */
  earlierWrites(): () => boolean {
    const haveArrived = this.device?.queuedWrites() ?? (() => true);
    return () => this.#storage.get().kind === 'hanging' || haveArrived();
  }

  /** Notes the request of a mutation whose effect the device has shown, but that the storage did not take. */
  async sendsUnstored<Answer>(request: Promise<Answer>): Promise<Answer> {
    this.#unstored.add(request);
    try {
      return await request;
    } finally {
      this.#unstored.delete(request);
      this.checkWaiters();
    }
  }

  /**
   * @returns a test whether the server has all mutations whose effect the app has seen by now. An earlier answer of the
   * server would take such an effect off the screen for a moment.
   */
  shownWrites(): () => boolean {
    const hasQueued = this.earlierWrites();
    const unstored = [...this.#unstored];
    return () => hasQueued() && !unstored.some((request) => this.#unstored.has(request));
  }

  /** The condition is tested at each change of the status, the storage or the device. @see Waiters.until */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean> {
    return this.#waiters.until(holds, signal);
  }

  checkWaiters(): void {
    this.#waiters.check();
  }
}
