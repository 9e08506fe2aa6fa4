/** Finds the values that a write clears, so that the clearing can follow them to where `migrate` has moved them. */

import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { isBlank } from '../replica/values/blank.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { isInMovableMember, isMovable, movableMembersOf } from './moved-fields.ts';
import { memberAt } from './required.ts';
import { fieldBelow, rootOf } from './values.ts';

/** A keypath that a write names. A field of an upsert has no kind, and a removal has no value. */
export interface Given {
  readonly kind?: UpdateOperation['kind'];
  readonly path: Path;
  readonly value?: Value;
  /** Set for a movable member that a written map leaves out. */
  readonly isImplied?: true;
}

/**
 * The removals, the blank values, and the replacements of maps, sets and counters. `renamedDiscards` handles the
 * discards from a set that does not move.
 */
export function clearingsOf(definition: CollectionDefinition, given: readonly Given[]): readonly Given[] {
  const kindAt = (path: Path) => fieldBelow(rootOf(definition), path)?.kind;
  const ofValue = (path: Path, value: Value, merges: boolean): readonly Given[] => {
    if (!isValueObject(value)) return isBlank(value) || kindAt(path) === 'counter' ? [{ path, value }] : [];
    if (!merges || kindAt(path) === 'setOf') return [{ path, value }];
    return Object.entries(value).flatMap(([key, member]) => ofValue([...path, key], member, merges));
  };
  const named = given.flatMap(({ kind, path, value }, index): readonly Given[] => {
    const mayMove = isMovable(definition, path[0] ?? '') || isInMovableMember(definition, path);
    if (!mayMove && kindAt(path.slice(0, -1)) === 'setOf') return [];
    if (value !== undefined) return ofValue(path, value, kind === undefined);
    // The server puts a removal before the `set` of a counter.
    const next = given[index + 1];
    const precedesSet = kindAt(path) === 'counter' && next?.kind === 'set' && equalValues(next.path, path);
    return kind === 'remove' && !precedesSet ? [{ path }] : [];
  });
  const ofOldMembers = ({ path, value }: Given) =>
    movableMembersOf(definition)
      .filter((member) => member.length > path.length && isWithin(member, path))
      .flatMap((member): readonly Given[] => {
        const own = memberAt(value, member.slice(path.length));
        return own === undefined
          ? [{ path: member, value: emptyObject(), isImplied: true }]
          : ofValue(member, own ?? emptyObject(), false);
      });
  return [...named, ...named.flatMap(ofOldMembers)];
}
