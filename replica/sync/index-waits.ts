/** The unfinished indexes that readers wait for. All readers of an index share one promise and one time limit. */
import { indexLimits } from '../../common/limits/indexes.ts';
import type { Timers } from '../environment/timers.ts';
import { textOfName } from '../query/indexes/index-shape.ts';
import type { IndexedPath } from '../query/indexes/sorted-index.ts';

class Wait {
  readonly index: IndexedPath;
  /** Undefined once the wait has ended. */
  promise: Promise<void> | undefined;
  #resolve = () => {};
  readonly #timer: Disposable;

  constructor(index: IndexedPath, timers: Timers) {
    this.index = index;
    this.promise = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.#timer = timers.after(indexLimits.waitMilliseconds, () => this.end());
  }

  end(): void {
    this.promise = undefined;
    this.#timer[Symbol.dispose]();
    this.#resolve();
  }
}

export class IndexWaits {
  readonly #timers: Timers;
  /** At most one for each unfinished index. One that was given up stays, so that nobody waits for that build again. */
  readonly #byName = new Map<string, Wait>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** @param begun called for the first reader of the index @returns undefined if the wait was given up */
  join(index: IndexedPath, begun: () => void): Promise<void> | undefined {
    const name = `${index.collection} ${textOfName(index.path)}`;
    const known = this.#byName.get(name);
    if (known !== undefined) return known.promise;
    const wait = new Wait(index, this.#timers);
    this.#byName.set(name, wait);
    begun();
    return wait.promise;
  }

  /** Ends and forgets the waits for all indexes that are no longer being built. */
  keepOnly(isBeingBuilt: (index: IndexedPath) => boolean): void {
    for (const [name, wait] of this.#byName) {
      if (isBeingBuilt(wait.index)) continue;
      this.#byName.delete(name);
      wait.end();
    }
  }

  /** Lets all readers go on without their indexes. */
  giveUp(): void {
    for (const wait of this.#byName.values()) wait.end();
  }
}
