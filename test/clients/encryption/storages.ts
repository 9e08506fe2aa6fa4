/** An empty storage of each kind. */
import 'fake-indexeddb/auto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { fileStorage } from '../../../clients/storage/file-storage.ts';
import { indexedDbStorage } from '../../../clients/storage/indexed-db-storage.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { sqliteStorage } from '../../../clients/storage/sqlite-storage.ts';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { drivers, newDatabase } from '../outbox/sqlite-handles.ts';

let databases = 0;

export function newFolder() {
  const path = mkdtempSync(join(tmpdir(), 'tideline-encrypted-'));
  const storage = fileStorage(path);
  onTestFinished(() => storage.close?.().then(() => rmSync(path, { recursive: true })));
  return { path, storage };
}

export const storages = {
  memory: memoryStorage,
  IndexedDB: () => indexedDbStorage(`encrypted ${++databases}`),
  'a folder': () => newFolder().storage,
  SQLite: () => sqliteStorage(drivers['op-sqlite'](newDatabase())),
  /** It has only the required members, and calls each change twice. */
  "a third party's storage"(): DeviceStorage {
    const { read, update, onEnd } = memoryStorage();
    return { read, onEnd, update: (keys, change) => update(keys, (found) => change(found) && change(found)) };
  },
} satisfies Record<string, () => DeviceStorage>;
