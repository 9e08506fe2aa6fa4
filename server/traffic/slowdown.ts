/**
 * Slows down clients that go on although they were refused. A refusal takes the server as long as a small query, so a
 * client that sends hundreds a second would slow down the others. Each request waits behind the others of its client,
 * but for rateLimits.longestSlowdownMilliseconds at most. Requests go on in batches: a refusal that follows another
 * takes a fraction of the time of one for which the process wakes up.
 */
import { rateLimits } from '../../common/limits/rates.ts';
import type { ClientBudget } from './client-budget.ts';

interface WaitingRequest {
  readonly client: string;
  readonly proceed: () => void;
}

const mostBatches = rateLimits.longestSlowdownMilliseconds / rateLimits.slowdownMilliseconds;

export class Slowdown {
  readonly #budget: Pick<ClientBudget, 'secondsSinceRefusal'>;
  readonly #waitingByClient = new Map<string, number>();
  /** The first goes on at the next tick. */
  readonly #batches: WaitingRequest[][] = [];
  #waiting = 0;

  constructor(budget: Pick<ClientBudget, 'secondsSinceRefusal'>) {
    this.#budget = budget;
  }

  /** Must be called before a request is read. @returns what the request has to wait for; undefined if it may go on */
  before(client: string | undefined): Promise<void> | undefined {
    if (client === undefined || this.#budget.secondsSinceRefusal(client) >= 1) return undefined;
    // One connection can send many requests at once. Beyond this number, refusing them costs less memory.
    if (this.#waiting >= rateLimits.slowedRequests) return undefined;
    if (this.#batches.length === 0) this.#scheduleTick();
    const ticks = Math.min(this.#count(client, 1), mostBatches);
    while (this.#batches.length < ticks) this.#batches.push([]);
    return new Promise((proceed) => this.#batches[ticks - 1]?.push({ client, proceed }));
  }

  #scheduleTick(): void {
    setTimeout(() => {
      for (const { client, proceed } of this.#batches.shift() ?? []) {
        this.#count(client, -1);
        proceed();
      }
      if (this.#batches.length > 0) this.#scheduleTick();
    }, rateLimits.slowdownMilliseconds);
  }

  /** @returns how many requests of the client wait now */
  #count(client: string, change: 1 | -1): number {
    const waiting = (this.#waitingByClient.get(client) ?? 0) + change;
    if (waiting === 0) this.#waitingByClient.delete(client);
    else this.#waitingByClient.set(client, waiting);
    this.#waiting += change;
    return waiting;
  }
}
