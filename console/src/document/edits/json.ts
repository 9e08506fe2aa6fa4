/** Reads and changes the JSON of a document, in the spelling of the generic API. */

import { isRecord } from '../../../../common/is-record.ts';
import type { Json } from '../../../../definitions/shown-types.ts';
import type { Path } from '../../../../replica/values/keypath.ts';

export type JsonMap = { readonly [key: string]: Json };

/** `$unfinished` is the console's own: it stands in a draft for a text that is not a value yet, and is never sent. */
const marks = ['$int64', '$uint64', '$attachment', '$unfinished'] as const;

export const isList = (json: Json | undefined): json is readonly Json[] => Array.isArray(json);

const isJsonMap = (json: Json | undefined): json is JsonMap => isRecord(json);

/** The text in a value such as `{ "$attachment": "…" }`; undefined for all others. */
export function marked(json: Json | undefined, mark: (typeof marks)[number]): string | undefined {
  if (!isJsonMap(json)) return undefined;
  const text = json[mark];
  return typeof text === 'string' && Object.keys(json).length === 1 ? text : undefined;
}

export const isMap = (json: Json | undefined): json is JsonMap =>
  isJsonMap(json) && marks.every((mark) => marked(json, mark) === undefined);

/** Of an integer beyond 2^53. */
export const digitsOf = (json: Json | undefined): string | undefined =>
  marked(json, '$int64') ?? marked(json, '$uint64');

export function integerOf(digits: string): Json {
  const integer = BigInt(digits);
  if (Number.isSafeInteger(Number(integer))) return Number(integer);
  return integer < 2n ** 63n ? { $int64: String(integer) } : { $uint64: String(integer) };
}

export function memberOf(json: Json | undefined, key: string): Json | undefined {
  if (isList(json)) return json[Number(key)];
  return isMap(json) && Object.hasOwn(json, key) ? json[key] : undefined;
}

export const valueAt = (json: Json | undefined, path: Path): Json | undefined => path.reduce(memberOf, json);

/**
 * A copy that shares all else. It makes the maps that lead to the value.
 * @param value undefined removes a key or an item
 */
export function withValue(map: JsonMap, [key, ...below]: Path, value: Json | undefined): JsonMap {
  if (key === undefined) return isMap(value) ? value : {};
  const member = replaced(memberOf(map, key), below, value);
  if (member !== undefined) return { ...map, [key]: member };
  const { [key]: _, ...others } = map;
  return others;
}

function replaced(json: Json | undefined, path: Path, value: Json | undefined): Json | undefined {
  if (path.length === 0) return value;
  if (isMap(json)) return withValue(json, path, value);
  const index = Number(path[0]);
  if (!isList(json) || json[index] === undefined) return value === undefined ? json : withValue({}, path, value);
  const item = replaced(json[index], path.slice(1), value);
  return item === undefined ? json.toSpliced(index, 1) : json.with(index, item);
}

/** The order of keys does not count. */
export function isEqual(one: Json | undefined, other: Json | undefined): boolean {
  if (one === other) return true;
  if (isList(one) && isList(other))
    return one.length === other.length && one.every((item, index) => isEqual(item, other[index]));
  if (!isJsonMap(one) || !isJsonMap(other)) return false;
  const keys = Object.keys(one);
  return (
    keys.length === Object.keys(other).length &&
    keys.every((key) => Object.hasOwn(other, key) && isEqual(one[key], other[key]))
  );
}

/** The places of the texts that are not values yet. */
export function unfinishedIn(json: Json, path: Path = []): readonly Path[] {
  if (marked(json, '$unfinished') !== undefined) return [path];
  if (!isMap(json) && !isList(json)) return [];
  return Object.entries(json).flatMap(([key, member]) => unfinishedIn(member, [...path, key]));
}
