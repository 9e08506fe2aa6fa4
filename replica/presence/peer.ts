/**
 * What this replica exchanges with one other replica.
 * - Each tells the other which rooms it reads, and gets the other's own members of only these rooms: first all of them,
 *   then their changes.
 * - Changes apply only in their order. After a gap the receiver asks, and the sender starts over: it names all rooms
 *   that it reads, and sends each room whole. Members stay as they are until then, so a gap makes nobody leave.
 */

import { presenceLimits } from '../../common/limits/presence.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Changes, SentMember, SentRoom } from './messages.ts';
import type { Member } from './room.ts';
import type { Rooms } from './rooms.ts';

/** About what a room or a member takes in a message, besides its texts. */
const overheadCharacters = 48;

export class Peer {
  /** Own heartbeats since its last message. */
  silence = 0;
  /** The numbers of the last changes that were sent to it, and of the last that were applied; 0 for none. */
  sent = 0;
  applied = 0;
  readonly #name: string;
  readonly #rooms: Rooms;
  /** The rooms that it reads. */
  readonly #reads = new Set<string>();
  /** The rooms that are read here, and that it has not sent whole since. */
  readonly #awaited = new Set<string>();
  #startsOver = true;
  /** Rooms that have begun or ceased to be read here. */
  readonly #unsentReading = new Set<string>();
  /** By room: the keys of the own members that have changed. */
  readonly #unsentMembers = new Map<string, Set<string> | 'all'>();

  constructor(name: string, rooms: Rooms) {
    this.#name = name;
    this.#rooms = rooms;
    this.startOver();
  }

  get hasUnsent(): boolean {
    return this.#startsOver || this.#unsentReading.size > 0 || this.#unsentMembers.size > 0;
  }

  owes(room: string): boolean {
    return this.#awaited.has(room);
  }

  startOver(): void {
    this.#startsOver = true;
    for (const [name, room] of this.#rooms.all) if (room.isRead) this.readingChanged(name);
    for (const name of this.#reads) this.#unsentMembers.set(name, 'all');
  }

  readingChanged(room: string): void {
    this.#unsentReading.add(room);
    if (this.#isRead(room)) this.#awaited.add(room);
    else this.#awaited.delete(room);
  }

  memberChanged(room: string, key: string): void {
    if (!this.#reads.has(room)) return;
    const keys = this.#unsentMembers.get(room);
    if (keys === undefined) this.#unsentMembers.set(room, new Set([key]));
    else if (keys !== 'all') keys.add(key);
  }

  /** The next message, with what has waited longest. Values are those of now, however often they have changed. */
  takeUnsent(number: number): Changes {
    const reads: string[] = [];
    const unread: string[] = [];
    const rooms: SentRoom[] = [];
    let characters = 0;
    for (const name of this.#unsentReading) {
      // Half is left for members.
      if (characters >= presenceLimits.presenceMessageCharacters / 2) break;
      this.#unsentReading.delete(name);
      (this.#isRead(name) ? reads : unread).push(name);
      characters += name.length + overheadCharacters;
    }
    for (const [name, keys] of this.#unsentMembers) {
      if (characters >= presenceLimits.presenceMessageCharacters) break;
      this.#unsentMembers.delete(name);
      const room = this.#sentRoom(name, keys);
      rooms.push(room);
      characters += charactersOf(room);
    }
    const previous = this.#startsOver ? 0 : this.sent;
    this.#startsOver = false;
    this.sent = number;
    return { kind: 'changes', number, previous, reads, unread, rooms };
  }

  /** Ignores changes that are repeated or late. @returns false if earlier ones are missing */
  apply({ number, previous, reads, unread, rooms }: Changes): boolean {
    if (number <= this.applied) return true;
    if (previous !== 0 && previous !== this.applied) return false;
    this.applied = number;
    for (const name of previous === 0 ? this.#reads : unread) {
      this.#reads.delete(name);
      this.#unsentMembers.delete(name);
    }
    for (const name of reads) {
      if (this.#reads.size >= socketLimits.subscriptions) break;
      this.#reads.add(name);
      this.#unsentMembers.set(name, 'all');
    }
    for (const room of rooms) this.#applyRoom(room);
    return true;
  }

  /** Takes its members out of all rooms. */
  forget(): void {
    for (const name of this.#rooms.all.keys()) this.#keepOnly(name, []);
  }

  #isRead(room: string): boolean {
    return this.#rooms.all.get(room)?.isRead ?? false;
  }

  #sentRoom(name: string, keys: ReadonlySet<string> | 'all'): SentRoom {
    const present = this.#rooms.all.get(name)?.members ?? new Map<string, Member>();
    const members: SentMember[] = [];
    const left: string[] = [];
    for (const key of keys === 'all' ? present.keys() : keys) {
      const member = present.get(key);
      if (member === undefined) left.push(key);
      else if (member.origin === undefined) members.push([key, member.subject ?? null, member.json]);
    }
    return { name, isWhole: keys === 'all', members, left };
  }

  #applyRoom({ name, isWhole, members, left }: SentRoom): void {
    const origin = this.#name;
    if (isWhole) {
      this.#awaited.delete(name);
      this.#keepOnly(name, members);
    }
    for (const key of left) this.#rooms.setRemote(origin, name, key, undefined);
    for (const [key, subject, json] of members)
      this.#rooms.setRemote(origin, name, key, { key, subject: subject ?? undefined, json, origin });
  }

  #keepOnly(room: string, members: readonly SentMember[]): void {
    const kept = new Set(members.map(([key]) => key));
    for (const key of this.#rooms.all.get(room)?.members.keys() ?? [])
      if (!kept.has(key)) this.#rooms.setRemote(this.#name, room, key, undefined);
  }
}

const charactersOf = ({ name, members, left }: SentRoom): number =>
  members.reduce(
    (sum, [, subject, json]) => sum + (subject?.length ?? 0) + json.length,
    name.length + overheadCharacters * (1 + members.length + left.length),
  );
