/** The server that Redis runs on. While it is frozen, requests wait; while it is down, they are lost. */
import type { LogEntry } from '../../replica/log/log.ts';
import type { Connection } from './connection.ts';
import { type RedisObserver, SimulatedRedis } from './redis.ts';
import type { Scheduler } from './scheduler.ts';

export class RedisHost {
  readonly redis: SimulatedRedis;
  readonly connections = new Set<Connection>();
  readonly #scheduler: Scheduler;
  /** Requests that have not arrived yet. They may change the log after their senders have given up. */
  onTheWay = 0;
  #isDown = false;
  /** Requests that arrived while the server was frozen; undefined otherwise. */
  #held: (() => void)[] | undefined;

  constructor(scheduler: Scheduler, observer: RedisObserver) {
    this.#scheduler = scheduler;
    const published = (entry: LogEntry, bytes: Uint8Array) => {
      observer.published(entry, bytes);
      for (const connection of this.connections) connection.published('entry', bytes);
    };
    this.redis = new SimulatedRedis({ ...observer, published }, () => scheduler.now);
  }

  get isReachable(): boolean {
    return !this.#isDown && this.#held === undefined;
  }

  /** Registers a request that arrives after the given time. */
  expect(milliseconds: number, arrive: () => void): void {
    this.onTheWay += 1;
    this.#scheduler.after(milliseconds, () => {
      this.onTheWay -= 1;
      arrive();
    });
  }

  /** Handles an arriving request, or a message to publish. */
  arrive(call: () => void): void {
    if (this.#isDown) return;
    if (this.#held) this.#held.push(call);
    else call();
  }

  publishHeartbeat(bytes: Uint8Array): void {
    for (const connection of this.connections) connection.published('heartbeat', bytes);
  }

  /** Stops the server. Waiting requests are lost; answered ones are not. */
  stop(): void {
    this.#isDown = true;
    this.#held = undefined;
    for (const connection of this.connections) connection.drop('the server closed it');
  }

  start(): void {
    this.#isDown = false;
  }

  freeze(): void {
    if (!this.#isDown) this.#held ??= [];
    for (const connection of this.connections) connection.mayFallSilent();
  }

  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const call of held) this.#scheduler.after(0, () => this.arrive(call));
  }
}
