/** A reader of `transactions`. It knows the log, and therefore which transaction must come next. */

import type { Token } from '../../replica/names/causality-token.ts';
import type { LoggedTransaction } from '../../replica/replica.ts';
import type { Oracle } from './oracle.ts';

export class FeedReader {
  readonly #after: Token;
  readonly #oracle: () => Oracle;
  readonly #mayKnowJournaled: boolean;
  /**
   * By position: the start of the mark of each transaction that it received while the log lacked it. The log
   * may get it back.
   */
  readonly #toldWhileGone = new Map<number, string>();
  position: number;

  /** @param mayKnowJournaled whether the feed may skip the journaled transactions that the token names */
  constructor(after: Token, oracle: () => Oracle, mayKnowJournaled: boolean) {
    this.#after = after;
    this.#oracle = oracle;
    this.#mayKnowJournaled = mayKnowJournaled;
    this.position = after.position;
  }

  /** @returns the fault of this transaction, or undefined */
  take({ position, replica }: LoggedTransaction): string | undefined {
    if (position <= this.position) return `a feed tells ${position} after ${this.position}`;
    const name = this.#oracle().at(position);
    if (name?.origin !== replica)
      return `a feed tells ${position} of ${replica}, and the log has ${name?.origin} there`;
    if (!name.isTold) return `a feed tells ${position}, which is void`;
    for (let between = this.position + 1; between < position; between += 1)
      if (!this.#isKnown(between)) return `a feed tells ${position}, and never told ${between}`;
    this.position = position;
    return undefined;
  }

  /** Records a transaction of a history that the log lacks now. */
  takeWhileGone(position: number, mark: string): void {
    this.#toldWhileGone.set(position, mark);
  }

  /** @returns the first position, up to the given one, whose transaction it never received */
  missing(upTo: number): number | undefined {
    for (let position = this.position + 1; position <= upTo; position += 1)
      if (!this.#isKnown(position)) return position;
    return undefined;
  }

  #isKnown(position: number): boolean {
    const mark = this.#toldWhileGone.get(position);
    if (mark !== undefined && this.#oracle().markAt(position)?.startsWith(mark)) return true;
    const name = this.#oracle().at(position);
    if (name === undefined) return false;
    return !name.isTold || (this.#mayKnowJournaled && name.number <= (this.#after.journaled.get(name.origin) ?? 0));
  }
}
