/**
 * X25. Replaces the file of a store by a new file with the same records, while the store takes writes. LMDB keeps the
 * bytes of deleted records in free pages and inside used pages, so the records are copied one by one.
 */
import { chmod, mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { StoreUnavailableError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { recordsAfter, tableToCopy } from './copy-records.ts';
import { Store, storeFile, type Write } from './store.ts';

const rewritingIn = (folder: string): string => join(folder, 'rewriting');

/** Only the holder of the folder may call it. */
export const removeRewriting = (folder: string): Promise<void> =>
  rm(rewritingIn(folder), { recursive: true, force: true });

/**
 * @param last gives the writes that only the new file gets, while no other write is under way; it may throw
 * @throws {StoreUnavailableError} the store keeps its file
 */
export async function rewrite(store: Store, signal: AbortSignal, last: () => readonly Write[]): Promise<void> {
  const { folder } = store;
  await removeRewriting(folder);
  // The system frees a deleted file at its last close, which must not block the event loop.
  await using former = await open(join(folder, storeFile));
  const [{ bavail, bsize }, { size, mode }] = await Promise.all([statfs(folder), former.stat()]);
  if (process.platform === 'win32') await former.close();
  if (bavail * bsize < size)
    throw new StoreUnavailableError(`DATA_DIR lacks the ${Math.ceil(size / 1e6)} MB for a new ${storeFile}: make room`);
  await mkdir(rewritingIn(folder), { mode: 0o700 });
  let next: Store | undefined;
  try {
    next = new Store(rewritingIn(folder));
    await chmod(join(next.folder, storeFile), mode);
    await moveInto(next, store, signal, last);
  } finally {
    await next?.close();
    await removeRewriting(folder);
  }
}

async function moveInto(next: Store, store: Store, signal: AbortSignal, last: () => readonly Write[]): Promise<void> {
  const tables = store.tableNames.map((name) => next.table(name));
  const missed: (readonly Write[])[] = [];
  using _ = store.watch((writes) => missed.push(writes));
  // A record that is read now is at least as new as the missed writes, and each later write follows it.
  const commit = (records: readonly Write[]) =>
    next.commit(
      [...missed.splice(0).flat(), ...records].map(([{ name }, key, value]) => [next.table(name), key, value]),
    );
  for (const table of tables) {
    const source = tableToCopy(store, table.name);
    let after: Buffer | undefined;
    do {
      signal.throwIfAborted();
      const records = recordsAfter(source, after, table, limits.forgetting.commitBytes);
      await commit(records);
      after = records.at(-1)?.[1];
    } while (after !== undefined);
  }
  await store.inTurn(async () => {
    await commit(last());
    await store.takeFileOf(next);
  });
}
