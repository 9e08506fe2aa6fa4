/** Field readers: filters and orders read the value at a keypath, and its type, through these. */

import { valueAt } from '../../crdt/document.ts';
import { decimalKey, isDecimal } from '../../values/decimal.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, type Value } from '../../values/value.ts';
import type { StoredDocument } from '../stored-document.ts';

/** Undefined if the document has nothing at the keypath. */
export type FieldReader = (document: StoredDocument) => Value | undefined;

export const idPath: Path = ['_id'];

export const isIdPath = (path: Path): boolean => path.length === 1 && path[0] === '_id';

/**
 * The end of a keypath under which filters, orders and indexes find the decimal text above it as a key that sorts by
 * value. No document has such a key of its own.
 */
const decimalEnd = '\u0000decimal';

export const decimalPath = (path: Path): Path => [...path, decimalEnd];

/** The keypath at which a document stores what is read at a path. */
export const storedPath = (path: Path): Path => (path.at(-1) === decimalEnd ? path.slice(0, -1) : path);

export function fieldReader(path: Path): FieldReader {
  if (isIdPath(path)) return (document) => document.id;
  const stored = storedPath(path);
  if (stored === path) return (document) => valueAt(document.state, path);
  return (document) => {
    const value = valueAt(document.state, stored);
    return value === undefined ? undefined : decimalValue(value);
  };
}

/** A decimal text as a key that sorts by value, and a list of them as the list of their keys. */
export function decimalValue(value: Value): Value {
  if (Array.isArray(value)) return value.map(decimalValue);
  return typeof value === 'string' && isDecimal(value) ? decimalKey(value) : value;
}

/** The types that comparisons distinguish: integers of any size and floats are one type. */
export type ValueType = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object' | 'attachment';

export function valueType(value: Value): ValueType {
  switch (typeof value) {
    case 'string':
      return 'string';
    case 'number':
    case 'bigint':
      return 'number';
    case 'boolean':
      return 'boolean';
    default:
      if (value === null) return 'null';
      if (Array.isArray(value)) return 'array';
      return value instanceof AttachmentToken ? 'attachment' : 'object';
  }
}
