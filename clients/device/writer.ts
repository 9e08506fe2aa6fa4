/** The writes of one operation, in a layer of their own. Rules and unique keys are left to the server. */

import type { Completion } from '../../access/guarded-writer.ts';
import { nobody, ServerValues } from '../../access/server-values.ts';
import { checkFields, checkOperations } from '../../access/sight.ts';
import { DocumentNotFoundError, NotUniqueError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { withImplied } from '../../definitions/implied-defaults.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import { memberAt } from '../../definitions/required.ts';
import { clearing } from '../../definitions/sets.ts';
import { timeAt } from '../../replica/crdt/clock.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { Time } from '../../replica/crdt/version.ts';
import { DocumentDraft, type UpdateOperation, type WriteStrategy } from '../../replica/crdt/writes.ts';
import { done, type Steps } from '../../replica/environment/turns.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { type CounterPaths, removedAndUpserted } from '../../replica/transaction.ts';
import { isWithin, type Path, readKeypath } from '../../replica/values/keypath.ts';
import { attachmentsIn, type Value, type ValueObject } from '../../replica/values/value.ts';
import type { SharedWriter } from '../../resolvers/shared-context.ts';
import { ByDocument } from './keyed.ts';
import { Layer } from './layer.ts';
import { type Ground, hasId, LocalReader } from './reader.ts';
import type { IdRead } from './reads.ts';
import { NotSyncedError, needsServer } from './results.ts';
import { isGenerated, isProvisional, localWriter, type Row, type Slot, WrittenRow } from './row.ts';
import type { RowNumbers } from './row-numbers.ts';
import { ShownRowNotes } from './shown-rows.ts';
import type { Replaced } from './store.ts';

export class LocalWriter extends LocalReader implements SharedWriter {
  readonly time: Time;
  readonly writes: ByDocument<Slot>;
  /** The keypaths whose values it replaces or removes, without those that the server sets. */
  readonly replaced: Replaced[] = [];
  /**
   * The documents that the mutation creates under a chosen id, or with a reserved number. Later mutations may
   * build on them, and are refused if this one is.
   */
  readonly created: IdRead[] = [];
  /** All documents that it creates for certain, also by an upsert or under a generated id. */
  readonly introduced: IdRead[] = [];
  readonly shownRows = new ShownRowNotes(({ collection, id }) => Boolean(this.slot(collection, id)));
  /** Whether it has come to a removal in a collection that has dependents. */
  mayCascade = false;
  /** Whether the root field that runs has an optimistic function. */
  isOptimistic = false;
  /** The ids that count as free although no scope says so. */
  readonly #free = new ByDocument<'generated' | 'guessed'>();
  readonly #upserted = new ByDocument<true>();
  readonly #undos: (() => void)[] = [];
  readonly #checks: (() => void)[] = [];
  readonly #numbers: RowNumbers;

  /** @param writtenAt in milliseconds since 1970 */
  constructor(ground: Ground, writtenAt: number, numbers: RowNumbers) {
    const version = new Layer(ground.version);
    super({ ...ground, version });
    this.writes = version.writes;
    this.time = timeAt(writtenAt);
    this.#numbers = numbers;
  }

  override get(collection: string, id: string): Row | undefined {
    return this.#free.in(collection).has(id) ? (this.slot(collection, id) ?? undefined) : super.get(collection, id);
  }

  has(collection: string, id: string): boolean {
    return this.get(collection, id) !== undefined;
  }

  /** Is asked of each generated id. A row that has it is this operation's own, which the server has confirmed. */
  isTaken(collection: string, id: string): boolean {
    this.#set(this.#free.in(collection), id, 'generated');
    return false;
  }

  willUpsert(collection: string, id: string): void {
    const { coverage } = this.ground;
    if (this.#free.in(collection).has(id) || coverage.covers(collection, hasId(id), this)) return;
    this.#set(this.#free.in(collection), id, 'guessed');
  }

  upsert(
    collection: string,
    id: string,
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: CounterPaths,
    defaults?: ValueObject,
    completion?: Completion,
  ): Row {
    this.#checkAttachments(fields);
    checkFields(this, collection, fields);
    if (this.writes.in(collection).get(id) === null) throw removedAndUpserted(collection, id);
    if (completion?.isCreation && this.has(collection, id)) throw new NotUniqueError(collection, id, ['_id']);
    if (completion?.isCreation && this.#free.in(collection).get(id) !== 'generated')
      this.created.push({ collection, id });
    this.#set(this.#upserted.in(collection), id, true);
    const isGuessed = this.#free.in(collection).get(id) === 'guessed';
    try {
      return this.#write({ collection, id }, completion, (draft, before) => {
        const discarded = completion?.discarded ?? [];
        const effect = before === undefined || discarded.length > 0 ? 'MERGE' : strategy;
        const completed = completion?.values.fields(fields, effect, before) ?? fields;
        for (const path of discarded) draft.update({ kind: 'remove', path }, isCounter);
        draft.upsert(completed, strategy, isCounter, undefined, defaults);
        if (before === undefined && !isGuessed) this.introduced.push({ collection, id });
        // Later mutations may find the row by its number, which names another document if this creation is refused.
        if (before === undefined && this.#numbers.give({ collection, id }, draft))
          this.created.push({ collection, id });
      });
    } catch (error) {
      // The document may exist, and have what the write lacks.
      if (isGuessed && !completion?.isCreation) this.cover(collection, hasId(id));
      throw error;
    }
  }

  update(
    collection: string,
    id: string,
    operations: readonly UpdateOperation[],
    isCounter: CounterPaths,
    completion?: Completion,
  ): Row {
    for (const operation of operations) if (operation.kind === 'set') this.#checkAttachments(operation.value);
    checkOperations(this, collection, operations);
    return this.#write({ collection, id }, completion, (draft, before) => {
      if (before === undefined) throw new DocumentNotFoundError(collection, id);
      for (const one of completion?.values.operations(operations, before) ?? operations) draft.update(one, isCounter);
    });
  }

  /** `onRemove` reaches the rows that the device has. The server sees to the others. */
  remove(collection: string, id: string): Steps<boolean> {
    this.mayCascade ||= Boolean(this.context.definitions.get(collection)?.dependents?.length);
    const row = this.get(collection, id);
    const removed = row ? [this.#drop(row)] : [];
    for (const target of removed)
      for (const dependents of this.context.definitions.get(target.collection)?.dependents ?? [])
        for (const other of this.present(dependents.collection, refersTo(dependents.path, target.id)))
          if (dependents.onRemove === 'clear') this.#clear(other, dependents.path, target.id);
          else removed.push(this.#drop(other));
    return done(row !== undefined);
  }

  atomically<Result>(write: () => Result): Result {
    const { length } = this.#undos;
    try {
      return write();
    } catch (error) {
      for (const undo of this.#undos.splice(length).reverse()) undo();
      throw error;
    }
  }

  atCommit({ collection, id }: DocumentKey, check: (document: StoredDocument | undefined) => void): void {
    this.#checks.push(() => check(this.get(collection, id)));
    this.#undos.push(() => this.#checks.pop());
  }

  /**
   * Takes back the rows that an upsert took for new, and that lie outside the scopes: the server may have more of them.
   * @returns whether there were any
   */
  dropGuesses(): boolean {
    let hasDropped = false;
    this.#free.each((collection, id, reason) => {
      const row = reason === 'guessed' && this.writes.in(collection).get(id);
      if (row && !this.ground.coverage.mayHold(row, this)) hasDropped = this.writes.in(collection).delete(id);
    });
    return hasDropped;
  }

  /** Runs the checks of `mustExist`, as far as their targets are covered. */
  commit(): void {
    for (const check of this.#checks)
      try {
        check();
      } catch (error) {
        if (!(error instanceof NotSyncedError)) throw error;
      }
  }

  evict(): never {
    return this.miss(needsServer('an eviction'));
  }

  asIfWon(): undefined {}

  require(): void {}

  requireUnchanged(): void {}

  #checkAttachments(value: Value): void {
    for (const id of attachmentsIn(value)) this.accessTo(id);
  }

  #drop(row: Row): Row {
    const { collection, id } = row;
    if (this.#upserted.in(collection).has(id)) throw removedAndUpserted(collection, id);
    this.reads.ids.push(row);
    this.replaced.push({ collection, id, path: [] });
    this.#set(this.writes.in(collection), id, null);
    return row;
  }

  #clear(row: Row, path: Path, removedId: string): void {
    const definition = this.context.definitions.get(row.collection);
    this.#write(row, undefined, (draft, before = row) => {
      const stamps = definition ? new ServerValues(definition, nobody, this.time).stampsOf(before) : [];
      for (const operation of [...clearing(before, path, removedId), ...stamps]) draft.update(operation, () => false);
    });
  }

  /** Makes a tree of the row, as the server's writes need one, and a row of the tree that they leave. */
  #write(
    { collection, id }: DocumentKey,
    completion: Completion | undefined,
    write: (draft: DocumentDraft, before: StoredDocument | undefined) => void,
  ): Row {
    const row = this.get(collection, id);
    const isCounter = (path: Path) => this.context.definitions.isCounter(collection, path);
    const former = new DocumentDraft(undefined, localWriter);
    if (row)
      former.upsert(row.fields, 'MERGE', (path) => isCounter(path) && typeof memberAt(row.fields, path) === 'number');
    const before = former.state && { collection, id, state: former.state };
    const draft = new DocumentDraft(former.state, localWriter);
    for (const operation of (before && completion?.conversions?.(before)) ?? []) draft.update(operation, isCounter);
    write(draft, before);
    invariant(draft.state !== undefined, 'a write of fields leaves a document');
    const paths = draft.operations.flatMap(({ kind, path }) => (kind === 'assign' || kind === 'remove' ? [path] : []));
    for (const path of row ? paths : [])
      if (!completion?.values.paths.some((set) => isWithin(path, set))) this.replaced.push({ collection, id, path });
    const written = withImplied(this.context.definitions.get(collection), { collection, id, state: draft.state });
    const after = new WrittenRow({
      collection,
      id,
      fields: documentValue(written.state),
      conflicts: row?.conflicts?.filter(({ path }) => !paths.some((one) => isWithin(readKeypath(path), one))),
      isGenerated: row ? isGenerated(row) : this.#free.in(collection).get(id) === 'generated',
      isProvisional: row ? isProvisional(row) : this.isOptimistic,
    });
    completion?.written(before, written);
    this.#set(this.writes.in(collection), id, after);
    return after;
  }

  #set<Entry>(entries: Map<string, Entry>, id: string, entry: Entry): void {
    const former = entries.get(id);
    this.#undos.push(() => (former === undefined ? entries.delete(id) : entries.set(id, former)));
    entries.set(id, entry);
  }
}
