/** Decides which results of `migrate` are written, and by which operations. */

import { isEdit } from '../replica/crdt/backfill.ts';
import { listedConflicts, valueAt } from '../replica/crdt/document.ts';
import { liveEntries } from '../replica/crdt/live-entries.ts';
import { livenessOf, nodeAt, shownType } from '../replica/crdt/node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, overlaps, type Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { withLoneParts } from './lone-parts.ts';
import { type Fields, isOld, type Migrated, migrated, without } from './migrate.ts';
import { overdueLosers, rewrittenLosers } from './migrated-conflicts.ts';
import { resultAt, withBackfills } from './migrated-inputs.ts';
import { leftoversAmong } from './migrated-leftovers.ts';
import { isWrittenAfter } from './migrated-stamps.ts';
import { oldMembersOf } from './moved-fields.ts';
import { withMember } from './required.ts';
import { fieldAt, fieldBelow, rootOf } from './values.ts';

export interface Plan {
  readonly operations: readonly UpdateOperation[];
  /** Why there are no operations. It may quote hidden fields. */
  readonly problem?: string;
}

export const valueIn = (document: StoredDocument | undefined, key: string): Value =>
  (document && valueAt(document.state, [key])) ?? null;

const differs = (one: Migrated, other: Migrated, key: string): boolean =>
  !equalValues(one.fields.get(key), other.fields.get(key));

/** Whether a field has nothing but default data. */
export const isDefaultAt = ({ state }: StoredDocument, key: string): boolean =>
  livenessOf(nodeAt(state.root, [key])) === 1;

/** Whether a field has a value that nobody wrote into it. */
export function isBackfilled({ state }: StoredDocument, key: string): boolean {
  const entries = liveEntries(state.root, [key]);
  return entries.length > 0 && !entries.some(({ stamp }) => isEdit(stamp));
}

export interface BackfillOptions {
  /** The keys of fields to leave alone. */
  readonly replaced?: readonly string[];
  /** @see outdatedFields */
  readonly outdated?: Fields;
  /** Whether the operations are sure to keep their backfills. As default data, they would settle conflicts. */
  readonly keepsConflicts?: boolean;
}

/** Brings a stored document up to date. */
export function backfillOf(
  definition: CollectionDefinition,
  document: StoredDocument,
  { replaced = [], outdated = new Map(), keepsConflicts = false }: BackfillOptions = {},
): Plan {
  const result = migrated(definition, document, outdated);
  if (result.problem !== undefined) return { operations: [], problem: result.problem };
  const overtaken: string[] = [];
  const results = new Map([...outdated, ...result.fields]);
  const merged = withLoneParts(definition, document, results);
  const operations = [...new Map([...results, ...merged])].flatMap(([key, value]) => {
    const some = replaced.includes(key) ? [] : operationsFor(definition, document, [key], value, true);
    // A register may have been joined from more parts, so its value stays as a conflict.
    if (merged.has(key) && nodeAt(document.state.root, [key])?.registers.length) overtaken.push(key);
    if (some.length === 0 || outdated.has(key) || merged.has(key) || !hasUnreadEdit(document, result, key)) return some;
    const sources = clearedSourcesOf(definition, document, result, key);
    if (!sources.some((source) => source.length > 1) && !isDerived(definition, document, result, key)) return some;
    // If the old field was edited after the new one, both edits are kept. Otherwise the new field's edit stays alone.
    if (!sources.some((source) => isWrittenAfter(document.state.root, source, key))) return [];
    overtaken.push(key);
    // A removal would take an edit without a conflict.
    return value === null ? [setting([key], null, true)] : some.filter(({ kind }) => kind !== 'remove');
  });
  const counter = operations.find(
    ({ path }) => overtaken.includes(path[0] ?? '') && nodeAt(document.state.root, path)?.counter,
  );
  if (counter) {
    const problem = `${formatKeypath(counter.path)} and its old field both have counts: set it, and migrate again`;
    return { operations: [], problem };
  }
  if (operations.length === 0 && !keepsConflicts) return { operations };
  const migration = { definition, document, outdated: [...outdated.keys()], overtaken };
  const backfills = operations.length === 0 ? [] : withBackfills(migration, operations);
  const losers: UpdateOperation[] = [];
  for (const { path } of listedConflicts(document.state)) {
    if (!operations.some((operation) => overlaps(operation.path, path))) {
      if (keepsConflicts) losers.push(...overdueLosers(migration, path));
      continue;
    }
    const rewritten = keepsConflicts ? rewrittenLosers(migration, backfills, path) : undefined;
    if (rewritten === undefined)
      return { operations: [], problem: `${formatKeypath(path)} has a conflict: settle it, and migrate again` };
    losers.push(...rewritten);
  }
  return { operations: [...losers, ...backfills] };
}

/**
 * The backfilled fields that no longer follow from their old fields, with their present results. A replica
 * or spoke without the function changes an old field alone.
 */
export function outdatedFields(definition: CollectionDefinition, document: StoredDocument): Fields {
  const filled = Object.keys(definition.fields).filter((key) => !isOld(definition, key) && isBackfilled(document, key));
  if (filled.length === 0) return new Map();
  const anew = migrated(definition, document, without(filled));
  const old = [...anew.read].filter((key) => isOld(definition, key));
  const other = [...anew.fields].filter(
    ([key, value]) => filled.includes(key) && !equalValues(value, valueIn(document, key)),
  );
  if (other.length === 0 || old.length === 0) return new Map();
  const never = migrated(definition, document, without([...filled, ...old]));
  return new Map(other.filter(([key]) => differs(anew, never, key)));
}

/** Whether a result comes from old fields, and would replace what somebody has written or cleared since. */
function isEdited(definition: CollectionDefinition, document: StoredDocument, result: Migrated, key: string): boolean {
  return hasUnreadEdit(document, result, key) && isDerived(definition, document, result, key);
}

/** The function cannot tell a written null from a missing value. */
function hasUnreadEdit(document: StoredDocument, result: Migrated, key: string): boolean {
  const value = valueAt(document.state, [key]);
  return value !== undefined && !isBackfilled(document, key) && (value === null || !result.read.has(key));
}

/** The old fields and deprecated members that the function clears, and that a result comes from. */
function clearedSourcesOf(
  definition: CollectionDefinition,
  document: StoredDocument,
  result: Migrated,
  key: string,
): readonly Path[] {
  const fields = [...result.read].filter((source) => isOld(definition, source)).map((source) => [source]);
  return [...fields, ...oldMembersOf(definition)].filter((source) => {
    const [own = '', ...below] = source;
    if (!result.fields.has(own) || resultAt(result.fields, source) != null) return false;
    const rest = withMember(valueIn(document, own), below, undefined);
    return differs(result, migrated(definition, document, new Map([[own, rest]])), key);
  });
}

/** Whether a result depends on old fields. */
function isDerived(definition: CollectionDefinition, document: StoredDocument, result: Migrated, key: string): boolean {
  if (isOld(definition, key)) return false;
  const old = [...result.read].filter((read) => isOld(definition, read));
  return old.length > 0 && differs(result, migrated(definition, document, without(old)), key);
}

export interface Sequel extends Plan {
  /**
   * The results for other writers' values. They keep those writers' stamps, and are written before the results of this
   * write.
   */
  readonly backfills?: readonly UpdateOperation[];
}

/**
 * The results that follow from a write, which become a part of it.
 * @param written the keys of the fields that it names
 */
export function sequelOf(
  definition: CollectionDefinition,
  { before, after }: { readonly before: StoredDocument | undefined; readonly after: StoredDocument },
  written: readonly string[],
): Sequel {
  const result = migrated(definition, after);
  const former = before && (result.fields.size > 0 || result.problem !== undefined) && migrated(definition, before);
  if (result.problem !== undefined)
    return former && former.problem !== undefined ? { operations: [] } : { operations: [], problem: result.problem };
  const changed = written.filter((key) => !equalValues(valueIn(before, key), valueIn(after, key)));
  const derived = before ? derivedAgain(definition, before, after, changed) : new Map<string, Value>();
  if (typeof derived === 'string') return { operations: [], problem: derived };
  const set = (key: string, value: Value) => operationsFor(definition, after, [key], value, false);
  // A value is written even if it is there, so that the fields of one old value win or lose together.
  const operations = [...derived].flatMap(([key, value]) =>
    isValueObject(value) || fieldAt(definition.fields, key)?.kind === 'counter'
      ? set(key, value)
      : [setting([key], value, false)],
  );
  const results: UpdateOperation[] = [];
  for (const [key, value] of result.fields) {
    if (derived.has(key)) continue;
    const isChanged = changed.includes(key);
    const isRemoved = written.includes(key) && valueAt(after.state, [key]) === undefined;
    const follows = isChanged || !former || differs(result, former, key);
    // Null is stored for a removed field that `migrate` derives. Otherwise the next write would fill it again.
    if (isRemoved && isDerived(definition, after, result, key)) operations.push(setting([key], null, false));
    else if (follows && !((before || isChanged) && isEdited(definition, after, result, key)))
      results.push(...set(key, value));
  }
  if (!before || !former || results.length === 0) return { operations: [...operations, ...results] };
  const overdue = [...former.fields].flatMap(([key, value]) => operationsFor(definition, before, [key], value, false));
  const leftovers = new Set(leftoversAmong({ before, after }, results, overdue));
  // Only `tideline migrate` migrates a field with a conflict.
  const conflicts = leftovers.size === 0 ? [] : listedConflicts(after.state);
  const undisputed = [...leftovers].filter(({ path }) => !conflicts.some((conflict) => overlaps(conflict.path, path)));
  return {
    operations: [...operations, ...results.filter((operation) => !leftovers.has(operation))],
    backfills: undisputed.length === 0 ? [] : withBackfills({ definition, document: after, outdated: [] }, undisputed),
  };
}

/**
 * The fields whose results depend on the old fields that a write has changed. Most functions pass over a document
 * that has its new fields, so the function is also asked without these.
 * @returns a problem, if the function fails for the new values
 */
export function derivedAgain(
  definition: CollectionDefinition,
  before: StoredDocument,
  after: StoredDocument,
  changed: readonly string[],
): Fields | string {
  const old = changed.filter((key) => isOld(definition, key) && valueIn(after, key) !== null);
  if (old.length === 0) return new Map();
  const others = Object.keys(definition.fields).filter((key) => !isOld(definition, key) && !changed.includes(key));
  const filled = others.filter((key) => valueIn(after, key) !== null);
  const run = (hidden: readonly string[], instead: Fields = new Map()) =>
    migrated(definition, after, new Map([...without(hidden), ...instead]));
  const formerValues = new Map(old.map((key) => [key, valueIn(before, key)]));
  const formerly = (hidden: readonly string[]) => run(hidden, formerValues);
  // For a function that asks whether any of several fields has a value.
  const most: string[] = [];
  for (const key of filled)
    if (run([...most, key]).problem === undefined || formerly([...most, key]).fields.has(key)) most.push(key);
  const returned = new Set([...run(most).fields.keys(), ...formerly(most).fields.keys()]);
  const { read } = run([]);
  const trials = [[], ...filled.filter((key) => read.has(key)).map((key) => [key])];
  const [differing, beside] = [new Map<string, Value>(), new Map<string, Value>()];
  for (const hidden of [...trials, most.filter((key) => returned.has(key))]) {
    const [now, then] = [run(hidden), formerly(hidden)];
    const fills = ({ fields }: Migrated) => hidden.every((key) => fields.has(key));
    if (now.problem !== undefined && hidden.length > 0 && fills(then)) return now.problem;
    const keys = fills(now) ? others.filter((key) => now.fields.has(key)) : [];
    if (!keys.some((key) => differs(now, then, key))) continue;
    const never = run(hidden, without(old));
    for (const key of keys) {
      const found = differs(now, then, key) ? differing : differs(now, never, key) ? beside : undefined;
      if (found?.has(key) === false) found.set(key, now.fields.get(key) ?? null);
    }
  }
  return new Map([...beside, ...differing]);
}

const setting = (path: Path, value: Value, isDefault: boolean): UpdateOperation => ({
  kind: 'set',
  path,
  value,
  as: undefined,
  isDefault,
});

/** Writes only the members of a map that differ: the others keep their authors, and go on merging. */
export function operationsFor(
  definition: CollectionDefinition,
  document: StoredDocument,
  path: Path,
  value: Value | undefined,
  isDefault: boolean,
): readonly UpdateOperation[] {
  const [stored, node] = [valueAt(document.state, path), nodeAt(document.state.root, path)];
  if (equalValues(stored, value) || (stored === undefined && value === null)) return [];
  const removal = { kind: 'remove', path } as const;
  if (value === undefined || (value === null && isDefault)) return [removal];
  if (isValueObject(stored) && isValueObject(value) && node && shownType(node) === 'MAP') {
    const keys = new Set([...Object.keys(stored), ...Object.keys(value)]);
    return [...keys].flatMap((key) => operationsFor(definition, document, [...path, key], value[key], isDefault));
  }
  // A number becomes a counter only where nothing is shown.
  const isCounter = fieldBelow(rootOf(definition), path)?.kind === 'counter';
  return [...(isCounter ? [removal] : []), setting(path, value, isDefault)];
}
