/**
 * Remembers which queries the app has preloaded, in the storage and in each tab, and reports those that had to leave.
 * The records are apart from the kept queries, so that they outlast the drop of one.
 */
import { ignore } from '../../../common/ignore.ts';
import { Lock } from '../../connection/lock.ts';
import { RequestError } from '../../connection/request-error.ts';
import type { Status } from '../../connection/status.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { preloadsDropped } from './errors.ts';
import type { KeptQueries } from './kept-queries.ts';
import type { Standing } from './ranking.ts';

export interface PreloadRecord {
  /** `pending` until the query is known to fit, then `kept`, and `dropped` once it has had to leave. */
  readonly state: 'pending' | 'kept' | 'dropped';
  /** The time of the last preload, in milliseconds since 1970. */
  readonly at: number;
}

export interface PreloadsOptions {
  readonly storage: DeviceStorage;
  readonly device: string;
  readonly signal: AbortSignal;
  readonly kept: KeptQueries;
  readonly status: Status;
  /** Asks for another plan, and has the waiting preloads look again. */
  changed(): void;
}

type Change = readonly [key: string, record: PreloadRecord | undefined];

const prefix = 'preloaded ';

const hourMilliseconds = 3_600_000;

/** Well below a day, so that the preloads of one morning can replace those of the morning before. */
const recentMilliseconds = 12 * hourMilliseconds;

/** After so long without a use, a preload counts as a visit. Otherwise a healthy app would report drops for ever. */
const lapseMilliseconds = 30 * 24 * hourMilliseconds;

export class Preloads {
  /** Resolves once the stored records have been read, or the storage has failed. */
  readonly loaded: Promise<unknown>;
  readonly #options: PreloadsOptions;
  readonly #records = new Map<string, PreloadRecord>();
  /** The keys of the records that are `dropped`. */
  readonly #dropped = new Set<string>();
  readonly #unsaved = new Set<string>();
  readonly #writes = new Lock();
  readonly #tell: TellTabs<readonly Change[]>;
  #reportedCount = 0;
  #isLoaded = false;

  constructor(options: PreloadsOptions) {
    const { storage, device, signal } = options;
    const hear = (changes: readonly Change[]) => {
      this.#take(changes);
      options.changed();
    };
    this.#options = options;
    this.#tell = joinTabs<readonly Change[]>(`tideline preloads ${device}`, hear, signal);
    this.loaded = this.load();
    storage.onEnd((end) => end === 'lost' && this.#change([...this.#records]));
  }

  get dropped(): readonly string[] {
    return [...this.#dropped];
  }

  /** Reads the stored records, unless that has succeeded before. @returns false if the storage fails */
  async load(): Promise<boolean> {
    if (!this.#isLoaded) await this.#writes.run(() => this.#read()).catch(ignore);
    return this.#isLoaded;
  }

  get(key: string): PreloadRecord | undefined {
    return this.#records.get(key);
  }

  standingOf(key: string): Standing {
    const record = this.#records.get(key);
    if (record === undefined || record.state === 'dropped') return 'visited';
    const { kept } = this.#options;
    const isInUse = kept.isInUse(key);
    // The tab of a pending preload may have closed.
    if (record.state === 'pending') return isInUse ? 'pending' : 'visited';
    if (isInUse || Date.now() - record.at < recentMilliseconds) return 'recent';
    return hasLapsed(Math.max(record.at, kept.all.get(key)?.usedAt ?? 0)) ? 'visited' : 'preloaded';
  }

  set(key: string, record: PreloadRecord | undefined): void {
    this.#change([[key, record]]);
  }

  /** The leader has found that these queries fit, and has stored their rows. */
  confirm(keys: readonly string[]): void {
    const pending = keys.filter((key) => this.standingOf(key) === 'pending');
    this.#change(pending.map((key) => [key, { state: 'kept', at: Date.now() }]));
  }

  /** Forgets preloads without notice. */
  release(keys: readonly string[]): void {
    this.#change(keys.filter((key) => this.#records.has(key)).map((key) => [key, undefined]));
  }

  /** These queries lose their rows. Call it while they are still kept, if possible, so that their last use counts. */
  noteDropped(keys: readonly string[]): void {
    const { kept } = this.#options;
    const changeOf = (key: string): readonly Change[] => {
      const record = this.#records.get(key);
      if (record === undefined || record.state === 'dropped') return [];
      if (record.state === 'pending') return kept.isInUse(key) ? [] : [[key, undefined]];
      const at = Math.max(record.at, kept.all.get(key)?.usedAt ?? 0);
      return [[key, hasLapsed(at) ? undefined : { state: 'dropped', at }]];
    };
    this.#change(keys.flatMap(changeOf));
  }

  /** Resolves once all changes so far are stored. @throws {StorageError} the next call tries again */
  save(): Promise<void> {
    return this.#writes.run(async () => {
      const { storage, signal } = this.#options;
      if (this.#unsaved.size === 0 || signal.aborted) return;
      const written = Array.from(this.#unsaved, (key) => [key, this.#records.get(key)] as const);
      await storage.update([], () => new Map(written.map(([key, record]) => [prefix + key, record])));
      for (const [key, record] of written) if (this.#records.get(key) === record) this.#unsaved.delete(key);
    });
  }

  async #read(): Promise<void> {
    const { storage, kept } = this.#options;
    // Only this file writes these entries.
    const found = (await storage.read(prefix)) as ReadonlyMap<string, PreloadRecord>;
    const stored = Array.from(found, ([name, record]) => [name.slice(prefix.length), record] as const);
    this.#isLoaded = true;
    this.#take(stored.filter(([key]) => !this.#records.has(key) && !this.#unsaved.has(key)));
    this.release(stored.filter(([, { state, at }]) => state === 'dropped' && hasLapsed(at)).map(([key]) => key));
    if (kept.isLoaded) this.noteDropped([...this.#records.keys()].filter((key) => !kept.all.has(key)));
  }

  #change(changes: readonly Change[]): void {
    if (changes.length === 0) return;
    for (const [key] of changes) this.#unsaved.add(key);
    this.#tell(changes);
    this.#take(changes);
    // Only a new preload can change what fits, and a plan takes time for each kept query.
    if (changes.some(([, record]) => record?.state === 'pending')) this.#options.changed();
    // A preload awaits its own save, and the storage's state reports the failure of any other.
    this.save().catch(ignore);
  }

  #take(changes: readonly Change[]): void {
    for (const [key, record] of changes) {
      if (record) this.#records.set(key, record);
      else this.#records.delete(key);
      if (record?.state === 'dropped') this.#dropped.add(key);
      else this.#dropped.delete(key);
    }
    this.#report();
  }

  #report(): void {
    const count = this.#dropped.size;
    if (count === this.#reportedCount) return;
    this.#reportedCount = count;
    this.#options.status.set({ error: count > 0 ? new RequestError(preloadsDropped(count)) : undefined });
  }
}

const hasLapsed = (usedAt: number): boolean => Date.now() - usedAt > lapseMilliseconds;
