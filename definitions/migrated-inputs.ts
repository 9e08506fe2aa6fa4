/** Finds out what each result of `migrate` comes from, by calling the function with parts of the document. */
import { migrationLimits } from '../common/limits/migrations.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { distinctDots } from '../replica/crdt/observed.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, migrated, without } from './migrate.ts';
import {
  type Input,
  inputAt,
  lastInput,
  type StampedSet,
  sourceOf,
  stampedSet,
  stampedSets,
} from './migrated-stamps.ts';
import { isInMovableMember, isMovable } from './moved-fields.ts';
import { memberAt } from './required.ts';
import { fieldBelow, rootOf } from './values.ts';

export interface Migration {
  readonly definition: CollectionDefinition;
  readonly document: StoredDocument;
  /** The keys of the backfilled fields that are computed anew. */
  readonly outdated: readonly string[];
  /** The keys of the edited fields into which a later value moves. */
  readonly overtaken?: readonly string[];
}

/** Gives each value its backfill. The removals come last, as they take the sources away. */
export function withBackfills(
  migration: Migration,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  const { definition, document } = migration;
  const { root } = document.state;
  const sets = operations.filter((operation) => operation.kind === 'set');
  const written = new Set(sets.map(({ path }) => formatKeypath(path)));
  const removed = operations.map(({ path }) => path).filter((path) => !written.has(formatKeypath(path)));
  if (sets.length === 0) return removed.map((path) => loneRemoval(migration, path));
  const inputsByKey = inputsOfFields(migration, operations, removed);
  const { renamed, lastByMap } = renamedMembers(migration, removed);
  const paired = new Set(renamed.map(({ path }) => formatKeypath(path)));
  const origins = originsOfMembers(migration, inputsByKey);
  const targets = sets.flatMap(({ path, value }) => {
    if (paired.has(formatKeypath(path))) return [];
    const inputs = inputsByKey.get(path[0] ?? '') ?? [];
    const neighbour = valueAt(document.state, path) === undefined && lastByMap.get(formatKeypath(path.slice(0, -1)));
    const isOvertaken = migration.overtaken?.includes(path[0] ?? '') ?? false;
    return { path, value, inputs: neighbour ? [...inputs, neighbour] : inputs, origins, isOvertaken };
  });
  return [
    ...[...renamed, ...stampedSets(root, targets)].flatMap((set) => withReset(definition, set)),
    ...removed.map((path) => ({ kind: 'remove', path }) as const),
  ];
}

/**
 * The removal of an old field whose new field may have the value already. It is marked as a backfill, or replicas would
 * take it for a user's removal.
 */
function loneRemoval({ definition, document }: Migration, path: Path): UpdateOperation {
  const mayMove = isMovable(definition, path[0] ?? '') || isInMovableMember(definition, path);
  const [input] = mayMove ? inputAt(document.state.root, path, 'removed') : [];
  return { kind: 'remove', path, backfill: input && { kind: 'move', path, source: sourceOf(input.last) } };
}

/** A number becomes a counter only where nothing is shown. */
function withReset(definition: CollectionDefinition, set: StampedSet): readonly UpdateOperation[] {
  const { path, backfill } = set;
  return fieldBelow(rootOf(definition), path)?.kind === 'counter' ? [{ kind: 'remove', path, backfill }, set] : [set];
}

/** By the key of a result: the movable and the changed fields without which it would be different. */
function inputsOfFields(
  { definition, document, outdated }: Migration,
  operations: readonly UpdateOperation[],
  removed: readonly Path[],
): ReadonlyMap<string, readonly Input[]> {
  const changed = new Set(operations.flatMap(({ path }) => path.slice(0, 1)));
  const cleared = new Set(removed.flatMap((path) => (path.length === 1 ? path : [])));
  const results = [...changed].filter((key) => !cleared.has(key));
  const inputsByKey = new Map<string, Input[]>(results.map((key) => [key, []]));
  const whole = migrated(definition, document, without(outdated));
  // A backfill leaves alone what its write replaces, so a field that the function clears may not be changed.
  const isInput = (key: string) => isMovable(definition, key) || changed.has(key) || whole.fields.get(key) === null;
  const candidates = [...whole.read].filter(isInput);
  for (const [index, key] of candidates.entries()) {
    const others = results.filter((result) => result !== key);
    const fate = cleared.has(key) ? 'removed' : changed.has(key) ? 'changed' : 'kept';
    const [input] = others.length === 0 || outdated.includes(key) ? [] : inputAt(document.state.root, [key], fate);
    if (input === undefined) continue;
    const trial =
      index < migrationLimits.migrateTrials ? migrated(definition, document, without([...outdated, key])) : undefined;
    // A function that tidies a required field may throw without it, whatever else it computes.
    if (trial?.problem !== undefined && fate === 'changed') continue;
    for (const result of others)
      if (!equalValues(whole.fields.get(result), trial?.fields.get(result))) inputsByKey.get(result)?.push(input);
  }
  return inputsByKey;
}

/** Finds the source of each member of a set or a `mapOf` that comes from one other field. */
function originsOfMembers(
  { definition, document }: Migration,
  inputsByKey: ReadonlyMap<string, readonly Input[]>,
): ReadonlyMap<string, Input> {
  const origins = new Map<string, Input>();
  for (const [key, [input, ...others]] of inputsByKey) {
    const stored = input && valueAt(document.state, input.path);
    const kind = fieldBelow(rootOf(definition), [key])?.kind;
    if (!input || others.length > 0 || !isValueObject(stored) || (kind !== 'setOf' && kind !== 'mapOf')) continue;
    const members = Object.keys(stored).flatMap((name) =>
      inputAt(document.state.root, [...input.path, name], input.fate),
    );
    if (distinctDots(members.map(({ last }) => last.stamp)).length < 2) continue;
    for (const member of members.slice(0, migrationLimits.migrateTrials)) {
      const value = valueAt(document.state, member.path) ?? null;
      for (const path of successorsOf(definition, document, member.path, value, [key])) {
        const keypath = formatKeypath(path);
        origins.set(keypath, lastInput([origins.get(keypath) ?? member, member]) ?? member);
      }
    }
  }
  return origins;
}

/** Pairs each removed member with its new keys. The last removed member of a map stands in for unknown sources. */
function renamedMembers({ definition, document }: Migration, removed: readonly Path[]) {
  const renamed: StampedSet[] = [];
  const lastByMap = new Map<string, Input | undefined>();
  const members = removed.flatMap((path) => (path.length > 1 ? inputAt(document.state.root, path, 'removed') : []));
  const results: Fields = members.length > 0 ? migrated(definition, document).fields : new Map();
  for (const [index, member] of members.entries()) {
    const map = formatKeypath(member.path.slice(0, -1));
    lastByMap.set(map, lastInput([lastByMap.get(map) ?? member, member]));
    if (index >= migrationLimits.migrateTrials) continue;
    for (const path of successorsOf(definition, document, member.path, valueAt(document.state, member.path) ?? null)) {
      const value = resultAt(results, path);
      const stored = valueAt(document.state, path);
      if (value !== undefined && (stored === undefined || (stored === true && value === true)))
        renamed.push(stampedSet(value, { kind: 'add', path, source: sourceOf(member.last) }));
    }
  }
  return { renamed, lastByMap };
}

/** Discards what the function has made of the members that a write discards in their former spelling. */
export function renamedDiscards(
  definition: CollectionDefinition,
  before: StoredDocument,
  removed: readonly Path[],
): readonly UpdateOperation[] {
  const isStored = (path: Path) => valueAt(before.state, path) !== undefined;
  return removed
    .filter((path) => fieldBelow(rootOf(definition), path.slice(0, -1))?.kind === 'setOf' && !isStored(path))
    .flatMap((path) => successorsOf(definition, before, path, true))
    .filter(isStored)
    .map((path) => ({ kind: 'remove', path }));
}

/**
 * The keypaths that the function makes of a member, if its map has no other.
 * @param map where to look for them
 */
function successorsOf(
  definition: CollectionDefinition,
  document: StoredDocument,
  member: Path,
  value: Value,
  map: Path = member.slice(0, -1),
): readonly Path[] {
  const [key = '', ...below] = member.slice(0, -1);
  const keysFor = (members: ValueObject) => {
    const field = below.reduceRight((inner, name) => objectOf(name, inner), members);
    const result = resultAt(
      migrated(definition, document, new Map([...without(map.slice(0, 1)), [key, field]])).fields,
      map,
    );
    return isValueObject(result) ? Object.keys(result) : [];
  };
  const keys = keysFor(objectOf(member.at(-1) ?? '', value));
  const constants = new Set(keys.length > 0 ? keysFor(emptyObject()) : []);
  return keys.filter((name) => !constants.has(name)).map((name) => [...map, name]);
}

const objectOf = (key: string, value: Value): ValueObject => Object.assign(emptyObject(), { [key]: value });

export const resultAt = (fields: Fields, [key = '', ...below]: Path): Value | undefined =>
  memberAt(fields.get(key) ?? null, below);
