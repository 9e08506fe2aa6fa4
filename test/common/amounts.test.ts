import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { sumOfAmounts } from '../../common/amounts.ts';

it.each([
  [[0.1, 0.2], 0.3],
  [[0.3, -0.1, -0.1, -0.1], 0],
  [[0.30000000000000004, -0.3], 0],
  [[100.38999999999999, 0.01], 100.4],
  [[4, -1e-17], 4],
  [[1e-15, 2e-15], 3e-15],
  [[0.123456789012345, 0.000000000000001], 0.123456789012346],
  [[9999999999999.98, 0.01], 9999999999999.99],
  [[1e17, 0.01, -1e17], 0.01],
  [[99999999999.99, 0.000001, -99999999999.99], 0.000001],
  [[Number.MAX_SAFE_INTEGER - 1, 1], Number.MAX_SAFE_INTEGER],
  [[-1 / 3, -1 / 3, -10], -10.6666666666667],
  [[1e300, 1e300], 2e300],
  [[1, Number.POSITIVE_INFINITY], Number.POSITIVE_INFINITY],
])('sums %j to %d', (amounts, sum) => {
  expect(sumOfAmounts(amounts)).toBe(sum);
});

it('adds any decimal numbers exactly while they and their sum have 15 digits', () => {
  const integers = fc.array(fc.integer({ min: -1e14, max: 1e14 }), { maxLength: 9 });
  fc.assert(
    fc.property(integers, fc.integer({ min: 0, max: 15 }), (parts, places) => {
      const shifted = (integer: number) => Number(`${integer}e-${places}`);
      expect(sumOfAmounts(parts.map(shifted))).toBe(shifted(parts.reduce((sum, part) => sum + part, 0)));
    }),
  );
});
