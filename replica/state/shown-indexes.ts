/**
 * The indexes as readers see the documents: those of the prefix, and laid over them the documents that readers see
 * otherwise, because of journaled transactions and evictions. Its memory depends only on the number of these.
 */
import type { Steps } from '../environment/turns.ts';
import { attachmentsShape, documentsIn } from '../query/indexes/attachment-index.ts';
import type { DocumentKey, DocumentReader } from '../query/indexes/document-reader.ts';
import { IndexOverlay, type SeenOtherwise } from '../query/indexes/index-overlay.ts';
import { textOfName } from '../query/indexes/index-shape.ts';
import { type IndexEntry, KeptIndex, type SortedIndex } from '../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { Path } from '../values/keypath.ts';
import type { Prefix } from './prefix/prefix.ts';

const none: readonly IndexEntry[] = [];

interface State {
  readonly prefix: Prefix;
  readonly durable: Pick<DocumentReader, 'get'>;
}

export class ShownIndexes {
  readonly #state: State;
  /** By collection, then by name as text; only where there are any. */
  readonly #overlays = new Map<string, Map<string, IndexOverlay>>();
  /** By collection, the evicted documents that the overlays do not know of yet. */
  readonly #hidden = new Map<string, string[]>();
  /** The attachments that readers see and the prefix lacks. */
  readonly #attachments = new KeptIndex();
  /** Its entries, by the document's key as text. */
  readonly #attachmentsByDocument = new Map<string, readonly IndexEntry[]>();

  constructor(state: State) {
    this.#state = state;
  }

  /** Undefined if there is no such index, or it is not whole. */
  get(collection: string, path: Path): SortedIndex | undefined {
    const index = this.#state.prefix.documents.indexes.get(collection, path);
    return index && (this.#overlaysOf(collection)?.get(textOfName(path))?.over(index) ?? index);
  }

  /** @see DocumentReader.documentsWith */
  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    const logged = this.#state.prefix.documents.indexes.documentsWith(attachment);
    if (logged === undefined || this.#attachments.length === 0) return logged;
    return joined(documentsIn(this.#attachments, attachment), logged);
  }

  /**
   * Must be called whenever readers or the prefix may have another document than before.
   * @param shown what readers see
   */
  settle(collection: string, id: string, shown: StoredDocument | undefined): void {
    const { prefix } = this.#state;
    const logged = prefix.documents.implied.document(collection, id, prefix.state(collection, id));
    const state = logged?.state;
    this.#settleAttachments({ collection, id }, logged, shown?.state === state ? undefined : shown);
    const known = this.#overlays.get(collection);
    if (known === undefined && state === shown?.state) return;
    let isEmpty = true;
    for (const overlay of (known ?? this.#addOverlays(collection)).values()) {
      overlay.update(id, [logged, shown]);
      isEmpty &&= overlay.isEmpty;
    }
    if (isEmpty) this.#overlays.delete(collection);
  }

  /** Like `settle` for an evicted document, but leaves the work to `refresh`, or to a query that comes first. */
  hide(collection: string, id: string): void {
    this.#settleAttachments({ collection, id }, undefined, undefined);
    const ids = this.#hidden.get(collection);
    if (ids) ids.push(id);
    else this.#hidden.set(collection, [id]);
  }

  /** Does the work that `hide` has left. */
  *refresh(): Steps<void> {
    for (const collection of [...this.#hidden.keys()]) {
      yield;
      for (const overlay of this.#overlaysOf(collection)?.values() ?? []) yield* overlay.refresh();
    }
  }

  /** The overlays of a collection, which know of all its evicted documents. */
  #overlaysOf(collection: string): ReadonlyMap<string, IndexOverlay> | undefined {
    const ids = this.#hidden.get(collection);
    if (ids === undefined) return this.#overlays.get(collection);
    this.#hidden.delete(collection);
    const overlays = this.#overlays.get(collection) ?? this.#addOverlays(collection);
    for (const overlay of overlays.values()) for (const id of ids) overlay.markStale(id);
    return overlays;
  }

  #addOverlays(collection: string): ReadonlyMap<string, IndexOverlay> {
    const seen = (id: string): SeenOtherwise => {
      const { prefix, durable } = this.#state;
      return [
        prefix.documents.implied.document(collection, id, prefix.state(collection, id)),
        durable.get(collection, id),
      ];
    };
    const shapes = this.#state.prefix.documents.indexes.shapesOf(collection);
    const overlays = new Map(shapes.map((shape) => [shape.text, new IndexOverlay(shape, seen)]));
    this.#overlays.set(collection, overlays);
    return overlays;
  }

  /** @param shown undefined if it has no more attachments than the prefix's state */
  #settleAttachments(key: DocumentKey, logged: StoredDocument | undefined, shown: StoredDocument | undefined): void {
    if (shown === undefined && this.#attachmentsByDocument.size === 0) return;
    const text = attachmentsShape.idOf(key);
    for (const entry of this.#attachmentsByDocument.get(text) ?? none) this.#attachments.delete(entry);
    const entries = shown === undefined ? none : attachmentsShape.changes(logged, shown).come;
    for (const entry of entries) this.#attachments.add(entry);
    if (entries.length > 0) this.#attachmentsByDocument.set(text, entries);
    else this.#attachmentsByDocument.delete(text);
  }
}

function* joined<Item>(some: Iterable<Item>, others: Iterable<Item>): Generator<Item> {
  yield* some;
  yield* others;
}
