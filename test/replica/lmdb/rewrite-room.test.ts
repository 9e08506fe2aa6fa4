/** The room that the rewrite of a store asks for. */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { rewrite } from '../../../replica/lmdb/rewrite.ts';
import { Store, storeFile } from '../../../replica/lmdb/store.ts';
import { turns } from '../../../replica/store/machine.ts';
import { temporaryFolder } from '../replicas.ts';

const disk = vi.hoisted(() => ({ bavail: 0, bsize: 1 }));
vi.mock('node:fs/promises', async (original) => ({ ...(await original()), statfs: async () => disk }));

it.for([
  ['linux', 1],
  ['win32', 2],
] as const)('on %s, needs room for %i more of the file', async ([platform, copies]) => {
  await using folder = await temporaryFolder();
  const store = new Store(folder.path);
  await using _store = { [Symbol.asyncDispose]: () => store.close() };
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  const attempt = () => rewrite(store, turns, new AbortController().signal, () => []);

  disk.bavail = copies * (await stat(join(folder.path, storeFile))).size - 1;
  await expect(attempt()).rejects.toThrow('make room');

  disk.bavail += 1;
  await expect(attempt()).resolves.toBeUndefined();
});
