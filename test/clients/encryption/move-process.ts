/** Moves a folder into encryption, and kills itself within its second transaction, after some values are written. */
import { writeSync } from 'node:fs';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { fileStorage } from '../../../clients/storage/file-storage.ts';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { key } from './keys.ts';

const folder = fileStorage(process.argv[2] ?? '');
const fatal = {
  get whenStored() {
    writeSync(1, 'dying');
    return process.kill(process.pid, 'SIGKILL');
  },
};
let transactions = 0;
const update: DeviceStorage['update'] = (keys, change) =>
  folder.update(keys, ++transactions === 2 ? (found) => new Map(change(found)).set('last', fatal) : change);
await encryptedStorage({ ...folder, update }, key).read('');
