/**
 * One user's rows and queued mutations, in this tab's memory and in the storage that all tabs share.
 *
 * One transaction stores new rows and their token, and deletes the mutations whose effects those rows include.
 * Otherwise a reload could show an effect twice, or not at all. The transaction changes nothing if another tab has
 * stored rows or sent mutations since this tab last read them (V4).
 */

import type { Steps } from '../../../replica/environment/turns.ts';
import { Lock } from '../../connection/lock.ts';
import { newKey } from '../../connection/random.ts';
import { Retry } from '../../connection/retry.ts';
import { unlessAborted } from '../../connection/signals.ts';
import type { Status } from '../../connection/status.ts';
import { WritableStore } from '../../connection/store.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { type DeviceStorage, type Entries, StorageError, storageErrorOf } from '../../storage/storage.ts';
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
  /** Is called after each task. */
  changed(): void;
  rowsShown(changes: readonly RowUpdate[]): void;
  /** Is called when rows could not be stored for lack of room. It may start a task, but must not await one. */
  full(): void;
}

/** A batch of the sync brings the function that applies it, because that code is in the second chunk. */
export interface ArrivedBatch {
  /** The keys of the operations that the batch includes. */
  readonly included: readonly string[];
  /** @see SyncBatch.awaited */
  readonly awaited?: readonly OutboxWrite[] | undefined;
  /** @returns further entries for its commit @throws {RangeError} a patch does not fit, and the copy is half changed */
  apply(): Steps<Entries>;
}

/** Each commit reads the whole outbox. So while a long one drains, batches gather for a time that grows with it. */
const operationsPerMillisecond = 10;

const probeKey = 'probe';
/** About the size of a small queued mutation. */
const probeLength = 500;

const failureOf = (error: unknown) =>
  new StorageError(storageErrorOf(error).cause, 'Until it can, changes need a connection');

export class DeviceStore {
  readonly copy = new ConfirmedCopy();
  readonly lost: LostStore;
  /** Why the last task failed. It stays until rows are committed again. */
  readonly error = new WritableStore<StorageError | undefined>(undefined);
  /** Is called before the copy is shown, whose manifest may need an optional chunk. @returns a short wait, if any */
  awaitCode: (() => Promise<void> | undefined) | undefined;
  readonly #options: DeviceStoreOptions;
  readonly #status: Status;
  readonly #tasks = new Lock();
  readonly #batches: ArrivedBatch[] = [];
  /** The task that applies `#batches`. */
  #taking = Promise.resolve();
  /** The next commit deletes the operations that the copy includes from the outbox, and puts the awaited ones. */
  readonly #outboxChanges = new Map<string, OutboxWrite | undefined>();
  readonly #furtherEntries = new Map<string, unknown>();
  /** The operations that are shown while they are being stored, or sent from memory after that has failed. */
  readonly #storing = new Map<OutboxWrite, { readonly stored: Promise<void>; readonly withdrawn: AbortSignal }>();
  /** The keys that other tabs have changed; undefined unless a refresh is due. */
  #stale: Set<string> | undefined;
  readonly #retry: Retry;

  constructor(options: DeviceStoreOptions) {
    this.#options = options;
    this.lost = new LostStore(options.storage);
    this.#status = options.status.part();
    options.queue.store.companion = { names: basisKeys, change: (found) => this.copy.noteSending(found) };
    this.#retry = new Retry(() => this.inTurn(() => this.#tryAgain()), {
      firstMilliseconds: 2_000,
      signal: options.signal,
    });
    this.error.subscribe(() => this.#status.set({ error: this.error.get() }));
  }

  /** The operations that are neither refused nor included. */
  *#pending(): Generator<OutboxWrite> {
    for (const write of this.#options.queue.store.writes.values())
      if (write.state !== 'refused' && !this.#outboxChanges.has(write.key)) yield write;
    for (const write of this.#outboxChanges.values()) if (write) yield write;
    yield* this.#storing.keys();
  }

  /** Leaves out the operations that only a linked site has, as nothing can wait for the link (V172). */
  findPending(test: (write: OutboxWrite) => boolean = () => true): OutboxWrite | undefined {
    for (const write of this.#pending()) if (write.awaitedSince === undefined && test(write)) return write;
    return undefined;
  }

  /** Resolves once all that was asked so far is done. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#tasks.settled(), ...Array.from(this.#storing.values(), ({ stored }) => stored)]);
    await this.#options.shown.settled();
  }

  /** Runs a task after all earlier ones. A failure goes into the status. */
  async inTurn(task: () => unknown): Promise<void> {
    const { signal, changed } = this.#options;
    await this.#tasks.run(async () => {
      try {
        if (!signal.aborted) await task();
      } catch (error) {
        this.#failed(error);
      }
    });
    changed();
  }

  /**
   * Shows an operation at once, and stores it. After a failure it stays shown: call `add` again, or else `forget`.
   * @param withdrawn the operation goes from memory instead. It stays shown until the rows change, since those may
   *   include it. @see WriteStore.add
   * @throws {StorageError} @throws the reason of the signal
   */
  async add(write: OutboxWrite, replacedKey: string | undefined, withdrawn: AbortSignal): Promise<void> {
    const { queue, shown, changed } = this.#options;
    const isNew = !this.#storing.has(write);
    const stored = unlessAborted(queue.store.add(write, replacedKey, withdrawn), withdrawn);
    this.#storing.set(write, { stored, withdrawn });
    if (isNew) shown.add(write);
    try {
      await stored;
      this.#storing.delete(write);
    } catch (error) {
      if (!withdrawn.aborted) this.#failed(error);
      throw error;
    } finally {
      changed();
    }
  }

  /** Ends an operation that was withdrawn. */
  forget(write: OutboxWrite, hasFailed: boolean): void {
    const { queue, shown, changed } = this.#options;
    this.#storing.delete(write);
    queue.endUnstored(write, hasFailed);
    // A committed effect stays until the next rows replace it. The retry ends it even if no row has changed.
    if (hasFailed) shown.remove(write.key);
    else this.#retry.schedule();
    changed();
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
   * Changes the scopes of the stored rows without the server, and restarts the sync from the result.
   * @param change runs until it changes nothing, because another tab's commit may undo it
   * @returns its last result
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

  /**
   * Reads until rows and operations are those of one commit. Call it in a task.
   * @param keys by default, all operations
   */
  async load(keys?: readonly string[]): Promise<void> {
    const { storage, queue } = this.#options;
    await (keys ? queue.store.refresh(keys) : queue.store.load());
    while (await this.copy.load(storage)) {
      this.#forgetChanges();
      this.#replaced();
      await queue.store.load();
    }
    if (keys === undefined) await this.lost.load();
    await this.#show();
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
      for (const [key, value] of yield* batch.apply()) this.#furtherEntries.set(key, value);
      for (const key of batch.included) this.#outboxChanges.set(key, undefined);
      for (const write of batch.awaited ?? []) this.#outboxChanges.set(write.key, write);
      yield;
    }
  }

  /** If the storage fails, the rows are shown all the same, and a later attempt stores them. */
  async #save(): Promise<void> {
    const { copy } = this;
    const { queue } = this.#options;
    const { entries, saved } = await inSlices(copy.unsaved(newKey().slice(0, 8)));
    const suspects = await inSlices(this.lost.unsaved());
    const changes = new Map(this.#outboxChanges);
    try {
      const isStored = await queue.store.commit(
        changes,
        basisKeys,
        (found) => (copy.isBasedOn(found) ? new Map([...entries, ...suspects, ...this.#furtherEntries]) : undefined),
        changes.size > 0 ? queue.lastAnswer : undefined,
      );
      this.lost.settle();
      if (!isStored) {
        // The transaction has written nothing, so only a further one can show that a failing storage works again.
        if (this.error.get()) this.#retry.schedule();
        return await this.load();
      }
      saved();
      this.#forgetChanges();
      await this.#endFailure();
    } catch (error) {
      this.#failed(error);
      if (storageErrorOf(error).isFull) this.#options.full();
    }
    await this.#show();
  }

  /** A tab that only waits for room commits nothing, because each commit makes the leader start its sync again. */
  async #tryAgain(): Promise<void> {
    const hasUnsaved = !this.copy.isSaved || this.#outboxChanges.size > 0;
    if (hasUnsaved || !this.error.get()?.isFull) return await this.#save();
    await this.#endFailure();
    await this.#show();
  }

  /** A full storage still takes a commit that does not grow, so only a larger entry shows that it has room again. */
  async #endFailure(): Promise<void> {
    const setProbe = (value?: string) => this.#options.storage.update([], () => new Map([[probeKey, value]]));
    try {
      if (this.error.get()?.isFull) await setProbe(' '.repeat(probeLength)).then(() => setProbe());
      this.#retry.cancel();
      this.error.set(undefined);
    } catch (error) {
      this.#failed(error);
    }
  }

  async #show(): Promise<void> {
    const code = this.awaitCode?.();
    if (code) await code;
    await inSlices(this.#showInSteps());
  }

  *#showInSteps(): Steps<void> {
    const { shown, rowsShown } = this.#options;
    const writes = [...this.#pending()].filter((write) => !this.#storing.get(write)?.withdrawn.aborted);
    rowsShown(yield* shown.show(this.copy, writes));
  }

  #forgetChanges(): void {
    this.#outboxChanges.clear();
    this.#furtherEntries.clear();
  }

  #replaced(): void {
    this.#batches.length = 0;
    this.#options.replaced();
  }

  #failed(error: unknown): void {
    const failure = failureOf(error);
    // A repeated failure is no news, and must not render the app's status again.
    if (failure.message !== this.error.get()?.message) this.error.set(failure);
    this.#retry.schedule();
  }
}
