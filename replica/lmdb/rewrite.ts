/**
 * Replaces the file of a store by a new file with the same records, while the store takes writes. LMDB keeps the
 * bytes of deleted records in free pages and inside used pages, so the records are copied one by one.
 *
 * LMDB's own compacting copy would not do: it misses the commits during the copy, and copies stale bytes at the edges
 * of each page's free space.
 */
import { chmod, mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { privateFolder } from '../../common/files/private.ts';
import { forgettingLimits } from '../../common/limits/erasure.ts';
import type { Turns } from '../environment/turns.ts';
import { recordsAfter, tableToCopy } from './copy-records.ts';
import { Store, storeFile, type Write } from './store.ts';

const rewritingIn = (folder: string): string => join(folder, 'rewriting');

/** Only the holder of the folder may call it. */
export const removeRewriting = (folder: string): Promise<void> =>
  rm(rewritingIn(folder), { recursive: true, force: true });

/**
 * @param last gives the writes that only the new file gets, while no other write is under way; it may throw
 * @throws {ConfigurationError} @throws {StoreUnavailableError} the store keeps its file
 */
export async function rewrite(
  store: Store,
  turns: Turns,
  signal: AbortSignal,
  last: () => readonly Write[],
): Promise<void> {
  const { folder } = store;
  await removeRewriting(folder);
  // The system frees a deleted file at its last close, which must not block the event loop.
  await using former = await open(join(folder, storeFile));
  const [{ bavail, bsize }, { size, mode }] = await Promise.all([statfs(folder), former.stat()]);
  if (process.platform === 'win32') await former.close();
  // Windows renames no open file, so `takeFileOf` copies the new file once more.
  const needed = process.platform === 'win32' ? 2 * size : size;
  if (bavail * bsize < needed)
    throw new ConfigurationError([
      `DATA_DIR lacks the ${Math.ceil(needed / 1e6)} MB for a new ${storeFile}: make room`,
    ]);
  await mkdir(rewritingIn(folder), privateFolder);
  let next: Store | undefined;
  try {
    next = new Store(rewritingIn(folder));
    // Windows keeps permissions in lists that the file inherits from its folder.
    if (process.platform !== 'win32') await chmod(join(next.folder, storeFile), mode);
    await moveInto(next, store, turns, signal, last);
  } finally {
    await next?.close();
    await removeRewriting(folder);
  }
}

async function moveInto(
  next: Store,
  store: Store,
  turns: Turns,
  signal: AbortSignal,
  last: () => readonly Write[],
): Promise<void> {
  const missed: (readonly Write[])[] = [];
  using _ = store.watch((writes) => missed.push(writes));
  const copied = new Set<string>();
  const inNext = ([{ name }, key, value]: Write): Write => [next.table(name), key, value];
  for (const tableName of store.tableNames) {
    // Creating a table blocks until the disk has flushed it, so other work comes in between.
    await turns.pause('background');
    const table = next.table(tableName);
    const source = tableToCopy(store, table.name);
    let after: Buffer | undefined;
    // The copy reads the other records later. If they were written ahead of it, they would leave each page half empty.
    const isPassed = ([{ name }, key]: Write) =>
      copied.has(name) || (name === table.name && after !== undefined && key.compare(after) <= 0);
    do {
      signal.throwIfAborted();
      const records = recordsAfter(source, after, table, forgettingLimits.commitBytes);
      await next.commit([...missed.splice(0).flat().filter(isPassed).map(inNext), ...records]);
      after = records.at(-1)?.[1];
    } while (after !== undefined);
    copied.add(table.name);
  }
  await store.inTurn(async () => {
    await next.commit([...missed.flat(), ...last()].map(inNext));
    await store.takeFileOf(next);
  });
}
