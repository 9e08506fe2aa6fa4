/** Counts in two keys of a storage, prints each count once it is stored, and never closes the storage. */
import { writeSync } from 'node:fs';
import { fileStorage } from '../../../clients/client/node.ts';
import { sqliteStorage } from '../../../clients/client/sqlite.ts';

const [path = '', times] = process.argv.slice(2);
const storage = path.endsWith('.sqlite')
  ? sqliteStorage(new (Object(process.getBuiltinModule('node:sqlite')).DatabaseSync)(path))
  : fileStorage(path);
for (let count = 1; count <= Number(times); count += 1) {
  await storage.update(['a', 'b'], (found) => new Map(['a', 'b'].map((key) => [key, Number(found.get(key) ?? 0) + 1])));
  writeSync(1, ` ${count} `);
}
writeSync(1, `stored ${JSON.stringify([...(await storage.read(''))])}`);
