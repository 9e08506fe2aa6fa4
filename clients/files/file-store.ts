/** The files in a user's storage, which all tabs share: an entry for each, and its bytes in chunks. */

import { deviceFileLimits } from '../../common/limits/devices.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import type { GraphQLAnswerError } from '../connection/request-error.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';

const { chunkBytes, uploadKeptMilliseconds } = deviceFileLimits;

/** What only a file has that was added on this device, until a confirmed row names it. */
export interface OwnFile {
  readonly fields: RecordFields;
  /** The name of its unfinished upload at the server, and the bytes that the server had last. */
  readonly upload?: { readonly name: string; readonly sent: number } | undefined;
  readonly uploaded?: { readonly at: number; readonly token: string | undefined } | undefined;
  /** The server has accepted a mutation that names the file, so the upload does not expire. */
  readonly isAttached?: boolean | undefined;
  /** X46. What the server said before the first upload. An erasure after that one is about this copy. */
  readonly lastErasure?: number | undefined;
  /** X48. The file's last write was refused. The file goes if the server has erased one of these documents. */
  readonly discardedFor?: readonly DocumentName[] | undefined;
  /** X42. When the device last asked about the file. */
  readonly checkedAt?: number | undefined;
  /** The file came from the server, which now lacks it or the user's right to it. Only its mutations keep it. */
  readonly isBorrowed?: boolean | undefined;
  /** Why the server refuses the upload. */
  readonly errors?: readonly GraphQLAnswerError[] | undefined;
}

export interface FileEntry {
  /** Of the attachment. The key of a thumbnail also has its width. */
  readonly id: string;
  readonly type: string;
  readonly size: number;
  /** How many chunks are stored, from the first on. */
  readonly chunks: number;
  /** V61. The length of the next chunk's beginning, which a download has stored under that chunk's key. */
  readonly restBytes?: number | undefined;
  readonly usedAt: number;
  readonly own?: OwnFile | undefined;
}

const chunkCount = (size: number): number => Math.ceil(size / chunkBytes);

export const isWhole = (entry: FileEntry | undefined): entry is FileEntry =>
  entry !== undefined && entry.chunks >= chunkCount(entry.size);

export const storedBytes = (entry: FileEntry | undefined): number =>
  entry === undefined ? 0 : Math.min(entry.size, entry.chunks * chunkBytes + (entry.restBytes ?? 0));

/** How many keys of chunks the entry uses. */
const placesOf = (entry: FileEntry | undefined): number => chunkCount(storedBytes(entry));

/** V21. Whether the device may have the only copy. The server drops an upload that no document takes in time. */
export function isOnlyHere(entry: FileEntry | undefined): entry is FileEntry & { readonly own: OwnFile } {
  if (!isWhole(entry) || entry.own === undefined || entry.own.isAttached) return false;
  const { uploaded } = entry.own;
  return uploaded === undefined || Math.abs(Date.now() - uploaded.at) > uploadKeptMilliseconds;
}

/** Whether the user has added the file, so that it needs no row to stay. */
export const isAdded = (entry: FileEntry | undefined): boolean => entry?.own !== undefined && !entry.own.isBorrowed;

const entryPrefix = 'file entry ';
const chunkKey = (key: string, place: number) => `file chunk ${key} ${place} `;

/** Only this file writes these entries. */
const entryIn = (found: Entries, key: string) => found.get(entryPrefix + key) as FileEntry | undefined;

export class FileStore {
  /** Of all files, also those that are not whole yet. */
  bytes = 0;
  readonly #storage: DeviceStorage;
  readonly #changed: (key: string, entry: FileEntry, isStoredHere: boolean) => void;
  readonly #entries = new Map<string, FileEntry>();

  /** @param changed gets the new entry, or the former one of a deleted file */
  constructor(storage: DeviceStorage, changed: (key: string, entry: FileEntry, isStoredHere: boolean) => void) {
    this.#storage = storage;
    this.#changed = changed;
  }

  /** By key, as this tab knows them. */
  get entries(): ReadonlyMap<string, FileEntry> {
    return this.#entries;
  }

  /** @throws {StorageError} */
  async load(): Promise<void> {
    const found = await this.#storage.read(entryPrefix);
    const stored = Array.from(found.keys(), (name) => name.slice(entryPrefix.length));
    for (const key of new Set([...this.#entries.keys(), ...stored])) this.#take(key, entryIn(found, key), false);
  }

  /** Reads what another tab may have changed. @throws {StorageError} */
  refresh(key: string): Promise<FileEntry | undefined> {
    return this.change(key, (entry) => entry);
  }

  /**
   * Changes an entry as it is stored now. An entry that goes takes its chunks along.
   * @param chunk becomes the last one of a changed entry
   * @returns the entry afterwards @throws {StorageError}
   */
  async change(
    key: string,
    change: (entry: FileEntry | undefined) => FileEntry | undefined,
    chunk?: Uint8Array,
  ): Promise<FileEntry | undefined> {
    let [before, after]: (FileEntry | undefined)[] = [];
    await this.#storage.update([entryPrefix + key], (found) => {
      before = entryIn(found, key);
      after = change(before);
      if (after === before) return new Map();
      const entries = new Map<string, unknown>([[entryPrefix + key, after]]);
      for (let place = placesOf(after); place < placesOf(before); place += 1)
        entries.set(chunkKey(key, place), undefined);
      return chunk && after ? entries.set(chunkKey(key, placesOf(after) - 1), chunk) : entries;
    });
    this.#take(key, after, after !== before);
    return after;
  }

  /** @throws {StorageError} */
  async changeOwn(id: string, change: Partial<OwnFile>): Promise<void> {
    await this.change(id, (entry) => (entry?.own ? { ...entry, own: { ...entry.own, ...change } } : entry));
  }

  /** @returns false if another tab has deleted the file meanwhile @throws {StorageError} */
  async append(key: string, place: number, chunk: Uint8Array): Promise<boolean> {
    const grown = (entry: FileEntry | undefined) =>
      entry?.chunks === place ? { ...entry, chunks: place + 1, restBytes: 0 } : entry;
    return ((await this.change(key, grown, chunk))?.chunks ?? 0) > place;
  }

  /** Stores the beginning of a chunk, unless another tab is further. @throws {StorageError} */
  async keepRest(key: string, place: number, rest: Uint8Array): Promise<void> {
    const grown = (entry: FileEntry | undefined) =>
      entry?.chunks === place && rest.length > (entry.restBytes ?? 0) ? { ...entry, restBytes: rest.length } : entry;
    if (rest.length > 0) await this.change(key, grown, rest);
  }

  /** @returns undefined if the storage has lost the chunk. The file is then deleted. @throws {StorageError} */
  async chunk(key: string, place: number): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const name = chunkKey(key, place);
    // Only `change` writes these entries.
    const chunk = (await this.#storage.read(name)).get(name) as Uint8Array<ArrayBuffer> | undefined;
    if (chunk !== undefined) return chunk;
    // Another tab may have deleted the file, and stored it again since the read.
    let isThere = false;
    await this.#storage.update([name], (found) => {
      isThere = found.has(name);
      return new Map();
    });
    if (isThere) return await this.chunk(key, place);
    await this.change(key, (entry) => (placesOf(entry) > place ? undefined : entry));
    return undefined;
  }

  #take(key: string, entry: FileEntry | undefined, isStoredHere: boolean): void {
    const former = this.#entries.get(key);
    this.bytes += (entry?.size ?? 0) - (former?.size ?? 0);
    if (entry === undefined) this.#entries.delete(key);
    else this.#entries.set(key, entry);
    const last = entry ?? former;
    if (last && (isStoredHere || JSON.stringify(entry) !== JSON.stringify(former)))
      this.#changed(key, last, isStoredHere);
  }
}

/** To list the chunks would read them all into memory. @throws {StorageError} */
export async function deleteFiles(storage: DeviceStorage): Promise<void> {
  const store = new FileStore(storage, () => {});
  await store.load();
  for (const key of [...store.entries.keys()]) await store.change(key, () => undefined);
}
