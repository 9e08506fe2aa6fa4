/**
 * Connects a Yjs document to a text: the documents `{ text, update }` of a collection with one value of `text`.
 *
 * Yjs shows an update only with all that it builds on. If the document may have something that the server has not,
 * for whatever reason, the next edit takes that along.
 */

import { Awareness } from 'y-protocols/awareness';
import * as Y from 'yjs';
import { ignore } from '../../common/ignore.ts';
import { jsonFieldsOf } from '../connection/json.ts';
import { finalErrors, loadErrorOf, RequestError } from '../connection/request-error.ts';
import { anySignal } from '../connection/signals.ts';
import { Status, type SyncStatus, statusOf } from '../connection/status.ts';
import { guarded, type Store } from '../connection/store.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { mayInherit } from '../outbox/last-user.ts';
import { joinRoom, type Room } from '../presence/room.ts';
import { SharedAwareness } from './awareness.ts';
import { Compactor } from './compaction.ts';
import { type TextChange, TextCopy } from './text-copy.ts';
import { type RefusedUpdate, type Texts, TextWrites } from './text-writes.ts';
import { type Edit, formerUserOf, isRefused, isWaiting, ownerOf } from './unsent-edits.ts';
import { beyond, initialUpdate, isEmpty, onlyTidiesFormats } from './updates.ts';

export interface ProviderOptions extends Texts {
  /** The value of the field `text`: the id of the document to which the text belongs, or any other name. */
  readonly text: string;
  /** The document whose presence carries the awareness. Without it, the awareness stays on this page. */
  readonly room?: { readonly collection: string; readonly id: string } | undefined;
  /** Further fields of each document that this client writes, such as those that rules test. */
  readonly fields?: Readonly<Record<string, unknown>> | undefined;
  /** Fills a text that has no update yet. It must write the same at each client, and may be called several times. */
  readonly initial?: ((doc: Y.Doc) => void) | undefined;
  /** From how many documents on this client compacts the text. The default is 100; with `Infinity`, it never does. */
  readonly compactAfter?: number | undefined;
  /** Is told the `_id` of each document that is skipped because it holds no Yjs update. By default, `console.error`. */
  readonly onDamaged?: ((id: string) => void) | undefined;
}

/** The time in which the provider reads and writes as one user. */
interface Session {
  readonly user: User;
  readonly copy: TextCopy;
  readonly compactor: Compactor;
  /** Whether the document has what the browser had stored. */
  isOpen: boolean;
}

export class TidelineProvider {
  readonly doc: Y.Doc;
  readonly awareness: Awareness;
  /** Of this text. It is one write in `waiting`, however many edits wait. */
  readonly status: Store<SyncStatus<RefusedUpdate>>;
  /**
   * Resolves once the document has the text, from the server or from the browser's storage. Rejects with a RequestError
   * if the server refuses the collection for good.
   */
  readonly whenLoaded: Promise<void>;

  readonly #options: ProviderOptions;
  readonly #fields: Edit['fields'];
  readonly #writes: TextWrites;
  readonly #status = new Status<RefusedUpdate>();
  /** Its part of `connection.status`. The outbox has one of its own. */
  readonly #reading: Status;
  readonly #room: Room<unknown> | undefined;
  readonly #shared: SharedAwareness | undefined;
  readonly #destroyed = new AbortController();
  #reader = new AbortController();
  #session: Session | undefined;
  /** Resolves once there is a session, and the outbox has the edits that came before it. */
  #opened: Promise<void>;
  readonly #early: Uint8Array[] = [];
  #loaded: { resolve(): void; reject(error: unknown): void } | undefined;
  /** Whether the document may have something that neither the server nor the outbox has. */
  #mayHaveMore: boolean;
  /** Whether it had content before it had this provider. */
  #isPrefilled: boolean;
  #isApplying = false;
  #isAdding = false;
  #isTidying = false;
  /** Why it has ended by itself. */
  #failure: RequestError | undefined;

  /** @throws {RequestError} BAD_USER_INPUT: an option is not valid */
  constructor(doc: Y.Doc, options: ProviderOptions) {
    const { connection, collection, text, room } = options;
    check(options);
    this.#fields = jsonFieldsOf(options.fields ?? {}, ['fields']);
    this.doc = doc;
    this.#options = options;
    this.#writes = TextWrites.of(options);
    this.#isPrefilled = !isEmpty(doc);
    this.#mayHaveMore = this.#isPrefilled;
    this.status = { get: this.#status.get, subscribe: this.#status.subscribe };
    this.#reading = statusOf(connection).part();
    this.#reading.set({ loading: { loaded: 0 } });
    this.#reading.subscribe(this.#report);
    this.awareness = new Awareness(doc);
    this.#room = room && joinRoom(connection, { ...room, part: `yjs ${collection} ${text}` });
    this.#room?.error.subscribe(this.#report);
    this.#shared = this.#room && new SharedAwareness(this.awareness, this.#room, this);
    this.whenLoaded = new Promise((resolve, reject) => {
      this.#loaded = { resolve, reject };
    });
    // The status has the error, too.
    this.whenLoaded.catch(ignore);
    doc.on('afterTransaction', this.#judge);
    doc.on('update', this.#updated);
    doc.on('destroy', this.destroy);
    this.#writes.listeners.add(this.#editsChanged);
    this.#destroyed.signal.addEventListener('abort', this.#writes.watchStorage(this.#report));
    this.#opened = this.#writes.user().then((user) => {
      this.#open(user);
      connection.onUser((seen) => this.#meet(seen), this.#destroyed.signal);
    });
    this.#report();
  }

  /** Who is signed in at the client of an awareness state, as the server has verified it. Null without a token. */
  subjectOf(clientID: number): string | null | undefined {
    return this.#shared?.subjectOf(clientID);
  }

  /** Leaves the document and the room. Unsent edits are still sent. Resolves once the browser has stored them. */
  readonly destroy = async (): Promise<void> => {
    if (!this.#destroyed.signal.aborted) {
      this.#destroyed.abort();
      this.#reader.abort();
      this.doc.off('afterTransaction', this.#judge);
      this.doc.off('update', this.#updated);
      this.doc.off('destroy', this.destroy);
      this.#writes.listeners.delete(this.#editsChanged);
      this.#shared?.destroy();
      this.awareness.destroy();
      this.#reading.set({ loading: undefined });
      this.#reading.close();
    }
    await this.#opened;
    await this.#writes.saved();
  };

  #open(user: User): void {
    const { text, compactAfter = 100 } = this.#options;
    this.#reader.abort();
    this.#reader = new AbortController();
    const signal = anySignal([this.#destroyed.signal, this.#reader.signal]);
    const common = { ...this.#options, user: ownerOf(user) ?? nobody, signal };
    const copy = new TextCopy({ ...common, stored: this.#writes.stored, status: this.#reading });
    const [fields, documents, gc] = [{ ...this.#fields, text }, copy.updates, this.doc.gc];
    const compactor = new Compactor({ ...common, fields, documents, gc, after: compactAfter });
    const session = { user, copy, compactor, isOpen: false };
    this.#session = session;
    for (const update of this.#early.splice(0)) this.#add(session, update);
    this.#report();
    if (signal.aborted) return;
    this.#reading.set({ error: undefined });
    this.#read(session, signal).catch((error: unknown) => {
      this.#reading.set({ loading: undefined, error: loadErrorOf(error) });
      this.#loaded?.reject(error);
    });
  }

  async #read(session: Session, signal: AbortSignal): Promise<void> {
    const { user, copy } = session;
    const { text, initial } = this.#options;
    // In this order: an edit that is sent meanwhile moves from the outbox to the copy.
    const unsent = Array.from(this.#writes.edits.of(user, text), ({ update }) => update);
    const hadRefusals = this.#writes.edits.refused(user, text).length > 0;
    const stored = await copy.open();
    if (signal.aborted) return;
    this.#take(session, stored, unsent);
    this.#mayHaveMore ||= hadRefusals;
    session.isOpen = true;
    // An empty copy may be outdated, so only the server can say that the text needs its initial content.
    const isUsable = isEmpty(this.doc) ? initial === undefined || initialUpdate(initial) === undefined : true;
    const isNew = copy.updates.size === 0 && unsent.length + stored.added.size > 0;
    if ((copy.isComplete && isUsable) || isNew) this.#loaded?.resolve();
    const following = copy.follow((change) => this.#take(session, change));
    this.#reading.set({ loading: undefined });
    await following;
  }

  #take(session: Session, { added, damaged, mayLack, isCaughtUp }: TextChange, unsent: Uint8Array[] = []): void {
    const { initial, collection, onDamaged = (id) => warn(collection, id) } = this.#options;
    this.#apply([...added.values(), ...unsent]);
    for (const id of damaged) guarded(() => onDamaged(id));
    this.#mayHaveMore ||= mayLack || damaged.length > 0;
    if (!isCaughtUp) return;
    if (this.#isPrefilled) this.#sendMore(session);
    this.#isPrefilled = false;
    if (initial !== undefined && session.copy.updates.size === 0 && isEmpty(this.doc)) {
      // It is sent with the first edit, so to look at a text writes nothing.
      const update = initialUpdate(initial);
      if (update !== undefined) Y.applyUpdate(this.doc, update, this);
    }
    this.#loaded?.resolve();
    session.compactor.changed(
      [...added].flatMap(([id, update]) => (id.startsWith(this.#writes.writer) ? [update] : [])),
    );
  }

  #apply(updates: readonly Uint8Array[]): void {
    if (updates.length === 0) return;
    const applyAll = () => {
      for (const update of updates) guarded(() => Y.applyUpdate(this.doc, update, this));
    };
    this.#isApplying = true;
    // An observer of the app that throws must not stop the reader.
    guarded(() => Y.transact(this.doc, applyAll, this, false));
    this.#isApplying = false;
  }

  /** By the time of `update`, deleted content is gone. */
  readonly #judge = (transaction: Y.Transaction): void => {
    this.#isTidying = this.#isApplying && onlyTidiesFormats(transaction);
  };

  readonly #updated = (update: Uint8Array, origin: unknown): void => {
    if (origin === this && this.#isApplying) return;
    // Neither is an edit of the user, who may not be allowed to write.
    if (origin === this || this.#isTidying) this.#mayHaveMore = true;
    else if (this.#session === undefined) void this.#addEarly(update);
    else this.#add(this.#session, update);
  };

  /** The page may be left before its storage is read. */
  async #addEarly(update: Uint8Array): Promise<void> {
    this.#early.push(update);
    const user = await this.#options.connection.user();
    if (user === undefined || (!isSomebody(user) && this.#options.connection.hasUsers)) return;
    for (const early of this.#early.splice(0)) this.#replace({ user }, [], early);
  }

  #add(session: Session, update: Uint8Array): void {
    this.#replace(session, [], update);
    if (this.#mayHaveMore) this.#sendMore(session);
  }

  /** Refused edits are made anew from the document, so a paste that was too large and is deleted no longer counts. */
  #sendMore(session: Session): void {
    const edits = this.#writes.edits.of(session.user, this.#options.text);
    const known = [...session.copy.updates.values(), ...edits.filter(isWaiting).map(({ update }) => update)];
    const update = beyond(this.doc, known);
    this.#mayHaveMore = false;
    if (update !== undefined) this.#replace(session, session.isOpen ? edits.filter(isRefused) : [], update);
    this.#noteRefusals(session);
  }

  #replace({ user }: Pick<Session, 'user'>, removed: readonly Edit[], update: Uint8Array): void {
    this.#isAdding = true;
    this.#writes.add({ user, text: this.#options.text, update, fields: this.#fields }, removed);
    this.#isAdding = false;
  }

  /** A refusal may be dismissed, while the document keeps the edit. */
  #noteRefusals({ user }: Session): void {
    this.#mayHaveMore ||= this.#writes.edits.refused(user, this.#options.text).length > 0;
  }

  readonly #editsChanged = (user: User, text: string, added: readonly Edit[]): void => {
    const session = this.#session;
    if (session?.user !== user || text !== this.#options.text) return;
    if (!this.#isAdding) {
      this.#apply(added.map(({ update }) => update));
      this.#noteRefusals(session);
    }
    this.#report();
  };

  /** The document has what its user may read, and their edits. It cannot become another's. */
  #meet(seen: User): void {
    const session = this.#session;
    if (session === undefined || !isSomebody(seen) || seen === session.user) return;
    if (this.#mayPassTo(seen, session)) this.#open(seen);
    else this.#abandon();
  }

  /** A visitor's document passes on, unless it has unsent content that may be another user's. */
  #mayPassTo(next: User, { user, copy }: Session): boolean {
    if (ownerOf(user) !== null) return false;
    if (mayInherit(next, formerUserOf(user))) return true;
    const known = [...copy.updates.values()];
    const initial = this.#options.initial && initialUpdate(this.#options.initial);
    const hasOnly = (updates: readonly Uint8Array[]) => beyond(this.doc, updates) === undefined;
    return hasOnly(known) || (initial !== undefined && hasOnly([...known, initial]));
  }

  #abandon(): void {
    const message = 'another user has signed in, so this document is no longer saved: open the text with a new Y.Doc';
    this.#failure = new RequestError(finalErrors('UNAUTHENTICATED', message));
    this.#loaded?.reject(this.#failure);
    void this.destroy();
    this.#report();
  }

  readonly #report = (): void => {
    const { isConnected, loading, error } = this.#reading.get();
    const writes = this.#session && this.#writes.stateOf(this.#session.user, this.#options.text);
    this.#status.set({ ...writes, loading, error: this.#failure ?? writes?.error ?? error ?? this.#room?.error.get() });
    this.#status.setConnected(isConnected && !this.#destroyed.signal.aborted);
  };
}

function check({ text, fields = {}, compactAfter = 2 }: ProviderOptions): void {
  const taken = ['_id', '_deleted', 'text', 'update'].find((name) => name in fields);
  const problem =
    (typeof text !== 'string' && `text is ${String(text)}: give the id of a document, or another name`) ||
    (taken !== undefined && `fields.${taken} is set by the provider: leave it out`) ||
    (!(compactAfter >= 2) && `compactAfter is ${compactAfter}: give at least 2, or Infinity`);
  if (problem) throw new RequestError(finalErrors('BAD_USER_INPUT', problem));
}

const warn = (collection: string, id: string) =>
  console.error(`the document ${JSON.stringify(id)} of ${collection} holds no Yjs update, and is skipped: remove it`);
