/** The URLs in a server's results that come from the tool `fileUrl`. */
import { attachmentsPath, fileUrlMark } from '../../../common/attachment-names.ts';
import { addressOf } from '../../connection/address.ts';
import type { Connection } from '../../connection/connection.ts';

/**
 * A server without `PUBLIC_URL` gives a path, which a page on another origin would take for its own. This makes such
 * paths absolute, in place.
 * @returns whether the JSON has any URL of a file
 */
export function resolveFileUrls(json: unknown, connection: Pick<Connection, 'lastAddress'>): boolean {
  if (typeof json !== 'object' || json === null) return false;
  let hasUrls = false;
  for (const [key, value] of Object.entries(json)) {
    const isUrl = typeof value === 'string' && value.endsWith(fileUrlMark) && value.includes(attachmentsPath);
    if (isUrl && value.startsWith(attachmentsPath))
      Reflect.set(json, key, addressOf(value, connection.lastAddress).href);
    if (isUrl || resolveFileUrls(value, connection)) hasUrls = true;
  }
  return hasUrls;
}
