/**
 * Turns what RxDB pushes, two states of a document, into commands that write only what differs between them: changes of
 * other fields merge, a counter gets the difference of its two numbers, and a set that of its members.
 */

import { isDeepStrictEqual } from 'node:util';
import { minus } from '../../common/amounts.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { LongNumber } from '../../replica/values/long-number.ts';
import { memberOfKey } from '../../replica/values/sets.ts';
import type { Command, Operation, PushedRow } from './requests.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The fields whose changes are more than a new value. */
export interface Kinds {
  isCounter(path: Path): boolean;
  isSet(path: Path): boolean;
}

interface Difference {
  /** The fields with new values, to be merged into the document. */
  readonly changed: Fields;
  /** What cannot be merged: removed fields, counters, and the members of sets. */
  readonly operations: readonly Operation[];
}

type State = PushedRow['newDocumentState'];

/** @param settled paths that are written as a whole, changed or not */
export function commandsFor(
  collection: string,
  { assumedMasterState: before, newDocumentState: after }: PushedRow,
  kinds: Kinds,
  settled: readonly Path[] = [],
): readonly Command[] {
  const id = after._id;
  const wasThere = before != null && before._deleted !== true;
  if (after._deleted === true) return wasThere ? [{ method: 'remove', collection, id }] : [];
  // The rule of creation must see the members of a new document's sets.
  const known = wasThere ? kinds : { ...kinds, isSet: () => false };
  const whole = wasThere ? settled : [];
  const [was, is] = [wasThere ? fieldsOf(before) : {}, fieldsOf(after)];
  const { changed, operations } = difference(without(was, whole), without(is, whole), [], known);
  const settling = whole.map((path) => writeOf(path, valueAt(is, path)));
  const upsert: Command = { method: 'upsert', collection, id, value: changed };
  const update: Command = { method: 'update', collection, id, value: [...operations, ...settling] };
  if (!wasThere) return operations.length > 0 ? [upsert, update] : [upsert];
  // The update fails if the document was removed meanwhile: an upsert would bring back a part of it.
  return Object.keys(changed).length > 0 ? [update, upsert] : [update];
}

const fieldsOf = (state: State): Fields =>
  Object.fromEntries(Object.entries(state).filter(([name]) => name !== '_id' && name !== '_deleted'));

const isNumber = (value: unknown): boolean => typeof value === 'number' || value instanceof LongNumber;

/** Values such as {"$attachment": …} are no maps. */
const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  !isNumber(value) &&
  !/^\$/.test(Object.keys(value)[0] ?? '');

const valueAt = (fields: Fields, path: Path): unknown =>
  path.reduce<unknown>((map, key) => (isMap(map) && Object.hasOwn(map, key) ? map[key] : undefined), fields);

function without(fields: Fields, paths: readonly Path[]): Fields {
  if (paths.length === 0) return fields;
  const belowByKey = new Map<string | undefined, Path[]>();
  for (const [key, ...below] of paths) {
    const others = belowByKey.get(key);
    if (others) others.push(below);
    else belowByKey.set(key, [below]);
  }
  const kept = Object.entries(fields).filter(([key]) => !belowByKey.get(key)?.some(({ length }) => length === 0));
  return Object.fromEntries(
    kept.map(([key, value]) => [key, isMap(value) ? without(value, belowByKey.get(key) ?? []) : value]),
  );
}

const writeOf = (path: Path, value: unknown): Operation =>
  value === undefined
    ? { method: 'remove', path: formatKeypath(path) }
    : { method: 'set', path: formatKeypath(path), value };

/** A value from before the field was a counter may be no number, and is then replaced. */
const countOf = (path: Path, before: unknown, after: unknown): Operation =>
  isNumber(before)
    ? { method: 'increment', path: formatKeypath(path), value: minus(Number(after), Number(before)) }
    : writeOf(path, after);

function difference(before: Fields, after: Fields, path: Path, kinds: Kinds): Difference {
  const changed: Record<string, unknown> = {};
  const operations: Operation[] = [];
  for (const key of Object.keys(before)) {
    if (!Object.hasOwn(after, key)) operations.push({ method: 'remove', path: formatKeypath([...path, key]) });
  }
  for (const [key, value] of Object.entries(after)) {
    const at = [...path, key];
    const former = Object.hasOwn(before, key) ? before[key] : undefined;
    if (isDeepStrictEqual(former, value)) continue;
    const members = kinds.isSet(at) ? memberChanges(former, value, formatKeypath(at)) : undefined;
    if (members !== undefined) operations.push(...members);
    else if (kinds.isSet(at)) changed[key] = value;
    else if (isNumber(value) && kinds.isCounter(at)) operations.push(countOf(at, former ?? 0, value));
    else if (isMap(value)) {
      const inside = difference(isMap(former) ? former : {}, value, at, kinds);
      // Operations cannot reach into a value from before the field was a map.
      if (former != null && !isMap(former) && inside.operations.length > 0) operations.push(writeOf(at, {}));
      for (const operation of inside.operations) operations.push(operation);
      if (!isMap(former) || Object.keys(inside.changed).length > 0) changed[key] = inside.changed;
    } else changed[key] = value;
  }
  return { changed, operations };
}

/** Undefined if a value is no set, or the set is new and empty: an upsert then stores it, or says what is wrong. */
function memberChanges(before: unknown, after: unknown, path: string): readonly Operation[] | undefined {
  const [was, is] = [membersIn(before), membersIn(after)];
  if (is === undefined || (was === undefined && (is.size === 0 || (before != null && !isMap(before)))))
    return undefined;
  const changes = [
    { method: 'discard', path, value: [...(was ?? [])].filter((member) => !is.has(member)) },
    { method: 'add', path, value: [...is].filter((member) => !was?.has(member)) },
  ] as const;
  return changes.flatMap((change) => (change.value.length === 0 ? [] : { ...change, value: [...change.value] }));
}

/** Of a list, or of a set as it is stored, where `false` takes a member out. */
function membersIn(set: unknown): ReadonlySet<unknown> | undefined {
  if (Array.isArray(set)) return new Set(set);
  if (!isMap(set) || Object.values(set).some((has) => typeof has !== 'boolean')) return undefined;
  const members = Object.keys(set).flatMap((key) => (set[key] ? [memberOfKey(key)] : []));
  return members.includes(undefined) ? undefined : new Set(members);
}
