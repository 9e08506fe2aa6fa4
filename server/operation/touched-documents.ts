import type { Refusal } from '../../access/refusals.ts';
import { accessLimits } from '../../common/limits/access.ts';

/** The documents to which an operation writes. Its requests may run again at the commit, and may then add others. */
export class TouchedDocuments {
  readonly #ids: Map<string, Set<string>> | undefined;
  /** The number of listed documents, and how often a document was left out. */
  #listed = 0;
  #more = 0;
  /** The last one: a refusal that throws ends the operation. */
  #refusal: Refusal | undefined;

  /** @param listsIds false without an audit log: only a refusal is kept then */
  constructor(listsIds = true) {
    this.#ids = listsIds ? new Map() : undefined;
  }

  add(collection: string, id: string): void {
    if (this.#ids === undefined || this.#ids.get(collection)?.has(id)) return;
    if (this.#listed >= accessLimits.auditedDocuments) {
      this.#more += 1;
      return;
    }
    this.#listed += 1;
    const ids = this.#ids.get(collection);
    if (ids === undefined) this.#ids.set(collection, new Set([id]));
    else ids.add(id);
  }

  /** Forgets a run that was abandoned. The next one gives its new documents other ids. */
  clear(): void {
    this.#ids?.clear();
    this.#listed = 0;
    this.#more = 0;
    this.#refusal = undefined;
  }

  refused(refusal: Refusal): void {
    this.#refusal = refusal;
  }

  get refusal(): Refusal | undefined {
    return this.#refusal;
  }

  get members(): object {
    if (this.#ids === undefined || this.#listed === 0) return {};
    const documents = Object.fromEntries(Array.from(this.#ids, ([collection, ids]) => [collection, [...ids]]));
    return {
      documents,
      ...(this.#more > 0 && { more: this.#more }),
      ...(this.#refusal && { refusal: this.#refusal.members }),
    };
  }
}
