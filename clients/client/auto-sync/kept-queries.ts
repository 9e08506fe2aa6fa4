/** The queries that the device keeps, in the storage and in each tab, and which of them some tab is using. */
import { memoized } from '../../../common/memoized.ts';
import { sha256Hex } from '../../../common/sha256.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { Lock } from '../../connection/lock.ts';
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
  /** The documents within the server's values for the query. The device syncs these too. */
  readonly documents: readonly IdRead[];
  /** Whether the storage has had all that the query needs, and the query has kept its scopes since. */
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
  /** Tabs of 0.4.0 know the failures by this name. */
  readonly actualFailures?: Failures | undefined;
  /** Without it, a tab of 0.4.0 would take this one for older, and as the leader would not load all that it needs. */
  readonly combinesRanges: true;
  /** Asks the other tabs what they use. */
  readonly isNew?: true;
}

export interface KeptQueriesOptions {
  readonly storage: DeviceStorage;
  readonly device: string;
  readonly signal: AbortSignal;
  changed(): void;
  /** Is called just before the queries leave `all`. */
  dropping(keys: readonly string[]): void;
}

const prefix = 'kept ';

const announcementMilliseconds = 30_000;

/** A killed tab cannot end its uses, so they expire. A browser runs the timers of a hidden tab only once a minute. */
const leaseMilliseconds = 150_000;

const hashOfText = memoized(({ loc }: ClientRequest['document']) => sha256Hex(loc?.source.body ?? ''));

/** A browser hashes slowly, and each visit of a screen needs its key. The map is emptied when it is full. */
const keysByText = new Map<string, string>();
const mostKeyTexts = { count: 500, characters: 1_000 };

export const keyOfQuery = memoized(({ document, operationName = '', variables }: ClientRequest) => {
  const text = canonicalJson([hashOfText(document), operationName, variables]);
  const key = keysByText.get(text) ?? sha256Hex(text).slice(0, 32);
  if (keysByText.size >= mostKeyTexts.count) keysByText.clear();
  if (text.length <= mostKeyTexts.characters) keysByText.set(text, key);
  return key;
});

const storedOf = ({ request: _, ...stored }: KeptQuery): StoredQuery => stored;

export const storedBytesOf = memoized((query: KeptQuery) => JSON.stringify(storedOf(query)).length);

export class KeptQueries {
  readonly all = new Map<string, KeptQuery>();
  failures: Failures = {};
  /** Whether the stored queries have been read. */
  isLoaded = false;
  /** Whether this tab has ever heard another one. */
  hasOtherTab = false;
  readonly #options: KeptQueriesOptions;
  readonly #tab = newKey();
  readonly #tell: TellTabs<TabMessage>;
  /** By key, how many reads of this tab use the query. */
  readonly #uses = new Map<string, number>();
  readonly #otherTabs = new Map<string, { readonly inUse: ReadonlySet<string>; readonly until: number }>();
  readonly #unsaved = new Set<string>();
  readonly #storageCalls = new Lock();
  /** False while another tab may have other failures, because it is new or has them from a former leader. */
  #areFailuresShared = false;
  /** The keys that other tabs have changed since a read began, whose result may be older. */
  #heardDuringRead: Set<string> | undefined;
  #lastUse = 0;
  #useTimer: ReturnType<typeof setTimeout> | undefined;
  #hasLoadFailed = false;

  constructor(options: KeptQueriesOptions) {
    const { device, signal, storage } = options;
    this.#options = options;
    this.#tell = joinTabs<TabMessage>(`tideline kept ${device}`, (message) => this.#hear(message), signal);
    const timer = setInterval(() => this.#renewLeases(), announcementMilliseconds);
    // The timer must not keep Node running.
    timer.unref?.();
    const leave = () => this.#tell({ tab: this.#tab, inUse: [], combinesRanges: true });
    globalThis.addEventListener?.('pagehide', leave, { signal });
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      leave();
    });
    storage.onEnd((end) => end === 'lost' && this.#save(...this.all.keys()));
  }

  /** Takes over the stored queries, but keeps unsaved changes. @returns false if the storage fails */
  async load(): Promise<boolean> {
    // Each answer of another tab starts a plan, which repeats a failed load. Asking again would make that a busy loop.
    if (!this.#hasLoadFailed) {
      this.#areFailuresShared = false;
      this.#announce({ isNew: true });
    }
    const hasLoaded = await this.#read();
    this.#hasLoadFailed = !hasLoaded;
    return hasLoaded;
  }

  /** Resolves once all changes so far are stored, or with the error of the storage. The next call tries again. */
  saved(): Promise<unknown> {
    return this.#storageCalls.run(() => this.#write()).catch((error: unknown) => error);
  }

  isInUse(key: string): boolean {
    if (this.#uses.has(key)) return true;
    for (const { inUse } of this.#otherTabs.values()) if (inUse.has(key)) return true;
    return false;
  }

  /** @returns the function that ends the use */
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
      else this.#saveUse(key);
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

  setSynced(key: string, wasSynced: boolean): void {
    const query = this.all.get(key);
    if (query === undefined || query.wasSynced === wasSynced) return;
    this.all.set(key, { ...query, wasSynced });
    this.#saveQuietly(key);
  }

  drop(keys: readonly string[]): void {
    if (keys.length === 0) return;
    this.#options.dropping(keys);
    for (const key of keys) this.all.delete(key);
    this.#save(...keys);
  }

  setFailures(failures: Failures): void {
    if (this.#areFailuresShared && sameJson(failures, this.failures)) return;
    this.#areFailuresShared = true;
    this.failures = failures;
    this.#announce({ actualFailures: failures });
    this.#options.changed();
  }

  #save(...keys: readonly string[]): void {
    this.#saveQuietly(...keys);
    this.#options.changed();
  }

  /** Stores a change that needs no new plan. */
  #saveQuietly(...keys: readonly string[]): void {
    for (const key of keys) this.#unsaved.add(key);
    void this.saved();
  }

  /** A navigation ends some uses and begins others. They share one transaction, for which no result waits. */
  #saveUse(key: string): void {
    this.#unsaved.add(key);
    this.#useTimer ??= setTimeout(() => {
      this.#useTimer = undefined;
      void this.saved();
    });
  }

  /** Deletions have a transaction of their own, because a full storage still takes one that writes nothing. */
  async #write(): Promise<void> {
    await this.#writeSome([...this.#unsaved].filter((key) => !this.all.has(key)));
    await this.#writeSome([...this.#unsaved]);
  }

  async #writeSome(keys: readonly string[]): Promise<void> {
    const { storage, signal } = this.#options;
    if (keys.length === 0 || signal.aborted) return;
    const written = keys.map((key) => [key, this.all.get(key)] as const);
    const changes = written.map(([key, query]) => [key, query && storedOf(query)] as const);
    const entries = new Map(changes.map(([key, query]) => [prefix + key, query]));
    await storage.update([], () => entries, { durability: 'relaxed' }).finally(() => this.#announce({ changes }));
    for (const [key, query] of written) if (this.all.get(key) === query) this.#unsaved.delete(key);
  }

  /** Renews the uses of this tab, and ends those of silent tabs, whose queries may then have to leave. */
  #renewLeases(): void {
    if (this.#uses.size > 0) this.#announce({});
    const silent = [...this.#otherTabs].filter(([, { until }]) => until < performance.now());
    for (const [tab] of silent) this.#otherTabs.delete(tab);
    if (silent.some(([, { inUse }]) => inUse.size > 0)) this.#options.changed();
  }

  #announce(more: Omit<TabMessage, 'tab' | 'inUse' | 'combinesRanges'>): void {
    this.#tell({ tab: this.#tab, inUse: [...this.#uses.keys()], combinesRanges: true, ...more });
  }

  #hear({ tab, inUse, changes = [], actualFailures, isNew }: TabMessage): void {
    this.#otherTabs.set(tab, { inUse: new Set(inUse), until: performance.now() + leaseMilliseconds });
    this.hasOtherTab = true;
    this.failures = actualFailures ?? this.failures;
    if (isNew) {
      this.#announce({});
      this.#areFailuresShared = false;
      // A new leader knows only the stored queries. A tab that could not reach this one may have deleted some of them,
      // for example because its storage was blocked when it asked for the name of the tabs' channel.
      void this.#read();
    }
    for (const [key] of changes) this.#heardDuringRead?.add(key);
    this.#take(changes);
  }

  /** @returns false if the storage fails */
  #read(): Promise<boolean> {
    const read = async () => {
      const heard = new Set<string>();
      this.#heardDuringRead = heard;
      const found = await this.#options.storage.read(prefix).finally(() => {
        this.#heardDuringRead = undefined;
      });
      const keys = new Set([...this.all.keys(), ...Array.from(found.keys(), (key) => key.slice(prefix.length))]);
      for (const key of heard) keys.delete(key);
      // Only this file writes these entries.
      this.#take(Array.from(keys, (key) => [key, found.get(prefix + key) as StoredQuery | undefined]));
      this.isLoaded = true;
      return true;
    };
    return this.#storageCalls.run(read).catch(() => false);
  }

  #take(changes: NonNullable<TabMessage['changes']>): void {
    const dropped: string[] = [];
    for (const [key, stored] of changes.filter(([one]) => !this.#unsaved.has(one))) {
      this.#lastUse = Math.max(this.#lastUse, stored?.usedAt ?? 0);
      if (stored) this.all.set(key, { ...stored, request: this.all.get(key)?.request ?? requestIn(stored.body) });
      else if (this.#uses.has(key)) this.#keepAgain(key);
      else if (this.all.has(key)) dropped.push(key);
    }
    if (dropped.length > 0) this.#options.dropping(dropped);
    for (const key of dropped) this.all.delete(key);
    this.#options.changed();
  }

  /** The leader has dropped a query, and perhaps its rows, before it heard that this tab uses the query. */
  #keepAgain(key: string): void {
    this.setSynced(key, false);
    this.#save(key);
  }
}

const requestIn = ({ query, variables, operationName, extensions: { trusted } }: RequestBody): ClientRequest =>
  requestOf(query, variables, { operationName, documentId: trusted === true ? undefined : trusted });
