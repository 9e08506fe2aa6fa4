/** The stored rows of the users of one `offline` name. The first user has the name itself; each other has a copy. */
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { StoredCopy } from './stored-copy.ts';
import type { Identified } from './write.ts';

export class Copies<Row extends Identified> {
  /** Has the unsent writes of all users. */
  readonly first: Promise<StoredCopy<Row> | undefined>;
  readonly #name: string | undefined;
  readonly #others = new Map<User, Promise<StoredCopy<Row> | undefined>>();

  /** @param name undefined if nothing is stored */
  constructor(name: string | undefined) {
    this.#name = name;
    this.first = name === undefined ? Promise.resolve(undefined) : StoredCopy.open(name);
  }

  /**
   * The user of a page that starts without a token: the one to whom the app has given the name.
   * @returns undefined if several have used it, or none
   */
  async resident(): Promise<User | undefined> {
    const owner = await (await this.first)?.owner();
    return isSomebody(owner?.user) && !owner.isShared ? owner.user : undefined;
  }

  /** The copy that a user may read and write. */
  async of(user: User): Promise<StoredCopy<Row> | undefined> {
    const first = await this.first;
    // With a full disk, it stays unknown whose rows these are.
    if (first === undefined || (await first.claim(user).catch(() => false))) return first;
    const other = this.#others.get(user) ?? StoredCopy.open<Row>(JSON.stringify([this.#name, user]));
    this.#others.set(user, other);
    return await other;
  }

  /** Like `of`, but a page without a token claims nothing by reading: its user may be about to be known. */
  async toRead(user: User): Promise<StoredCopy<Row> | undefined> {
    const first = await this.first;
    return user === nobody && (await first?.owner()) === undefined ? first : await this.of(user);
  }
}
