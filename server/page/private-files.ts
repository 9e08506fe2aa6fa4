/** Recognizes the files that no page needs and no visitor may get: settings, private keys and the store. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { kibibyte } from '../../common/limits/units.ts';

/** Names with a leading dot are secrets, such as `.env` and `.git`, or lead out of the folder. */
export const isHidden = (name: string): boolean => name.startsWith('.') && name !== '.well-known';

/** The content decides, because textures, certificates and slides have the same endings. */
const privateKinds = [
  { name: /\.env(?:\.\w+|~)?$/i, content: /^\W*(?:export )?[A-Z][A-Z\d_]{2,}=/m },
  { name: /\.(?:pem|key)$|^id_[a-z\d]+$/i, content: /PRIVATE KEY-----/ },
];

/** A script such as `runtime.env.js` is made for the browser. */
const codeName = /\.(?:[cm]?js|css|html|json|map)$/;

/** Settings and keys are smaller. */
const largestReadBytes = 64 * kibibyte;

export function isPrivateFile(path: string): boolean {
  const name = basename(path);
  if (name.toLowerCase() === 'replica.mdb') return true;
  const kind = privateKinds.find((one) => one.name.test(name));
  if (kind === undefined || codeName.test(name) || statSync(path).size > largestReadBytes) return false;
  // UTF-16 has a zero byte beside each character of ASCII.
  return kind.content.test(readFileSync(path, 'latin1').replaceAll('\0', ''));
}

/** @returns paths from the folder; none if it does not exist */
export function privateFilesIn(folder: string): readonly string[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (isHidden(entry.name)) return [];
    if (entry.isDirectory()) return privateFilesIn(path).map((below) => join(entry.name, below));
    return entry.isFile() && isPrivateFile(path) ? [entry.name] : [];
  });
}
