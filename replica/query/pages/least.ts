/** Selects the least few of many documents, sorted. */
import type { Steps } from '../../environment/turns.ts';
import { sorted } from '../../values/merge-sort.ts';
import type { Ranked } from '../filters/order.ts';

/**
 * The least of many documents, in memory for somewhat more than twice as many as are wanted: whenever it is full it is
 * sorted and halved, and documents greater than the greatest one then kept are skipped. O(n log wanted).
 */
export class Least {
  readonly #wanted: number;
  readonly #compare: (a: Ranked, b: Ranked) => number;
  #gathered: Ranked[] = [];
  #greatest: Ranked | undefined;

  constructor(wanted: number, compare: (a: Ranked, b: Ranked) => number) {
    this.#wanted = wanted;
    this.#compare = compare;
  }

  /** Whether it should be reduced before more documents are added. */
  get isFull(): boolean {
    return this.#gathered.length >= 2 * this.#wanted;
  }

  add(ranked: Ranked): void {
    if (this.#wanted === 0) return;
    if (this.#greatest !== undefined && this.#compare(ranked, this.#greatest) > 0) return;
    this.#gathered.push(ranked);
  }

  /** @returns the least so far, sorted */
  *reduce(): Steps<readonly Ranked[]> {
    this.#gathered = yield* sorted(this.#gathered, this.#compare);
    if (this.#gathered.length >= this.#wanted) {
      this.#gathered.length = this.#wanted;
      this.#greatest = this.#gathered.at(-1);
    }
    return this.#gathered;
  }
}
