import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { type SqliteHandle, sqliteStorage } from '../../../clients/client/sqlite.ts';
import { textOfValue, valueOfText } from '../../../clients/storage/value-text.ts';
import { openServer } from '../../servers/tideline.ts';
import { addBoard, boardsSite, Device, newMember, votesAt, votesOn } from '../device/site.ts';
import { vote } from '../device/site-app.ts';
import { drivers, newDatabase } from './sqlite-handles.ts';
import { all, describeStorage, set } from './storage-contract.ts';

afterEach(() => void vi.restoreAllMocks());

for (const [name, handleOf] of Object.entries(drivers))
  describeStorage(`SQLite as ${name}`, () => {
    const handle = handleOf(newDatabase());
    return () => sqliteStorage(handle);
  });

function open() {
  const database = newDatabase();
  database.exec('CREATE TABLE notes (text TEXT)');
  const handle = drivers['op-sqlite'](database);
  const executed = vi.spyOn(handle, 'executeSync');
  const hasWaited = () => executed.mock.results.some(({ type }) => type === 'throw');
  return { database, storage: sqliteStorage(handle), hasWaited };
}

it('keeps the format that devices have stored, with bytes as a BLOB', async () => {
  const { database, storage } = open();
  await set(storage, { 'ü 5%\0': { a: [1n, undefined], b: { $: '😀' } }, bytes: Uint8Array.of(0, 255) });
  expect(database.selectArrays('SELECT key, value FROM tideline_entries ORDER BY key')).toEqual([
    [
      '%00fc 5%0025%0000',
      String.raw`{"a":[{"$":["bigint","1"]},{"$":["undefined",null]}],"b":{"$":["object",[["$","\ud83d\ude00"]]]}}`,
    ],
    ['bytes', Uint8Array.of(0, 255)],
  ]);
});

it('keeps the entries of a table without padding', async () => {
  const { database, storage } = open();
  database.exec('CREATE TABLE tideline_entries (key TEXT PRIMARY KEY NOT NULL, value BLOB)');
  database.exec("INSERT INTO tideline_entries VALUES ('a', '1'), ('b', x'07')");
  await set(storage, { c: 3 });
  expect(await all(storage)).toEqual({ a: 1, b: Uint8Array.of(7), c: 3 });
});

it('flushes a change unless it is relaxed, and leaves the setting of the app', async () => {
  const { database, storage } = open();
  database.exec('PRAGMA synchronous = NORMAL');
  const levels: unknown[] = [];
  const noteLevel = () => {
    levels.push(database.selectValue('PRAGMA synchronous'));
    return new Map();
  };
  await storage.update([], noteLevel);
  await storage.update([], noteLevel, { durability: 'relaxed' });
  expect(levels).toEqual([3, 1]);
});

it('gives any value back', async () => {
  const key = fc.constantFrom('$', 'a', '__proto__');
  const values = fc.anything({ key, withBigInt: true, withDate: true, withMap: true, withSet: true });
  await fc.assert(fc.property(values, (value) => void expect(valueOfText(textOfValue(value))).toEqual(value)));
});

it('stores no part of a change that fails, or that finds the disk full', async () => {
  const { database, storage } = open();
  await expect(set(storage, { a: 1, b: () => 2 })).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  database.exec('PRAGMA max_page_count = 10');
  await expect(set(storage, { a: 1, b: new Uint8Array(2 ** 20) })).rejects.toThrow('disk is full');
  await set(storage, { c: 1 });
  expect(await all(storage)).toEqual({ c: 1 });
});

it.for(['COMMIT', 'ROLLBACK'])('waits in order for a transaction of the app that ends with %s', async (end) => {
  const { database, storage, hasWaited } = open();
  database.exec("BEGIN; INSERT INTO notes VALUES ('mine')");
  expect(await all(storage)).toEqual({});
  const calls = [set(storage, { a: 1 }), all(storage), set(storage, { a: 2 }), all(storage)];

  await expect.poll(hasWaited).toBe(true);
  database.exec(end);

  expect(await Promise.all(calls)).toEqual([undefined, { a: 1 }, undefined, { a: 2 }]);
  expect(database.selectValues('SELECT text FROM notes')).toEqual(end === 'COMMIT' ? ['mine'] : []);
});

it('fails if the app awaits it within a transaction, and leaves that open', async () => {
  const { database, storage } = open();
  database.exec("BEGIN; INSERT INTO notes VALUES ('mine')");
  const stored = set(storage, { a: 1 });
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 6_000);

  await expect(stored).rejects.toThrow('end it before you await the client');

  database.exec('COMMIT');
  expect([database.selectValues('SELECT text FROM notes'), await all(storage)]).toEqual([['mine'], {}]);
});

it('leaves the handle open, and fails once the app has closed it', async () => {
  const { database, storage } = open();
  await storage.close?.();
  expect(database.isOpen()).toBe(true);
  database.close();
  await expect(all(storage)).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
});

it('names the handles that it takes, if it gets another', () => {
  const ofSqlite3 = { prepare: () => ({ all: () => ({}) }) };
  for (const other of [undefined, 'app.db', {}, Promise.resolve(), ofSqlite3, newDatabase()])
    expect(() => sqliteStorage(other as SqliteHandle)).toThrow('handle must be an open database of expo-sqlite');
});

it('lets a client sync, write offline, restart and send', async () => {
  await using server = await openServer(boardsSite);
  const ann = await newMember('ann');
  const { card } = await addBoard(server, ann);
  await using device = await Device.open(ann, server);
  const handle = drivers['better-sqlite3'](newDatabase());
  const first = await device.syncedTab({ storage: sqliteStorage(handle) });

  device.goOffline();
  await first.execute(vote, { card });
  await first.close();
  const second = device.tab({ storage: sqliteStorage(handle) });
  expect(await votesOn(second)).toEqual({ [card]: 1 });
  device.goOnline();
  await second.synced();

  expect(await votesAt(server, card)).toBe(1);
});
