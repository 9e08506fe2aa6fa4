/**
 * Protects the unsent writes of a connection from their browser. It asks the browser not to evict the stored ones, and
 * to ask its user before it leaves a page that has the only copy of one.
 */
import { ignore } from '../../common/ignore.ts';
import { LeaveGuard } from '../storage/leave-guard.ts';
import { isJudged, type OutboxWrite } from './outbox-write.ts';
import type { WriteChanges, WriteStore } from './write-store.ts';

export class WriteGuard {
  readonly #unstored = new Map<string, OutboxWrite>();
  readonly #leaving = new LeaveGuard();
  #hasAskedToPersist = false;

  /** By key, the unsent writes that end with the page. They include those of users who have signed out. */
  get unstored(): ReadonlyMap<string, OutboxWrite> {
    return this.#unstored;
  }

  /** @param isInMemory whether the store's storage ends with the page @returns a function that stops following */
  follow(store: WriteStore, isInMemory: boolean): () => void {
    const review = (changes: WriteChanges) => this.#review(changes, store, isInMemory);
    const stops = [store.subscribe(review), store.error.subscribe(() => review(store.writes))];
    return () => {
      for (const stop of stops) stop();
    };
  }

  /** For writes that the app has deleted, or has been handed. */
  forget(writes: readonly OutboxWrite[]): void {
    for (const { key } of writes) this.#unstored.delete(key);
    this.#leaving.set(this.#unstored.size > 0);
  }

  #review(changes: WriteChanges, store: WriteStore, isInMemory: boolean): void {
    const unsaved = new Set(store.error.get() && store.unsaved);
    for (const [key, write] of changes) {
      this.#unstored.delete(key);
      if (write === undefined || isJudged(write)) continue;
      // A write without a request is a placeholder for edits that its source has stored itself.
      if (write.request && (isInMemory || unsaved.has(write))) this.#unstored.set(key, write);
      else this.#askToPersist();
    }
    this.#leaving.set(this.#unstored.size > 0);
  }

  /** Firefox shows a prompt, so a visitor who only reads is not asked. Workers and pages over plain http cannot ask. */
  #askToPersist(): void {
    if (this.#hasAskedToPersist) return;
    this.#hasAskedToPersist = true;
    globalThis.navigator?.storage?.persist?.().catch(ignore);
  }
}
