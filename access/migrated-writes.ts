/**
 * Writes what the `migrate` of a collection returns. These are the server's writes: they are made beneath the rules,
 * and see hidden fields.
 */

import { BadUserInputError } from '../common/errors.ts';
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { limitedFields, overfullField, valueGivenBy } from '../definitions/index-entries.ts';
import { readAs } from '../definitions/kinds.ts';
import { migrated } from '../definitions/migrate.ts';
import { clearingsOf, type Given } from '../definitions/migrated-clearings.ts';
import {
  type BackfillOptions,
  backfillOf,
  isDefaultAt,
  operationsFor,
  outdatedFields,
  type Plan,
  sequelOf,
} from '../definitions/migrated-fields.ts';
import { renamedDiscards } from '../definitions/migrated-inputs.ts';
import { MovedParts } from '../definitions/migrated-parts.ts';
import { MovedRemovals } from '../definitions/migrated-removals.ts';
import { isMovable, movableMembersOf } from '../definitions/moved-fields.ts';
import { fieldLost } from '../definitions/required.ts';
import { staleResults } from '../definitions/stale-results.ts';
import { uniqueKeysOf } from '../definitions/unique-keys.ts';
import { failureOf } from '../definitions/value-checks.ts';
import { definedFields, fieldBelow, referenceIn, rootOf } from '../definitions/values.ts';
import { refusalOf } from '../definitions/written-values.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { storingOf } from '../replica/crdt/implied-storing.ts';
import { isLive, livenessOf, nodeAt, shownType } from '../replica/crdt/node.ts';
import { isRemnant } from '../replica/crdt/unsettled.ts';
import { DraftWriter } from '../replica/crdt/writers.ts';
import { DocumentDraft, type UpdateOperation } from '../replica/crdt/writes.ts';
import { atOnce } from '../replica/environment/turns.ts';
import { asStored, type StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { formatKeypath, overlaps, type Path } from '../replica/values/keypath.ts';
import type { Value } from '../replica/values/value.ts';
import type { Versions } from '../replica/versions.ts';

/** A write to a collection that has `migrate`. */
export interface MigratedWrite {
  readonly definition: CollectionDefinition;
  /** The keypaths that it names, each with the value that it gives, unchecked. */
  readonly given: readonly Given[];
  /** The keys of the fields that it replaces as a whole. */
  readonly replaced: readonly string[];
  argumentOf(path: Path): string;
}

/** What `tideline migrate` has done to a document. */
export type Outcome = { readonly after: StoredDocument | undefined } | { readonly problem: string } | undefined;

const counterPaths = (definition: CollectionDefinition) => (path: Path) =>
  fieldBelow(rootOf(definition), path)?.kind === 'counter';

/** Whether a removal has left only the default data of a concurrent migration. */
const isVoid = ({ state }: StoredDocument): boolean => isRemnant(state) && livenessOf(state.root) === 1;

/** The fields whose checks depend on other documents. */
const constrainedPaths = memoized((definition: CollectionDefinition): readonly Path[] => [
  ...uniqueKeysOf(definition).flatMap(({ fields }) => fields.map(({ path }) => path)),
  ...definedFields(definition).flatMap(({ path, field }) => (referenceIn(field)?.mustExist ? [path] : [])),
]);

/** The function gets documents as they are stored: a missing value tells it that a document is older. */
export class MigratedWrites {
  readonly #writer: DocumentWriter;
  readonly #isUnlimited: boolean;
  readonly #changed: () => void;
  /** The document of the last write, before its backfill. */
  #prepared: { readonly write: MigratedWrite; readonly found: StoredDocument } | undefined;

  /** @param changed is called after each write */
  constructor(writer: DocumentWriter, isUnlimited: boolean, changed: () => void) {
    this.#writer = writer;
    this.#isUnlimited = isUnlimited;
    this.#changed = changed;
  }

  /** The work of `tideline migrate`. */
  migrateByCommand(definition: CollectionDefinition, id: string, versions: Versions): Outcome {
    const found = this.#writer.get(definition.name, id);
    // A spoke decides nothing in a shared collection.
    return found && this.migrate(definition, id, this.#writer.decides(found, []), versions);
  }

  /** Brings a document up to date, under a condition. Undefined if the document stays as it is. */
  migrate(definition: CollectionDefinition, id: string, keepsConflicts = false, versions?: Versions): Outcome {
    const [writer, collection] = [this.#writer, definition.name];
    const found = writer.get(collection, id);
    if (found === undefined) return undefined;
    const planOf = (one: StoredDocument): Plan => {
      const stored = asStored(one);
      const outdated = new Map(outdatedFields(definition, stored));
      for (const { key, value, isCertain } of versions ? staleResults(definition, stored, versions) : [])
        if (isCertain) outdated.set(key, value);
      return checkedBackfill(definition, stored, { outdated, keepsConflicts });
    };
    const first = planOf(found);
    if (first.problem !== undefined) return { problem: first.problem };
    if (first.operations.length === 0 && !isVoid(found)) return undefined;
    writer.require(collection, id);
    const document = writer.get(collection, id);
    if (document === undefined) return undefined;
    if (isVoid(document)) return writer.remove(collection, id) ? { after: undefined } : undefined;
    const { operations, problem } = document.state === found.state ? first : planOf(document);
    if (problem !== undefined) return { problem };
    return operations.length === 0 ? undefined : { after: this.#asOfNow(definition, document, operations) };
  }

  /** The work of `tideline migrate --defaults`. Undefined if the document stays as it is. */
  storeDefaults(definition: CollectionDefinition, id: string): Outcome {
    const writer = this.#writer;
    const collection = definition.name;
    const found = writer.get(collection, id);
    if (found === undefined || (asStored(found) === found && !isVoid(found))) return undefined;
    writer.require(collection, id);
    const document = writer.get(collection, id);
    if (document === undefined) return undefined;
    if (isVoid(document)) return writer.remove(collection, id) ? { after: undefined } : undefined;
    const { sets, operations, conflicts } = storingOf(document.state);
    if (conflicts[0]) return { problem: `${formatKeypath(conflicts[0])} has a conflict: set its value first` };
    if (sets.length + operations.length === 0) return undefined;
    for (const path of sets)
      writer.redo(collection, id, { kind: 'makeMap', path, isDefault: true, backfill: { kind: 'fill', path } });
    return { after: this.#asOfNow(definition, document, operations) };
  }

  /** Brings a document up to date before a write, unless that could make the write fail. */
  prepare(write: MigratedWrite, document: StoredDocument): void {
    const { definition, replaced } = write;
    const stored = asStored(document);
    this.#prepared = { write, found: stored };
    const isConstrained = (path: Path) => constrainedPaths(definition).some((one) => overlaps(one, path));
    // A new field is backfilled all the same: its value may come from an edit that the write had not seen.
    const skipped = replaced.filter(
      (key) =>
        isConstrained([key]) || (isLive(nodeAt(stored.state.root, [key])) && !this.#keepsParts(write, stored, key)),
    );
    const { operations } = checkedBackfill(definition, stored, { replaced: skipped });
    const mayFail = operations.some(({ path }) => isConstrained(path));
    // Default data that came with an unseen edit has that edit's dot, so it would survive this write's removal of its
    // field.
    const lost = this.#writer.isEarlier ? replaced.filter((key) => isDefaultAt(stored, key)) : [];
    const removals = lost.map((key) => ({ kind: 'remove', path: [key] }) as const);
    this.#asOfNow(definition, document, [...(mayFail ? [] : operations), ...removals]);
  }

  /**
   * Whether a map, set or counter must be migrated although the write replaces it. A backdated write replaces only the
   * parts that its client had seen, so the others must move first.
   */
  #keepsParts({ definition }: MigratedWrite, { state }: StoredDocument, key: string): boolean {
    const node = nodeAt(state.root, [key]);
    const hasParts = node !== undefined && shownType(node) !== 'REGISTER';
    const mayMove = isMovable(definition, key) || movableMembersOf(definition).some((path) => path[0] === key);
    return this.#writer.isEarlier && hasParts && mayMove;
  }

  /**
   * Adds the fields that follow from a write.
   * @returns the refusal too, which must wait for the rules: otherwise it would tell whether the id is taken
   */
  complete(write: MigratedWrite, before: StoredDocument | undefined, made: StoredDocument) {
    const { definition, given } = write;
    const stored = before && asStored(before);
    const moved = stored && this.#movedRemovalsOf(write, stored);
    const removals = moved?.follow(clearingsOf(definition, given)) ?? [];
    if (moved?.refusal) return { after: made, refusal: moved.refusal };
    const written = this.#update(definition, made, stored ? [...discardsOf(write, stored), ...removals] : []);
    const keys = [...new Set(given.flatMap(({ path }) => path.slice(0, 1)))];
    const change = { before: stored, after: asStored(written) };
    const { operations, backfills = [], problem } = sequelOf(definition, change, keys);
    const parts = stored && new MovedParts({ definition, given, before: stored, after: change.after, earlier: moved });
    const results = parts?.merge(operations) ?? operations;
    let after = this.#update(definition, this.#asOfNow(definition, written, backfills), results);
    for (const { path, value } of given) {
      const misfit = problemAt(definition, path, value);
      if (misfit === undefined) continue;
      after = this.#convertLoser(definition, after, path);
      const { state } = this.#writer.asIfWon(after.collection, after.id) ?? after;
      if (problemAt(definition, path, valueAt(state, path)) === undefined) continue;
      const [argument, name] = [write.argumentOf(path), formatKeypath(path)];
      return { after, refusal: refusalOf(misfit, argument.endsWith(name) ? argument : `${argument}.${name}`) };
    }
    if (problem !== undefined) return { after, refusal: this.#refusal(write, problem) };
    moved?.checkOutcome(change.after, asStored(after));
    return { after, refusal: moved?.refusal ?? parts?.refusal };
  }

  /**
   * Follows the write's removals to where `migrate` has moved the values. Undefined for an ordinary write, which has
   * seen each move.
   */
  #movedRemovalsOf(write: MigratedWrite, before: StoredDocument): MovedRemovals | undefined {
    const { definition, given } = write;
    const { sight } = this.#writer;
    if (!sight || this.#prepared?.write !== write) return undefined;
    const { found } = this.#prepared;
    const named = new Set(given.map(({ path }) => formatKeypath(path)));
    const isNamed = (path: Path) => path.some((_, depth) => named.has(formatKeypath(path.slice(0, depth + 1))));
    return new MovedRemovals({ definition, found, before, seen: sight.seenOf(found), isNamed });
  }

  /**
   * Converts a written value of the field's previous type that has lost to an unseen write, so that it stays as a
   * conflict in the new type.
   */
  #convertLoser(definition: CollectionDefinition, after: StoredDocument, path: Path): StoredDocument {
    const won = this.#writer.asIfWon(after.collection, after.id);
    const [key = ''] = path;
    const isLeft = won && problemAt(definition, path, valueAt(won.state, path));
    const value = isLeft ? migrated(definition, asStored(won)).fields.get(key) : undefined;
    if (won === undefined || value === undefined) return after;
    return this.#update(definition, after, operationsFor(definition, asStored(won), [key], value, false));
  }

  #refusal({ definition, given, argumentOf }: MigratedWrite, problem: string): BadUserInputError {
    const names = given.map(({ path }) => formatKeypath(path)).join(', ');
    // The problem may quote hidden fields.
    const remedy = this.#isUnlimited ? problem : `check the values of ${names}`;
    const argument = argumentOf(given[0]?.path ?? ['_id']);
    return new BadUserInputError(argument, `migrate of ${definition.name} fails for this write: ${remedy}`);
  }

  #asOfNow(definition: CollectionDefinition, document: StoredDocument, operations: readonly UpdateOperation[]) {
    return this.#writer.asOfNow(() => this.#update(definition, document, operations));
  }

  #update(definition: CollectionDefinition, document: StoredDocument, operations: readonly UpdateOperation[]) {
    if (operations.length === 0) return document;
    const after = this.#writer.update(document.collection, document.id, operations, counterPaths(definition));
    this.#changed();
    return after;
  }
}

/** Discards the migrated forms of the set members that a write discards, unless the write itself adds them. */
function discardsOf({ definition, given }: MigratedWrite, before: StoredDocument): readonly UpdateOperation[] {
  const removed = given.flatMap(({ path, value }) => (value === undefined ? [path] : []));
  const discards = renamedDiscards(definition, before, removed);
  if (discards.length === 0) return discards;
  const named = new Set(given.map(({ path }) => formatKeypath(path)));
  return discards.filter(({ path }) => !named.has(formatKeypath(path)) && !named.has(formatKeypath(path.slice(0, -1))));
}

function problemAt(definition: CollectionDefinition, path: Path, value: Value | undefined) {
  const field = fieldBelow(rootOf(definition), path);
  const read = field && value !== undefined ? readAs(field, value, failureOf) : undefined;
  return read && 'problem' in read ? read : undefined;
}

/** A remnant is not filled: it would look like a whole document. */
function checkedBackfill(definition: CollectionDefinition, document: StoredDocument, options: BackfillOptions): Plan {
  if (isRemnant(document.state)) return { operations: [] };
  const plan = backfillOf(definition, document, options);
  const { operations } = plan;
  if (operations.length === 0) return plan;
  const overfull = atOnce(
    overfullField(limitedFields(definition), document, ({ path }) => valueGivenBy(operations, path)),
  );
  if (overfull !== undefined) {
    const problem = `${formatKeypath(overfull.path)} may have at most ${overfull.most} ${overfull.kind}: return fewer`;
    return { operations: [], problem };
  }
  if (definition.required === undefined) return plan;
  const trial = new DocumentDraft(document.state, new DraftWriter('', 0, 0));
  for (const operation of operations) trial.update(operation, counterPaths(definition));
  const lost = trial.state && fieldLost(definition.required, document, { ...document, state: trial.state });
  return lost ? { operations: [], problem: `${formatKeypath(lost)} is required: return a value for it` } : plan;
}
