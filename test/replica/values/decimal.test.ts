import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decimalKey, isDecimal } from '../../../replica/values/decimal.ts';
import { compareStrings } from '../../../replica/values/value.ts';
import { scaled } from '../../seed.ts';

describe('a decimal', () => {
  it.each(['0', '-0', '12.50', '-0.001', '123456789012345678901234567890.5'])('is a number such as %s', (text) => {
    expect(isDecimal(text)).toBe(true);
  });

  it.each(['', '.5', '5.', '01', '+1', '1e3', '1,5', ' 1', 'NaN', '1'.repeat(1000)])('is not %j', (text) => {
    expect(isDecimal(text)).toBe(false);
  });

  it('has a key that sorts by value, and is the same for equal numbers', async () => {
    const digits = fc.string({ unit: fc.constantFrom('0', '1', '5', '9'), maxLength: 4 });
    const decimals = fc
      .tuple(fc.boolean(), fc.bigInt(0n, 20_000n), digits)
      .map(([isNegative, whole, fraction]) => `${isNegative ? '-' : ''}${whole}${fraction && `.${fraction}`}`);
    await fc.assert(
      fc.property(decimals, decimals, (a, b) => {
        // Doubles hold numbers with so few digits apart.
        expect(Math.sign(compareStrings(decimalKey(a), decimalKey(b)))).toBe(Math.sign(Number(a) - Number(b)) + 0);
      }),
      { numRuns: scaled(2_000) },
    );
  });
});
