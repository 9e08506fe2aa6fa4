/** The simulated Redis of a site, with what servers need beside the log: leases, counts and messages. */
import { logLimits } from '../../common/limits/log.ts';
import type { Leases } from '../../replica/log/leases.ts';
import type { Store, Usage } from '../../replica/store/store.ts';
import type { Connection } from '../simulation/connection.ts';
import { snapshotsOver } from '../simulation/ports.ts';
import type { Process } from '../simulation/process.ts';
import { RedisHost } from '../simulation/redis-host.ts';
import type { Surroundings } from './surroundings.ts';

type Topic = 'transfers' | 'presence';

interface Subscriber {
  readonly topic: Topic;
  readonly name: string;
  readonly connection: Connection;
  hear(bytes: Uint8Array): void;
}

export class SiteRedis extends RedisHost {
  readonly #world: Surroundings;
  readonly #subscribers = new Set<Subscriber>();
  readonly #counts = new Map<string, { total: number; readonly until: number }>();

  constructor(world: Surroundings, name: string) {
    super(world.scheduler, {
      published: ({ last, mark }) => world.stir(name, () => `logs up to ${last}, with the mark ${mark}`),
      begun: () => world.stir(name, () => 'begins a log'),
    });
    this.#world = world;
  }

  portsOver(connection: Connection, process: Process): Omit<Store, 'replica' | 'close'> {
    const request = <Answer>(perform: () => Answer) =>
      connection.request(logLimits.appendDeadlineMilliseconds, perform);
    const publish = (topic: Topic, to: string | undefined, bytes: Uint8Array) => {
      const copy = Buffer.from(bytes);
      return request(() => this.#publish(topic, to, copy));
    };
    const subscribe = (topic: Topic, name: string, received: Subscriber['hear']) => {
      const hear = (bytes: Uint8Array) => process.timers.after(1, () => connection.isSubscribed && received(bytes));
      const subscriber = { topic, name, connection, hear };
      this.#subscribers.add(subscriber);
      return async () => void this.#subscribers.delete(subscriber);
    };
    const leases: Leases = snapshotsOver(connection);
    const usage: Usage = {
      add: (kind, client, amount, seconds) => request(() => this.#count(`${kind} ${client}`, amount, seconds)),
    };
    const isAbsent = (name: string) => request(() => !this.#isListening(name)).catch(() => false);
    return {
      leases,
      usage,
      channel: (id) => ({
        send: (to, bytes) => publish('transfers', to, bytes),
        subscribe: async (received) => ({ [Symbol.asyncDispose]: subscribe('transfers', id, received) }),
      }),
      openPresenceChannel(name, handlers) {
        connection.watch((isConnected) => isConnected && process.timers.after(5, () => handlers.connected()));
        return {
          send: (to, bytes) => void publish('presence', to, bytes).catch(() => {}),
          isAbsent,
          close: subscribe('presence', name, (bytes) => handlers.received(bytes)),
        };
      },
    };
  }

  #publish(topic: Topic, to: string | undefined, bytes: Uint8Array): void {
    for (const subscriber of this.#subscribers)
      if (subscriber.topic === topic && (to === undefined || subscriber.name === to)) subscriber.hear(bytes);
  }

  #isListening(replica: string): boolean {
    const named = [...this.#subscribers].filter(({ topic, name }) => topic === 'presence' && name === replica);
    return named.some(({ connection }) => connection.isSubscribed);
  }

  #count(key: string, amount: number, seconds: number): { total: number; milliseconds: number } {
    const { now } = this.#world.scheduler;
    const former = this.#counts.get(key);
    const count = former && former.until > now ? former : { total: 0, until: now + seconds * 1_000 };
    count.total += amount;
    this.#counts.set(key, count);
    return { total: count.total, milliseconds: Math.ceil(count.until - now) };
  }
}
