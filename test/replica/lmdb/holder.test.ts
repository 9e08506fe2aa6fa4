/** The lock of a data folder on other systems, as far as this one can stand in for them. */
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openStore } from '../../../replica/store/store.ts';
import { quiet, temporaryFolder } from '../replicas.ts';

const fileSystem = vi.hoisted(() => ({ type: 0xef53 }));
vi.mock('node:fs/promises', async (original) => ({ ...(await original()), statfs: async () => fileSystem }));

it('P15: on Windows, a named pipe holds a folder of any length, and not its copy', async () => {
  await using scratch = await temporaryFolder();
  const [folder, copy] = [join(scratch.path, 'a'.repeat(120)), join(scratch.path, 'copy')];
  // Other systems take the name of a pipe for that of a file in the working directory.
  const [directory, { platform }] = [process.cwd(), process];
  process.chdir(scratch.path);
  Object.defineProperty(process, 'platform', { value: 'win32' });
  onTestFinished(() => {
    process.chdir(directory);
    Object.defineProperty(process, 'platform', { value: platform });
  });

  const store = await openStore({ folder });
  await store.replica.ready;

  expect((await readdir(folder)).filter((name) => name.endsWith('.sock'))).toEqual([]);
  expect(await readdir('.')).toContainEqual(expect.stringMatching(/^\\\\\.\\pipe\\tideline-[\w.-]+$/));
  await expect(openStore({ folder })).rejects.toMatchObject({ code: 'FOLDER_IN_USE' });
  await cp(folder, copy, { recursive: true });
  await (await openStore({ folder: copy })).close();
  await store.close();
});

it.each([
  ['ext4', 0xef53, []],
  ['NFS', 0x6969, [expect.stringMatching(/^DATA_DIR: .* network file system \(NFS\)/)]],
  ['SMB', 0xfe534d42, [expect.stringMatching(/^DATA_DIR: .* network file system \(SMB\)/)]],
])('warns of a folder on a network file system, and of no other: %s', async (_, type, expected) => {
  await using folder = await temporaryFolder();
  const warnings: string[] = [];
  fileSystem.type = type;

  const store = await openStore({ folder: folder.path, logger: { ...quiet, warn: (_, text) => warnings.push(text) } });
  await store.close();

  expect(warnings).toEqual(expected);
});
