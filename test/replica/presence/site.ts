/** The presence of several replicas, with virtual time and a channel whose faults a test chooses. */

import { presenceLimits } from '../../../common/limits/presence.ts';
import type { PresenceHandlers } from '../../../replica/gossip/presence-channel.ts';
import { decodeMessage, type Message } from '../../../replica/presence/messages.ts';
import { Presence } from '../../../replica/presence/presence.ts';
import type { Member, RoomEvent } from '../../../replica/presence/room.ts';
import type { Admit, Visitor } from '../../../replica/presence/visitor.ts';
import { ClientShares } from '../../../server/traffic/client-shares.ts';
import { Random } from '../../simulation/random.ts';
import { ManualTimers } from '../sync/inside.ts';

export const admitted: Admit = () => ({ [Symbol.dispose]() {} });

/** A reader that knows the room only from the changes in its events. */
export class Reader {
  readonly events: RoomEvent[] = [];
  readonly #members = new Map<string, Member>();

  next(event: RoomEvent): void {
    this.events.push(event);
    if (event.isInitial) this.#members.clear();
    for (const member of event.changed) this.#members.set(member.key, member);
    for (const key of event.left) this.#members.delete(key);
  }

  get shown(): readonly string[] {
    return linesOf(this.#members.values());
  }
}

export const linesOf = (members: Iterable<Pick<Member, 'subject' | 'json'>>): readonly string[] =>
  Array.from(members, ({ subject, json }) => `${subject}: ${json}`).sort();

export class TestReplica {
  readonly presence: Presence;
  /** Undefined until it opens the channel. */
  channel: { readonly name: string; readonly handlers: PresenceHandlers } | undefined;
  isCutOff = false;

  constructor(site: TestSite) {
    const { timers, random } = site;
    this.presence = new Presence({
      timers,
      elapsed: () => timers.now() + site.busyMilliseconds,
      random: (bytes) => random.bytes(bytes),
      shares: new ClientShares(presenceLimits.presenceMembers),
      openChannel: (name, handlers) => {
        this.channel = { name, handlers };
        timers.after(1, () => handlers.connected());
        return { send: (to, bytes) => site.send(this, to, bytes), isAbsent: async () => false, close: async () => {} };
      },
    });
  }

  join(room: string, subject: string | undefined, json = '0'): Visitor {
    const visitor = this.presence.visitor(subject, subject);
    visitor.set(room, json, admitted);
    return visitor;
  }

  read(room: string): Reader {
    const reader = new Reader();
    reader.next(this.presence.rooms.read(room, reader).present);
    return reader;
  }
}

export class TestSite {
  readonly timers = new ManualTimers();
  readonly random: Random;
  readonly replicas: TestReplica[] = [];
  /** What the replicas have sent, also if it was lost. */
  readonly sent: (Message & { readonly to: string | undefined })[] = [];
  /** Time that has passed within calls. */
  busyMilliseconds = 0;
  /** For one receiver of a message, the delay of each copy that it gets. */
  delays: (message: Message) => readonly number[] = () => [1];

  constructor(seed = 0) {
    this.random = new Random(seed);
  }

  add(): TestReplica {
    const replica = new TestReplica(this);
    this.replicas.push(replica);
    return replica;
  }

  send(from: TestReplica, to: string | undefined, bytes: Uint8Array): void {
    if (from.isCutOff) return;
    const message = decodeMessage(bytes);
    this.sent.push({ ...message, to });
    for (const replica of this.replicas) {
      const { channel } = replica;
      if (channel === undefined || (to !== undefined && to !== channel.name)) continue;
      for (const delay of this.delays(message))
        this.timers.after(delay, () => replica.isCutOff || channel.handlers.received(bytes));
    }
  }

  /** Lets time pass, and the promises settle that it resolves. */
  async pass(milliseconds: number): Promise<void> {
    this.timers.advance(milliseconds);
    await new Promise(setImmediate);
  }
}
