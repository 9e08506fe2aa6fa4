/**
 * Shares of a resource that all clients of this process use: no client may hold more than rateLimits.clientShare of it.
 */
import { rateLimits } from '../../common/limits/rates.ts';

export class ClientShares {
  readonly #maximum: number;
  readonly #heldByClient = new Map<string, number>();

  /** @param total the amount that all clients together may hold */
  constructor(total: number) {
    this.#maximum = total * rateLimits.clientShare;
  }

  /** @param client its name from `clientOf`; undefined for a client without limits */
  hasRoom(client: string | undefined, amount = 1): boolean {
    return client === undefined || (this.#heldByClient.get(client) ?? 0) + amount <= this.#maximum;
  }

  /** @param amount negative to give something back */
  change(client: string | undefined, amount: number): void {
    if (client === undefined) return;
    const held = (this.#heldByClient.get(client) ?? 0) + amount;
    if (held === 0) this.#heldByClient.delete(client);
    else this.#heldByClient.set(client, held);
  }
}
