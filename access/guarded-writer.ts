/**
 * Writes documents as far as a principal may change them. A refused write throws, and with it the whole operation is
 * dropped. Whoever catches the error must have made the write within `atomically`.
 * A11. The rules judge each run of a request: the one at commit sees what others wrote meanwhile.
 */

import { DocumentNotFoundError, NotUniqueError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import type { DefinedCollections } from '../definitions/definitions.ts';
import type { Checks } from '../replica/checks.ts';
import { dividedMapsWritten } from '../replica/crdt/unsettled.ts';
import type { Time } from '../replica/crdt/version.ts';
import type { UpdateOperation, WriteStrategy } from '../replica/crdt/writes.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { Token } from '../replica/names/causality-token.ts';
import type { FieldPattern } from '../replica/query/hidden-fields.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { CounterPaths, DocumentWriter } from '../replica/transaction.ts';
import { isSystemCollection, uploadsCollection } from '../replica/values/collections.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import { checkUploader, uploadId } from './attachments.ts';
import { type Completed, createdDocument, updateCompleted, upsertCompleted } from './completed-writes.ts';
import { checkNotErased, requestErasure } from './erasure.ts';
import { GuardedReader } from './guarded-reader.ts';
import { withLeaves } from './judged-fields.ts';
import { type MigratedWrite, MigratedWrites } from './migrated-writes.ts';
import { isNamedByHidden } from './named-ids.ts';
import { removeAndDefer } from './pending-removals.ts';
import { type Refusal, refusalIn, takenId } from './refusals.ts';
import { removeWithDependents, type UnseenWrites } from './removal.ts';
import type { Rights } from './rights.ts';
import type { ServerValues } from './server-values.ts';
import { goneMeanwhile, ShownRowChecks, type ShownRows } from './shown-rows.ts';
import { checkFields, checkOperations, isVisible, seen, shownPart } from './sight.ts';
import { updateKeepingUnseen, upsertKeepingUnseen } from './unseen-values.ts';
import { unusedCollection, unusedMark } from './unused.ts';
import type { Referred, Written } from './verdicts.ts';
import { leavesOf } from './writes.ts';
import { checkAttachments } from './written-attachments.ts';

/** Learns which documents somebody tries to write to, whether or not the rules allow it. */
export interface Touched {
  add(collection: string, id: string): void;
  /** Receives the full reason of a refusal, including the details that the client must not learn. */
  refused(refusal: Refusal): void;
}

/** Times the checks of the rules, for a trace. */
export interface RuleObserver {
  judge<Result>(check: () => Result): Result;
}

/**
 * What a definition adds to a write. A rule's filter sees these values, but only the fields that the user gave need the
 * right to be written.
 */
export interface Completion {
  readonly values: ServerValues;
  /** Whether the upsert is a creation, which fails if its id is taken. */
  readonly isCreation?: boolean | undefined;
  /** The members of sets that an upsert removes. Rules judge these like given fields. */
  readonly discarded?: readonly Path[] | undefined;
  /** The operations that bring the written fields into the form of their definition first. Rules do not judge these. */
  readonly conversions?: ((before: StoredDocument, isEarlier?: boolean) => readonly UpdateOperation[]) | undefined;
  readonly migration?: MigratedWrite | undefined;
  /** Receives each outcome of a write that the rules have allowed. The documents include their hidden fields. */
  written(before: StoredDocument | undefined, after: StoredDocument): void;
}

type Check = (outcome: StoredDocument, referred: Referred) => void;

const noPaths: readonly Path[] = [];

export class GuardedWriter extends GuardedReader {
  #migrations: MigratedWrites | undefined;
  readonly #writer: DocumentWriter;
  readonly #touched: Touched | undefined;
  readonly #observer: RuleObserver | undefined;
  readonly #mutation: string | undefined;
  #hasCommitChecks = false;

  /** @param mutation the custom mutation that makes the writes, for `through` */
  constructor(
    writer: DocumentWriter,
    rights: Rights,
    subject: string | undefined,
    touched?: Touched,
    observer?: RuleObserver,
    mutation?: string,
  ) {
    super(writer, rights, subject);
    this.#writer = writer;
    this.#touched = touched;
    this.#observer = rights.isUnlimited ? undefined : observer;
    this.#mutation = mutation;
  }

  /** @see DocumentWriter.time */
  get time(): Time {
    return this.#writer.time;
  }

  /** @see DocumentWriter.checks */
  get checks(): Checks {
    return this.#writer.checks;
  }

  /** No rule judges these writes. */
  get migrations(): MigratedWrites {
    this.#migrations ??= new MigratedWrites(this.#writer, this.isUnlimited, () => this.forgetSearches());
    return this.#migrations;
  }

  get shownRows(): ShownRows {
    const checks = this.#shownRowChecks();
    if (this.holdings === undefined) return checks;
    // A row that the device showed may be missing here only because the device had it from another site.
    return {
      checkUpsert: (row, device, ifRemoved) => {
        if (device.showed(row)) this.#checkHeld(row);
        checks.checkUpsert(row, device, ifRemoved);
      },
      checkRemoval: (row, wasShown, doubts) => {
        this.#checkHeld(row);
        checks.checkRemoval(row, wasShown, doubts);
      },
      checkUnmatched: (row, write) => {
        this.#checkHeld(row);
        checks.checkUnmatched(row, write);
      },
    };
  }

  /** @throws if only another site can judge a write to this document, which should exist */
  #checkHeld(row: DocumentKey): void {
    if (this.holdings === undefined) return;
    this.holdings.checkWrite(row.collection);
    if (this.#writer.isRemoved(row.collection, row.id) || this.has(row.collection, row.id)) return;
    if (!this.wasRemoved(row)) this.holdings.checkUnknown(row);
  }

  /** Whether this site has had the document, and the principal may know that it is removed. */
  wasRemoved(row: DocumentKey): boolean {
    return this.#writer.sight?.removedDocument(row) !== undefined && this.isKnownAsRemoved(row);
  }

  /** @see ShownRowChecks.isKnownAsRemoved */
  isKnownAsRemoved(row: DocumentKey): boolean {
    return this.#shownRowChecks().isKnownAsRemoved(row);
  }

  #shownRowChecks(): ShownRowChecks {
    return new ShownRowChecks(this.#writer, this.rights, (document) => this.#isVisible(document), this.#mutation);
  }

  /** @see Rights.undefinedFields */
  undefinedFields(collection: string): FieldPattern | undefined {
    return this.rights.undefinedFields(collection);
  }

  /** Migrates a stored document before a write to it. Does nothing if the principal does not see the document. */
  backfill(write: MigratedWrite, id: string): void {
    const document = this.has(write.definition.name, id) && this.#writer.get(write.definition.name, id);
    if (document) this.migrations.prepare(write, document);
  }

  /** @see DocumentWriter.require */
  require(collection: string, id: string): void {
    this.#writer.require(collection, id);
  }

  /**
   * Rolls a write back if it throws: rules and definitions judge a write after it is made, and a resolver may catch
   * their error and go on.
   * @see DocumentWriter.atomically
   */
  atomically<Result>(write: () => Result): Result {
    try {
      return this.#writer.atomically(write);
    } catch (error) {
      this.forgetSearches();
      throw error;
    }
  }

  /**
   * @param check gets the document as the transaction leaves it, with hidden fields. After a backdated write, it also
   * gets the document as if that write had won all its conflicts
   * @see DocumentWriter.atCommit
   */
  atCommit({ collection, id }: DocumentKey, check: (document: StoredDocument | undefined) => void): void {
    // Later requests have writers of their own, and may change what rules find.
    if (!this.#hasCommitChecks) this.#writer.atCommit(() => this.forgetSearches());
    this.#hasCommitChecks = true;
    this.#writer.atCommit(() => {
      const won = this.#writer.asIfWon(collection, id);
      if (won !== undefined) check(won);
      check(this.#writer.get(collection, id));
    });
  }

  /** The part of it that the principal would see. @see DocumentWriter.asIfWon */
  asIfWon(collection: string, id: string): StoredDocument | undefined {
    const won = this.#writer.asIfWon(collection, id);
    return won && this.#shown(won);
  }

  /** Whether the principal sees a document, and this transaction has not removed it. */
  has(collection: string, id: string): boolean {
    return !this.#writer.isRemoved(collection, id) && this.get(collection, id) !== undefined;
  }

  /** Whether any document has the id, even a hidden one, or had it when this transaction began. */
  isTaken(collection: string, id: string): boolean {
    return this.#writer.stored(collection, id) !== undefined || this.#writer.isRemoved(collection, id);
  }

  /**
   * Does nothing if the principal does not see the document: the write that follows tells so, as for a missing one.
   * @see DocumentWriter.requireUnchanged
   */
  requireUnchanged(collection: string, id: string, token: Token): void {
    this.#touched?.add(collection, id);
    if (this.#visible(collection, id) !== undefined) this.#writer.requireUnchanged(collection, id, token);
  }

  /**
   * @throws {AttachmentNotFoundError} also if it exists, and the principal may not use it
   * @throws {BadUserInputError} a field is hidden from the principal
   * @throws {ForbiddenError} A6. also if the id belongs to a document that the principal does not see, or if such
   * documents still name it (R3): the error does not say which
   * @throws {TypeMismatchError} @throws {TransactionConflictError} this transaction has removed the document
   */
  upsert(
    collection: string,
    id: string,
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: CounterPaths,
    defaults?: ValueObject,
    completion?: Completion,
  ): StoredDocument {
    const { rights } = this;
    this.#touched?.add(collection, id);
    this.holdings?.checkWrite(collection);
    this.#writer.sight?.noteWrite({ collection, id }, 'upsert');
    checkAttachments(this, this.#writer, { collection, id }, fields);
    this.#noting(() => checkFields(rights, collection, fields));
    const before = this.#writer.stored(collection, id);
    const isTaken = before
      ? completion?.isCreation || !this.#isVisible(before)
      : isNamedByHidden(rights, { collection, id }, this.#writer);
    // An evicted document counts as absent, so each strategy writes to it.
    const isAbsent = strategy !== 'MERGE' && this.#writer.get(collection, id) === undefined;
    const discarded = completion?.discarded ?? [];
    const effect = isAbsent || discarded.length > 0 ? 'MERGE' : strategy;
    const completed =
      this.#noting(() => completion?.values.fields(fields, effect, isTaken ? undefined : before)) ?? fields;
    if (isTaken)
      this.#noting(() => {
        const created = createdDocument(collection, id, completed, isCounter, defaults);
        rights.checkUpsert(undefined, created, fields, this.referred, this.#mutation);
        if (completion?.isCreation) throw new NotUniqueError(collection, id, ['_id']);
        throw takenId(collection, id, before ? 'taken' : 'named');
      });
    const former = before && this.#noting(() => rights.former(before, () => leavesOf(fields), this.referred));
    // An upsert without fields would replace the root's presence entries, which show that a document is a remnant or
    // has two creators. The document would then escape the stricter rules (R1, R2), so that upsert writes nothing.
    const isIdle = before !== undefined && !this.isUnlimited && Object.keys(fields).length === 0;
    const how = isIdle ? 'INSERT_IF_ABSENT' : strategy;
    if (before) this.#convert(before, isCounter, completion);
    const removals = discarded.map((path) => ({ kind: 'remove', path }) as const);
    if (removals.length > 0) this.#writer.update(collection, id, removals, isCounter);
    const write = this.#completed({ collection, id }, isCounter, completion);
    const after = upsertCompleted(write, upsertKeepingUnseen(rights, before, completed), how, defaults);
    const judged = withLeaves(fields, discarded);
    return this.#finish(before, after, completion, (outcome, referred) =>
      rights.checkUpsert(former, outcome, judged, referred, this.#mutation),
    );
  }

  /**
   * @throws {AttachmentNotFoundError} also if it exists, and the principal may not use it
   * @throws {BadUserInputError} a field is hidden from the principal
   * @throws {ForbiddenError} @throws {DocumentNotFoundError} @throws {TypeMismatchError}
   */
  update(
    collection: string,
    id: string,
    operations: readonly UpdateOperation[],
    isCounter: CounterPaths,
    completion?: Completion,
  ): StoredDocument {
    this.#touched?.add(collection, id);
    if (operations.some(setsObject)) {
      const values = operations.flatMap((operation) => (operation.kind === 'set' ? [operation.value] : []));
      checkAttachments(this, this.#writer, { collection, id }, values);
    }
    this.#noting(() => checkOperations(this.rights, collection, operations));
    const before = this.#visible(collection, id);
    if (before === undefined) {
      this.checkNotErased(collection, id);
      throw new DocumentNotFoundError(collection, id, this.#writer.isEarlier ? goneMeanwhile : undefined);
    }
    const written = () => operations.map(({ path }) => path);
    const former = this.#noting(() => this.rights.former(before, written, this.referred));
    const completed = this.#noting(() => completion?.values.operations(operations, before)) ?? operations;
    this.#convert(before, isCounter, completion);
    const keeping = updateKeepingUnseen(this.rights, before, completed);
    const after = updateCompleted(this.#completed(before, isCounter, completion), keeping);
    return this.#finish(before, after, completion, (outcome, referred) =>
      this.rights.checkUpdate(former, outcome, operations, referred, this.#mutation),
    );
  }

  /**
   * False if the principal does not see the document, or if it stays for writes that its client had not seen.
   * @param definitions say what happens to the documents that refer to it
   * @throws {ForbiddenError} @throws {TransactionConflictError} this transaction has upserted it
   * @throws {PayloadTooLargeError} too many documents refer to it
   */
  *remove(
    collection: string,
    id: string,
    definitions: DefinedCollections,
    unseenWrites: UnseenWrites = 'keep',
  ): Steps<boolean> {
    const before = this.#removable(collection, id);
    if (before === undefined) return false;
    // Verdicts from before the removal do not hold for what it leaves.
    const sight = (one: StoredDocument) => seen(this.rights, one, this.#writer);
    const onWritten = (written: DocumentKey) => this.#touched?.add(written.collection, written.id);
    const removal = { writer: this.#writer, definitions, sight, unseenWrites, onWritten };
    const isRemoved = yield* removeWithDependents(before, removal);
    this.forgetSearches();
    return isRemoved;
  }

  /** Like `remove`, for any number of dependents, which a job then takes. @see removeAndDefer */
  *removeAndDefer(document: DocumentKey, definitions: DefinedCollections, urgent: ReadonlySet<string>): Steps<void> {
    if (!this.#removable(document.collection, document.id)) return;
    yield* removeAndDefer(this.#writer, definitions, document, urgent);
    this.forgetSearches();
  }

  /** Needs the right to remove. Only the admin erases a document that is gone. @throws {ForbiddenError} */
  erase({ collection, id }: DocumentKey, subject: string | undefined): boolean {
    if (!this.#removable(collection, id) && !this.isUnlimited) return false;
    requestErasure(this.#writer, { collection, id }, subject);
    this.forgetSearches();
    return true;
  }

  /** @see checkNotErased */
  checkNotErased(collection: string, id: string): void {
    checkNotErased(this.#writer, { collection, id });
  }

  #removable(collection: string, id: string): StoredDocument | undefined {
    this.#touched?.add(collection, id);
    const document = this.#visible(collection, id);
    if (document) this.#noting(() => this.rights.checkRemove(document, this.referred, this.#mutation));
    return document;
  }

  /** Needs the right to remove: others do not see the document here any more. @throws {ForbiddenError} */
  evict(collection: string, id: string): boolean {
    if (!this.#removable(collection, id)) return false;
    this.forgetSearches();
    return this.#writer.evict(collection, id);
  }

  /**
   * Adds the record of an attachment to a system collection, and notes that the principal uploaded it. An equal upload
   * is written like the first one, so that nothing tells whether somebody was faster.
   * @throws {UnauthenticatedError} nobody is signed in
   */
  addUpload(collection: string, attachment: string, record: ValueObject): void {
    invariant(isSystemCollection(collection), 'rules decide about all other collections');
    checkUploader(this.rights, this.subject);
    this.#touched?.add(collection, attachment);
    const note = uploadId(attachment, this.subject);
    const isSecond = this.#writer.get(collection, attachment) && !this.#writer.get(uploadsCollection, note);
    // The record of an unused attachment is written again, so that it survives if another replica is removing it
    // concurrently.
    const isUnused = unusedMark(this.#writer, attachment) !== undefined;
    this.#writer.upsert(collection, attachment, record, isUnused ? 'MERGE' : 'INSERT_IF_ABSENT', () => false);
    if (isUnused) this.#writer.remove(unusedCollection, attachment);
    // The admin needs no note of an upload, but the note keeps other users from having the file discarded.
    const strategy = this.subject === undefined && !isUnused ? 'INSERT_IF_ABSENT' : 'MERGE';
    this.#writer.upsert(uploadsCollection, note, isSecond ? { isSecond: true } : {}, strategy, () => false);
  }

  #convert(before: StoredDocument, isCounter: CounterPaths, completion: Completion | undefined): void {
    const { collection, id } = before;
    const operations = completion?.conversions?.(before, this.#writer.isEarlier);
    if (operations?.length && this.has(collection, id)) this.#writer.update(collection, id, operations, isCounter);
  }

  #completed({ collection, id }: DocumentKey, isCounter: CounterPaths, completion: Completion | undefined): Completed {
    const writer = this.#writer;
    const serverPaths = (writer.isEarlier && completion?.values.paths) || noPaths;
    return { writer, collection, id, isCounter, serverPaths };
  }

  /**
   * Migrates and judges a write that has been made. A value that loses a conflict may be shown later, so a backdated
   * write is judged twice: as if it had won, and as it has merged.
   */
  #finish(before: StoredDocument | undefined, made: StoredDocument, completion: Completion | undefined, check: Check) {
    const migrated = completion?.migration && this.migrations.complete(completion.migration, before, made);
    const after = this.#united(before, migrated?.after ?? made);
    const won = this.#writer.asIfWon(after.collection, after.id);
    if (won !== undefined) this.#judgeOutcome({ before, after: won }, check);
    this.#judgeOutcome({ before, after }, check);
    if (migrated?.refusal) throw migrated.refusal;
    if (won !== undefined) completion?.written(before, won);
    completion?.written(before, after);
    return this.#shown(after);
  }

  #judgeOutcome(written: Written, check: Check): void {
    if (!this.rights.followsReferences) {
      this.#noting(() => check(written.after, this.#writer));
      return;
    }
    const { verdicts } = this.plans;
    this.forgetSearches(verdicts);
    verdicts.afterWrite(written, () => this.#noting(() => check(written.after, verdicts)));
  }

  /** Runs a check of the rules. Own code may catch its error, so a refusal is noted here. */
  #noting<Result>(check: () => Result): Result {
    try {
      return this.#observer ? this.#observer.judge(check) : check();
    } catch (error) {
      const refusal = refusalIn(error);
      if (refusal !== undefined) this.#refused(refusal);
      throw error;
    }
  }

  #refused(refusal: Refusal): void {
    this.#touched?.refused(refusal);
    this.rights.decisions?.refused(refusal);
  }

  /** R2. Marks the written maps on which two creators disagree: this writer knew both. */
  #united(before: StoredDocument | undefined, after: StoredDocument): StoredDocument {
    const keys = before ? dividedMapsWritten(before.state, after.state) : [];
    if (keys.length === 0) return after;
    const maps = Object.fromEntries(keys.map((key) => [key, {}]));
    return this.#writer.upsert(after.collection, after.id, maps, 'MERGE', () => false);
  }

  #isVisible(document: StoredDocument): boolean {
    return this.#noting(() => isVisible(this.rights, document, this.referred));
  }

  #visible(collection: string, id: string): StoredDocument | undefined {
    this.#checkHeld({ collection, id });
    this.#writer.sight?.noteWrite({ collection, id }, 'edit');
    const document = this.#writer.isRemoved(collection, id) ? undefined : this.#writer.get(collection, id);
    if (document === undefined || this.#isVisible(document)) return document;
    const refusal = (this.#touched ?? this.rights.decisions) && this.rights.whyHidden(document, this.referred);
    if (refusal !== undefined) this.#refused(refusal);
    return undefined;
  }

  /** The written document, also if the principal does not see it any more: this is what the principal wrote. */
  #shown(after: StoredDocument): StoredDocument {
    return shownPart(this.rights, after, this.referred);
  }
}

/** Whether an operation sets a value that may be an attachment, or contain one. */
const setsObject = (operation: UpdateOperation): boolean =>
  operation.kind === 'set' && typeof operation.value === 'object' && operation.value !== null;
