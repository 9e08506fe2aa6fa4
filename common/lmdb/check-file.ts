import { closeSync, openSync, readSync } from 'node:fs';

/** The magic number in LMDB's first page, after the page header. */
const magic = { at: 24, value: 0xbeefc0de };

/** LMDB maps the file into memory and follows its pointers: a file of another kind would crash the process. */
export function checkLmdbFile(path: string): void {
  const head = Buffer.alloc(magic.at + 4);
  let length: number;
  try {
    const file = openSync(path, 'r');
    length = readSync(file, head);
    closeSync(file);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return;
    throw error;
  }
  if (length > 0 && head.readUInt32LE(magic.at) !== magic.value) throw new Error(`${path} is not an LMDB file`);
}
