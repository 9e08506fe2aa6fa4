/**
 * Tells a site that another one uses its blob store, whose files it would take for unused bytes. Each site leaves marks
 * with a causality token. A copy from a backup has the same log and the same secrets, so only a token tells it apart.
 * A mark never expires, because a site may be switched off for a season.
 */
import { randomUUID } from 'node:crypto';
import type { MarkingSite } from './blobs.ts';
import type { CheckedStore } from './checked-store.ts';

const prefix = 'sites/';

/** Replaces the site's marks by a new one. @returns whether marks of other sites are left */
export async function renewMark(store: CheckedStore, site: MarkingSite): Promise<boolean> {
  const earlier = await Array.fromAsync(store.list(prefix));
  await store.create(prefix + randomUUID(), Buffer.from(site.token));
  let hasOthers = false;
  for (const { key } of earlier) {
    const token = await store.bytes(key);
    if (token === undefined || (await site.hasGiven(token.toString()))) await store.delete(key);
    else hasOthers = true;
  }
  return hasOthers;
}
