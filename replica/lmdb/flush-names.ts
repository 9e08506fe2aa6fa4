import { open } from 'node:fs/promises';

/** Flushes folders: without it, a power failure may lose a flushed file with its name. */
export async function flushNames(...folders: readonly string[]): Promise<void> {
  for (const folder of folders) {
    try {
      await using opened = await open(folder, 'r');
      await opened.sync();
    } catch {
      // Some systems cannot open folders, and a parent may not be readable.
    }
  }
}
