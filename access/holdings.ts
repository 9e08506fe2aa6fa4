/**
 * For a client with a list of addresses: refuses an operation that this site could answer or write only in part, so
 * that the client takes it to a site that has the documents.
 */
import type { Filter } from '../replica/query/filters/filter.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';

/** Each method throws if only another site can serve the operation. */
export interface Holdings {
  checkList(collection: string, filter: Filter | undefined): void;
  /** A read by id has found nothing. */
  checkAbsent(document: DocumentKey): void;
  checkWrite(collection: string): void;
  /** An edit or a removal has found neither its document, nor a removal of it. */
  checkUnknown(document: DocumentKey): void;
}
