/** Other processes open an LMDB file while this process commits to it. */
import { expect, it, onTestFinished } from 'vitest';
import { fileStorage } from '../../../clients/storage/file-storage.ts';
import { Store } from '../../../replica/lmdb/store.ts';
import { startTypeScript } from '../../servers/child.ts';
import { temporaryFolder } from '../replicas.ts';

const commits = 3_000;

/** With more processes than processors, the system often interrupts an opening. @returns kills the processes */
async function keepOpening(kind: 'store' | 'device', folder: string) {
  const children = Array.from({ length: 4 }, () =>
    startTypeScript('test/replica/lmdb/opening-process.ts', [kind, folder]),
  );
  for (const child of children) onTestFinished(() => child[Symbol.asyncDispose]());
  await Promise.all(children.map((child) => child.said('opening')));
  return () => Promise.all(children.map((child) => child.end('SIGKILL')));
}

it('keeps each commit of a server whose store others open, as backups do', async () => {
  await using folder = await temporaryFolder();
  const store = new Store(folder.path, { isShared: true });
  onTestFinished(() => store.close());
  const table = store.table('numbers');
  const put = (key: string) => store.commit([[table, Buffer.from(key), Buffer.alloc(1)]]);
  const kill = await keepOpening('store', folder.path);

  for (let count = 0; count < commits; count += 1) await put(`${count}`);
  await kill();
  await put('after the kills');

  expect(table.getCount()).toBe(commits + 1);
});

it('keeps each change of a device whose folder others open', async () => {
  await using folder = await temporaryFolder();
  const storage = fileStorage(folder.path);
  onTestFinished(() => storage.close?.());
  const increment = () =>
    storage.update(['count'], (found) => new Map([['count', Number(found.get('count') ?? 0) + 1]]));
  await increment();
  const kill = await keepOpening('device', folder.path);

  for (let count = 0; count < commits; count += 1) await increment();
  await kill();

  expect(await storage.read('')).toEqual(new Map([['count', commits + 1]]));
});

it('opens a store a second time in the process whose commit holds the gate', async () => {
  await using folder = await temporaryFolder();
  const store = new Store(folder.path, { isShared: true });
  onTestFinished(() => store.close());
  const earlier = new Store(folder.path, { readOnly: true });
  const committed = store.commit([[store.table('numbers'), Buffer.from('1'), Buffer.alloc(1)]]);

  const reader = new Store(folder.path, { readOnly: true });
  onTestFinished(() => reader.close());
  await Promise.all([earlier.close(), committed]);

  expect(store.table('numbers').getCount()).toBe(1);
});
