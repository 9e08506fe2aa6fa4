/** Deletes old backups, and the files that no other needs. */
import { storeFile } from '../../replica/lmdb/store.ts';
import {
  backupsIn,
  blobsFolder,
  descriptionFile,
  descriptionIn,
  isBackupName,
} from '../../server/backup/backup-list.ts';
import { isSha256 } from '../../uploads/blobs/blobs.ts';
import type { BackupRun } from './backup-run.ts';

/**
 * The newest complete backup stays in any case.
 * @param keep the number of the newest backups that stay
 * @returns the names of the deleted ones; undefined if another backup is running, which may count on any file
 */
export async function prune(
  run: BackupRun,
  keep: number,
  signal?: AbortSignal,
): Promise<readonly string[] | undefined> {
  const { place } = run;
  await run.mark('deleting');
  if ((await run.others()).length > 0) return undefined;
  const deleted: string[] = [];
  const keptPrefixes = new Set<string>();
  const needed = new Set<string>();
  let knowsAllFiles = true;
  let hasComplete = false;
  for (const { name, prefix } of (await backupsIn(place)).toReversed()) {
    const description = await descriptionIn(place, prefix);
    const isComplete = description !== undefined && description.isComplete !== false;
    if (keptPrefixes.size < keep || (isComplete && !hasComplete)) {
      keptPrefixes.add(prefix);
      hasComplete ||= isComplete;
      knowsAllFiles &&= description?.files !== undefined;
      for (const sha256 of description?.files ?? []) needed.add(sha256);
    } else {
      // First, so that no backup is ever listed without its files.
      await place.remove(`${prefix}${descriptionFile}`);
      deleted.push(name);
    }
  }
  for (const prefix of ['', ...(await place.names()).filter(isBackupName).map((name) => `${name}/`)])
    if (!keptPrefixes.has(prefix)) await place.remove(`${prefix}${storeFile}`);
  if (!knowsAllFiles) return deleted;
  for await (const { path } of place.list(blobsFolder)) {
    signal?.throwIfAborted();
    const sha256 = path.slice(path.lastIndexOf('/') + 1);
    if (isSha256(sha256) && !needed.has(sha256)) await place.remove(path);
  }
  return deleted;
}
