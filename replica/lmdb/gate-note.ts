/**
 * D52. Release 0.3.0 was the first to make a gate in its data folder, and that is its only trace there. So later
 * releases put a note beside each gate that they make.
 */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gateFile } from '../../common/lmdb/gate.ts';

const noteFile = `${gateFile}-note`;
const note = `Tideline 0.3.0 did not make this ${gateFile}. Keep both files, or delete both.\n`;

/** Call it before the store is opened, which makes the gate. @returns whether 0.3.0 has opened the folder */
export async function noteGate(folder: string): Promise<boolean> {
  const path = join(folder, noteFile);
  if (existsSync(join(folder, gateFile))) return !existsSync(path);
  await writeFile(path, note);
  return false;
}
