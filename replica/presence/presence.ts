/** Presence at one replica: who is in which room, with what value. Nothing of it is stored. */
import type { Random } from '../environment/random.ts';
import type { Clocks } from './room.ts';
import { Rooms } from './rooms.ts';
import { type MemberShares, Visitor } from './visitor.ts';

export interface PresenceOptions extends Clocks {
  readonly random: Random;
  readonly shares: MemberShares;
}

export class Presence {
  readonly rooms: Rooms;
  readonly #options: PresenceOptions;

  constructor(options: PresenceOptions) {
    this.#options = options;
    this.rooms = new Rooms(options);
  }

  /** @param client the name for limits; undefined for a client without limits */
  visitor(subject: string | undefined, client: string | undefined): Visitor {
    const { shares, elapsed } = this.#options;
    return new Visitor({ rooms: this.rooms, shares, key: this.#randomName(), subject, client, elapsed });
  }

  #randomName(): string {
    return Buffer.from(this.#options.random(12)).toString('base64url');
  }
}
