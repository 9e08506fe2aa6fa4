/**
 * Stores the values that only the server can compute, such as counts and searches, for the queries of `autoSync`.
 *
 * The server's last answer to a query stays in memory until the query's scopes have loaded. A value is then stored only
 * if the device syncs all documents within it, because only then does it learn when one is removed or hidden. A stored
 * value is deleted with any of these rows, with its query, and when the user loses a right (a grant).
 */
import { ignore } from '../../../common/ignore.ts';
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import { memoized } from '../../../common/memoized.ts';
import { Lock } from '../../connection/lock.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { sameJson } from '../../device/results.ts';
import { isAddressOfCount } from '../../device/values/counts.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import { isData, isStub, type ServerValues } from '../../device/values/server-values.ts';
import type { ClientRequest } from '../api/requests.ts';
import { isSameOperation } from '../api/syntax.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { ValuesHost } from './host.ts';
import { RefreshQueue } from './refresh-queue.ts';
import type { StoredValues } from './stored-values.ts';

/** The pause between two rounds of storing, because a live query may change many times a second. */
const restMilliseconds = 250;

interface Reads {
  /** The queries that this tab watches. */
  readonly mounted: ReadonlySet<ClientRequest>;
  /** Is called if some values of a query cannot be stored, and so last only until a restart. */
  unstorable(request: ClientRequest): void;
}

/** The part that comes with the second chunk. @see ValueUpkeep */
export interface Upkeep {
  readonly storing: {
    store(key: string, request: ClientRequest, answer: ServerAnswer): Promise<void>;
    prune(): void;
  };
  wake(): void;
  wakeRefresh(): void;
  wakeWatches(): void;
}

/** Documents are shown from their rows, with any selection. Another object may lack a selected `__typename`. */
function hasObject(value: unknown): boolean {
  return Array.isArray(value) ? value.some(hasObject) : isData(value) && !isStub(value);
}

const withoutObjects = memoized(
  (values: ServerValues): ServerValues => ({
    at(address) {
      const value = values.at(address);
      return hasObject(value) ? undefined : value;
    },
  }),
);

const onlyCounts = memoized(
  (values: ServerValues): ServerValues => ({
    at: (address) => (isAddressOfCount(address) ? values.at(address) : undefined),
  }),
);

export class KeptValues {
  readonly stored: StoredValues;
  readonly queue: RefreshQueue;
  /** By key, oldest first: the answers that are not completely stored. */
  readonly answers = new Map<string, ServerAnswer>();
  /** The keys of the answers that the next round tries to store. */
  readonly due = new Set<string>();
  readonly reads: Reads;
  /** Undefined until the second chunk has loaded. */
  upkeep: Upkeep | undefined;
  readonly #host: ValuesHost;
  readonly #autoSync: AutoSync;
  #mayLackRows = false;
  readonly #rounds = new Lock();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #restsUntil = 0;

  constructor(host: ValuesHost, autoSync: AutoSync, stored: StoredValues, reads: Reads) {
    const { status } = host.connection;
    this.#host = host;
    this.#autoSync = autoSync;
    this.stored = stored;
    this.reads = reads;
    this.queue = new RefreshQueue(autoSync, () => this.upkeep?.wakeRefresh());
    autoSync.bytesOf = (key) => stored.all.get(key)?.json.length ?? 0;
    autoSync.valuesOf = (key) => stored.all.get(key);
    autoSync.onDrop((keys) => this.#drop(keys));
    let wasConnected = status.get().isConnected;
    const leave = status.subscribe(() => {
      const { isConnected } = status.get();
      if (isConnected && !wasConnected) this.queue.outdateAll();
      if (isConnected !== wasConnected) this.upkeep?.wakeWatches();
      wasConnected = isConnected;
    });
    const refreshes = setInterval(() => this.queue.outdate(stored.all.keys()), serverValueLimits.refreshMilliseconds);
    // The timer must not keep Node running.
    refreshes.unref?.();
    autoSync.signal.addEventListener('abort', () => {
      leave();
      clearInterval(refreshes);
      clearTimeout(this.#timer);
    });
  }

  /** Call it once the kept queries and their values are loaded. */
  open(): void {
    this.#drop([...this.stored.all.keys()].filter((key) => !this.#autoSync.queries.has(key)));
    this.#checkRows();
    this.queue.outdateAll();
  }

  of(request: ClientRequest): ServerValues | undefined {
    return this.own(request) ?? this.#borrowed(request);
  }

  own(request: ClientRequest): ServerValues | undefined {
    const key = this.#autoSync.keyOf(request);
    return this.answers.get(key) ?? this.stored.all.get(key);
  }

  /**
   * The stored values of the same query with other `__typename` fields, such as its preload. Failing that, the counts
   * of its last use with other variables: a count's key has its filter, so it serves only where it is right.
   */
  #borrowed(request: ClientRequest): ServerValues | undefined {
    let latest: { readonly usedAt: number; readonly values: ServerValues } | undefined;
    for (const [key, values] of this.stored.all) {
      const other = this.#autoSync.queries.get(key);
      if (other === undefined || !isSameOperation(other.request, request)) continue;
      if (sameJson(other.request.variables, request.variables)) return withoutObjects(values);
      if (other.usedAt >= (latest?.usedAt ?? 0)) latest = { usedAt: other.usedAt, values };
    }
    return latest && onlyCounts(latest.values);
  }

  /** Keeps the server's answer to a query, unless it has no `data`, which says nothing about the values. */
  take(request: ClientRequest, answer: ServerAnswer): void {
    const key = this.#autoSync.keyOf(request);
    if (answer.result.data === undefined) return;
    this.queue.outdated.delete(key);
    this.answers.delete(key);
    this.answers.set(key, answer);
    this.due.add(key);
    const [oldest = key] = this.answers.keys();
    if (this.answers.size > serverValueLimits.answers) {
      if (this.due.has(oldest)) this.queue.outdated.add(oldest);
      this.#forget(oldest);
    }
    this.wake();
  }

  rowsChanged(changes: readonly RowUpdate[]): void {
    const left = changes.flatMap(([collection, id, row]) => (row ? [] : { collection, id }));
    for (const [key, answer] of this.answers) {
      if (left.some((row) => answer.contains(row))) {
        this.#forget(key);
        this.queue.outdated.add(key);
      } else if (!this.due.has(key) && changes.some(([collection, id]) => answer.contains({ collection, id }))) {
        // The answer may have come before the confirmation of a row that the user has created.
        this.due.add(key);
        this.wake();
      }
    }
    if (left.length > 0) this.#checkRows();
  }

  /** Another tab has stored or dropped values. They are checked, as its drop may have undone this tab's refresh. */
  heard(keys: readonly string[]): void {
    this.queue.check(keys);
    this.#autoSync.derived?.changed();
    this.#checkRows();
  }

  /** The scopes, the mounted queries or the lead may have changed. */
  wake(): void {
    const { signal, reader } = this.#host;
    if (signal.aborted) return;
    this.upkeep?.wake();
    const mustPrune = this.#mayLackRows && reader !== undefined;
    if (this.due.size === 0 && this.stored.isSaved && !mustPrune) return;
    this.#timer ??= setTimeout(() => this.save().catch(ignore), Math.max(0, this.#restsUntil - performance.now()));
  }

  /** Stores all that can be stored now. @throws {StorageError} */
  save(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    return this.#rounds.run(async () => {
      for (const key of [...this.due]) await this.#keep(key);
      if (this.#mayLackRows && this.#host.reader) {
        this.#mayLackRows = false;
        this.upkeep?.storing.prune();
        this.upkeep?.wakeRefresh();
      }
      if (!this.stored.isSaved) this.#restsUntil = performance.now() + restMilliseconds;
      await this.stored.save();
    });
  }

  async #keep(key: string): Promise<void> {
    const request = this.#autoSync.queries.get(key)?.request;
    const answer = this.answers.get(key);
    if (request === undefined || answer === undefined) return this.#forget(key);
    await this.upkeep?.storing.store(key, request, answer);
  }

  /** Has the next round delete the stored values whose rows have left. */
  #checkRows(): void {
    this.#mayLackRows = true;
    this.wake();
  }

  /** Call it when the user has lost a grant, because any value may quote a document that is now hidden. */
  dropAll(): void {
    this.#drop([...this.answers.keys(), ...this.stored.all.keys()]);
  }

  #drop(keys: readonly string[]): void {
    for (const key of keys) {
      this.#forget(key);
      this.stored.set(key, []);
    }
    this.wake();
  }

  #forget(key: string): void {
    this.answers.delete(key);
    this.due.delete(key);
  }
}
