/**
 * The outbox's source for an RxDB collection. RxDB keeps edits in their documents (decision 20), so the outbox has only
 * a placeholder for each edited document. Every tab adds placeholders, and the tab that replicates takes their turns.
 */
import type { Connection } from '../connection/connection.ts';
import { RequestError } from '../connection/request-error.ts';
import { shownTokens } from '../connection/shown-tokens.ts';
import type { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { Outbox } from '../outbox/outbox.ts';
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import { judged, type Verdict } from '../outbox/transitions.ts';
import { glancedClaims } from '../outbox/write-claims.ts';
import type { Turn, WriteSource } from '../outbox/write-source.ts';
import type { WriteChanges, WriteStore } from '../outbox/write-store.ts';
import { isEdited } from './edits.ts';
import type { Edited, LocalCopy } from './local-copy.ts';
import type { Owner } from './owner.ts';

export interface PlaceholdersOptions {
  readonly connection: Connection;
  /** The names of the collection on the server, of the source, and of its store. */
  readonly collection: string;
  readonly name: string;
  readonly store: string;
  readonly owner: Owner;
  readonly copy: LocalCopy;
  /** Gets why the edits wait. */
  readonly status: Status;
  readonly closed: AbortSignal;
  failed(error: RequestError): void;
  /** Called whenever there is something for a step to do. */
  changed(): void;
}

interface Offer {
  readonly turn: Turn;
  end(verdict: Verdict | undefined): void;
}

export class Placeholders implements WriteSource {
  readonly name: string;
  readonly rested: () => void;
  /** Ends `awaitEdits`. */
  foundEdits = () => {};
  readonly #found: Promise<void>;
  readonly #options: PlaceholdersOptions;
  readonly #outbox: Outbox;
  readonly #store: WriteStore;
  readonly #loaded: Promise<void>;
  readonly #own = new Map<string, OutboxWrite>();
  /** By the key of a deferred placeholder, or by '' for all. */
  readonly #errors = new Map<string, RequestError>();
  #isReady = false;
  #hasScanned = false;
  readonly #offers: Offer[] = [];
  /** The user of all placeholders, if that is known. */
  #served: User | null | undefined;

  constructor(options: PlaceholdersOptions) {
    const { connection, closed } = options;
    this.name = options.name;
    this.rested = () => this.isEmpty || options.changed();
    this.#options = options;
    this.#found = new Promise((resolve) => {
      this.foundEdits = resolve;
    });
    this.#outbox = Outbox.of(connection);
    const { store, loaded } = this.#outbox.open(options.store);
    this.#store = store;
    this.#loaded = loaded;
    closed.addEventListener(
      'abort',
      this.#store.subscribe((changes) => this.#changed(changes)),
    );
    closed.addEventListener('abort', () => {
      this.foundEdits();
      this.setReady(false);
    });
    this.#outbox.attach(this, closed);
  }

  get isEmpty(): boolean {
    return this.#own.size === 0;
  }

  /** Whether a turn is to be expected soon. */
  get isBusy(): boolean {
    return !this.isEmpty && !this.#outbox.isResting(this.#user);
  }

  get hasTurn(): boolean {
    return this.#offers.length > 0;
  }

  /** Other collections wait until the tab that replicates knows how old its edits are. */
  awaitEdits(): void {
    if (!this.#options.closed.aborted) void this.#outbox.awaitStored(this, this.#found);
  }

  /** @param documents with the times of their unsent edits */
  add(documents: readonly Edited[]): void {
    const common = { ...this.#outbox.queued(), source: this.name, collection: this.#options.collection };
    const claims = glancedClaims(this.#options.connection);
    const writes = documents.map(([id, made, isJustRemoved]) => ({
      // A push may have all edits of a document, so the claims of the first one count.
      claims: this.#own.get(this.#keyOf(id))?.claims ?? claims,
      seen: isJustRemoved ? shownTokens(this.#options.connection) : undefined,
      ...{ ...common, key: this.#keyOf(id), ids: [id], made },
      user: this.#user,
      formerUser: this.#options.owner.formerUser,
      needsSource: true,
      lease: undefined,
    }));
    this.#store.put(writes.filter(({ key, made }) => made.last > (this.#own.get(key)?.made.last ?? -1)));
  }

  /** Adds the documents that were edited since a place of the storage. @returns the last place */
  async scan(since: unknown): Promise<unknown> {
    // Only the stored placeholders have the claims of earlier edits.
    await this.#loaded;
    const place = await this.#options.copy.scan(since, async (documents) => {
      this.add([...documents].flatMap(([id, found]) => (isEdited(found) ? [[id, found.made] as const] : [])));
    });
    this.#hasScanned = true;
    return place;
  }

  /** The tab that replicates finds them too, but its election may take seconds. */
  findUnqueued(): Promise<unknown> | undefined {
    return this.#hasScanned ? undefined : this.scan(null);
  }

  /** An app may rename its database, or give one in memory a new name at each start. */
  replaces({ source, collection }: OutboxWrite): boolean {
    return source.startsWith('rxdb ') && collection === this.#options.collection;
  }

  /** A document that was edited again keeps its placeholder. */
  remove(done: readonly OutboxWrite[]): void {
    const same = done.filter(({ key, made }) => this.#own.get(key)?.made.last === made.last);
    this.#store.put(
      [],
      same.map(({ key }) => key),
    );
  }

  defer(ids: readonly string[], verdict: Verdict): void {
    const own = ids.flatMap((id) => this.#own.get(this.#keyOf(id)) ?? []);
    this.#store.put(own.flatMap((write) => judged(write, verdict) ?? []));
  }

  clear(): void {
    this.#store.put([], [...this.#own.keys()]);
  }

  /** Only a step of the replication may touch its progress, so turns are taken only while one runs. */
  setReady(isReady: boolean): void {
    this.#isReady = isReady;
    for (const { end } of this.#offers.splice(0)) end(undefined);
    this.#outbox.wake();
  }

  /** A placeholder may be from before the owner was known. */
  serveOwner(): void {
    const user = this.#user;
    if (user === this.#served) return;
    this.#served = user;
    const others = [...this.#own.values()].filter((write) => user !== null && write.user !== user);
    this.#store.put(others.map((write) => ({ ...write, user })));
    this.#outbox.serve(user);
  }

  takeTurn(): Offer | undefined {
    return this.#offers.shift();
  }

  isReady(): boolean {
    return this.#isReady;
  }

  send(turn: Turn): Promise<Verdict | undefined> {
    return new Promise((end) => {
      this.#offers.push({ turn, end });
      this.#options.changed();
    });
  }

  waiting(user: User | null, error: RequestError | undefined): void {
    if (user === this.#user) this.#explain('', error);
  }

  get #user(): User | null {
    return this.#options.owner.user ?? null;
  }

  #keyOf(id: string): string {
    return JSON.stringify([this.name, id]);
  }

  #changed(changes: WriteChanges): void {
    let hasChanged = false;
    for (const [key, write] of changes) {
      if (write?.source === this.name) this.#own.set(key, write);
      else if (!this.#own.delete(key)) continue;
      hasChanged = true;
      if (write !== undefined && write.user !== this.#served) this.#served = undefined;
      if (write?.state !== 'sent') this.#explain(key, write?.errors && new RequestError(write.errors));
    }
    if (hasChanged) this.#options.changed();
  }

  #explain(key: string, error: RequestError | undefined): void {
    if (error === undefined && !this.#errors.delete(key)) return;
    if (error !== undefined) this.#errors.set(key, error);
    if (error !== undefined && this.#isReady) this.#options.failed(error);
    const [first] = this.#errors.values();
    this.#options.status.set({ error: first });
  }
}
