/** The number of documents that readers see, by collection. */
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { StoredDocument } from '../query/stored-document.ts';

export class DocumentCounts {
  readonly #counts = new Map<string, number>();

  /** @param collections at least all that are not empty */
  constructor(reader: Pick<DocumentReader, 'all' | 'index'>, collections: Iterable<string>) {
    for (const collection of collections) {
      const count = reader.index(collection, ['_id'])?.length;
      if (count !== undefined && count > 0) this.#counts.set(collection, count);
      if (count === undefined)
        for (const document of reader.all(collection)) this.change(collection, undefined, document);
    }
  }

  get byCollection(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  of(collection: string): number {
    return this.#counts.get(collection) ?? 0;
  }

  change(collection: string, before: StoredDocument | undefined, after: StoredDocument | undefined): void {
    if ((before === undefined) === (after === undefined)) return;
    const count = this.of(collection) + (after ? 1 : -1);
    if (count > 0) this.#counts.set(collection, count);
    else this.#counts.delete(collection);
  }
}
