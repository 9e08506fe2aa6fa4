/**
 * Tracks which operations depend on a queued creation with an id that the app chose. If the creation is refused, its
 * dependents are refused too: the id may belong to somebody else's document, which they would then change.
 *
 * An upsert of a row depends on any queued creation of it. The server would take the missing document for removed.
 */
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import type { Trial } from '../../device/engine-types.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isRefusedForCertain } from '../../outbox/transitions.ts';
import type { WriteChanges, WriteStore } from '../../outbox/write-store.ts';

export interface CreationUse {
  /** The documents that the operation creates under a chosen id, each as its collection and id. */
  readonly creates?: readonly string[] | undefined;
  /** All documents that it creates for certain. */
  readonly introduces?: readonly string[] | undefined;
  /** By the key of an earlier operation: a new document of that operation which this one needs. */
  readonly buildsOn?: Readonly<Record<string, string>> | undefined;
}

type Write = OutboxWrite & CreationUse;

/** Which waiting operation creates a document. */
class Creators {
  readonly #keysByDocument = new Map<string, string>();
  readonly #documentsByKey = new Map<string, readonly string[]>();

  get isEmpty(): boolean {
    return this.#keysByDocument.size === 0;
  }

  /** @returns pairs of an operation's key and a document */
  of(documents: readonly string[]): readonly (readonly [string, string])[] {
    return documents.flatMap((document) => {
      const key = this.#keysByDocument.get(document);
      return key === undefined ? [] : [[key, document] as const];
    });
  }

  set(key: string, documents: readonly string[] | undefined): void {
    for (const document of this.#documentsByKey.get(key) ?? [])
      if (this.#keysByDocument.get(document) === key) this.#keysByDocument.delete(document);
    if (documents === undefined) this.#documentsByKey.delete(key);
    else this.#documentsByKey.set(key, documents);
    for (const document of documents ?? []) this.#keysByDocument.set(document, key);
  }
}

export class Creations {
  readonly #store: WriteStore;
  readonly #creators = new Creators();
  readonly #introducers = new Creators();
  /** The keys of refused creations. The app may dismiss one before an operation that builds on it is stored. */
  readonly #refused = new Set<string>();
  #isDue = false;

  constructor(store: WriteStore) {
    this.#store = store;
  }

  /** @param named gives the documents that the new operation writes or refers to */
  useOf(key: string, { creates, introduces, edits = [] }: Trial, named: () => readonly string[]): CreationUse {
    const built = [...this.#creators.of(this.#creators.isEmpty ? [] : named()), ...this.#introducers.of(edits)];
    const use = { ...(creates && { creates }), ...(introduces && { introduces }) };
    this.#note(key, use);
    return { ...use, ...(built.length > 0 && { buildsOn: Object.fromEntries(built) }) };
  }

  /** @returns whether `takeDependents` may find any */
  notice(changes: WriteChanges): boolean {
    const writes: ReadonlyMap<string, Write | undefined> = changes;
    for (const [key, write] of writes) {
      // If the creation may have been committed after all, its dependents stay valid.
      const isRefused =
        write !== undefined && (write.creates ?? write.introduces) !== undefined && isRefusedForCertain(write);
      this.#note(key, write && !isJudged(write) ? write : {});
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

  #note(key: string, { creates, introduces }: CreationUse): void {
    this.#creators.set(key, creates);
    this.#introducers.set(key, introduces);
  }
}
