/** X48. `DELETE /attachments/uploads/<attachment>?collection=&id=`: a user gives up a file for an erased document. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { uploadId } from '../../access/attachments.ts';
import { putRecord } from '../../access/erasure.ts';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { stampsInNode, updatedAt } from '../../replica/crdt/document.ts';
import { nodeAt } from '../../replica/crdt/node.ts';
import { anyTombstoneOf, erasedFilesCollection, statesOf } from '../../replica/tombstones.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { attachmentsCollection, uploadsCollection } from '../../replica/values/collections.ts';
import type { AttachmentsHandlerOptions } from './handler-options.ts';
import { waitForToken } from './upload.ts';

/** The answer does not tell whether the file goes. @param principal may upload @throws {TidelineError} */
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
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      discard(writer, attachment, { collection, id }, principal);
      return [];
    });
    (await replica.commit(transaction)).again?.close();
  } finally {
    transaction.close();
  }
  response.writeHead(204).end();
}

/** The job keeps the file if a document has had it, or the note of any upload is left. */
function discard(writer: DocumentWriter, attachment: string, document: DocumentName, { subject }: Principal): void {
  const tombstone = anyTombstoneOf(statesOf(writer), document);
  const record = writer.stored(attachmentsCollection, attachment);
  if (!tombstone || !record || writer.stored(erasedFilesCollection, attachment)) return;
  if (subject !== undefined) {
    const note = writer.stored(uploadsCollection, uploadId(attachment, subject));
    // The admin and the hub leave no note, so the user's upload must have made the record.
    const stamps = stampsInNode(nodeAt(record.state.root, ['sha256']));
    if (note === undefined || stamps.some(({ time }) => time !== updatedAt(note.state))) return;
    writer.remove(uploadsCollection, note.id);
  }
  putRecord(writer, erasedFilesCollection, attachment, { erasure: tombstone.erasure, isLate: true, isDiscarded: true });
}
