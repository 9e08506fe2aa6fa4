/** The blobs in an application's store, and the move of a folder's files into it. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import type { BlobStore } from '../../../uploads/blobs/blob-store.ts';
import type { Blobs } from '../../../uploads/blobs/blobs.ts';
import { blobPath, openFolderBlobs } from '../../../uploads/blobs/folder.ts';
import { openOutsideBlobs } from '../../../uploads/blobs/outside.ts';
import { describeBlobStore } from '../../../uploads/contracts/contracts.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { there } from '../../servers/there.ts';
import { describeBlobs, keepBlob } from './contract.ts';
import { newFolder, openVolume } from './volume.ts';

const open = (blobStore: BlobStore, folder: string) =>
  openOutsideBlobs({ blobStore, folder, redirects: false, nowMilliseconds: Date.now(), logger: silentLogger });

const textIn = async (blobs: Blobs, hash: string) => await text(there(await blobs.open(hash), 'blob'));

async function withLocalFile() {
  const { store } = await openVolume();
  const folder = await newFolder();
  const local = await openFolderBlobs(folder, Date.now());
  return { store, folder, local, hash: await keepBlob(local, Buffer.from('text')) };
}

describeBlobStore("the guide's store", openVolume);

describeBlobs("the guide's store", async () => {
  const { store } = await openVolume();
  const folder = await newFolder();
  const reopen = () => open(store, folder);
  return { blobs: await reopen(), reopen, [Symbol.asyncDispose]: async () => {} };
});

it.each([
  ['fails', () => Promise.reject(new Error('full')), 'cannot be used'],
  ['stores nothing', async () => {}, 'lacks bytes'],
])('keeps a file in the folder if put %s, and moves it at the next start', async (_, put, problem) => {
  const { store, folder, local, hash } = await withLocalFile();

  await expect(open({ ...store, put }, folder)).rejects.toThrow(problem);
  const blobs = await open(store, folder);

  expect(await textIn(blobs, hash)).toBe('text');
  expect(await local.size(hash)).toBeUndefined();
});

it("replaces no file of the store with the folder's damaged copy", async () => {
  const { store, folder, hash } = await withLocalFile();
  await open(store, folder);

  await writeFile(blobPath(folder, hash), 'tixt');

  expect(await textIn(await open(store, folder), hash)).toBe('text');
});

it('moves nothing if the store writes into that very folder', async () => {
  const { store, folder, local, hash } = await withLocalFile();
  const create = async (key: string, bytes: Uint8Array) => {
    await mkdir(dirname(join(folder, key)), { recursive: true });
    await writeFile(join(folder, key), bytes);
    return true;
  };

  await open({ ...store, create, delete: (key) => rm(join(folder, key)) }, folder);

  expect(await textIn(local, hash)).toBe('text');
});

it.each([
  ['bytes', () => new TextEncoder().encode('text')],
  ['a web stream', () => new Blob(['text']).stream()],
  ['a stream of objects', () => Readable.from([Buffer.from('text'), new Uint8Array()])],
])('reads %s', async (_, bytes) => {
  const { store, folder, hash } = await withLocalFile();

  const blobs = await open({ ...store, get: async () => bytes() }, folder);

  expect(await textIn(blobs, hash)).toBe('text');
});

it('deletes nothing because stat gives no time, or list ignores its prefix', async () => {
  const { store, folder, hash } = await withLocalFile();
  await open(store, folder);
  const stat = async () => ({ size: 4, writtenAt: Number.NaN });
  const blobs = await open({ ...store, stat, list: () => store.list('') }, folder);
  const naming = (method: string) => ({
    code: 'STORE_UNAVAILABLE',
    cause: { message: expect.stringContaining(method) },
  });

  await expect(blobs.delete(hash, 0)).rejects.toMatchObject(naming('blobStore.stat'));
  await expect(blobs.uploadObjects?.delete(hash, '')).rejects.toMatchObject(naming('blobStore.list'));

  expect(await textIn(blobs, hash)).toBe('text');
});
