import type { FileHandle } from 'node:fs/promises';

/** Fills memory from a position in a file. False if the file ends too soon: the content is then undefined. */
export async function fill(memory: Uint8Array, file: FileHandle, start: number): Promise<boolean> {
  for (let filled = 0; filled < memory.length;) {
    const { bytesRead } = await file.read(memory, filled, memory.length - filled, start + filled);
    if (bytesRead === 0) return false;
    filled += bytesRead;
  }
  return true;
}
