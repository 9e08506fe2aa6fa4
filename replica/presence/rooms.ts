/** The rooms of this replica: those in which it has members or readers. */
import { presenceLimits } from '../../common/limits/presence.ts';
import { type Clocks, type Member, Room, type RoomReader } from './room.ts';

/** A collection has no control characters in its name. */
export const roomName = (collection: string, id: string): string => `${collection}\n${id}`;

/** Is told what other replicas must learn. */
export interface RoomsObserver {
  /** A member of this replica has come, changed or left. */
  changed(room: string, key: string): void;
  /** The room has got its first reader, or lost its last. */
  readingChanged(room: string): void;
}

export class Rooms {
  readonly #clocks: Clocks;
  readonly #rooms = new Map<string, Room>();
  /** Members of this replica, and of others. */
  readonly counts = { own: 0, remote: 0 };
  observer: RoomsObserver | undefined;

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
  }

  get all(): ReadonlyMap<string, Room> {
    return this.#rooms;
  }

  /** Sets a member of this replica. @param member undefined: it leaves */
  setOwn(name: string, key: string, member: Member | undefined): void {
    const room = this.#open(name);
    if (this.#set(room, 'own', key, member)) this.observer?.changed(name, key);
    this.#closeIfUnused(name, room);
  }

  /** Sets a member of another replica, if the room is read here and has space. @param member undefined: it leaves */
  setRemote(origin: string, name: string, key: string, member: Member | undefined): void {
    const room = this.#rooms.get(name);
    if (!room?.isRead) return;
    const known = room.members.get(key);
    if (known === undefined ? this.#hasSpace(room) : known.origin === origin) this.#set(room, 'remote', key, member);
  }

  /** @returns the room, which has the members of other replicas for as long as it has readers */
  read(name: string, reader: RoomReader): Room {
    const room = this.#open(name);
    const { isRead } = room;
    room.add(reader);
    if (!isRead) this.observer?.readingChanged(name);
    return room;
  }

  /** Idempotent. */
  stopReading(name: string, reader: RoomReader): void {
    const room = this.#rooms.get(name);
    if (!room?.isRead) return;
    room.remove(reader);
    if (room.isRead) return;
    for (const { key, origin } of room.members.values())
      if (origin !== undefined) this.#set(room, 'remote', key, undefined);
    this.#closeIfUnused(name, room);
    this.observer?.readingChanged(name);
  }

  /** Replicas admit members without asking each other, so a room may have more than each of them allows. */
  #hasSpace({ members }: Room): boolean {
    return (
      members.size < 2 * presenceLimits.presenceRoomMembers && this.counts.remote < presenceLimits.presenceRemoteMembers
    );
  }

  #set(room: Room, kind: 'own' | 'remote', key: string, member: Member | undefined): boolean {
    const { size } = room.members;
    const isChange = room.set(key, member);
    this.counts[kind] += room.members.size - size;
    return isChange;
  }

  #open(name: string): Room {
    const known = this.#rooms.get(name);
    if (known !== undefined) return known;
    const room = new Room(this.#clocks);
    this.#rooms.set(name, room);
    return room;
  }

  #closeIfUnused(name: string, room: Room): void {
    if (!room.isRead && room.members.size === 0) this.#rooms.delete(name);
  }
}
