/** What counters make of decimal, noisy and large amounts. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { BadUserInputError } from '../../../common/errors.ts';
import { emptyCounter, floatValue } from '../../../replica/crdt/counter.ts';
import type { Totals } from '../../../replica/crdt/totals.ts';
import { nothing, Sight } from './people.ts';

const empty = nothing.by('Eve', 1, (pen) => pen.upsert({}));

const counted = (sight: Sight, ...amounts: readonly number[]): Sight =>
  amounts.reduce((before, by) => before.by('Ann', 20, (pen) => pen.increment('n', by)), sight);

const cellsIn = ({ state }: Sight) => state?.root.map?.get('n')?.counter?.cells ?? [];

/** A cell of Ann with any totals, as release 0.4.0 may have stored it. */
function stored(after: Totals): Sight {
  const before = { up: 0, down: 0 };
  const operations = [{ kind: 'increment', path: ['n'], birth: 1, before, after, isDefault: false } as const];
  return empty.and(new Sight([{ by: 'Ann', number: 1, time: 10, operations, seen: new Set() }]));
}

it.each([
  [[0.1, 0.2], 0.3],
  [[0.3, -0.1, -0.1, -0.1], 0],
  [[5, -1, -1e-17], 4],
  [[0.1 + 0.2, 100.39 - 100.38, 100.08], 100.39],
  [[0.01, 1e14, -1e14], 0.01],
  [[9e15, -9e15, 1, 0.5], 1.5],
])('counts %j as %d', (amounts, n) => {
  expect(counted(empty, ...amounts).json).toEqual({ n });
});

it('collects no noise', () => {
  expect(counted(empty, ...Array<number>(200).fill(0.1)).json).toEqual({ n: 20 });
});

it('keeps amounts of any two decimal places exact, whoever counts them', () => {
  const cents = fc.oneof(fc.integer({ min: -999, max: 999 }), fc.integer({ min: -1e14, max: 1e14 }));
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom('Ann', 'Bob'), cents), { minLength: 1, maxLength: 9 }), (steps) => {
      const sight = steps.reduce((at, [name, by]) => at.by(name, 20, (pen) => pen.increment('n', by / 100)), empty);
      expect(sight.json).toEqual({ n: steps.reduce((sum, [, by]) => sum + by, 0) / 100 });
    }),
  );
});

it.each([1e17, -1e17, Number.MAX_VALUE])('refuses %d, and names the field', (by) => {
  expect(() => counted(empty, by)).toThrow(BadUserInputError);
  expect(() => counted(empty, by)).toThrow(`${by} cannot be added to n: a counter stays within ±9007199254740991`);
});

it('has few cells and room for a like after any number of large amounts', () => {
  let sight = empty;
  let likes = 0;
  for (let large = 9e15; large >= 9e13; large /= 10)
    for (let round = 0; round < 60; round++) {
      sight = counted(sight, 1, 0.01);
      likes += 101;
      try {
        sight = counted(sight, -large, large);
      } catch (error) {
        expect(error).toMatchObject({ code: 'BAD_USER_INPUT', message: expect.stringContaining('counted too much') });
      }
    }
  expect(sight.json).toEqual({ n: likes / 100 });
  expect(cellsIn(sight).length).toBeLessThan(10);
});

it('keeps one cell for amounts that use all their digits', () => {
  const thirds = counted(empty, ...Array<number>(300).fill(1 / 3));
  expect(thirds.json).toEqual({ n: expect.closeTo(100, 10) });
  expect(cellsIn(thirds)).toHaveLength(1);
});

it('refuses an amount that the one new cell of its transaction would swallow', () => {
  const both = () => empty.by('Ann', 20, (pen) => [1e14, 0.01].map((by) => pen.increment('n', by)));
  expect(both).toThrow(BadUserInputError);
});

it.each([
  [{ up: 1e17, down: 1e17 }, [1, 1, -0.5], 1.5],
  [{ up: 1e300, down: 1e300 }, [1], 1],
  [{ up: 1e17, down: 0 }, [-1e17, 1], 1],
  [{ up: 100.38999999999999, down: 0 }, [], 100.39],
  [{ up: 100.38999999999999, down: 0 }, [0.01, -100.4], 0],
  [{ up: 99.9999999999986, down: 0 }, [1], 100.999999999999],
  [{ up: 0.30000000000000004, down: 0 }, [1e-17, -0.3], 0],
])('counts on from the stored totals %j', (totals, amounts, n) => {
  expect(counted(stored(totals), ...amounts).json).toEqual({ n });
});

it('takes an upsert that has the value with its former noise', () => {
  const sight = stored({ up: 100.38999999999999, down: 0 });
  expect(sight.by('Bob', 30, (pen) => pen.upsert({ n: 100.38999999999999 })).json).toEqual({ n: 100.39 });
});

it('leaves out exactly the amounts of void increments', () => {
  const sight = counted(empty, 1000.1, 0.2, -0.7, 0.3, -0.1, -1000);
  const { json, state } = sight.voiding('Ann', 2).voiding('Ann', 5);
  expect(json).toEqual({ n: -0.3 });
  expect(floatValue(state?.root.map?.get('n')?.counter ?? emptyCounter)).toBeCloseTo(-0.3, 10);
});
