/** Keeps on the device what the app's queries read. docs/internals/auto-sync.md */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import type { RequestError } from '../../connection/request-error.ts';
import { anySignal } from '../../connection/signals.ts';
import { guarded } from '../../connection/store.ts';
import type { IdRead } from '../../device/reads.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { ScopeName } from '../rows/scopes.ts';
import { KeptQueries, type KeptQuery, keyOfQuery } from './kept-queries.ts';
import type { Budget } from './options.ts';

/** An error if the scopes of a query are refused, or do not fit the budget. */
export type Verdict = 'loading' | 'synced' | RequestError;

/** @see Derivation */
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

/** Hardly a stored row has fewer. */
const leastRowBytes = 50;

export class AutoSync {
  readonly keyOf = keyOfQuery;
  /** A load that announces more rows for one scope ends at once. */
  readonly mostRows: number;
  /** What others store for a kept query. It counts against the budget. */
  bytesOf: (key: string) => number = () => 0;
  changeListener: (key: string) => void = () => {};
  /** V98. Undefined until the second chunk is here. */
  derived: DerivedScopes | undefined;
  readonly budget: Budget;
  readonly kept: KeptQueries;
  readonly works: ((key?: string) => Promise<void>)[] = [];
  readonly signal: AbortSignal;
  readonly #ended = new AbortController();
  readonly #dropListeners: ((keys: readonly string[]) => void)[] = [];

  constructor(ended: AbortSignal, storage: DeviceStorage, device: string, budget: Budget) {
    const changed = () => this.derived?.changed();
    const dropped = (keys: readonly string[]) => {
      this.derived?.drop(keys);
      for (const listener of this.#dropListeners) guarded(() => listener(keys));
    };
    this.signal = anySignal([ended, this.#ended.signal]);
    this.budget = budget;
    this.mostRows = Math.min(budget.bytes / leastRowBytes, autoSyncLimits.scopeRows);
    this.kept = new KeptQueries({ storage, device, signal: this.signal, changed, dropped });
  }

  /** By key. */
  get queries(): ReadonlyMap<string, KeptQuery> {
    return this.kept.all;
  }

  async open(): Promise<void> {
    await this.kept.load();
  }

  async saved(): Promise<void> {
    await this.kept.saved();
  }

  /** Nothing is stored from here on, as it could outlast another tab's `clear`. */
  end(): void {
    this.#ended.abort();
  }

  /** Whether a query has had all its scopes, and now needs further ones. */
  hasFallenBehind(request: ClientRequest): boolean {
    return this.queries.get(keyOfQuery(request))?.wasSynced === true && this.verdictOn(request) === 'loading';
  }

  /** Which lists of a query the rows on the device may fill offline, although some rows may be missing (V88). */
  partialOffline(request: ClientRequest): 'lists' | 'ranges' | false {
    if (this.hasFallenBehind(request)) return 'lists';
    const { query, operationName } = request.body;
    const isVariant = ({ body, wasSynced }: KeptQuery) =>
      wasSynced && body.query === query && body.operationName === operationName;
    return [...this.queries.values()].some(isVariant) && 'ranges';
  }

  /** Keeps a query. @returns the end of its use, after which the budget may drop the query */
  use(request: ClientRequest): () => void {
    const key = keyOfQuery(request);
    const isSurplus = !this.queries.has(key) && this.queries.size >= this.budget.queries + autoSyncLimits.queries;
    const release = this.kept.use(request);
    return () => {
      release();
      // Nothing expires offline, so there the newest query has to go.
      if (isSurplus && !this.kept.isInUse(key)) this.kept.drop([key]);
    };
  }

  /**
   * Makes room in a full storage: drops kept queries that no tab is using, with their rows. Each call that resolves
   * with true has dropped something for good, so a caller may repeat it. Do not call it from a task of the store.
   */
  async freeSpace(): Promise<boolean> {
    return (await this.derived?.freeSpace()) ?? false;
  }

  /** Also syncs these documents for a query, in the place of those of the last call. */
  follow(key: string, documents: readonly IdRead[]): void {
    this.kept.follow(key, documents);
  }

  /** @param listener hears of each kept query that is new, or whose result may have changed */
  onChange(listener: (key: string) => void): void {
    this.changeListener = listener;
  }

  onDrop(listener: (keys: readonly string[]) => void): void {
    this.#dropListeners.push(listener);
  }

  /** @param work what `preload` of a key, or `synced` without a key, must also await */
  addWork(work: (key?: string) => Promise<void>): void {
    this.works.push(work);
  }

  /** Whether derived scopes are still to come for a query. */
  verdictOn(request: ClientRequest): Verdict {
    return this.derived?.verdictOn(request) ?? 'loading';
  }
}
