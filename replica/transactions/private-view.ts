/** One run of a transaction's requests. Holds drafts of the documents that they write, over a view of staging. */

import { DocumentNotFoundError, PreconditionFailedError } from '../../common/errors.ts';
import type { DraftedDocument } from '../counter-guard.ts';
import type { DocumentOperations, Intent } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { updateOverImplied } from '../crdt/implied-sets.ts';
import { SeenPart } from '../crdt/seen-part.ts';
import type { Earlier, Origin, Time, Writer } from '../crdt/version.ts';
import { DraftWriter } from '../crdt/writers.ts';
import { DocumentDraft, type UpdateOperation, type WriteStrategy } from '../crdt/writes.ts';
import { each, type Steps } from '../environment/turns.ts';
import type { Eviction } from '../log/journal.ts';
import type { Token } from '../names/causality-token.ts';
import type { Selection } from '../query/filters/selection.ts';
import { type DocumentKey, indexesOf, type QueryNote } from '../query/indexes/document-reader.ts';
import { forwardingReader } from '../query/indexes/forwarding-reader.ts';
import type { IndexShape } from '../query/indexes/index-shape.ts';
import type { LateIndexes } from '../query/indexes/late-indexes.ts';
import { OverlaidIndexes } from '../query/indexes/overlaid-indexes.ts';
import { allIn, ifMatch, matchesAmong } from '../query/indexes/scan.ts';
import type { SortedIndex } from '../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { DocumentMap } from '../state/prefix/document-map.ts';
import { type OpenView, shown } from '../state/views.ts';
import type { CommitCheck, CounterPaths, DocumentWriter, RemoveOptions, Undoing } from '../transaction.ts';
import { removedAndUpserted } from '../transaction.ts';
import { isSystemCollection } from '../values/collections.ts';
import type { Path } from '../values/keypath.ts';
import { isValueObject, type ValueObject } from '../values/value.ts';
import type { EndedRun } from './check-conditions.ts';
import type { ClientSight } from './client-sight.ts';
import { type Draft, Drafts, namesOwnOrigin, undoNotAlone } from './drafts.ts';
import type { LoggedState } from './logged-state.ts';
import { type Beside, RunBasis } from './run-basis.ts';
import { RunChecks } from './run-checks.ts';
import { RunNotes } from './run-notes.ts';

export interface RunOptions {
  /** Undefined if nothing is undecided. */
  readonly beside?: Beside | undefined;
  readonly logged?: LoggedState | undefined;
  /** Undefined for an ordinary transaction. */
  readonly sight?: ClientSight | undefined;
  /** Whether an earlier run has made a check. */
  readonly wasChecked?: boolean;
  /** The time that the first run has shown to code which does not run again. This run shows it too. */
  readonly firstTime?: Time | undefined;
}

/** A `set` of an object counts too, because it drops the keys that the object lacks. */
const removesValues = (operation: UpdateOperation): boolean =>
  operation.kind === 'remove' || (operation.kind === 'set' && isValueObject(operation.value));

export class PrivateView extends RunNotes implements DocumentWriter {
  readonly basis: RunBasis;
  readonly #base: OpenView;
  #writer: Writer;
  readonly #drafts = new Drafts();
  readonly #indexes: OverlaidIndexes;
  #evictions: DocumentMap<Eviction> | undefined;
  /** Within `atomically`: what takes back each write. */
  #undos: (() => void)[] | undefined;
  readonly #logged: LoggedState | undefined;
  /** Undefined for an ordinary transaction. */
  sight: ClientSight | undefined;
  #isAsOfNow = false;
  #checks: RunChecks | undefined;
  readonly #wasChecked: boolean;
  readonly #firstTime: Time | undefined;
  /** Whether it has written to a document of which its client had not seen all. */
  #hasWrittenUnseen = false;

  /** @param name the origin, number and time that the transaction gets, unless another one is committed first */
  constructor(
    base: OpenView,
    name: { readonly origin: string; readonly number: number; readonly time: Time },
    { beside, logged, sight, wasChecked = false, firstTime }: RunOptions = {},
  ) {
    super();
    this.#wasChecked = wasChecked;
    this.#firstTime = firstTime;
    this.sight = sight;
    this.#logged = logged;
    this.basis = new RunBasis(base, beside, (collection, id) => this.sight?.noteRead(collection, id));
    this.#base = base;
    this.#indexes = new OverlaidIndexes(base, this, (collection) => this.#drafts.idsOf(collection));
    const earlier = sight?.earlierAt(name.time);
    // With the present time, a checked write wins against the values that its client had not seen (C61).
    const stamped = earlier && wasChecked ? { ...earlier, time: name.time } : earlier;
    this.#writer = new DraftWriter(name.origin, name.number, name.time, stamped);
  }

  get checks(): RunChecks {
    this.#checks ??= this.#newChecks();
    return this.#checks;
  }

  /** Whether an app's code has read something that must still be true at the commit. */
  get hasReads(): boolean {
    return this.#checks?.hasReads ?? this.#wasChecked;
  }

  get isChecked(): boolean {
    return this.#checks?.isChecked ?? this.#wasChecked;
  }

  /** C61. Whether the run has turned out to be checked, after it was backdated beneath values that it must replace. */
  get mayHideCheckedWrite(): boolean {
    return this.#hasWrittenUnseen && this.isChecked && !this.#wasChecked;
  }

  #newChecks(): RunChecks {
    const reader = forwardingReader(() => this, {
      scan: (collection, selection) => this.#scan(collection, selection),
      count: (collection) => this.#indexes.count(collection),
      index: (collection, path) => this.#indexes.index(collection, path),
    });
    const draftOf = (collection: string, id: string) => this.#drafts.get(collection, id)?.draft;
    const buildOn = (collection: string, id: string) => {
      if (!this.#drafts.has(collection, id)) this.basis.buildOn(collection, id);
    };
    return new RunChecks({ reader, draftOf, buildOn }, this.#wasChecked);
  }

  /** Call it after the last read and write. */
  get ended(): EndedRun {
    const base = this.#base;
    return {
      reads: this.checks.byCollection,
      written: this.#drafts.operations(),
      changedIds: (collection) => base.changedIds(collection),
      stagedState: (collection, id) => base.former(collection, id).state,
      formerState: (collection, id) => (this.basis.pinned(collection, id) ?? base.former(collection, id)).state,
    };
  }

  get time(): Time {
    return this.#firstTime ?? this.stampTime;
  }

  /** The time in its delta. */
  get stampTime(): Time {
    return this.#writer.time;
  }

  get earlier(): Earlier | undefined {
    return this.#writer.earlier;
  }

  get isEarlier(): boolean {
    return this.sight !== undefined;
  }

  get origin(): Origin {
    return this.#writer.origin;
  }

  get number(): number {
    return this.#writer.number;
  }

  /** The number of documents that it writes to or evicts. */
  get documentCount(): number {
    return this.#drafts.documentCount;
  }

  /** @see Drafts.checkedOperations */
  checkedOperations(): Steps<readonly DocumentOperations[]> {
    return this.#drafts.checkedOperations();
  }

  /** Whether its operations or evictions hold only for its origin. */
  get isBoundToOrigin(): boolean {
    return this.#evictions !== undefined || this.#drafts.values().some(namesOwnOrigin);
  }

  require(collection: string, id: string): void {
    this.basis.require(collection, id);
  }

  requireUnchanged(collection: string, id: string, token: Token): void {
    this.require(collection, id);
    const { state } = this.basis.former(collection, id);
    const isUnchanged = state !== undefined && this.#logged?.isLastUpTo({ collection, id }, state.lastWriter, token);
    if (!isUnchanged) throw new PreconditionFailedError(collection, id);
  }

  decides(document: StoredDocument, paths: readonly Path[]): boolean {
    return this.#logged?.decides(document, paths) ?? true;
  }

  /** The state over which it writes a document. */
  formerOf(collection: string, id: string): DocumentState | undefined {
    return this.#drafts.get(collection, id)?.draft.former;
  }

  atomically<Result>(write: () => Result): Result {
    const outer = this.#undos;
    const undos = outer ?? [];
    const { length } = undos;
    this.#undos = undos;
    try {
      return write();
    } catch (error) {
      for (const undo of undos.splice(length).reverse()) undo();
      throw error;
    } finally {
      this.#undos = outer;
    }
  }

  asOfNow<Result>(write: () => Result): Result {
    const outer = this.#isAsOfNow;
    this.#isAsOfNow = true;
    try {
      return write();
    } finally {
      this.#isAsOfNow = outer;
    }
  }

  asIfWon(collection: string, id: string): StoredDocument | undefined {
    return this.#base.implied.document(collection, id, this.#drafts.get(collection, id)?.draft.stateIfWon);
  }

  hasUnseen(collection: string, id: string, paths: readonly Path[]): boolean {
    return this.sight?.hasUnseen(collection, id, this.basis.former(collection, id), paths) ?? false;
  }

  beginUndo({ undoes, earlier }: Undoing): () => void {
    if (this.undoes !== undefined || this.documentCount > 0) throw undoNotAlone();
    [this.undoes, this.sight] = [undoes, undefined];
    this.#writer = new DraftWriter(this.origin, this.number, this.stampTime, earlier);
    return () => this.#drafts.seal();
  }

  restore(collection: string, id: string, intents: readonly Intent[]): StoredDocument | undefined {
    const { draft } = this.#draft(collection, id);
    for (const intent of intents) draft.redo(intent);
    return this.stored(collection, id);
  }

  /** Runs the checks that its requests have left, and then `check` on each change. */
  *judged(check: CommitCheck | undefined): Steps<void> {
    yield* this.commitChecks() ?? [];
    if (check) yield* each(this.changes(), (change) => check(change, this));
  }

  changes(): Iterable<DraftedDocument> {
    return this.#drafts.changes(this.#base.implied);
  }

  evictions(): readonly Eviction[] {
    return this.#evictions ? Array.from(this.#evictions, ([, , eviction]) => eviction) : [];
  }

  /** The documents that differ from those of the version over which the view was opened, or did for a while. */
  *changedIds(collection: string): Generator<string> {
    yield* this.#base.changedIds(collection);
    yield* this.#drafts.idsOf(collection);
  }

  get(collection: string, id: string): StoredDocument | undefined {
    const draft = this.#drafts.get(collection, id);
    if (!draft) return shown(collection, id, this.basis.former(collection, id), this.#base.implied);
    const { state } = draft.draft;
    return this.#base.implied.document(collection, id, state);
  }

  stored(collection: string, id: string): StoredDocument | undefined {
    const draft = this.#drafts.get(collection, id);
    const state = draft ? draft.draft.state : this.basis.former(collection, id).state;
    return this.#base.implied.document(collection, id, state);
  }

  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    if (this.#drafts.has(collection, id) || this.basis.pinned(collection, id))
      return ifMatch(this.get(collection, id), selection);
    this.basis.noteRead(collection, id);
    return this.#base.select(collection, id, selection);
  }

  all(collection: string): Iterable<StoredDocument> {
    return allIn(this, collection);
  }

  scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]> {
    this.basis.noteQuery(collection);
    return this.#scan(collection, selection);
  }

  *#scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]> {
    for (const matches of this.#base.scan(collection, selection))
      yield matches.filter(({ id }) => !this.#drafts.has(collection, id));
    const drafts = Array.from(this.#drafts.idsOf(collection), (id) => this.get(collection, id));
    yield* matchesAmong(drafts, selection);
  }

  *collections(): Iterable<string> {
    for (const name of new Set([...this.#base.collections(), ...this.#drafts.collections()]))
      for (const _ of this.all(name)) {
        yield name;
        break;
      }
  }

  count(collection: string): number {
    this.basis.noteQuery(collection);
    return this.#indexes.count(collection);
  }

  indexes(collection: string): readonly IndexShape[] {
    return indexesOf(this.#base, collection);
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    this.basis.noteQuery(collection);
    return this.#indexes.index(collection, path);
  }

  get lateIndexes(): LateIndexes | undefined {
    return this.#base.lateIndexes;
  }

  loggedIndex(collection: string, path: Path): SortedIndex | undefined {
    return this.#logged?.index(collection, path);
  }

  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    return this.#base.documentsWith(attachment);
  }

  noteQuery(how: 'index' | 'scan', note?: QueryNote): void {
    this.#base.noteQuery(how, note);
  }

  /** The draft of a document that is about to be written. */
  #draft(collection: string, id: string): Draft {
    this.#drafts.checkOpen(collection);
    this.#indexes.markStale(collection, id);
    const existing = this.#drafts.get(collection, id);
    this.#undos?.push(this.#savepoint(collection, id));
    const draft = existing ?? this.#newDraft(collection, id);
    draft.draft.isAsOfNow = this.#isAsOfNow;
    draft.draft.mustShow = this.isChecked;
    this.#hasWrittenUnseen ||= draft.draft.hasUnseen;
    return draft;
  }

  #newDraft(collection: string, id: string): Draft {
    const former = this.basis.former(collection, id);
    this.#drafts.countDocument(collection, former.state);
    const sight = this.sight && !isSystemCollection(collection) ? this.sight.of(collection, id, former) : undefined;
    const made: Draft = {
      draft: new DocumentDraft(former.state, this.#writer, sight && new SeenPart(former.state, this.#writer, sight)),
      upserted: false,
      removed: false,
    };
    made.draft.keepsHistory = !!this.#logged?.keepsHistory && !isSystemCollection(collection);
    this.#drafts.set(collection, id, made);
    return made;
  }

  #savepoint(collection: string, id: string): () => void {
    const restore = this.#drafts.savepoint(collection, id);
    return () => {
      restore();
      this.#indexes.markStale(collection, id);
    };
  }

  upsert(
    collection: string,
    id: string,
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: CounterPaths,
    defaults?: ValueObject,
  ): StoredDocument {
    // Ask before `#draft`, which makes the document visible.
    const hidden = !this.#drafts.has(collection, id) && this.basis.former(collection, id).hidden;
    const draft = this.#draft(collection, id);
    if (draft.removed) throw removedAndUpserted(collection, id);
    draft.upserted = true;
    draft.draft.upsert(fields, strategy, isCounter, hidden || undefined, defaults);
    return this.#written(collection, id);
  }

  update(
    collection: string,
    id: string,
    operations: readonly UpdateOperation[],
    isCounter: CounterPaths,
  ): StoredDocument {
    if (!this.get(collection, id)) throw new DocumentNotFoundError(collection, id);
    if (this.sight && operations.some(removesValues)) this.#checkCanRemove(collection, id);
    const { draft } = this.#draft(collection, id);
    updateOverImplied(draft, this.#base.implied.fieldsOf(collection), operations, isCounter);
    return this.#written(collection, id);
  }

  remove(collection: string, id: string, options?: RemoveOptions): boolean {
    const isRecorded = options?.evenIfMissing && this.#logged?.keepsHistory;
    if (!isRecorded && !this.get(collection, id)) return false;
    this.#checkCanRemove(collection, id);
    const draft = this.#draft(collection, id);
    if (draft.upserted) throw removedAndUpserted(collection, id);
    draft.removed = true;
    draft.draft.remove(options?.endsCreation);
    return true;
  }

  #checkCanRemove(collection: string, id: string): void {
    if (!this.#isAsOfNow && !isSystemCollection(collection)) this.sight?.checkCanRemove(collection, id);
  }

  redo(collection: string, id: string, intent: Intent): void {
    this.#draft(collection, id).draft.redo(intent);
  }

  isRemoved(collection: string, id: string): boolean {
    return this.#drafts.get(collection, id)?.removed ?? false;
  }

  evict(collection: string, id: string): boolean {
    const document = this.get(collection, id);
    if (!document) return false;
    this.#evictions ??= new DocumentMap();
    if (!this.#evictions.has(collection, id)) this.#drafts.countDocument(collection, document.state);
    this.#evictions.set(collection, id, { collection, id, lastWriter: document.state.lastWriter });
    return true;
  }

  #written(collection: string, id: string): StoredDocument {
    const document = this.get(collection, id);
    if (!document) throw new DocumentNotFoundError(collection, id);
    return document;
  }
}
