/** D42. Finds the values that a write takes away. docs/internals/migrations.md */

import { memoized } from '../common/memoized.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { isBlank } from '../replica/values/blank.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { storedSet } from '../replica/values/sets.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { isOld } from './migrate.ts';
import { memberAt } from './required.ts';
import { definedFields, fieldBelow, rootOf } from './values.ts';

/** A keypath that a write names. A field of an upsert has no kind, and a removal has no value. */
export interface Given {
  readonly kind?: UpdateOperation['kind'];
  readonly path: Path;
  readonly value?: Value;
  /** Set for a deprecated member that a written map leaves out. */
  readonly isImplied?: true;
}

/** The keypaths of the deprecated members of fields that are not old. */
export const oldMembersOf = memoized((definition: CollectionDefinition): readonly Path[] =>
  definedFields(definition)
    .filter(({ path, field }) => field.deprecated !== undefined && !isOld(definition, path[0] ?? ''))
    .map(({ path }) => path),
);

export const isInOldMember = (definition: CollectionDefinition, path: Path): boolean =>
  oldMembersOf(definition).some((member) => isWithin(path, member));

/** The removals, the blank values, and the replacements of maps, sets and counters. D40 has the other discards. */
export function clearingsOf(definition: CollectionDefinition, given: readonly Given[]): readonly Given[] {
  const kindAt = (path: Path) => fieldBelow(rootOf(definition), path)?.kind;
  const ofValue = (path: Path, value: Value, merges: boolean): readonly Given[] => {
    if (!isValueObject(value)) return isBlank(value) || kindAt(path) === 'counter' ? [{ path, value }] : [];
    if (!merges || kindAt(path) === 'setOf') return [{ path, value }];
    return Object.entries(value).flatMap(([key, member]) => ofValue([...path, key], member, merges));
  };
  const named = given.flatMap(({ kind, path, value }, index): readonly Given[] => {
    const mayMove = isOld(definition, path[0] ?? '') || isInOldMember(definition, path);
    if (!mayMove && kindAt(path.slice(0, -1)) === 'setOf') return [];
    if (value !== undefined) return ofValue(path, value, kind === undefined);
    // M18. The server puts a removal before the `set` of a counter.
    const next = given[index + 1];
    const precedesSet = kindAt(path) === 'counter' && next?.kind === 'set' && equalValues(next.path, path);
    return kind === 'remove' && !precedesSet ? [{ path }] : [];
  });
  const ofOldMembers = ({ path, value }: Given) =>
    oldMembersOf(definition)
      .filter((member) => member.length > path.length && isWithin(member, path))
      .flatMap((member): readonly Given[] => {
        const own = memberAt(value, member.slice(path.length));
        return own === undefined
          ? [{ path: member, value: emptyObject(), isImplied: true }]
          : ofValue(member, own ?? emptyObject(), false);
      });
  return [...named, ...named.flatMap(ofOldMembers)];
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
