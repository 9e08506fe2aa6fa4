/** Makes the record of a new attachment, at a server or on a device. */
import type { GuardedTransaction } from '../../access/guarded-transaction.ts';
import { PayloadTooLargeError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { utf8Length } from '../../common/utf8.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { type Json, jsonFromValue, valueFromJson } from '../../replica/values/json.ts';
import { type Attachment, type AttachmentRecord, idOf, type RecordFields, withType } from './attachments.ts';

/**
 * A file of a multipart request whose bytes are already in the blob store. The GraphQL scalar `File` accepts only
 * instances of this class, so JSON cannot forge one.
 */
export class UploadedFile {
  readonly sha256: string;
  readonly size: number;
  readonly filename: string | undefined;
  readonly contentType: string;
  /** @see AttachmentRecord.declaredType */
  declaredType: string | undefined;
  /**
   * True once a transaction that is committed, or may be, made an attachment of the file. Other files are deleted when
   * their request ends.
   */
  isUsed = false;
  constructor(sha256: string, size: number, filename: string | undefined, contentType: string) {
    this.sha256 = sha256;
    this.size = size;
    this.filename = filename;
    this.contentType = contentType;
  }
}

export function fieldsOf({
  size,
  sha256,
  filename,
  contentType,
  declaredType,
  metadata,
}: AttachmentRecord): RecordFields {
  const types = declaredType === undefined ? { contentType } : { contentType: declaredType, detectedType: contentType };
  return { size, sha256, ...types, metadata: canonicalJson(metadata), ...(filename !== undefined && { filename }) };
}

/**
 * Makes an attachment of an uploaded file: its record, and the fields to upsert in `attachmentsCollection`.
 * @param metadata null counts as {}
 * @throws {BadUserInputError} the metadata is not valid for the scalar JSON
 * @throws {PayloadTooLargeError} the metadata is larger than documentLimits.attachmentMetadataBytes
 */
export function attachmentOf(file: UploadedFile, metadata: Json): { record: AttachmentRecord; fields: RecordFields } {
  const canonical = jsonFromValue(valueFromJson(metadata ?? {}, 'metadata'));
  const metadataBytes = utf8Length(canonicalJson(canonical));
  if (metadataBytes > documentLimits.attachmentMetadataBytes) {
    throw new PayloadTooLargeError('metadata', metadataBytes, documentLimits.attachmentMetadataBytes);
  }
  file.isUsed = true;
  const { size, sha256, filename, contentType, declaredType = contentType } = file;
  const content = { size, sha256, filename, contentType: declaredType, metadata: canonical };
  const record = withType({ id: idOf(content), ...content }, contentType);
  return { record, fields: fieldsOf(record) };
}

/** Records an attachment, and that the principal uploaded it. @throws {UnauthenticatedError} nobody is signed in */
export function addUpload(transaction: GuardedTransaction, file: UploadedFile, metadata: Json): Attachment {
  const { record, fields } = attachmentOf(file, metadata);
  transaction.request((writer) => {
    writer.addUpload(attachmentsCollection, record.id, fields);
    return [record.id];
  });
  return { ...record, through: undefined };
}
