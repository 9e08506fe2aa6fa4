import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { atOnce } from '../../../replica/environment/turns.ts';
import { allRoughBytes, jsonPieces, roughBytes } from '../../../server/traffic/json-pieces.ts';
import { scaled } from '../../seed.ts';

const values = fc.anything({
  key: fc.string({ unit: 'binary' }),
  values: [
    fc.string({ unit: 'binary', maxLength: 60 }),
    fc.double(),
    fc.boolean(),
    fc.constant(null),
    fc.constant(undefined),
    fc.date({ noInvalidDate: true }),
    fc.constant('\uD83D\uDE97\uD83D'.repeat(9)),
  ],
  withNullPrototype: true,
  withSparseArray: true,
});

describe('JSON that is written in pieces', () => {
  it('equals the output of JSON.stringify, whatever the size of the pieces', async () => {
    await fc.assert(
      fc.property(values, fc.integer({ min: 1, max: 200 }), (value, size) => {
        expect([...jsonPieces({ value, list: [value] }, size)].join('')).toBe(JSON.stringify({ value, list: [value] }));
      }),
      { numRuns: scaled(2_000) },
    );
  });

  it('has pieces of about the requested size', () => {
    const rows = Array.from({ length: 5_000 }, (_, index) => ({ _id: `row ${index}`, text: '語'.repeat(index % 50) }));
    const pieces = [...jsonPieces({ data: { rows, long: 'x'.repeat(100_000) } }, 1_000)];
    expect(pieces.join('')).toBe(JSON.stringify({ data: { rows, long: 'x'.repeat(100_000) } }));
    expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(2_100);
  });
});

describe('the estimated size of a value', () => {
  it('is computed in several steps if it is large', () => {
    let seen = 0;
    const rows = Array.from({ length: 10_000 }, () => ({
      get number() {
        return ++seen;
      },
    }));
    const bytes = allRoughBytes(rows);
    bytes.next();
    expect(seen).toBeLessThan(1_000);
    expect(atOnce(bytes)).toBe(16 + 10_000 * (2 * 16 + 'number'.length));
  });

  it('is computed only as far as it matters', () => {
    expect(roughBytes(['x'.repeat(100), 1], 1_000)).toBe(100 + 3 * 16);
    const untouched = Array.from({ length: 1_000 }, () => ({
      get seen(): never {
        throw new Error('it was looked at');
      },
    }));
    expect(roughBytes(untouched, 1_000)).toBeGreaterThan(1_000);
  });
});
