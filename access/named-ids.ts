/**
 * R3. References outlive the document that they name. Whoever creates a document with that `_id` decides who sees the
 * documents whose read rule follows them, and the documents that `some` finds decide who sees the new one.
 */

import { documentLimits } from '../common/limits/documents.ts';
import { refersToOneOf } from '../definitions/reference-paths.ts';
import type { DocumentKey, DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Rights } from './rights.ts';
import { isPlain } from './rule-filter.ts';
import { isVisible, maskedIn } from './sight.ts';
import { Verdicts } from './verdicts.ts';

/** Whether hidden documents or masked fields depend on this `_id`; also true if too many documents do to tell. */
export function isNamedByHidden(rights: Rights, { collection, id }: DocumentKey, reader: DocumentReader): boolean {
  for (const way of rights.waysBack(collection)) {
    const verdicts = new Verdicts(reader);
    const isHidden = (document: StoredDocument) => {
      const joined = rights.masks(document.collection).filter(({ filter }) => !isPlain(filter));
      return !isVisible(rights, document, verdicts) || maskedIn(joined, document, verdicts).length > 0;
    };
    let ids = [id];
    for (const link of way) {
      const found: StoredDocument[] = [];
      for (const documents of matching(reader, link.collection, refersToOneOf(link.path, ids))) {
        if (link === way.at(-1) && documents.some(isHidden)) return true;
        if (found.push(...documents) > documentLimits.transactionDocuments) return true;
      }
      ids = found.map((document) => document.id);
    }
  }
  return false;
}
