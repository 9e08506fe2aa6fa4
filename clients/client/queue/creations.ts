/**
 * Tracks which operations depend on a queued creation with an id that the app chose. If the creation is refused, its
 * dependents are refused too: the id may belong to somebody else's document, which they would then change.
 */
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isRefusedForCertain } from '../../outbox/transitions.ts';
import type { WriteChanges, WriteStore } from '../../outbox/write-store.ts';

export interface CreationUse {
  /** The documents that the operation creates under a chosen id, each as its collection and id. */
  readonly creates?: readonly string[] | undefined;
  /** By the key of an earlier operation: a document of its `creates` that this one names. */
  readonly buildsOn?: Readonly<Record<string, string>> | undefined;
}

type Write = OutboxWrite & CreationUse;

export class Creations {
  readonly #store: WriteStore;
  /** By document: the key of the waiting operation that creates it. */
  readonly #creators = new Map<string, string>();
  /** The inverse of `#creators`. */
  readonly #created = new Map<string, readonly string[]>();
  /** The keys of refused creations. The app may dismiss one before an operation that builds on it is stored. */
  readonly #refused = new Set<string>();
  #isDue = false;

  constructor(store: WriteStore) {
    this.#store = store;
  }

  /** @param named gives the documents that the new operation writes or refers to */
  useOf(key: string, creates: readonly string[] | undefined, named: () => readonly string[]): CreationUse {
    const built = (this.#creators.size === 0 ? [] : named()).flatMap((document) => {
      const creator = this.#creators.get(document);
      return creator === undefined ? [] : [[creator, document] as const];
    });
    this.#note(key, creates);
    return { ...(creates && { creates }), ...(built.length > 0 && { buildsOn: Object.fromEntries(built) }) };
  }

  /** @returns whether `takeDependents` may find any */
  notice(changes: WriteChanges): boolean {
    const writes: ReadonlyMap<string, Write | undefined> = changes;
    for (const [key, write] of writes) {
      // If the creation may have been committed after all, its dependents stay valid.
      const isRefused = write?.creates !== undefined && isRefusedForCertain(write);
      this.#note(key, write && !isJudged(write) ? write.creates : undefined);
      if (isRefused) this.#refused.add(key);
      this.#isDue ||= isRefused || (write !== undefined && this.#missingDocumentOf(write) !== undefined);
    }
    return this.#isDue;
  }

  /** The operations that build on a refused creation, with their errors. Only the leader may call it. */
  takeDependents(): readonly (readonly [OutboxWrite, RequestError])[] {
    if (!this.#isDue) return [];
    this.#isDue = false;
    return [...this.#store.writes.values()].flatMap((write) => {
      const document = this.#missingDocumentOf(write);
      if (document === undefined) return [];
      const need = `this mutation needs the document (${document}) of a refused or cancelled creation`;
      const problem = `${need}: make that first, or name another`;
      return [[write, new RequestError(finalErrors('PRECONDITION_FAILED', problem))] as const];
    });
  }

  /** The document of a refused creation that a waiting operation names. */
  #missingDocumentOf(write: Write): string | undefined {
    if (write.buildsOn === undefined || isJudged(write)) return undefined;
    return Object.entries(write.buildsOn).find(([key]) => this.#refused.has(key))?.[1];
  }

  #note(key: string, creates: readonly string[] | undefined): void {
    for (const document of this.#created.get(key) ?? [])
      if (this.#creators.get(document) === key) this.#creators.delete(document);
    if (creates === undefined) this.#created.delete(key);
    else this.#created.set(key, creates);
    for (const document of creates ?? []) this.#creators.set(document, key);
  }
}
