/** What every `DeviceStorage` promises. */
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { scaled } from '../../seed.ts';

export const set = (storage: DeviceStorage, values: object) =>
  storage.update([], () => new Map(Object.entries(values)));
export const all = async (storage: DeviceStorage) => Object.fromEntries(await storage.read(''));

/** @param create makes an empty storage, and returns a function that opens it as a further tab would */
export function describeStorage(name: string, create: () => () => DeviceStorage): void {
  describe(name, () => {
    it('reads by prefix, in order, what a map would have', async () => {
      const key = fc.string({ unit: fc.constantFrom('a', 'b', ' ', '\uffff', '😀'), maxLength: 3 });
      const change = fc.array(fc.tuple(key, fc.constantFrom(undefined, null, 0, '', { a: [1] })));
      const property = fc.property(fc.array(change, { maxLength: 4 }), key, async (changes, prefix) => {
        const open = create();
        const storage = open();
        await Promise.all(changes.map((entries) => storage.update([], () => new Map(entries))));
        const kept = [...new Map(changes.flat())].filter(
          ([key, value]) => key.startsWith(prefix) && value !== undefined,
        );
        expect([...(await open().read(prefix))]).toEqual(kept.sort(([one], [other]) => (one < other ? -1 : 1)));
      });
      await fc.assert(property, { numRuns: scaled(50) });
    });

    it('gives a change the entries that it asks for, as far as they exist', async () => {
      const storage = create()();
      void set(storage, { a: 1, b: 2 });
      await storage.update(['a', 'c'], (found) => new Map([['found', [...found]]]));
      expect(await all(storage)).toEqual({ a: 1, b: 2, found: [['a', 1]] });
    });

    it('loses no update of tabs that race', async () => {
      const open = create();
      const count = (tab: DeviceStorage) =>
        tab.update(['n'], (found) => new Map([['n', Number(found.get('n') ?? 0) + 1]]));
      await Promise.all([open(), open()].flatMap((tab) => Array.from({ length: 20 }, () => count(tab))));
      expect(await all(open())).toEqual({ n: 40 });
    });

    it('makes a change of megabytes in many entries at once', async () => {
      const storage = create()();
      const entries = Array.from({ length: 130 }, (_, at) => [`key ${at}`, String(at).padEnd(20_000)]);
      const values = Object.fromEntries(entries);
      void set(storage, values);
      expect(await all(storage)).toEqual(values);
    });

    it('keeps long keys apart and in order', async () => {
      const storage = create()();
      const long = 'ü'.repeat(5_000);
      const keys = [long, ...[...'abcdef'].map((last) => `${long} ${last}`)];
      await storage.update([], () => new Map(keys.map((key, at) => [key, at])));
      await storage.update([`${long} c`], (found) => new Map([...found.keys()].map((key) => [key, undefined])));
      expect([...(await storage.read(`${long} `)).values()]).toEqual([1, 2, 4, 5, 6]);
    });

    it('keeps what JSON would change', async () => {
      const open = create();
      const values = { a: Uint8Array.of(1, 2), b: [undefined, 2n ** 62n, Infinity, '\ud800'], c: new Map([[1, 2]]) };
      await set(open(), values);
      expect(await all(open())).toEqual(values);
    });

    it('keeps bytes, up to a megabyte, and of a view only its own', async () => {
      const open = create();
      const whole = new Uint8Array(randomBytes(2 ** 20));
      const values = { empty: new Uint8Array(), view: whole.subarray(3, 8), whole };
      await set(open(), values);

      const kept = [...(await open().read('')).values()];
      await open().update(['view', 'whole'], (found) => {
        kept.splice(3, 2, ...found.values());
        return new Map();
      });

      // The whole buffer, as that is what a Blob or a request may be given.
      const hexOf = (value: unknown) => value instanceof Uint8Array && Buffer.from(value.buffer).toString('hex');
      const written = [values.empty, values.view, whole, values.view, whole];
      expect(kept.map(hexOf)).toEqual(written.map((bytes) => hexOf(bytes.slice())));
    });

    it('opens again after it was closed, and leaves other tabs open', async () => {
      const open = create();
      const [storage, other] = [open(), open()];
      await all(other);
      await Promise.all([set(storage, { a: 1 }), storage.close?.(), set(storage, { b: 2 }), storage.close?.()]);
      expect([await all(other), await all(storage)]).toEqual(Array(2).fill({ a: 1, b: 2 }));
    });

    it('goes on after a change that throws', async () => {
      const storage = create()();
      await expect(storage.update([], () => expect.unreachable('wrong'))).rejects.toThrow('wrong');
      await set(storage, { a: 1 });
      expect(await all(storage)).toEqual({ a: 1 });
    });
  });
}
