/**
 * The outbox's source for all texts of a collection. It lasts as long as its connection, so an edit is sent although
 * its text was closed.
 *
 * An edit is stored at once, belongs to its user, and stays until the server has it or its refusal is dismissed.
 * Others cannot see an update without those that it builds on. So a refused edit stays, and goes along with the
 * next edit of its text.
 */

import type { Connection } from '../connection/connection.ts';
import { newKey } from '../connection/random.ts';
import { RequestError } from '../connection/request-error.ts';
import { sleep } from '../connection/retry-after.ts';
import { type RefusedWrite, type Status, type SyncStatus, statusOf } from '../connection/status.ts';
import { onEndedSessions } from '../connection/token-sessions.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { migrateYjsEdits } from '../migrations/yjs-edits.ts';
import { lastUserOf, mayInherit, storedUserOf, storeLastUser } from '../outbox/last-user.ts';
import { Outbox } from '../outbox/outbox.ts';
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import { leasedFor, type Verdict } from '../outbox/transitions.ts';
import { presentClaims } from '../outbox/write-claims.ts';
import type { Turn, WriteSource } from '../outbox/write-source.ts';
import type { WriteStore } from '../outbox/write-store.ts';
import type { StorageReport } from '../storage/cache-database.ts';
import { type ClientEncryption, encryptions } from '../storage/encryption-port.ts';
import { EncryptedTexts } from './encrypted-texts.ts';
import { StoredTexts, type TextStore } from './stored-texts.ts';
import {
  type Edit,
  type EditContent,
  type EditsListener,
  editOf,
  ownerOf,
  UnsentEdits,
  visitorAfter,
  writeOf,
} from './unsent-edits.ts';
import { merged, toBase64, typedIn } from './updates.ts';

export interface Texts {
  readonly connection: Connection;
  /** The name of the collection of updates on the server. */
  readonly collection: string;
  /**
   * Stores texts and unsent edits in IndexedDB under this name, for pages that start or end without a network. Give
   * each user a name of their own: a page without a token shows the texts of the name's user.
   */
  readonly offline?: string | undefined;
}

/** The edits to a text that the server has refused. */
export interface RefusedUpdate {
  readonly _id: string;
  readonly text: string;
  /** A Yjs update in base64. */
  readonly update: string;
  /** The characters that it inserts, to show to the user. It is not sent. */
  readonly typed: string;
}

type TextState = Pick<SyncStatus<RefusedUpdate>, 'waiting' | 'error' | 'refused'>;

/** Milliseconds between two documents of one text. Keystrokes in between travel together. */
const spacing = 150;

/** After so many milliseconds, the server may have forgotten a key. Updates may repeat, so they get a new key. */
const longestKey = 3_600_000;

const sources = new WeakMap<Connection, Map<string, TextWrites>>();

export class TextWrites implements WriteSource {
  readonly name: string;
  readonly edits = new UnsentEdits((...change) => this.#tell(...change));
  readonly listeners = new Set<EditsListener>();
  /** The ids of the documents that it makes begin with it. */
  readonly writer = newKey().slice(0, 12);
  readonly #texts: Texts;
  readonly #outbox: Outbox;
  readonly #encryption: ClientEncryption | undefined;
  readonly #store: WriteStore;
  readonly #started: Promise<void>;
  /** By user. */
  readonly #errors = new Map<User, RequestError | undefined>();
  readonly #refusals = new WeakMap<Edit, RefusedWrite<RefusedUpdate>>();
  /** The parts of `connection.status`: by text, and for the storage. */
  readonly #statuses = new Map<string, Status>();
  readonly #storageStatus: Status;
  #stored: TextStore | undefined;
  #user: User = nobody;
  #mergedKey: string | undefined;
  #lastSent = { text: '', at: 0 };

  static of(texts: Texts): TextWrites {
    const byName = sources.get(texts.connection) ?? new Map<string, TextWrites>();
    const name = JSON.stringify([texts.collection, texts.offline]);
    const source = byName.get(name) ?? new TextWrites(texts);
    sources.set(texts.connection, byName.set(name, source));
    return source;
  }

  private constructor({ connection, collection, offline }: Texts) {
    this.name = offline === undefined ? newKey() : `texts:${encodeURIComponent(collection)} ${offline}`;
    this.#texts = { connection, collection, offline };
    this.#outbox = Outbox.of(connection);
    this.#encryption = encryptions.get(connection);
    const { store, loaded } = this.#outbox.open(offline);
    this.#store = store;
    this.#storageStatus = statusOf(connection).part();
    const ofWrites = this.#storageStatus.part();
    ofWrites.set({ error: store.error.get() });
    store.error.subscribe(() => ofWrites.set({ error: store.error.get() }));
    store.subscribe((changes) => this.edits.update(changes, this.name));
    this.#started = this.#start(loaded);
    this.#outbox.attach(this, new AbortController().signal);
    void this.#outbox.awaitStored(this, this.#started);
  }

  /** Resolves once the stored edits are read. After `clearStored`, the texts that are opened are stored anew. */
  get stored(): Promise<TextStore | undefined> {
    return this.#started.then(() => this.#openStored());
  }

  /** To whom new edits belong. With stored texts, that is the last user while there is no token. */
  async user(): Promise<User> {
    const { connection, offline } = this.#texts;
    const recalled = this.#lastUser ?? this.#encryption?.unlocked.then(() => storedUserOf(connection, offline));
    const [seen, lastUser] = await Promise.all([connection.user(), recalled, this.#started]);
    // Another user may have signed in since `accessToken` was called, and must not inherit the edit.
    return isSomebody(seen) || mayInherit(this.#user, lastUser) ? this.#user : visitorAfter(lastUser);
  }

  add(content: EditContent, replaced: readonly Edit[]): void {
    const removed = replaced.map(({ write }) => write.key);
    this.#store.put([this.#writeOf(content, this.#outbox.now())], removed);
  }

  /** Resolves once the browser has stored all edits so far, or cannot. */
  saved(): Promise<void> {
    return this.#store.saved();
  }

  /** Tells when the storage fails or recovers. @returns a function that ends it */
  watchStorage(listener: () => void): () => void {
    return this.#storageStatus.subscribe(listener);
  }

  /** A text counts as one write, however many keystrokes wait. */
  stateOf(user: User, text: string): TextState {
    const first = this.edits.firstWaiting(user, text)?.write;
    const reason = first?.errors ? new RequestError(first.errors) : first && this.#errors.get(user);
    return {
      waiting: first === undefined ? 0 : 1,
      error: this.#storageStatus.get().error ?? reason,
      refused: this.edits.refused(user, text).map((edit) => this.#refusalOf(edit)),
    };
  }

  waiting(owner: User | null, error: RequestError | undefined): void {
    const user = owner ?? visitorAfter(this.#lastUser);
    if (error?.message === this.#errors.get(user)?.message) return;
    this.#errors.set(user, error);
    for (const text of this.edits.texts(user)) this.#tell(user, text, []);
  }

  /** All that waits of a text travels as one document. */
  async send({ write, post }: Turn): Promise<Verdict | undefined> {
    const { user, text, update } = editOf(write);
    // Keystrokes that come during a merge must not cause the next merge.
    if (write.key !== this.#mergedKey) {
      if (text === this.#lastSent.text) await sleep(this.#lastSent.at + spacing);
      const keys = this.edits.of(user, text).map((edit) => edit.write.key);
      const isOld = write.state !== 'queued' && Date.now() - write.made.last > longestKey;
      if (keys.length > 1 || isOld) return void (await this.#merge(write, keys));
    }
    [this.#lastSent, this.#mergedKey] = [{ text, at: performance.now() }, undefined];
    const verdict = await post();
    if (verdict?.kind === 'accepted') await this.#stored?.keepSent(write.user ?? nobody, text, write.key, update);
    return verdict;
  }

  /** A text goes at the time of its first edit: a later write may have a plain copy of it, or take the right away. */
  async #merge(first: OutboxWrite, keys: readonly string[]): Promise<void> {
    await this.#store.update(keys, (writes) => {
      const changes = new Map<string, OutboxWrite | undefined>();
      const [parts, present] = [writes.map(editOf), writes.find(({ key }) => key === first.key)];
      const last = parts.at(-1);
      const isFree = present && present.state !== 'refused' && leasedFor(present, this.#outbox.tab, Date.now()) === 0;
      if (!isFree || last === undefined) return changes;
      const whole = this.#writeOf({ ...last, update: merged(parts.map(({ update }) => update)) }, first.made.last);
      this.#mergedKey = whole.key;
      for (const { key } of writes) changes.set(key, undefined);
      return changes.set(whole.key, { ...whole, claims: first.claims, deferral: first.deferral, errors: first.errors });
    });
  }

  #writeOf(content: EditContent, time: number): OutboxWrite {
    const [key, { collection }] = [this.writer + newKey().slice(this.writer.length), this.#texts];
    const claims = presentClaims(this.#texts.connection);
    return writeOf(content, time, { ...this.#outbox.queued(), key, source: this.name, collection, claims });
  }

  get #lastUser(): User | undefined {
    return lastUserOf(this.#texts.connection, this.#texts.offline);
  }

  #claim(user: User): void {
    if (this.#stored === undefined || ownerOf(user) === null) return;
    storeLastUser(this.#texts.offline, user, this.#encryption);
    void this.#stored.claim(user);
  }

  #openStored(): TextStore | undefined {
    if (this.#stored !== undefined || this.#texts.offline === undefined) return this.#stored;
    const report: StorageReport = (error) => this.#storageStatus.set({ error });
    this.#stored = this.#encryption
      ? new EncryptedTexts(this.name, report, this.#encryption)
      : new StoredTexts(this.name, report);
    void this.#stored.database.deleted.then(() => {
      this.#stored = undefined;
    });
    this.#claim(this.#user);
    return this.#stored;
  }

  async #start(loaded: Promise<void>): Promise<void> {
    const { connection, collection } = this.#texts;
    if (this.#encryption) await this.#encryption.unlocked;
    const stored = this.#openStored();
    const common = { source: this.name, collection, address: connection.lastAddress };
    const adopted = stored && migrateYjsEdits(stored.database, this.#store, common);
    const [resident] = await Promise.all([stored?.resident(), adopted, loaded]);
    onEndedSessions(connection, (hasEnded) => void this.#stored?.forget(hasEnded));
    this.#meet(resident && mayInherit(resident, this.#lastUser) ? resident : nobody);
    connection.onUser((seen) => {
      this.#claim(seen);
      if (isSomebody(seen) || stored === undefined) this.#meet(seen);
    });
    await connection.user();
  }

  #meet(seen: User): void {
    const user = isSomebody(seen) ? seen : visitorAfter(this.#lastUser);
    this.#user = user;
    if (isSomebody(seen)) for (const visitor of [nobody, visitorAfter(user)]) this.#handBack(visitor, user);
    this.#outbox.serve(ownerOf(user));
    for (const text of new Set([...this.#statuses.keys(), ...this.edits.texts(user)])) this.#count(text);
  }

  /**
   * Lists a visitor's refused edits for the returning user. The outbox itself passes on only the edits that are still
   * waiting.
   */
  #handBack(visitor: User, user: User): void {
    const refused = this.edits.texts(visitor).flatMap((text) => this.edits.refused(visitor, text));
    this.#store.put(refused.map(({ write }) => ({ ...write, user, formerUser: undefined })));
  }

  #tell(user: User, text: string, added: readonly Edit[]): void {
    for (const listener of [...this.listeners]) listener(user, text, added);
    if (user === this.#user) this.#count(text);
  }

  #count(text: string): void {
    const state = this.stateOf(this.#user, text);
    const status = this.#statuses.get(text) ?? statusOf(this.#texts.connection).part();
    this.#statuses.set(text, status);
    // The storage has a part of its own.
    status.set({ ...state, error: state.error?.code === 'STORAGE_FAILED' ? undefined : state.error });
    if (state.waiting + state.refused.length > 0) return;
    status.close();
    this.#statuses.delete(text);
  }

  #refusalOf(edit: Edit): RefusedWrite<RefusedUpdate> {
    const [{ text, update, fields }, { key: _id, errors = [] }] = [edit, edit.write];
    const refusal = this.#refusals.get(edit) ?? {
      id: _id,
      collection: this.#texts.collection,
      rows: [
        { _id, before: undefined, after: { ...fields, _id, text, update: toBase64(update), typed: typedIn(update) } },
      ],
      error: new RequestError(errors),
      dismiss: () => this.#outbox.dismiss(_id),
    };
    this.#refusals.set(edit, refusal);
    return refusal;
  }
}
