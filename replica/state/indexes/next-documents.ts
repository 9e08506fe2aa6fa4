/** Reads the documents that the build of an index takes in its next step. */
import type { IndexProgress } from '../../codec/index-codec.ts';
import type { DocumentKey, DocumentRecord } from '../../log/log.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import { keyOfText } from '../../query/indexes/attachment-index.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import { effortIn, effortPerTurn } from './long-texts.ts';

export interface DocumentsInOrder {
  /** The documents of all collections that come after a key, in the order of collections, then of ids. */
  statesAfter(key: DocumentKey): Iterable<DocumentRecord>;
}

/** The collection of the index by attachments: no collection has this name. */
export const everything = '';

/** Documents that are taken into an index at a time: two milliseconds. */
const documentsPerTurn = 200;

/** Some documents that come after those that an index has, and how far it is with them. */
export function nextDocuments(
  documents: DocumentsInOrder,
  collection: string,
  shape: IndexShape,
  { upTo: from, documents: taken }: IndexProgress,
  takenBy: readonly IndexShape[],
  implied: ImpliedValues,
): { readonly documents: readonly StoredDocument[]; readonly progress: IndexProgress | undefined } {
  const some: StoredDocument[] = [];
  let visited = 0;
  let effort = 0;
  for (const record of documents.statesAfter(collection === everything ? keyOfText(from) : { collection, id: from })) {
    if (collection !== everything && record.collection !== collection) break;
    const document = implied.document(record.collection, record.id, record.state);
    if (document) some.push(document);
    visited += 1;
    effort += effortIn(takenBy, record.state);
    if (visited === documentsPerTurn || effort > effortPerTurn)
      return { documents: some, progress: { upTo: shape.idOf(record), documents: taken + some.length } };
  }
  return { documents: some, progress: undefined };
}
