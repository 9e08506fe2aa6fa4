/** The move of plain copies of texts into encryption. */
import 'fake-indexeddb/auto';
import { expect, it } from 'vitest';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import type { DeviceStorage, StorageError } from '../../../clients/storage/storage.ts';
import { EncryptedTexts } from '../../../clients/yjs/encrypted-texts.ts';
import { StoredTexts } from '../../../clients/yjs/stored-texts.ts';
import { there } from '../../servers/there.ts';
import { key } from './keys.ts';

const user = 'subject ada';
const update = Uint8Array.of(1);

async function withPlainText(name: string, sentIds: readonly string[]) {
  const plain = new StoredTexts(name, () => {});
  for (const id of sentIds) await plain.keepSent(user, 'diary', id, update);
  const disk = { isFull: false, changes: 0, error: undefined as StorageError | undefined };
  const encryption = there(encryptedStorage(memoryStorage(), key).encryption, 'the encryption');
  const wrap = (storage: DeviceStorage): DeviceStorage => {
    const encrypted = encryption.wrap(storage);
    const update: DeviceStorage['update'] = (...given) => {
      disk.changes += 1;
      return disk.isFull ? Promise.reject(new Error('the disk is full')) : encrypted.update(...given);
    };
    return { ...encrypted, update };
  };
  const report = (error: StorageError | undefined) => {
    disk.error = error;
  };
  return { plain, disk, open: () => new EncryptedTexts(name, report, { ...encryption, wrap }) };
}

it('moves a text once, however many sent documents it has', async () => {
  const { disk, open } = await withPlainText('many', ['a', 'b', 'c']);

  const copy = await open().read(user, 'diary');

  expect([...there(copy, 'the copy').sent.keys()]).toEqual(['a', 'b', 'c']);
  expect(disk.changes).toBe(1);
});

it('reports a move that leaves texts plain, and ends it once the storage takes changes', async () => {
  const { plain, disk, open } = await withPlainText('full', ['a']);
  disk.isFull = true;
  const texts = open();

  await texts.resident();
  expect(disk.error).toMatchObject({ code: 'STORAGE_FAILED' });

  disk.isFull = false;
  await texts.keepSent(user, 'diary', 'b', update);

  expect([...there(await texts.read(user, 'diary'), 'the copy').sent.keys()]).toEqual(['a', 'b']);
  expect(await plain.places()).toEqual([]);
  expect(disk.error).toBeUndefined();
});
