/** L20. The indexes and counts of a reader who sees some documents otherwise than the reader beneath. */
import type { Path } from '../../values/keypath.ts';
import { fieldReader, idPath } from '../filters/fields.ts';
import type { DocumentReader } from './document-reader.ts';
import { IndexOverlay, type SeenOtherwise } from './index-overlay.ts';
import type { SortedIndex } from './sorted-index.ts';

type Above = Pick<DocumentReader, 'get'>;
/** At least all documents of a collection that the two readers see differently. */
type DifferingIds = (collection: string) => Iterable<string>;

export class OverlaidIndexes {
  readonly #beneath: DocumentReader;
  readonly #above: Above;
  readonly #differingIds: DifferingIds;
  /** By collection, then by keypath as text; only those that a query has needed. */
  #overlays: Map<string, Map<string, IndexOverlay>> | undefined;

  constructor(beneath: DocumentReader, above: Above, differingIds: DifferingIds) {
    this.#beneath = beneath;
    this.#above = above;
    this.#differingIds = differingIds;
  }

  /** Must be called with each document that changes for one of the two readers. */
  markStale(collection: string, id: string): void {
    const overlays = this.#overlays?.get(collection);
    if (overlays) for (const overlay of overlays.values()) overlay.markStale(id);
  }

  /** Like `markStale` with all documents. */
  clear(): void {
    this.#overlays = undefined;
  }

  count(collection: string): number {
    return this.#beneath.count(collection) + (this.#overlay(collection, idPath)?.surplus ?? 0);
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    const index = this.#beneath.index(collection, path);
    return index && (this.#overlay(collection, path)?.over(index) ?? index);
  }

  /** Undefined if no document of the collection differs. */
  #overlay(collection: string, path: Path): IndexOverlay | undefined {
    const [first] = this.#differingIds(collection);
    if (first === undefined) return undefined;
    this.#overlays ??= new Map();
    const overlays = this.#overlays.get(collection) ?? new Map<string, IndexOverlay>();
    const text = JSON.stringify(path);
    const seen = (id: string): SeenOtherwise => [this.#beneath.get(collection, id), this.#above.get(collection, id)];
    const overlay = overlays.get(text) ?? new IndexOverlay(fieldReader(path), seen, this.#differingIds(collection));
    this.#overlays.set(collection, overlays.set(text, overlay));
    return overlay;
  }
}
