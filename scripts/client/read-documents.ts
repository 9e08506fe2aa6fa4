/** Tells JSON from CSV, and reads the documents of either. */
import { limits } from '../../limits.ts';
import { csvDocuments } from './csv-documents.ts';
import { decode, encodingOf, guessEncoding } from './decoding.ts';
import { type DocumentSource, peek } from './document-source.ts';
import { storedKey } from './fields.ts';
import { jsonDocuments } from './json-documents.ts';
import { shown } from './notation.ts';
import type { DocumentFile, Reading } from './reading.ts';

/** @throws {Error} the file is of no known format, or it is CSV that leaves open how to read it */
export async function readDocuments(source: DocumentSource, reading: Reading): Promise<DocumentFile> {
  const isEnough = (head: Buffer) =>
    head.length >= limits.importPeekBytes || /[!-~][^!-~]*[!-~]./s.test(head.toString('latin1'));
  const { head, all } = await peek(source.read(), isEnough);
  const marked = encodingOf(head);
  const named = reading.encoding ?? marked;
  const start = new TextDecoder(named).decode(head).trimStart();
  if ((reading.format ?? formatOf(start, source.path)) === 'json') {
    const isList = reading.list !== undefined || start.startsWith('[');
    return {
      unit: isList ? 'element' : 'line',
      idField: reading.idField && storedKey(reading.definition, reading.idField),
      items: jsonDocuments(decode(all, named ?? 'utf-8'), isList, reading),
    };
  }
  await source.keep(all);
  const encoding = named ?? (await guessEncoding(source.read(), reading));
  return csvDocuments(() => decode(source.read(), encoding), reading);
}

function formatOf(start: string, path: string): 'json' | 'csv' {
  if (/^(?:$|\{\s*["}]|\[\s*[{\]])/.test(start)) return 'json';
  if (/\.[ct]sv(?:\.gz)?$/i.test(path)) return 'csv';
  if (/^[{[]/.test(start)) return 'json';
  if (!/\.(?:nd)?jsonl?(?:\.gz)?$/i.test(path) && !/^(?:<|\/[/*]|--|INSERT INTO |CREATE TABLE |\p{Cc})/u.test(start))
    return 'csv';
  const [line = ''] = start.split(/[\r\n]/, 1);
  throw new Error(
    `line 1: ${shown(line)} begins neither a JSON object nor an array: if the file is a table, give --format csv`,
  );
}
