/** What one caller of `joinRoom` has in a room: its value, and its view of the members. */
import type { RequestError } from '../connection/request-error.ts';
import { WritableStore } from '../connection/store.ts';
import type { User } from '../connection/users.ts';
import { partOf } from './parts.ts';

/** A member as the server sends it. */
export interface Entry {
  /** Names one connection. A user with two tabs is two members. */
  readonly key: string;
  /** Who is signed in there, as the server has verified it. Null without a token. */
  readonly subject: string | null;
  readonly value: unknown;
}

export interface Member<Value = unknown> extends Entry {
  /** Whatever that client has set. The server checks only its size. */
  readonly value: Value;
  /** Whether it is this connection. */
  readonly isOwn: boolean;
}

/** A value that the page has set. */
export interface Offer {
  readonly json: string;
  /** Who was signed in when it was about to be sent first; undefined until somebody was. */
  user: User | undefined;
}

interface Shown {
  readonly entry: Entry;
  readonly json: string;
  readonly member: Member;
}

export const noMembers: readonly Member<never>[] = [];

export class Seat {
  readonly part: string;
  readonly members = new WritableStore<readonly Member[]>(noMembers);
  readonly error = new WritableStore<RequestError | undefined>(undefined);
  /** Undefined if it only watches. */
  offer: Offer | undefined;
  /** The last offer that the server took. */
  accepted: Offer | undefined;
  /** Why its last value was not taken. */
  refusal: RequestError | undefined;
  #shown = new Map<string, Shown>();

  constructor(part: string) {
    this.part = part;
  }

  /** A member whose part is as before stays the same object, and so does the list if all do. */
  show(entries: Iterable<Entry>, ownKey: string | undefined): void {
    const shown = new Map<string, Shown>();
    for (const entry of entries) {
      const next = this.#shownOf(entry, entry.key === ownKey);
      if (next !== undefined) shown.set(entry.key, next);
    }
    this.#shown = shown;
    const [members, former] = [Array.from(shown.values(), ({ member }) => member), this.members.get()];
    if (members.length !== former.length || members.some((member, at) => member !== former[at])) {
      this.members.set(members);
    }
  }

  #shownOf(entry: Entry, isOwn: boolean): Shown | undefined {
    const known = this.#shown.get(entry.key);
    const former = known?.member.isOwn === isOwn ? known : undefined;
    if (former?.entry === entry) return former;
    const value = partOf(entry.value, this.part);
    if (value === undefined) return undefined;
    const json = JSON.stringify(value);
    return { entry, json, member: former?.json === json ? former.member : { ...entry, value, isOwn } };
  }
}
