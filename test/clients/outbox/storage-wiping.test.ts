/** A storage's files keep no value that was deleted or replaced. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serialize } from 'node:v8';
import { open as openLmdb } from 'lmdb';
import { expect, it, onTestFinished } from 'vitest';
import { fileStorage } from '../../../clients/client/node.ts';
import { sqliteStorage } from '../../../clients/client/sqlite.ts';
import { startChild, startTypeScript } from '../../servers/child.ts';
import { churn, leftovers, textOfFolder } from './churn.ts';
import { drivers, newDatabase } from './sqlite-handles.ts';
import { all, set } from './storage-contract.ts';

const script = 'test/clients/outbox/churn-process.ts';

function open() {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-wiping-'));
  const storage = fileStorage(folder);
  onTestFinished(() => storage.close?.().then(() => rmSync(folder, { recursive: true })));
  return { folder, storage };
}

it('a folder has just the present values after each change, and uses its space again', async () => {
  const { folder, storage } = open();
  for await (const expected of churn(storage, 1, 120)) {
    expect(await all(storage)).toEqual(Object.fromEntries(expected));
    expect(await leftovers(storage, folder)).toEqual([]);
  }
  expect(textOfFolder(folder)).toContain('<secret');
  expect(statSync(join(folder, 'values')).size).toBeLessThan(1_000_000);
});

it('a folder keeps nothing of a change that fails', async () => {
  const { folder, storage } = open();
  await expect(set(storage, { a: 'secret', b: () => 2 })).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  expect(textOfFolder(folder)).not.toContain('secret');
});

it('killed processes leave whole values, and no others once the folder opens', async () => {
  const { folder, storage } = open();
  await using one = startTypeScript(script, [folder, 'folder', '1']);
  await using other = startTypeScript(script, [folder, 'folder', '2']);
  await Promise.all([one.said('busy'), other.said('busy')]);
  await Promise.all([one.end('SIGKILL'), other.end('SIGKILL')]);

  for (const value of (await storage.read('')).values()) expect(value).toMatch(/^(<secret \d+>)\1*$/);
  expect(await leftovers(storage, folder)).toEqual([]);
});

it('a folder of the first format keeps its entries, and loses its free pages', async () => {
  const { folder, storage } = open();
  const former = openLmdb({ path: join(folder, 'device.mdb'), encoding: 'binary', keyEncoding: 'binary' });
  for (const value of ['secret', 'unsent']) former.putSync(Buffer.from('\0/\0a'), serialize(['a', value]));
  await former.close();
  expect(textOfFolder(folder)).toContain('secret');

  expect(await all(storage)).toEqual({ a: 'unsent' });
  expect(textOfFolder(folder)).not.toContain('secret');
});

it('the files of SQLite keep no former value, in any journal mode', async () => {
  await using child = startChild(process.execPath, [script, open().folder, 'sqlite', '1']);
  await child.said(' end');
  expect(child.lastWords).toContain('leftovers [] end');
});

it("the app's settings of SQLite stay", async () => {
  const database = newDatabase();
  database.exec('PRAGMA secure_delete = FAST; PRAGMA journal_size_limit = 99; PRAGMA busy_timeout = 7');
  const storage = sqliteStorage(drivers['expo-sqlite'](database));

  await set(storage, { a: 1 });
  await storage.close?.();

  const names = ['secure_delete', 'journal_size_limit', 'busy_timeout'];
  expect(names.map((name) => database.selectValue(`PRAGMA ${name}`))).toEqual([2, 99, 7]);
});
