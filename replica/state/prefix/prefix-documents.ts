/**
 * The documents of a prefix, and their indexes. Those that changed since the last checkpoint are in memory, and so is a
 * bounded cache. All others are read from the table synchronously. A changed document stays in memory until the table
 * shows it, even if the disk keeps refusing the write.
 */

import { memoryLimits } from '../../../common/limits/memory.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import { checkDocumentFormat } from '../../codec/document-codec.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { storedState } from '../../crdt/implied.ts';
import { each, type Steps } from '../../environment/turns.ts';
import { isErasureCollection } from '../../erasure/tombstones.ts';
import type { DocumentKey, DocumentRecord, RemovedDocument } from '../../log/log.ts';
import type { Selection } from '../../query/filters/selection.ts';
import { type ImpliedValues, nothingImplied } from '../../query/implied-values.ts';
import type { IndexOption } from '../../query/indexes/index-shape.ts';
import { ifMatch } from '../../query/indexes/scan.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { DocumentTable, RecordsByDocument } from '../../table/table.ts';
import { hasIndexes, isDerivedCollection, versionsCollection } from '../../values/collections.ts';
import { compareStrings, sortStrings } from '../../values/value.ts';
import { PrefixIndexes } from '../indexes/prefix-indexes.ts';
import { DocumentMap } from './document-map.ts';
import { RecentDocuments } from './recent-documents.ts';
import { type IdRange, isUpTo, type MatchesInRange, type States, throughLayer } from './states.ts';
import { decoded, PartReader, walkRange } from './stored-records.ts';

/** Ids that are read from the table at a time. */
const idsAtOnce = 256;

export interface DocumentsOptions {
  /** What documents may take in memory that did not change. */
  readonly recentDocumentBytes: number;
  /** The indexes besides those on `_id`; none by default. */
  readonly indexes?: readonly IndexOption[];
  readonly implied?: ImpliedValues;
  /** The most entries of a page of an index. */
  readonly pageEntries?: number;
}

/** All that a table keeps of a document. */
export interface KeptRecord extends DocumentRecord {
  /** The removal, if the document was removed. */
  readonly removed: RemovedDocument | undefined;
}

interface SomeIds {
  readonly ids: readonly string[];
  /** Undefined if there are no more. */
  readonly last: string | undefined;
}

export class PrefixDocuments implements States {
  readonly table: DocumentTable;
  readonly indexes: PrefixIndexes;
  readonly implied: ImpliedValues;
  /** Changed since they were last given to the table. */
  #changed = new DocumentMap<KeptRecord>();
  /** Given to the table, which may not show them yet. */
  #given = new DocumentMap<KeptRecord>();
  readonly #recent: RecentDocuments;
  /** By the fields of a selection, which its copies share. */
  readonly #partReaders = new WeakMap<readonly string[], PartReader>();
  #hasErasures: boolean | undefined;

  constructor(table: DocumentTable, options: DocumentsOptions) {
    const { recentDocumentBytes, indexes = [], implied = nothingImplied, pageEntries } = options;
    this.implied = implied;
    this.table = table;
    this.#recent = new RecentDocuments(recentDocumentBytes);
    const recentBytes = recentDocumentBytes * memoryLimits.recentIndexShare;
    this.indexes = new PrefixIndexes(table, { indexes, implied, recentBytes, pageEntries });
  }

  /** A load must have filled the table before the first call. */
  get hasErasures(): boolean {
    this.#hasErasures ??= this.table.collections().some(isErasureCollection);
    return this.#hasErasures;
  }

  /** @throws {MalformedBytesError} @throws {UnknownFormatError} the table's record of it does not decode */
  state(collection: string, id: string): DocumentState | undefined {
    const known = this.#unwritten(collection, id) ?? this.#recent.get(collection, id);
    if (known !== undefined) return known.state;
    const state = this.#atRest(collection, id);
    this.#recent.set(collection, id, state);
    return state;
  }

  /** A whole match counts as read, as in `state`. @throws as `state` does */
  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    const unwritten = this.#unwritten(collection, id);
    if (unwritten) return ifMatch(this.implied.document(collection, id, unwritten.state), selection);
    const known = this.#recent.get(collection, id, selection.fields);
    if (known === undefined) return this.#selectAtRest(collection, id, selection);
    if (known.part !== undefined && known.state)
      return this.#matchOfPart({ collection, id, state: known.state }, selection);
    return ifMatch(this.implied.document(collection, id, known.state), selection);
  }

  #selectAtRest(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    const bytes = this.table.get(collection, id);
    if (bytes === undefined) return undefined;
    const parts = this.#partReader(collection, selection);
    if (parts?.fails(bytes)) {
      // Caches the rejected candidate's fields: a search box tests the same documents again at its next keystroke.
      const tested = selection.isWhole && this.#recent.hasRoom ? parts.document(id) : undefined;
      if (tested) this.#recent.fill(collection, id, tested.state, parts.fields);
      return undefined;
    }
    const part = parts?.document(id);
    if (part !== undefined) return this.#matchOfPart(part, selection);
    const match = ifMatch(this.implied.document(collection, id, decoded(collection, id, bytes)), selection);
    if (match !== undefined && selection.isWhole) this.#recent.set(collection, id, storedState(match.state));
    return match;
  }

  #matchOfPart(part: StoredDocument, selection: Selection): StoredDocument | undefined {
    const { collection, id } = part;
    if (!selection.isMatch(part)) return undefined;
    return selection.isWhole ? this.implied.document(collection, id, this.state(collection, id)) : part;
  }

  /**
   * Scans a range of ids. It pushes no document out of the cache, and caches only the matches that its caller wants
   * complete, so that live queries with the same matches share them.
   * @throws as `state` does
   */
  range(range: IdRange, selection: Selection): MatchesInRange {
    const matchOf = (id: string) => this.select(range.collection, id, selection);
    const atRest = (part: IdRange) => this.#rangeAtRest(part, selection);
    return throughLayer(this.#changed, range, (part) => throughLayer(this.#given, part, atRest, matchOf), matchOf);
  }

  #rangeAtRest(range: IdRange, selection: Selection): MatchesInRange {
    const { collection } = range;
    const parts = this.#partReader(collection, selection);
    const stored: StoredDocument[] = [];
    let hasPassed = false;
    const isSifted = (bytes: Uint8Array): boolean => {
      hasPassed = !parts?.fails(bytes);
      if (!hasPassed) selection.onSifted?.();
      return !hasPassed;
    };
    const visit = (id: string, bytes: Uint8Array): void => {
      const isCandidate = !this.#unwritten(collection, id) && (hasPassed || !isSifted(bytes));
      hasPassed = false;
      if (!isCandidate) return;
      const document = parts?.document(id) ?? this.#wholeAtRest(collection, id, bytes);
      if (document) stored.push(document);
    };
    // The record of an unwritten document does not count as read, and only its id tells which one that is.
    const isWritten = !this.#changed.hasCollection(collection) && !this.#given.hasCollection(collection);
    const last = walkRange(this.table, range, visit, isWritten ? isSifted : undefined);
    // After the walk, because a test may read other documents.
    const found = stored.filter((document) => selection.isMatch(document));
    const matches = selection.isWhole ? found.flatMap((match) => this.#kept(match, selection) ?? []) : found;
    return { matches, last };
  }

  #wholeAtRest(collection: string, id: string, bytes: Uint8Array): StoredDocument | undefined {
    const state = this.#recent.peek(collection, id)?.state ?? decoded(collection, id, bytes);
    return this.implied.document(collection, id, state);
  }

  /** Undefined if the selection reads all fields. */
  #partReader(collection: string, { fields, filter }: Selection): PartReader | undefined {
    if (fields === undefined) return undefined;
    const known = this.#partReaders.get(fields);
    if (known?.collection === collection) return known;
    const reader = new PartReader(collection, fields, filter, this.implied);
    this.#partReaders.set(fields, reader);
    return reader;
  }

  /**
   * Reads all that is at rest, in short steps, and keeps none of it.
   * @throws {MalformedBytesError} a record is damaged @throws {UnknownFormatError} another version wrote it
   */
  *check(): Steps<void> {
    for (const collection of this.table.collections())
      for (let after: string | undefined = ''; after !== undefined;) {
        after = walkRange(this.table, { collection, after, upTo: undefined }, (_, bytes) => checkDocumentFormat(bytes));
        yield;
      }
    let removals = 0;
    for (const _ of this.removals()) {
      removals += 1;
      if (removals % idsAtOnce === 0) yield;
    }
  }

  /** The removal of a document, even one that is about to be forgotten. @throws {MalformedBytesError} */
  removal(collection: string, id: string): RemovedDocument | undefined {
    const unwritten = this.#unwritten(collection, id);
    return unwritten ? unwritten.removed : this.table.removals.get(collection, id);
  }

  /**
   * An iteration that goes on in later turns may miss documents that are removed meanwhile.
   * @throws {MalformedBytesError}
   */
  *removals(): Generator<RemovedDocument> {
    const { removals } = this.table;
    for (const collection of this.collections(removals))
      for (const id of this.ids(collection, '', removals)) {
        const removal = this.removal(collection, id);
        if (removal) yield removal;
      }
  }

  /** Some ids after one, in their order: of documents, and of removed ones. */
  touchedIdsAfter(collection: string, after: string): SomeIds {
    return this.#idsAfter(collection, after, [this.table, this.table.removals]);
  }

  /** As `state`, but the document does not come into memory, nor stay there longer. */
  peek(collection: string, id: string): DocumentState | undefined {
    const known = this.#unwritten(collection, id) ?? this.#recent.peek(collection, id);
    return known === undefined ? this.#atRest(collection, id) : known.state;
  }

  /** The documents of all collections that come after a key, in the order of collections, then of ids. */
  *statesAfter(key: DocumentKey | undefined): Generator<DocumentKey & { readonly state: DocumentState }> {
    const { collection: first = '', id: after = '' } = key ?? {};
    for (const collection of isDerivedCollection(first) ? [first] : this.collections()) {
      if (compareStrings(collection, first) < 0) continue;
      for (const id of this.ids(collection, collection === first ? after : '')) {
        const state = this.peek(collection, id);
        if (state !== undefined) yield { collection, id, state };
      }
    }
  }

  /** All collections but the derived ones, in their order. @param records those of the table that count */
  collections(records: RecordsByDocument<unknown> = this.table): readonly string[] {
    const collections = [records.collections(), this.#changed.collections(), this.#given.collections()];
    return sortStrings([...new Set(collections.flatMap((names) => [...names]))]).filter(
      (name) => !isDerivedCollection(name),
    );
  }

  /**
   * In their order; those, too, of which nothing is left, as long as the table may have them. An iteration that goes on
   * in later turns may miss documents that are added meanwhile.
   */
  *ids(collection: string, from = '', records: RecordsByDocument<unknown> = this.table): Generator<string> {
    for (let after: string | undefined = from; after !== undefined;) {
      const { ids, last } = this.#idsAfter(collection, after, [records]);
      yield* ids;
      after = last;
    }
  }

  /**
   * @param isNew spares the lookup of a former state
   * @returns the former state
   * @throws {MalformedBytesError} @throws {UnknownFormatError} the table's record of it does not decode
   */
  put(collection: string, id: string, state: DocumentState | undefined, isNew = false): DocumentState | undefined {
    const before = isNew ? undefined : this.peek(collection, id);
    if (hasIndexes(collection)) this.indexes.change({ collection, id, state }, before);
    this.set(collection, id, state);
    return before;
  }

  /** As `put`, if the indexes have the change. */
  set(collection: string, id: string, state: DocumentState | undefined, removed?: RemovedDocument): void {
    if (isErasureCollection(collection)) this.#hasErasures = true;
    this.#changed.set(collection, id, { collection, id, state, removed });
  }

  /** How many changed since they were last given to the table. */
  get changedCount(): number {
    return this.#changed.size;
  }

  /** Gives the table up to `limit` changed documents. `written` or `notWritten` must end before the next call. */
  give(limit = Number.POSITIVE_INFINITY): readonly KeptRecord[] {
    if (limit < this.#changed.size) {
      for (const [collection, id, known] of this.#changed) {
        if (this.#given.size >= limit) break;
        this.#given.set(collection, id, known);
      }
      for (const [collection, id] of this.#given) this.#changed.delete(collection, id);
    } else {
      this.#given = this.#changed;
      this.#changed = new DocumentMap();
    }
    return this.#given.values();
  }

  /** The table shows what was given. */
  *written(): Steps<void> {
    const isBulk = this.#given.size >= snapshotLimits.checkpointDocuments;
    const keep = ({ collection, id, state }: KeptRecord) =>
      isBulk || collection === versionsCollection
        ? this.#recent.update(collection, id, state)
        : this.#recent.set(collection, id, state);
    yield* each(this.#given.values(), keep, turnLimits.keysPerTurn);
    this.#given = new DocumentMap();
  }

  /** The table did not take what was given: it counts as changed again. */
  notWritten(): void {
    for (const [collection, id, known] of this.#given)
      if (!this.#changed.has(collection, id)) this.set(collection, id, known.state, known.removed);
    this.#given = new DocumentMap();
  }

  /** Changed, and not shown by the table yet. */
  #unwritten(collection: string, id: string): KeptRecord | undefined {
    return this.#changed.get(collection, id) ?? this.#given.get(collection, id);
  }

  /** The whole of a match of a scan, which stays in memory if there is room. */
  #kept({ collection, id, state: read }: StoredDocument, { fields }: Selection): StoredDocument | undefined {
    const state = fields === undefined ? storedState(read) : this.peek(collection, id);
    if (state) this.#recent.fill(collection, id, state);
    return this.implied.document(collection, id, state);
  }

  /** Some ids in their order: all after one, up to the last; up to the end if that is undefined. */
  #idsAfter(collection: string, after: string, tables: readonly RecordsByDocument<unknown>[]): SomeIds {
    // Each gives one page, however many ids it has: a caller may ask again after any of them.
    const pages = tables.map((records) => records.ids(collection, after, idsAtOnce));
    for (const layer of [this.#changed, this.#given])
      pages.push(layer.idsBetween(collection, after, firstEndOf(pages), idsAtOnce));
    const last = firstEndOf(pages);
    return { ids: pages.reduce(merged).filter((id) => isUpTo(id, last)), last };
  }

  #atRest(collection: string, id: string): DocumentState | undefined {
    const bytes = this.table.get(collection, id);
    return bytes && decoded(collection, id, bytes);
  }
}

/** The id up to which all pages are complete; undefined if none is full. */
const firstEndOf = (pages: readonly (readonly string[])[]): string | undefined =>
  sortStrings(pages.flatMap((ids) => ids[idsAtOnce - 1] ?? []))[0];

/** Sorted, each once. Both lists are sorted. */
function merged(some: readonly string[], others: readonly string[]): readonly string[] {
  if (others.length === 0) return some;
  if (some.length === 0) return others;
  return sortStrings([...new Set([...some, ...others])]);
}
