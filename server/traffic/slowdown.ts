/**
 * Slows down clients that go on although they were refused. A refusal takes the server as long as a small query, so a client
 * that sends hundreds a second would slow down the others. Each request waits behind the others of its client, but for
 * limits.longestSlowdownMilliseconds at most.
 */
import { limits } from '../../limits.ts';
import type { ClientBudget } from './client-budget.ts';

export class Slowdown {
  readonly #budget: Pick<ClientBudget, 'secondsSinceRefusal'>;
  readonly #waitingByClient = new Map<string, number>();
  #waiting = 0;

  constructor(budget: Pick<ClientBudget, 'secondsSinceRefusal'>) {
    this.#budget = budget;
  }

  /** Must be called before a request is read. @returns what the request has to wait for; undefined if it may go on */
  before(client: string | undefined): Promise<void> | undefined {
    if (client === undefined || this.#budget.secondsSinceRefusal(client) >= 1) return undefined;
    // One connection can send many requests at once. Beyond this number, refusing them costs less memory.
    if (this.#waiting >= limits.slowedRequests) return undefined;
    const waiting = this.#count(client, 1);
    const milliseconds = Math.min(waiting * limits.slowdownMilliseconds, limits.longestSlowdownMilliseconds);
    return new Promise((resolve) => {
      setTimeout(() => {
        this.#count(client, -1);
        resolve();
      }, milliseconds);
    });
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
