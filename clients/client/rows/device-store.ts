/**
 * One user's rows and operations in one tab, and in the storage that all tabs share.
 * V4. Rows, their token, and the end of the operations that they include are stored in one transaction, and shown after
 *     it. That transaction fails if another tab has stored rows or sent operations since.
 */

import type { Steps } from '../../../replica/environment/turns.ts';
import { newKey } from '../../connection/random.ts';
import type { Status } from '../../connection/status.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { type DeviceStorage, StorageError, storageErrorOf } from '../../storage/storage.ts';
import type { HashedManifest } from '../../sync/batch.ts';
import { inSlices } from '../../sync/slices.ts';
import type { OperationQueue } from '../queue/operation-queue.ts';
import { basisKeys, ConfirmedCopy } from './confirmed-copy.ts';
import { LostStore } from './lost-store.ts';
import { nameOf, type ScopeName } from './scopes.ts';
import type { ShownState } from './shown-state.ts';

export interface DeviceStoreOptions {
  readonly storage: DeviceStorage;
  readonly queue: OperationQueue;
  readonly shown: ShownState;
  readonly status: Status;
  readonly signal: AbortSignal;
  /** The copy has changed other than by a batch, so the sync must begin again from it. */
  replaced(): void;
  /** A task has ended. */
  changed(): void;
  rowsShown(changes: readonly RowUpdate[]): void;
}

/** V98. A batch of the sync brings the code that applies it, as that code comes with the second chunk. */
export interface ArrivedBatch {
  /** The keys of the operations that the batch includes. */
  readonly included: readonly string[];
  /** @throws {RangeError} a patch does not fit, and the copy is half changed */
  apply(): Steps<void>;
}

const retryMilliseconds = 2_000;

/** Each commit looks at the whole outbox. So while a long one drains, batches gather for a time that grows with it. */
const operationsPerMillisecond = 10;

/** Unlike an adapter's write, an operation that is not stored is never sent. */
const failureOf = (error: unknown) =>
  new StorageError(storageErrorOf(error).cause, 'New changes are not saved: make them again afterwards');

export class DeviceStore {
  readonly copy = new ConfirmedCopy();
  readonly lost: LostStore;
  readonly #options: DeviceStoreOptions;
  readonly #status: Status;
  #tasks: Promise<unknown> = Promise.resolve();
  readonly #batches: ArrivedBatch[] = [];
  /** The task that applies `#batches`. */
  #taking = Promise.resolve();
  /** The keys of operations that the copy includes, and that the storage still has. */
  readonly #included = new Set<string>();
  /** The operations that are shown while they are being stored. */
  readonly #storing = new Map<OutboxWrite, Promise<unknown>>();
  /** The keys that other tabs have changed; undefined unless a refresh is due. */
  #stale: Set<string> | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(options: DeviceStoreOptions) {
    this.#options = options;
    this.lost = new LostStore(options.storage);
    this.#status = options.status.part();
    options.queue.store.companion = { names: basisKeys, change: (found) => this.copy.noteSending(found) };
    options.signal.addEventListener('abort', () => clearTimeout(this.#retry));
  }

  /** The operations that are neither refused nor included. */
  *#pending(): Generator<OutboxWrite> {
    for (const write of this.#options.queue.store.writes.values())
      if (write.state !== 'refused' && !this.#included.has(write.key)) yield write;
    yield* this.#storing.keys();
  }

  findPending(test: (write: OutboxWrite) => boolean = () => true): OutboxWrite | undefined {
    for (const write of this.#pending()) if (test(write)) return write;
    return undefined;
  }

  /** Resolves once all that was asked so far is done. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#tasks, ...this.#storing.values()]);
    await this.#options.shown.settled();
  }

  /** Runs a task after all earlier ones. A failure goes into the status. */
  async inTurn(task: () => unknown): Promise<void> {
    const { signal, changed } = this.#options;
    const run = () => signal.aborted || task();
    this.#tasks = this.#tasks.then(run).catch((error: unknown) => this.#failed(error));
    await this.#tasks;
    changed();
  }

  /** Shows an operation at once, and stores it. @throws {StorageError} the operation is taken back */
  async add(write: OutboxWrite, replacedKey?: string): Promise<void> {
    const { queue, shown, changed } = this.#options;
    const changes = new Map<string, OutboxWrite | undefined>([[write.key, write]]);
    const stored = queue.store.commit(replacedKey ? changes.set(replacedKey, undefined) : changes);
    this.#storing.set(write, stored);
    shown.add(write);
    try {
      await stored;
    } catch (error) {
      shown.remove(write.key);
      this.#failed(error);
      throw failureOf(error);
    } finally {
      this.#storing.delete(write);
      changed();
    }
  }

  /** Batches that arrive during a commit share the next. Resolves once the batch is stored and shown, or dropped. */
  take(batch: ArrivedBatch): Promise<void> {
    if (this.#batches.push(batch) > 1) return this.#taking;
    this.#taking = this.inTurn(async () => {
      const rest = Math.floor(this.#options.shown.operationCount / operationsPerMillisecond);
      if (rest > 0) await new Promise((resolve) => setTimeout(resolve, rest));
      await this.#applyBatches();
    });
    return this.#taking;
  }

  /** A new device can queue mutations while its rows load. */
  takeFirstManifest(manifest: HashedManifest): Promise<void> {
    return this.inTurn(async () => {
      if (this.copy.manifest !== undefined) return;
      this.copy.manifest = manifest;
      await this.#save();
    });
  }

  /** Call it in a task, once the sync has let go of the scope. */
  async evict(name: ScopeName): Promise<void> {
    await this.#applyBatches();
    while (this.copy.scopes.some((scope) => nameOf(scope) === name)) {
      await inSlices(this.copy.keepOnly((scope) => nameOf(scope) !== name));
      await this.#save();
    }
  }

  /**
   * V72. Changes the scopes of the copy, and has the sync begin again from it.
   * @param change runs until it changes nothing, as another tab's commit may undo it @returns its last result
   */
  async reshape<Result>(change: () => Steps<Result>): Promise<Result | undefined> {
    let result: Result | undefined;
    await this.inTurn(async () => {
      await this.#applyBatches();
      for (;;) {
        const former = this.copy.scopes;
        result = await inSlices(change());
        const { scopes } = this.copy;
        if (former.every((scope, place) => scope === scopes[place])) return;
        this.#replaced();
        await this.#save();
      }
    });
    return result;
  }

  /** Reads what other tabs have stored. @param keys the operations that they have changed */
  refresh(keys: readonly string[]): void {
    const stale = this.#stale ?? new Set();
    for (const key of keys) stale.add(key);
    if (this.#stale !== undefined) return;
    this.#stale = stale;
    void this.inTurn(() => {
      this.#stale = undefined;
      return this.load([...stale]);
    });
  }

  /** Reads until rows and operations are of one commit. Call it in a task. @param keys by default, all operations */
  async load(keys?: readonly string[]): Promise<void> {
    const { storage, queue } = this.#options;
    await (keys ? queue.store.refresh(keys) : queue.store.load());
    while (await this.copy.load(storage)) {
      this.#included.clear();
      this.#replaced();
      await queue.store.load();
    }
    if (keys === undefined) await this.lost.load();
    await inSlices(this.#show());
  }

  /** Stores the copy again, after the device has lost it. Call it in a task. */
  async restore(): Promise<void> {
    this.copy.markUnsaved();
    this.lost.markUnsaved();
    await this.#save();
  }

  async #applyBatches(): Promise<void> {
    if (this.#batches.length === 0) return;
    try {
      await inSlices(this.#apply(this.#batches.splice(0)));
    } catch (error) {
      console.error('the stored rows are damaged, and are loaded again:', error);
      await inSlices(this.copy.keepOnly(() => false));
      this.#replaced();
    }
    await this.#save();
  }

  *#apply(batches: readonly ArrivedBatch[]): Steps<void> {
    for (const batch of batches) {
      yield* batch.apply();
      for (const key of batch.included) this.#included.add(key);
      yield;
    }
  }

  /** A device whose storage fails goes on in memory. */
  async #save(): Promise<void> {
    const [{ copy }, { queue }] = [this, this.#options];
    const { entries, saved } = await inSlices(copy.unsaved(newKey().slice(0, 8)));
    const suspects = await inSlices(this.lost.unsaved());
    const ended = new Map(Array.from(this.#included, (key) => [key, undefined]));
    try {
      const isStored = await queue.store.commit(
        ended,
        basisKeys,
        (found) => (copy.isBasedOn(found) ? new Map([...entries, ...suspects]) : undefined),
        ended.size > 0 ? queue.lastAnswer : undefined,
      );
      this.#status.set({ error: undefined });
      this.lost.settle();
      if (!isStored) return await this.load();
      saved();
      this.#included.clear();
    } catch (error) {
      this.#failed(error);
    }
    await inSlices(this.#show());
  }

  *#show(): Steps<void> {
    const { shown, rowsShown } = this.#options;
    rowsShown(yield* shown.show(this.copy, [...this.#pending()]));
  }

  #replaced(): void {
    this.#batches.length = 0;
    this.#options.replaced();
  }

  #failed(error: unknown): void {
    this.#status.set({ error: failureOf(error) });
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => void this.inTurn(() => this.#save()), retryMilliseconds);
    // Node may end meanwhile.
    this.#retry.unref?.();
  }
}
