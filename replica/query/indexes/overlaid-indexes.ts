/** The indexes and counts of a reader who sees other versions of some documents than the underlying reader does. */
import type { Path } from '../../values/keypath.ts';
import { type DocumentReader, indexesOf } from './document-reader.ts';
import { IndexOverlay, type SeenOtherwise } from './index-overlay.ts';
import { type IndexShape, idShape, textOfName } from './index-shape.ts';
import type { SortedIndex } from './sorted-index.ts';

type Above = Pick<DocumentReader, 'get'>;
/** At least all documents of a collection that the two readers see differently. */
type DifferingIds = (collection: string) => Iterable<string>;

export class OverlaidIndexes {
  readonly #beneath: DocumentReader;
  readonly #above: Above;
  readonly #differingIds: DifferingIds;
  /** By collection, then by name as text; only those that a query has needed. */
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
    const surplus = this.#differs(collection) ? this.#overlay(collection, idShape).surplus : 0;
    return this.#beneath.count(collection) + surplus;
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    const index = this.#beneath.index(collection, path);
    if (index === undefined || !this.#differs(collection)) return index;
    const text = textOfName(path);
    const shape = indexesOf(this.#beneath, collection).find((one) => one.text === text);
    return shape && this.#overlay(collection, shape).over(index);
  }

  #differs(collection: string): boolean {
    const [first] = this.#differingIds(collection);
    return first !== undefined;
  }

  #overlay(collection: string, shape: IndexShape): IndexOverlay {
    this.#overlays ??= new Map();
    const overlays = this.#overlays.get(collection) ?? new Map<string, IndexOverlay>();
    const seen = (id: string): SeenOtherwise => [this.#beneath.get(collection, id), this.#above.get(collection, id)];
    const overlay = overlays.get(shape.text) ?? new IndexOverlay(shape, seen, this.#differingIds(collection));
    this.#overlays.set(collection, overlays.set(shape.text, overlay));
    return overlay;
  }
}
