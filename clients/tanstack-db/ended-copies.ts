/** V7. Deletes the stored rows of users whose sessions have ended, under any `offline` name. Their writes stay. */
import { openDB } from 'idb';
import { ignore } from '../../common/ignore.ts';
import { memoized } from '../../common/memoized.ts';
import type { Connection } from '../connection/connection.ts';
import type { HasEnded } from '../connection/ended-sessions.ts';
import { onEndedSessions } from '../connection/token-sessions.ts';
import type { User } from '../connection/users.ts';
import { databaseNames, fullNameOf } from '../storage/database.ts';
import { layout, type Owner } from './stored-copy.ts';
import { deleteRows } from './stored-rows.ts';

const stores = Object.keys(layout);

/** @see Copies.of */
const secondUserIn = (name: string): User | undefined => (name.startsWith('["') ? JSON.parse(name)[1] : undefined);

async function forgetIn(name: string, hasEnded: HasEnded): Promise<void> {
  // A database that was deleted since the listing must not come back without its stores.
  const database = await openDB(fullNameOf(name), undefined, {
    upgrade(_created, _former, _version, transaction) {
      transaction.done.catch(ignore);
      transaction.abort();
    },
  });
  try {
    if (!stores.every((store) => database.objectStoreNames.contains(store))) return;
    const owner: Owner | undefined = await database.get('state', 'owner');
    const user = secondUserIn(name) ?? owner?.user;
    if (user === undefined || !hasEnded(user)) return;
    const transaction = database.transaction(stores, 'readwrite');
    await Promise.all([deleteRows(transaction), transaction.done]);
  } finally {
    database.close();
  }
}

/** Runs once for each report. It does not reject: the next page tries again. */
export const forgetEndedCopies = /* @__PURE__ */ memoized(async (hasEnded: HasEnded) => {
  const names = await databaseNames().catch(() => []);
  await Promise.allSettled(names.map((name) => forgetIn(name, hasEnded)));
});

const followed = new WeakSet<AbortSignal>();

/** It lasts as long as the connection, because an app cleans its collections up at a sign-out. */
export function forgetCopiesOfEndedSessions(connection: Connection): void {
  if (followed.has(connection.lifetime)) return;
  followed.add(connection.lifetime);
  onEndedSessions(connection, (hasEnded) => void forgetEndedCopies(hasEnded));
}
