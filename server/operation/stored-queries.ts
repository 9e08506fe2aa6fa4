/**
 * The queries that clients have stored by their hashes, as Apollo's automatic persisted queries do. The least recently
 * used queries are dropped first. Each client has a share: beyond it, its own oldest queries are dropped, so it cannot
 * displace those of the others.
 */
import { limits } from '../../common/limits.ts';

interface StoredQuery {
  readonly query: string;
  readonly client: string;
}

interface Share {
  characters: number;
  /** In the order in which they were stored. */
  readonly hashes: Set<string>;
}

export class StoredQueries {
  /** In the order of their last use. */
  readonly #queriesByHash = new Map<string, StoredQuery>();
  readonly #sharesByClient = new Map<string, Share>();
  #characters = 0;

  find(hash: string): string | undefined {
    const stored = this.#queriesByHash.get(hash);
    if (stored === undefined) return undefined;
    this.#queriesByHash.delete(hash);
    this.#queriesByHash.set(hash, stored);
    return stored.query;
  }

  /** @param hash of the query; it is not stored yet */
  store(hash: string, query: string, client: string): void {
    const share = this.#sharesByClient.get(client) ?? { characters: 0, hashes: new Set() };
    this.#sharesByClient.set(client, share);
    this.#queriesByHash.set(hash, { query, client });
    share.hashes.add(hash);
    share.characters += query.length;
    this.#characters += query.length;
    for (const oldest of share.hashes) {
      if (share.characters <= limits.storedQueryCharactersPerClient) break;
      this.#drop(oldest);
    }
    for (const oldest of this.#queriesByHash.keys()) {
      if (this.#characters <= limits.storedQueryCharacters) break;
      this.#drop(oldest);
    }
  }

  #drop(hash: string): void {
    const stored = this.#queriesByHash.get(hash);
    if (stored === undefined) return;
    const { query, client } = stored;
    this.#queriesByHash.delete(hash);
    this.#characters -= query.length;
    const share = this.#sharesByClient.get(client);
    if (share === undefined) return;
    share.hashes.delete(hash);
    share.characters -= query.length;
    if (share.hashes.size === 0) this.#sharesByClient.delete(client);
  }
}
