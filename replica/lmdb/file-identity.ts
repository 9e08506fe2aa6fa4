/**
 * Tells a file from its copies, by its device, inode and creation time, and on Linux by the boot id. A process on a
 * copy must not continue the origin in the clean mark, because the original may do so too. A new origin is always safe.
 */
import { readFile, stat } from 'node:fs/promises';

/** Linux chooses it at random at each boot. */
const bootIdFile = '/proc/sys/kernel/random/boot_id';

/**
 * Returns one line of text that differs for each copy of the file, and stays the same while the file is written or
 * renamed. It may also change without a copy, as at a reboot. A copy of the whole disk has the same device and inode on
 * another machine; only the boot id differs then, and systems other than Linux have none.
 * @throws {Error} the file does not exist
 */
export async function identityOfFile(path: string): Promise<string> {
  const bootId = await readFile(bootIdFile, 'latin1').catch(() => 'unknown');
  // A new file may get the inode of a deleted one, but not its time of birth.
  const { dev, ino, birthtimeNs } = await stat(path, { bigint: true });
  return [bootId.trim(), dev, ino, birthtimeNs].join(' ');
}
