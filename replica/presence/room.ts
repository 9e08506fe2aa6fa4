/**
 * The presence of one document, a room, as this replica knows it: its members, and the events for its readers.
 *
 * Changes are merged into events, one object for all readers. After an event the room pauses: longer if it is crowded,
 * and the longer the more time its readers took. So a busy room sends fewer events, instead of taking more of the
 * server's time.
 */
import { presenceLimits } from '../../common/limits/presence.ts';
import type { Timers } from '../environment/timers.ts';
import { Pacer } from './pacer.ts';

export interface Member {
  readonly key: string;
  readonly subject: string | undefined;
  /** The value as text: parsed, it could take twenty times its size. */
  readonly json: string;
  /** The replica that owns the member; undefined for this one. */
  readonly origin: string | undefined;
}

export class RoomEvent {
  /** In the order of their keys, which is the same at all replicas. */
  readonly members: readonly Member[];
  readonly changed: readonly Member[];
  readonly left: readonly string[];
  readonly isInitial: boolean;
  #asInitial: RoomEvent | undefined;

  /** @param change since the event before; undefined for an initial event */
  constructor(members: readonly Member[], change?: Pick<RoomEvent, 'changed' | 'left'>) {
    this.members = members;
    this.changed = change?.changed ?? members;
    this.left = change?.left ?? [];
    this.isInitial = change === undefined;
  }

  /** The same room, for readers that have missed events. */
  get asInitial(): RoomEvent {
    this.#asInitial ??= new RoomEvent(this.members);
    return this.#asInitial;
  }
}

export interface RoomReader {
  next(event: RoomEvent): void;
}

export interface Clocks {
  readonly timers: Timers;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

export class Room {
  readonly #members = new Map<string, Member>();
  readonly #readers = new Set<RoomReader>();
  /** The keys that have changed since the last event. */
  readonly #changed = new Set<string>();
  readonly #pacer: Pacer;
  readonly #elapsed: () => number;
  #present: RoomEvent | undefined;

  constructor({ timers, elapsed }: Clocks) {
    this.#elapsed = elapsed;
    this.#pacer = new Pacer(timers, () => this.#tell());
  }

  /** By their keys. */
  get members(): ReadonlyMap<string, Member> {
    return this.#members;
  }

  get isRead(): boolean {
    return this.#readers.size > 0;
  }

  get isCrowded(): boolean {
    return this.#members.size >= presenceLimits.presenceCrowd;
  }

  /** The first event for a new reader. The next event may repeat some of it. */
  get present(): RoomEvent {
    this.#present ??= new RoomEvent([...this.#members.values()].sort(byKey));
    return this.#present;
  }

  /** @param member undefined: it leaves @returns whether that is a change */
  set(key: string, member: Member | undefined): boolean {
    if (this.#members.get(key)?.json === member?.json) return false;
    if (member === undefined) this.#members.delete(key);
    else this.#members.set(key, member);
    this.#present = undefined;
    if (this.isRead) {
      this.#changed.add(key);
      this.#pacer.request();
    }
    return true;
  }

  add(reader: RoomReader): void {
    this.#readers.add(reader);
  }

  remove(reader: RoomReader): void {
    this.#readers.delete(reader);
    if (this.isRead) return;
    this.#changed.clear();
    this.#pacer[Symbol.dispose]();
  }

  /** @returns the pause */
  #tell(): number {
    const begun = this.#elapsed();
    const keys = [...this.#changed];
    this.#changed.clear();
    const event = new RoomEvent(this.present.members, {
      changed: keys.flatMap((key) => this.#members.get(key) ?? []),
      left: keys.filter((key) => !this.#members.has(key)),
    });
    for (const reader of this.#readers) reader.next(event);
    const [usual, longest] = presenceLimits.presencePauseMilliseconds;
    const shortest = this.isCrowded ? presenceLimits.presenceCrowdPauseMilliseconds : usual;
    const pause = (this.#elapsed() - begun) * (1 / presenceLimits.presenceRoomShare - 1);
    return Math.min(Math.max(shortest, Math.round(pause)), longest);
  }
}

const byKey = (one: Member, other: Member): number => (one.key < other.key ? -1 : 1);
