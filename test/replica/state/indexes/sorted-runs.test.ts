import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { invariant } from '../../../../common/invariant.ts';
import type { EntryChange } from '../../../../replica/codec/index-codec.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { tupleOf } from '../../../../replica/query/indexes/index-shape.ts';
import { compareEntries, type IndexEntry } from '../../../../replica/query/indexes/sorted-index.ts';
import { SortedRuns } from '../../../../replica/state/indexes/sorted-runs.ts';
import { scaled } from '../../../seed.ts';

const unit = fc.constantFrom(...'\u0000ab\u007f\u00fd\u00fe\u00ff\ud7ff\ue000\uffff', '\ud83d', '\ude00', '😀');
const text = fc.oneof(
  { weight: 8, arbitrary: fc.string({ unit, maxLength: 3 }) },
  fc.integer({ min: 225, max: 260 }).map((length) => 'a'.repeat(length)),
);
const field = fc.oneof(
  text,
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.integer({ min: -2, max: 2 }),
  fc.constantFrom(undefined, null, true, false, -0, 2 ** 60, 2n ** 60n, [], { a: 1 }),
);
const entry = fc.record({ key: fc.oneof(field, fc.array(field, { maxLength: 3 }).map(tupleOf)), id: text });

/** Adds each entry that is absent, and deletes each that is present. @returns the merged batches, and what is due */
function sort(entries: readonly IndexEntry[], runBytes: number) {
  const blocks = new Map<number, Uint8Array>();
  let last = 0;
  const takeBlock = (number: number) => {
    const block = blocks.get(number);
    invariant(block !== undefined && blocks.delete(number), 'a block is taken once');
    return block;
  };
  const addBlock = (block: Uint8Array) => {
    blocks.set(++last, block);
    return last;
  };
  const runs = new SortedRuns({ addBlock, takeBlock }, runBytes);
  const present: IndexEntry[] = [];
  for (const one of entries) {
    const at = present.findIndex((other) => compareEntries(one, other) === 0);
    const isTaken = runs.add({ ...one, isAdded: at < 0 });
    if (at >= 0) expect(isTaken).toBe(true);
    if (at >= 0) present.splice(at, 1);
    else if (isTaken) present.push(one);
  }
  const merged: EntryChange[] = [];
  atOnce(runs.merge((batch) => merged.push(...batch)));
  expect(blocks.size).toBe(0);
  return { merged, due: present.sort(compareEntries) };
}

describe('sorted runs', () => {
  it('give what is left of the changes in the order of entries, and free their blocks', async () => {
    const entries = fc.tuple(fc.array(entry, { minLength: 1, maxLength: 80, size: 'max' }), fc.array(fc.nat()));
    await fc.assert(
      fc.property(entries, fc.constantFrom(0, 300, 100_000), ([some, again], runBytes) => {
        const { merged, due } = sort([...some, ...again.flatMap((at) => some[at % some.length] ?? [])], runBytes);
        expect(merged.map((change, at) => [change.isAdded, compareEntries(change, due[at] ?? change)])).toEqual(
          due.map(() => [true, 0]),
        );
      }),
      { numRuns: scaled(200) },
    );
  });

  it('take the usual keys, and cancel changes across the end of a batch', () => {
    const usual = Array.from({ length: 1_500 }, (_, at) => ({ key: [`é${(at * 7) % 50}`, -at / 4], id: `${at}` }));
    const { merged } = sort([...usual, ...usual, ...usual], 30_000);
    expect(merged.map(({ id }) => id)).toEqual(usual.sort(compareEntries).map(({ id }) => id));
  });
});
