import 'fake-indexeddb/auto';
import { deleteDB } from 'idb';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { storageOf } from '../../../clients/client/storage/user-storage.ts';
import { nobody } from '../../../clients/connection/users.ts';
import { WriteStore } from '../../../clients/outbox/write-store.ts';
import { indexedDbStorage } from '../../../clients/storage/indexed-db-storage.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { all, describeStorage, set } from './storage-contract.ts';

let storages = 0;
afterEach(() => void vi.restoreAllMocks());

describeStorage('memory', () => {
  const storage = memoryStorage();
  return () => storage;
});

describeStorage('IndexedDB', () => {
  const name = `contract ${++storages}`;
  return () => indexedDbStorage(name);
});

it('IndexedDB stores no part of a change that fails', async () => {
  const storage = indexedDbStorage('atomic');
  await expect(set(storage, { a: 1, b: () => 2 })).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  expect(await all(storage)).toEqual({});
});

it('IndexedDB opens again if the browser leaves a request unanswered, and closes the late connection', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const first = indexedDB.open('tideline other');
  const listen = vi.spyOn(first, 'addEventListener').mockImplementation(() => undefined);
  vi.spyOn(indexedDB, 'open').mockReturnValueOnce(first);
  const storage = indexedDbStorage('asleep');

  const stored = set(storage, { a: 1 });
  await vi.advanceTimersToNextTimerAsync();
  await stored;
  const close = vi.spyOn(IDBDatabase.prototype, 'close');
  for (const [type, listener] of listen.mock.calls) if (type === 'success') Object(listener)();

  expect(await all(storage)).toEqual({ a: 1 });
  expect(close.mock.contexts).toEqual([first.result]);
  expect(vi.getTimerCount()).toBe(0);
});

it('IndexedDB flushes a new write, and no rows', async () => {
  const store = new WriteStore(
    storageOf(indexedDbStorage('durable'), nobody, 'phone', new AbortController().signal),
    () => {},
  );
  const write = { key: 'a', source: '', collection: '', ids: [], user: null, made: { first: 0, last: 0 } };
  const begun = vi.spyOn(IDBDatabase.prototype, 'transaction');
  await store.commit(new Map([['a', { ...write, state: 'queued' }]]));
  await store.commit(new Map(), [], () => new Map([['rows', '[]']]));
  expect(begun.mock.calls.flatMap(([, , options]) => options?.durability ?? [])).toEqual(['strict', 'relaxed']);
});

it.for([
  { isClosed: true, isDeleted: false, ends: [], kept: { a: 1 } },
  { isClosed: true, isDeleted: true, ends: ['lost'], kept: {} },
  { isClosed: false, isDeleted: true, ends: ['deleted'], kept: {} },
])('IndexedDB opens again: closed $isClosed, deleted $isDeleted', async ({ isClosed, isDeleted, ends, kept }) => {
  const [name, opening, told] = [`ending ${++storages}`, vi.spyOn(indexedDB, 'open'), vi.fn()];
  const storage = indexedDbStorage(name);
  storage.onEnd(told);
  await set(storage, { a: 1 });

  if (isClosed) opening.mock.results[0]?.value.result.close();
  if (isDeleted) await deleteDB(`tideline ${name}`);
  await set(storage, { b: 2 });

  expect([await all(storage), told.mock.calls.flat()]).toEqual([{ ...kept, b: 2 }, ends]);
});
