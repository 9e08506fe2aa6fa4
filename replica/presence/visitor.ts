/**
 * A visitor: one connection, as a member of rooms. It has one value in each of its rooms, which is removed when the
 * connection ends. The server makes its key from random bytes, and takes its subject from its token, so no client can
 * pose as another.
 */
import { PresenceFullError, RateLimitedError } from '../../common/errors.ts';
import { presenceLimits } from '../../common/limits/presence.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import type { Rooms } from './rooms.ts';

/** Counts the members that each client has at this replica. */
export interface MemberShares {
  hasRoom(client: string | undefined): boolean;
  change(client: string | undefined, amount: number): void;
}

export interface VisitorOptions {
  readonly rooms: Rooms;
  readonly shares: MemberShares;
  readonly key: string;
  readonly subject: string | undefined;
  /** Its name for limits; undefined for a client without limits. */
  readonly client: string | undefined;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/**
 * Checks that a visitor may be in a room, and goes on checking until it is disposed of.
 * @param lost is called in a later turn, if it may no longer
 */
export type Admit = (lost: () => void) => Disposable;

export class Visitor implements Disposable {
  readonly key: string;
  readonly #options: VisitorOptions;
  readonly #admissionsByRoom = new Map<string, Disposable>();
  #secondEndsAt = Number.NEGATIVE_INFINITY;
  #setsInSecond = 0;
  #hasGone = false;
  #lastRoom: string | undefined;

  constructor(options: VisitorOptions) {
    this.key = options.key;
    this.#options = options;
  }

  /** Whether the room of its last move is crowded, and it is still there. */
  get isInCrowd(): boolean {
    return this.#lastRoom !== undefined && this.#options.rooms.all.get(this.#lastRoom)?.isCrowded === true;
  }

  /** @throws {RateLimitedError} @throws {PresenceFullError} @throws what `admit` throws */
  set(room: string, json: string, admit: Admit): void {
    if (this.#hasGone) return;
    this.#count();
    if (!this.#admissionsByRoom.has(room)) this.#join(room, admit);
    const { rooms, key, subject } = this.#options;
    rooms.setOwn(room, key, { key, subject, json, origin: undefined });
    this.#lastRoom = room;
  }

  /** Is never refused. */
  leave(room: string): void {
    const admission = this.#admissionsByRoom.get(room);
    if (admission === undefined) return;
    const { rooms, shares, key, client } = this.#options;
    admission[Symbol.dispose]();
    this.#admissionsByRoom.delete(room);
    if (room === this.#lastRoom) this.#lastRoom = undefined;
    shares.change(client, -1);
    rooms.setOwn(room, key, undefined);
  }

  [Symbol.dispose](): void {
    this.#hasGone = true;
    for (const room of this.#admissionsByRoom.keys()) this.leave(room);
  }

  #count(): void {
    const now = this.#options.elapsed();
    if (now >= this.#secondEndsAt) {
      this.#secondEndsAt = now + 1_000;
      this.#setsInSecond = 0;
    }
    this.#setsInSecond += 1;
    if (this.#setsInSecond <= presenceLimits.presenceSetsPerSecond) return;
    throw new RateLimitedError(
      `a connection may set its presence ${presenceLimits.presenceSetsPerSecond} times a second`,
      1,
    );
  }

  #join(room: string, admit: Admit): void {
    // First, as only those who may see a room may learn that it is full.
    const admission = admit(() => this.leave(room));
    const problem = this.#whyFull(room);
    if (problem !== undefined) {
      admission[Symbol.dispose]();
      throw new PresenceFullError(problem);
    }
    this.#admissionsByRoom.set(room, admission);
    this.#options.shares.change(this.#options.client, 1);
  }

  #whyFull(room: string): string | undefined {
    const { rooms, shares, subject, client } = this.#options;
    const { presenceRoomsPerSocket, presenceRoomMembers, presenceMembers } = presenceLimits;
    const { clientShare } = rateLimits;
    if (this.#admissionsByRoom.size >= presenceRoomsPerSocket)
      return `a connection may be in ${presenceRoomsPerSocket} rooms: leave one, with the value null`;
    if (!shares.hasRoom(client))
      return `you are a member ${presenceMembers * clientShare} times at this server: leave some rooms`;
    if (rooms.counts.own >= presenceMembers)
      return `this server has ${presenceMembers} members of rooms: try again later, or at another replica`;
    const members = [...(rooms.all.get(room)?.members.values() ?? [])];
    if (members.length >= presenceRoomMembers)
      return `the room has ${presenceRoomMembers} members: you can read it, and join when somebody has left`;
    const own = subject === undefined ? 0 : members.filter((member) => member.subject === subject).length;
    return own >= presenceRoomMembers * clientShare ? `you are in this room ${own} times: close some pages` : undefined;
  }
}
