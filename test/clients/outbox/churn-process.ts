/** Changes a folder until it is killed, or prints what a file of node:sqlite retains in each journal mode. */
import { mkdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileStorage } from '../../../clients/client/node.ts';
import { sqliteStorage } from '../../../clients/client/sqlite.ts';
import { churn, leftovers } from './churn.ts';

const [parent = '', kind, seed] = process.argv.slice(2);
if (kind === 'folder')
  for await (const { size } of churn(fileStorage(parent), Number(seed), Infinity))
    if (size > 100) writeSync(1, 'busy ');

const found = new Set<string>();
for (const [place, mode] of ['DELETE', 'PERSIST', 'WAL'].entries()) {
  const folder = join(parent, mode);
  mkdirSync(folder);
  const database = new (Object(process.getBuiltinModule('node:sqlite')).DatabaseSync)(join(folder, 'app.sqlite'));
  database.exec(`PRAGMA journal_mode = ${mode}; PRAGMA synchronous = OFF`);
  const storage = sqliteStorage(database);
  for await (const _ of churn(storage, Number(seed) + place, 120)) {
    await storage.close?.();
    for (const mark of await leftovers(storage, folder)) found.add(`${mode} ${mark}`);
  }
  const keys = [...(await storage.read('')).keys()];
  await storage.update([], () => new Map(keys.map((key) => [key, undefined])));
  // The checkpoint also comes without `close`.
  while (found.size === 0 && (await leftovers(storage, folder)).length > 0) await setTimeout(50);
}
writeSync(1, `leftovers ${JSON.stringify([...found])} end`);
