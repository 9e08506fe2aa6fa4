/** Exact sums of decimals, which are texts, and of integers. */

/** Digits of an average beyond those of the sum. */
const moreDigits = 6;

/** An integer divided by ten to the power of `digits`. */
interface Scaled {
  readonly units: bigint;
  readonly digits: number;
}

export class DecimalSum {
  #sum: Scaled = { units: 0n, digits: 0 };

  add(value: string | number | bigint): void {
    this.#sum = sumOf(this.#sum, scaled(value));
  }

  subtract(value: string | number | bigint): void {
    const { units, digits } = scaled(value);
    this.#sum = sumOf(this.#sum, { units: -units, digits });
  }

  copy(): DecimalSum {
    const copy = new DecimalSum();
    copy.#sum = this.#sum;
    return copy;
  }

  get value(): string {
    return format(this.#sum);
  }

  /** Has up to six digits more than the sum, and is rounded towards zero. */
  dividedBy(count: number): string {
    const { units, digits } = shortest(this.#sum);
    return format({ units: (units * 10n ** BigInt(moreDigits)) / BigInt(count), digits: digits + moreDigits });
  }
}

function scaled(value: string | number | bigint): Scaled {
  const [whole = '', fraction = ''] = String(value).split('.');
  return { units: BigInt(whole + fraction), digits: fraction.length };
}

function sumOf(a: Scaled, b: Scaled): Scaled {
  const digits = Math.max(a.digits, b.digits);
  const unitsOf = (part: Scaled) =>
    part.digits === digits ? part.units : part.units * 10n ** BigInt(digits - part.digits);
  return { units: unitsOf(a) + unitsOf(b), digits };
}

/** Without zeros at the end of the fraction: they depend on numbers that may have been subtracted again. */
function shortest({ units, digits }: Scaled): Scaled {
  return digits > 0 && units % 10n === 0n ? shortest({ units: units / 10n, digits: digits - 1 }) : { units, digits };
}

function format(sum: Scaled): string {
  const { units, digits } = shortest(sum);
  const text = String(units < 0n ? -units : units).padStart(digits + 1, '0');
  const fraction = digits === 0 ? '' : `.${text.slice(-digits)}`;
  return `${units < 0n ? '-' : ''}${text.slice(0, text.length - digits)}${fraction}`;
}
