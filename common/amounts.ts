/**
 * Adds the amounts of counters as the decimal numbers that they stand for: 0.1 and 0.2 give 0.3. An integer counts as
 * it is. Any other float counts with its first 15 digits, and at most 15 places, so 0.30000000000000004 is 0.3, and
 * 1e-17 is 0. The order of the amounts does not matter.
 */
import { counterLimits } from './limits/counters.ts';

const { digits, exactPlaces } = counterLimits;

const powerOfTen = (exponent: number): bigint => BigInt(`1${'0'.repeat(exponent)}`);

/** The decimal places that are not noise in a number of this size. */
function placesAt(number: number): number {
  const whole = Math.trunc(Math.abs(number));
  return whole === 0 ? digits : whole >= 10 ** digits ? 0 : digits - String(whole).length;
}

/** A finite amount as a multiple of the last decimal place. */
export function unitsOf(amount: number): bigint {
  if (Number.isInteger(amount)) return BigInt(amount) * powerOfTen(digits);
  const places = placesAt(amount);
  return BigInt(amount.toFixed(places).replace('.', '')) * powerOfTen(digits - places);
}

/** The number for so many units, with at most 15 digits unless it is an integer. A half is rounded away from zero. */
export function amountOfUnits(units: bigint, mostPlaces: number = digits): number {
  const places = Math.min(mostPlaces, placesAt(Number(units / powerOfTen(digits))));
  const step = powerOfTen(digits - places);
  return Number(`${(units + (units < 0n ? -step : step) / 2n) / step}e-${places}`);
}

/** A fraction may have been rounded to its 15 digits, so the places after those are noise in the sum too. */
export function sumOfAmounts(amounts: readonly number[]): number {
  const short = sumOfShortAmounts(amounts);
  if (short !== undefined) return short;
  if (!amounts.every(Number.isFinite)) return amounts.reduce((sum, amount) => sum + amount);
  let units = 0n;
  let places: number = digits;
  for (const amount of amounts) {
    units += unitsOf(amount);
    if (!Number.isInteger(amount)) places = Math.min(places, placesAt(amount));
  }
  return amountOfUnits(units, Math.max(places, exactPlaces));
}

export const plus = (a: number, b: number): number => sumOfAmounts([a, b]);

export const minus = (a: number, b: number): number => sumOfAmounts([a, -b]);

/** Whether two numbers differ only by noise. */
export const isSameAmount = (a: number, b: number): boolean => a === b || minus(a, b) === 0;

const million = 1e6;

/** The fast path: most amounts are so few millionths that floats add them exactly. Undefined for the others. */
function sumOfShortAmounts(amounts: readonly number[]): number | undefined {
  let sum = 0;
  let size = 0;
  for (const amount of amounts) {
    const millionths = Math.round(amount * million);
    if (millionths / million !== amount) return undefined;
    sum += millionths;
    size += Math.abs(millionths);
  }
  return size < 10 ** digits ? sum / million : undefined;
}
