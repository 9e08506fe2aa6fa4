/**
 * L79. New subscriptions start as long work does: for some milliseconds in a turn, so that writes and events go on when
 *      all clients return at once. Waiting clients take turns, and the number of waiting subscriptions is limited.
 */
import { ServerBusyError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import type { MaybePromise, Turns } from '../../replica/environment/turns.ts';

/** A client starts so many before the next client does, so that a page is complete at once. */
const startedInRow = 8;

export class Admissions {
  readonly #turns: Pick<Turns, 'isOver' | 'later'>;
  readonly #maximum: number;
  /** By client, in the order in which they are served. */
  readonly #waiting = new Map<string | undefined, Set<() => void>>();
  #size = 0;

  constructor(turns: Pick<Turns, 'isOver' | 'later'>, maximum: number = limits.waitingSubscriptions) {
    this.#turns = turns;
    this.#maximum = maximum;
  }

  /** Whether new sockets should come back later. Clients retry a closed socket by themselves, but no subscription. */
  get isCrowded(): boolean {
    return this.#size >= this.#maximum / 2;
  }

  /** Resolves when a subscription may start. @throws {ServerBusyError} */
  enter(client: string | undefined): MaybePromise<void> {
    const isIdle = this.#waiting.size === 0;
    if (isIdle && !this.#turns.isOver) return undefined;
    const own = this.#waiting.get(client) ?? new Set();
    if (this.#size >= this.#maximum || (client !== undefined && own.size >= this.#maximum * limits.clientShare))
      throw new ServerBusyError('too many subscriptions are waiting to start');
    this.#waiting.set(client, own);
    this.#size += 1;
    if (isIdle) void this.#admitAll();
    return new Promise((resolve) => own.add(resolve));
  }

  async #admitAll(): Promise<void> {
    await this.#turns.later();
    for (const [client, own] of this.#waiting) {
      let started = 0;
      for (const start of own) {
        own.delete(start);
        this.#size -= 1;
        start();
        // A start takes several microtasks, and the next tick comes after all of them.
        await new Promise((resolve) => process.nextTick(resolve));
        if (this.#size > 0 && this.#turns.isOver) await this.#turns.later();
        if (++started === startedInRow) break;
      }
      this.#waiting.delete(client);
      if (own.size > 0) this.#waiting.set(client, own);
    }
  }
}
