/** The copies of texts beside an encrypted client: an index for each text, and an entry for each document. */
import type { Tokens } from '../connection/reader.ts';
import { isSomebody, type User } from '../connection/users.ts';
import type { CacheDatabase, StorageReport } from '../storage/cache-database.ts';
import { hasIndexedDb } from '../storage/database.ts';
import { indexedDbStorage } from '../storage/indexed-db-storage.ts';
import {
  type DeviceStorage,
  type Encryption,
  type Entries,
  type StorageError,
  storageErrorOf,
} from '../storage/storage.ts';
import { afterLast, type Copy, StoredTexts, type TextStore } from './stored-texts.ts';

interface Index {
  readonly text: string;
  readonly position?: Tokens | undefined;
  readonly documents: readonly string[];
  readonly sent: readonly string[];
}

type Kind = 'documents' | 'sent';

const residentKey = 'resident';
const indexPrefix = (user: User) => `index ${JSON.stringify(user)} `;
const sweptKey = (user: User) => `swept ${JSON.stringify(user)}`;
const indexKey = (user: User, text: string) => `${indexPrefix(user)}${JSON.stringify(text)} `;
const textPrefix = (user: User, text: string) => `text ${JSON.stringify([user, text])} `;

/** Only this file writes these entries. */
const indexIn = (found: Entries | undefined, key: string) => found?.get(key) as Index | undefined;
const residentIn = (found: Entries | undefined) => found?.get(residentKey) as User | null | undefined;

/** The ids that a text has afterwards, and the values that are new. Undefined deletes the text. */
type Revision = (Omit<Index, 'text'> & { readonly added?: Partial<Record<Kind, Entries>> }) | undefined;

export class EncryptedTexts implements TextStore {
  /** The plain one, which released adapters and former deploys have filled. */
  readonly database: CacheDatabase;
  readonly #plain: StoredTexts;
  readonly #storage: DeviceStorage;
  readonly #report: StorageReport;
  #moved: Promise<void>;
  /** Set while a failed move has left texts in plain. */
  #moveError: StorageError | undefined;
  #isDeleted = false;

  constructor(name: string, report: StorageReport, encryption: Encryption) {
    this.#plain = new StoredTexts(name, report);
    this.database = this.#plain.database;
    this.#report = report;
    this.#storage = encryption.wrap(indexedDbStorage(`encrypted-${name}`));
    this.#storage.onEnd((end) => {
      this.#isDeleted ||= end === 'deleted';
    });
    this.#moved = this.#tryMove();
  }

  async resident(): Promise<User | null | undefined> {
    const resident = residentIn(await this.#read(residentKey));
    this.#plain.mark.meet(resident ?? undefined);
    return this.#plain.mark.isSet ? null : resident;
  }

  async claim(user: User): Promise<void> {
    this.#plain.mark.meet(user);
    if (isSomebody(user)) await this.#reporting(() => this.#addResident(user));
  }

  async keepSent(user: User, text: string, id: string, update: Uint8Array): Promise<void> {
    const added = { sent: new Map([[id, update]]) };
    await this.#write(() => this.#revise(user, text, (index) => ({ ...index, sent: [...index.sent, id], added })));
  }

  async toSweep(user: User): Promise<readonly string[] | undefined> {
    const found = await this.#read(indexPrefix(user));
    const last = (await this.#read(sweptKey(user)))?.get(sweptKey(user)) ?? '';
    const texts = [...(found?.keys() ?? [])].flatMap((key) => indexIn(found, key)?.text ?? []);
    return afterLast(texts, String(last));
  }

  async sweep(user: User, text: string, isReadable: (token: string | undefined) => Promise<boolean>): Promise<boolean> {
    const key = indexKey(user, text);
    const index = indexIn(await this.#read(key), key);
    if (index === undefined || index.documents.length + index.sent.length === 0) return false;
    const token = index.position?.newest;
    const isKept = await isReadable(token);
    await this.#reporting(async () => {
      await this.#storage.update([], () => new Map([[sweptKey(user), text]]), { durability: 'relaxed' });
      // An open text may have stored a newer state meanwhile.
      if (!isKept) await this.#revise(user, text, (now) => (now.position?.newest === token ? undefined : now));
    });
    return isKept;
  }

  async forget(isForgotten: (user: User) => boolean): Promise<void> {
    const found = await this.#read('index ');
    for (const key of found?.keys() ?? []) {
      const text = indexIn(found, key)?.text ?? '';
      const user: User = JSON.parse(key.slice('index '.length, -`${JSON.stringify(text)} `.length));
      if (!isForgotten(user)) continue;
      await this.#reporting(async () => {
        await this.#revise(user, text, () => undefined);
        await this.#storage.update([], () => new Map([[sweptKey(user), undefined]]), { durability: 'relaxed' });
      });
    }
  }

  async read(user: User, text: string): Promise<Copy | undefined> {
    const prefix = textPrefix(user, text);
    const found = await this.#read(prefix);
    if (found === undefined) return undefined;
    const documents = new Map<string, unknown>();
    const sent = new Map<string, Uint8Array>();
    for (const [key, value] of found) {
      const id = key.slice(key.indexOf(' ', prefix.length) + 1);
      if (key.startsWith(`${prefix}documents `)) documents.set(id, value);
      else if (value instanceof Uint8Array) sent.set(id, value);
    }
    // Only `#revise` writes this entry.
    return { position: found.get(`${prefix}position`) as Tokens | undefined, documents, sent };
  }

  readonly save: TextStore['save'] = async (user, text, { position, documents }, changed, delivered) => {
    const revision = (index: Index): Revision => {
      const known = new Set(index.documents);
      return {
        position,
        documents: [...documents.keys()],
        sent: index.sent.filter((id) => !documents.has(id) && !known.has(id) && !delivered.has(id)),
        added: { documents: new Map([...documents].filter(([id]) => changed.has(id) || !known.has(id))) },
      };
    };
    await this.#write(() => this.#revise(user, text, revision));
  };

  #tryMove(): Promise<void> {
    this.#moveError = undefined;
    return this.#move().catch((error: unknown) => {
      this.#moveError = storageErrorOf(error);
      this.#report(this.#moveError);
    });
  }

  /** The plain copies go last, so a page that is killed leaves each text in one of the databases. */
  async #move(): Promise<void> {
    const resident = await this.#plain.resident();
    if (resident !== undefined) await this.#addResident(resident);
    const places = await this.#plain.places();
    if (places === undefined) return;
    for (const [user, text] of places) {
      const copy = await this.#plain.read(user, text);
      if (copy === undefined) return;
      await this.#revise(user, text, (index) => {
        const sent = [...index.sent, ...copy.sent.keys()];
        if (index.position) return { ...index, sent, added: { sent: copy.sent } };
        return { position: copy.position, documents: [...copy.documents.keys()], sent, added: copy };
      });
    }
    await this.#plain.clear();
  }

  #addResident(user: User | null): Promise<void> {
    return this.#storage.update([residentKey], (found) => {
      const former = residentIn(found);
      return new Map(former === user ? [] : [[residentKey, former === undefined ? user : null]]);
    });
  }

  #revise(user: User, text: string, revise: (index: Index) => Revision): Promise<void> {
    const key = indexKey(user, text);
    const prefix = textPrefix(user, text);
    const change = (found: Entries): Entries => {
      const former = indexIn(found, key) ?? { text, documents: [], sent: [] };
      const next = revise(former);
      const entries = new Map<string, unknown>();
      for (const kind of ['documents', 'sent'] as const) {
        const kept = new Set(next?.[kind]);
        for (const id of former[kind]) if (!kept.has(id)) entries.set(`${prefix}${kind} ${id}`, undefined);
        for (const [id, value] of next?.added?.[kind] ?? []) entries.set(`${prefix}${kind} ${id}`, value ?? null);
      }
      // One read must get the documents with their position.
      entries.set(`${prefix}position`, next?.position);
      return entries.set(key, next && { text, position: next.position, documents: next.documents, sent: next.sent });
    };
    return this.#storage.update([key], change, { durability: 'relaxed' });
  }

  #read(prefix: string): Promise<Entries | undefined> {
    return this.#reporting(() => this.#storage.read(prefix));
  }

  /** A storage that takes a text may have room for a failed move, too. */
  async #write(work: () => Promise<void>): Promise<void> {
    await this.#reporting(async () => {
      await work();
      if (this.#moveError) this.#moved = this.#tryMove();
      await this.#moved;
    });
  }

  /** The provider goes on without its copies. @returns undefined if the work fails */
  async #reporting<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    await this.#moved;
    if (this.#isDeleted || !hasIndexedDb()) return undefined;
    try {
      const result = await work();
      this.#report(this.#moveError);
      return result;
    } catch (error) {
      this.#report(storageErrorOf(error));
      return undefined;
    }
  }
}
