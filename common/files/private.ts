/** The modes of files and folders that hold an app's data or secrets: only their owner may use them. */
import { chmodSync, lstatSync } from 'node:fs';

export const privateFile = { mode: 0o600 } as const;
export const privateFolder = { mode: 0o700 } as const;

/**
 * Makes an existing file or folder private if every user may use it. A mode that admits only a group is an operator's
 * choice, such as `fsGroup` in Kubernetes, and stays. So does a path that is missing, a link, or another user's.
 */
export function makePrivate(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (process.platform === 'win32' || found === undefined || (found.mode & 0o007) === 0) return;
  if (!found.isFile() && !found.isDirectory()) return;
  try {
    chmodSync(path, found.mode & 0o700);
  } catch {
    // Only the owner may change a mode, and some mounted file systems have none.
  }
}
