/**
 * Today's rules judge a user's undo as the writes that it makes. As in a removal, they do not judge what follows
 * from `onRemove`. One refusal refuses the whole undo.
 */
import type { Principal } from '../../access/principal.ts';
import { Refusal } from '../../access/refusals.ts';
import type { Rights } from '../../access/rights.ts';
import { checkOperations, isVisible, maskedIn } from '../../access/sight.ts';
import { Verdicts } from '../../access/verdicts.ts';
import { BadUserInputError, ForbiddenError } from '../../common/errors.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { migrated } from '../../definitions/migrate.ts';
import { membershipsIn } from '../../definitions/rule-reach.ts';
import { ClaimReference, type Condition } from '../../definitions/rules.ts';
import { serverFieldAt } from '../../definitions/server-fields.ts';
import { uniqueKeysOf } from '../../definitions/unique-keys.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import { DocumentDraft, type UpdateOperation } from '../../replica/crdt/writes.ts';
import { hidesAll, hidesAny, isPath, withoutHidden } from '../../replica/query/hidden-fields.ts';
import { asStored, type StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { Change } from '../../replica/undo/restoration.ts';
import { isWithin, overlaps, type Path } from '../../replica/values/keypath.ts';
import { equalValues } from '../../replica/values/value.ts';
import { emptyUndoKey } from '../../replica/versions.ts';
import { type Asker, isOpenTo } from '../open-collections.ts';
import type { PlannedUndo } from './plan.ts';

/** The error names no document and no field, as these may be hidden from the user. */
export function undoRefused(cause?: unknown): ForbiddenError {
  const failures = cause instanceof Refusal ? cause.members.rules : [];
  const mutations = new Set(failures.flatMap((failure) => (failure.failed === 'through' ? failure.mutations : [])));
  const remedy =
    mutations.size > 0 ? `use the mutation ${[...mutations].join(' or ')}, or ask the admin` : 'ask the admin';
  return new ForbiddenError(`the rules do not let you take back all that this transaction wrote: ${remedy}`, { cause });
}

export class UndoRules {
  readonly #writer: DocumentWriter;
  readonly #rights: Rights;
  readonly #asker: Asker & { readonly definitions: Definitions };
  readonly #verdicts: Verdicts;
  readonly #memberships: ReturnType<typeof membershipsIn>;
  /** The documents that were admitted so far. A cause must be among them, so a cycle of dependents is judged. */
  readonly #met = new Map<string, PlannedUndo>();
  readonly #judged = new Set<PlannedUndo>();

  constructor(writer: DocumentWriter, rights: Rights, asker: Asker & { readonly definitions: Definitions }) {
    this.#writer = writer;
    this.#rights = rights;
    this.#asker = asker;
    this.#verdicts = new Verdicts(writer);
    this.#memberships = membershipsIn(asker.definitions.collections);
  }

  /** Whether the user sees a keypath of a document now. */
  shows(document: StoredDocument | undefined, path: Path = []): boolean {
    if (document === undefined || !isOpenTo(this.#asker, document.collection)) return false;
    const [rights, { collection }] = [this.#rights, document];
    if (!isVisible(rights, document, this.#verdicts)) return false;
    // The mark of an undo that changes no value is no field, so no definition has it.
    if (path.length === 0 || equalValues(path, [emptyUndoKey])) return true;
    const hidden = [...rights.hidden(collection), ...maskedIn(rights.masks(collection), document, this.#verdicts)];
    // A map that has undefined fields counts as seen, as a user may replace it.
    return !(hidesAny(hidden.filter(isPath), path) || hidesAll(hidden, path));
  }

  /** Like `shows`, for the fields of a unique key. */
  showsKey(document: StoredDocument | undefined, names: readonly string[]): boolean {
    const definition = document && this.#asker.definitions.get(document.collection);
    const fields = definition ? uniqueKeysOf(definition).flatMap((key) => key.fields) : [];
    return (
      this.shows(document) && fields.every(({ name, path }) => !names.includes(name) || this.shows(document, path))
    );
  }

  /** Comes before all writes, for each document in the plan's order. @throws {ForbiddenError} */
  admit(undo: PlannedUndo): void {
    const { kind, present, before, after } = undo;
    const paths = [...undo.changes, ...undo.skipped].map(({ path }) => path).filter((path) => this.#isOwn(undo, path));
    this.#met.set(keyOf(undo.version), undo);
    // The undo of a removal that found its document gone writes no value, and has no document to judge.
    if (paths.length === 0 || !(present ?? after ?? before)) return;
    this.#judged.add(undo);
    if (kind === 'created' && undo.writes()) return;
    // Skipped fields count too. Otherwise the answer would tell whether somebody has written what the user cannot see.
    if (!paths.every((path) => this.shows(present ?? after ?? before, path))) throw undoRefused();
    if (kind === 'removed' && present && undo.writes())
      refusing(() => this.#rights.checkRemove(present, this.#verdicts));
  }

  /** Makes the write, and judges it. @throws {ForbiddenError} */
  judge(undo: PlannedUndo, write: () => void): void {
    const [rights, verdicts, { collection, id }] = [this.#rights, this.#verdicts, undo.version];
    const isJudged = this.#judged.has(undo) && undo.kind !== 'removed';
    const before = isJudged && undo.kind === 'updated' ? undo.present : undefined;
    const own = before ? undo.changes.filter(({ path }) => this.#isOwn(undo, path)) : [];
    const operations = own.flatMap((change) => operationOf(change, undo));
    const former = before && refusing(() => rights.former(before, () => operations.map(({ path }) => path), verdicts));
    write();
    verdicts.forget(collection);
    if (!isJudged) return;
    const after = this.#writer.stored(collection, id);
    if (after === undefined) throw undoRefused();
    const check = () => {
      checkOperations(rights, collection, operations);
      if (former) rights.checkUpdate(former, after, operations, verdicts);
      else this.#checkCreation(after);
    };
    refusing(() => verdicts.afterWrite({ before, after }, check));
  }

  /** Comes after all writes. The user must be able to remove what came back. @throws {ForbiddenError} */
  confirm(undo: PlannedUndo): void {
    if (undo.kind !== 'created' || !this.#judged.has(undo)) return;
    const document = this.#writer.stored(undo.version.collection, undo.version.id);
    if (document === undefined || !this.shows(document)) throw undoRefused();
    refusing(() => this.#rights.checkRemove(document, this.#verdicts));
  }

  /** The user gives no field. A rule that wants the creator's name in the document also holds for a former creator. */
  #checkCreation(document: StoredDocument): void {
    try {
      this.#rights.checkUpsert(undefined, document, {}, this.#verdicts);
    } catch {
      const { definitions, principal } = this.#asker;
      const draft = new DocumentDraft(document.state, new DraftWriter('', 0, 0));
      const { create = [] } = definitions.get(document.collection)?.access ?? definitions.otherRules;
      for (const { where } of create) sign(draft, where, principal);
      this.#rights.checkUpsert(undefined, { ...document, state: draft.state ?? document.state }, {}, this.#verdicts);
    }
  }

  /** False for what the server wrote: by `onRemove`, as a value that it sets, or by `migrate`. */
  #isOwn(undo: PlannedUndo, path: Path): boolean {
    const { version, causes, gained, lost } = undo;
    const carries = (cause: PlannedUndo | undefined) =>
      cause !== undefined && this.#met.has(keyOf(cause.version)) && (cause.writes() || !undo.writes(path));
    if (undo.kind !== 'updated') return ![...causes.values()].some(carries) || this.#joins(undo);
    const definition = this.#asker.definitions.get(version.collection);
    if (definition && serverFieldAt(definition, path)) return false;
    if (definition?.migrate && isMigrated(definition, undo, path)) return false;
    const links = [...gained, ...lost].filter((link) => overlaps(link.path, path));
    const isInLink =
      links.length > 0 && (path.length === 0 || links.every((link) => isWithin(path, link.reference.path)));
    return !isInLink || !links.every((link) => carries(causes.get(link)));
  }

  /** Whether a dependent is a membership of something that does not come back with it. */
  #joins(undo: PlannedUndo): boolean {
    const paths = this.#memberships.filter(({ collection }) => collection === undo.version.collection);
    const joined = undo.gained.filter(({ reference }) =>
      paths.some(({ path }) => equalValues(path, reference.queried)),
    );
    return undo.writes() && joined.some((link) => this.#met.get(keyOf(link))?.kind !== 'created');
  }
}

/** Whether a field holds only what `migrate` makes of the other fields, before and after the transaction. */
function isMigrated(definition: CollectionDefinition, undo: PlannedUndo, [key]: Path): boolean {
  const { before, after } = undo;
  if (key === undefined || before === undefined || after === undefined) return false;
  // A user's removal may look like a backfill.
  if (valueAt(asStored(after).state, [key]) !== undefined && undo.isBackfilled([key])) return true;
  return [before, after].map(asStored).every((document) => {
    const [value, derived] = [
      valueAt(document.state, [key]),
      migrated(definition, withoutHidden(document, [[key]])).fields.get(key),
    ];
    return equalValues(value, derived) || value === undefined;
  });
}

function refusing<Result>(check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    throw error instanceof ForbiddenError || error instanceof BadUserInputError ? undoRefused(error.cause) : error;
  }
}

/** None for a value that stays the same, as in an upsert. */
function operationOf({ path, by }: Change, { before, merged, present }: PlannedUndo): readonly UpdateOperation[] {
  if (by !== undefined) return [{ kind: 'increment', path, by }];
  const restored = merged ?? before;
  const value = restored && valueAt(restored.state, path);
  if (equalValues(value, present && valueAt(present.state, path))) return [];
  return [value === undefined ? { kind: 'remove', path } : { kind: 'set', path, value, as: undefined }];
}

/** Puts the subject into the fields that a condition compares with it. */
function sign(draft: DocumentDraft, condition: Condition | undefined, principal: Principal): void {
  if (condition && 'conditions' in condition) for (const part of condition.conditions) sign(draft, part, principal);
  if (condition?.kind !== 'eq' || !(condition.operand instanceof ClaimReference)) return;
  const value = condition.operand.path.join() === 'sub' ? condition.readClaim(principal.subject ?? null) : undefined;
  if (value !== undefined) draft.redo({ kind: 'assign', path: condition.path.map(String), value, isDefault: false });
}
