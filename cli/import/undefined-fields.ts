/**
 * Handles the fields of a file that its collection does not define. No typed query shows such a field, so it is often a
 * misspelt column, or one that the file should not have had.
 */

import { isRecord } from '../../common/is-record.ts';
import { type Field, memberOf } from '../client/fields.ts';
import { listed, quoted, shown } from '../client/notation.ts';
import type { Document, DocumentFile, Item, Reading } from '../client/reading.ts';

type Keys = readonly string[];

/** Leaves out the fields of `--omit`. Other undefined fields cause a warning, or a rejection if the server asks. */
export function withUndefinedFieldsChecked(file: DocumentFile, reading: Reading): DocumentFile {
  const { definition, omit = [] } = reading;
  const omitted = omit.find((name) => name === file.idField);
  if (omitted !== undefined) throw new Error(`--omit: ${shown(omitted)} gives the documents their _id, so keep it`);
  if (definition === undefined && omit.length === 0) return file;
  return { ...file, items: checkedItems(file, reading) };
}

async function* checkedItems({ items, idField }: DocumentFile, reading: Reading): AsyncGenerator<Item> {
  const { definition, omit = [], warn } = reading;
  const isHarmless = ([key]: Keys) => key === '_id' || key === idField;
  for await (const item of items) {
    if (!('document' in item.content)) {
      yield item;
      continue;
    }
    const document = without(omit, item.content.document);
    const others = undefinedIn(definition, document, []).filter((keys) => !isHarmless(keys));
    const [first] = others;
    if (first !== undefined && definition?.isClosed) {
      yield { ...item, content: rejectionOf(first) };
      continue;
    }
    if (first !== undefined) warn?.('undefined', warningOf(others));
    yield { ...item, content: { document } };
  }
}

const without = (names: Keys, document: Document): Document =>
  names.length === 0 ? document : Object.fromEntries(Object.entries(document).filter(([key]) => !names.includes(key)));

/** @returns the keypaths of the members of a value, at any depth, that its field does not define */
function undefinedIn(field: Field | undefined, value: unknown, above: Keys): readonly Keys[] {
  const hasMembers = field?.kind === 'map' || field?.kind === 'mapOf' || field?.kind === 'list';
  const isContainer = Array.isArray(value) || isRecord(value);
  if (!hasMembers || !isContainer) return [];
  return Object.entries(value).flatMap(([key, member]) => {
    // GraphQL clients add the first key to each object of an answer. The server refuses the second.
    if (key === '__typename' || key === '__proto__') return [];
    const inner = field.kind === 'list' ? field.of : memberOf(field, key);
    return inner === undefined ? [[...above, key]] : undefinedIn(inner, member, [...above, key]);
  });
}

function warningOf(others: readonly Keys[]): string {
  const names = listed(others.map((keys) => keys.join('.')));
  return `these are stored, but are no defined fields: ${names}. --omit leaves fields out`;
}

function rejectionOf(keys: Keys): Item['content'] {
  const name = keys.join('.');
  const remedy = keys.length === 1 ? `give --omit ${quoted(name)}` : 'remove it from the file';
  return { problem: `${shown(name)} is no defined field: define it, or ${remedy}` };
}
