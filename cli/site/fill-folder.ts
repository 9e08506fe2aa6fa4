/** Fills an empty folder completely, or not at all. */
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { privateFolder } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { removeEmpty, unfinishedFolder, volumeEntries } from '../../server/backup/folders.ts';
import { flush } from '../../uploads/blobs/folder.ts';

/**
 * @param folder an absolute path; the folder is created if necessary
 * @param what names it in errors
 * @param entries what `write` leaves in the folder that it is given, in the order in which they are
 *   moved to their place
 * @throws {ConfigurationError} the folder is not empty
 */
export async function fillFolder<Result>(
  folder: string,
  what: string,
  entries: readonly string[],
  write: (unfinished: string) => Promise<Result>,
): Promise<Result> {
  const created = await mkdir(folder, { ...privateFolder, recursive: true });
  await checkEmpty(folder, what, undefined);
  const unfinished = join(folder, unfinishedFolder);
  // Of two commands for one folder, the second fails here, and removes nothing.
  await mkdir(unfinished, privateFolder);
  const own = [unfinishedFolder];
  try {
    const result = await write(unfinished);
    // A server may have been started on it meanwhile.
    await checkEmpty(folder, what, unfinishedFolder);
    for (const name of entries) {
      await flush(join(unfinished, name));
      await renameWithRetries(join(unfinished, name), join(folder, name));
      own.push(name);
      await flush(folder);
    }
    // A store that was opened there has left its lock.
    await rm(unfinished, { recursive: true });
    return result;
  } catch (error) {
    for (const name of own.toReversed()) await rm(join(folder, name), { recursive: true, force: true });
    if (created !== undefined) await removeEmpty(folder, created);
    throw error;
  }
}

async function checkEmpty(folder: string, what: string, own: string | undefined): Promise<void> {
  const other = (await readdir(folder)).find((name) => name !== own && !volumeEntries.has(name));
  if (other === undefined) return;
  const problem = `the folder ${folder} is not empty (it has ${JSON.stringify(other)})`;
  throw new ConfigurationError([`${what}: ${problem}: name a new one`]);
}
