/** Field readers: filters and orders read the value at a keypath, and its type, through these. */

import { valueAt } from '../../crdt/document.ts';
import { type Form, forms, inForm, sortKey } from '../../values/forms.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, type Value } from '../../values/value.ts';
import { isMembersPath, readAt, withoutMembers } from '../members.ts';
import type { StoredDocument } from '../stored-document.ts';
import { isSearchPath, relevanceReader } from '../text/search.ts';
import { mergeTestAt } from './merge-paths.ts';

/** Undefined if the document has nothing at the keypath. */
export type FieldReader = (document: StoredDocument) => Value | undefined;

export const idPath: Path = ['_id'];

export const isIdPath = (path: Path): boolean => path.length === 1 && path[0] === '_id';

/** The keypath of a request cannot have half of a surrogate pair, so only a definition chooses a collation. */
const collatedBy = '\udc00';

/** No document has such a key of its own. Indexes are stored under their keypath: other keys need another end. */
const endOf = (form: Form): string => (typeof form === 'string' ? `\u0000as ${form}` : collatedBy + form.collation);
const formsByEnd = new Map(forms.map((form) => [endOf(form), form]));

/** The keypath under which filters, orders, groups and indexes find a value as its key in a form. */
export const pathAs = (path: Path, form: Form): Path => [...path, endOf(form)];

export function formAt(path: Path): Form | undefined {
  const end = path.at(-1) ?? '';
  return end.startsWith(collatedBy) ? { collation: end.slice(collatedBy.length) } : formsByEnd.get(end);
}

/** The keypath at which a document stores what is read at a path. */
export const storedPath = (path: Path): Path => withoutMembers(withoutForm(path));

export const withoutForm = (path: Path): Path => (formAt(path) === undefined ? path : path.slice(0, -1));

export const fieldReader = (path: Path): FieldReader => readerOf(path, sortKey);

/** Like fieldReader, but returns a value in its form, where that returns its key. */
export const valueReader = (path: Path): FieldReader => readerOf(path, (form, value) => inForm(form, value) ?? value);

function readerOf(path: Path, convert: (form: Form, value: Value) => Value): FieldReader {
  if (isIdPath(path)) return (document) => document.id;
  if (isSearchPath(path)) return relevanceReader(path);
  const test = mergeTestAt(path);
  if (test !== undefined) return (document) => test(document.state);
  if (isMembersPath(path)) return (document) => readAt(document.state, path);
  const form = formAt(path);
  if (form === undefined) return (document) => valueAt(document.state, path);
  const read = fieldReader(withoutForm(path));
  return (document) => {
    const value = read(document);
    return value === undefined ? undefined : convert(form, value);
  };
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
