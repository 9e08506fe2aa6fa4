/** A table of a store. It stays usable when the store moves to a new file, whereas an open range of it ends then. */
import type { Database, RangeOptions, RootDatabase } from 'lmdb';

export type Root = RootDatabase<Buffer, Buffer>;

export class Table<Value = Buffer, Key extends Buffer | string = Buffer> {
  readonly name: string;
  readonly #open: (root: Root) => Database<Value, Key>;
  /** Write to it only through the store, or within `Store.exclusively`. */
  database: Database<Value, Key>;

  constructor(name: string, root: Root, open: (root: Root) => Database<Value, Key>) {
    this.name = name;
    this.#open = open;
    this.database = open(root);
  }

  moveTo(root: Root): void {
    this.database = this.#open(root);
  }

  get(key: Key): Value | undefined {
    return this.database.get(key);
  }

  /** The bytes are valid until the next read. */
  getBinaryFast(key: Key): Buffer | undefined {
    return this.database.getBinaryFast(key);
  }

  doesExist(key: Key): boolean {
    return this.database.doesExist(key);
  }

  getRange(range?: RangeOptions): Iterable<{ readonly key: Key; readonly value: Value }> {
    return this.database.getRange(range);
  }

  getKeys(range?: RangeOptions): Iterable<Key> {
    return this.database.getKeys(range);
  }

  getCount(range?: RangeOptions): number {
    return this.database.getKeysCount(range);
  }
}
