/** Reads the history of a prefix by its index. The cost depends on what is returned, not on what is stored. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { decodeDocument } from '../codec/document-codec.ts';
import type { DocumentName } from '../crdt/delta.ts';
import { existingState } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { reverted } from '../crdt/reverse-delta.ts';
import type { Ancestry } from '../crdt/version.ts';
import type { SortedIndex } from '../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { versionsCollection } from '../values/collections.ts';
import type { Path } from '../values/keypath.ts';
import { compareValues } from '../values/value.ts';
import { type DocumentVersion, type HistoryStatus, historySink, type Versions } from '../versions.ts';
import { kinds } from './event-codec.ts';
import { countOf, type RecordDocuments } from './event-records.ts';
import { greatest, type SinkState, storedCount } from './sink-state.ts';
import type { StoredEvents } from './stored-events.ts';
import { decodeVersion, type StoredVersion } from './version-codec.ts';
import { versionKeys, versionsShape } from './version-index.ts';
import { decodeSight } from './version-sight.ts';

export interface VersionedPrefix {
  readonly events: StoredEvents;
  readonly ancestry: Ancestry;
  readonly documents: Pick<RecordDocuments, 'peek'> & {
    readonly indexes: { get(collection: string, path: Path): SortedIndex | undefined };
  };
}

const beyondAll = Number.POSITIVE_INFINITY;

function* numbersFrom(first: number, count: number): Generator<number> {
  for (let number = first; number < first + count; number++) yield number;
}

/** Serves only while the replica has the prefix that it had at first: another history has other numbers. */
export class StoredVersions implements Versions {
  readonly #state: { readonly prefix: VersionedPrefix };
  readonly #first: VersionedPrefix;
  /** A page needs each version of a document to work out the one before. */
  #lastAfter: { readonly number: number; readonly state: DocumentState | undefined } | undefined;

  constructor(state: { readonly prefix: VersionedPrefix }) {
    this.#state = state;
    this.#first = state.prefix;
  }

  status(): HistoryStatus | undefined {
    const sink = this.#sink;
    if (sink === undefined) return undefined;
    const [keptMilliseconds, keptBytes] = [greatest(sink, 'keptMilliseconds'), greatest(sink, 'keptBytes')];
    const { bytes, droppedUpTo } = sink;
    return { versions: storedCount(sink), bytes, keptMilliseconds, keptBytes, completeSince: droppedUpTo };
  }

  *ofDocument(document: DocumentName, below?: number): Iterable<DocumentVersion> {
    for (const number of this.#numbers([versionKeys.document(document)], below)) {
      const version = this.#version(number);
      if (version === undefined) return;
      yield version;
    }
  }

  removalsOf(document: DocumentName, below?: number): Iterable<DocumentVersion> {
    return this.#versions(this.#numbers([versionKeys.removal(document)], below));
  }

  withSight(document: DocumentName, below?: number): Iterable<DocumentVersion> {
    return this.#versions(this.#numbers([versionKeys.sight(document)], below));
  }

  undosIn(document: DocumentName, below?: number): Iterable<DocumentVersion> {
    return this.#versions(this.#numbers([versionKeys.undoIn(document)], below));
  }

  hasCompletionAfter(version: DocumentVersion): boolean {
    return this.#next(versionKeys.completion(version), version.number) !== undefined;
  }

  completionsAfter(version: DocumentVersion): Iterable<DocumentVersion> {
    return this.#later(versionKeys.completion(version), version);
  }

  *undosAndOutlivedAfter(number: number): Iterable<DocumentVersion> {
    const next = (after: number) => this.#beside(versionKeys.undoOrOutlived, after + 1, 0);
    for (let at = next(number); at !== undefined; at = next(at)) {
      // Only the first version of an undo has the key.
      const { undoes, documents } = this.#stored(at);
      yield* this.#versions(numbersFrom(at, undoes === undefined ? 1 : documents));
    }
  }

  ofCollection(collection: string, kind?: DocumentVersion['kind'], below?: number): Iterable<DocumentVersion> {
    const keys = (kind ? [kind] : kinds).map((one) => versionKeys.collection(collection, one));
    return this.#versions(this.#numbers(keys, below));
  }

  laterThan(version: DocumentVersion): Iterable<DocumentVersion> {
    return this.#later(versionKeys.document(version), version);
  }

  *#later(key: string, version: DocumentVersion): Iterable<DocumentVersion> {
    for (let at = this.#next(key, version.number); at !== undefined; at = this.#next(key, at))
      yield* this.#versions([at]);
  }

  documentAt({ collection, id }: DocumentName, number: number): StoredDocument | undefined | 'unknown' {
    const key = versionKeys.document({ collection, id });
    for (let at = this.#beside(key, number, 0); at !== undefined; at = this.#next(key, at)) {
      const version = this.#version(at);
      if (version === undefined) return 'unknown';
      if (!version.isIdle) return version.before() ?? version.after();
    }
    return this.#prefix.events.document({ collection, id });
  }

  ofTransaction(transaction: string): Iterable<DocumentVersion> | undefined {
    const [first] = this.#numbers([versionKeys.transaction(transaction)]);
    if (first === undefined) return undefined;
    const { documents } = this.#stored(first);
    return { [Symbol.iterator]: () => this.#versions(numbersFrom(first, documents)) };
  }

  firstNumberOf(transaction: string, time: number): number | undefined {
    for (const number of this.#numbers([versionKeys.transaction(transaction)]))
      if (this.#stored(number).time === time) return number;
    return undefined;
  }

  *undosOf(transaction: string): Iterable<string> {
    for (const number of this.#numbers([versionKeys.undo(transaction)])) yield this.#stored(number).transaction;
  }

  *since(milliseconds: number, below = beyondAll): Iterable<DocumentVersion> {
    const newest = Math.min(below - 1, this.#sink?.newest.count ?? 0);
    for (let at = newest; at > (this.#sink?.oldest.count ?? beyondAll); at -= 1) {
      // Unlike the times of transactions, `storedAt` never falls.
      if (this.#record(at).storedAt < milliseconds) return;
      const version = this.#version(at);
      if (version && version.time >= milliseconds) yield version;
    }
  }

  hasAttachment(id: string): boolean {
    return !this.#versions(this.#numbers([versionKeys.attachment(id)])).next().done;
  }

  get #prefix(): VersionedPrefix {
    if (this.#state.prefix === this.#first) return this.#first;
    throw new StoreUnavailableError('this replica has loaded another state while its history was read');
  }

  get #sink(): SinkState | undefined {
    return this.#prefix.events.sinks.get(historySink);
  }

  /** Newest first. Each step looks its place up anew, as the index may change between two steps. */
  *#numbers(keys: readonly string[], below = beyondAll): Generator<number> {
    const before = (number: number) => Math.max(...keys.map((key) => this.#beside(key, number, -1) ?? 0));
    for (let at = before(below); at > 0; at = before(at)) yield at;
  }

  #next(key: string, number: number): number | undefined {
    // The versions in between would be missing unnoticed.
    this.#holding(number);
    return this.#beside(key, number + 1, 0);
  }

  /** The number of a version with a key. @param step 0 for the first from a number on, -1 for the last before it */
  #beside(key: string, number: number, step: 0 | -1): number | undefined {
    const index = this.#prefix.documents.indexes.get(versionsCollection, versionsShape.path);
    if (index === undefined) throw new StoreUnavailableError('this replica is building the index of its history');
    const placeOf = (least: number) =>
      index.countWhile((other, id) => (compareValues(other, key) || countOf(id) - least) < 0);
    const place = placeOf(number);
    // To count is cheaper than to read an entry, and most keys that are asked for have none.
    const id = place === placeOf(step === 0 ? beyondAll : 0) ? undefined : index.idAt(place + step);
    return id === undefined ? undefined : countOf(id);
  }

  #holding(number: number): SinkState {
    const sink = this.#sink;
    if (sink !== undefined && number > sink.oldest.count) return sink;
    throw new StoreUnavailableError('the history has dropped its oldest versions while they were read');
  }

  #record(number: number) {
    return this.#prefix.events.event(this.#holding(number), number);
  }

  #stored(number: number): StoredVersion {
    return decodeVersion(this.#record(number).text);
  }

  *#versions(numbers: Iterable<number>): Generator<DocumentVersion> {
    for (const number of numbers) {
      const version = this.#version(number);
      if (version) yield version;
    }
  }

  /** Undefined if the document was erased since, whether or not this replica has scrubbed the record yet. */
  #version(number: number): DocumentVersion | undefined {
    const { text, keys = [] } = this.#record(number);
    const stored = decodeVersion(text);
    if (stored.isErased || this.#next(versionKeys.erasure(stored), number) !== undefined) return undefined;
    const { collection, id } = stored;
    const stateBefore = () => existingState(this.#before(stored, () => this.#after(stored, number)));
    const stateAfter = () => existingState(this.#after(stored, number));
    const documentOf = (state: DocumentState | undefined) => this.#first.events.implied.document(collection, id, state);
    return Object.assign(stored, {
      number,
      firstNumber: number - stored.index,
      isIdle: stored.kind !== 'created' && stored.former.length === 0,
      isOutlived: stored.undoes === undefined && keys.includes(versionKeys.undoOrOutlived),
      sight: () => stored.encodedSight && decodeSight(stored.encodedSight, this.#prefix.ancestry),
      before: () => documentOf(stateBefore()),
      after: () => documentOf(stateAfter()),
      stateBefore,
      stateAfter,
      documentOf,
    });
  }

  /** The document before a version's change. A reverse delta is applied to the document after it. */
  #before({ former, isPart, writes }: StoredVersion, after: () => DocumentState | undefined) {
    if (former.length === 0) return undefined;
    if (!isPart) return decodeDocument(former);
    const later = after();
    return later && reverted(later, decodeDocument(former), writes);
  }

  /**
   * The document after a version's change. Finds the next version that stores a whole document, and applies the reverse
   * deltas back from there.
   */
  #after(version: StoredVersion, number: number): DocumentState | undefined {
    if (version.kind === 'removed') return undefined;
    if (this.#lastAfter?.number !== number) {
      const next = this.#next(versionKeys.document(version), number);
      const later = next === undefined ? undefined : this.#stored(next);
      const state =
        next && later
          ? this.#before(later, () => this.#after(later, next))
          : this.#prefix.documents.peek(version.collection, version.id);
      this.#lastAfter = { number, state };
    }
    return this.#lastAfter.state;
  }
}
