/** W40. Who was signed in last. A write without a token may be that user's, as a token endpoint can fail. */
import type { Connection } from '../connection/connection.ts';
import type { User } from '../connection/users.ts';
import { localItems, setLocalItem } from '../storage/local-items.ts';

const keyOf = (name: string): string => `tideline user ${name}`;

/** @param name under which the browser stores writes, if it does @returns undefined for a visitor */
export function lastUserOf(connection: Connection, name: string | undefined): User | undefined {
  if (connection.lastSignedIn !== undefined || name === undefined) return connection.lastSignedIn;
  const items = new Map(localItems<{ readonly user?: User }>(keyOf(name)));
  return items.get(keyOf(name))?.user;
}

/** For later pages that start without a token. @param user undefined removes the entry */
export function storeLastUser(name: string | undefined, user: User | undefined): void {
  if (name !== undefined) setLocalItem(keyOf(name), user === undefined ? undefined : { user });
}

/** Whether a user may have what was made without a token. */
export const mayInherit = (user: User | undefined, formerUser: User | undefined): boolean =>
  formerUser === undefined || formerUser === user;
