/** Reads the documents of a selection from any reader: from stored bytes if it can, or else by `get` and `all`. */
import { everything, type SelectingReader, type Selection } from '../filters/selection.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { DocumentReader } from './document-reader.ts';

type Reader = Pick<DocumentReader, 'get' | 'all'> & Partial<SelectingReader>;

/** Decoded documents that are tested before a query may pause. */
const testedAtOnce = 256;

/** @see SelectingReader.scan */
export const scanned = (
  reader: Reader,
  collection: string,
  selection: Selection,
): Iterable<readonly StoredDocument[]> =>
  reader.scan?.(collection, selection) ?? matchesAmong(reader.all(collection), selection);

/** @see SelectingReader.select */
export const selected = (
  reader: Reader,
  collection: string,
  id: string,
  selection: Selection,
): StoredDocument | undefined =>
  reader.select ? reader.select(collection, id, selection) : ifMatch(reader.get(collection, id), selection);

/** `all` of a reader that scans. */
export function* allIn(reader: SelectingReader, collection: string): Generator<StoredDocument, void, undefined> {
  for (const documents of reader.scan(collection, everything)) yield* documents;
}

export const ifMatch = (document: StoredDocument | undefined, { isMatch }: Selection): StoredDocument | undefined =>
  document !== undefined && isMatch(document) ? document : undefined;

/** In batches, some empty. */
export function* matchesAmong(
  documents: Iterable<StoredDocument | undefined>,
  { isMatch }: Selection,
): Generator<readonly StoredDocument[], void, undefined> {
  let matches: StoredDocument[] = [];
  let tested = 0;
  for (const document of documents) {
    if (document !== undefined && isMatch(document)) matches.push(document);
    tested += 1;
    if (tested % testedAtOnce > 0) continue;
    yield matches;
    matches = [];
  }
  yield matches;
}
