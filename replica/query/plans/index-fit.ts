/**
 * What an index can do for a filter. It follows from their fields alone, without a look at the entries.
 *
 * The leading fields for which the filter lists single keys, and one field after them, cut ranges out of an index.
 * Conditions on its other fields are tested on the keys. Only the rest is tested on documents.
 */
import type { Path } from '../../values/keypath.ts';
import { storedPath } from '../filters/fields.ts';
import {
  everyKey,
  hasKey,
  intersectionOf,
  isList,
  type Key,
  type KeySet,
  onlyKey,
  unionOf,
} from '../filters/key-set.ts';
import type { IndexField } from '../indexes/index-fields.ts';
import type { IndexShape } from '../indexes/index-shape.ts';
import { type Condition, type Conjunction, keysAt, samePath } from './conditions.ts';

export interface IndexFit {
  readonly shape: IndexShape;
  /** The keys of the leading fields. Each choice of one interval for each field is a range. */
  readonly levels: readonly KeySet[];
  /** How many levels list single keys: all, or all but the last. */
  readonly equal: number;
  readonly rangeCount: number;
  /** The keys that later fields must have. */
  readonly tests: readonly { readonly place: number; readonly keys: KeySet }[];
  /** The conditions that neither the ranges nor the tests imply. */
  readonly rest: readonly Condition[];
  /** A `contains` that the ranges decide only if they have no entry for a text, in which it would match substrings. */
  readonly unlessText: Condition | undefined;
}

/** The keys that a condition allows in a field with several keys for a document. They find no document twice. */
interface OneOfSeveral {
  readonly keys: KeySet;
  readonly condition: Condition;
  readonly implies: 'always' | 'unlessText' | 'never';
}

/**
 * One fit; for an index of members or keys, one for each condition on them.
 * @param mostRanges the most ranges that the lists of several fields may multiply to
 */
export function fitsOf(shape: IndexShape, conjunction: Conjunction, mostRanges: number): readonly IndexFit[] {
  const field = shape.fields[shape.several ?? shape.fields.length];
  if (field === undefined) return [fitOf(shape, conjunction, mostRanges, undefined)];
  return choicesIn(field, conjunction)
    .slice(0, mostChoices)
    .map((choice) => fitOf(shape, conjunction, mostRanges, choice));
}

/** Each choice is measured, and one of a few is nearly always narrow enough. */
const mostChoices = 4;

function fitOf(
  shape: IndexShape,
  conjunction: Conjunction,
  mostRanges: number,
  choice: OneOfSeveral | undefined,
): IndexFit {
  const levels: KeySet[] = [];
  const tests: { place: number; keys: KeySet }[] = [];
  let equal = 0;
  let rangeCount = 1;
  let place = 0;
  for (const { kind, path } of shape.fields) {
    const keys = kind === 'value' ? keysAt(conjunction, path) : choice?.keys;
    if (keys !== undefined) {
      const isFew = rangeCount === 1 || keys.length === 1 || rangeCount * keys.length <= mostRanges;
      // The second key of a `contains` must not part it from its condition.
      if (equal === place && (isFew || kind !== 'value')) {
        levels.push(keys);
        rangeCount *= keys.length;
        if (isList(keys)) equal += 1;
      } else tests.push({ place, keys });
    }
    place += 1;
  }
  const isInRanges = (shape.several ?? 0) < levels.length;
  const implied = choice?.implies === 'always' || (choice?.implies === 'unlessText' && isInRanges) ? choice : undefined;
  const rest = conjunction.conditions.filter(
    (condition) =>
      condition !== implied?.condition && !(condition.exactly && placeOfValue(shape, condition.exactly.path) >= 0),
  );
  const unlessText = implied?.implies === 'unlessText' ? implied.condition : undefined;
  return { shape, levels, equal, rangeCount, tests, rest, unlessText };
}

/**
 * A skip scan: the same fit with lists of keys for more leading fields, taken from the index because the filter gives
 * none.
 * @param prefixes all beginnings of the keys in the fit's ranges, at least one; no field that they add is a list or a
 * map
 */
export function withLists(fit: IndexFit, prefixes: readonly (readonly Key[])[]): IndexFit {
  const equal = prefixes[0]?.length ?? fit.equal;
  const levels = fit.levels.slice(0, fit.equal);
  const allowedAt = (at: number) => fit.tests.find(({ place }) => place === at)?.keys;
  for (let place = fit.equal; place < equal; place += 1) {
    const present = unionOf(prefixes.map((prefix) => onlyKey(prefix[place])));
    levels.push(intersectionOf(present, allowedAt(place) ?? everyKey));
  }
  const range = allowedAt(equal);
  if (range !== undefined) levels.push(range);
  const rangeCount = levels.reduce((count, { length }) => count * length, 1);
  return { ...fit, levels, equal, rangeCount, tests: fit.tests.filter(({ place }) => place >= levels.length) };
}

/** The place of the field that has the value at a keypath; -1 if there is none. */
export const placeOfValue = ({ fields }: IndexShape, path: Path): number =>
  fields.findIndex((field) => field.kind === 'value' && samePath(field.path, path));

function choicesIn({ kind, path }: IndexField, { conditions }: Conjunction): readonly OneOfSeveral[] {
  if (kind === 'members') return conditions.flatMap((condition) => memberOf(path, condition) ?? []);
  if (kind === 'conflicts') return conditions.flatMap((condition) => onlyConflicting(path, condition) ?? []);
  return kind === 'keys' ? conditions.flatMap((condition) => keyOf(path, condition) ?? []) : [];
}

/** The keys for the index of conflicts, which serves only a condition that no document without conflicts meets. */
function onlyConflicting(conflicts: Path, condition: Condition): OneOfSeveral | undefined {
  const keys = condition.pieces.find(({ path }) => samePath(path, conflicts))?.keys;
  if (keys === undefined || hasKey(keys, false)) return undefined;
  return { keys: onlyKey(true), condition, implies: condition.exactly && hasKey(keys, true) ? 'always' : 'never' };
}

function memberOf(list: Path, condition: Condition): OneOfSeveral | undefined {
  const { filter } = condition;
  if (filter.kind !== 'contains' || !samePath(filter.path, list)) return undefined;
  const keys = onlyKey(filter.value);
  if (typeof filter.value !== 'string') return { keys, condition, implies: 'always' };
  return { keys: unionOf([onlyKey(undefined), keys]), condition, implies: 'unlessText' };
}

/** A condition that needs a value at a key of the map, or below it. */
function keyOf(map: Path, condition: Condition): OneOfSeveral | undefined {
  for (const path of neededPaths(condition)) {
    const key = path[map.length];
    if (key === undefined || !map.every((one, depth) => one === path[depth])) continue;
    const isExact = condition.filter.kind === 'exists' && path.length === map.length + 1;
    return { keys: onlyKey(key), condition, implies: isExact ? 'always' : 'never' };
  }
  return undefined;
}

/** The keypaths at which every match of a condition stores a value. */
function neededPaths({ filter, pieces }: Condition): readonly Path[] {
  if (filter.kind === 'contains') return [storedPath(filter.path)];
  return pieces.filter(({ keys }) => !hasKey(keys, undefined)).map(({ path }) => storedPath(path));
}
