/** The forms of an attachment's id and URL. A page needs them before it has any code for files. */

/** The HTTP path for uploads; the URL of each attachment is below it. */
export const attachmentsPath = '/attachments';

/** Ends a server's URL that comes from the tool `fileUrl`, so that the device client can keep it working. */
export const fileUrlMark = '#file';

const idPattern = /^attachment_[0-9a-f]{64}$/;

/** Whether a text has the form of an attachment id; the attachment need not exist. */
export function isAttachmentId(id: string): boolean {
  return idPattern.test(id);
}
