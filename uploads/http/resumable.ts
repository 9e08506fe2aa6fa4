/**
 * Resumable uploads over HTTP, by the tus protocol 1.0.0: https://tus.io/protocols/resumable-upload. Beyond the
 * protocol, GET of a finished upload's URL answers with its attachment, as POST /attachments does.
 */

import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { checkUploader } from '../../access/attachments.ts';
import { GuardedReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import { AttachmentNotFoundError, hiddenMessage, StoreUnavailableError, TidelineError } from '../../common/errors.ts';
import { answerError, answerJson, errorAnswer } from '../../common/http/answers.ts';
import { askForBody } from '../../common/http/expectation.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Json } from '../../replica/values/json.ts';
import { isSha256 } from '../blobs/blobs.ts';
import { isErasedCopy, lastErasureOf, noteStoredCopy } from '../erased.ts';
import { findAttachment, isAttachmentId, resumablePath } from '../records/attachments.ts';
import { contentTypeOf, filenameOf } from '../records/given-names.ts';
import type { ResumableUpload, UploadPlan, UploadResult } from '../resumable-uploads.ts';
import type { UploadSession } from '../upload-session.ts';
import { answerDiscard } from './discard.ts';
import { type AttachmentsHandlerOptions, tokenHeader } from './handler-options.ts';
import { DataStore, ERRORS, Server, Upload } from './tus.ts';
import { extensions, normalise, refuseForeign, tusVersion } from './tus-dialects.ts';
import { answerAttachment, metadataOf, recordUpload } from './upload.ts';
import { UploadLocks } from './upload-locks.ts';

const affinityHint =
  'this replica has no such upload. If another one began it, give all replicas one bucket in BLOB_STORE, or let the ' +
  'load balancer send each client to one replica (session affinity)';

export class ResumableHandler {
  readonly #options: AttachmentsHandlerOptions;
  readonly #locks = new UploadLocks();
  /** Uploads whose bytes are complete, while their attachments are made. */
  readonly #endings = new Map<string, Promise<UploadResult>>();

  constructor(options: AttachmentsHandlerOptions) {
    this.#options = options;
  }

  /** @param id empty for requests to the endpoint itself @throws {TidelineError} */
  async answer(request: IncomingMessage, response: ServerResponse, principal: Principal, id: string): Promise<void> {
    const { rightsOf, beginUploads, attachments } = this.#options;
    normalise(request);
    response.setHeader('Tus-Resumable', tusVersion);
    checkUploader(rightsOf(principal), principal.subject);
    if (request.method === 'GET' && isAttachmentId(id)) return this.#answerErasure(response, id);
    if (request.method === 'DELETE' && isAttachmentId(id))
      return answerDiscard(this.#options, request, response, principal, id);
    if (request.method === 'GET') return this.#answerResult(response, principal, id);
    if (refuseForeign(request, response)) return;
    await using uploads = beginUploads(request, principal);
    askForBody(request, response);
    const end = (id: string) => this.#end(id, request, principal);
    const server = new Server({
      path: resumablePath,
      datastore: new UploadStore(this.#options, principal, () => beginUploads(request, principal), end),
      locker: this.#locks,
      lockDrainTimeout: attachmentLimits.replacedRequestMilliseconds,
      maxSize: uploads.maximumFileBytes,
      // The server has set the headers for other origins.
      allowedOrigins: () => false,
      exposedHeaders: [tokenHeader],
      generateUrl: (_, { id }) => attachments.uploadUrl(id),
      namingFunction: () => randomBytes(32).toString('hex'),
      onUploadFinish: async (_, { id }) => ({ headers: { [tokenHeader]: (await end(id)).token } }),
      onResponseError: (_, error) => this.#answerTo(error, response),
    });
    // It never settles if the client has gone before the answer.
    await Promise.race([server.handle(request, response), new Promise((closed) => response.once('close', closed))]);
  }

  /**
   * The answer is the same for an unknown attachment and for a hidden one. No read rule can apply to an erased file,
   * whose documents are gone, and the refusal of a stale copy would tell any uploader the same.
   */
  #answerErasure(response: ServerResponse, attachment: string): void {
    using view = this.#options.replica.read();
    answerJson(response, 200, { lastErasure: lastErasureOf(view, attachment) });
  }

  async #answerResult(response: ServerResponse, principal: Principal, id: string): Promise<void> {
    const { replica, attachments, rightsOf } = this.#options;
    const upload = await findUpload(this.#options, principal, id);
    if (upload === undefined && attachments.needsAffinity) {
      return answerError(response, 'ATTACHMENT_NOT_FOUND', hint(response));
    }
    const result = upload?.result;
    if (result === undefined) throw new AttachmentNotFoundError(id);
    const find = () => {
      using view = replica.read();
      return findAttachment(new GuardedReader(view, rightsOf(principal), principal.subject), result.attachment);
    };
    // Another replica may have recorded it just now.
    const attachment =
      find() ?? (await replica.waitFor(result.token, operationLimits.tokenWaitMilliseconds).then(find));
    if (attachment === undefined) throw new AttachmentNotFoundError(id);
    answerAttachment(response, 200, attachment, attachments.url(attachment, principal), result.token);
  }

  /** Makes an attachment of complete bytes, once, however many requests ask for it. */
  async #end(id: string, request: IncomingMessage, principal: Principal): Promise<UploadResult> {
    const { uploaded } = this.#options;
    const ending = this.#endings.get(id);
    if (ending !== undefined) return await ending;
    const made = this.#makeAttachment(id, request, principal).finally(() => this.#endings.delete(id));
    this.#endings.set(id, made);
    try {
      const result = await made;
      uploaded(request, principal, result.attachment);
      return result;
    } catch (error) {
      if (error instanceof Error) uploaded(request, principal, error);
      throw error;
    }
  }

  async #makeAttachment(id: string, request: IncomingMessage, principal: Principal): Promise<UploadResult> {
    const upload = await findUpload(this.#options, principal, id);
    if (upload === undefined) throw ERRORS.FILE_NOT_FOUND;
    if (upload.result !== undefined) return upload.result;
    const { filename, contentType, metadata } = detailsOf(upload.plan);
    // Its own session, as the request may end before.
    await using uploads = this.#options.beginUploads(request, principal);
    const bytes = await upload.collect(uploads);
    if (bytes === undefined) {
      // Another replica has ended the upload meanwhile. If not, bytes are lost, and the client has to start anew.
      const { result } = (await findUpload(this.#options, principal, id)) ?? {};
      if (result !== undefined) return result;
      await upload.remove();
      throw ERRORS.FILE_NOT_FOUND;
    }
    const file = await uploads.adopt('file', bytes, filename, contentType);
    if (upload.plan.metadata.idFrom === 'filetype') file.declaredType = contentType;
    // To collect a large file takes long enough for an erasure.
    const { attachment, token } = await recordUpload(this.#options, principal, uploads, file, metadata, (writer) => {
      if (isErasedCopy(writer, upload.plan)) throw new AttachmentNotFoundError(String(upload.plan.metadata.attachment));
      return [];
    });
    const result = { attachment: attachment.id, token };
    await upload.end(result, uploads);
    const { replica, attachments } = this.#options;
    if (upload.plan.metadata.lastErasure && (attachments.isShared || isErased(this.#options, upload.plan)))
      await noteStoredCopy(replica, attachment.id);
    if (isErased(this.#options, upload.plan)) await upload.remove();
    return result;
  }

  #answerTo(error: Error | { readonly status_code: number }, response: ServerResponse) {
    if (error === ERRORS.FILE_NOT_FOUND && this.#options.attachments.needsAffinity) {
      return { status_code: 404, body: JSON.stringify(errorAnswer('NOT_FOUND', hint(response)).body) };
    }
    // Errors of the protocol have a status.
    if (!(error instanceof Error)) return undefined;
    const isOurs = error instanceof TidelineError;
    if (!isOurs) this.#options.logger.error({ err: error }, 'a resumable upload failed unexpectedly');
    const { status, body } = isOurs
      ? errorAnswer(error.code, error.message, error.details)
      : errorAnswer('INTERNAL_SERVER_ERROR', hiddenMessage);
    // tus-js-client starts the upload anew after any refusal of HEAD but 423, Locked.
    const isLocked = error instanceof StoreUnavailableError && response.req.method === 'HEAD';
    return { status_code: isLocked ? 423 : status, body: JSON.stringify(body) };
  }
}

/** Puts the remedy for an upload of another replica into a header, as the answer to HEAD has no body. @returns it */
function hint(response: ServerResponse): string {
  response.setHeader('Upload-Hint', affinityHint);
  return affinityHint;
}

function isErased({ replica }: AttachmentsHandlerOptions, plan: UploadPlan): boolean {
  if (!plan.metadata.lastErasure) return false;
  using view = replica.read();
  return isErasedCopy(view, plan);
}

/** Undefined if this principal has no such upload. */
async function findUpload(options: AttachmentsHandlerOptions, { subject }: Principal, id: string) {
  const upload = isSha256(id) ? await options.attachments.resumable.find(id) : undefined;
  if (upload?.plan.subject !== (subject ?? null)) return undefined;
  if (!isErased(options, upload.plan)) return upload;
  await upload.remove();
  return undefined;
}

/** The uploads of one principal for one request, in the form that @tus/server asks for. */
class UploadStore extends DataStore {
  override extensions = extensions;
  readonly #options: AttachmentsHandlerOptions;
  readonly #principal: Principal;
  readonly #beginUploads: () => UploadSession;
  readonly #end: (id: string) => Promise<UploadResult>;
  /** The request writes at the offset that was compared with its own, whatever other replicas have written since. */
  #found: ResumableUpload | undefined;

  constructor(
    options: AttachmentsHandlerOptions,
    principal: Principal,
    beginUploads: () => UploadSession,
    end: (id: string) => Promise<UploadResult>,
  ) {
    super();
    this.#options = options;
    this.#principal = principal;
    this.#beginUploads = beginUploads;
    this.#end = end;
  }

  override async create(upload: Upload): Promise<Upload> {
    const plan = { size: upload.size, subject: this.#principal.subject ?? null, metadata: upload.metadata ?? {} };
    // Faults are reported now, not after the last byte.
    detailsOf(plan);
    if (isErased(this.#options, plan)) throw ERRORS.FILE_NO_LONGER_EXISTS;
    await using uploads = this.#beginUploads();
    uploads.spend(attachmentLimits.resumableUploadBytes);
    await this.#options.attachments.resumable.create(upload.id, plan);
    return upload;
  }

  override async getUpload(id: string): Promise<Upload> {
    const { plan, offset, result } = await this.#find(id);
    // The process ended between the last byte and the attachment.
    if (offset === plan.size && result === undefined) await this.#end(id);
    // An empty header is no valid metadata for all clients.
    const hasMetadata = Object.keys(plan.metadata).length > 0;
    return new Upload({ id, offset, size: plan.size, ...(hasMetadata && { metadata: plan.metadata }) });
  }

  override async declareUploadLength(id: string, length: number): Promise<void> {
    if (!(await (await this.#find(id)).declareSize(length))) throw ERRORS.INVALID_OFFSET;
  }

  override async write(stream: Readable, id: string): Promise<number> {
    // Its own session: the last bytes are stored after a lost connection has ended the request.
    await using uploads = this.#beginUploads();
    const upload = await this.#find(id);
    const offset = upload.result === undefined ? await upload.append(stream, uploads) : upload.offset;
    if (offset === undefined) throw ERRORS.INVALID_OFFSET;
    return offset;
  }

  override async remove(id: string): Promise<void> {
    await (await this.#find(id)).remove();
  }

  async #find(id: string): Promise<ResumableUpload> {
    this.#found ??= await findUpload(this.#options, this.#principal, id);
    if (this.#found === undefined) throw ERRORS.FILE_NOT_FOUND;
    return this.#found;
  }
}

/**
 * What the metadata of an upload says of the attachment, under the names that clients use: the protocol has none.
 * @throws {BadUserInputError}
 */
function detailsOf({ metadata }: UploadPlan): {
  readonly filename: string | undefined;
  readonly contentType: string;
  readonly metadata: Json;
} {
  return {
    filename: filenameOf(metadata.filename ?? metadata.name ?? metadata.fileName ?? '', 'filename'),
    contentType: contentTypeOf(metadata.filetype ?? metadata.type ?? metadata.contentType ?? ''),
    metadata: metadataOf(metadata.metadata ?? undefined),
  };
}
