/** The LMDB environment of a data folder: its tables, and atomic writes that are flushed to disk. */
import { renameSync, statSync } from 'node:fs';
import { copyFile, open as openFile } from 'node:fs/promises';
import { join } from 'node:path';
import { open } from 'lmdb';
import { StoreUnavailableError } from '../../common/errors.ts';
import { makePrivate } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { checkLmdbFile } from '../../common/lmdb/check-file.ts';
import { LmdbGate, privateStore } from '../../common/lmdb/gate.ts';
import { inCommitSlot } from './commit-slots.ts';
import { flushNames } from './flush-names.ts';
import { type Root, Table } from './table.ts';

/** A table whose ranges copy nothing: keys come as it reads them, and a value is valid until the next read. */
export type TableInPlace = Table<Uint8Array, Buffer | string>;
/** Puts a value; an undefined value removes the key. */
export type Write = readonly [table: Table, key: Buffer, value: Buffer | undefined];

const binary = { encoding: 'binary', keyEncoding: 'binary' } as const;

const same = (bytes: Uint8Array) => bytes;

/** The store's file name in the data folder. */
export const storeFile = 'replica.mdb';

export class Store {
  readonly folder: string;
  #root: Root;
  readonly #gate: LmdbGate | undefined;
  readonly #openedInode: bigint | undefined;
  readonly #tables = new Map<string, Table>();
  readonly #inPlace = new Map<string, TableInPlace>();
  #committed: ((writes: readonly Write[]) => void) | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #copying: Promise<unknown> = Promise.resolve();
  #isClosing = false;

  /**
   * A store `isShared` if other processes, such as a backup, may open it while this process writes.
   * @throws {Error} the file cannot be opened, or is not an LMDB file
   */
  constructor(folder: string, { readOnly = false, isShared = false } = {}) {
    this.folder = folder;
    this.#openedInode = inodeIn(folder);
    this.#gate = isShared ? new LmdbGate(folder) : LmdbGate.existingIn(folder);
    try {
      this.#root = this.#gated(() => openRoot(folder, readOnly));
    } catch (error) {
      void this.#gate?.close();
      throw error;
    }
  }

  /** Whether the holder of the folder has replaced the file since this store began to open it. */
  get isReplaced(): boolean {
    return this.#openedInode !== undefined && this.#openedInode !== inodeIn(this.folder);
  }

  /** The tables that were opened. */
  get tableNames(): readonly string[] {
    return [...this.#tables.keys()];
  }

  table(name: string): Table {
    const table =
      this.#tables.get(name) ??
      new Table(name, this.#root, (root) => this.#gated(() => root.openDB<Buffer, Buffer>(name, binary)));
    this.#tables.set(name, table);
    return table;
  }

  /** @param readKey gets the bytes of a key, between two indexes; its name tells it from other readers */
  tableInPlace(name: string, readKey: (bytes: Buffer, start: number, end: number) => Buffer | string): TableInPlace {
    const writeKey = (key: Buffer, target: Uint8Array, start: number) => {
      target.set(key, start);
      return start + key.length;
    };
    const encoder = { encode: same, decode: same };
    // Undefined, because the root's encodings would count otherwise.
    const options = { encoding: undefined, keyEncoding: undefined, encoder, keyEncoder: { writeKey, readKey } };
    const key = `${name} ${readKey.name}`;
    const table =
      this.#inPlace.get(key) ??
      new Table(name, this.#root, (root) => this.#gated(() => root.openDB<Uint8Array, Buffer | string>(name, options)));
    this.#inPlace.set(key, table);
    return table;
  }

  /** Tells one watcher of each `commit`, before it resolves. */
  watch(committed: (writes: readonly Write[]) => void): Disposable {
    this.#committed = committed;
    return {
      [Symbol.dispose]: () => {
        this.#committed = undefined;
      },
    };
  }

  /**
   * Replaces this store's file by the other's. Call it while no commit runs. Closing the other store then closes the
   * former file, once no copy reads that.
   */
  async takeFileOf(other: Store): Promise<void> {
    if (process.platform === 'win32') await this.#takeCopyOf(other);
    else {
      // A reader opens the file before its lock, so no reader gets the new file with the former lock.
      for (const name of [`${storeFile}-lock`, storeFile])
        renameSync(join(other.folder, name), join(this.folder, name));
      other.#copying = this.#copying;
      other.#root = this.#moveTo(other.#root);
    }
    await flushNames(this.folder);
  }

  /** Windows renames no open file. Reads go to the other store while a copy of its file takes the place. */
  async #takeCopyOf(other: Store): Promise<void> {
    const copy = join(other.folder, 'copy');
    await copyFile(join(other.folder, storeFile), copy);
    const file = await openFile(copy, 'r+');
    await file.sync().finally(() => file.close());
    const former = this.#moveTo(other.#root);
    try {
      await this.#copying;
      await former.close();
      await renameWithRetries(copy, join(this.folder, storeFile));
    } finally {
      other.#copying = this.#copying;
      this.#moveTo(openRoot(this.folder, false));
    }
  }

  /** @returns the former root */
  #moveTo(root: Root): Root {
    const former = this.#root;
    this.#root = root;
    for (const table of [...this.#tables.values(), ...this.#inPlace.values()]) table.moveTo(root);
    return former;
  }

  /** Runs a transaction that excludes all other processes. It blocks, so use it only for opening and closing. */
  exclusively<T>(work: () => T): T {
    this.#root.resetReadTxn();
    return this.#gated(() => this.#root.transactionSync(work));
  }

  #gated<T>(work: () => T): T {
    return this.#gate ? this.#gate.hold(work) : work();
  }

  /** Runs work one after another, so that data that it has read does not change before it writes. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    // LMDB throws an uncaught error for a write that begins while it closes.
    if (this.#isClosing) return Promise.reject(new StoreUnavailableError('this replica is stopping'));
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }

  /**
   * Writes all in one transaction; resolves once it is flushed to disk. Call it in turn.
   * @throws {StoreUnavailableError} nothing was written
   */
  async commit(writes: readonly Write[]): Promise<void> {
    if (writes.length === 0) return;
    try {
      await inCommitSlot(() => this.#gated(() => this.#write(writes)));
      this.#committed?.(writes);
    } catch (error) {
      // LMDB passes the cause as a further promise, which no one else handles.
      if (error instanceof Error && 'commitError' in error && error.commitError instanceof Promise) {
        error.commitError.catch(() => undefined);
      }
      throw new StoreUnavailableError('the disk of DATA_DIR is full or failing', { cause: error });
    }
  }

  async #write(writes: readonly Write[]): Promise<void> {
    const pending = new Set<Promise<unknown>>();
    pending.add(
      this.#root.batch(() => {
        for (const [{ database }, key, value] of writes) {
          pending.add(value === undefined ? database.remove(key) : database.put(key, value));
        }
      }),
    );
    await Promise.all(pending);
  }

  /** The copy is as of one commit, and takes no more room than its content. @param folder exists, and has no store */
  copyTo(folder: string): Promise<void> {
    if (this.#isClosing) return Promise.reject(new StoreUnavailableError('this replica is stopping', {}, 'read'));
    const path = join(folder, storeFile);
    // LMDB takes no mode for a copy. Each caller's folder is private meanwhile.
    const copied = this.#root.backup(path, true).then(() => makePrivate(path));
    this.#copying = Promise.allSettled([this.#copying, copied]).then(() => undefined);
    return copied;
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#last;
    // Another thread reads the memory that closing takes away.
    await this.#copying;
    await this.#root.close();
    await this.#gate?.close();
  }
}

const inodeIn = (folder: string) => statSync(join(folder, storeFile), { bigint: true, throwIfNoEntry: false })?.ino;

function openRoot(folder: string, readOnly: boolean): Root {
  const path = join(folder, storeFile);
  checkLmdbFile(path);
  return open<Buffer, Buffer>({
    path,
    readOnly,
    maxDbs: 32,
    // A commit resolves only once it is on disk, as the log and the journal promise.
    overlappingSync: false,
    // Otherwise a failed commit rejects a promise of its batch that no one handles.
    eventTurnBatching: false,
    ...binary,
    ...privateStore,
  });
}
