/** Accumulators: each takes the values of one computation over a group of documents, and gives back its result. */

import { compareDecimals, isDecimal } from '../../values/decimal.ts';
import { compareValues, type Value } from '../../values/value.ts';
import { CountedList } from '../structures/counted-list.ts';
import { CountSum } from './count-sum.ts';
import { DecimalSum } from './decimal-sum.ts';
import { ExactSum } from './exact-sum.ts';

export type ComputationKind = 'sum' | 'avg' | 'min' | 'max' | 'countValues';

export interface Accumulator {
  /** Leaves out values that the computation does not take. */
  add(value: Value): void;
  /** Takes out a value that was added. */
  remove(value: Value): void;
  /** Null if no value counts. */
  readonly result: Value;
  /** @param retained counts what the copy retains from now on */
  copy(retained: Retained): Accumulator;
}

/** Which values are numbers to a computation, and how it sums and compares them. */
interface Numbers<Numeric extends Value> {
  readonly has: (value: Value) => value is Numeric;
  /** 0 only for the same number in the same form. */
  readonly compare: (a: Numeric, b: Numeric) => number;
  readonly newSum: () => Summing<Numeric>;
}

interface Summing<Numeric> {
  readonly add: (value: Numeric) => void;
  readonly subtract: (value: Numeric) => void;
  readonly value: Value | undefined;
  readonly dividedBy: (count: number) => Value | undefined;
  readonly copy: () => Summing<Numeric>;
}

const plainNumbers: Numbers<number | bigint> = {
  has: (value) => typeof value === 'number' || typeof value === 'bigint',
  compare: (a, b) => compareValues(a, b) || Number(typeof a === 'bigint') - Number(typeof b === 'bigint'),
  newSum: () => new ExactSum(),
};

const decimals: Numbers<string | number | bigint> = {
  has: (value): value is string | number | bigint =>
    typeof value === 'string' ? isDecimal(value) : typeof value === 'bigint' || Number.isSafeInteger(value),
  compare: (a, b) => compareDecimals(String(a), String(b)) || compareValues(a, b),
  newSum: () => new DecimalSum(),
};

const counts: Numbers<number | bigint> = { ...plainNumbers, newSum: () => new CountSum() };

/** `decimals` are texts and integers, and so are their results. `counts` are floats that add up as decimals do. */
export type NumberKind = 'floats' | 'decimals' | 'counts';

export interface AccumulatorOptions {
  readonly numbers: NumberKind;
  /** Given if values will be removed. The least and the greatest value then take memory for all of them. */
  readonly retained: Retained | undefined;
}

/** Counts the memory of all values that accumulators retain. */
export interface Retained {
  bytes: number;
}

/** An estimate for a list that is kept sorted. */
const bytesOf = (value: number | bigint | string): number =>
  typeof value === 'number' ? 16 : 32 + String(value).length;

export const accumulatorOf = (kind: ComputationKind, options: AccumulatorOptions): Accumulator =>
  options.numbers === 'decimals'
    ? accumulatorOfNumbers(kind, decimals, options.retained)
    : accumulatorOfNumbers(kind, options.numbers === 'counts' ? counts : plainNumbers, options.retained);

function accumulatorOfNumbers<Numeric extends string | number | bigint>(
  kind: ComputationKind,
  numbers: Numbers<Numeric>,
  retained: Retained | undefined,
): Accumulator {
  switch (kind) {
    case 'sum':
    case 'avg':
      return new Sum(numbers, kind === 'avg');
    case 'countValues':
      return new Count();
    default:
      return retained ? new SortedNumbers(numbers, kind, retained) : new Extreme(numbers, kind);
  }
}

class Sum<Numeric extends Value> implements Accumulator {
  readonly #numbers: Numbers<Numeric>;
  #sum: Summing<Numeric>;
  readonly #isAverage: boolean;
  #count = 0;

  constructor(numbers: Numbers<Numeric>, isAverage: boolean) {
    this.#numbers = numbers;
    this.#sum = numbers.newSum();
    this.#isAverage = isAverage;
  }

  add(value: Value): void {
    if (!this.#numbers.has(value)) return;
    this.#sum.add(value);
    this.#count += 1;
  }

  remove(value: Value): void {
    if (!this.#numbers.has(value)) return;
    this.#sum.subtract(value);
    this.#count -= 1;
  }

  get result(): Value {
    if (this.#count === 0) return null;
    return (this.#isAverage ? this.#sum.dividedBy(this.#count) : this.#sum.value) ?? null;
  }

  copy(): Accumulator {
    const copy = new Sum(this.#numbers, this.#isAverage);
    copy.#sum = this.#sum.copy();
    copy.#count = this.#count;
    return copy;
  }
}

class Count implements Accumulator {
  result = 0;

  add(): void {
    this.result += 1;
  }

  remove(): void {
    this.result -= 1;
  }

  copy(): Accumulator {
    const copy = new Count();
    copy.result = this.result;
    return copy;
  }
}

/** The least or the greatest number, if none is removed. */
class Extreme<Numeric extends Value> implements Accumulator {
  readonly #numbers: Numbers<Numeric>;
  readonly #direction: number;
  #extreme: Numeric | undefined;

  constructor(numbers: Numbers<Numeric>, kind: 'min' | 'max') {
    this.#numbers = numbers;
    this.#direction = kind === 'min' ? -1 : 1;
  }

  add(value: Value): void {
    if (!this.#numbers.has(value)) return;
    const isBeyond = this.#extreme === undefined || this.#numbers.compare(value, this.#extreme) * this.#direction > 0;
    if (isBeyond) this.#extreme = value;
  }

  remove(): never {
    throw new Error('an extreme does not know the value after it');
  }

  get result(): Value {
    return this.#extreme ?? null;
  }

  copy(): Accumulator {
    const copy = new Extreme(this.#numbers, this.#direction < 0 ? 'min' : 'max');
    copy.#extreme = this.#extreme;
    return copy;
  }
}

/** The least or the greatest of numbers that come and go. */
class SortedNumbers<Numeric extends string | number | bigint> implements Accumulator {
  readonly #numbers: Numbers<Numeric>;
  readonly #isLeast: boolean;
  readonly #retained: Retained;
  #sorted = new CountedList<Numeric>([]);

  constructor(numbers: Numbers<Numeric>, kind: 'min' | 'max', retained: Retained) {
    this.#numbers = numbers;
    this.#isLeast = kind === 'min';
    this.#retained = retained;
  }

  add(value: Value): void {
    if (!this.#numbers.has(value)) return;
    this.#sorted.insertAt(this.#placeOf(value), value);
    this.#retained.bytes += bytesOf(value);
  }

  remove(value: Value): void {
    if (!this.#numbers.has(value)) return;
    this.#sorted.deleteAt(this.#placeOf(value));
    this.#retained.bytes -= bytesOf(value);
  }

  get result(): Value {
    return this.#sorted.at(this.#isLeast ? 0 : this.#sorted.length - 1) ?? null;
  }

  copy(retained: Retained): Accumulator {
    const copy = new SortedNumbers(this.#numbers, this.#isLeast ? 'min' : 'max', retained);
    copy.#sorted = this.#sorted.fork();
    return copy;
  }

  #placeOf(value: Numeric): number {
    return this.#sorted.countWhile((other) => this.#numbers.compare(other, value) < 0);
  }
}
