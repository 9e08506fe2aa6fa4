/** Opens and closes a data folder's store, or a device's folder, until it is ended. */
import { fileStorage } from '../../../clients/storage/file-storage.ts';
import { Store } from '../../../replica/lmdb/store.ts';

const [kind, folder = ''] = process.argv.slice(2);
console.log('opening');
for (;;) {
  if (kind === 'store') await new Store(folder, { readOnly: true }).close();
  else {
    const storage = fileStorage(folder);
    await storage.read('nothing');
    await storage.close?.();
  }
}
