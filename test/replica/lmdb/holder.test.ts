/** The lock of a data folder on other systems, as far as this one can stand in for them. */
import { cp, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startFaults } from '../../../cli/check/start-faults.ts';
import { LmdbGate } from '../../../common/lmdb/gate.ts';
import { Store } from '../../../replica/lmdb/store.ts';
import { openStore } from '../../../replica/store/store.ts';
import { isWindows, itWithUnix } from '../../suites/platforms.ts';
import { temporaryFolder } from '../replicas.ts';

const fileSystem = vi.hoisted(() => ({ type: 0xef53 }));
vi.mock('node:fs/promises', async (original) => ({ ...(await original()), statfs: async () => fileSystem }));

const { platform } = process;
const ext4 = fileSystem.type;

function pretendToBe(value: NodeJS.Platform): void {
  Object.defineProperty(process, 'platform', { value });
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
}

const socketsIn = async (folder: string) => (await readdir(folder)).filter((name) => name.endsWith('.sock'));

itWithUnix('sockets in folders').each([
  ['short', 'data'],
  ['long', 'a'.repeat(120)],
])('on macOS, a socket in the folder holds a %s path, whatever the temporary folder', async (_, name) => {
  await using scratch = await temporaryFolder();
  await using temporary = await temporaryFolder();
  const folder = join(scratch.path, name);
  pretendToBe('darwin');
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('TMPDIR', temporary.path);

  const store = await openStore({ folder });

  // Earlier releases look for the holder under this name.
  expect(await socketsIn(folder)).toEqual([expect.stringMatching(/^holder-[0-9a-f]{8}\.sock$/)]);
  expect(await readdir(temporary.path)).toEqual([]);
  vi.stubEnv('TMPDIR', join(temporary.path, 'b'.repeat(120)));
  await expect(openStore({ folder })).rejects.toMatchObject({ code: 'FOLDER_IN_USE' });
  await store.close();
  expect(await socketsIn(folder)).toEqual([]);
  await (await openStore({ folder })).close();
});

it('on macOS, eight stores that commit at once hold at most six locks', async () => {
  await using scratch = await temporaryFolder();
  const folders = Array.from({ length: 8 }, (_, number) => join(scratch.path, String(number)));
  await Promise.all(folders.map((folder) => mkdir(folder)));
  const stores = folders.map((folder) => new Store(folder, { isShared: true }));
  const tables = stores.map((store) => ({ store, table: store.table('meta') }));
  const key = Buffer.from('key');
  pretendToBe('darwin');
  using holds = vi.spyOn(LmdbGate.prototype, 'hold');

  const commits = tables.map(({ store, table }) => store.commit([[table, key, key]]));

  // Each commit holds the lock of its gate, and that of its store.
  expect(holds).toHaveBeenCalledTimes(3);
  await Promise.all(commits);
  expect(tables.map(({ table }) => table.get(key)?.toString())).toEqual(folders.map(() => 'key'));
  await Promise.all(stores.map((store) => store.close()));
});

it('on Windows, a named pipe holds a folder of any length, and not its copy', async () => {
  await using scratch = await temporaryFolder();
  const [folder, copy] = [join(scratch.path, 'a'.repeat(120)), join(scratch.path, 'copy')];
  // Other systems take the name of a pipe for that of a file in the working directory.
  const directory = process.cwd();
  process.chdir(scratch.path);
  using _ = { [Symbol.dispose]: () => process.chdir(directory) };
  pretendToBe('win32');

  const store = await openStore({ folder });
  await store.replica.ready;

  expect(await socketsIn(folder)).toEqual([]);
  if (!isWindows) expect(await readdir('.')).toContainEqual(expect.stringMatching(/^\\\\\.\\pipe\\tideline-[\w.-]+$/));
  await expect(openStore({ folder })).rejects.toMatchObject({ code: 'FOLDER_IN_USE' });
  await cp(folder, copy, { recursive: true });
  await (await openStore({ folder: copy })).close();
  await store.close();
});

it.each([
  ['NFS', 0x6969],
  ['SMB', 0xfe534d42],
])('refuses a folder on a network file system before it opens the store: %s', async (kind, type) => {
  await using folder = await temporaryFolder();
  fileSystem.type = type;
  onTestFinished(() => void Object.assign(fileSystem, { type: ext4 }));
  const fault = `DATA_DIR: ${folder.path} is on a network file system (${kind})`;

  await expect(openStore({ folder: folder.path })).rejects.toThrow(fault);

  expect(await readdir(folder.path)).toEqual([]);
  const { faults } = await startFaults({ DATA_DIR: folder.path }, folder.path, () => {});
  expect(faults).toEqual([expect.stringContaining(fault)]);
});
