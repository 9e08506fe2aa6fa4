/** Presence at one replica: who is in which room, with what value. Nothing of it is stored. */
import type { Random } from '../environment/random.ts';
import type { OpenPresenceChannel } from '../gossip/presence-channel.ts';
import { Exchange } from './exchange.ts';
import type { Clocks } from './room.ts';
import { Rooms } from './rooms.ts';
import { type MemberShares, Visitor } from './visitor.ts';

export interface PresenceOptions extends Clocks {
  readonly random: Random;
  readonly shares: MemberShares;
  /** Undefined if there are no other replicas. */
  readonly openChannel?: OpenPresenceChannel | undefined;
}

export interface PresenceFigures {
  readonly rooms: number;
  readonly ownMembers: number;
  readonly remoteMembers: number;
  readonly peers: number;
  readonly messagesSent: number;
  readonly gaps: number;
  readonly malformedMessages: number;
}

export class Presence {
  readonly rooms: Rooms;
  readonly #options: PresenceOptions;
  readonly #exchange: Exchange | undefined;

  constructor(options: PresenceOptions) {
    const { timers, openChannel } = options;
    this.#options = options;
    this.rooms = new Rooms(options);
    this.#exchange = openChannel && new Exchange({ name: this.#randomName(), rooms: this.rooms, timers, openChannel });
    this.rooms.observer = this.#exchange;
  }

  get figures(): PresenceFigures {
    const { all, counts } = this.rooms;
    const { peers = 0, counters = { messagesSent: 0, gaps: 0, malformedMessages: 0 } } = this.#exchange ?? {};
    return { rooms: all.size, ownMembers: counts.own, remoteMembers: counts.remote, peers, ...counters };
  }

  /** @param client the name for limits; undefined for a client without limits */
  visitor(subject: string | undefined, client: string | undefined): Visitor {
    const { shares, elapsed } = this.#options;
    return new Visitor({ rooms: this.rooms, shares, key: this.#randomName(), subject, client, elapsed });
  }

  /** Fetches the members that other replicas have in a room, and keeps them until the result is disposed of. */
  async prepare(room: string): Promise<Disposable> {
    const reader = { next() {} };
    this.rooms.read(room, reader);
    await this.#exchange?.whenWhole(room);
    return { [Symbol.dispose]: () => this.rooms.stopReading(room, reader) };
  }

  async close(): Promise<void> {
    await this.#exchange?.close();
  }

  #randomName(): string {
    return Buffer.from(this.#options.random(12)).toString('base64url');
  }
}
