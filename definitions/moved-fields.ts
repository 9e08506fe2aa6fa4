/**
 * Tells which fields `migrate` may have moved a value out of. `deprecated` says so. For any other field, a call of the
 * function with a made-up value shows it.
 */
import { memoized } from '../common/memoized.ts';
import { MapNode } from '../replica/crdt/map-node.ts';
import { makeStamp } from '../replica/crdt/stamp.ts';
import { isBlank } from '../replica/values/blank.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { storedSet } from '../replica/values/sets.ts';
import { emptyObject, equalValues, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { type Fields, isOld, migratedUnchecked } from './migrate.ts';
import { memberAt, withMember } from './required.ts';
import { definedFields } from './values.ts';

/** Whether a top-level field is old, or the function moves its value. */
export const isMovable = (definition: CollectionDefinition, key: string): boolean =>
  isOld(definition, key) || movedKeysOf(definition).has(key);

/** The keypaths of the deprecated members of fields that are not old. */
export const oldMembersOf = memoized((definition: CollectionDefinition): readonly Path[] =>
  definedFields(definition)
    .filter(({ path, field }) => field.deprecated !== undefined && !isOld(definition, path[0] ?? ''))
    .map(({ path }) => path),
);

/** The keypaths of the members that are deprecated, or that the function moves, in fields that stay in their place. */
export const movableMembersOf = memoized((definition: CollectionDefinition): readonly Path[] => {
  const moved = movedPathsOf(definition).filter((path) => path.length > 1);
  return [...oldMembersOf(definition), ...moved].filter(([key = '']) => !isMovable(definition, key));
});

export const isInMovableMember = (definition: CollectionDefinition, path: Path): boolean =>
  movableMembersOf(definition).some((member) => isWithin(path, member));

const movedKeysOf = memoized(
  (definition: CollectionDefinition): ReadonlySet<string> =>
    new Set(movedPathsOf(definition).flatMap((path) => (path.length === 1 ? path : []))),
);

/** The outermost fields without `deprecated` whose sample the function moves. */
const movedPathsOf = memoized((definition: CollectionDefinition): readonly Path[] => {
  if (definition.migrate === undefined) return [];
  const required = Object.entries(definition.fields).filter(([, field]) => field.required);
  // The function may throw without the required fields, or pass over a document that has them.
  const surroundings: readonly Fields[] = [new Map(), new Map(required.map(([key, field]) => [key, sampleOf(field)]))];
  const known: Path[] = [];
  const moved: Path[] = [];
  for (const { path, field } of definedFields(definition)) {
    if (known.some((outer) => isWithin(path, outer))) continue;
    const isDeprecated = field.deprecated !== undefined;
    if (!isDeprecated && !surroundings.some((others) => movesSample(definition, path, field, others))) continue;
    known.push(path);
    if (!isDeprecated) moved.push(path);
  }
  return moved;
});

/** Whether the function clears a sample at a keypath, and gives a result that it does not give without the sample. */
function movesSample(definition: CollectionDefinition, path: Path, field: FieldDefinition, others: Fields): boolean {
  const [key = '', ...below] = path;
  const state = MapNode.present(makeStamp(undefined, 0, '', 0, 0, true));
  const resultsFor = (value: Value | undefined): Fields => {
    const given = new Map(others).set(key, withMember(others.get(key), below, value));
    return new Map([...given, ...migratedUnchecked(definition, { collection: definition.name, id: '', state }, given)]);
  };
  const results = resultsFor(sampleOf(field));
  if (!isBlank(memberAt(results.get(key), below))) return false;
  const otherwise = resultsFor(undefined);
  return [...results].some(([name, value]) => !isBlank(value) && !equalValues(value, otherwise.get(name)));
}

/** A value that is not blank, to try the function with. It fits only the common kinds. */
export function sampleOf(field: FieldDefinition | undefined): Value {
  switch (field?.kind) {
    case 'map': {
      const members = Object.entries(field.fields).map(([key, member]) => [key, sampleOf(member)]);
      return Object.assign(emptyObject(), Object.fromEntries(members));
    }
    case 'mapOf':
      return Object.assign(emptyObject(), { sample: sampleOf(field.of) });
    case 'setOf':
      return storedSet([sampleOf(field.of)]);
    case 'list':
      return [sampleOf(field.of)];
    case 'boolean':
      return true;
    case 'counter':
    case 'int':
    case 'float':
      return 1;
    default:
      return 'sample';
  }
}
