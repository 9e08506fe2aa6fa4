/** Tells JSON, CSV and workbooks apart, and reads the documents of each. */
import { commandLimits } from '../../common/limits/commands.ts';
import { storedKey } from '../client/fields.ts';
import { shown } from '../client/notation.ts';
import type { DocumentFile, Reading } from '../client/reading.ts';
import { isZip, latin1Of, peek } from '../formats/bytes.ts';
import { tableDocuments } from '../formats/csv/csv-documents.ts';
import { headingOf } from '../formats/csv/csv-header.ts';
import { isBlank } from '../formats/csv/csv-rows.ts';
import { csvTable, type Table } from '../formats/csv/csv-table.ts';
import { decode, encodingOf, guessEncoding, shownEncoding } from '../formats/decoding.ts';
import { isScanOutput, looksLikeDynamoDb, mayBecomeDynamoDb } from '../formats/dynamodb.ts';
import { namesTables } from '../formats/dynamodb-tables.ts';
import { type JsonLayout, jsonDocuments } from '../formats/json-documents.ts';
import { refuseSql } from '../formats/sql-dumps.ts';
import type { Sheet } from '../formats/workbook/sheet.ts';
import { workbookTable } from '../formats/workbook/workbook-table.ts';
import { withIdsAsNumbers } from './ids-as-numbers.ts';
import { withMatchedIds } from './matched-ids.ts';
import { withUndefinedFieldsChecked } from './undefined-fields.ts';

export interface Content {
  readonly path: string;
  /** Unzipped. A pipe has it once. */
  readonly read: () => AsyncIterable<Uint8Array>;
  /** Lets `read` begin anew. @param content all of the first reading, of which a pipe needs a copy */
  readonly keep: (content: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Parses a workbook, which the console does in a worker. @param content all of the first reading */
  readonly sheetsOf: (content: AsyncIterable<Uint8Array>) => Promise<readonly Sheet[]>;
}

/** @throws {Error} the file is of no known format, or it is a table that leaves open how to read it */
export async function readDocuments(source: Content, given: Reading): Promise<DocumentFile> {
  const reading: Reading = { ...given, firstCurrencies: new Map() };
  const file = await opened(source, reading);
  if (file === undefined) return { unit: 'line', idField: undefined, items: (async function* () {})() };
  const documents = 'items' in file ? file : await tableDocuments(file, reading);
  return withMatchedIds(withIdsAsNumbers(withUndefinedFieldsChecked(documents, reading), reading), reading);
}

/** The keys of a table's header, or of the first documents. No open question about a cell gets in the way. */
export async function readKeys(source: Content, stopped: AbortSignal): Promise<ReadonlySet<string>> {
  const file = await opened(source, { definition: undefined, idField: undefined, from: 1, single: true, stopped });
  if (file === undefined || !('items' in file)) {
    const names = file?.header.cells.filter((cell) => !isBlank(cell));
    return new Set(names?.flatMap((name) => headingOf(name, undefined).path.slice(0, 1)));
  }
  const keys = new Set<string>();
  let count = 0;
  for await (const { content } of file.items) {
    if ('document' in content) for (const key of Object.keys(content.document)) keys.add(key);
    count += 1;
    if (count === commandLimits.csvSampleRows) break;
  }
  return keys;
}

/** @returns undefined for a table without rows */
async function opened(source: Content, given: Reading): Promise<DocumentFile | Table | undefined> {
  const { head, all } = await peek(source.read(), (bytes) => tellsFormat(bytes, given));
  const isDynamoDb = given.format === undefined && looksLikeDynamoDb(startOf(head, given));
  const reading: Reading = isDynamoDb ? { ...given, format: 'dynamodb' } : given;
  if (reading.owners !== undefined && reading.format !== 'dynamodb')
    throw new Error('--owners needs --format dynamodb');
  if (isZip(head)) return workbookTable(await source.sheetsOf(all), reading);
  if (reading.format === undefined && !tablePath.test(source.path))
    refuseSql(new TextDecoder(shownEncoding(head)).decode(head).trimStart());
  const named = reading.encoding ?? encodingOf(head);
  const start = startOf(head, reading);
  if ((reading.format ?? formatOf(start, source.path)) !== 'csv')
    return jsonFile(decode(all, named ?? 'utf-8'), start, reading);
  await source.keep(all);
  const encoding = named ?? (await guessEncoding(source.read(), reading));
  return csvTable(() => decode(source.read(), encoding), reading);
}

const startOf = (head: Uint8Array, { encoding = shownEncoding(head) }: Reading): string =>
  new TextDecoder(encoding).decode(head).trimStart();

/** A pipe may be slow, so the import waits for no more bytes than it needs. */
function tellsFormat(head: Uint8Array, reading: Reading): boolean {
  if (head.length >= commandLimits.importPeekBytes) return true;
  // DynamoDB's kinds of files differ in their first member.
  const telling = reading.format === 'dynamodb' ? /:[^!-~]*[!-~]./s : /[!-~][^!-~]*[!-~]./s;
  if (head.length < 4 || !telling.test(latin1Of(head))) return false;
  return (reading.format ?? 'dynamodb') !== 'dynamodb' || !mayBecomeDynamoDb(startOf(head, reading));
}

function jsonFile(texts: AsyncIterable<string>, start: string, reading: Reading): DocumentFile {
  if (reading.rename !== undefined) throw new Error('--rename is for the columns of a table, and the file is JSON');
  const { layout, list } = jsonLayoutOf(start, reading);
  return {
    unit: layout === 'sequence' ? 'line' : 'element',
    idField: reading.idField && storedKey(reading.definition, reading.idField),
    items: jsonDocuments(texts, layout, { ...reading, list }),
  };
}

function jsonLayoutOf(
  start: string,
  { format, list }: Reading,
): Pick<Reading, 'list'> & { readonly layout: JsonLayout } {
  if (format === 'dynamodb' && namesTables(start)) return { layout: 'tables', list };
  if (list !== undefined) return { layout: 'list', list };
  if (format === 'dynamodb' && isScanOutput(start)) return { layout: 'list', list: ['Items'] };
  return { layout: start.startsWith('[') ? 'list' : 'sequence' };
}

const tablePath = /\.[ct]sv(?:\.gz)?$/i;

function formatOf(start: string, path: string): 'json' | 'csv' {
  if (/^(?:$|\{\s*["}]|\[\s*[{\]])/.test(start)) return 'json';
  if (tablePath.test(path)) return 'csv';
  if (/^[{[]/.test(start)) return 'json';
  if (!/\.(?:nd)?jsonl?(?:\.gz)?$/i.test(path) && !/^(?:<|\/[/*]|--|\p{Cc})/u.test(start)) return 'csv';
  const [line = ''] = start.split(/[\r\n]/, 1);
  throw new Error(
    `line 1: ${shown(line)} begins neither a JSON object nor an array: if the file is a table, give --format csv`,
  );
}
