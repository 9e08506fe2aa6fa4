/**
 * Tells whether a migration of this folder is due. Each migration rewrites what an earlier release has stored, once and
 * for good, so that all other code knows one format. These checks are apart, as the device client loads its migrations
 * only if one is due.
 */
import { isOperation, type OutboxWrite } from '../outbox/outbox-write.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';

/** A mutation that 0.4.0 has queued with a password keeps it until the server's verdict. */
export type MigratedWrite = OutboxWrite & { readonly hasSecret?: true | undefined };

/** Releases 0.2.0 and 0.3.0 stored no `lastContact`. */
export const lacksLastContact = ({ request }: OutboxWrite): boolean =>
  request?.causality?.collections !== undefined && request.causality.lastContact === undefined;

/** Up to 0.4.0, a mutation had no `claims`, and could have a password. */
const lacksClaims = ({ request, claims, state }: OutboxWrite): boolean =>
  isOperation(request) && claims === undefined && state !== 'accepted';

export const isOldOperation = (write: MigratedWrite): boolean =>
  lacksLastContact(write) || lacksClaims(write) || (write.hasSecret === true && write.state === 'refused');

/** The keys of the refused writes in the store `state` of a TanStack DB collection. */
export const refusalKeys = (): IDBKeyRange => IDBKeyRange.bound(['refused'], ['refused', []]);

/** Up to 0.1.0, the adapter for TanStack DB stored writes beside the rows of their collection. */
export async function hasTanStackWrites(database: Pick<CacheDatabase, 'transact'>): Promise<boolean> {
  const counts = await database.transact('readonly', (transaction) =>
    Promise.all([transaction.objectStore('writes').count(), transaction.objectStore('state').count(refusalKeys())]),
  );
  return counts?.some((count) => count > 0) ?? false;
}
