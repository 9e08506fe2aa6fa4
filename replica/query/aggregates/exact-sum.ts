/**
 * Exact sums of numbers. The order of the numbers does not matter, so all replicas have the same sum to the last bit;
 * sums of doubles depend on it, as (0.1 + 0.2) + 0.3 differs from 0.1 + (0.2 + 0.3).
 * A finite double is an integer times a power of two. The sum keeps one integer for each 64 powers.
 * Source: the small superaccumulator of Neal, Fast Exact Summation Using Small and Large Superaccumulators
 * (arXiv:1505.05571, 2015), with integers of any size in place of its carries.
 */
import { maximumUint64, minimumInt64 } from '../../values/value.ts';

/** The least positive double is 2 to this power, so every double is an integer times it. */
const leastPower = -1074;
/** So a sum has 33 parts at most, whatever the sizes of its numbers. */
const powersInPart = 64;
/** The bits of a result beyond those of a double decide how it is rounded. */
const keptBits = 64;

const double = new DataView(new ArrayBuffer(8));

export class ExactSum {
  /** The sum of safe integers, as long as it is safe itself. */
  #small = 0;
  /** Integers by the power of two that they are multiplied with, as its distance from the least one. */
  readonly #parts = new Map<number, bigint>();

  add(value: number | bigint): void {
    if (typeof value === 'bigint') this.#addPart(-leastPower, value);
    else if (Number.isSafeInteger(value) && Number.isSafeInteger(this.#small + value)) this.#small += value;
    else this.#addDouble(value);
  }

  subtract(value: number | bigint): void {
    this.add(-value);
  }

  copy(): ExactSum {
    const copy = new ExactSum();
    copy.#small = this.#small;
    for (const [power, integer] of this.#parts) copy.#parts.set(power, integer);
    return copy;
  }

  /**
   * An exact integer if the sum is one of 64 bits, a bigint only if no double holds it. Otherwise the nearest double;
   * undefined if there is none.
   */
  get value(): number | bigint | undefined {
    const total = this.#total();
    const whole = total >> BigInt(-leastPower);
    const isInteger = whole << BigInt(-leastPower) === total;
    if (!isInteger || whole < minimumInt64 || whole > maximumUint64) return nearestDouble(total, 1n);
    const number = Number(whole);
    return BigInt(number) === whole ? number : whole;
  }

  /** The nearest double of the sum divided by a count; undefined if there is none. */
  dividedBy(count: number): number | undefined {
    return nearestDouble(this.#total(), BigInt(count));
  }

  #addDouble(value: number): void {
    double.setFloat64(0, value);
    const high = double.getUint32(0);
    const exponent = (high >>> 20) & 0x7ff;
    const fraction = (high & 0xfffff) * 2 ** 32 + double.getUint32(4);
    // The least exponent stands for numbers without the implicit first bit.
    const integer = BigInt(exponent === 0 ? fraction : fraction + 2 ** 52);
    this.#addPart(Math.max(exponent - 1, 0), value < 0 ? -integer : integer);
  }

  #addPart(power: number, integer: bigint): void {
    const shift = power % powersInPart;
    const part = power - shift;
    this.#parts.set(part, (this.#parts.get(part) ?? 0n) + (integer << BigInt(shift)));
  }

  /** The sum as a multiple of the least power. */
  #total(): bigint {
    let total = BigInt(this.#small) << BigInt(-leastPower);
    for (const [power, integer] of this.#parts) total += integer << BigInt(power);
    return total;
  }
}

/** The double nearest to a fraction of multiples of the least power; undefined if it is too large. */
function nearestDouble(numerator: bigint, denominator: bigint): number | undefined {
  if (numerator === 0n) return 0;
  if (numerator < 0n) {
    const nearest = nearestDouble(-numerator, denominator);
    // Not -nearest, which may be -0.
    return nearest === undefined ? undefined : 0 - nearest;
  }
  const size = numerator;
  // Up to here, doubles are all multiples of the least power.
  if (size < denominator << 53n) return Number(nearestInteger(size, denominator)) * 2 ** leastPower;
  // Enough bits for the quotient, and one more that says whether something is left.
  const shift = Math.max(0, keptBits + bitsOf(denominator) - bitsOf(size));
  const shifted = size << BigInt(shift);
  const quotient = shifted / denominator;
  const dropped = Math.max(0, bitsOf(quotient) - keptBits);
  const kept = quotient >> BigInt(dropped);
  const isExact = (kept << BigInt(dropped)) * denominator === shifted;
  const power = leastPower - shift + dropped - 1;
  const half = Math.trunc(power / 2);
  const nearest = Number((kept << 1n) | (isExact ? 0n : 1n)) * 2 ** half * 2 ** (power - half);
  return Number.isFinite(nearest) ? nearest : undefined;
}

/** Rounds a positive fraction; a half to the even integer. */
function nearestInteger(numerator: bigint, denominator: bigint): bigint {
  const quotient = numerator / denominator;
  const twice = 2n * (numerator % denominator);
  const isUp = twice > denominator || (twice === denominator && quotient % 2n === 1n);
  return isUp ? quotient + 1n : quotient;
}

/** The bits of a positive integer, or up to three more. */
const bitsOf = (integer: bigint): number => integer.toString(16).length * 4;
