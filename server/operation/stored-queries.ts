/**
 * The queries that clients have stored by their hashes, as Apollo's automatic persisted queries do. The least recently
 * used queries are dropped first. Each client has a share: beyond it, its own oldest queries are dropped, so it cannot
 * displace those of the others.
 */
import { LRUCache } from 'lru-cache';
import { operationLimits } from '../../common/limits/operations.ts';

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
  readonly #sharesByClient = new Map<string, Share>();
  readonly #queriesByHash = new LRUCache<string, StoredQuery>({
    maxSize: operationLimits.storedQueryCharacters,
    sizeCalculation: ({ query }) => query.length,
    dispose: (stored, hash) => this.#dropped(hash, stored),
  });

  find(hash: string): string | undefined {
    return this.#queriesByHash.get(hash)?.query;
  }

  /** @param hash of the query; it is not stored yet @param query not empty */
  store(hash: string, query: string, client: string): void {
    const share = this.#sharesByClient.getOrInsertComputed(client, () => ({ characters: 0, hashes: new Set() }));
    share.hashes.add(hash);
    share.characters += query.length;
    // Its own first, so that a client at its share displaces nobody else's.
    for (const oldest of share.hashes) {
      if (share.characters <= operationLimits.storedQueryCharactersPerClient) break;
      this.#queriesByHash.delete(oldest);
    }
    this.#queriesByHash.set(hash, { query, client });
  }

  #dropped(hash: string, { query, client }: StoredQuery): void {
    const share = this.#sharesByClient.get(client);
    if (share === undefined) return;
    share.hashes.delete(hash);
    share.characters -= query.length;
    if (share.hashes.size === 0) this.#sharesByClient.delete(client);
  }
}
