/**
 * Says that several users have used a database, until the database says so itself. Its commit may come too late for a
 * page that is left, or never on a full disk, and the next page without a token would show the first user's data.
 */
import { isSomebody, type User } from '../connection/users.ts';
import { localItems, setLocalItem } from './local-items.ts';

const prefix = 'tideline shared ';

export class SharedMark {
  readonly #key: string;
  #firstUser: User | undefined;
  /** A deleted database has no user's data, and its name is free for the next user. */
  #isDeleted = false;

  constructor(database: string, deleted: Promise<void>) {
    this.#key = prefix + database;
    void deleted.then(() => {
      this.#isDeleted = true;
    });
  }

  get isSet(): boolean {
    return localItems(this.#key).some(([key]) => key === this.#key);
  }

  /** Takes note of the stored user, or of a user who signs in. @returns whether another user came first */
  meet(user: User | undefined): boolean {
    if (this.#isDeleted || !isSomebody(user)) return false;
    this.#firstUser ??= user;
    if (user !== this.#firstUser) setLocalItem(this.#key, {});
    return user !== this.#firstUser;
  }

  remove(): void {
    setLocalItem(this.#key, undefined);
  }
}

export function clearSharedMarks(isCleared: (database: string) => boolean): void {
  for (const [key] of localItems(prefix)) if (isCleared(key.slice(prefix.length))) setLocalItem(key, undefined);
}
