/** The tool `fileUrl`. The server gives a signed URL, and a device an object URL. */
import { BadUserInputError } from '../../common/errors.ts';
import { findAttachment, isAttachmentId } from '../../uploads/records/attachments.ts';
import type { SharedContext } from '../shared-context.ts';
import { ResolverDocument } from './resolver-documents.ts';

/**
 * @param parent of the field. It mostly has the file, which saves a search through all documents with an equal one.
 * @returns null if there is no id, or if the caller may not use the file @throws {BadUserInputError}
 */
export function fileUrl(context: SharedContext, id?: string | null, parent?: unknown): string | null {
  const { reader, attachments, principal } = context;
  if (id == null) return null;
  if (!isAttachmentId(id)) throw new BadUserInputError('fileUrl', 'pass the value of an attachment() field');
  const document = parent instanceof ResolverDocument ? ResolverDocument.typed(parent).document : undefined;
  const attachment = (document && findAttachment(reader, id, document)) ?? findAttachment(reader, id);
  return attachment ? attachments.fileUrl(attachment, principal) : null;
}
