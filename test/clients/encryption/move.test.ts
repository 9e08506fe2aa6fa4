import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { sqliteStorage } from '../../../clients/storage/sqlite-storage.ts';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { scaled } from '../../seed.ts';
import { startTypeScript } from '../../servers/child.ts';
import { textOfFolder } from '../outbox/churn.ts';
import { bytesOf, drivers, newDatabase } from '../outbox/sqlite-handles.ts';
import { all, set } from '../outbox/storage-contract.ts';
import { key } from './keys.ts';
import { newFolder, storages } from './storages.ts';

const of = (user: string, entries: object) =>
  Object.fromEntries(Object.entries(entries).map(([name, value]) => [`1 "subject ${user}" ${name}`, value]));

const numbered = (prefix: string, length: number, value: unknown) =>
  Object.fromEntries(Array.from({ length }, (_, place) => [`${prefix} ${place} `, value]));

const copyOf = (length: number, version: string) => ({
  'copy manifest': '{}',
  'copy state': { scopes: [{ key: 's', chunks: Array(length).fill(version) }] },
  ...numbered('copy rows s', length, `secret ${version}`),
});

function storeOf(chunks: number) {
  const file = numbered('file chunk f', chunks, new TextEncoder().encode('secret'));
  const part = { ...copyOf(2, 'a'), ...file, 'outbox write w': { query: 'secret' } };
  return { 'last user': 'subject ann', ...of('ann', part), ...of('bob', part) };
}

const plainKeysOf = async (inner: DeviceStorage) => Object.keys(await all(inner)).filter((name) => name[0] !== '~');

/** Awaits `pause` before and after each call. */
function pausing(inner: DeviceStorage, pause: () => unknown): DeviceStorage {
  async function paused<Result>(call: () => Promise<Result>): Promise<Result> {
    await pause();
    return await call().finally(pause);
  }
  const { listKeys } = inner;
  return {
    read: (prefix) => paused(() => inner.read(prefix)),
    update: (...given) => paused(() => inner.update(...given)),
    onEnd: inner.onEnd,
    ...(listKeys && { listKeys: () => paused(listKeys) }),
  };
}

/** @returns false if the move has ended before this step */
function moveUntilKilled(inner: DeviceStorage, lastStep: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let step = 0;
    const mortal = pausing(inner, () => step++ >= lastStep && new Promise(() => resolve(true)));
    all(encryptedStorage(mortal, key)).then(() => resolve(false), reject);
  });
}

it.each(Object.entries(storages))('%s loses nothing if its move is killed at any step', async (_, create) => {
  const others = fc.dictionary(fc.stringMatching(/^[a-c ]{0,6}$/), fc.jsonValue({ maxDepth: 1 }), { maxKeys: 4 });
  const property = fc.property(fc.nat(10), others, fc.nat(10), async (chunks, more, secondKill) => {
    const entries = { ...more, ...storeOf(chunks) };
    let wasKilled = true;
    for (let step = 0; wasKilled; step += 1) {
      const inner = create();
      await set(inner, entries);
      wasKilled = await moveUntilKilled(inner, step);
      await moveUntilKilled(inner, secondKill);

      expect(await all(encryptedStorage(inner, key))).toEqual(entries);
      expect(await plainKeysOf(inner)).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: scaled(3) });
});

it('a folder loses nothing at a SIGKILL within a transaction, and keeps no plain value', async () => {
  const { path, storage } = newFolder();
  await set(storage, storeOf(10));
  await storage.close?.();

  await using child = startTypeScript('test/clients/encryption/move-process.ts', [path]);
  await child.said('dying');
  await child.end('SIGKILL');

  expect(await plainKeysOf(storage)).toHaveLength(20);
  expect(textOfFolder(path)).toContain('secret');
  expect(await all(encryptedStorage(storage, key))).toEqual(storeOf(10));
  expect(textOfFolder(path)).not.toContain('secret');
});

it('SQLite keeps no plain value, and after VACUUM no plain name', async () => {
  const database = newDatabase();
  const inner = sqliteStorage(drivers['expo-sqlite'](database));
  await set(inner, storeOf(200));
  expect(bytesOf(database).includes('secret')).toBe(true);

  await all(encryptedStorage(inner, key));

  expect(bytesOf(database).includes('secret')).toBe(false);
  database.exec('VACUUM');
  expect(bytesOf(database).includes('subject')).toBe(false);
});

it('two tabs move and write at once, while a plain tab stores rows and a mutation', async () => {
  const property = fc.property(fc.scheduler(), async (scheduler) => {
    const inner = memoryStorage();
    await set(inner, { ...storeOf(5), count: 0 });
    const slow = pausing(inner, () => scheduler.schedule(Promise.resolve()));
    const count = () =>
      encryptedStorage(slow, key).update(['count'], (found) => new Map([['count', Number(found.get('count')) + 1]]));
    const write = of('ann', { 'outbox write late': {} });
    const rows = of('ann', copyOf(4, 'b'));

    await scheduler.waitFor(Promise.all([count(), count(), set(slow, write).then(() => set(slow, rows))]));

    const expected = { ...storeOf(5), ...write, count: 2 };
    expect([expected, { ...expected, ...rows }]).toContainEqual(await all(encryptedStorage(inner, key)));
    expect(await plainKeysOf(inner)).toEqual([]);
  });
  await fc.assert(property, { numRuns: scaled(100) });
});

it("takes a plain tab's sign-out and scopes, but not its half download of an unsent file", async () => {
  const inner = memoryStorage();
  const file = { 'file entry f': { chunks: 1, own: {} }, 'file chunk f 0 ': Uint8Array.of(1, 2) };
  const half = { 'file entry f': { chunks: 0, restBytes: 1 }, 'file chunk f 0 ': Uint8Array.of(1) };
  await set(encryptedStorage(inner, key), {
    'last user': 'ann',
    'device ann': 1,
    ...of('ann', { ...file, scopes: ['a'] }),
  });

  await set(inner, { 'last user': 'nobody', 'device ann': 2, ...of('ann', { ...half, scopes: ['b'] }) });

  const merged = { 'last user': 'nobody', 'device ann': 1, ...of('ann', { ...file, scopes: ['a', 'b'] }) };
  expect(await all(encryptedStorage(inner, key))).toEqual(merged);
});
