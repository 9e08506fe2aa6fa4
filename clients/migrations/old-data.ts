/**
 * Tells whether a migration of this folder is due. Each migration rewrites what an earlier release has stored, once and
 * for good, so that all other code knows one format. These checks are apart, as the device client loads its migrations
 * only if one is due.
 */
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';

/** Releases 0.2.0 and 0.3.0 stored no `lastContact`. */
export const isOldOperation = ({ request }: OutboxWrite): boolean =>
  request?.causality?.collections !== undefined && request.causality.lastContact === undefined;

/** The keys of the refused writes in the store `state` of a TanStack DB collection. */
export const refusalKeys = (): IDBKeyRange => IDBKeyRange.bound(['refused'], ['refused', []]);

/** Up to 0.1.0, the adapter for TanStack DB stored writes beside the rows of their collection. */
export async function hasTanStackWrites(database: Pick<CacheDatabase, 'transact'>): Promise<boolean> {
  const counts = await database.transact('readonly', (transaction) =>
    Promise.all([transaction.objectStore('writes').count(), transaction.objectStore('state').count(refusalKeys())]),
  );
  return counts?.some((count) => count > 0) ?? false;
}
