import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { fileStorage } from '../../../clients/client/node.ts';
import { startChild, startTypeScript } from '../../servers/child.ts';
import { all, describeStorage, set } from './storage-contract.ts';

const parent = mkdtempSync(join(tmpdir(), 'tideline-storage-'));
afterAll(() => rmSync(parent, { recursive: true }));

let folders = 0;
const newFolder = () => join(parent, `${++folders}`, 'app.data');

function open(folder: string) {
  const storage = fileStorage(folder);
  onTestFinished(() => storage.close?.());
  return storage;
}

const count = (folder: string, times: number) =>
  startTypeScript('test/clients/outbox/storage-process.ts', [folder, `${times}`]);

describeStorage('a folder', () => {
  const folder = newFolder();
  return () => open(folder);
});

it('stores no part of a change that fails', async () => {
  const storage = open(newFolder());
  await expect(set(storage, { a: 1, b: () => 2 })).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  expect(await all(storage)).toEqual({});
});

it('lets only the owner read the data', async () => {
  const folder = newFolder();
  await set(open(folder), { a: 1 });
  for (const name of ['keys.mdb', 'values']) expect(statSync(join(folder, name)).mode & 0o077).toBe(0);
});

it.for(['', 'device.mdb', 'keys.mdb', 'keys.mdb/file', 'keys.mdb-lock/file', 'values/file'])(
  'fails while a foreign file is at "%s", and works once it is gone',
  async (name) => {
    const folder = newFolder();
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), 'foreign');
    const storage = open(folder);

    await expect(all(storage)).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
    await expect(set(storage, { a: 1 })).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
    rmSync(folder, { recursive: true });
    await set(storage, { b: 2 });

    expect(await all(storage)).toEqual({ b: 2 });
  },
);

it('keeps each resolved change of a killed process whole, and goes on', async () => {
  const folder = newFolder();
  const storage = open(folder);
  await all(storage);
  await using child = count(folder, Infinity);

  await child.said(' 20 ');
  await child.end('SIGKILL');
  await set(storage, { c: 1 });

  const last = Number(child.lastWords.trim().split(' ').at(-1));
  expect([last, last + 1].map((a) => ({ a, b: a, c: 1 }))).toContainEqual(await all(storage));
});

it('loses no update of processes that race, and lets them exit', async () => {
  const folder = newFolder();
  await using one = count(folder, 200);
  await using other = count(folder, 200);

  const ends = await Promise.all([one, other].map((child) => once(child.process, 'exit')));

  expect(ends.map(([code]) => code)).toEqual([0, 0]);
  expect(await all(open(folder))).toEqual({ a: 400, b: 400 });
});

it('keeps the changes of processes that share a file of node:sqlite, if one is killed', async () => {
  const script = ['test/clients/outbox/storage-process.ts', join(parent, 'app.sqlite')];
  const start = (times: number) => startChild(process.execPath, [...script, `${times}`]);
  await using killed = start(Infinity);
  await killed.said(' 20 ');
  await killed.end('SIGKILL');
  const last = Number(killed.lastWords.trim().split(' ').at(-1));

  await using one = start(20);
  await using other = start(20);
  await Promise.all([one.said(']]'), other.said(']]')]);
  await using reader = start(0);
  await reader.said(']]');

  const stored = Object.fromEntries(JSON.parse(/stored (.*]])/.exec(reader.lastWords)?.[1] ?? ''));
  expect([last + 40, last + 41].map((a) => ({ a, b: a }))).toContainEqual(stored);
});
