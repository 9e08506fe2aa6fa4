/**
 * Keeps on the device what the app's queries read. Each tab stores the queries that it uses. The leading tab finds out
 * which rows each needs, ranks the queries, admits those that fit the budget, and syncs a few scopes for them.
 */

import { autoSyncLimits } from '../../../common/limits/devices.ts';
import type { RequestError } from '../../connection/request-error.ts';
import { anySignal } from '../../connection/signals.ts';
import { guarded } from '../../connection/store.ts';
import type { IdRead } from '../../device/reads.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { ClientRequest } from '../api/requests.ts';
import { isSameOperation } from '../api/syntax.ts';
import type { ScopeName } from '../rows/scopes.ts';
import { KeptQueries, type KeptQuery, keyOfQuery } from './kept-queries.ts';
import type { Budget } from './options.ts';

/** Whether the scopes of a query have loaded. It is an error if they are refused, or do not fit the budget. */
export type Verdict = 'loading' | 'synced' | RequestError;

/** The part of `autoSync` that comes with the second chunk. @see Derivation */
export interface DerivedScopes {
  readonly names: readonly ScopeName[];
  verdictOn(request: ClientRequest): Verdict;
  lead(): void;
  refuse(name: ScopeName, error: RequestError): void;
  interrupted(): void;
  wake(): void;
  drop(keys: readonly string[]): void;
  changed(): void;
  freeSpace(): Promise<boolean>;
}

/**
 * Further work that the preload of a key, or `synced` without a key, must await.
 * @returns false if the work must be called again once the query's scopes have loaded
 */
type Work = (key?: string) => Promise<boolean>;

/** Hardly any stored row is smaller. */
const leastRowBytes = 50;

export class AutoSync {
  readonly keyOf = keyOfQuery;
  /** A load that announces more rows for one scope ends at once. */
  readonly mostRows: number;
  /** The size of the server's values that are stored for a query. It counts against the budget. */
  bytesOf: (key: string) => number = () => 0;
  /** The server's values that are stored for a query. The object is another one after each change. */
  valuesOf: (key: string) => ServerValues | undefined = () => undefined;
  changeListener: (key: string) => void = () => {};
  /** Undefined until the second chunk has loaded. */
  derived: DerivedScopes | undefined;
  readonly budget: Budget;
  readonly kept: KeptQueries;
  readonly storage: DeviceStorage;
  readonly device: string;
  readonly works: Work[] = [];
  readonly signal: AbortSignal;
  readonly #ended = new AbortController();
  readonly #dropListeners: ((keys: readonly string[]) => void)[] = [];

  constructor(ended: AbortSignal, storage: DeviceStorage, device: string, budget: Budget) {
    const changed = () => this.derived?.changed();
    const dropping = (keys: readonly string[]) => {
      this.derived?.drop(keys);
      for (const listener of this.#dropListeners) guarded(() => listener(keys));
    };
    this.signal = anySignal([ended, this.#ended.signal]);
    this.budget = budget;
    this.storage = storage;
    this.device = device;
    this.mostRows = Math.min(budget.bytes / leastRowBytes, autoSyncLimits.scopeRows);
    this.kept = new KeptQueries({ storage, device, signal: this.signal, changed, dropping });
  }

  /** The kept queries, by key. */
  get queries(): ReadonlyMap<string, KeptQuery> {
    return this.kept.all;
  }

  async open(): Promise<void> {
    await this.kept.load();
  }

  async saved(): Promise<void> {
    await this.kept.saved();
  }

  /** Stops all storing, because a later write could outlast another tab's `clear`. */
  end(): void {
    this.#ended.abort();
  }

  /** Which lists of a query the rows on the device may fill offline, although some rows may be missing. */
  partialOffline(request: ClientRequest): 'lists' | 'ranges' | false {
    // A write, or a lost connection during a load, may leave a synced query short of rows. Its lists must stay.
    const wasStored = this.queries.get(keyOfQuery(request))?.wasSynced === true;
    if (wasStored && this.verdictOn(request) === 'loading') return 'lists';
    // A query that filters by the present time has other variables at each start.
    const isVariant = (kept: KeptQuery) => kept.wasSynced && isSameOperation(kept.request, request);
    return [...this.queries.values()].some(isVariant) && 'ranges';
  }

  /** Keeps a query. @returns the function that ends its use, after which the budget may drop the query */
  use(request: ClientRequest): () => void {
    const key = keyOfQuery(request);
    const isSurplus = !this.queries.has(key) && this.queries.size >= this.budget.queries + autoSyncLimits.queries;
    const release = this.kept.use(request);
    return () => {
      release();
      // Nothing expires offline, so there only dropping the newest query keeps their number bounded.
      if (isSurplus && !this.kept.isInUse(key)) this.kept.drop([key]);
      // A mounted query may have been kept beyond the budget.
      if (this.queries.size > this.budget.queries) this.derived?.changed();
    };
  }

  /**
   * Makes room in a full storage: gives up the least valuable kept queries, with their rows. Each call that resolves
   * with true has given up something for good, so a caller may repeat it. Do not call it from a task of the store.
   */
  async freeSpace(): Promise<boolean> {
    return (await this.derived?.freeSpace()) ?? false;
  }

  /** Also syncs these documents for a query. They replace those of the last call. */
  follow(key: string, documents: readonly IdRead[]): void {
    this.kept.follow(key, documents);
  }

  /** @param listener is called for each kept query that is new, or whose result may have changed */
  onChange(listener: (key: string) => void): void {
    this.changeListener = listener;
  }

  onDrop(listener: (keys: readonly string[]) => void): void {
    this.#dropListeners.push(listener);
  }

  addWork(work: Work): void {
    this.works.push(work);
  }

  verdictOn(request: ClientRequest): Verdict {
    return this.derived?.verdictOn(request) ?? 'loading';
  }
}
