/**
 * V89. With `autoSync`, the server's last answer to a query is in memory until the query's scopes have loaded. The
 *      values of its remaining holes are then stored, but only those whose documents are all rows on the device.
 * V90. A value goes with one of these rows, with its query, and with one of the user's grants.
 */
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { Session } from '../session/session.ts';
import { RefreshQueue } from './refresh-queue.ts';
import type { StoredValues } from './stored-values.ts';

/** Between two rounds of storing, as a live query may change many times a second. */
const restMilliseconds = 250;

const ignore = (): void => {};

interface Reads {
  /** The watches of this tab. */
  readonly mounted: ReadonlySet<ClientRequest>;
  /** Some values of this query stay in memory. */
  unstorable(request: ClientRequest): void;
}

/** @see ValueUpkeep */
export interface Upkeep {
  readonly storing: {
    store(key: string, request: ClientRequest, answer: ServerAnswer): Promise<void>;
    prune(): void;
  };
  wake(): void;
  wakeRefresh(): void;
  wakeWatches(): void;
}

export class KeptValues {
  readonly stored: StoredValues;
  readonly queue: RefreshQueue;
  /** By key, oldest first: the answers of which the storage lacks something. */
  readonly answers = new Map<string, ServerAnswer>();
  /** The keys of the answers that no round has finished with. */
  readonly due = new Set<string>();
  readonly reads: Reads;
  /** V98. Undefined until the second chunk is here. */
  upkeep: Upkeep | undefined;
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  #mayLackRows = false;
  #round: Promise<void> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #restsUntil = 0;

  constructor(session: Session, autoSync: AutoSync, stored: StoredValues, reads: Reads) {
    const { status } = session.connection;
    this.#session = session;
    this.#autoSync = autoSync;
    this.stored = stored;
    this.reads = reads;
    this.queue = new RefreshQueue(autoSync, () => this.upkeep?.wakeRefresh());
    autoSync.bytesOf = (key) => stored.all.get(key)?.json.length ?? 0;
    autoSync.onDrop((keys) => this.#drop(keys));
    let wasConnected = status.get().isConnected;
    const leave = status.subscribe(() => {
      const { isConnected } = status.get();
      if (isConnected && !wasConnected) this.queue.outdateAll();
      if (isConnected !== wasConnected) this.upkeep?.wakeWatches();
      wasConnected = isConnected;
    });
    const rounds = setInterval(() => this.queue.outdate(stored.all.keys()), serverValueLimits.refreshMilliseconds);
    // Node may end meanwhile.
    rounds.unref?.();
    autoSync.signal.addEventListener('abort', () => {
      leave();
      clearInterval(rounds);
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
    const key = this.#autoSync.keyOf(request);
    return this.answers.get(key) ?? this.stored.all.get(key);
  }

  /** An answer without `data` says nothing about the values. */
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

  /** Another tab has stored or dropped values. Its drop may have come after this tab's refresh. */
  heard(keys: readonly string[]): void {
    this.queue.check(keys);
    this.#autoSync.derived?.changed();
    this.#checkRows();
  }

  /** The scopes, the mounted queries or the lead may have changed. */
  wake(): void {
    const { signal, reader } = this.#session;
    if (signal.aborted) return;
    this.upkeep?.wake();
    if (this.due.size === 0 && this.stored.isSaved && !(this.#mayLackRows && reader)) return;
    this.#timer ??= setTimeout(() => this.save().catch(ignore), Math.max(0, this.#restsUntil - performance.now()));
  }

  /** Stores all that can be stored now. @throws {StorageError} */
  save(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#round = this.#round.catch(ignore).then(async () => {
      for (const key of [...this.due]) await this.#keep(key);
      if (this.#mayLackRows && this.#session.reader) {
        this.#mayLackRows = false;
        this.upkeep?.storing.prune();
        this.upkeep?.wakeRefresh();
      }
      if (!this.stored.isSaved) this.#restsUntil = performance.now() + restMilliseconds;
      await this.stored.save();
    });
    return this.#round;
  }

  async #keep(key: string): Promise<void> {
    const request = this.#autoSync.queries.get(key)?.request;
    const answer = this.answers.get(key);
    if (request === undefined || answer === undefined) return this.#forget(key);
    await this.upkeep?.storing.store(key, request, answer);
  }

  /** Some stored values may have lost their rows. */
  #checkRows(): void {
    this.#mayLackRows = true;
    this.wake();
  }

  /** The user has lost a grant. */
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
