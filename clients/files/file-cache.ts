/**
 * Decides which files a device keeps. The cache is bounded, but never drops a file that the server may lack, or that a
 * queued mutation references. Any other file stays only while a confirmed row references it, so it is deleted when the
 * user loses the right to read it.
 */

import { deviceFileLimits } from '../../common/limits/devices.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import type { Lock } from '../connection/lock.ts';
import type { FileEntry } from './file-entries.ts';
import { isAdded, isOnlyHere } from './file-states.ts';
import type { FileStore } from './file-store.ts';

/** A form may still be open, and its mutation needs the file's record. */
const isDraft = (entry: FileEntry): boolean =>
  isAdded(entry) && !entry.own?.isAttached && Math.abs(Date.now() - entry.usedAt) < deviceFileLimits.draftMilliseconds;

export class FileCache {
  /** By id, the attachments of the confirmed rows. */
  readonly inRows = new Map<string, RecordFields>();
  /** By id, how many mutations in the outbox name a file, refused ones too. */
  readonly named = new Map<string, number>();
  /** The keys of the files that this tab is reading or writing. */
  readonly busy = new Map<string, Lock>();
  readonly mostBytes: number;
  readonly #store: FileStore;
  /** By id, the keys of a file and of its thumbnails. */
  readonly #keysById = new Map<string, Set<string>>();

  constructor(store: FileStore, mostBytes: number) {
    this.#store = store;
    this.mostBytes = mostBytes;
  }

  get ids(): readonly string[] {
    return [...this.#keysById.keys()];
  }

  changed(key: string, { id }: FileEntry): void {
    const keys = this.#keysById.get(id) ?? new Set();
    if (this.#store.entries.has(key)) keys.add(key);
    else keys.delete(key);
    if (keys.size > 0) this.#keysById.set(id, keys);
    else this.#keysById.delete(id);
  }

  mayKeep(id: string): boolean {
    return this.inRows.has(id) || this.named.has(id) || isAdded(this.#store.entries.get(id));
  }

  /** Lets a file follow the rows. @throws {StorageError} */
  async sweep(id: string): Promise<void> {
    const isConfirmed = (entry: FileEntry | undefined): entry is FileEntry =>
      entry?.own?.uploaded !== undefined && this.inRows.has(id);
    if (isConfirmed(this.#store.entries.get(id)))
      await this.#store.change(id, (entry) => (isConfirmed(entry) ? { ...entry, own: undefined } : entry));
    // Another tab may have added the file just now.
    if (!this.mayKeep(id)) await this.drop(id, (entry) => !isAdded(entry) && !this.mayKeep(id));
  }

  /** Deletes a file from a mutation's variables, unless a mutation or a row still needs it. @throws {StorageError} */
  async free(id: string): Promise<void> {
    const isNeeded = ({ own }: FileEntry) => !own?.isVariable || own.isAttached || own.discardedFor !== undefined;
    const mayGo = (entry: FileEntry) => !isNeeded(entry) && !this.named.has(id) && !this.inRows.has(id);
    if (this.#store.entries.get(id)?.own?.isVariable) await this.#delete(id, mayGo);
  }

  /** Deletes a file and its thumbnails. @throws {StorageError} */
  async drop(id: string, mayGo: (entry: FileEntry) => boolean): Promise<void> {
    for (const key of [...(this.#keysById.get(id) ?? [])]) await this.#delete(key, mayGo);
  }

  /**
   * Deletes the files that were used longest ago, until so many further bytes fit.
   * @returns false if they cannot. Nothing is then deleted for them. @throws {StorageError}
   */
  async makeRoom(bytes: number, isSpared: (key: string) => boolean = () => false): Promise<boolean> {
    const store = this.#store;
    const fits = () => store.bytes + bytes <= this.mostBytes;
    if (fits()) return true;
    const mayGo = (key: string, entry: FileEntry) =>
      !isOnlyHere(entry) && !isDraft(entry) && !this.named.has(key) && !this.busy.has(key) && !isSpared(key);
    const droppable = [...store.entries].filter(([key, entry]) => mayGo(key, entry));
    const kept = store.bytes - droppable.reduce((sum, [, { size }]) => sum + size, 0);
    if (bytes > 0 && kept + bytes > this.mostBytes) return false;
    for (const [key] of droppable.sort(([, one], [, other]) => one.usedAt - other.usedAt))
      if (!fits()) await this.#delete(key, (entry) => mayGo(key, entry));
    return fits();
  }

  async #delete(key: string, mayGo: (entry: FileEntry) => boolean): Promise<void> {
    await this.#store.change(key, (entry) => (entry && mayGo(entry) ? undefined : entry));
  }
}
