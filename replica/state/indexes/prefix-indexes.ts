/**
 * The indexes of a prefix: in each collection the one on `_id` and those that definitions ask for, and one of all
 * documents by their attachments. They are stored in the prefix's table, as of the same position as its documents.
 *
 * An index that the table lacks, or that is damaged, is built in short turns. No query gets it before it is complete,
 * nor while a burst of inserts defers its changes.
 */
import { indexLimits } from '../../../common/limits/indexes.ts';
import type { IndexProgress } from '../../codec/index-codec.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Steps } from '../../environment/turns.ts';
import { versionsShape } from '../../events/version-index.ts';
import type { DocumentKey, DocumentRecord } from '../../log/log.ts';
import { type ImpliedValues, nothingImplied } from '../../query/implied-values.ts';
import { attachmentsShape, documentsIn } from '../../query/indexes/attachment-index.ts';
import type { QueryNote } from '../../query/indexes/document-reader.ts';
import {
  type IndexOption,
  type IndexShape,
  idShape,
  otherCollections,
  shapeOfOption,
  textOfName,
} from '../../query/indexes/index-shape.ts';
import { type IndexedPath, KeptIndex, type SortedIndex } from '../../query/indexes/sorted-index.ts';
import type { IndexStatus } from '../../status.ts';
import type { DocumentTable } from '../../table/table.ts';
import { hasIndexes, isSystemCollection, versionsCollection } from '../../values/collections.ts';
import type { Path } from '../../values/keypath.ts';
import { FieldHistories, historyShape } from './field-histories.ts';
import type { IndexDraft } from './index-draft.ts';
import { IndexStore, type IndexStoreOptions } from './index-store.ts';
import { splitAhead } from './long-texts.ts';
import { type DocumentsInOrder, everything, nextDocuments } from './next-documents.ts';
import { atStart, type StoredIndex } from './stored-index.ts';
import { releasedMarkIn, storedName } from './stored-name.ts';
import { TouchIndexes, touchShape } from './touch-indexes.ts';

export interface IndexOptions extends IndexStoreOptions {
  /** Besides those on `_id`. */
  readonly indexes: readonly IndexOption[];
  readonly implied?: ImpliedValues | undefined;
}

/** The indexes of a collection, by name as text. */
type OfCollection = Map<string, StoredIndex>;

const onlyById = [idShape];
const nothing = new KeptIndex();

export class PrefixIndexes {
  readonly store: IndexStore;
  readonly touches: TouchIndexes;
  readonly histories: FieldHistories;
  /** @see Replica.releasesWithDefaults */
  readonly releasesWithDefaults = new Set<string>();
  readonly #implied: ImpliedValues;
  readonly #shapes = new Map<string, readonly IndexShape[]>([
    [everything, [attachmentsShape]],
    [versionsCollection, [versionsShape]],
  ]);
  readonly #byCollection = new Map<string, OfCollection>();
  /** Collections with an index that is not whole. */
  readonly #unfinished = new Set<string>();
  /** The collections whose index updates wait for the end of a burst of inserts. */
  readonly #waiting = new Set<string>();
  /** Collections of which somebody has asked for an index that could be deferred. */
  readonly #asked = new Set<string>();
  /** The unfinished indexes that somebody needs, in the order in which they are built. */
  readonly #urgent = new Set<StoredIndex>();
  /** Splits the long texts of the documents that `build` takes next. */
  #splitting: Steps<void> | undefined;

  constructor(table: DocumentTable, options: IndexOptions) {
    this.#implied = options.implied ?? nothingImplied;
    for (const option of options.indexes) {
      const { collection } = option;
      const shape = shapeOfOption(option);
      const shapes = this.#shapes.get(collection) ?? onlyById;
      if (!shapes.some(({ text }) => text === shape.text)) this.#shapes.set(collection, [...shapes, shape]);
    }
    this.store = new IndexStore(table, options);
    this.touches = new TouchIndexes(this.store);
    this.histories = new FieldHistories(this.store);
    const shapeOf = ({ collection, path }: IndexedPath) => {
      const marked = releasedMarkIn(path);
      if (marked) this.releasesWithDefaults.add(marked.release);
      return collection !== everything && path.length === 0
        ? touchShape
        : (historyShape(path) ?? this.#shapeStoredAs(collection, path));
    };
    for (const index of this.store.load(shapeOf)) {
      if (index.shape === touchShape) this.touches.load(index);
      else if (historyShape(index.shape.path)) this.histories.load(index);
      else this.#load(index);
    }
    const collections = new Set(table.collections().filter(hasIndexes));
    for (const collection of this.#byCollection.keys()) {
      // They may lack an index that definitions ask for.
      if (collection !== everything && !collections.has(collection)) this.#end(collection);
    }
    this.#begin(everything, collections.size === 0 ? undefined : atStart);
    for (const collection of collections) this.#begin(collection, atStart);
  }

  /** Undefined if there is no such index, or it is not whole. */
  get(collection: string, path: Path): SortedIndex | undefined {
    const indexes = this.#byCollection.get(collection);
    const text = textOfName(path);
    if (indexes === undefined) return this.#shapeOf(collection, text) && nothing;
    const index = indexes.get(text);
    if (index === undefined) return undefined;
    if (index.isDamaged) this.#renew(index);
    if (isDeferrable(index)) this.#asked.add(collection);
    return isWhole(index) ? index.entries : undefined;
  }

  /** The documents that contain an attachment; undefined if the index is not whole. */
  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    const index = this.get(everything, attachmentsShape.path);
    return index && documentsIn(index, attachment);
  }

  /** The indexes of a collection, whole or not. */
  shapesOf(collection: string): readonly IndexShape[] {
    const name = this.#shapes.has(collection) || isSystemCollection(collection) ? collection : otherCollections;
    return this.#shapes.get(name) ?? onlyById;
  }

  countQuery({ collection, indexes }: QueryNote): void {
    for (const { text } of indexes) {
      const index = this.#byCollection.get(collection)?.get(text);
      if (index) index.queries += 1;
    }
  }

  /** Unlike `get`, it does not keep an index from being deferred. @param documents of the collection */
  statusesOf(collection: string, documents: number): readonly IndexStatus[] {
    return this.shapesOf(collection).map(({ fields, text }) => {
      const index = this.#byCollection.get(collection)?.get(text);
      if (index === undefined) return { collection, fields, entries: 0, progress: 1, queries: 0 };
      const { progress, isDeferred, unmergedShare, queries } = index;
      const entries = progress || isDeferred ? undefined : this.store.lengthOf(index);
      // A large index first takes all documents, and then merges their entries.
      const taken = Math.min(1, (progress?.documents ?? documents) / Math.max(documents, 1));
      const merged = isDeferred ? 1 - unmergedShare : 0;
      return { collection, fields, entries, progress: entries === undefined ? (taken + merged) / 2 : 1, queries };
    });
  }

  /** Updates the indexes: a document has another state now. @param draft takes the changes in place of the indexes */
  change({ collection, id, state }: DocumentRecord, former: DocumentState | undefined, draft?: IndexDraft): void {
    const before = this.#implied.document(collection, id, former);
    const after = this.#implied.document(collection, id, state);
    if (before === undefined && after === undefined) return;
    const change = (index: StoredIndex) => {
      const changes = index.changesOf(before, after);
      if (changes === undefined) return;
      if (draft && index.isDeferred) draft.deferred.push([index, changes]);
      else index.change(changes);
    };
    const byAttachment = this.#byCollection.get(everything)?.get(attachmentsShape.text);
    if (byAttachment && collection !== versionsCollection) this.#change(byAttachment, change, draft);
    // Even a draft may begin them: readers see no difference between an empty index and none.
    const indexes = this.#byCollection.get(collection) ?? this.#begin(collection, undefined);
    // The index on `_id` has only the documents that exist.
    if (indexes.size === 1 && before && after && collection !== versionsCollection) return;
    for (const index of indexes.values())
      if (draft && index.isDeferred) change(index);
      else this.#change(index, change, draft);
    if (after !== undefined) return;
    if (draft) draft.shrunk.add(collection);
    else this.#endIfEmpty(collection);
  }

  /** Takes over a draft. @returns false if it does not fit any more, and was not taken */
  take(draft: IndexDraft): boolean {
    if (!this.store.take(draft)) return false;
    for (const collection of draft.shrunk) this.#endIfEmpty(collection);
    return true;
  }

  /**
   * Defers the updates of a collection's indexes, except that on `_id`. They are incomplete until `resume` and then
   * `build` have run.
   */
  defer(collection: string): void {
    for (const index of this.#byCollection.get(collection)?.values() ?? []) {
      if (!isDeferrable(index)) continue;
      this.store.defer(index);
      this.#unfinished.add(collection);
      this.#waiting.add(collection);
    }
  }

  resume(collection: string): void {
    this.#waiting.delete(collection);
  }

  /** Whether somebody has asked for an index that `defer` would take away, since the last call. */
  takeAsked(collection: string): boolean {
    return this.#asked.delete(collection);
  }

  /** The number of documents in the index on `_id`; 0 if it is damaged. */
  countOf(collection: string): number {
    const index = this.#byCollection.get(collection)?.get(idShape.text);
    return (index && this.store.lengthOf(index)) ?? 0;
  }

  /** Whether `build` has nothing to do: all indexes are whole, wait for the end of a burst, or cannot be built. */
  get isBuilt(): boolean {
    return this.#next() === undefined;
  }

  /** Whether an index of the collection, or of any, is being built or waits for the end of a burst. */
  isBuilding(collection?: string): boolean {
    return collection === undefined ? this.#unfinished.size > 0 : this.#unfinished.has(collection);
  }

  /** Has an index built before the others, even during a burst. @returns whether it is being built */
  hurry(collection: string, path: Path): boolean {
    if (this.get(collection, path) !== undefined || !this.#unfinished.has(collection)) return false;
    const index = this.#byCollection.get(collection)?.get(textOfName(path));
    if (index === undefined) return false;
    this.#urgent.add(index);
    this.resume(collection);
    return true;
  }

  #nextUrgent(): StoredIndex | undefined {
    for (const index of this.#urgent) {
      const isInUse = this.#byCollection.get(index.collection)?.get(index.shape.text) === index;
      if (isInUse && !isWhole(index) && this.#unfinished.has(index.collection)) return index;
      this.#urgent.delete(index);
    }
    return undefined;
  }

  #next(): string | undefined {
    const urgent = this.#nextUrgent();
    if (urgent !== undefined) return urgent.collection;
    for (const collection of this.#unfinished) if (!this.#waiting.has(collection)) return collection;
    return undefined;
  }

  /** The indexes that the next step works on. The first one that is not whole decides what the step does. */
  #dueIn(collection: string): readonly StoredIndex[] {
    const indexes = [...(this.#byCollection.get(collection)?.values() ?? [])];
    const urgent = this.#nextUrgent();
    if (urgent === undefined) return indexes;
    if (urgent.progress === undefined) return [urgent];
    // Other indexes share the pass over the documents, but a text index would make it many times as long.
    const sharesPass = (index: StoredIndex) => this.#urgent.has(index) || index.shape.fields[0]?.kind !== 'words';
    return [urgent, ...indexes.filter((index) => index !== urgent && sharesPass(index))];
  }

  /** The number of documents that some index still lacks. @param counts of documents, by collection */
  lacking(counts: ReadonlyMap<string, number>): number {
    if (this.#unfinished.size === 0) return 0;
    let all = 0;
    let lacking = 0;
    for (const [collection, documents] of counts) {
      all += documents;
      lacking += this.#lackingIn(collection, documents);
    }
    return Math.max(lacking, this.#lackingIn(everything, all));
  }

  /**
   * Takes the next documents into indexes that are not whole; or, once they have all, merges some of their changes.
   * @throws {MalformedBytesError}
   * @throws {UnknownFormatError} a document does not decode: its collection is left as it is
   */
  build(documents: DocumentsInOrder): void {
    const collection = this.#next();
    if (collection === undefined || this.#splitting?.next().done === false) return;
    const indexes = this.#dueIn(collection);
    const unfinished = indexes.find((index) => index.progress);
    const progress = unfinished?.progress;
    if (unfinished === undefined || progress === undefined) {
      this.#mergeSome(collection, indexes);
      return;
    }
    try {
      const shapes = indexes.filter((index) => index.progress?.upTo === progress.upTo).map(({ shape }) => shape);
      const some = nextDocuments(documents, collection, unfinished.shape, progress, shapes, this.#implied);
      const states = some.documents.map(({ state }) => state);
      this.#splitting ??= splitAhead(shapes, states);
      if (!this.#splitting.next().done) return;
      this.#splitting = undefined;
      for (const index of indexes) {
        if (index.progress?.upTo !== progress.upTo) continue;
        if (progress.documents >= indexLimits.burst.least && isDeferrable(index)) this.store.defer(index);
        this.#change(index, () => index.take(some.documents, some.progress));
      }
    } catch (error) {
      this.#unfinished.delete(collection);
      throw error;
    }
  }

  #mergeSome(collection: string, indexes: readonly StoredIndex[]): void {
    const index = indexes.find(({ isDeferred, isDamaged }) => isDeferred || isDamaged);
    if (index === undefined) this.#unfinished.delete(collection);
    else if (index.isDamaged) this.#renew(index);
    else this.store.mergeSome(index);
  }

  #shapeOf(collection: string, text: string): IndexShape | undefined {
    return this.shapesOf(collection).find((shape) => shape.text === text);
  }

  #shapeStoredAs(collection: string, path: Path): IndexShape | undefined {
    const implied = this.#implied.fieldsOf(collection);
    const mark = releasedMarkIn(path)?.mark;
    return this.shapesOf(collection).find((shape) => textOfName(storedName(shape, implied, mark)) === textOfName(path));
  }

  #lackingIn(collection: string, documents: number): number {
    if (!this.#unfinished.has(collection)) return 0;
    const indexes = [...(this.#byCollection.get(collection)?.values() ?? [])];
    const unread = Math.max(0, ...indexes.map(({ progress }) => documents - (progress?.documents ?? documents)));
    // Indexes are merged one after the other. Each counts alike, so that the number falls all the time.
    const unmerged = indexes.reduce((sum, { unmergedShare }) => sum + unmergedShare, 0);
    if (unmerged === 0) return unread;
    return Math.max(unread, Math.ceil((documents * unmerged) / indexes.filter(isDeferrable).length));
  }

  #load(index: StoredIndex): void {
    const { collection, shape, progress } = index;
    const indexes: OfCollection = this.#byCollection.get(collection) ?? new Map();
    if (indexes.has(shape.text)) {
      this.store.drop(index);
      return;
    }
    this.#byCollection.set(collection, indexes.set(shape.text, index));
    if (progress !== undefined) this.#unfinished.add(collection);
  }

  /** Begins the indexes that a collection lacks. @param progress undefined: the collection is empty */
  #begin(collection: string, progress: IndexProgress | undefined): OfCollection {
    const indexes = this.#byCollection.getOrInsertComputed(collection, () => new Map());
    for (const shape of this.shapesOf(collection)) {
      if (indexes.has(shape.text)) continue;
      const path = storedName(shape, this.#implied.fieldsOf(collection));
      indexes.set(shape.text, this.store.begin({ collection, shape, path, progress }));
      if (progress !== undefined) this.#unfinished.add(collection);
    }
    return indexes;
  }

  /** A client may use any number of collections, one after the other. */
  #endIfEmpty(collection: string): void {
    const index = this.#byCollection.get(collection)?.get(idShape.text);
    if (index && index.progress === undefined && this.store.isEmpty(index)) this.#end(collection);
  }

  /** Drops the indexes of a collection that has no documents any more. */
  #end(collection: string): void {
    for (const index of this.#byCollection.get(collection)?.values() ?? []) this.store.drop(index);
    this.#byCollection.delete(collection);
    for (const collections of [this.#unfinished, this.#waiting, this.#asked]) collections.delete(collection);
  }

  /** Begins the index again if it is damaged. */
  #change(index: StoredIndex, change: (index: StoredIndex) => void, draft?: IndexDraft): void {
    this.store.change(index, change, draft);
    if (index.isDamaged) this.#renew(index);
  }

  /** Begins a damaged index again. */
  #renew(index: StoredIndex): void {
    this.store.drop(index);
    this.#byCollection.get(index.collection)?.delete(index.shape.text);
    this.#begin(index.collection, atStart);
  }
}

const isWhole = (index: StoredIndex): boolean => !index.isDamaged && !index.isDeferred && index.progress === undefined;

/** Imports add to the index on `_id` in its order, and few documents have attachments, conflicts or gaps. */
const isDeferrable = ({ collection, shape }: StoredIndex): boolean =>
  shape !== idShape && collection !== everything && !['conflicts', 'incomplete'].includes(shape.fields[0]?.kind ?? '');
