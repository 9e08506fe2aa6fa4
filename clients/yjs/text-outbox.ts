/**
 * The unsent edits of all texts of a collection, and whose they are. It lasts as long as its connection, so an edit is
 * sent although its text was closed.
 *
 * Y1. An edit is stored at once, belongs to its user, and stays until the server has it or its refusal is dismissed.
 */
import { type Connection, newKey } from '../connection/connection.ts';
import { announce, backlogsOf } from '../connection/lane.ts';
import { RequestError } from '../connection/request-error.ts';
import { type RefusedWrite, type Status, type SyncStatus, statusOf } from '../connection/status.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { firstWaiting, Sender } from './sender.ts';
import { type Edit, StoredTexts } from './stored-texts.ts';
import { UnsentEdits } from './unsent-edits.ts';
import { toBase64, typedIn } from './updates.ts';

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

/** @param added new edits of the text, if any */
type Listener = (user: User, text: string, added: readonly Edit[]) => void;

const outboxes = new WeakMap<Connection, Map<string, TextOutbox>>();

export class TextOutbox {
  readonly edits = new UnsentEdits((...change) => this.#changed(...change));
  /** Resolves once the stored edits are read. */
  readonly stored: Promise<StoredTexts | undefined>;
  readonly listeners = new Set<Listener>();
  /** The ids of the documents that it sends begin with it. */
  readonly writer = newKey().slice(0, 12);
  readonly #texts: Texts;
  readonly #place: string | undefined;
  readonly #senders = new Map<User, Sender>();
  /** By user and text. */
  readonly #errors = new Map<string, RequestError>();
  readonly #refusals = new WeakMap<Edit, RefusedWrite<RefusedUpdate>>();
  /** The parts of `connection.status`, by text. */
  readonly #statuses = new Map<string, Status>();
  #user: User = nobody;

  static of(texts: Texts): TextOutbox {
    const byName = outboxes.get(texts.connection) ?? new Map<string, TextOutbox>();
    const name = JSON.stringify([texts.collection, texts.offline]);
    const outbox = byName.get(name) ?? new TextOutbox(texts, () => byName.delete(name));
    outboxes.set(texts.connection, byName.set(name, outbox));
    return outbox;
  }

  /** @param retired is called if its storage is deleted: texts that are opened later get a new outbox */
  private constructor({ connection, collection, offline }: Texts, retired: () => void) {
    this.#texts = { connection, collection, offline };
    this.#place = offline === undefined ? undefined : `texts:${encodeURIComponent(collection)} ${offline}`;
    this.stored = this.#start(retired).finally(announce(connection, collection));
  }

  /** To whom new edits belong. With stored texts, that is the last user while there is no token. */
  async user(): Promise<User> {
    await Promise.all([this.stored, this.#texts.connection.user()]);
    return this.#user;
  }

  edit(user: User, text: string, update: Uint8Array, fields: Edit['fields']): Edit {
    return { key: newKey(), user, text, update, fields, time: backlogsOf(this.#texts.connection).now() };
  }

  /** A text counts as one write, however many keystrokes wait. */
  stateOf(user: User, text: string): TextState {
    const edits = this.edits.of(user, text);
    return {
      waiting: firstWaiting(edits) === undefined ? 0 : 1,
      error: this.#errors.get(JSON.stringify([user, text])),
      refused: this.edits.refused(user, text).map((edit) => this.#refusalOf(edit)),
    };
  }

  async #start(retired: () => void): Promise<StoredTexts | undefined> {
    const { connection } = this.#texts;
    const name = `tideline ${this.#place}`;
    const deleted = () => {
      this.edits.stopKeeping();
      retired();
    };
    const stored = this.#place === undefined ? undefined : await StoredTexts.open(name, deleted);
    this.#user = (await stored?.resident().catch(() => undefined)) ?? nobody;
    if (stored !== undefined) await this.edits.keepIn(stored, name).catch(() => undefined);
    connection.onUser((seen) => {
      if (isSomebody(seen)) void stored?.claim(seen).catch(() => undefined);
      if (isSomebody(seen) || stored === undefined) this.#meet(seen);
    });
    await connection.user();
    this.#senderOf(this.#user).takeOver();
    return stored;
  }

  #meet(user: User): void {
    this.#user = user;
    for (const text of new Set([...this.#statuses.keys(), ...this.edits.texts(user)])) this.#count(text);
    if (!isSomebody(user)) return;
    // The first user who signs in gets the edits that were made before.
    const unowned = this.edits.texts(nobody).flatMap((text) => [...this.edits.of(nobody, text)]);
    const adopted = unowned.map((edit) => ({ ...edit, user }));
    if (adopted.length > 0) this.edits.replace([], adopted);
    this.#senderOf(user).takeOver();
  }

  #senderOf(user: User): Sender {
    const report = (text: string, error: RequestError | undefined) => {
      const key = JSON.stringify([user, text]);
      if (error?.message === this.#errors.get(key)?.message) return;
      if (error === undefined) this.#errors.delete(key);
      else this.#errors.set(key, error);
      this.#tell(user, text, []);
    };
    const sender =
      this.#senders.get(user) ??
      new Sender({ ...this.#texts, place: this.#place, writer: this.writer, user, edits: this.edits, report });
    this.#senders.set(user, sender);
    return sender;
  }

  #changed(user: User, text: string, added: readonly Edit[], isOwn: boolean): void {
    this.#senderOf(user).changed(text, isOwn);
    this.#tell(user, text, added);
  }

  #tell(user: User, text: string, added: readonly Edit[]): void {
    for (const listener of [...this.listeners]) listener(user, text, added);
    if (user === this.#user) this.#count(text);
  }

  #count(text: string): void {
    const state = this.stateOf(this.#user, text);
    const status = this.#statuses.get(text) ?? statusOf(this.#texts.connection).part();
    this.#statuses.set(text, status);
    status.set(state);
    if (this.edits.of(this.#user, text).size > 0) return;
    status.close();
    this.#statuses.delete(text);
  }

  #refusalOf(edit: Edit): RefusedWrite<RefusedUpdate> {
    const { key: _id, text, update, fields, errors = [] } = edit;
    const refusal = this.#refusals.get(edit) ?? {
      id: _id,
      collection: this.#texts.collection,
      rows: [
        { _id, before: undefined, after: { ...fields, _id, text, update: toBase64(update), typed: typedIn(update) } },
      ],
      error: new RequestError(errors),
      dismiss: async () => {
        this.edits.replace([edit], []);
        await this.edits.stored;
      },
    };
    this.#refusals.set(edit, refusal);
    return refusal;
  }
}

/**
 * Sends the edits that earlier pages have stored, and counts them in `connection.status`. A provider does so, too: this
 * is for the start of an app, which may open no text. Resolves once they are read.
 */
export async function sendStoredTexts(texts: Texts & { readonly offline: string }): Promise<void> {
  await TextOutbox.of(texts).stored;
}
