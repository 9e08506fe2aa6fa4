/** Names of exported files that every file system takes, and keeps apart. */
import { createHash } from 'node:crypto';
import { commandLimits } from '../../common/limits/commands.ts';

/** Windows takes these for devices, whatever their extension. */
const devices = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

const escaped = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/**
 * The name of the collection, escaped as in a URL.
 * @param taken the names in the folder: macOS and Windows would write `case` over `Case`
 */
export function fileNameOf(collection: string, extension: string, taken: readonly string[]): string {
  const encoded = encodeURIComponent(collection).replaceAll('*', escaped);
  const usual = `${shortened(devices.test(encoded) ? encoded.replace(/./, escaped) : encoded, collection)}.${extension}`;
  if (taken.includes(usual) || !taken.some((name) => name.toLowerCase() === usual.toLowerCase())) return usual;
  const distinct = encoded.replace(/%..|[a-z]/gi, (found) => (found.length === 1 ? escaped(found) : found));
  return `${shortened(distinct, collection)}.${extension}`;
}

/** File systems allow names of 255 bytes. A longer name is cut, and made unique by a hash of the whole. */
function shortened(name: string, collection: string): string {
  if (name.length <= commandLimits.exportNameBytes) return name;
  const hash = createHash('sha256').update(collection).digest('hex').slice(0, 16);
  return `${name.slice(0, commandLimits.exportNameBytes - 17).replace(/%.?$/, '')}-${hash}`;
}
