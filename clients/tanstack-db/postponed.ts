/**
 * W17. The writes that wait for a replica which can take them, and the later writes to their documents. They keep their
 * order, and only the first is tried again, so their number does not burden the server.
 */
import type { PostponedError } from '../connection/pushes.ts';

interface Place {
  readonly ids: readonly string[];
  wake?: () => void;
}

export class Postponed {
  /** By the keys of their writes. */
  readonly #places = new Map<string, Place>();
  /** For each document, how many of the writes concern it. */
  readonly #documents = new Map<string, number>();
  #error: PostponedError | undefined;
  #isMoving = false;

  /** @returns why a write to these documents must join the line; undefined if it need not, or has */
  obstacle(key: string, ids: readonly string[]): PostponedError | undefined {
    return !this.#places.has(key) && ids.some((id) => this.#documents.has(id)) ? this.#error : undefined;
  }

  /** Whether a write is in the line, and the server takes one after the other. */
  isMoving(key: string): boolean {
    return this.#isMoving && this.#places.has(key);
  }

  add(key: string, ids: readonly string[], error: PostponedError): void {
    if (error !== this.#error) this.#isMoving = false;
    this.#error = error;
    if (this.#places.has(key)) return;
    this.#places.set(key, { ids });
    for (const id of ids) this.#documents.set(id, (this.#documents.get(id) ?? 0) + 1);
  }

  /** Resolves once a write is the first. @returns undefined unless it is behind another one */
  turnOf(key: string): Promise<void> | undefined {
    const [[first], place] = [this.#places.values(), this.#places.get(key)];
    if (place === undefined || place === first) return undefined;
    return new Promise((resolve) => {
      place.wake = resolve;
    });
  }

  remove(key: string): void {
    const place = this.#places.get(key);
    if (place === undefined) return;
    this.#places.delete(key);
    for (const id of place.ids) {
      const left = (this.#documents.get(id) ?? 1) - 1;
      if (left > 0) this.#documents.set(id, left);
      else this.#documents.delete(id);
    }
    this.#isMoving = true;
    const [next] = this.#places.values();
    next?.wake?.();
  }
}
