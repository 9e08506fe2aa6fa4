/** The files in a user's storage, which all tabs share. */
import type { DeviceStorage } from '../storage/storage.ts';
import { chunkKey, entryChange, entryIn, entryPrefix, type FileEntry, type OwnFile, placesOf } from './file-entries.ts';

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
      const entries = entryChange(key, before, after);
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
