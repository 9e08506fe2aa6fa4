/** The stored rows of the users of one `offline` name. The first user has the name itself; each other has a copy. */
import { isSomebody, nobody, type User } from '../connection/users.ts';
import type { StorageReport } from '../storage/cache-database.ts';
import { StoredCopy } from './stored-copy.ts';

export class Copies {
  readonly first: StoredCopy | undefined;
  readonly #name: string | undefined;
  readonly #report: StorageReport;
  readonly #others = new Map<User, StoredCopy>();

  /** @param name undefined if nothing is stored */
  constructor(name: string | undefined, report: StorageReport) {
    this.#name = name;
    this.#report = report;
    this.first = name === undefined ? undefined : new StoredCopy(name, report);
  }

  /**
   * The user of a page that starts without a token: the one to whom the app has given the name.
   * @returns undefined if several have used it, or none
   */
  async resident(): Promise<User | undefined> {
    const owner = await this.first?.owner();
    return isSomebody(owner?.user) && !owner.isShared ? owner.user : undefined;
  }

  /** The copy that a user may read and write. */
  async of(user: User): Promise<StoredCopy | undefined> {
    const { first } = this;
    // With a full disk, it stays unknown whose rows these are.
    if (first === undefined || (await first.claim(user))) return first;
    const other = this.#others.get(user) ?? new StoredCopy(JSON.stringify([this.#name, user]), this.#report);
    this.#others.set(user, other);
    return other;
  }

  /** Like `of`, but a page without a token claims nothing by reading: its user may be about to be known. */
  async toRead(user: User): Promise<StoredCopy | undefined> {
    const { first } = this;
    return user === nobody && (await first?.owner()) === undefined ? first : await this.of(user);
  }
}
