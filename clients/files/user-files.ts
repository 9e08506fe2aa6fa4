/** One user's files in one tab: it wires the store, the cache and the transfers together. The leading tab transfers. */

import { ignore } from '../../common/ignore.ts';
import { deviceFileLimits } from '../../common/limits/devices.ts';
import { utf8Length } from '../../common/utf8.ts';
import { isAttachmentId, type RecordFields } from '../../uploads/records/attachments.ts';
import type { Connection } from '../connection/connection.ts';
import { Lock } from '../connection/lock.ts';
import { badInput, RequestError } from '../connection/request-error.ts';
import { inRounds } from '../connection/rounds.ts';
import type { Status } from '../connection/status.ts';
import type { WritableStore } from '../connection/store.ts';
import type { User } from '../connection/users.ts';
import { type DeviceStorage, StorageError, storageErrorOf } from '../storage/storage.ts';
import { joinTabs, type TellTabs } from '../storage/tabs.ts';
import { checkAttached } from './attached-files.ts';
import { FileCache } from './file-cache.ts';
import { type FileEntry, filesChannelOf } from './file-entries.ts';
import { FileReads } from './file-reads.ts';
import { FileRoute } from './file-route.ts';
import { isAdded, isOnlyHere, isWhole } from './file-states.ts';
import { FileStore } from './file-store.ts';
import type { AddOptions, FileInfo, FileState, FilesStatus, FileTransfer, NativeSha256 } from './file-types.ts';
import { Hasher } from './hasher.ts';
import { chunksOf, describe } from './new-file.ts';
import { Prefetcher } from './prefetcher.ts';
import { type PauseChoice, TransferGate } from './transfer-gate.ts';
import { Uploader } from './uploader.ts';

/** What the files of all users of a client share. */
export interface FileSettings {
  readonly cacheBytes: number;
  readonly sha256: NativeSha256 | undefined;
  readonly pauseChoice: WritableStore<PauseChoice>;
}

export interface UserFilesOptions extends FileSettings {
  readonly connection: Connection;
  readonly user: User;
  /** The user's part. */
  readonly storage: DeviceStorage;
  /** The same in all tabs of the store. */
  readonly name: string;
  readonly status: Status;
  readonly signal: AbortSignal;
  isLeader(): boolean;
  /** Of the rows that are shown. */
  token(): string | undefined;
}

export class UserFiles {
  readonly store: FileStore;
  readonly cache: FileCache;
  readonly reads: FileReads;
  readonly prefetcher: Prefetcher;
  readonly #options: UserFilesOptions;
  readonly #route: FileRoute;
  readonly #hasher: Hasher;
  readonly #uploader: Uploader;
  readonly #tellTabs: TellTabs<string>;
  readonly #listeners = new Set<(id: string) => void>();
  readonly #unswept = new Set<string>();
  readonly #sweeps = new Lock();

  constructor(options: UserFilesOptions) {
    const { connection, user, storage, signal, token, isLeader } = options;
    const store = new FileStore(storage, (key, entry, isStoredHere) => this.#entryChanged(key, entry, isStoredHere));
    const cache = new FileCache(store, options.cacheBytes);
    const gate = new TransferGate(options.pauseChoice, options.name, signal, () => this.#wake());
    const route = new FileRoute(connection, user, signal, gate);
    const changed = (id: string) => this.#tell(id);
    this.#options = options;
    this.store = store;
    this.cache = cache;
    this.#route = route;
    this.#hasher = new Hasher(options.sha256);
    this.reads = new FileReads({ store, cache, route, hasher: this.#hasher, signal, token, changed });
    this.#uploader = new Uploader({ store, cache, route, signal, isLeader, status: options.status.part() });
    this.prefetcher = new Prefetcher({
      store,
      cache,
      route,
      signal,
      isLeader,
      changed,
      fetch: (id) => this.reads.fetch(id),
    });
    this.#tellTabs = joinTabs(filesChannelOf(options.name), (key) => void store.refresh(key).catch(ignore), signal);
    const check = async (round: AbortSignal) => void (isLeader() && (await checkAttached(store, cache, route, round)));
    inRounds(connection, check, signal);
    storage.onEnd((end) => end === 'lost' && void store.load().catch(ignore));
  }

  get status(): FilesStatus {
    const { running } = this.reads;
    const waiting = [...this.prefetcher.due].filter((id) => !running.has(id));
    return {
      uploads: this.#uploader.due.map(({ id, size, own }) => ({ id, size, loaded: own.upload?.sent ?? 0 })),
      downloads: [...running.values(), ...waiting.map((id) => this.prefetcher.transferOf(id))],
      error: this.prefetcher.error,
    };
  }

  get isPaused(): boolean {
    return this.#route.gate.isPaused;
  }

  /** Whether no file waits for the network. */
  get isIdle(): boolean {
    return this.prefetcher.due.size === 0 && this.#uploader.due.length === 0 && !this.#uploader.nextDiscarded;
  }

  /** Calls the listener with the id of each file that changes. @returns a function that ends it */
  subscribe(listener: (id: string) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Ends the pauses after failed transfers. */
  hurry(): void {
    for (const loop of [this.#uploader, this.prefetcher]) loop.backoff.hurry();
  }

  /** Call it when the tab takes the lead, and when the server answers again. */
  async resume(): Promise<void> {
    // A process that shares the storage tells nothing.
    await this.store.load().catch(ignore);
    this.#wake();
    this.sweep(this.cache.ids);
  }

  /** @param record undefined if no confirmed row names the file any more */
  rowsChanged(id: string, record: RecordFields | undefined): void {
    if (record) this.cache.inRows.set(id, record);
    else {
      this.cache.inRows.delete(id);
      this.prefetcher.forget(id);
    }
    this.sweep([id]);
    this.#tell(id);
  }

  /** Soon deletes those of these files that may not stay, and what exceeds the cache. */
  sweep(ids: readonly string[]): void {
    const { signal, isLeader } = this.#options;
    if (!isLeader() || ids.length === 0) return;
    const isDue = this.#unswept.size > 0;
    for (const id of ids) this.#unswept.add(id);
    if (isDue) return;
    const sweep = async () => {
      const due = [...this.#unswept];
      this.#unswept.clear();
      for (const id of due) if (!signal.aborted) await this.cache.sweep(id);
      if (!signal.aborted) await this.cache.makeRoom(0);
    };
    // The next `resume` tries again.
    this.#sweeps.run(sweep).catch(ignore);
  }

  /** Resolves once the storage has all that was asked so far. */
  async settled(): Promise<void> {
    await Promise.all([this.#sweeps, ...this.cache.busy.values()].map((lock) => lock.settled()));
  }

  /** Call it once the signal has ended. Resolves when nothing uses the storage any more. */
  async closed(): Promise<void> {
    await this.#uploader.ended;
    await this.settled();
  }

  /** @param hold is given for a file in a mutation's variables, and gets its id first @throws {RequestError} */
  async add(
    content: Blob | Uint8Array,
    options: AddOptions,
    hold?: (id: string) => void,
  ): Promise<{ readonly id: string }> {
    const { id, fields } = await describe(content, options, this.#hasher);
    hold?.(id);
    const { store } = this;
    const blank = { id, type: fields.contentType, size: fields.size, chunks: 0 };
    const write = async () => {
      // An earlier upload of the same file may have been refused or erased, or its document removed.
      const own = (former: FileEntry | undefined) => ({
        ...former?.own,
        fields,
        errors: undefined,
        uploaded: undefined,
        lastErasure: undefined,
        discardedFor: undefined,
        isAttached: false,
        isBorrowed: false,
        // The app may have added the same file itself, and then counts on it.
        isVariable: hold !== undefined && (former?.own?.isVariable ?? !isAdded(former)),
      });
      const begun = await store.change(id, (entry) => ({ ...blank, ...entry, usedAt: Date.now(), own: own(entry) }));
      let place = 0;
      if (!isWhole(begun)) for await (const chunk of chunksOf(content)) await store.append(id, place++, chunk);
      if (!isWhole(store.entries.get(id))) throw new Error('another tab has deleted the file');
    };
    try {
      await this.cache.makeRoom(fields.size);
      await this.reads.inTurn(id, write);
      return { id };
    } catch (error) {
      await this.cache.drop(id, (entry) => !isWhole(entry)).catch(ignore);
      if (error instanceof RequestError && !(error instanceof StorageError)) throw error;
      throw new StorageError(storageErrorOf(error).cause, 'The file is not saved: add it again afterwards');
    }
  }

  /** Has the server get a file again. @returns false if the device lacks it @throws {StorageError} */
  async uploadAgain(id: string, fields: RecordFields): Promise<boolean> {
    if (utf8Length(fields.metadata) > deviceFileLimits.metadataBytes) return false;
    // A file that came from the server may be older than any erasure of it, so its last known erasure is 0.
    const ownOf = (entry: FileEntry) => ({
      fields,
      isBorrowed: !isAdded(entry),
      lastErasure: entry.own ? entry.own.lastErasure : 0,
    });
    const due = (entry: FileEntry | undefined) => (isWhole(entry) ? { ...entry, own: ownOf(entry) } : entry);
    return isWhole(await this.store.change(id, due));
  }

  async state(id: string): Promise<FileState> {
    if (!isAttachmentId(id)) return 'NONE';
    const entry = await this.store.refresh(id).catch(() => this.store.entries.get(id));
    if (isOnlyHere(entry) && !this.cache.inRows.has(id)) return 'LOCAL';
    if (isWhole(entry) && this.cache.mayKeep(id)) return 'SYNCED';
    if (this.cache.inRows.has(id) || this.#downloadOf(id)) return 'REMOTE';
    const answer = await this.#route.send({ method: 'HEAD', path: id }).catch(ignore);
    return answer?.status === 200 && answer.headers.has('content-disposition') ? 'REMOTE' : 'NONE';
  }

  async info(id: string): Promise<FileInfo> {
    const [state, entry] = [await this.state(id), this.store.entries.get(id)];
    const errors = entry?.own?.errors;
    const upload = isOnlyHere(entry) && !errors ? { size: entry.size, loaded: entry.own.upload?.sent ?? 0 } : undefined;
    const moving =
      upload ?? this.#downloadOf(id) ?? (this.prefetcher.due.has(id) ? this.prefetcher.transferOf(id) : undefined);
    return { state, progress: moving && moving.loaded / (moving.size || 1), error: errors && new RequestError(errors) };
  }

  /** @throws {RequestError} */
  async evict(id: string, force: boolean): Promise<void> {
    const mayGo = (entry: FileEntry | undefined) => force || !isOnlyHere(entry);
    if (this.cache.named.has(id))
      throw badInput(`files.evict: an unsent or refused mutation names ${id}: wait until it is sent, or dismiss it`);
    if (!mayGo(await this.store.refresh(id)))
      throw badInput(`files.evict: the server lacks ${id}: wait for its upload, or discard it with { force: true }`);
    await this.cache.drop(id, mayGo);
  }

  #wake(): void {
    this.hurry();
    this.#uploader.wake();
    this.prefetcher.retry();
  }

  #downloadOf(id: string): FileTransfer | undefined {
    for (const transfer of this.reads.running.values()) if (transfer.id === id) return transfer;
    return undefined;
  }

  #entryChanged(key: string, entry: FileEntry, isStoredHere: boolean): void {
    const { id } = entry;
    if (isStoredHere) this.#tellTabs(key);
    this.cache.changed(key, entry);
    this.#uploader.changed(id);
    this.prefetcher.changed(id);
    // A row may have left during a download, or have come before the end of an upload.
    if (!isOnlyHere(entry) && this.store.entries.has(key)) this.sweep([id]);
    this.#tell(id);
  }

  #tell(id: string): void {
    for (const listener of [...this.#listeners]) listener(id);
  }
}
