/** Reads the documents of JSON text: one per line, one after another, or in a list. Keeps one of them in memory. */

import { isRecord } from '../../common/is-record.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { JsonProblem } from '../client/exact-json.ts';
import { type Field, memberOf, storedKey } from '../client/fields.ts';
import { quoted } from '../client/notation.ts';
import type { Document, Item, Reading } from '../client/reading.ts';
import { plainJsonOfItem } from './dynamodb.ts';
import { TableSplitter } from './dynamodb-tables.ts';
import { ListSplitter } from './json-list.ts';
import { type Piece, SequenceSplitter, type Splitter } from './json-sequence.ts';
import { readJson } from './json-values.ts';

/** `list`: one array, or the one that `--list` names. `tables`: DynamoDB's items under the names of their tables. */
export type JsonLayout = 'sequence' | 'list' | 'tables';

function splitterOf(layout: JsonLayout, { list }: Reading): Splitter {
  const { documentBytes } = documentLimits;
  if (layout === 'sequence') return new SequenceSplitter(documentBytes);
  return layout === 'list' ? new ListSplitter(list, documentBytes) : new TableSplitter(list, documentBytes);
}

/** @throws {Error} the file cannot be read further */
export async function* jsonDocuments(
  texts: AsyncIterable<string>,
  layout: JsonLayout,
  reading: Reading,
): AsyncGenerator<Item> {
  const splitter = splitterOf(layout, reading);
  const items = new Items(layout, reading);
  let followsReturn = false;
  for await (const text of texts) {
    const lines: string = followsReturn && text.startsWith('\n') ? text.slice(1) : text;
    if (text !== '') followsReturn = text.endsWith('\r');
    for (const item of items.of(splitter.write(lines.replace(/\r\n?/g, '\n')))) yield item;
  }
  yield* items.of(splitter.end());
  items.end();
}

/** Makes the items of one file from its pieces. */
class Items {
  readonly #reading: Reading;
  /** True until the first piece of a file that may be one wrapper of a list. */
  #mayWrap: boolean;
  /** The first document waits for a second one if it looks like such a wrapper. */
  #suspect: { readonly item: Item; readonly path: Path } | undefined;

  constructor(layout: JsonLayout, reading: Reading) {
    this.#reading = reading;
    this.#mayWrap = layout === 'sequence' && reading.single !== true && reading.format !== 'dynamodb';
  }

  *of(pieces: Iterable<Piece>): Generator<Item> {
    for (const piece of pieces) {
      if (this.#suspect !== undefined) yield this.#suspect.item;
      const item = itemOf(piece, this.#reading);
      this.#suspect = item && this.#mayWrap ? suspectOf(item, this.#reading) : undefined;
      this.#mayWrap = false;
      if (item !== undefined && this.#suspect === undefined) yield item;
    }
  }

  /** @throws {Error} the only document looks like a wrapper */
  end(): void {
    if (this.#suspect === undefined) return;
    const { item, path } = this.#suspect;
    const flag = `--list ${quoted(formatKeypath(path) || '.')}`;
    throw new Error(
      `line ${item.number}: the file is one object that wraps others: import those with ${flag}, or the object itself with --single`,
    );
  }
}

/** Undefined for a piece that is left out. */
function itemOf(piece: Piece, reading: Reading): Item | undefined {
  const { from, to = Number.POSITIVE_INFINITY } = reading;
  const number = piece.element ?? piece.line;
  const content = number < from || number > to ? undefined : contentOf(piece, reading);
  return content && { number, content };
}

function suspectOf(item: Item, reading: Reading) {
  const path = 'document' in item.content ? wrappedIn(item.content.document, reading) : undefined;
  return path && { item, path };
}

/** Undefined for an item that the file marks as deleted. */
function contentOf({ text, hasKey, element, line }: Piece, reading: Reading): Item['content'] | undefined {
  const place = element === undefined ? '' : ` (line ${line})`;
  if (typeof text !== 'string') return { problem: `${text.problem}${place}` };
  const { definition } = reading;
  try {
    const json = reading.format === 'dynamodb' ? plainJsonOfItem(text, reading) : text;
    if (json === undefined) return undefined;
    const document = hasKey ? memberIn(json, reading) : readJson(json, definition, reading);
    return isRecord(document) ? { document } : { problem: 'a document must be a JSON object' };
  } catch (error) {
    if (error instanceof JsonProblem) return { problem: `${error.message}${place}`, flag: error.flag };
    if (error instanceof SyntaxError) return { problem: `not valid JSON: ${error.message}${place}` };
    throw error;
  }
}

/** Its key becomes its `_id`. */
function memberIn(text: string, reading: Reading): unknown {
  const member = readJson(`{${text}}`, { kind: 'mapOf', of: reading.definition }, reading);
  const [[_id, value] = []] = isRecord(member) ? Object.entries(member) : [];
  return isRecord(value) ? { _id, ...value } : undefined;
}

/** Where a wrapper object has its documents. An object with an id or a defined field is a document itself. */
function wrappedIn(object: Document, { definition, idField = '_id' }: Reading): Path | undefined {
  if (Object.hasOwn(object, storedKey(definition, idField))) return undefined;
  const others = Object.entries(object).filter(([key]) => !holdsObjects(memberOf(definition, key)));
  return largestList(Object.fromEntries(others), [])?.path;
}

const holdsObjects = (field: Field | undefined): boolean => /^(?:list|map|mapOf|json)$/.test(field?.kind ?? '');

/** As in `{"data": {"users": {"nodes": […]}}}`. */
const deepestList = 3;

function largestList(value: unknown, path: Path): { readonly path: Path; readonly size: number } | undefined {
  if (Array.isArray(value)) return value.length > 0 && value.every(isRecord) ? { path, size: value.length } : undefined;
  if (!isRecord(value)) return undefined;
  const members = Object.values(value);
  const [one, other] = members;
  // Firebase has documents by their ids. They have fields in common, which the members of one document rarely have.
  const areAlike =
    isRecord(one) &&
    isRecord(other) &&
    Object.keys(one).some((key) => Object.hasOwn(other, key) && !isRecord(one[key]));
  if (areAlike && members.every(isRecord)) return { path, size: members.length };
  if (path.length === deepestList) return undefined;
  const lists = Object.entries(value).flatMap(([key, member]) => largestList(member, [...path, key]) ?? []);
  return lists.sort((a, b) => b.size - a.size)[0];
}
