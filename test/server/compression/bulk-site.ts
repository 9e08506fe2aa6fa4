/** A site in the world with notes, and a connection that loads them in bulk. */
import { createHash } from 'node:crypto';
import { bulkOf } from '../../../clients/connection/bulk.ts';
import { Connection } from '../../../clients/connection/connection.ts';
import type { Fetch } from '../../../clients/connection/http.ts';
import { modeDocument } from '../../../common/sync-documents.ts';
import { attachment, collection, defineCollections, map, signedIn, string } from '../../../definitions/language.ts';
import type { ScopeChange, SyncRow } from '../../../resolvers/sync/rows.ts';
import type { Destination } from '../../world/network/line.ts';
import { World } from '../../world/world.ts';
import { adminSecret, jwtSecret, tokenOf } from '../identity/tokens.ts';

const access = { read: signedIn };

const collections = {
  notes: collection('Note', { text: string(), pin: string() }, { access }),
  cards: collection(
    'Card',
    { text: string(), pin: string(access), holder: map({ born: string(access) }), scan: attachment(access) },
    { access },
  ),
};

const noise = (seed: number, bytes: number): string =>
  createHash('shake256', { outputLength: bytes }).update(String(seed)).digest('hex');

export const notesOf = (count: number) =>
  Array.from({ length: count }, (_, n) => ({ _id: noise(n, 12), text: `Über 🌊 "${n}"\0 ${noise(-n - 1, 40)}` }));

export const connectionTo = ({ url }: Destination, token: string, fetch?: Fetch): Connection =>
  new Connection({ url: `${url}/graphql`, accessToken: () => token, fetch });

export async function openSite({ notes = 0, settings = {}, plugins = [] as object[] } = {}) {
  const site = await World.present.openSite({
    collections: defineCollections(collections, plugins.length > 0 ? { plugins } : {}),
    settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, ...settings },
  });
  const server = site.at(0);
  const admin = connectionTo(server, adminSecret);
  const upsert = (name: string, documents: readonly object[]) =>
    admin.request(
      'mutation ($name: String!, $documents: [JSON!]!) { upsertMany(collection: $name, documents: $documents) { __typename } }',
      { name, documents },
    );
  const all = notesOf(notes);
  for (let from = 0; from < notes; from += 1_000) await upsert('notes', all.slice(from, from + 1_000));
  return { server, upsert, token: await tokenOf({ sub: 'ann' }) };
}

interface Synced {
  readonly sync: { readonly changes: readonly ScopeChange[]; readonly hasMore: boolean; readonly token: string };
}

export class Load {
  readonly rows: SyncRow[] = [];
  attempts = 0;
  readonly #connection: Connection;
  readonly #collection: string;
  #isWhole = false;
  #place: string | undefined;
  #after: string | undefined;

  constructor(connection: Connection, collection = 'notes') {
    this.#connection = connection;
    this.#collection = collection;
  }

  async attempt(extensions?: object): Promise<string> {
    this.attempts += 1;
    const scopes = [{ key: 'all', collection: this.#collection, after: this.#place }];
    const variables = { mode: 'LOAD', scopes, after: this.#after };
    const take = ({ sync }: Synced) => {
      this.rows.push(...sync.changes.flatMap(({ rows = [] }) => rows));
      this.#place = sync.changes.at(-1)?.after ?? this.#place;
      this.#after = sync.token;
      this.#isWhole = !sync.hasMore;
    };
    const { lifetime: signal } = this.#connection;
    const outcome = await bulkOf(this.#connection).run({ query: modeDocument, variables, extensions }, take, {
      signal,
    });
    return this.#isWhole ? 'whole' : outcome;
  }

  async finish(): Promise<void> {
    while (!this.#isWhole && this.attempts < 50) await this.attempt().catch(() => {});
  }
}
