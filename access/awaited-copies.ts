/**
 * The admin may copy an attachment whose bytes a spoke still owes (S21). The document that gets the copy then waits for
 * those bytes too.
 */
import { linkedFileLimits } from '../common/limits/linked-sites.ts';
import { namedAttachments } from '../replica/crdt/attachments.ts';
import { awaitedCollection, awaitedId, debtorOf, type ReadState } from '../replica/hub-records/owed-attachments.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { DocumentWriter } from '../replica/transaction.ts';

/** Call it before the attachment is put into the document. */
export function awaitInCopy(writer: DocumentWriter, attachment: string, copy: DocumentKey): void {
  const read: ReadState = (collection, id) => writer.get(collection, id)?.state;
  const spoke = someDebtor(writer, read, attachment);
  if (spoke === undefined || isGiven(writer, read, attachment)) return;
  writer.upsert(awaitedCollection, awaitedId(attachment, copy), { spoke }, 'MERGE', () => false);
}

/** By the notes, which outlast their documents: the admin may move the attachment. */
function someDebtor(writer: DocumentWriter, read: ReadState, attachment: string): string | undefined {
  // Their ids have a space after the attachment, and the next character is `!`.
  const filters: Filter[] = [
    { kind: 'gt', path: ['_id'], value: `${attachment} ` },
    { kind: 'lt', path: ['_id'], value: `${attachment}!` },
  ];
  for (const notes of matching(writer, awaitedCollection, { kind: 'and', filters }))
    for (const { id } of notes) {
      const spoke = debtorOf(read, id);
      if (spoke !== undefined) return spoke;
    }
  return undefined;
}

/** Whether a document has the attachment, and waits for nobody. */
function isGiven(writer: DocumentWriter, read: ReadState, attachment: string): boolean {
  let left: number = linkedFileLimits.documentsSearched;
  for (const document of writer.documentsWith(attachment) ?? []) {
    if (left-- === 0) break;
    if (debtorOf(read, awaitedId(attachment, document)) !== undefined) continue;
    const state = read(document.collection, document.id);
    if (state && namedAttachments(state).includes(attachment)) return true;
  }
  return false;
}
