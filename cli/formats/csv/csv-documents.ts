/** Reads a table twice, to learn how it spells values and then for documents, so an open question stores nothing. */

import { isRecord } from '../../../common/is-record.ts';
import { formatKeypath, type Path } from '../../../replica/values/keypath.ts';
import { JsonProblem } from '../../client/exact-json.ts';
import { type Field, looseName } from '../../client/fields.ts';
import { Doubt, listed, quoted, shown } from '../../client/notation.ts';
import type { DocumentFile, Item, Reading } from '../../client/reading.ts';
import { percentChoices } from '../spelled-numbers.ts';
import { isNumeric, isTime } from '../spelled-values.ts';
import { Column } from './csv-column.ts';
import { headingOf } from './csv-header.ts';
import { headingsOf } from './csv-headings.ts';
import { nameInFlag } from './csv-kinds.ts';
import { type CellKind, hasEscapes, isBlank, type Row } from './csv-rows.ts';
import { type ColumnTable, emptyTextsOf, misfitOf, surveyed } from './csv-survey.ts';
import { type Table, valueRows } from './csv-table.ts';

/** @throws {Error} the file leaves open how to read it */
export async function tableDocuments(found: Table, reading: Reading): Promise<DocumentFile> {
  const table = await surveyed(withColumns(found, reading), reading);
  const { columns, id, shareGiven, problems, emptyTextLine } = table;
  if (problems.length > 0) throw new Error(problems.join('\n'));
  const others = columns
    .flatMap((column) => (column && column !== id && !column.heading.field ? column.heading.name : []))
    .filter((name) => !reading.omit?.includes(name));
  const storesOthers = reading.definition !== undefined && !reading.definition.isClosed;
  if (storesOthers && others.length > 0)
    reading.warn?.('undefined', `these columns are stored, but are no defined fields: ${listed(others)}`);
  const guessesEmptyTexts = emptyTextLine !== undefined && reading.empty === undefined;
  if (guessesEmptyTexts)
    reading.warn?.(
      'empty text',
      `line ${emptyTextLine}: "" is an empty text: give --empty skip if it is a missing value`,
    );
  const hasIds =
    id !== undefined || reading.match !== undefined || columns.some((column) => column?.heading.path[0] === '_id');
  return {
    unit: 'line',
    idField: id?.heading.path[0],
    items: itemsOf(table, reading),
    headings: columns.flatMap((column) => column?.description ?? []),
    async questionsWith(definition) {
      const trial = { ...reading, definition, warn: undefined };
      const { questions } = await surveyed(withColumns(found, trial), trial);
      return questions;
    },
    emptyTexts: guessesEmptyTexts && hasIds ? emptyTextsIn(table, reading) : undefined,
    choices: choicesOf(table),
    shareGiven,
  };
}

function withColumns(table: Table, reading: Reading): ColumnTable {
  const { header, usualMarks } = table;
  const headings = headingsOf(header, reading);
  const named = (flag: string, name: string, among = headings) => {
    const keypath = formatKeypath(headingOf(name, reading.definition).path);
    const found =
      among.find((heading) => heading && formatKeypath(heading.path) === keypath) ??
      among.find((heading) => heading && looseName(heading.name) === looseName(name)) ??
      among.find((heading) => heading && nameInFlag(heading.name) === name);
    if (found === undefined)
      throw new Error(`line ${header.line}: ${flag} names no column: there is no ${shown(name)}`);
    return found;
  };
  const plain = headings.filter((heading) => heading?.path.length === 1);
  const id = reading.idField === undefined ? undefined : named('--id', reading.idField, plain);
  const texts = new Set(reading.text?.map((name) => named('--text', name)));
  const values = new Set(reading.values?.map((name) => named('--values', name)));
  // The cells of a workbook have kinds, and a user who gives --text has named the columns of text.
  const asksForKind = reading.isUnattended === true && table.dialect !== undefined && reading.text === undefined;
  const columns = headings.map((heading) => {
    if (heading === undefined) return undefined;
    const holdsText = texts.has(heading);
    const holdsValues = values.has(heading);
    if (holdsText && holdsValues) throw new Error(`--text and --values both name ${shown(heading.name)}: choose one`);
    return new Column(heading, reading, { isId: heading === id, holdsText, holdsValues, asksForKind, usualMarks });
  });
  return { ...table, columns, id: id && columns[headings.indexOf(id)], isNumbered: false };
}

function choicesOf({ description, columns, isNumbered }: ColumnTable): readonly string[] {
  const namesByChoice = new Map<string, string[]>();
  for (const { choice, heading } of columns.filter((column) => column !== undefined)) {
    if (choice === undefined) continue;
    const names = namesByChoice.get(choice) ?? [];
    names.push(heading.name);
    namesByChoice.set(choice, names);
  }
  return [
    description,
    ...[...namesByChoice].map(([choice, names]) => `${choice}: ${listed(names)}`),
    ...(isNumbered ? ['left out: the first column, which numbers the rows'] : []),
  ];
}

const escapedCharacters: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  b: '\b',
  f: '\f',
  v: '\v',
  0: '\0',
};

const unescaped = (cell: string): string =>
  cell === '\\N' ? cell : cell.replace(/\\(.)/gs, (_, character) => escapedCharacters[character] ?? character);

async function* itemsOf(table: ColumnTable, reading: Reading): AsyncGenerator<Item> {
  for await (const row of valueRows(table, reading)) {
    if (row.line >= reading.from) yield { number: row.line, content: contentOf(row, table) };
  }
}

async function* emptyTextsIn(table: ColumnTable, reading: Reading): NonNullable<DocumentFile['emptyTexts']> {
  for await (const row of valueRows(table, reading)) {
    reading.stopped.throwIfAborted();
    const paths = emptyTextsOf(row, table).map(({ heading }) => heading.path);
    if (row.line >= reading.from && paths.length > 0)
      yield { item: { number: row.line, content: contentOf(row, table) }, paths };
  }
}

function contentOf(row: Row, table: ColumnTable): Item['content'] {
  const misfit = misfitOf(row, table);
  if (misfit !== undefined) return { problem: misfit, flag: row.flag };
  const document: Record<string, unknown> = Object.create(null);
  const isEscaped = table.dialect !== undefined && hasEscapes(table.dialect);
  for (let index = 0; index < row.width; index += 1) {
    const [column, written = '', kind] = [table.columns[index], row.cells[index], row.kinds?.[index]];
    if (column === undefined || (isBlank(written) && !column.takesBlank(kind))) continue;
    const fault = putCell(document, column, isEscaped ? unescaped(written) : written, kind);
    if (fault !== undefined) return fault;
  }
  return { document };
}

/** @returns why the cell has no value, if so */
function putCell(
  document: Record<string, unknown>,
  column: Column,
  cell: string,
  kind: CellKind | undefined,
): Item['content'] | undefined {
  const { name, path } = column.heading;
  try {
    const value = cell === '' ? '' : column.read(cell, kind);
    if (value instanceof Doubt) return { problem: `${name}: ${value.message}`, flag: value.flag };
    if (value === undefined) return { problem: `${name}: ${shown(cell)} is ${faultOf(column, cell)}` };
    put(document, path, value);
    return undefined;
  } catch (error) {
    if (error instanceof JsonProblem) return { problem: `${name}: ${error.message}`, flag: error.flag };
    throw error;
  }
}

function faultOf({ heading, field }: Column, cell: string): string {
  if (heading.isJson) return 'not JSON';
  return `no value of the kind ${field.kind}${remedyFor(field, cell.trim())}`;
}

function remedyFor(field: Field, text: string): string {
  if (isNumeric(field) && /^[\d.,]+e\+\d+$/i.test(text))
    return ': the spreadsheet has cut its digits: get them again, and format the column as text';
  if (isNumeric(field) && /\d\s?%$/.test(text)) return `: ${percentChoices}`;
  if (/^(?:[-–—?.]+|#[A-Z/0]+[!?])$/.test(text))
    return `: give --null ${quoted(text)} if it stands for a missing value`;
  if (field.kind === 'boolean') return ': write true or false';
  if (!isTime(field)) return '';
  // A spreadsheet counts days, and saves that number if the cell has no format.
  if (/^\d{5}(?:[.,]\d+)?$/.test(text)) return ': format the column as dates, and save it again';
  if (text.startsWith('0000-00-00')) return ': replace this placeholder of MySQL by NULL';
  return /[\dM] \(?[A-Z]{3,5}\)?$/.test(text)
    ? ': such a name stands for several zones: leave it out, and give --time-zone'
    : `: write it like ${field.kind === 'date' ? '2026-02-28' : '2026-02-28T13:05:00Z'}`;
}

function put(object: Record<string, unknown>, [key = '', ...rest]: Path, value: unknown): void {
  if (rest.length === 0) object[key] = value;
  else {
    object[key] ??= Object.create(null);
    const inner = object[key];
    if (isRecord(inner)) put(inner, rest, value);
  }
}
