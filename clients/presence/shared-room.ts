/** A connection's one subscription to a room, and its one value there, for all parts of a page that have joined. */

import { collectionDocuments } from '../connection/collection-documents.ts';
import type { Connection } from '../connection/connection.ts';
import { pause } from '../connection/pause.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { sleep } from '../connection/retry-after.ts';
import { statusOf } from '../connection/status.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { valueOfParts } from './parts.ts';
import type { Entry, Seat } from './seat.ts';

export interface Address {
  readonly collection: string;
  readonly id: string;
}

interface PresenceEvent {
  readonly presence: {
    readonly initial: boolean;
    readonly changed: readonly Entry[];
    readonly left: readonly string[];
  };
}

/**
 * Milliseconds between two values. The server sends 20 events a second, and takes 100 values a second from a WebSocket,
 * so the rooms of a connection share 50.
 */
const spacing = { least: 50, forEachRoom: 20 };

/** Refusals that say something about a value, and not about the room. */
const faultsOfValue: ReadonlySet<string> = new Set(['PAYLOAD_TOO_LARGE', 'BAD_USER_INPUT']);

const roomsByConnection = new WeakMap<Connection, Map<string, SharedRoom>>();

export class SharedRoom {
  readonly #connection: Connection;
  readonly #address: Address;
  readonly #rooms: ReadonlyMap<string, SharedRoom>;
  readonly #closed = new AbortController();
  /** Of the seats of one part, the last one that has a value counts. */
  readonly #seats = new Set<Seat>();
  #user: User | undefined;
  /** Undefined while there is no subscription. */
  #entries: Map<string, Entry> | undefined;
  /** The keys of this connection, the present one last. The server lists the others until it misses their sockets. */
  #keys: readonly string[] = [];
  /** The value that the server may have, as JSON. */
  #sent = 'null';
  /** Whether the server may have lost it. */
  #isStale = false;
  #isSending = false;
  /** Until the server has named the key, the own member would look like another. */
  #isJoining = false;
  /** Seats whose values were refused together. They are sent one by one, to find the one at fault. */
  #suspects: Seat[] = [];
  #readError: RequestError | undefined;
  #sendError: RequestError | undefined;
  /** Ends the pause before the next subscription. */
  #woken = new AbortController();

  static of(connection: Connection, { collection, id }: Address): SharedRoom {
    const rooms = roomsByConnection.get(connection) ?? new Map<string, SharedRoom>();
    roomsByConnection.set(connection, rooms);
    const name = JSON.stringify([collection, id]);
    const known = rooms.get(name);
    if (known !== undefined) return known;
    const room = new SharedRoom(connection, { collection, id }, rooms);
    rooms.set(name, room);
    room.#closed.signal.addEventListener('abort', () => rooms.delete(name));
    return room;
  }

  private constructor(connection: Connection, address: Address, rooms: ReadonlyMap<string, SharedRoom>) {
    this.#connection = connection;
    this.#address = address;
    this.#rooms = rooms;
    const { signal } = this.#closed;
    connection.onUser((user, former) => {
      this.#user = user;
      if (former === undefined) return;
      this.#readError = undefined;
      this.#keys = [];
      this.#forget();
      this.#woken.abort();
    }, signal);
    // The write that creates the document may just have been sent.
    const status = statusOf(connection);
    let { waiting } = status.get();
    const stop = status.subscribe(() => {
      if (status.get().waiting < waiting) this.#woken.abort();
      waiting = status.get().waiting;
    });
    signal.addEventListener('abort', stop);
    void this.#follow();
  }

  /** Must be called for a new seat, and whenever a seat has a new offer. */
  put(seat: Seat): void {
    this.#seats.delete(seat);
    this.#seats.add(seat);
    this.#show([seat]);
    void this.#send();
  }

  remove(seat: Seat): void {
    this.#seats.delete(seat);
    void this.#send();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closed;
    let attempt = 0;
    const next = ({ presence: { initial, changed, left } }: PresenceEvent) => {
      const entries = initial || this.#entries === undefined ? new Map<string, Entry>() : this.#entries;
      for (const key of left) entries.delete(key);
      for (const entry of changed) entries.set(entry.key, entry);
      this.#entries = entries;
      this.#readError = undefined;
      this.#isStale ||= initial;
      attempt = 0;
      this.#show();
      if (initial) void this.#send();
    };
    const waiting = (error: RequestError) => this.#fail(error);
    const options = { waiting, lost: () => this.#forget() };
    while (!signal.aborted) {
      this.#woken = new AbortController();
      try {
        await this.#connection.follow(collectionDocuments.presence, () => this.#address, next, signal, options);
      } catch (thrown) {
        const error = requestErrorOf(thrown);
        // The document may be among the writes that wait or were sent meanwhile, or on its way to this replica.
        const mayCome = attempt === 0 || this.#woken.signal.aborted || statusOf(this.#connection).get().waiting > 0;
        this.#fail(error.code === 'DOCUMENT_NOT_FOUND' && mayCome ? undefined : error);
      }
      await pause(attempt, signal, this.#woken.signal);
      attempt = this.#woken.signal.aborted && this.#readError === undefined ? 0 : attempt + 1;
    }
  }

  #fail(error: RequestError | undefined): void {
    if (error?.message !== this.#readError?.message) this.#readError = error;
    this.#forget();
  }

  #forget(): void {
    this.#entries = undefined;
    this.#sendError = undefined;
    this.#isJoining = false;
    this.#show();
  }

  #show(seats: Iterable<Seat> = this.#seats): void {
    const ghosts = this.#keys.slice(0, -1);
    const entries = [...(this.#entries?.values() ?? [])].filter(({ key }) => !ghosts.includes(key));
    for (const seat of [...seats]) {
      if (!this.#isJoining) seat.show(entries, this.#keys.at(-1));
      seat.error.set(this.#readError ?? seat.refusal ?? (seat.offer && this.#sendError));
    }
  }

  /** Sends the newest value until the server has it, and closes the room once it is left. */
  async #send(): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    for (let attempt = 0; ;) {
      // The wait also lets a component that React mounts twice keep its room.
      await this.#connection.user();
      const { value, offers } = this.#compose();
      const json = JSON.stringify(value);
      const isNeeded = json !== this.#sent || (this.#isStale && value !== null);
      if (!isNeeded) for (const [seat, offer] of offers) seat.accepted = offer;
      if (!isNeeded && [...this.#seats].some(({ offer, accepted }) => offer !== accepted)) continue;
      if (!isNeeded || (value !== null && this.#entries === undefined)) break;
      const spaced = sleep(performance.now() + Math.max(spacing.least, spacing.forEachRoom * this.#rooms.size));
      const error = await this.#set(value, json);
      if (error === undefined) for (const [seat, offer] of offers) seat.accepted = offer;
      const isHandled = error === undefined || (faultsOfValue.has(error.code) && this.#blame(offers, error));
      if (isHandled) this.#sendError = undefined;
      else if (error.message !== this.#sendError?.message && error.code !== 'DOCUMENT_NOT_FOUND') {
        this.#sendError = error;
      }
      this.#show();
      attempt = isHandled ? 0 : attempt + 1;
      await (isHandled ? spaced : Promise.all([spaced, pause(attempt)]));
    }
    this.#isSending = false;
    if (this.#seats.size === 0) this.#closed.abort();
  }

  /** @returns the value to send, and the new offers in it */
  #compose() {
    const suspect = this.#suspects.shift();
    const parts = new Map<string, unknown>();
    const offers = new Map<Seat, Seat['offer']>();
    for (const seat of this.#seats) {
      const offer = suspect === undefined || seat === suspect ? seat.offer : seat.accepted;
      if (offer !== seat.accepted) offers.set(seat, offer);
      if (offer === undefined) continue;
      if (isSomebody(this.#user)) offer.user ??= this.#user;
      // A value may contain its user's name, so a previous user's value is never sent.
      if (offer.user === undefined || offer.user === this.#user) parts.set(seat.part, JSON.parse(offer.json));
    }
    // In one order, so that an equal value is not sent again.
    return { value: valueOfParts(new Map([...parts].sort(([one], [other]) => (one < other ? -1 : 1)))), offers };
  }

  /** @returns the server's refusal */
  async #set(value: unknown, json: string): Promise<RequestError | undefined> {
    this.#isJoining = this.#isStale && value !== null;
    const wasStale = this.#isStale;
    this.#isStale = false;
    try {
      const variables = { ...this.#address, value };
      const answer = await this.#connection.send<{ setPresence: string }>(
        collectionDocuments.setPresence,
        variables,
        this.#closed.signal,
      );
      // Without an answer, the socket is gone with its value, and the next subscription sends it again.
      this.#sent = json;
      const key = answer?.setPresence;
      if (key !== undefined && key !== this.#keys.at(-1)) this.#keys = [...this.#keys.slice(-15), key];
      return undefined;
    } catch (thrown) {
      const error = requestErrorOf(thrown);
      this.#isStale ||= wasStale;
      // Who may not be in a room has left it.
      if (value === null && !error.isTemporary) this.#sent = json;
      return error;
    } finally {
      this.#isJoining = false;
    }
  }

  /** The seat at fault goes back to its former value. @returns false if no new value is to blame */
  #blame(offers: ReadonlyMap<Seat, Seat['offer']>, error: RequestError): boolean {
    const suspects = [...offers].filter(([, offer]) => offer !== undefined);
    const [first, second] = suspects.sort(([, one], [, other]) => (one?.json.length ?? 0) - (other?.json.length ?? 0));
    if (first === undefined) return false;
    const [seat, offer] = first;
    if (second !== undefined) this.#suspects = suspects.map(([suspect]) => suspect);
    else if (seat.offer === offer) [seat.offer, seat.refusal] = [seat.accepted, error];
    return true;
  }
}

const requestErrorOf = (error: unknown): RequestError =>
  error instanceof RequestError ? error : new RequestError(finalErrors('BAD_REQUEST', String(error)));
