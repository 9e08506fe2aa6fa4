/**
 * Cursors: places in an order, as opaque text. A cursor holds the order's values and the `_id` of the document that it
 * was made from, so it stays valid when that document changes or is removed.
 *
 * A cursor is small, however large the document's values are: instead of a large value it holds a prefix (of a string)
 * or the type, and a digest. While the document still has that value, the value itself is used. Otherwise, documents
 * that the prefix cannot distinguish from it count as beyond the cursor, in both directions: they may be repeated, but
 * are never skipped.
 */

import { BadUserInputError } from '../../../common/errors.ts';
import { queryLimits } from '../../../common/limits/queries.ts';
import { memoized } from '../../../common/memoized.ts';
import { sha256Base64Url } from '../../../common/sha256.ts';
import { base64UrlOf, textOfBase64Url } from '../../../common/utf8.ts';
import { sortKey } from '../../values/forms.ts';
import { jsonFromValue, objectFromJson, valueFromJson } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, CollatedText, compareValues, isValueObject, type Value } from '../../values/value.ts';
import { formAt, storedPath, valueType } from '../filters/fields.ts';
import { comparerOf, compileKeys, type OrderField, type OrderKeys, type Ranked } from '../filters/order.ts';
import type { StoredDocument } from '../stored-document.ts';
import { isSearchPath, searchAt, searchPath } from '../text/search.ts';

/** Types whose values can be too large for a cursor. */
type ShortenedType = 'string' | 'array' | 'object' | 'attachment';

/**
 * A cursor's knowledge of one value. If shortened, `value` is the prefix of a string, or else the least value of the
 * type.
 */
export type CursorKey =
  | { readonly shortened: undefined; readonly value: Value | undefined }
  | { readonly shortened: ShortenedType; readonly value: Value; readonly digest: string };

export interface Cursor {
  readonly id: string;
  readonly keys: readonly CursorKey[];
}

/**
 * The cursor of a document: `after` or `before` for a query in the same order.
 * The JSON inside is `[digest of the order, _id, [key, …]]`; a key is null (nothing there), [value], or [prefix, type,
 * digest].
 */
export function cursorOf(document: StoredDocument, order: readonly OrderField[]): string {
  const keys = compileKeys(order)(document).map(encodeKey);
  return base64UrlOf(JSON.stringify([markOf(order), document.id, keys]));
}

/**
 * @param argument the cursor's name in errors: `after` or `before`
 * @throws {BadUserInputError}
 */
export function decodeCursor(text: string, order: readonly OrderField[], argument: string): Cursor {
  const [mark, id, keys] = asArray(parse(text, argument), argument);
  if (typeof mark !== 'string' || typeof id !== 'string' || !Array.isArray(keys)) throw noCursor(argument);
  if (mark !== markOf(order) || keys.length !== order.length) {
    throw new BadUserInputError(argument, 'is a cursor of another order: start again without it');
  }
  return { id, keys: order.map(({ path }, field) => collatedAt(path, decodeKey(keys[field], argument))) };
}

/** Replaces shortened values by those of the cursor's document, as far as their digests agree. */
export function completeCursor(
  cursor: Cursor,
  document: StoredDocument | undefined,
  order: readonly OrderField[],
): Cursor {
  if (document === undefined) return cursor;
  const values = compileKeys(order)(document);
  const keys = cursor.keys.map((key, field) => {
    const value = values[field];
    const same = key.shortened !== undefined && value !== undefined && digestOf(value) === key.digest;
    return same ? { shortened: undefined, value } : key;
  });
  return { ...cursor, keys };
}

/** @returns less than 0 if the document is before the cursor; undefined if the cursor cannot tell */
export function compileCursorOrder(
  order: readonly OrderField[],
): (ranked: Ranked, cursor: Cursor) => number | undefined {
  const descending = order.map(({ direction }) => direction === 'DESC');
  const comparers = order.map(comparerOf);
  return ({ document, keys }, cursor) => {
    for (const [field, key] of cursor.keys.entries()) {
      const compared = compareToKey(keys[field], key, comparers[field]);
      if (compared === undefined) return undefined;
      if (compared !== 0) return descending[field] ? -compared : compared;
    }
    return compareValues(document.id, cursor.id);
  };
}

/** @returns less than 0 if the value is before the cursor's; undefined if the cursor cannot tell */
function compareToKey(value: Value | undefined, key: CursorKey, compare = compareValues): number | undefined {
  if (key.shortened !== undefined && value !== undefined && valueType(value) === key.shortened) {
    const known = typeof value === 'string' && typeof key.value === 'string' && !value.startsWith(key.value);
    if (!known) return undefined;
  }
  return compare(value, key.value);
}

function encodeKey(value: OrderKeys[number]): unknown {
  if (value === undefined) return null;
  const spelled = value instanceof CollatedText ? value.text : value;
  if (charactersLeft(spelled, queryLimits.cursorValueCharacters) >= 0) return [jsonFromValue(spelled)];
  // The prefix may end with half of a code point; it still sorts where the whole one does.
  const beginning = typeof value === 'string' ? value.slice(0, queryLimits.cursorValueCharacters) : null;
  return [beginning, valueType(value), digestOf(value)];
}

function decodeKey(key: unknown, argument: string): CursorKey {
  if (key === null) return { shortened: undefined, value: undefined };
  const parts = asArray(key, argument);
  const [beginning, type, digest] = parts;
  if (parts.length === 1) return { shortened: undefined, value: decodeValue(beginning, argument) };
  if (parts.length !== 3 || typeof digest !== 'string') throw noCursor(argument);
  switch (type) {
    case 'string':
      if (typeof beginning !== 'string') throw noCursor(argument);
      return { shortened: type, value: beginning, digest };
    case 'array':
      return { shortened: type, value: [], digest };
    case 'object':
      return { shortened: type, value: objectFromJson({}, argument), digest };
    case 'attachment':
      return { shortened: type, value: new AttachmentToken(''), digest };
    default:
      throw noCursor(argument);
  }
}

/** A cursor has only the text of a collated key. A prefix tells nothing of its place, so a long text is an object. */
function collatedAt(path: Path, key: CursorKey): CursorKey {
  const form = formAt(path);
  const isText = key.shortened === undefined && typeof key.value === 'string';
  return isText && typeof form === 'object' ? { ...key, value: sortKey(form, key.value) } : key;
}

function decodeValue(json: unknown, argument: string): Value {
  try {
    return valueFromJson(json, argument);
  } catch (cause) {
    throw noCursor(argument, cause);
  }
}

/** How many of `characters` are left after the value; negative, without reading all of it, if it does not fit. */
function charactersLeft(value: Value, characters: number): number {
  if (typeof value === 'string') return characters - value.length - 2;
  if (value instanceof AttachmentToken) return characters - value.id.length - 2;
  if (Array.isArray(value)) {
    let left = characters - 2;
    for (const member of value) {
      if (left < 0) return left;
      left = charactersLeft(member, left);
    }
    return left;
  }
  if (isValueObject(value)) {
    let left = characters - 2;
    for (const key in value) {
      if (left < 0) return left;
      const member = value[key];
      if (member !== undefined) left = charactersLeft(member, left - key.length - 2);
    }
    return left;
  }
  return characters - 16;
}

function digestOf(value: Value): string {
  return sha256Base64Url(JSON.stringify(jsonFromValue(value))).slice(0, 22);
}

/** Distinguishes orders; not a protection against forgery. */
const markOf = memoized((order: readonly OrderField[]): string => {
  const text = JSON.stringify(order.map(({ path, direction }) => [markedPath(path), direction]));
  return sha256Base64Url(text).slice(0, 8);
});

/** Clients keep cursors from one release to the next, so a mark follows neither variants nor the names of forms. */
function markedPath(path: Path): Path {
  if (isSearchPath(path)) return searchPath({ ...searchAt(path), variants: [] });
  const form = formAt(path);
  if (typeof form === 'object') return [...storedPath(path), '\u0000collated', form.collation];
  return form === 'decimal' ? [...storedPath(path), '\u0000decimal'] : storedPath(path);
}

function parse(text: string, argument: string): unknown {
  if (text.length > queryLimits.cursorCharacters || !/^[\w-]+$/.test(text)) throw noCursor(argument);
  try {
    return JSON.parse(textOfBase64Url(text));
  } catch (cause) {
    throw noCursor(argument, cause);
  }
}

function asArray(value: unknown, argument: string): readonly unknown[] {
  if (!Array.isArray(value)) throw noCursor(argument);
  return value;
}

const noCursor = (argument: string, cause?: unknown): BadUserInputError =>
  new BadUserInputError(argument, 'is not a cursor of this server: pass one from pageInfo or edges, or none', {
    cause,
  });
