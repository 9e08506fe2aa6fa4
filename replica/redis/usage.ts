/**
 * Counts the amounts that clients have used at all replicas of a site. The counts expire, and nothing else depends on
 * them.
 */
import type { Connection } from './connection/connection.ts';
import { outOfStep } from './connection/problems.ts';
import type { Keys } from './keys.ts';

export class RedisUsage {
  readonly #keys: Keys;
  readonly #writer: Connection;

  constructor(keys: Keys, writer: Connection) {
    this.#keys = keys;
    this.#writer = writer;
  }

  /**
   * Adds to the count of a client, which begins a new period if there is none.
   * @param kind what is counted @param amount a whole number
   * @returns the sum, and the time until the period ends. Rejects if Redis cannot be used
   */
  async add(kind: string, client: string, amount: number, seconds: number) {
    const reply = await this.#writer.redis.tidelineCount(this.#keys.usage(kind, client), amount, seconds);
    const [total, milliseconds]: unknown[] = Array.isArray(reply) ? reply : [];
    if (typeof total !== 'number' || typeof milliseconds !== 'number') throw new Error(outOfStep);
    return { total, milliseconds };
  }
}
