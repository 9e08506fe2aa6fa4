/** X48. `DELETE /attachments/uploads/<attachment>?collection=&id=`: a user gives up a file for an erased document. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { uploadId } from '../../access/attachments.ts';
import { putRecord } from '../../access/erasure.ts';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { answerError } from '../../common/http/answers.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { updatedAt } from '../../replica/crdt/document.ts';
import { nodeAt } from '../../replica/crdt/node.ts';
import { erasedFilesCollection, statesOf, tombstoneAt } from '../../replica/tombstones.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { attachmentsCollection, uploadsCollection } from '../../replica/values/collections.ts';
import type { AttachmentsHandlerOptions } from './handler-options.ts';
import { waitForToken } from './upload.ts';

/** The answer does not tell whether others need the file. @param principal may upload @throws {TidelineError} */
export async function answerDiscard(
  { replica }: AttachmentsHandlerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  principal: Principal,
  attachment: string,
): Promise<void> {
  const parameters = new URLSearchParams(request.url?.split('?', 2)[1]);
  const collection = parameters.get('collection');
  const id = parameters.get('id');
  if (!collection || !id)
    throw new BadUserInputError(collection ? 'id' : 'collection', 'name the erased document that the file was for');
  await waitForToken(replica, request);
  const erasure = erasureOf(replica, { collection, id });
  if (erasure === undefined)
    return answerError(response, 'NOT_FOUND', 'that document is not erased, so the file stays');
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      discard(writer, attachment, erasure, principal);
      return [];
    });
    (await replica.commit(transaction)).again?.close();
  } finally {
    transaction.close();
  }
  response.writeHead(204).end();
}

/** X4. Undefined also if the id has a new document. */
function erasureOf(replica: AttachmentsHandlerOptions['replica'], document: DocumentName): string | undefined {
  using view = replica.read();
  return tombstoneAt(statesOf(view), document, Number.POSITIVE_INFINITY)?.erasure;
}

/** The job keeps the file if a document has had it, or the note of any upload is left. */
function discard(writer: DocumentWriter, attachment: string, erasure: string, { subject }: Principal): void {
  const record = writer.stored(attachmentsCollection, attachment);
  if (!record || writer.stored(erasedFilesCollection, attachment)) return;
  if (subject !== undefined) {
    const note = writer.stored(uploadsCollection, uploadId(attachment, subject));
    // The admin and the hub leave no note, so the user's upload must have made the record.
    const hashes = nodeAt(record.state.root, ['sha256'])?.registers ?? [];
    if (note === undefined || hashes.some(({ stamp }) => stamp.time !== updatedAt(note.state))) return;
    writer.remove(uploadsCollection, note.id);
  }
  putRecord(writer, erasedFilesCollection, attachment, { erasure, isLate: true, isDiscarded: true });
}
