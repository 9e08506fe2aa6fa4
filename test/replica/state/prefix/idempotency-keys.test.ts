import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError, UnknownFormatError } from '../../../../common/errors.ts';
import { transactionLimits } from '../../../../common/limits/transactions.ts';
import { decodeKeyBlock, type KeyedTransaction } from '../../../../replica/codec/idempotency-codec.ts';
import { IdempotencyKeys } from '../../../../replica/state/prefix/idempotency-keys.ts';
import { scaled } from '../../../seed.ts';
import { damaged, damages, outcomeOf } from '../../crdt/damage.ts';

const day = transactionLimits.keyMilliseconds;
const timeOf = (milliseconds: number) => milliseconds * 1024;

/** Spread like a hash, and another for each number. */
const keyOf = (number: number): string =>
  [1, 2, 3, 4].map((part) => (Math.imul(number + part, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')).join('');

const keyed = (number: number, id = 'abcdefghijklmnopqrst'): KeyedTransaction => ({
  key: keyOf(number),
  fingerprint: 'f00dfeed',
  origin: `ann.${number % 3}`,
  number,
  results: [{ kind: 'DOCUMENT', documents: [{ collection: 'cars', id }] }],
});

function loaded(keys: IdempotencyKeys): IdempotencyKeys {
  const other = new IdempotencyKeys();
  for (const block of keys.blocksFrom(0)) other.load(block);
  return other;
}

const keysWith = (count: number, from = 0): IdempotencyKeys => {
  const keys = new IdempotencyKeys();
  for (let number = from; number < from + count; number++) keys.add(keyed(number), timeOf(number));
  return keys;
};

describe('idempotency keys', () => {
  it('return the transaction that counts, and unknown keys return none', () => {
    const keys = keysWith(5_000);
    for (const number of [0, 1, 777, 4_999]) expect(keys.find(keyOf(number))).toEqual(keyed(number));
    expect([keys.size, keys.has({ key: keyOf(5_000) }), keys.find(keyOf(-1))]).toEqual([5_000, false, undefined]);
  });

  it('keep results of every kind', () => {
    const keys = new IdempotencyKeys();
    const results = [
      { kind: 'IDS', ids: ['a', 'b'] },
      { kind: 'DOCUMENTS', documents: [] },
      { kind: 'DOCUMENT', documents: [{ collection: 'cars', id: 'vw' }] },
    ] as const;
    keys.add({ ...keyed(1), results }, 1);
    keys.add({ ...keyed(2), results: undefined }, 1);
    keys.add({ ...keyed(3), results: [] }, 1);
    expect([1, 2, 3].map((number) => keys.find(keyOf(number))?.results)).toEqual([results, undefined, []]);
  });

  it('P88: take at most 64 bytes of memory each, with an id of 20 characters', () => {
    const keys = keysWith(200_000, 2 ** 40);
    expect(keys.bytes / keys.size).toBeLessThan(64);
  });

  it('P88: are kept for a day by the newest time in the log', () => {
    const keys = new IdempotencyKeys();
    for (let number = 0; number < 2_000; number++) keys.add(keyed(number), timeOf(1_000));
    keys.add(keyed(2_000), timeOf(day + 1_000));
    expect(keys.size).toBe(2_001);
    for (let number = 2_001; number < 2_020; number++) keys.add(keyed(number), timeOf(day + 1_001));
    expect([keys.has(keyed(0)), keys.has(keyed(2_000)), keys.has(keyed(2_019))]).toEqual([false, true, true]);
    expect(keys.size).toBeLessThan(400);
  });

  it('P88: are the same for a replica that loaded them, whatever happens later', async () => {
    const steps = fc.array(fc.record({ count: fc.nat({ max: 400 }), pause: fc.constantFrom(0, 1, day / 3, 2 * day) }), {
      maxLength: 12,
    });
    await fc.assert(
      fc.property(steps, steps, (before, after) => {
        const one = new IdempotencyKeys();
        let [number, now] = [0, 0];
        const take = (all: readonly IdempotencyKeys[], { count, pause }: { count: number; pause: number }) => {
          now += pause;
          for (let left = count; left > 0; left--, number++)
            for (const keys of all) keys.add(keyed(number), timeOf(now));
        };
        for (const step of before) take([one], step);
        const other = loaded(one);
        for (const step of after) take([one, other], step);
        expect(other.blocksFrom(0)).toEqual(one.blocksFrom(0));
        for (let each = 0; each < number; each += 7) expect(other.has(keyed(each))).toBe(one.has(keyed(each)));
      }),
      { numRuns: scaled(15) },
    );
  });

  it('reach back to a stamp only if they have every key since, and always for 23 hours', async () => {
    const hour = day / 24;
    const step = fc.record({
      count: fc.nat({ max: 400 }),
      pause: fc.constantFrom(0, 1, hour, 11 * hour, day, 7 * day),
      behind: fc.constantFrom(0, hour),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
        let [keys, number, now] = [new IdempotencyKeys(), 0, day];
        const attempts: { stamp: number; number: number; at: number }[] = [];
        for (const { count, pause, behind } of steps) {
          now += pause;
          attempts.push({ stamp: keys.stampAt(now), number, at: now });
          for (let left = count; left >= 0; left--) keys.add(keyed(number++), timeOf(now - behind));
          keys = loaded(keys);
          for (const attempt of attempts) {
            if (!keys.has(keyed(attempt.number))) expect(keys.reachBackTo(attempt.stamp)).toBe(false);
            if (now - attempt.at <= 23 * hour) expect(keys.reachBackTo(attempt.stamp)).toBe(true);
          }
        }
      }),
      { numRuns: scaled(30) },
    );
  });

  it('do not reach back to a stamp whose keys went for their number, however young they were', () => {
    const keys = new IdempotencyKeys();
    const filling = (number: number) => keyed(number, 'x'.repeat(transactionLimits.keyBlockBytes / 2));
    const early = keys.stampAt(day);
    for (let number = 0; number <= transactionLimits.keyBlocks; number++)
      keys.add(filling(number), timeOf(day + number));
    const late = keys.stampAt(day + transactionLimits.keyBlocks);
    expect([keys.has(keyed(0)), keys.reachBackTo(early), keys.reachBackTo(late)]).toEqual([false, false, true]);
  });

  it('are written to disk in blocks, and only the changed blocks', () => {
    const keys = keysWith(1_000);
    const { oldest, newest } = keys;
    expect(oldest).toBe(0);
    const before = keys.blocksFrom(0);
    keys.add(keyed(1_000), timeOf(1_000));
    const changed = keys.blocksFrom(newest);
    expect(changed).toHaveLength(1);
    const other = new IdempotencyKeys();
    for (const block of [...before.slice(0, -1), ...changed]) other.load(block);
    expect([other.size, other.find(keyOf(1_000))]).toEqual([1_001, keyed(1_000)]);
  });

  it('are refused if they do not decode', async () => {
    const [block] = keysWith(3).blocksFrom(0);
    const bytes = block?.bytes ?? new Uint8Array();
    expect(() => decodeKeyBlock(Uint8Array.of(2, ...bytes.subarray(1)))).toThrow(UnknownFormatError);
    expect(() => decodeKeyBlock(bytes.subarray(0, -1))).toThrow(MalformedBytesError);
    await fc.assert(fc.property(damages, (damage) => void outcomeOf(() => decodeKeyBlock(damaged(bytes, damage)))));
  });
});
