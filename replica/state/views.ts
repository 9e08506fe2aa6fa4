/**
 * Read views. While a view is open, it keeps the former state of each document that changes. A view that is open for
 * too long is closed, because it takes memory.
 */

import { HistoryUnavailableError, StoreUnavailableError } from '../../common/errors.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Selection } from '../query/filters/selection.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import type { DocumentKey, DocumentReader, QueryNote } from '../query/indexes/document-reader.ts';
import type { IndexShape } from '../query/indexes/index-shape.ts';
import { LateIndexes } from '../query/indexes/late-indexes.ts';
import { OverlaidIndexes } from '../query/indexes/overlaid-indexes.ts';
import { observedSelection, readObserver } from '../query/indexes/read-observer.ts';
import { allIn, ifMatch } from '../query/indexes/scan.ts';
import type { SortedIndex } from '../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { SmallSet } from '../query/structures/small-set.ts';
import type { Path } from '../values/keypath.ts';
import type { View } from '../view.ts';
import { DocumentMap } from './prefix/document-map.ts';
import { type IdRange, inRanges, type MatchesInRange, type States, throughLayer } from './prefix/states.ts';

/** Whether a document is hidden from readers, as some states have it. */
export type Hides = (collection: string, id: string, states: Pick<States, 'state'>) => boolean;

/** A state, and whether it was hidden at that time. */
export interface FormerState {
  readonly state: DocumentState | undefined;
  readonly hidden: boolean;
}

export function shown(
  collection: string,
  id: string,
  former: FormerState,
  implied: ImpliedValues,
): StoredDocument | undefined {
  return former.hidden ? undefined : implied.document(collection, id, former.state);
}

/** The counts and indexes that belong to a reader's states. */
type KeptBeside = Pick<Required<DocumentReader>, 'count' | 'indexes' | 'index' | 'documentsWith' | 'noteQuery'> &
  Pick<DocumentReader, 'lateIndexes'>;

/** Reads the present states of the documents that exist and are not hidden. */
export class CurrentReader implements DocumentReader {
  readonly #states: States;
  readonly #hides: Hides;
  readonly #beside: KeptBeside;

  constructor(states: States, hides: Hides, beside: KeptBeside) {
    this.#states = states;
    this.#hides = hides;
    this.#beside = beside;
  }

  get implied(): ImpliedValues {
    return this.#states.implied;
  }

  former(collection: string, id: string): FormerState {
    readObserver()?.read(collection);
    const state = this.#states.state(collection, id);
    return { state, hidden: this.#hides(collection, id, this.#states) };
  }

  get(collection: string, id: string): StoredDocument | undefined {
    readObserver()?.read(collection);
    const document = this.implied.document(collection, id, this.#states.state(collection, id));
    return document && !this.#hides(collection, id, this.#states) ? document : undefined;
  }

  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    readObserver()?.read(collection);
    const match = this.#states.select(collection, id, selection);
    return match && !this.#hides(collection, id, this.#states) ? match : undefined;
  }

  all(collection: string): Iterable<StoredDocument> {
    return allIn(this, collection);
  }

  scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]> {
    return inRanges(collection, (range) => this.range(range, selection));
  }

  /** @see States.range */
  range(range: IdRange, selection: Selection): MatchesInRange {
    const { collection } = range;
    const { matches, last } = this.#states.range(range, observedSelection(collection, selection));
    return { matches: matches.filter(({ id }) => !this.#hides(collection, id, this.#states)), last };
  }

  *collections(): Iterable<string> {
    for (const name of this.#states.collections()) if (this.count(name) > 0) yield name;
  }

  count(collection: string): number {
    return this.#beside.count(collection);
  }

  indexes(collection: string): readonly IndexShape[] {
    return this.#beside.indexes(collection);
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    return this.#beside.index(collection, path);
  }

  get lateIndexes(): LateIndexes | undefined {
    return this.#beside.lateIndexes;
  }

  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    return this.#beside.documentsWith(attachment);
  }

  noteQuery(how: 'index' | 'scan', note?: QueryNote): void {
    this.#beside.noteQuery(how, note);
  }
}

/** A version of the documents. All its views share the former states, and the overlays over indexes. */
class Version {
  /** The documents that changed since. */
  readonly kept = new DocumentMap<FormerState>();
  readonly indexes: OverlaidIndexes;
  readonly #current: CurrentReader;

  constructor(current: CurrentReader) {
    this.#current = current;
    this.indexes = new OverlaidIndexes(current, this, (collection) => this.kept.idsOf(collection));
  }

  get(collection: string, id: string): StoredDocument | undefined {
    const kept = this.kept.get(collection, id);
    return kept ? shown(collection, id, kept, this.#current.implied) : this.#current.get(collection, id);
  }
}

/** The open views of one reader. */
export class Views {
  readonly #current: CurrentReader;
  readonly #now: () => number;
  readonly #maximumMilliseconds: number;
  /** Almost always one, because most views open and close in the same turn. */
  readonly #open = new SmallSet<OpenView>();
  #present: Version;

  constructor(current: CurrentReader, now: () => number, maximumMilliseconds: number) {
    this.#current = current;
    this.#present = new Version(current);
    this.#now = now;
    this.#maximumMilliseconds = maximumMilliseconds;
  }

  open(token: string): OpenView {
    const view = new OpenView(this.#current, this.#present, token, this.#now(), () => this.#open.delete(view));
    this.#open.add(view);
    return view;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Closes all views, because nobody can tell them what changes. Reading one throws a StoreUnavailableError. */
  abandonAll(): void {
    for (const view of [...this.#open]) view.abandon();
  }

  /** Saves documents for open views. Call it before the documents change, in the same turn. */
  keep(keys: readonly DocumentKey[]): void {
    if (this.#open.size === 0 || keys.length === 0) return;
    const oldest = this.#now() - this.#maximumMilliseconds;
    const versions: Version[] = [];
    for (const view of this.#open)
      if (view.openedAtMilliseconds < oldest) view.close();
      else if (view.version !== versions.at(-1)) versions.push(view.version);
    if (versions.at(-1) === this.#present) this.#present = new Version(this.#current);
    for (const { collection, id } of keys) {
      let former: FormerState | undefined;
      for (const { kept, indexes } of versions) {
        indexes.markStale(collection, id);
        if (kept.has(collection, id)) continue;
        former ??= this.#current.former(collection, id);
        kept.set(collection, id, former);
      }
    }
  }
}

export class OpenView implements View {
  readonly token: string;
  readonly openedAtMilliseconds: number;
  readonly version: Version;
  /** Its own, because only the owner of this view knows whether its work can be run again. */
  readonly lateIndexes: LateIndexes | undefined;
  readonly #current: CurrentReader;
  readonly #closed: () => void;
  #state: 'open' | 'closed' | 'abandoned' = 'open';

  constructor(
    current: CurrentReader,
    version: Version,
    token: string,
    openedAtMilliseconds: number,
    closed: () => void,
  ) {
    this.#current = current;
    this.version = version;
    this.lateIndexes = current.lateIndexes && new LateIndexes(current.lateIndexes.builds);
    this.token = token;
    this.openedAtMilliseconds = openedAtMilliseconds;
    this.#closed = closed;
  }

  get implied(): ImpliedValues {
    return this.#current.implied;
  }

  /** The document's state in this view, even if it is hidden. */
  former(collection: string, id: string): FormerState {
    this.#check();
    return this.version.kept.get(collection, id) ?? this.#current.former(collection, id);
  }

  get(collection: string, id: string): StoredDocument | undefined {
    this.#check();
    return this.version.get(collection, id);
  }

  /** The documents that changed since the view was opened. */
  changedIds(collection: string): Iterable<string> {
    this.#check();
    return this.version.kept.idsOf(collection);
  }

  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    this.#check();
    const kept = this.version.kept.get(collection, id);
    return kept
      ? ifMatch(shown(collection, id, kept, this.#current.implied), selection)
      : this.#current.select(collection, id, selection);
  }

  all(collection: string): Iterable<StoredDocument> {
    return allIn(this, collection);
  }

  /** Scans a collection. The scan may continue in later turns, because each range of ids is read within one. */
  scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]> {
    const present = (range: IdRange) => this.#current.range(range, selection);
    return inRanges(collection, (range) => {
      this.#check();
      return throughLayer(this.version.kept, range, present, (id) => this.select(collection, id, selection));
    });
  }

  *collections(): Iterable<string> {
    this.#check();
    const names = new Set([...this.#current.collections(), ...this.version.kept.collections()]);
    for (const name of names) if (this.count(name) > 0) yield name;
  }

  count(collection: string): number {
    this.#check();
    return this.version.indexes.count(collection);
  }

  indexes(collection: string): readonly IndexShape[] {
    return this.#current.indexes(collection);
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    this.#check();
    return this.version.indexes.index(collection, path);
  }

  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    return this.#current.documentsWith(attachment);
  }

  noteQuery(how: 'index' | 'scan', note?: QueryNote): void {
    this.#current.noteQuery(how, note);
  }

  close(): void {
    this.#state = 'closed';
    this.#closed();
  }

  abandon(): void {
    this.close();
    this.#state = 'abandoned';
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #check(): void {
    if (this.#state === 'open') return;
    throw this.#state === 'abandoned'
      ? new StoreUnavailableError('this replica has loaded the site anew while the operation ran', {}, 'read')
      : new HistoryUnavailableError('this operation took too long, and the version it read is gone');
  }
}
