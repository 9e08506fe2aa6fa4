/**
 * Notices that a file was erased while a document still references it. That document does not change, so no live query
 * would report it.
 */
import { memoized } from '../../common/memoized.ts';
import type { Touched, Watch } from '../../replica/query/live/watches.ts';
import type { Replica } from '../../replica/replica.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';

type Watches = Replica['watches'];

/** Gets the collections of such documents. */
export type LostFileListener = (collections: ReadonlySet<string>) => void;

/** All listeners share one watch, so an upload costs the same for any number of devices. */
class LostFiles {
  readonly #watches: Watches;
  readonly #watch: Watch;
  readonly #listeners = new Set<LostFileListener>();

  constructor(watches: Watches) {
    const judge = (touched: Touched | undefined) => this.#judge(touched);
    const watcher = { judge, notify() {}, size: { queries: 0, readers: 0 } };
    this.#watches = watches;
    this.#watch = { collection: attachmentsCollection, filter: undefined, watcher };
  }

  watch(listener: LostFileListener): Disposable {
    if (this.#listeners.size === 0) this.#watches.add(this.#watch);
    this.#listeners.add(listener);
    return {
      [Symbol.dispose]: () => {
        if (this.#listeners.delete(listener) && this.#listeners.size === 0) this.#watches.delete(this.#watch);
      },
    };
  }

  /** Without a list of changes, all copies read their rows anew anyway. */
  #judge(touched: Touched | undefined): void {
    const collections = new Set<string>();
    for (const { id, after } of touched?.changes.get(this.#watch) ?? []) {
      if (after !== undefined) continue;
      for (const { collection } of this.#watches.reader.documentsWith(id) ?? []) collections.add(collection);
    }
    if (collections.size > 0) for (const listener of this.#listeners) listener(collections);
  }
}

const lostFilesOf = memoized((watches: Watches) => new LostFiles(watches));

export const watchLostFiles = (watches: Watches, listener: LostFileListener): Disposable =>
  lostFilesOf(watches).watch(listener);
