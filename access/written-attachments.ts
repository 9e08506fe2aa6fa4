/** Checks that a principal may put attachments into a document. */
import { AttachmentNotFoundError, AttachmentUnavailableError } from '../common/errors.ts';
import { owedCollection } from '../replica/hub-records/owed-attachments.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { attachmentsIn, type Value } from '../replica/values/value.ts';
import { awaitInCopy } from './awaited-copies.ts';
import type { GuardedReader } from './guarded-reader.ts';
import { markAsUsed, unusedCollection } from './unused.ts';

/** Comes before all other checks: their answers would tell whether the attachment exists. */
export function checkAttachments(
  reader: GuardedReader,
  writer: DocumentWriter,
  document: DocumentKey,
  written: Value,
): void {
  const someAreUnused = writer.count(unusedCollection) > 0;
  const mayAwait = reader.isUnlimited && writer.count(owedCollection) > 0;
  if (reader.isUnlimited && !someAreUnused && !mayAwait) return;
  let kept: ReadonlySet<string> | undefined;
  for (const attachment of attachmentsIn(written)) {
    kept ??= new Set(reader.attachmentsOf(document));
    if (kept.has(attachment)) continue;
    const access = reader.accessTo(attachment);
    if (access === undefined) throw new AttachmentNotFoundError(attachment);
    if (access.isAwaited) throw new AttachmentUnavailableError(attachment, 'spoke');
    if (someAreUnused) markAsUsed(writer, attachment);
    if (mayAwait) awaitInCopy(writer, attachment, document);
  }
}
