/** Stores the rows that a restore has taken from a device. Call its methods only in tasks of the `DeviceStore`. */
import { each, type Steps } from '../../../replica/environment/turns.ts';
import { newKey } from '../../connection/random.ts';
import { WritableStore } from '../../connection/store.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import { inSlices } from '../../sync/slices.ts';
import type { Page } from './lost-pages.ts';

const prefix = 'lost ';

export class LostStore {
  /** By their keys in the storage. */
  readonly pages = new WritableStore<ReadonlyMap<string, Page>>(new Map());
  readonly #storage: DeviceStorage;
  readonly #unsaved = new Set<string>();

  constructor(storage: DeviceStorage) {
    this.#storage = storage;
  }

  /** Keeps new pages, which the next commit stores. */
  add(added: readonly Page[]): void {
    const pages = new Map(this.pages.get());
    for (const page of added) {
      const key = prefix + newKey();
      pages.set(key, page);
      this.#unsaved.add(key);
    }
    this.pages.set(pages);
  }

  /** Call `settle` once the storage has these entries. */
  *unsaved(): Steps<Entries> {
    const entries = new Map<string, unknown>();
    yield* each(this.#unsaved, (key) => void entries.set(key, JSON.stringify(this.pages.get().get(key))));
    return entries;
  }

  /**
   * Call it when a commit has ended. Either that has stored the new pages, or another tab's commit came first. The
   * storage then still has the rows that the pages were made from, or that tab's pages.
   */
  settle(): void {
    this.#unsaved.clear();
  }

  /** Makes the next commit store all pages, for a storage that has lost its data. */
  markUnsaved(): void {
    for (const key of this.pages.get().keys()) this.#unsaved.add(key);
  }

  /** @throws {StorageError} */
  async load(): Promise<void> {
    const known = this.pages.get();
    const stored = await this.#storage.read(prefix);
    // The keys are random, so the storage's order would shuffle the pages that are on screen.
    const pages = new Map([...known].filter(([key]) => this.#unsaved.has(key) || stored.has(key)));
    const take = ([key, text]: readonly [string, unknown]) => {
      const page = known.get(key);
      pages.set(key, page && JSON.stringify(page) === text ? page : JSON.parse(String(text)));
    };
    await inSlices(each(stored, take));
    if (pages.size + known.size > 0) this.pages.set(pages);
  }

  /** Replaces or deletes pages, but brings none back that another tab has dismissed. @throws {StorageError} */
  async change(changes: ReadonlyMap<string, Page | undefined>): Promise<void> {
    const textsByKey = new Map<string, string | undefined>();
    const stored = [...changes.keys()].filter((key) => !this.#unsaved.has(key));
    await inSlices(each(stored, (key) => void textsByKey.set(key, JSON.stringify(changes.get(key)))));
    if (stored.length > 0)
      await this.#storage.update(stored, (found) => new Map([...textsByKey].filter(([key]) => found.has(key))));
    const pages = new Map(this.pages.get());
    for (const [key, page] of changes) {
      if (page === undefined) pages.delete(key);
      else pages.set(key, page);
    }
    this.pages.set(pages);
  }
}
