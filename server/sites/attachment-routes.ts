/** S21. The hub's answers to its spokes about the bytes of attachments. */

import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  AttachmentNotFoundError,
  BadUserInputError,
  ForbiddenError,
  PayloadTooLargeError,
  RateLimitedError,
  UnauthenticatedError,
} from '../../common/errors.ts';
import { answerError, answerJson, answerThrown } from '../../common/http/answers.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { linkedFileLimits } from '../../common/limits/linked-sites.ts';
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Logger } from '../../common/logger.ts';
import { owedCollection, owedId } from '../../replica/hub-records/owed-attachments.ts';
import type { Replica } from '../../replica/replica.ts';
import { withFields } from '../../replica/sites/records.ts';
import type { Request, RequestResult } from '../../replica/transaction.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { sendTo } from '../../uploads/http/download.ts';
import { rangesOf } from '../../uploads/http/range.ts';
import { UploadLocks } from '../../uploads/http/upload-locks.ts';
import {
  type AttachmentRecord,
  attachmentRecord,
  isAttachmentId,
  recordOf,
} from '../../uploads/records/attachments.ts';
import type { ResumableUpload } from '../../uploads/resumable-uploads.ts';
import type { AttachmentService } from '../../uploads/service.ts';
import type { UploadSession } from '../../uploads/upload-session.ts';
import type { Admission, AdmittedSpoke } from './admission.ts';
import { lacksRecordStatus, linkedAttachmentsPath, offsetHeader, type Wish, wishIn } from './attachment-paths.ts';

export interface AttachmentRoutesOptions {
  readonly replica: Pick<Replica, 'read' | 'begin' | 'commit' | 'spokes'>;
  readonly attachments: Pick<AttachmentService, 'open' | 'isAvailable' | 'resumable'>;
  readonly admission: Pick<Admission, 'admit' | 'hold'>;
  /** Opens a session that charges the spoke. */
  readonly beginUploads: (spoke: string) => UploadSession;
  /** For the audit log. */
  readonly refused: (request: IncomingMessage, code: string) => void;
  readonly logger: Logger;
}

/** Only a spoke that cannot send a record logs this. */
const lacksRecord = { errors: [{ message: 'the hub needs the record of this file: upgrade this spoke' }] };

export class AttachmentRoutes {
  readonly #options: AttachmentRoutesOptions;
  readonly #locks = new UploadLocks();
  readonly #requestsBySpoke = new Map<string, number>();

  constructor(options: AttachmentRoutesOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { admission, refused, logger } = this.#options;
    const { socket } = request;
    try {
      const spoke = await admission.admit(request.headers.authorization);
      using _counted = this.#count(spoke.name);
      using _held = admission.hold(spoke, () => response.destroy());
      response.setTimeout(linkedFileLimits.silenceMilliseconds, () => response.destroy());
      response.setHeader('Cache-Control', 'no-store');
      const wish = wishIn((request.url ?? '').slice(linkedAttachmentsPath.length + 1));
      if (request.method === 'POST' && wish.attachment)
        await this.#takeRecord(request, response, spoke, wish.attachment);
      else if (request.method === 'POST') await this.#locate(request, response, spoke);
      else if (request.method === 'GET') await this.#give(request, response, spoke, wish);
      else if (this.#lacksRecord(spoke.name, wish.attachment)) answerJson(response, lacksRecordStatus, lacksRecord);
      else await this.#take(request, response, spoke, wish.attachment);
    } catch (error) {
      if (error instanceof UnauthenticatedError || error instanceof ForbiddenError || error instanceof RateLimitedError)
        refused(request, error.code);
      // A link that is cut is no fault.
      if (!socket.destroyed) answerThrown(response, error, logger);
    }
  }

  #count(spoke: string): Disposable {
    const counts = this.#requestsBySpoke;
    const { requestsAtOnce } = linkedFileLimits;
    const add = (by: number) => {
      const count = (counts.get(spoke) ?? 0) + by;
      if (count > requestsAtOnce) throw new RateLimitedError(`a spoke may have ${requestsAtOnce} requests at once`, 1);
      if (count > 0) counts.set(spoke, count);
      else counts.delete(spoke);
    };
    add(1);
    return { [Symbol.dispose]: () => add(-1) };
  }

  /** Undefined also if the spoke may not have it. */
  async #wished(spoke: AdmittedSpoke, { attachment, through }: Wish): Promise<AttachmentRecord | undefined> {
    const { replica } = this.#options;
    if (!isAttachmentId(attachment) || !(await replica.spokes.mayFetch(spoke, attachment, through))) return undefined;
    using view = replica.read();
    return recordOf(view, attachment);
  }

  /** Says for each line whether a GET would bring the bytes. */
  async #locate(request: IncomingMessage, response: ServerResponse, spoke: AdmittedSpoke): Promise<void> {
    const lines = (await text(part(request, 0, linkedFileLimits.questionBytes, 'the question'))).split('\n');
    if (lines.length > transferLimits.locateContents)
      throw new BadUserInputError('body', `may name ${transferLimits.locateContents} attachments`);
    const isGiven = async (line: string) => {
      const record = await this.#wished(spoke, wishIn(line));
      return record !== undefined && (await this.#options.attachments.isAvailable(record));
    };
    answerJson(response, 200, await Promise.all(lines.map(isGiven)));
  }

  async #give(request: IncomingMessage, response: ServerResponse, spoke: AdmittedSpoke, wish: Wish): Promise<void> {
    const record = await this.#wished(spoke, wish);
    if (record === undefined) throw new AttachmentNotFoundError(wish.attachment.slice(0, 80));
    const ranges = rangesOf(request.headers.range, record.size);
    const [range] = typeof ranges === 'object' && ranges.length === 1 ? ranges : [];
    if (range === undefined) throw new BadUserInputError('Range', 'must name one range of bytes within the file');
    const bytes = await this.#options.attachments.open(record, range);
    response.writeHead(206, {
      'Content-Type': 'application/octet-stream',
      'Content-Length': range.end - range.start + 1,
      'Content-Range': `bytes ${range.start}-${range.end}/${record.size}`,
    });
    await sendTo(response, bytes);
  }

  /** Takes the bytes that the spoke owes, from an offset on. Answers 409 with its own offset while some are missing. */
  async #take(request: IncomingMessage, response: ServerResponse, spoke: AdmittedSpoke, attachment: string) {
    const offset = Number(request.headers[offsetHeader]);
    if (!Number.isSafeInteger(offset) || offset < 0) throw new BadUserInputError('Upload-Offset', 'must count bytes');
    // The id is a secret, as those of users' uploads are.
    const name = `${spoke.name} ${attachment} ${spoke.attachments?.receiptFor(attachment)}`;
    const id = createHash('sha256').update(name).digest('hex');
    const closed = new AbortController();
    response.once('close', () => closed.abort());
    const lock = this.#locks.newLock(id);
    await lock.lock(closed.signal, () => void response.destroy());
    try {
      const record = this.#owed(spoke.name, attachment);
      const reached = record && (await this.#continue(id, record, spoke.name, request, offset));
      if (reached === undefined) response.writeHead(204).end();
      else {
        response.setHeader(offsetHeader, reached);
        answerError(response, 'ATTACHMENT_UNAVAILABLE', `the hub has ${reached} bytes of the file: send the rest`);
      }
    } finally {
      await lock.unlock();
    }
  }

  #lacksRecord(spoke: string, attachment: string): boolean {
    using view = this.#options.replica.read();
    const isOwed = isAttachmentId(attachment) && view.get(owedCollection, owedId(attachment, spoke)) !== undefined;
    return isOwed && recordOf(view, attachment) === undefined;
  }

  /**
   * Stores the record of an attachment, which a spoke sends after the answer 428.
   * @throws {BadUserInputError} the fields do not make the id
   */
  async #takeRecord(request: IncomingMessage, response: ServerResponse, spoke: AdmittedSpoke, id: string) {
    const form = new URLSearchParams(await text(part(request, 0, linkedFileLimits.questionBytes, 'the record')));
    const keys = ['sha256', 'filename', 'contentType', 'detectedType', 'metadata'];
    const texts = [...form].filter(([key]) => keys.includes(key));
    const fields = { ...Object.fromEntries(texts), size: Number(form.get('size')) };
    const state = withFields(undefined, Object.entries(fields));
    if (attachmentRecord({ collection: attachmentsCollection, id, state }) === undefined)
      throw new BadUserInputError('body', 'must be the record of the attachment');
    if (this.#lacksRecord(spoke.name, id))
      await this.#commit((writer) => writer.upsert(attachmentsCollection, id, fields, 'MERGE', () => false));
    response.writeHead(204).end();
  }

  async #commit(request: Request<RequestResult>): Promise<void> {
    const { replica } = this.#options;
    const transaction = replica.begin();
    try {
      transaction.request(request);
      (await replica.commit(transaction)).again?.close();
    } finally {
      transaction.close();
    }
  }

  #owed(spoke: string, attachment: string): AttachmentRecord | undefined {
    using view = this.#options.replica.read();
    const isOwed = isAttachmentId(attachment) && view.get(owedCollection, owedId(attachment, spoke)) !== undefined;
    return isOwed ? recordOf(view, attachment) : undefined;
  }

  /** @returns the bytes that are here; undefined once the file is whole, and the spoke owes it no more */
  async #continue(id: string, record: AttachmentRecord, spoke: string, request: IncomingMessage, offset: number) {
    const { attachments, beginUploads } = this.#options;
    const { resumable } = attachments;
    const { size } = record;
    await using uploads = beginUploads(spoke);
    if (size > uploads.maximumFileBytes) throw new PayloadTooLargeError('the file', size, uploads.maximumFileBytes);
    let upload = await resumable.find(id);
    if (upload === undefined) {
      uploads.spend(attachmentLimits.resumableUploadBytes);
      await resumable.create(id, { size, subject: `spoke:${spoke}`, metadata: {} });
      upload = await resumable.find(id);
    }
    if (upload === undefined || offset > upload.offset) return upload?.offset ?? 0;
    // Replicas without a bucket each have an offset of their own, so the spoke may begin earlier.
    const rest = Readable.from(part(request, upload.offset - offset, size - offset, 'the rest of the file'));
    const reached = (await upload.append(rest, uploads)) ?? 0;
    if (reached < size) return reached;
    return (await this.#settle(upload, uploads, record, spoke)) ? undefined : 0;
  }

  /** @returns false if bytes are gone @throws {BadUserInputError} they are not those of the record */
  async #settle(upload: ResumableUpload, uploads: UploadSession, record: AttachmentRecord, spoke: string) {
    const bytes = await upload.collect(uploads);
    const file = bytes && (await uploads.adopt('file', bytes, undefined, record.contentType));
    if (file?.sha256 !== record.sha256 || file.size !== record.size) {
      await upload.remove();
      if (file === undefined) return false;
      throw new BadUserInputError('body', "the bytes do not have the attachment's hash: send all of them again");
    }
    file.isUsed = true;
    await uploads.keep();
    const note = owedId(record.id, spoke);
    await this.#commit((writer) => (writer.remove(owedCollection, note) ? [note] : []));
    await upload.remove();
    return true;
  }
}

/** The body after its first bytes. @param most the bytes that all of it may have @throws {PayloadTooLargeError} */
async function* part(request: IncomingMessage, skipped: number, most: number, what: string): AsyncGenerator<Buffer> {
  let seen = 0;
  for await (const bytes of request.iterator({ destroyOnReturn: false })) {
    const start = Math.max(0, skipped - seen);
    seen += bytes.length;
    if (seen > most) throw new PayloadTooLargeError(what, undefined, most);
    if (start < bytes.length) yield bytes.subarray(start);
  }
}
