/** Writes documents as CSV that an import reads back unchanged, and in which a spreadsheet finds no formula. */
import { stringify } from 'csv-stringify/sync';
import { isRecord } from '../../common/is-record.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { isDecimal } from '../../replica/values/decimal.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { digitsOf, stringifyExactly } from '../client/exact-json.ts';
import { type Field, idDefinition, memberOf } from '../client/fields.ts';
import { isAscii } from '../formats/bytes.ts';
import { cellOfText, isFormula, isTotal, nullCell } from '../formats/csv/csv-cells.ts';
import { headingOf, jsonEnding } from '../formats/csv/csv-header.ts';
import { decode } from '../formats/decoding.ts';
import { SequenceSplitter } from '../formats/json-sequence.ts';

/** What the documents have at one keypath. */
interface Shape {
  readonly field: Field | undefined;
  /** `json`: only JSON can tell the values apart. Undefined while there are only nulls. */
  kind: 'text' | 'number' | 'boolean' | 'object' | 'json' | undefined;
  hasNull: boolean;
  readonly members: Map<string, Shape>;
}

interface Column {
  readonly path: Path;
  readonly field: Field | undefined;
  readonly isJson: boolean;
}

const shapeOf = (field: Field | undefined): Shape => ({ field, kind: undefined, hasNull: false, members: new Map() });

/** Keeps text that may not fit into memory. */
export interface Spool {
  append(text: string): Promise<void>;
  /** All of it, as UTF-8. */
  read(): AsyncIterable<Uint8Array>;
}

/**
 * The header needs the fields of all documents, so they wait in the spool.
 * @param pages JSON Lines
 * @throws {Error} the documents have more fields than a table has columns
 */
export async function* csvOf(
  pages: AsyncIterable<string>,
  definition: Field | undefined,
  spool: Spool,
): AsyncGenerator<string> {
  const root = shapeOf(definition);
  root.members.set('_id', shapeOf(idDefinition));
  let needsMark = false;
  for await (const page of pages) {
    await spool.append(page);
    needsMark ||= !isAscii(page);
    for (const line of page.split('\n')) if (line !== '') addMembers(root, JSON.parse(line));
    if (root.members.size > commandLimits.csvColumns) break;
  }
  const columns = columnsOf(root, []);
  if (columns.length > commandLimits.csvColumns) {
    throw new Error(
      `the documents need more than ${commandLimits.csvColumns} columns: export them without --format csv`,
    );
  }
  // Without a byte order mark, Excel does not take a file for UTF-8.
  yield `${needsMark ? '\uFEFF' : ''}${rowsOf([columns.map((column) => nameOf(column, definition))])}`;
  const lines = new SequenceSplitter(Number.POSITIVE_INFINITY);
  for await (const text of decode(spool.read(), 'utf-8')) {
    const documents = lines.write(text).map((piece): unknown => JSON.parse(String(piece.text)));
    yield rowsOf(documents.map((document) => columns.map((column) => cellOf(document, column))));
  }
}

/** Also quotes what a spreadsheet may take for a separator. */
const rowsOf = (rows: string[][]): string => stringify(rows, { quoted_match: /[\r\n\t;|]|^\s|\s$/ });

function addMembers(shape: Shape, object: Readonly<Record<string, unknown>>): void {
  for (const [key, value] of Object.entries(object)) {
    const member = shape.members.get(key) ?? shapeOf(memberOf(shape.field, key));
    shape.members.set(key, member);
    if (value === null) member.hasNull = true;
    else member.kind = (member.kind ?? kindOf(value)) === kindOf(value) ? kindOf(value) : 'json';
    if (member.kind === 'object' && isRecord(value)) addMembers(member, value);
    const isWide = member.members.size > commandLimits.csvObjectColumns;
    if (isWide || (member.kind === 'object' && member.hasNull) || /^(?:json|mapOf)$/.test(member.field?.kind ?? '')) {
      member.kind = 'json';
    }
  }
}

function kindOf(value: unknown): Shape['kind'] {
  if (typeof value === 'string') return value.includes('\0') ? 'json' : 'text';
  if (typeof value === 'boolean') return 'boolean';
  if (typeof value === 'number' || digitsOf(value) !== undefined) return 'number';
  const keys = isRecord(value) ? Object.keys(value) : [];
  return keys.length === 0 || keys.some((key) => key.startsWith('$')) ? 'json' : 'object';
}

const columnsOf = ({ members }: Shape, above: Path): readonly Column[] =>
  [...members].flatMap(([key, member]) => {
    const path = [...above, key];
    return member.kind === 'object'
      ? columnsOf(member, path)
      : [{ path, field: member.field, isJson: member.kind === 'json' }];
  });

function nameOf({ path, isJson }: Column, definition: Field | undefined): string {
  const keypath = formatKeypath(path);
  const ending = isJson ? jsonEnding : '';
  // The collection that imports the file may have no definition.
  const readsBack = (name: string) =>
    [definition, undefined].every((each) => formatKeypath(headingOf(name, each).path) === keypath);
  const isPlain = (name: string) => name !== '' && !isFormula(name) && !/\p{Cc}/u.test(name) && readsBack(name);
  const name = [path.join('.'), keypath].find(isPlain) ?? path.map((key) => `[${JSON.stringify(key)}]`).join('');
  return `${name}${ending}`;
}

function cellOf(document: unknown, { path, field, isJson }: Column): string {
  const value = path.reduce(
    (within, key) => (isRecord(within) && Object.hasOwn(within, key) ? within[key] : undefined),
    document,
  );
  if (value === undefined) return '';
  if (value === null) return nullCell;
  if (isJson) return stringifyExactly(value);
  if (typeof value !== 'string') return digitsOf(value) ?? stringifyExactly(value);
  return field?.kind === 'decimal' && isDecimal(value)
    ? value
    : cellOfText(value, field !== undefined && !(field === idDefinition && isTotal(value)));
}
