/**
 * Remembers who was signed in last. A write without an access token may be that user's, because a token endpoint can
 * fail.
 */
import type { Connection } from '../connection/connection.ts';
import type { User } from '../connection/users.ts';
import { encryptions } from '../storage/encryption-port.ts';
import { localItems, readableItems, setLocalItem, setSealedItem } from '../storage/local-items.ts';
import type { Encryption } from '../storage/storage.ts';

const keyOf = (name: string): string => `tideline user ${name}`;

/** @param name under which the browser stores writes, if it does @returns undefined for a visitor */
export function lastUserOf(connection: Connection, name: string | undefined): User | undefined {
  return connection.lastSignedIn ?? storedUserOf(connection, name);
}

/** Beside an encrypted client, it is undefined until the client has its key. */
export function storedUserOf(connection: Connection, name: string | undefined): User | undefined {
  if (name === undefined) return undefined;
  const items = readableItems<{ readonly user?: User }>(keyOf(name), encryptions.get(connection));
  return items.get(keyOf(name))?.user;
}

/** The users of the names that begin with a prefix, by the rest of the name. Encrypted entries are left out. */
export function storedUsers(prefix: string): ReadonlyMap<string, User> {
  const items = localItems<{ readonly user?: User }>(keyOf(prefix));
  return new Map(items.flatMap(([key, { user }]) => (user ? [[key.slice(keyOf(prefix).length), user]] : [])));
}

/** For later pages that start without a token. @param user undefined removes the entry */
export function storeLastUser(name: string | undefined, user: User | undefined, encryption?: Encryption): void {
  if (name === undefined) return;
  if (encryption && user !== undefined) setSealedItem(keyOf(name), { user }, encryption);
  else setLocalItem(keyOf(name), user === undefined ? undefined : { user });
}

/** Whether a user may have what was made without a token. */
export const mayInherit = (user: User | undefined, formerUser: User | undefined): boolean =>
  formerUser === undefined || formerUser === user;
