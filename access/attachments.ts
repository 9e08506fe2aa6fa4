/**
 * Decides who may use an attachment, that is, read its bytes and put it into documents. Its id and hash are no
 * secrets, as anyone with an equal file can compute them. So a principal must have uploaded the file, or see a document
 * that contains the attachment now.
 */
import { UnauthenticatedError } from '../common/errors.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { Rights } from './rights.ts';
import { shortHash } from './text.ts';

/** How a principal may use an attachment. */
export interface AttachmentAccess {
  /**
   * The visible document that contains the attachment; undefined if the principal uploaded it, or if no rule limits the
   * principal.
   */
  readonly through: DocumentKey | undefined;
  /**
   * True if a spoke has put the attachment into that document and still owes the bytes, so only the record is readable
   * (S21).
   */
  readonly isAwaited?: true;
}

/** @param subject none for the admin */
export const uploadId = (attachment: string, subject = ''): string => `${attachment} ${shortHash(subject)}`;

/** @throws {UnauthenticatedError} for anonymous principals, because nobody could put the file into a document */
export function checkUploader({ isUnlimited }: Rights, subject: string | undefined): void {
  if (isUnlimited || subject !== undefined) return;
  throw new UnauthenticatedError('sign in to upload a file: only its uploader may put it into a document');
}
