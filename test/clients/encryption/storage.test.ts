import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { encryptedStorage, eraseStorage } from '../../../clients/encryption/encryption.ts';
import { headerKey } from '../../../clients/storage/encryption-port.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { scaled } from '../../seed.ts';
import { all, describeStorage, set } from '../outbox/storage-contract.ts';
import { failed, key, otherKey } from './keys.ts';
import { storages } from './storages.ts';

describe.each(Object.entries(storages))('over %s', (_, create) => {
  describeStorage('the contract', () => {
    const inner = create();
    return () => encryptedStorage(inner, async () => key);
  });

  it('shows no name and no value, of moved entries or of new ones', async () => {
    const inner = create();
    const former = { 'secret a': 'secret', ['secret'.repeat(100)]: { secret: 1 } };
    const added = { 'secret b': new TextEncoder().encode('secret') };
    await set(inner, former);

    await set(encryptedStorage(inner, key), added);

    const textOf = (part: unknown) => (part instanceof Uint8Array ? Buffer.from(part).toString() : inspect(part));
    expect([...(await inner.read(''))].flat().map(textOf).join()).not.toContain('secret');
    expect(await all(encryptedStorage(inner, key))).toEqual({ ...former, ...added });
  });

  it('fails under a wrong key and changes nothing, until the app erases the store', async () => {
    const inner = create();
    const right = encryptedStorage(inner, key);
    const wrong = encryptedStorage(inner, otherKey);
    await set(right, { a: 1 });
    await set(inner, { 'last user': 'of a plain tab' });
    const before = await all(inner);

    await expect(wrong.read('absent ')).rejects.toMatchObject(failed);
    await expect(set(wrong, { a: 2 })).rejects.toMatchObject(failed);
    expect(await all(inner)).toEqual(before);

    await eraseStorage(inner);
    await set(wrong, { b: 2 });
    await expect(right.read('absent ')).rejects.toMatchObject(failed);
    await expect(set(right, { a: 3 })).rejects.toMatchObject(failed);
    expect(await all(wrong)).toEqual({ b: 2 });
  });
});

async function filled() {
  const inner = memoryStorage();
  const storage = encryptedStorage(inner, key);
  await set(storage, { a: 'one', b: 'two' });
  const stored = [...(await inner.read(''))].flatMap(([name, bytes]) =>
    bytes instanceof Uint8Array ? [{ name, bytes }] : [],
  );
  return { inner, storage, stored };
}

it('refuses a value with any changed byte, a shortened one, a swapped one and a plain one', async () => {
  const { inner, storage, stored } = await filled();
  expect(stored).toHaveLength(2);
  for (const { name, bytes } of stored) {
    const flipped = Array.from(bytes, (byte, place) => bytes.with(place, byte ^ 1));
    const swapped = stored.find((other) => other.name !== name)?.bytes;
    for (const value of [...flipped, bytes.slice(0, -1), new Uint8Array(), swapped, 'one']) {
      await set(inner, { [name]: value });
      await expect(all(storage)).rejects.toMatchObject(failed);
      await expect(storage.update(['a', 'b'], (found) => found)).rejects.toMatchObject(failed);
    }
    await set(inner, { [name]: bytes });
  }
  expect(await all(storage)).toEqual({ a: 'one', b: 'two' });
});

it('repeats no nonce for another value, even without random numbers', async ({ onTestFinished }) => {
  const noncesOf = async () => (await filled()).stored.map(({ bytes }) => bytes.slice(0, 24).join());
  expect(new Set([...(await noncesOf()), ...(await noncesOf())]).size).toBe(4);

  onTestFinished(() => void vi.unstubAllGlobals().restoreAllMocks());
  vi.stubGlobal('crypto', undefined);
  vi.spyOn(Math, 'random').mockReturnValue(0.5);
  expect(new Set(await noncesOf()).size).toBe(2);
});

it('tells a wrong key without the header, and a newer format by it', async () => {
  const { inner } = await filled();
  await set(inner, { [headerKey]: undefined });
  await expect(encryptedStorage(inner, otherKey).read('absent ')).rejects.toMatchObject(failed);
  expect(await all(encryptedStorage(inner, key))).toEqual({ a: 'one', b: 'two' });

  await set(inner, { [headerKey]: '2 abc' });
  await expect(all(encryptedStorage(inner, key))).rejects.toThrow('a newer release');
});

it('gives a store to one of two keys that race for it', async () => {
  const inner = memoryStorage();
  const results = await Promise.allSettled([key, otherKey].map((own) => set(encryptedStorage(inner, own), { a: 1 })));
  expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: failed }]);
});

it('asks for the key once for all calls that wait, and again until it is right', async () => {
  const { inner } = await filled();
  const ask = vi.fn(async () => key);
  ask.mockRejectedValueOnce(new Error('locked')).mockResolvedValueOnce(key.slice(1)).mockResolvedValueOnce(otherKey);
  const storage = encryptedStorage(inner, ask);

  for (const message of ['locked', '32 bytes', 'another key']) {
    const refusal = { reason: { ...failed, message: expect.stringContaining(message) } };
    expect(await Promise.allSettled([all(storage), set(storage, { a: 0 })])).toMatchObject([refusal, refusal]);
  }
  await all(storage);
  await storage.close?.();

  expect(await all(storage)).toEqual({ a: 'one', b: 'two' });
  expect(ask).toHaveBeenCalledTimes(4);
});

it.each([undefined, 32, 'x'.repeat(32), new Uint8Array(16), new Uint32Array(8)])('refuses the key %s', (bad) => {
  expect(() => Reflect.apply(encryptedStorage, undefined, [memoryStorage(), bad])).toThrow('key must be 32 bytes');
});

it('keeps any text as a name and as a value, and finds it by each prefix', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', ' ', '\n', '"', '\ufeff', '\ud83d', '\ude00'), size: 'medium' });
  const property = fc.property(text, text, fc.nat(100), async (name, value, length) => {
    const storage = encryptedStorage(memoryStorage(), key);
    await set(storage, { [name]: value });
    expect([...(await storage.read(name.slice(0, length)))]).toEqual([[name, value]]);
  });
  await fc.assert(property, { numRuns: scaled(100) });
});

it('fetches no rows and no files for a small read', async () => {
  const inner = memoryStorage();
  const storage = encryptedStorage(inner, key);
  const names = ['copy state', 'copy rows a 0 ', 'leader', 'load rows a 1 ', 'file chunk a 1 ', 'file chunk a 10 '];
  await storage.update([], () => new Map(names.map((name) => [`1 "subject ann" ${name}`, 0])));
  const read = vi.spyOn(inner, 'read');

  for (const name of names) await storage.read(`1 "subject ann" ${name}`);

  expect(new Set(read.mock.settledResults.map(({ value }) => value.size))).toEqual(new Set([1]));
});
