/** The database in which the tabs of an app keep the rows of one collection and user, to start without a network. */
import type { User } from '../connection/users.ts';
import { CacheDatabase, type StorageReport } from '../storage/cache-database.ts';

export interface Owner {
  /** Whose rows are stored here. */
  readonly user: User;
  /** Whether the app has used the name for somebody else, too. */
  readonly isShared: boolean;
}

/** Only released adapters add to `writes`. */
const layout = { rows: { keyPath: '_id' }, state: {}, writes: { keyPath: 'id', autoIncrement: true } };

export class StoredCopy {
  readonly database: CacheDatabase;

  constructor(name: string, report: StorageReport) {
    this.database = new CacheDatabase(name, layout, report);
  }

  /** Undefined until somebody has claimed the rows. */
  owner(): Promise<Owner | undefined> {
    return this.database.transact('readonly', (transaction) => transaction.objectStore('state').get('owner'));
  }

  /** Gives the rows to a user, unless they are another's. @returns whether they are known to be this user's */
  async claim(user: User): Promise<boolean | undefined> {
    if ((await this.owner())?.user === user) return true;
    return await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      const owner: Owner | undefined = await state.get('owner');
      if (owner?.user === user) return true;
      await state.put({ user: owner?.user ?? user, isShared: owner !== undefined } satisfies Owner, 'owner');
      return owner === undefined;
    });
  }
}
