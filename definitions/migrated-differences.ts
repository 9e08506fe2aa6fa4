/** Compares the results of `migrate` with and without a cleared value. */
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isBlank } from '../replica/values/blank.ts';
import type { Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { migrated } from './migrate.ts';
import type { Given } from './migrated-clearings.ts';
import { resultAt } from './migrated-inputs.ts';
import { sampleOf } from './moved-fields.ts';
import { memberAt, withMember } from './required.ts';
import { fieldBelow, rootOf } from './values.ts';

/** What the function makes of a node with the removed value, and without that value. */
export interface Difference {
  readonly path: Path;
  readonly moved: Value | undefined;
  readonly left: Value | undefined;
}

export function tooManyRemovals(): TransactionConflictError {
  const message = `a migration may have moved these values: remove at most ${migrationLimits.migrateTrials} at once`;
  return new TransactionConflictError(message, { isLasting: true });
}

export function operationsOf(
  definition: CollectionDefinition,
  clearing: Given,
  { path, left }: Difference,
): readonly UpdateOperation[] {
  const removal = { kind: 'remove', path } as const;
  const above = fieldBelow(rootOf(definition), path.slice(0, -1))?.kind;
  const isMember = above === 'setOf' || (above === 'mapOf' && path.length > clearing.path.length);
  if (left === undefined && (clearing.value !== null || isMember)) return [removal];
  const set = { kind: 'set', path, value: left ?? null, as: undefined } as const;
  // A number becomes a counter only where nothing is shown.
  return left !== undefined && fieldBelow(rootOf(definition), path)?.kind === 'counter' ? [removal, set] : [set];
}

export const memberLike = (map: Value | undefined, key: string): Value | undefined =>
  isValueObject(map) ? (map[key] ?? Object.values(map)[0]) : map;

/** @param depth that of the removed node: the removal of a map's last member leaves the map */
export function differencesAt(
  path: Path,
  moved: Value | undefined,
  left: Value | undefined,
  depth: number,
): Difference[] {
  if (equalValues(moved, left)) return [];
  const hasMembers = isValueObject(left) || (left === undefined && path.length < depth);
  if (!isValueObject(moved) || !hasMembers) return [{ path, moved, left }];
  return Object.entries(moved).flatMap(([key, member]) =>
    differencesAt([...path, key], member ?? undefined, memberAt(left, [key]) ?? undefined, depth),
  );
}

/** The keys of the _sums_: the registers and counters to whose value the function adds what it takes from a keypath. */
export function sumsOf(definition: CollectionDefinition, document: StoredDocument, source: Path): readonly string[] {
  const [own = '', ...below] = source;
  const value = valueAt(document.state, source) || sampleOf(fieldBelow(rootOf(definition), source));
  const given = new Map([[own, withMember(valueAt(document.state, [own]), below, value)]]);
  const { fields } = migrated(definition, document, given);
  if (!fields.has(own) || !isBlank(resultAt(fields, source))) return [];
  return [...fields].flatMap(([key, result]) => {
    const stored = valueAt(document.state, [key]);
    if (key === own || stored == null || isValueObject(stored) || equalValues(result, stored)) return [];
    const needs = (input: string) =>
      !equalValues(result, migrated(definition, document, new Map(given).set(input, null)).fields.get(key));
    return needs(key) && needs(own) ? key : [];
  });
}
