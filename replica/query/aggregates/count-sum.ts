/** Sums of counters, which add up as decimals do: 0.1 and 0.2 give 0.3. */
import { amountOfUnits, unitsOf } from '../../../common/amounts.ts';

const unitsInOne = unitsOf(1);

export class CountSum {
  /** The sum of safe integers, as long as it is safe itself. */
  #small = 0;
  #units = 0n;

  add(value: number | bigint): void {
    if (typeof value === 'bigint') this.#units += value * unitsInOne;
    else if (Number.isSafeInteger(value) && Number.isSafeInteger(this.#small + value)) this.#small += value;
    else this.#units += unitsOf(value);
  }

  subtract(value: number | bigint): void {
    this.add(-value);
  }

  copy(): CountSum {
    const copy = new CountSum();
    copy.#small = this.#small;
    copy.#units = this.#units;
    return copy;
  }

  /** Undefined if the sum is too large for a float. */
  get value(): number | undefined {
    return this.dividedBy(1);
  }

  dividedBy(count: number): number | undefined {
    const quotient = amountOfUnits((this.#units + unitsOf(this.#small)) / BigInt(count));
    return Number.isFinite(quotient) ? quotient : undefined;
  }
}
