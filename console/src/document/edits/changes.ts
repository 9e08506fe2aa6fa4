/** Turns an edit into the smallest writes that make it, each by the operation that merges with the writes of others. */
import { minus, plus } from '../../../../common/amounts.ts';
import type { Json } from '../../../../definitions/shown-types.ts';
import { formatKeypath, type Path } from '../../../../replica/values/keypath.ts';
import type { Member } from '../../../../replica/values/sets.ts';
import { membersOf } from './editable.ts';
import { type Field, fieldOf } from './fields.ts';
import { isEqual, isList, isMap, type JsonMap, memberOf, valueAt, withValue } from './json.ts';

export interface Stored {
  /** @see editable */
  readonly value: JsonMap;
  /** `Document.fieldTypes`, by keypath. */
  readonly types: ReadonlyMap<string, 'COUNTER' | 'REGISTER'>;
}

export type Change = { readonly path: Path } & (
  | { readonly kind: 'set'; readonly value: Json; readonly as?: 'REGISTER' }
  | { readonly kind: 'remove' }
  | { readonly kind: 'increment'; readonly by: number }
  | { readonly kind: 'add' | 'discard'; readonly value: readonly Member[] }
);

/** A change as a member of the argument `operations` of `update`. */
export const operationOf = ({ kind, path, ...rest }: Change): object => ({
  [kind]: { path: formatKeypath(path), ...rest },
});

const isFree = (field: Field): boolean => field === undefined || field.kind === 'json';

/** A number that was stored before its field became a counter becomes one with the first increment. */
export function isCounter({ value, types }: Stored, path: Path, field: Field): boolean {
  if (types.get(formatKeypath(path)) === 'COUNTER') return isFree(field) || field?.kind === 'counter';
  return field?.kind === 'counter' && typeof (valueAt(value, path) ?? 0) === 'number';
}

export function changesOf(stored: Stored, draft: JsonMap, root: Field): readonly Change[] {
  function within(before: JsonMap, after: JsonMap, path: Path, field: Field): readonly Change[] {
    const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
    return [...keys].flatMap((key) =>
      at(memberOf(before, key), memberOf(after, key), [...path, key], fieldOf(field, key)),
    );
  }

  function at(before: Json | undefined, after: Json | undefined, path: Path, field: Field): readonly Change[] {
    if (isEqual(before, after)) return [];
    if (after === undefined) return [{ kind: 'remove', path }];
    const set = [{ kind: 'set', path, value: after }] as const;
    if (typeof after === 'number' && isCounter(stored, path, field))
      return [{ kind: 'increment', path, by: minus(after, Number(before ?? 0)) }];
    if (field?.kind === 'setOf') return memberChanges(before, after, path) ?? set;
    const hasKeys = isFree(field) || field?.kind === 'map' || field?.kind === 'mapOf';
    if (!isMap(after) || !hasKeys) return set;
    if (stored.types.get(formatKeypath(path)) === 'REGISTER')
      return isFree(field) ? [{ ...set[0], as: 'REGISTER' }] : set;
    if (isMap(before)) return within(before, after, path, field);
    // A new map is written key by key too, as somebody else may be making the same one.
    const filled = before == null ? within({}, after, path, field) : [];
    return filled.length > 0 ? filled : set;
  }

  return within(stored.value, draft, [], root);
}

/** Undefined if one of the two is no set, or the set is new and empty. */
function memberChanges(before: Json | undefined, after: Json, path: Path): readonly Change[] | undefined {
  const [was, is] = [membersOf(before ?? []), membersOf(after)];
  if (was === undefined || is === undefined || (before == null && is.length === 0)) return undefined;
  const changes = [
    { kind: 'discard', path, value: without(was, is) },
    { kind: 'add', path, value: without(is, was) },
  ] as const;
  return changes.filter(({ value }) => value.length > 0);
}

function without<Item>(items: readonly Item[], others: readonly Item[]): readonly Item[] {
  const excluded = new Set(others);
  return items.filter((item) => !excluded.has(item));
}

/** What the server makes of a change. */
export function applied(document: JsonMap, change: Change): JsonMap {
  const former = valueAt(document, change.path);
  const written = (value: Json | undefined) => withValue(document, change.path, value);
  const members = isList(former) ? former : [];
  switch (change.kind) {
    case 'set':
      return written(change.value);
    case 'remove':
      return written(undefined);
    case 'increment':
      return written(plus(typeof former === 'number' ? former : 0, change.by));
    case 'add':
      return written([...members, ...without(change.value, members)]);
    case 'discard':
      return isList(former) ? written(without(members, change.value)) : document;
  }
}
