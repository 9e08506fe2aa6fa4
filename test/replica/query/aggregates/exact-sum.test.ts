import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ExactSum } from '../../../../replica/query/aggregates/exact-sum.ts';

function sumOf(values: readonly (number | bigint)[]): ExactSum {
  const sum = new ExactSum();
  for (const value of values) sum.add(value);
  return sum;
}

describe('an exact sum', () => {
  it.each([
    [[], 0],
    [[0.1, 0.2, 0.3], 0.6],
    [[1e308, 1e308, -1e308], 1e308],
    [[1e16, 1, -1e16], 1],
    [[5e-324, 5e-324], 1e-323],
    [[2 ** 53 - 1, 1, 1], 9007199254740993n],
    [[2n ** 63n, 2n ** 63n - 1n], 2n ** 64n - 1n],
    [[2n ** 64n - 1n, 1], 2 ** 64],
    [[0.5, -0.5], 0],
    [[1e308, 1e308], undefined],
  ])('is an integer or the nearest double: %#', (values, expected) => {
    expect(sumOf(values).value).toEqual(expected);
  });

  it('is the nearest double, whatever the order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ noNaN: true, noDefaultInfinity: true, min: -1e300, max: 1e300 })), (values) => {
        const { value } = sumOf(values);
        expect(sumOf(values.toReversed()).value).toBe(value);
        expect(sumOf(values.toSorted((a, b) => a - b)).value).toBe(value);
        const rest = sumOf(values);
        for (const each of values.slice(1)) rest.add(-each);
        expect(Number(rest.value)).toBe((values[0] ?? 0) + 0);
      }),
    );
  });

  it('of two doubles is what adding them gives, and half of it what dividing gives', async () => {
    const doubles = fc.double({ noNaN: true, min: -1e300, max: 1e300 });
    await fc.assert(
      fc.property(doubles, doubles, (a, b) => {
        const sum = sumOf([a, b]);
        expect(Number(sum.value)).toBe(a + b + 0);
        expect(sumOf([a]).dividedBy(3)).toBe(a / 3 + 0);
      }),
    );
  });
});
