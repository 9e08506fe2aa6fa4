/** The database in which the tabs of an app keep the rows of one collection and user, to start without a network. */
import type { User } from '../connection/users.ts';
import { CacheDatabase, type StorageReport } from '../storage/cache-database.ts';
import { SharedMark } from '../storage/shared-mark.ts';

export interface Owner {
  /** Whose rows are stored here. */
  readonly user: User;
  /** Whether the app has used the name for somebody else, too. */
  readonly isShared: boolean;
}

/** Only released adapters add to `writes`. */
export const layout = { rows: { keyPath: '_id' }, state: {}, writes: { keyPath: 'id', autoIncrement: true } };

export class StoredCopy {
  readonly database: CacheDatabase;
  readonly #mark: SharedMark;

  constructor(name: string, report: StorageReport) {
    this.database = new CacheDatabase(name, layout, report);
    this.#mark = new SharedMark(name, this.database.deleted);
  }

  /** Undefined until somebody has claimed the rows. */
  async owner(): Promise<Owner | undefined> {
    const owner: Owner | undefined = await this.database.transact('readonly', (transaction) =>
      transaction.objectStore('state').get('owner'),
    );
    this.#mark.meet(owner?.user);
    return owner && { user: owner.user, isShared: owner.isShared || this.#mark.isSet };
  }

  /** Gives the rows to a user, unless they are another's. @returns whether they are known to be this user's */
  async claim(user: User): Promise<boolean> {
    // A full disk may refuse the transaction below, and the owner must still get the rows.
    if (!this.#mark.meet(user) && (await this.owner())?.user === user) return true;
    const owner = await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      const stored: Owner | undefined = await state.get('owner');
      if (stored?.user === user) return stored;
      const claimed: Owner = { user: stored?.user ?? user, isShared: stored !== undefined };
      await state.put(claimed, 'owner');
      return claimed;
    });
    if (owner?.isShared) this.#mark.remove();
    return owner?.user === user;
  }
}
