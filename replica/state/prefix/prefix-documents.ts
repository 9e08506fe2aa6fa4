/**
 * The documents of a prefix, and their indexes. Those that changed since the table was last written are in memory, and
 * a bounded number of those that were read lately; all others are at rest in the table.
 * P85. A document that is given to the table stays in memory until the table shows it.
 */
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { limits } from '../../../common/limits.ts';
import { checkDocumentFormat, decodeDocument } from '../../codec/document-codec.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { each, type Steps } from '../../environment/turns.ts';
import type { DocumentKey, DocumentRecord, RemovedDocument } from '../../log/log.ts';
import { idPath } from '../../query/filters/fields.ts';
import type { IndexOption } from '../../query/indexes/index-shape.ts';
import type { DocumentTable, RecordsByDocument } from '../../table/table.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings, sortStrings } from '../../values/value.ts';
import { PrefixIndexes } from '../indexes/prefix-indexes.ts';
import { DocumentMap } from './document-map.ts';
import { isWithin, type States, type StatesRange } from './overlay.ts';
import { type KnownState, RecentDocuments } from './recent-documents.ts';

/** Ids that are read from the table at a time. */
const idsAtOnce = 256;
/** A collection with at most so many documents is one range while it is in memory: they are read in a millisecond. */
const smallCollection = 4_096;
/** Bytes of documents that a scan reads from the table at a time: some hundred small ones, or a large one. */
const scannedAtOnce = 16 * 1024;
/** The same when only their checksums and formats are looked at. */
const checkedAtOnce = 128 * 1024;

export interface DocumentsOptions {
  /** What documents may take in memory that did not change. */
  readonly recentDocumentBytes: number;
  /** The indexes besides those on `_id`; none by default. */
  readonly indexes?: readonly IndexOption[];
  /** The most entries of a page of an index. */
  readonly pageEntries?: number;
}

/** All that a table keeps of a document. */
export interface KeptRecord extends DocumentRecord {
  /** P28. The removal, if the document was removed. */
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
  /** Changed since they were last given to the table. */
  #changed = new DocumentMap<KeptRecord>();
  /** Given to the table, which may not show them yet. */
  #given = new DocumentMap<KeptRecord>();
  readonly #recent: RecentDocuments;
  /** Collections that are in memory as a whole, unless recent documents were forgotten since. */
  readonly #inMemorySince = new Map<string, number>();
  /** The ids of a collection in `#changed` and `#given`, in order, until the next change. */
  #sortedIds: { readonly collection: string; readonly ids: readonly string[] } | undefined;

  constructor(table: DocumentTable, { recentDocumentBytes, indexes = [], pageEntries }: DocumentsOptions) {
    this.table = table;
    this.#recent = new RecentDocuments(recentDocumentBytes);
    const recentBytes = recentDocumentBytes * limits.recentIndexShare;
    this.indexes = new PrefixIndexes(table, { indexes, recentBytes, pageEntries });
  }

  /** @throws {MalformedBytesError} @throws {UnknownFormatError} the table's record of it does not decode */
  state(collection: string, id: string): DocumentState | undefined {
    const known = this.#unwritten(collection, id) ?? this.#recent.get(collection, id);
    if (known !== undefined) return known.state;
    const state = this.#atRest(collection, id);
    this.#recent.set(collection, id, state);
    return state;
  }

  /** A collection's documents in any order, within one turn. If they fit into memory, they stay there after a scan. */
  *states(collection: string): Iterable<readonly [string, DocumentState]> {
    const unwritten = new Map([...this.#given.ofCollection(collection), ...this.#changed.ofCollection(collection)]);
    for (const [id, { state }] of unwritten) if (state) yield [id, state];
    const others = this.#isInMemory(collection) ? this.#recent.ofCollection(collection) : this.#scan(collection);
    for (const [id, { state }] of others) if (state && !unwritten.has(id)) yield [id, state];
  }

  range(collection: string, after: string): StatesRange {
    if (after === '' && this.#isInMemory(collection)) {
      const states: StatesRange['states'][number][] = [];
      for (const entry of this.states(collection)) if (states.push(entry) > smallCollection) break;
      if (states.length <= smallCollection) return { states, last: undefined };
    }
    const { ids, last } = this.#indexedAfter(collection, after) ?? this.#idsAfter(collection, after, this.table);
    const states: StatesRange['states'][number][] = [];
    for (const id of ids) {
      const state = this.peek(collection, id);
      if (state !== undefined) states.push([id, state]);
    }
    return { states, last };
  }

  /**
   * Reads all that is at rest, in short steps, and keeps none of it.
   * @throws {MalformedBytesError} a record is damaged @throws {UnknownFormatError} another version wrote it
   */
  *check(): Steps<void> {
    for (const collection of this.table.collections())
      for (let after: string | undefined = ''; after !== undefined; ) {
        const records = this.table.states(collection, after, checkedAtOnce);
        for (const [, bytes] of records) checkDocumentFormat(bytes);
        after = records.at(-1)?.[0];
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

  /** Some ids after one: of documents, and of removed ones. */
  touchedIdsAfter(collection: string, after: string): SomeIds {
    const both = [this.table, this.table.removals].map((records) => this.#idsAfter(collection, after, records));
    const [last] = sortStrings(both.flatMap(({ last }) => last ?? []));
    return { ids: [...new Set(both.flatMap(({ ids }) => ids))].filter((id) => isWithin(id, after, last)), last };
  }

  /** As `state`, but the document drives no other one out of memory. */
  peek(collection: string, id: string): DocumentState | undefined {
    return this.#scanned(collection, id, () => this.#atRest(collection, id)).state;
  }

  /** The documents of all collections that come after a key, in the order of collections, then of ids. */
  *statesAfter(key: DocumentKey | undefined): Generator<DocumentKey & { readonly state: DocumentState }> {
    const { collection: first = '', id: after = '' } = key ?? {};
    for (const collection of this.collections()) {
      if (compareStrings(collection, first) < 0) continue;
      for (const id of this.ids(collection, collection === first ? after : '')) {
        const state = this.peek(collection, id);
        if (state !== undefined) yield { collection, id, state };
      }
    }
  }

  /** All collections, in their order. @param records those of the table that count */
  collections(records: RecordsByDocument<unknown> = this.table): readonly string[] {
    const collections = [records.collections(), this.#changed.collections(), this.#given.collections()];
    return sortStrings([...new Set(collections.flatMap((names) => [...names]))]);
  }

  /**
   * In their order; those, too, of which nothing is left, as long as the table may have them. An iteration that goes on
   * in later turns may miss documents that are added meanwhile.
   */
  *ids(collection: string, from = '', records: RecordsByDocument<unknown> = this.table): Generator<string> {
    for (let after: string | undefined = from; after !== undefined; ) {
      const { ids, last } = this.#idsAfter(collection, after, records);
      yield* ids;
      after = last;
    }
  }

  /**
   * @returns the former state
   * @throws {MalformedBytesError} @throws {UnknownFormatError} the table's record of it does not decode
   */
  put(collection: string, id: string, state: DocumentState | undefined): DocumentState | undefined {
    const known = this.#unwritten(collection, id) ?? this.#recent.peek(collection, id);
    const before = known === undefined ? this.#atRest(collection, id) : known.state;
    this.indexes.change({ collection, id, state }, before);
    this.set(collection, id, state);
    return before;
  }

  /** As `put`, if the indexes have the change. */
  set(collection: string, id: string, state: DocumentState | undefined, removed?: RemovedDocument): void {
    this.#changed.set(collection, id, { collection, id, state, removed });
    this.#sortedIds = undefined;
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
    const keep = ({ collection, id, state }: KeptRecord) => this.#recent.set(collection, id, state);
    yield* each(this.#given.values(), keep, limits.keysPerTurn);
    this.#given = new DocumentMap();
    this.#sortedIds = undefined;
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

  #isInMemory(collection: string): boolean {
    return this.#inMemorySince.get(collection) === this.#recent.forgotten;
  }

  /**
   * Like `#idsAfter`, several times as fast; without ids of which nothing is left. Undefined if the index on
   * `_id` is not whole.
   */
  #indexedAfter(collection: string, after: string): SomeIds | undefined {
    const index = this.indexes.get(collection, idPath);
    if (index === undefined) return undefined;
    const from = after === '' ? 0 : index.countWhile((_, id) => compareStrings(id, after) <= 0);
    const ids = [...index.ids(from, Math.min(index.length, from + idsAtOnce))];
    return { ids, last: from + ids.length < index.length ? ids.at(-1) : undefined };
  }

  /** Some ids in their order: all after one, up to the last; up to the end if that is undefined. */
  #idsAfter(collection: string, after: string, records: RecordsByDocument<unknown>): SomeIds {
    const atRest = records.ids(collection, after, idsAtOnce);
    const last = atRest.length < idsAtOnce ? undefined : atRest.at(-1);
    return { ids: merged(atRest, this.#idsBetween(collection, after, last)), last };
  }

  /** A scan does not drive out what is read again and again. */
  #scanned(
    collection: string,
    id: string,
    read: () => DocumentState | undefined,
  ): KnownState & { readonly isKept: boolean } {
    const known = this.#unwritten(collection, id) ?? this.#recent.peek(collection, id);
    if (known !== undefined) return { state: known.state, isKept: true };
    const state = read();
    return { state, isKept: this.#recent.fill(collection, id, state) };
  }

  /** The documents of a collection that are in the table. */
  *#scan(collection: string): Generator<readonly [id: string, state: KnownState]> {
    const { forgotten } = this.#recent;
    let isInMemory = true;
    for (let after = ''; ; ) {
      // In one turn, so that no former state is kept as the present one.
      const read = this.table.states(collection, after, scannedAtOnce).map(([id, bytes]) => {
        const known = this.#scanned(collection, id, () => decoded(collection, id, bytes));
        isInMemory &&= known.isKept;
        return [id, known] as const;
      });
      yield* read;
      const [last] = read.at(-1) ?? [];
      if (last !== undefined) after = last;
      else {
        // A client may name any collection: remember none that does not exist.
        if (isInMemory && after !== '') this.#inMemorySince.set(collection, forgotten);
        return;
      }
    }
  }

  #atRest(collection: string, id: string): DocumentState | undefined {
    const bytes = this.table.get(collection, id);
    return bytes && decoded(collection, id, bytes);
  }

  /** @param last undefined: up to the end */
  #idsBetween(collection: string, after: string, last: string | undefined): readonly string[] {
    if (this.#sortedIds?.collection !== collection) {
      const ids = new Set([...this.#changed.idsOf(collection), ...this.#given.idsOf(collection)]);
      this.#sortedIds = { collection, ids: sortStrings([...ids]) };
    }
    const { ids } = this.#sortedIds;
    const countUpTo = (id: string) =>
      partitionPoint(0, ids.length, (index) => compareStrings(ids[index] ?? '', id) <= 0);
    return ids.slice(countUpTo(after), last === undefined ? ids.length : countUpTo(last));
  }
}

function decoded(collection: string, id: string, bytes: Uint8Array): DocumentState {
  try {
    return decodeDocument(bytes);
  } catch (error) {
    const what = `the stored state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
    if (error instanceof UnknownFormatError) throw new UnknownFormatError(what, error.format);
    throw new MalformedBytesError(`${what} does not decode`, { cause: error });
  }
}

/** Both sorted; what is in both comes once. */
function merged(some: readonly string[], others: readonly string[]): readonly string[] {
  if (others.length === 0) return some;
  return sortStrings([...new Set([...some, ...others])]);
}
