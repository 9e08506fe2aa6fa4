/** The rows that a device has, as far as they spare it a download: as seeds of a new scope, and in summaries. */
import { syncLimits } from '../../common/limits/devices.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import { splitEach } from '../../resolvers/sync/each.ts';
import type { ScopeChange, SyncRow } from '../../resolvers/sync/rows.ts';
import type { KeyedScope } from '../client/rows/scopes.ts';
import { newKey } from '../connection/random.ts';
import { patchedRow } from './patched-row.ts';
import { idOf } from './row-changes.ts';
import { inSlices } from './slices.ts';
import { type Summarised, summarise } from './summaries.ts';
import { changesIn, type Resume, sizeOf, type Track } from './track.ts';

export interface ShownCopy {
  readonly scopes: readonly KeyedScope[];
  rowsOf(key: string): Iterable<SyncRow>;
}

export interface HeldRowsOptions {
  readonly copy: ShownCopy;
  /** Runs a task once the copy has all batches so far, and while nothing changes the copy. */
  inTurn(task: () => void): Promise<void>;
  /** Guesses which rows belong to a scope; undefined without a manifest. */
  matcherOf(scope: KeyedScope): ((row: SyncRow) => boolean) | undefined;
}

interface Evicted {
  readonly collection: string;
  readonly rows: readonly SyncRow[];
}

/** An app may evict a scope just before it adds the successor, as the clean-up of a React effect does. */
const evictedMilliseconds = 2_000;

/** Fewer rows cost less than their comparison. */
const leastSeeds = 16;

/** Among more matches than so many times its size, a window's own rows are too rare. */
const seedsPerWindowRow = 4;

const rowsAtOnce = 256;

export class HeldRows {
  readonly #options: HeldRowsOptions;
  readonly #evicted = new Set<Evicted>();
  /** Attempts that fail use the same summary. */
  readonly #summaries = new WeakMap<Resume, Summarised>();

  constructor(options: HeldRowsOptions) {
    this.#options = options;
  }

  /** Keeps the rows of a scope in memory for a moment. Call it in a task, before the copy drops them. */
  keepEvicted({ key, collection }: KeyedScope): void {
    const evicted = { collection, rows: [...this.#options.copy.rowsOf(key)] };
    this.#evicted.add(evicted);
    // Node may end meanwhile.
    setTimeout(() => this.#evicted.delete(evicted), evictedMilliseconds).unref?.();
  }

  /**
   * The changes that start a new scope with the matching rows of other scopes, to shorten its load. There are none if
   * such rows are few.
   */
  async seedsOf(scope: KeyedScope): Promise<readonly ScopeChange[]> {
    const isAlike = ({ collection }: Pick<KeyedScope, 'collection'>) => collection === scope.collection;
    const lists = await this.#shownRows(isAlike);
    for (const evicted of this.#evicted) if (isAlike(evicted)) lists.unshift(evicted.rows);
    const isMatch = lists.length > 0 && this.#options.matcherOf(scope);
    return isMatch ? await inSlices(seedsAmong(lists, scope, isMatch)) : [];
  }

  /**
   * The summary of each scope that needs a comparison (V36), by the scope's key. A scope without rows, or with damaged
   * rows, gets none.
   */
  async summariesOf(tracks: readonly Track[]): Promise<ReadonlyMap<string, Summarised>> {
    const summaries = new Map<string, Summarised>();
    let roomBytes: number = syncLimits.summaryBytes;
    for (const track of tracks) {
      const made = this.#summaries.get(track.resume) ?? (await this.#summaryOf(track, roomBytes));
      if (made === undefined) continue;
      this.#summaries.set(track.resume, made);
      summaries.set(track.scope.key, made);
      roomBytes -= (3 * made.summary.bytes.length) / 4;
    }
    return summaries;
  }

  async #summaryOf({ scope, resume, pieces }: Track, roomBytes: number): Promise<Summarised | undefined> {
    if (resume.kind !== 'summary') return undefined;
    const [shown = []] = await this.#shownRows(({ key }) => key === scope.key);
    const rows = await inSlices(rowsAfter([{ scope: scope.key, rows: shown }, ...changesIn(pieces)]));
    const options = { key: newKey().slice(0, 16), differences: resume.differences, roomBytes };
    return rows.size === 0 ? undefined : await inSlices(summarise(rows, options));
  }

  async #shownRows(isRead: (scope: KeyedScope) => boolean): Promise<(readonly SyncRow[])[]> {
    const { copy, inTurn } = this.#options;
    const lists: SyncRow[][] = [];
    await inTurn(() => {
      for (const { key } of copy.scopes.filter(isRead)) lists.push([...copy.rowsOf(key)]);
    });
    return lists;
  }
}

function* seedsAmong(
  lists: readonly (readonly SyncRow[])[],
  scope: KeyedScope,
  isMatch: (row: SyncRow) => boolean,
): Steps<readonly ScopeChange[]> {
  const byId = new Map<string, SyncRow>();
  for (const rows of lists) yield* each(rows, (row) => isMatch(row) && byId.set(idOf(row), row), rowsAtOnce);
  const windows = splitEach(scope.where).each?.values.length ?? 1;
  if (byId.size < leastSeeds || byId.size > seedsPerWindowRow * windows * (sizeOf(scope) ?? byId.size)) return [];
  const rows = [...byId.values()];
  const seeds: ScopeChange[] = [{ scope: scope.key, initial: true }];
  for (let start = 0; start < rows.length; start += rowsAtOnce)
    seeds.push({ scope: scope.key, rows: rows.slice(start, start + rowsAtOnce) });
  return seeds;
}

/** By id; empty if a patch does not fit. */
function* rowsAfter(changes: readonly ScopeChange[]): Steps<ReadonlyMap<string, SyncRow>> {
  const byId = new Map<string, SyncRow>();
  try {
    for (const { initial, removed = [], patches = [], rows = [] } of changes) {
      if (initial) byId.clear();
      for (const id of removed) byId.delete(id);
      for (const patch of patches) byId.set(patch._id, patchedRow(byId.get(patch._id), patch));
      yield* each(rows, (row) => byId.set(idOf(row), row), rowsAtOnce);
      yield;
    }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    byId.clear();
  }
  return byId;
}
