/**
 * Resumable uploads over HTTP, by the tus protocol 1.0.0: https://tus.io/protocols/resumable-upload. Beyond the
 * protocol, GET of a finished upload's URL answers with its attachment, as POST /attachments does.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { DataStore, ERRORS, Server, Upload } from '@tus/server';
import { checkUploader } from '../../access/attachments.ts';
import { GuardedReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import { AttachmentNotFoundError, hiddenMessage, TidelineError } from '../../common/errors.ts';
import { errorAnswer } from '../../common/http/answers.ts';
import { askForBody } from '../../common/http/expectation.ts';
import { limits } from '../../common/limits.ts';
import type { Json } from '../../replica/values/json.ts';
import { findAttachment, resumablePath } from '../records/attachments.ts';
import { contentTypeOf, filenameOf } from '../records/names.ts';
import type { ResumableUpload, UploadPlan, UploadResult } from '../resumable-uploads.ts';
import type { UploadSession } from '../upload-session.ts';
import { type AttachmentsHandlerOptions, tokenHeader } from './handler-options.ts';
import { normalise, refuseForeign, tusVersion } from './tus-dialects.ts';
import { answerAttachment, metadataOf, recordUpload } from './upload.ts';
import { UploadLocks } from './upload-locks.ts';

const extensions = ['creation', 'creation-defer-length', 'creation-with-upload', 'termination'];

/** What an OPTIONS request learns of the protocol: name, value, name, value, … */
export const protocolHeaders = [
  'Tus-Resumable',
  tusVersion,
  'Tus-Version',
  tusVersion,
  'Tus-Extension',
  extensions.join(),
];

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
    if (request.method === 'GET') return this.#answerResult(response, principal, id);
    if (refuseForeign(request, response)) return;
    await using uploads = beginUploads(request, principal);
    askForBody(request, response);
    const end = (id: string) => this.#end(id, request, principal);
    const server = new Server({
      path: resumablePath,
      datastore: new UploadStore(this.#options, principal, uploads, end),
      locker: this.#locks,
      maxSize: uploads.maximumFileBytes,
      // The server has set the headers for other origins.
      allowedOrigins: () => false,
      exposedHeaders: [tokenHeader],
      generateUrl: (_, { id }) => attachments.uploadUrl(id),
      namingFunction: () => randomBytes(32).toString('hex'),
      onUploadFinish: async (_, { id }) => ({ headers: { [tokenHeader]: (await end(id)).token } }),
      onResponseError: (_, error) => this.#answerTo(error),
    });
    // It never settles if the client has gone before the answer.
    await Promise.race([server.handle(request, response), new Promise((closed) => response.once('close', closed))]);
  }

  async #answerResult(response: ServerResponse, principal: Principal, id: string): Promise<void> {
    const { replica, attachments, rightsOf } = this.#options;
    const { result } = (await attachments.resumable.find(id, principal.subject ?? null)) ?? {};
    using view = replica.read();
    const reader = new GuardedReader(view, rightsOf(principal), principal.subject);
    const attachment = result && findAttachment(reader, result.attachment);
    if (result === undefined || attachment === undefined) throw new AttachmentNotFoundError(id);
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
    const { resumable } = this.#options.attachments;
    const upload = await resumable.find(id, principal.subject ?? null);
    if (upload === undefined) throw ERRORS.FILE_NOT_FOUND;
    if (upload.result !== undefined) return upload.result;
    const { filename, contentType, metadata } = detailsOf(upload.plan);
    // Its own session, as the request may end before.
    await using uploads = this.#options.beginUploads(request, principal);
    const file = await uploads.adopt('file', await resumable.open(id), filename, contentType);
    const { attachment, token } = await recordUpload(this.#options, principal, uploads, file, metadata);
    const result = { attachment: attachment.id, token };
    await resumable.end(id, result);
    await uploads.keep();
    return result;
  }

  #answerTo(error: Error | { readonly status_code: number }) {
    // Errors of the protocol have a status.
    if (!(error instanceof Error)) return undefined;
    const isOurs = error instanceof TidelineError;
    if (!isOurs) this.#options.logger.error({ err: error }, 'a resumable upload failed unexpectedly');
    const { status, body } = isOurs
      ? errorAnswer(error.code, error.message, error.details)
      : errorAnswer('INTERNAL_SERVER_ERROR', hiddenMessage);
    return { status_code: status, body: JSON.stringify(body) };
  }
}

/** The uploads of one principal, in the form that @tus/server asks for. */
class UploadStore extends DataStore {
  override extensions = extensions;
  readonly #options: AttachmentsHandlerOptions;
  readonly #subject: string | null;
  readonly #uploads: UploadSession;
  readonly #end: (id: string) => Promise<UploadResult>;

  constructor(
    options: AttachmentsHandlerOptions,
    principal: Principal,
    uploads: UploadSession,
    end: (id: string) => Promise<UploadResult>,
  ) {
    super();
    this.#options = options;
    this.#subject = principal.subject ?? null;
    this.#uploads = uploads;
    this.#end = end;
  }

  override async create(upload: Upload): Promise<Upload> {
    const plan = { size: upload.size, subject: this.#subject, metadata: upload.metadata ?? {} };
    // Faults are reported now, not after the last byte.
    detailsOf(plan);
    this.#uploads.spend(limits.resumableUploadBytes);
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
    await this.#find(id);
    await this.#options.attachments.resumable.declareSize(id, length);
  }

  override async write(stream: Readable, id: string): Promise<number> {
    const { offset, result } = await this.#find(id);
    if (result !== undefined) return offset;
    await using partial = await this.#options.attachments.resumable.open(id);
    await this.#uploads.append(partial, 'file', stream);
    return partial.size;
  }

  override async remove(id: string): Promise<void> {
    await this.#find(id);
    await this.#options.attachments.resumable.remove(id);
  }

  async #find(id: string): Promise<ResumableUpload> {
    const isId = /^[0-9a-f]{64}$/.test(id);
    const upload = isId ? await this.#options.attachments.resumable.find(id, this.#subject) : undefined;
    if (upload === undefined) throw ERRORS.FILE_NOT_FOUND;
    return upload;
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
