/** Counts in two keys of a folder's storage, prints each count once it is stored, and never closes the storage. */
import { writeSync } from 'node:fs';
import { fileStorage } from '../../../clients/client/node.ts';

const [folder = '', times] = process.argv.slice(2);
const storage = fileStorage(folder);
for (let count = 1; count <= Number(times); count += 1) {
  await storage.update(['a', 'b'], (found) => new Map(['a', 'b'].map((key) => [key, Number(found.get(key) ?? 0) + 1])));
  writeSync(1, ` ${count} `);
}
