/** Uploads over plain HTTP: POST /attachments, and what all uploads have in common. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { checkUploader } from '../../access/attachments.ts';
import { GuardedTransaction } from '../../access/guarded-transaction.ts';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError, OutcomeUnknownError } from '../../common/errors.ts';
import { answerJson } from '../../common/http/answers.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Request } from '../../replica/transaction.ts';
import { type Json, jsonFromValue, valueFromJson } from '../../replica/values/json.ts';
import type { Attachment } from '../records/attachments.ts';
import { addUpload, type UploadedFile } from '../records/uploaded-file.ts';
import type { UploadSession } from '../upload-session.ts';
import { jsonOfField, readForm } from './form.ts';
import { type AttachmentsHandlerOptions, tokenHeader } from './handler-options.ts';

export async function answerUpload(
  options: AttachmentsHandlerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  principal: Principal,
): Promise<void> {
  const { attachment, token } = await upload(options, request, response, principal);
  options.uploaded(request, principal, attachment.id);
  const url = options.attachments.url(attachment, principal);
  response.setHeader('Location', url);
  answerAttachment(response, 201, attachment, url, token);
}

export function answerAttachment(
  response: ServerResponse,
  status: number,
  attachment: Attachment,
  url: string,
  token: string,
): void {
  response.setHeader(tokenHeader, token);
  answerJson(response, status, { ...attachment, filename: attachment.filename ?? null, url });
}

async function upload(
  options: AttachmentsHandlerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  principal: Principal,
): Promise<{ attachment: Attachment; token: string }> {
  checkUploader(options.rightsOf(principal), principal.subject);
  await using uploads = options.beginUploads(request, principal);
  // Four times the limit, as whitespace does not count. A form this small always fits into memory.
  const formLimits = { files: 1, fields: 1, fieldBytes: 4 * documentLimits.attachmentMetadataBytes };
  const { files, fieldsByName } = await readForm(request, response, uploads, formLimits, () => true);
  const [first] = files;
  if (first?.field !== 'file')
    throw new BadUserInputError('file', 'the form needs one file, with a filename, in this field');
  for (const name of fieldsByName.keys()) {
    if (name !== 'metadata') throw new BadUserInputError(name, 'is not a field of this form: it has file and metadata');
  }
  const metadata = metadataOf(fieldsByName.get('metadata'));
  await waitForToken(options.replica, request);
  return await recordUpload(options, principal, uploads, first.file, metadata);
}

/**
 * Records an uploaded file as an attachment, in a transaction of its own.
 * @param uploads has the file @param check may throw, also in the run at commit
 */
export async function recordUpload(
  { replica, rightsOf }: Pick<AttachmentsHandlerOptions, 'replica' | 'rightsOf'>,
  principal: Principal,
  uploads: UploadSession,
  file: UploadedFile,
  metadata: Json,
  check?: Request<[]>,
): Promise<{ attachment: Attachment; token: string }> {
  const transaction = replica.begin();
  try {
    if (check) transaction.request(check);
    const guarded = new GuardedTransaction(transaction, rightsOf(principal), principal.subject);
    const attachment = addUpload(guarded, file, metadata);
    const { token } = await replica.commit(transaction);
    return { attachment, token };
  } catch (error) {
    if (!(error instanceof OutcomeUnknownError)) uploads.undo();
    throw error;
  } finally {
    transaction.close();
  }
}

/** Reads the metadata of an attachment, which a client gave as a text. @throws {BadUserInputError} */
export function metadataOf(text: string | undefined): Json {
  return text === undefined ? {} : jsonFromValue(valueFromJson(jsonOfField(text, 'metadata').value, 'metadata'));
}

/** Waits until the replica has what the request's causality token names. */
export async function waitForToken(replica: Pick<Replica, 'waitFor'>, request: IncomingMessage): Promise<void> {
  const token = request.headers['causality-token'];
  if (typeof token === 'string') await replica.waitFor(token, operationLimits.tokenWaitMilliseconds);
}
