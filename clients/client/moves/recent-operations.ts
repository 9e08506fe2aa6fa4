/**
 * The last operations that the device's rows include. The next site may lack them, and the device then replays them
 * again. They are stored in the transaction that takes them out of the outbox.
 *
 * An operation has the values that it wrote, and a device must forget erased data without being told of the erasure.
 * So an operation is forgotten as soon as one of its rows leaves the device.
 */
import { moveLimits } from '../../../common/limits/moves.ts';
import type { Steps } from '../../../replica/environment/turns.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import type { OperationQueue, OperationWrite } from '../queue/operation-queue.ts';
import type { ConfirmedCopy } from '../rows/confirmed-copy.ts';
import { hasRow } from './has-row.ts';

const prefix = 'recent ';

interface Recent {
  readonly write: OperationWrite;
  /** Those of its rows that the device had once the operation was included. */
  readonly rows: readonly string[];
  /** Those of them that the device did not have before. */
  readonly created: readonly string[];
  readonly includedAt: number;
}

export class RecentOperations {
  readonly loaded: Promise<void>;
  readonly #queue: OperationQueue;
  readonly #copy: ConfirmedCopy;
  readonly #byKey = new Map<string, Recent>();
  /** The changes for the next commit. */
  #unsaved = new Map<string, string | undefined>();

  constructor(storage: DeviceStorage, queue: OperationQueue, copy: ConfirmedCopy) {
    this.#queue = queue;
    this.#copy = copy;
    this.loaded = this.#load(storage);
  }

  get writes(): readonly OperationWrite[] {
    return Array.from(this.#byKey.values(), ({ write }) => write);
  }

  get createdRows(): readonly string[] {
    return [...this.#byKey.values()].flatMap(({ created }) => created);
  }

  forget(key: string): void {
    if (this.#byKey.delete(key)) this.#unsaved.set(prefix + key, undefined);
  }

  /** @param applying applies the batch to the copy @returns the entries to store with the batch */
  *around(batch: SyncBatch, applying: Steps<void>): Steps<Entries> {
    const included = batch.included.flatMap((key) => this.#queue.store.writes.get(key) ?? []).sort(inOrder);
    const newest: readonly OperationWrite[] = included.slice(-moveLimits.recentOperations);
    const hadRows = new Set(newest.flatMap((write) => this.#heldRowsOf(write)));
    yield* applying;
    // What a restore has taken is listed in `status.lost`, and must not come back at the next site.
    const isRestored = batch.changes.some(({ lostToken }) => lostToken !== undefined);
    for (const [key, recent] of this.#byKey) if (isRestored || this.#isOver(recent)) this.forget(key);
    const decided = new Set<string>();
    for (const write of newest) {
      const rows = this.#heldRowsOf(write);
      const created = rows.filter((row) => !hadRows.has(row));
      const hadAny = write.footprint?.changes.some((row) => hadRows.has(row));
      const isKept = rows.length > 0 || hadAny || this.#removesOnly(write, decided);
      if (isKept) this.#add(write, { rows, created }, batch.version);
      for (const row of write.footprint?.decides ?? []) decided.add(row);
    }
    const oldest = [...this.writes].sort(inOrder).slice(0, -moveLimits.recentOperations);
    for (const { key } of oldest) this.forget(key);
    const entries = this.#unsaved;
    this.#unsaved = new Map();
    return entries;
  }

  /** @param version stands in for the token of an answer that has not come */
  #add(included: OperationWrite, rows: Pick<Recent, 'rows' | 'created'>, version: string): void {
    const { key, acceptedAt = version } = included;
    const write: OperationWrite = {
      ...included,
      state: 'accepted',
      acceptedAt,
      awaitedSince: undefined,
      errors: undefined,
    };
    const recent = { write, ...rows, includedAt: Date.now() };
    const text = JSON.stringify(recent);
    if (text.length > moveLimits.recentCharacters) return;
    this.#byKey.set(key, recent);
    this.#unsaved.set(prefix + key, text);
  }

  /**
   * One version may include both a row's creation and its removal, so that the device never has the row. The next site
   * may have only the creation. A custom mutation is left out, as its footprint does not tell a removal from an edit.
   */
  #removesOnly(write: OperationWrite, created: ReadonlySet<string>): boolean {
    const { changes = [], decides = [] } = write.footprint ?? {};
    if (changes.length === 0 || decides.length < changes.length) return false;
    return this.#queue.isPrompt(write) && decides.every((row) => created.has(row));
  }

  #heldRowsOf({ footprint }: OperationWrite): readonly string[] {
    return footprint?.changes.filter((row) => hasRow(this.#copy, row)) ?? [];
  }

  #isOver({ rows, includedAt }: Recent): boolean {
    return Date.now() - includedAt > moveLimits.keptMilliseconds || !rows.every((row) => hasRow(this.#copy, row));
  }

  /** The site has these operations, so a storage that fails costs only their replay after a move. */
  async #load(storage: DeviceStorage): Promise<void> {
    const found = await storage.read(prefix).catch(() => undefined);
    for (const [name, text] of found ?? []) this.#byKey.set(name.slice(prefix.length), JSON.parse(String(text)));
  }
}
