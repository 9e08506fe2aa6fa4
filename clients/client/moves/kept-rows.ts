/**
 * Keeps a row that the device's new site lacks, for as long as an operation of the user changes it:
 *
 * 1. The link is down. Ann creates an order at the hub, and Bob edits it.
 * 2. Bob moves to the spoke, which has never heard of the order.
 *
 * Without the row, his edit would have nothing to be replayed on, and would leave his screen until the link returns.
 */
import { each, type Steps } from '../../../replica/environment/turns.ts';
import type { ManifestField } from '../../../resolvers/manifest.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { keyOf } from '../../device/footprint.ts';
import { rowsPerStep } from '../../device/pace.ts';
import type { Entries } from '../../storage/storage.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { idOf } from '../../sync/row-changes.ts';
import { asKept, isKept } from '../../sync/summaries.ts';
import { siteOf } from '../queue/awaited.ts';
import type { OperationQueue, OperationWrite } from '../queue/operation-queue.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import type { RecentOperations } from './recent-operations.ts';

/** A row in one scope. */
interface Holding {
  readonly scopeKey: string;
  readonly collection: string;
  readonly row: SyncRow;
}

const nameOf = ({ collection, row }: Holding): string => keyOf({ collection, id: idOf(row) });

function hasCounter({ kind, of, fields = {} }: ManifestField): boolean {
  return kind === 'counter' || [...Object.values(fields), ...(of ? [of] : [])].some(hasCounter);
}

export class KeptRows {
  readonly #store: DeviceStore;
  readonly #queue: OperationQueue;
  /** Undefined until this tab has applied a batch as the leader. */
  #kept: readonly Holding[] | undefined;

  constructor(store: DeviceStore, queue: OperationQueue, signal: AbortSignal) {
    this.#store = store;
    this.#queue = queue;
    const unsubscribe = queue.store.subscribe(() => this.#writesChanged());
    signal.addEventListener('abort', unsubscribe);
  }

  /** Another tab may have kept or dropped rows while it was the leader. */
  tookLead(): void {
    this.#kept = undefined;
  }

  /** @param applying applies the batch to the copy */
  *around(batch: SyncBatch, recent: RecentOperations, applying: Steps<void>): Steps<void> {
    const { copy } = this.#store;
    const isMove = copy.basedOn !== undefined && siteOf(copy.basedOn) !== siteOf(batch.version);
    this.#kept ??= yield* this.#find(({ row }) => isKept(row));
    if (!isMove && this.#kept.length === 0) return yield* applying;

    const changed = this.#changedRows(batch);
    const mayKeep = this.#replayableWith(recent);
    const isNeeded = (holding: Holding) => changed.has(nameOf(holding)) && (isKept(holding.row) || mayKeep(holding));
    const needed = isMove && changed.size > 0 ? yield* this.#find(isNeeded) : undefined;
    const candidates = needed ?? this.#kept.filter(isNeeded);
    this.#drop(this.#kept);
    yield* applying;
    this.#kept = candidates.flatMap((holding) => this.#keepIfMissing(holding) ?? []);
  }

  /** The rows of the operations that the copy lacks, once it has the batch. */
  #changedRows({ included, awaited = [] }: Pick<SyncBatch, 'included' | 'awaited'>): ReadonlySet<string> {
    const ended = new Set(included);
    const writes: readonly OperationWrite[] = [...this.#queue.store.writes.values(), ...awaited];
    const pending = writes.filter(({ key, state }) => state !== 'refused' && !ended.has(key));
    return new Set(pending.flatMap(({ footprint }) => footprint?.changes ?? []));
  }

  /**
   * A row has the effects of the operations that the former site included, and their replay comes on top. That would
   * count an increment twice, and would fail for the row's own creation, which needs no kept row anyway.
   */
  #replayableWith(recent: RecentOperations): (holding: Holding) => boolean {
    const collections = this.#store.copy.manifest?.manifest.collections ?? [];
    const counting = collections.filter(({ fields }) => Object.values(fields).some(hasCounter)).map(({ name }) => name);
    const written = new Set(recent.writes.flatMap(({ footprint }) => footprint?.changes ?? []));
    const created = new Set(recent.createdRows);
    return (holding) => {
      if (created.has(nameOf(holding))) return false;
      return !written.has(nameOf(holding)) || !counting.includes(holding.collection);
    };
  }

  *#find(test: (holding: Holding) => boolean): Steps<readonly Holding[]> {
    const { copy } = this.#store;
    const found: Holding[] = [];
    for (const { key: scopeKey, collection } of copy.scopes) {
      const look = (row: SyncRow) => {
        const holding = { scopeKey, collection, row };
        if (test(holding)) found.push(holding);
      };
      yield* each(copy.rowsOf(scopeKey), look, rowsPerStep);
    }
    return found;
  }

  #keepIfMissing(holding: Holding): Holding | undefined {
    const { copy } = this.#store;
    const scope = copy.scopeOf(holding.scopeKey);
    const id = idOf(holding.row);
    if (scope === undefined || copy.has(scope.key, id)) return undefined;
    const row = asKept(holding.row);
    const { rows, changed } = copy.edit(scope);
    rows.set(id, row);
    changed.add(id);
    return { ...holding, row };
  }

  #drop(holdings: readonly Holding[]): void {
    const { copy } = this.#store;
    for (const { scopeKey, row } of holdings) {
      const scope = copy.scopeOf(scopeKey);
      if (scope === undefined) continue;
      const { rows, changed } = copy.edit(scope);
      const present = rows.get(idOf(row));
      if (present === undefined || !isKept(present)) continue;
      rows.delete(idOf(row));
      changed.add(idOf(row));
    }
  }

  #unneeded(): readonly Holding[] {
    if (!this.#kept?.length) return [];
    const changed = this.#changedRows({ included: [] });
    return this.#kept.filter((holding) => !changed.has(nameOf(holding)));
  }

  /** No batch follows an operation that is refused or cancelled, so its rows go in a batch of their own. */
  #writesChanged(): void {
    if (this.#unneeded().length > 0) void this.#store.take({ included: [], apply: () => this.#dropUnneeded() });
  }

  *#dropUnneeded(): Steps<Entries> {
    const unneeded = this.#unneeded();
    this.#drop(unneeded);
    this.#kept = this.#kept?.filter((holding) => !unneeded.includes(holding));
    yield;
    return new Map();
  }
}
