/**
 * The user to whom the documents of an RxDB collection belong. RxDB shows what it stores to whoever opens the database,
 * so it never has the documents or edits of two users. A replication that starts for another user takes the collection
 * over, unless edits of the former one are unsent. A replication that runs stays with its user.
 */

import type { RxCollection } from 'rxdb';
import { ignore } from '../../common/ignore.ts';
import type { Connection } from '../connection/connection.ts';
import type { HasEnded } from '../connection/ended-sessions.ts';
import { BlockedError, finalErrors } from '../connection/request-error.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { lastUserOf, mayInherit, storeLastUser } from '../outbox/last-user.ts';
import { isEdited } from './edits.ts';
import type { LocalCopy } from './local-copy.ts';
import { type RecordStore, Records } from './records.ts';

export interface OwnerOptions {
  readonly collection: RxCollection;
  readonly connection: Connection;
  readonly copy: LocalCopy;
  /** Ends the watch over the collection. */
  readonly closed: AbortSignal;
  /** Runs work between two steps of the replication. */
  betweenSteps(work: () => Promise<void>): Promise<void>;
  /** Called when somebody else has signed in, so that the edits without an access token wait for the previous user. */
  keepEdits(): void;
}

interface Stored {
  /** Null before a user has claimed the collection, and after it was removed. */
  readonly user: User | null;
  /** Who was signed in last when the collection was edited without a user. */
  readonly formerUser?: User;
  /** How often the collection has changed hands. */
  readonly takeovers: number;
}

/** How many milliseconds an edit waits to learn who makes it. */
const longestLook = 100;

export const ownerKeyOf = ({ name }: Pick<RxCollection, 'name'>): string => `tideline owner ${name}`;

export const storePrefix = 'rxdb ';

export const storeNameOf = ({ database }: RxCollection): string => storePrefix + database.name;

export async function hasOwnerLeft(database: RecordStore, name: string, hasEnded: HasEnded): Promise<boolean> {
  const user = (await new Records<Stored>(database).read(ownerKeyOf({ name })))?.user;
  return user != null && hasEnded(user);
}

export class Owner {
  readonly #options: OwnerOptions;
  readonly #key: string;
  readonly #records: Records<Stored>;
  /** The first user whom this replication has seen. */
  #first: User | undefined;
  #claimed: Promise<void> = Promise.resolve();
  #stored: Stored | undefined;
  #checking: Promise<void> | undefined;

  constructor(options: OwnerOptions) {
    const { collection, connection, closed } = options;
    this.#options = options;
    this.#key = ownerKeyOf(collection);
    this.#records = new Records(collection.database);
    const meet = (user: User) => {
      if (!isSomebody(user) || this.#first !== undefined || closed.aborted) return;
      this.#first = user;
      storeLastUser(storeNameOf(collection), user);
      // If the storage fails, so does the replication, which reports it.
      this.#claimed = this.#claim(user).catch(ignore);
    };
    connection.onUser(meet, closed);
    void connection.user();
    const check = async () => {
      if (closed.aborted) return;
      // The documents of a bulk write share one look.
      this.#checking ??= this.#check().finally(() => {
        this.#checking = undefined;
      });
      await this.#checking;
    };
    if (connection.hasUsers) {
      collection.preInsert(check, false);
      collection.preSave(check, false);
      collection.preRemove(check, false);
    }
    collection.onRemove.push(() => this.#write(null));
    collection.onRemove.push(() => storeLastUser(storeNameOf(collection), undefined));
  }

  /** Undefined while nobody has signed in. */
  get user(): User | undefined {
    return this.#stored?.user ?? (this.#first && (this.formerUser ?? this.#first));
  }

  get formerUser(): User | undefined {
    return this.#stored?.formerUser;
  }

  /** Who may have made the edits. Null for a visitor. */
  get author(): User | null {
    return this.user ?? this.formerUser ?? null;
  }

  get takeovers(): number {
    return this.#stored?.takeovers ?? 0;
  }

  /** Another tab may have taken the collection over. */
  async load(): Promise<void> {
    this.#stored = await this.#records.read(this.#key);
  }

  async #claim(user: User): Promise<void> {
    const { copy, betweenSteps, keepEdits } = this.#options;
    // A push that awaits the network would go without a token, and its refusal would free the collection.
    if (this.formerUser !== undefined) keepEdits();
    await this.load();
    // Another tab may have made the edits.
    if (this.formerUser !== undefined) keepEdits();
    if (this.#stored?.user === user) return;
    if (this.#stored?.user == null && mayInherit(user, this.formerUser)) return await this.#write(user);
    await betweenSteps(async () => {
      let hasEdits = false;
      await copy.scan(null, async (documents) => {
        hasEdits ||= [...documents.values()].some(isEdited);
      });
      if (hasEdits) return;
      await this.#write(user);
      await copy.clear();
    });
  }

  async #check(): Promise<void> {
    const { collection, connection } = this.#options;
    const user = await connection.user(longestLook);
    await this.#claimed;
    await this.load();
    if (this.user === undefined) return await this.#reserve();
    if (!isSomebody(user) || user === this.user) return;
    const problem = `the collection ${collection.name} of the database ${collection.database.name} belongs to another user`;
    throw new BlockedError(finalErrors('UNAUTHENTICATED', `${problem}: give each user a database of their own`));
  }

  /** Reserves an edit without an access token for the user who was signed in last. */
  async #reserve(): Promise<void> {
    const { collection, connection } = this.#options;
    const formerUser = lastUserOf(connection, storeNameOf(collection));
    if (formerUser === undefined || this.formerUser !== undefined) return;
    // A slow token may be that of the next user, who has opened a database of their own.
    if (isSomebody(await connection.presentUser())) return;
    await this.#records.write(this.#key, (stored) =>
      stored?.user ? stored : { user: null, takeovers: 0, formerUser, ...stored },
    );
    await this.load();
  }

  /** If another tab writes at the same time, one of the two counts. */
  async #write(user: User | null): Promise<void> {
    await this.#records.write(this.#key, (former) => {
      const isTakeover = (former?.user ?? former?.formerUser ?? user) !== user;
      return { user, takeovers: (former?.takeovers ?? 0) + Number(isTakeover) };
    });
    await this.load();
  }
}
