import { limits } from '../../common/limits.ts';

/** The documents to which an operation writes. Its requests may run again at the commit, and may then add others. */
export class TouchedDocuments {
  readonly #ids = new Map<string, Set<string>>();
  /** The number of listed documents, and how often a document was left out. */
  #listed = 0;
  #more = 0;

  add(collection: string, id: string): void {
    if (this.#ids.get(collection)?.has(id)) return;
    if (this.#listed >= limits.auditedDocuments) {
      this.#more += 1;
      return;
    }
    this.#listed += 1;
    const ids = this.#ids.get(collection);
    if (ids === undefined) this.#ids.set(collection, new Set([id]));
    else ids.add(id);
  }

  get members(): object {
    if (this.#listed === 0) return {};
    const documents = Object.fromEntries(Array.from(this.#ids, ([collection, ids]) => [collection, [...ids]]));
    return this.#more === 0 ? { documents } : { documents, more: this.#more };
  }
}
