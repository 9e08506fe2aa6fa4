/**
 * Removes transactions from the journal in the background, once they came back in the log: a whole entry in one step.
 * If the log may lose that entry, the disk gets it first (P34). Late transactions are set aside before they leave
 * the journal.
 */

import type { Logger } from '../../../common/logger.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Journal, JournaledTransaction } from '../../log/journal.ts';
import type { Durability } from '../durability.ts';

export class Returned {
  readonly #journal: Journal | undefined;
  readonly #logger: Logger;
  readonly #durability: Pick<Durability, 'flushed'>;
  /** The last number by origin that the journal must still remove. */
  readonly #numbers = new Map<Origin, number>();
  readonly #late: JournaledTransaction[] = [];
  #removing: Promise<void> | undefined;

  constructor(journal: Journal | undefined, logger: Logger, durability: Pick<Durability, 'flushed'>) {
    this.#journal = journal;
    this.#logger = logger;
    this.#durability = durability;
  }

  /** Settles once the removal under way is done; undefined if none is. Never rejects. */
  get removing(): Promise<void> | undefined {
    return this.#removing;
  }

  add(origin: Origin, number: number): void {
    this.#numbers.set(origin, number);
    this.#begin();
  }

  setAside(late: readonly JournaledTransaction[]): void {
    this.#late.push(...late);
    this.#begin();
  }

  #begin(): void {
    this.#removing ??= this.#remove().finally(() => {
      this.#removing = undefined;
    });
  }

  async #remove(): Promise<void> {
    // All transactions of an entry come back in one turn: wait until its end.
    await Promise.resolve();
    while (this.#numbers.size + this.#late.length > 0) {
      const late = this.#late.splice(0);
      const numbers = [...this.#numbers];
      this.#numbers.clear();
      try {
        if (late.length > 0) await this.#journal?.setAside(late);
        const flushed = numbers.length > 0 ? this.#durability.flushed() : undefined;
        // After a load, the flush may take long. Nobody waits for it, as the next start removes what is left.
        if (flushed) flushed.then(() => this.#removeUpTo(numbers)).catch((error: unknown) => this.#warn(error));
        else await this.#removeUpTo(numbers);
      } catch (error) {
        this.#warn(error);
      }
    }
  }

  #warn(err: unknown): void {
    this.#logger.warn({ err }, 'transactions that came back or came too late could not be removed from the journal');
  }

  async #removeUpTo(numbers: readonly (readonly [Origin, number])[]): Promise<void> {
    for (const [origin, number] of numbers) await this.#journal?.removeUpTo(origin, number);
  }
}
