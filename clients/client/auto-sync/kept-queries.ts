/** V70. The queries that the device keeps, in the storage and in each tab, and which of them some tab is using. */
import { memoized } from '../../../common/memoized.ts';
import { sha256Hex } from '../../../common/sha256.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { newKey } from '../../connection/random.ts';
import type { GraphQLAnswerError } from '../../connection/request-error.ts';
import type { IdRead } from '../../device/reads.ts';
import { sameJson } from '../../device/results.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { type ClientRequest, type RequestBody, requestOf } from '../api/requests.ts';

interface StoredQuery {
  readonly body: RequestBody;
  /** In milliseconds since 1970. */
  readonly usedAt: number;
  /** Those within the server's values. */
  readonly documents: readonly IdRead[];
  /** Whether the device has ever had all that the query needs. */
  readonly wasSynced: boolean;
}

export interface KeptQuery extends StoredQuery {
  readonly request: ClientRequest;
}

/** By key, why the device does not sync a query. */
export type Failures = Readonly<Record<string, readonly GraphQLAnswerError[]>>;

interface TabMessage {
  readonly tab: string;
  readonly inUse: readonly string[];
  readonly changes?: readonly (readonly [key: string, query: StoredQuery | undefined])[];
  readonly failures?: Failures | undefined;
  /** Asks the other tabs what they use. */
  readonly isNew?: true;
}

export interface KeptQueriesOptions {
  readonly storage: DeviceStorage;
  readonly device: string;
  readonly signal: AbortSignal;
  changed(): void;
  dropped(keys: readonly string[]): void;
}

const prefix = 'kept ';

const announcementMilliseconds = 30_000;

/** A tab may be killed. A browser runs the timers of a hidden tab once a minute. */
const leaseMilliseconds = 150_000;

const hashOfText = memoized(({ loc }: ClientRequest['document']) => sha256Hex(loc?.source.body ?? ''));

export const keyOfQuery = memoized(({ document, operationName = '', variables }: ClientRequest) =>
  sha256Hex(canonicalJson([hashOfText(document), operationName, variables])).slice(0, 32),
);

const storedOf = ({ request: _, ...stored }: KeptQuery): StoredQuery => stored;

export const storedBytesOf = memoized((query: KeptQuery) => JSON.stringify(storedOf(query)).length);

export class KeptQueries {
  readonly all = new Map<string, KeptQuery>();
  failures: Failures = {};
  readonly #options: KeptQueriesOptions;
  readonly #tab = newKey();
  readonly #tell: TellTabs<TabMessage>;
  /** By key, how many reads of this tab use the query. */
  readonly #uses = new Map<string, number>();
  readonly #otherTabs = new Map<string, { readonly inUse: ReadonlySet<string>; readonly until: number }>();
  readonly #unsaved = new Set<string>();
  /** Settles with the error of the storage, if the last task had one. */
  #tasks: Promise<unknown> = Promise.resolve();
  #lastUse = 0;

  constructor(options: KeptQueriesOptions) {
    const { device, signal, storage } = options;
    this.#options = options;
    this.#tell = joinTabs<TabMessage>(`tideline kept ${device}`, (message) => this.#hear(message), signal);
    const timer = setInterval(() => this.#uses.size > 0 && this.#announce({}), announcementMilliseconds);
    // Node may end meanwhile.
    timer.unref?.();
    const leave = () => this.#tell({ tab: this.#tab, inUse: [] });
    globalThis.addEventListener?.('pagehide', leave, { signal });
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      leave();
    });
    storage.onEnd((end) => end === 'lost' && this.#save(...this.all.keys()));
  }

  /** Becomes what the storage has, but for unsaved changes. @returns false if the storage fails */
  async load(): Promise<boolean> {
    this.#announce({ isNew: true });
    this.#inTurn(async () => {
      const known = [...this.all.keys()];
      const found = await this.#options.storage.read(prefix);
      const keys = new Set([...known, ...Array.from(found.keys(), (key) => key.slice(prefix.length))]);
      // Only this file writes these entries.
      this.#take(Array.from(keys, (key) => [key, found.get(prefix + key) as StoredQuery | undefined]));
    });
    return (await this.#tasks) === undefined;
  }

  /** Resolves once all changes so far are stored, or with the error of the storage. */
  saved(): Promise<unknown> {
    this.#inTurn(() => this.#write());
    return this.#tasks;
  }

  isInUse(key: string): boolean {
    if (this.#uses.has(key)) return true;
    for (const [tab, { inUse, until }] of this.#otherTabs)
      if (until < performance.now()) this.#otherTabs.delete(tab);
      else if (inUse.has(key)) return true;
    return false;
  }

  /** @returns the end of the use */
  use(request: ClientRequest): () => void {
    const key = keyOfQuery(request);
    const count = (change: number) => {
      const uses = (this.#uses.get(key) ?? 0) + change;
      if (uses > 0) this.#uses.set(key, uses);
      else this.#uses.delete(key);
      this.#lastUse = Math.max(Date.now(), this.#lastUse + 1);
      const query = this.all.get(key) ?? { request, body: request.body, documents: [], wasSynced: false };
      // While a query does not fit, the end of any use may make room.
      const needsPlan = !this.all.has(key) || Object.keys(this.failures).length > 0;
      this.all.set(key, { ...query, usedAt: this.#lastUse });
      if (needsPlan) this.#save(key);
      else this.#saveQuietly(key);
    };
    count(1);
    return () => count(-1);
  }

  follow(key: string, documents: readonly IdRead[]): void {
    const query = this.all.get(key);
    if (query === undefined || sameJson(query.documents, documents)) return;
    this.all.set(key, { ...query, documents });
    this.#save(key);
  }

  markSynced(key: string): void {
    const query = this.all.get(key);
    if (query === undefined || query.wasSynced) return;
    this.all.set(key, { ...query, wasSynced: true });
    this.#saveQuietly(key);
  }

  drop(keys: readonly string[]): void {
    if (keys.length === 0) return;
    for (const key of keys) this.all.delete(key);
    this.#save(...keys);
    this.#options.dropped(keys);
  }

  setFailures(failures: Failures): void {
    if (sameJson(failures, this.failures)) return;
    this.failures = failures;
    this.#announce({ failures });
    this.#options.changed();
  }

  #save(...keys: readonly string[]): void {
    this.#saveQuietly(...keys);
    this.#options.changed();
  }

  /** For a change that needs no new plan. */
  #saveQuietly(...keys: readonly string[]): void {
    for (const key of keys) this.#unsaved.add(key);
    void this.saved();
  }

  async #write(): Promise<void> {
    const { storage, signal } = this.#options;
    if (this.#unsaved.size === 0 || signal.aborted) return;
    const written = Array.from(this.#unsaved, (key) => [key, this.all.get(key)] as const);
    const changes = written.map(([key, query]) => [key, query && storedOf(query)] as const);
    const entries = new Map(changes.map(([key, query]) => [prefix + key, query]));
    await storage.update([], () => entries, { durability: 'relaxed' }).finally(() => this.#announce({ changes }));
    for (const [key, query] of written) if (this.all.get(key) === query) this.#unsaved.delete(key);
  }

  #inTurn(task: () => Promise<void>): void {
    this.#tasks = this.#tasks.then(task).catch((error: unknown) => error);
  }

  #announce(more: Omit<TabMessage, 'tab' | 'inUse'>): void {
    this.#tell({ tab: this.#tab, inUse: [...this.#uses.keys()], ...more });
  }

  #hear({ tab, inUse, changes = [], failures = this.failures, isNew }: TabMessage): void {
    this.#otherTabs.set(tab, { inUse: new Set(inUse), until: performance.now() + leaseMilliseconds });
    this.failures = failures;
    if (isNew) this.#announce({});
    this.#take(changes);
  }

  #take(changes: NonNullable<TabMessage['changes']>): void {
    const dropped: string[] = [];
    for (const [key, stored] of changes) {
      if (this.#unsaved.has(key)) continue;
      this.#lastUse = Math.max(this.#lastUse, stored?.usedAt ?? 0);
      if (stored) this.all.set(key, { ...stored, request: this.all.get(key)?.request ?? requestIn(stored.body) });
      // The leader had not heard of this use yet.
      else if (this.#uses.has(key)) this.#save(key);
      else if (this.all.delete(key)) dropped.push(key);
    }
    if (dropped.length > 0) this.#options.dropped(dropped);
    this.#options.changed();
  }
}

const requestIn = ({ query, variables, operationName, extensions: { trusted } }: RequestBody): ClientRequest =>
  requestOf(query, variables, { operationName, documentId: trusted === true ? undefined : trusted });
