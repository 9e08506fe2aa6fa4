/** `DELETE /attachments/uploads/<attachment>?collection=&id=`: a user gives up a file for an erased document. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { uploadId } from '../../access/attachments.ts';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { answerError } from '../../common/http/answers.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { statesOf, tombstoneAt } from '../../replica/erasure/tombstones.ts';
import { discardUpload, erasureOfStranded, strandedCollection } from '../stranded.ts';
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
  const upload = uploadId(attachment, principal.subject);
  const erasure = erasureOf(replica, { collection, id }, upload);
  if (erasure === undefined)
    return answerError(response, 'NOT_FOUND', 'that document is not erased, so the file stays');
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      discardUpload(writer, upload, erasure);
      writer.remove(strandedCollection, upload);
      return [];
    });
    (await replica.commit(transaction)).again?.close();
  } finally {
    transaction.close();
  }
  response.writeHead(204).end();
}

/**
 * The erasure for which an upload is given up. If the id has a new document, or no tombstone yet, only the mark that
 * the refused write left on the upload names it.
 */
function erasureOf(
  replica: AttachmentsHandlerOptions['replica'],
  document: DocumentName,
  upload: string,
): string | undefined {
  using view = replica.read();
  return tombstoneAt(statesOf(view), document, Number.POSITIVE_INFINITY)?.erasure ?? erasureOfStranded(view, upload);
}
