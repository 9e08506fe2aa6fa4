/**
 * Takes the checkpoint out of a copy of another replica's store. The copy's journal, clean mark, evictions and lock
 * belong to that replica, and are never read.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { SeedUnusableError } from '../../common/errors.ts';
import { privateFolder } from '../../common/files/private.ts';
import type { Turns } from '../environment/turns.ts';
import type { Seed } from '../table/seed.ts';
import type { FetchStore } from './copied-folder.ts';
import { type DataFolder, identityIn } from './folder.ts';
import { Store, storeFile } from './store.ts';
import { LmdbTables } from './tables.ts';
import { dropOldIndexes } from './upgrades/index-pages.ts';

/** In the data folder: the temporary folder of a container is often small, in memory, or read-only. */
const incomingIn = ({ path }: DataFolder): string => join(path, 'incoming-seed');

/** Also deletes the copy of a process that was killed. */
export const removeIncoming = (folder: DataFolder): Promise<void> =>
  rm(incomingIn(folder), { recursive: true, force: true });

export function seedOf(folder: DataFolder, namespace: string, fetchStore: FetchStore, turns: Turns): Seed {
  return async (check, signal) => {
    const path = incomingIn(folder);
    let store: Store | undefined;
    try {
      await mkdir(path, privateFolder);
      await fetchStore(join(path, storeFile), signal);
      store = new Store(path);
      const meta = store.table('meta');
      const identity = identityIn(path, meta);
      if (identity.kind !== 'REPLICA' || identity.namespace !== namespace)
        throw new SeedUnusableError('the copy is of another site');
      await dropOldIndexes(store, meta);
      const source = new LmdbTables(store, meta, true, turns);
      const loaded = await source.load();
      if (loaded === undefined) throw new SeedUnusableError('the copy has no checkpoint yet');
      await check(loaded.head);
      return { ...loaded, table: await folder.tables.beginWith(source, signal), keys: [...loaded.keys] };
    } finally {
      await store?.close();
      await removeIncoming(folder);
    }
  };
}
