/** The tool `fileUrl`. The server gives a signed URL, and a device an object URL. */
import { BadUserInputError } from '../../common/errors.ts';
import { findAttachment, isAttachmentId } from '../../uploads/records/attachments.ts';
import type { SharedContext } from '../shared-context.ts';

/** @returns null if there is no id, or if the caller may not use the file @throws {BadUserInputError} */
export function fileUrl({ reader, attachments, principal }: SharedContext, id?: string | null): string | null {
  if (id == null) return null;
  if (!isAttachmentId(id)) throw new BadUserInputError('fileUrl', 'pass the value of an attachment() field');
  const attachment = findAttachment(reader, id);
  return attachment ? attachments.fileUrl(attachment, principal) : null;
}
