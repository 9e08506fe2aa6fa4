/**
 * Carries the awareness of y-protocols over presence.
 *
 * Each member has one state, under the client id that it announces. If this client or a member of another user has that
 * id, or announces it too, the state gets a random id. So nobody can move or remove another user's cursor.
 */
import type { Awareness } from 'y-protocols/awareness';
import { isRecord } from '../../common/is-record.ts';
import type { Room } from '../presence/room.ts';
import type { Member } from '../presence/seat.ts';

interface Claim {
  readonly clientID: number;
  /** Grows with each change. After a lost connection, a client is a member twice for a while. */
  readonly clock: number;
  readonly state: object;
}

type Claimant = Member<Claim>;

const isClaimant = (member: Member): member is Claimant =>
  isRecord(member.value) &&
  Number.isSafeInteger(member.value.clientID) &&
  typeof member.value.clock === 'number' &&
  isRecord(member.value.state);

export class SharedAwareness {
  readonly #awareness: Awareness;
  readonly #room: Room<unknown>;
  readonly #origin: unknown;
  readonly #stop: () => void;
  /** By the claimed id and the subject. */
  #shown = new Map<string, { readonly id: number; readonly member: Claimant }>();

  /** @param origin of the events for the states of others */
  constructor(awareness: Awareness, room: Room<unknown>, origin: unknown) {
    this.#awareness = awareness;
    this.#room = room;
    this.#origin = origin;
    this.#stop = room.members.subscribe(() => this.#show(room.members.get()));
    // Unlike `change`, `update` also comes for a state that was changed in place.
    awareness.on('update', this.#send);
    this.#send();
    this.#show(room.members.get());
  }

  subjectOf(clientID: number): string | null | undefined {
    if (clientID === this.#awareness.clientID) return this.#room.members.get().find(({ isOwn }) => isOwn)?.subject;
    return [...this.#shown.values()].find(({ id }) => id === clientID)?.member.subject;
  }

  destroy(): void {
    this.#awareness.off('update', this.#send);
    this.#stop();
    this.#room.leave();
    this.#show([]);
  }

  #sent: string | undefined;

  readonly #send = (): void => {
    const { clientID, meta } = this.#awareness;
    const state = this.#awareness.getLocalState();
    // Awareness renews its state every 15 seconds, which presence does not need.
    const json = JSON.stringify(state);
    if (json === this.#sent) return;
    this.#sent = json;
    this.#room.set(state && { clientID, clock: meta.get(clientID)?.clock ?? 0, state: JSON.parse(json) });
  };

  #show(members: readonly Member[]): void {
    const awareness = this.#awareness;
    const newest = new Map<string, Claimant>();
    const ownSubject = members.find(({ isOwn }) => isOwn)?.subject;
    for (const member of members.filter(isClaimant)) {
      const { clientID, clock } = member.value;
      if (clientID === awareness.clientID && (ownSubject === undefined || member.subject === ownSubject)) continue;
      const name = JSON.stringify([clientID, member.subject]);
      if (clock >= (newest.get(name)?.value.clock ?? clock)) newest.set(name, member);
    }
    const claims = new Map<number, number>([[awareness.clientID, 1]]);
    for (const { value } of newest.values()) claims.set(value.clientID, (claims.get(value.clientID) ?? 0) + 1);

    const former = this.#shown;
    const held = new Set(Array.from(former.values(), ({ id }) => id));
    const change = { added: [] as number[], updated: [] as number[], removed: [] as number[] };
    this.#shown = new Map();
    for (const [name, member] of newest) {
      const { clientID, clock, state } = member.value;
      const known = former.get(name);
      const id = known?.id ?? (claims.get(clientID) === 1 && !held.has(clientID) ? clientID : randomId());
      this.#shown.set(name, { id, member });
      if (known?.member === member) continue;
      change[known === undefined ? 'added' : 'updated'].push(id);
      awareness.states.set(id, state);
      // Presence says when a member has left, so its state never times out.
      awareness.meta.set(id, { clock, lastUpdated: Number.POSITIVE_INFINITY });
    }
    for (const [name, { id }] of former) {
      if (this.#shown.has(name)) continue;
      change.removed.push(id);
      awareness.states.delete(id);
      awareness.meta.set(id, { clock: 0, lastUpdated: 0 });
    }
    if (Object.values(change).every(({ length }) => length === 0)) return;
    awareness.emit('change', [change, this.#origin]);
    awareness.emit('update', [change, this.#origin]);
    // Listeners may encode the removals, for which they need these.
    for (const id of change.removed) awareness.meta.delete(id);
  }
}

const randomId = (): number => Math.floor(Math.random() * 2 ** 32);
