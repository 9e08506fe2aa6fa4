/** Downloads over plain HTTP: GET and HEAD /attachments/:id. */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { create as contentDisposition } from 'content-disposition';
import { fresh } from 'fresh';
import { GuardedReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import { AttachmentNotFoundError, AttachmentUnavailableError } from '../../common/errors.ts';
import { answerError } from '../../common/http/answers.ts';
import type { ByteRange } from '../blobs/blobs.ts';
import { Images } from '../images.ts';
import { type AttachmentRecord, findAttachment, rangeHeader } from '../records/attachments.ts';
import { type ImageBox, imageBoxIn, parametersOf } from '../records/image-box.ts';
import { signatureParameter } from '../signing/signed-urls.ts';
import { bodyOf, streamOf } from './body.ts';
import type { AttachmentsHandlerOptions } from './handler-options.ts';
import { rangesOf } from './range.ts';
import { waitForToken } from './upload.ts';

/**
 * Media types that a browser can show without running code in them. SVG is not among them, as it may contain scripts.
 */
const harmlessTypes = /^(?:image\/(?!svg)[^+]+|audio\/[^+]+|video\/[^+]+|text\/plain)$/;

export class DownloadHandler {
  readonly #options: AttachmentsHandlerOptions;
  readonly #images: Images;

  constructor(options: AttachmentsHandlerOptions) {
    this.#options = options;
    this.#images = new Images(options.attachments);
  }

  async answer(request: IncomingMessage, response: ServerResponse, principal: Principal, id: string): Promise<void> {
    // A client can queue many requests on one connection. Each opens its file only when it can be sent.
    if (response.socket === null) await once(response, 'socket');
    await waitForToken(this.#options.replica, request);
    const parameters = new URLSearchParams(request.url?.split('?', 2)[1]);
    const record = readRecord(this.#options, parameters, principal, id);
    const asked = imageBoxIn(parameters);
    const box = asked !== undefined && (await this.#images.canResize(record, asked)) ? asked : undefined;
    await this.#send(request, response, record, box);
  }

  /** @param box undefined for the original, which is also sent if no smaller image can be made */
  async #send(
    request: IncomingMessage,
    response: ServerResponse,
    record: AttachmentRecord,
    box: ImageBox | undefined,
  ): Promise<void> {
    const { attachments } = this.#options;
    const etag = box === undefined ? `"${record.sha256}"` : `"${record.sha256}?${parametersOf(box)}"`;
    const headers = headersOf(record, etag, cacheControlFor(request, attachments.signedUrls === undefined));
    // If-Unmodified-Since is ignored: an attachment has no modification date (RFC 9110, section 13.1.4).
    if (!isStillAsked(request.headers['if-match'], etag)) {
      response.setHeader('ETag', etag);
      const message = "the attachment's ETag does not match If-Match";
      answerError(response, 'PRECONDITION_FAILED', message);
      return;
    }
    // Only the ETag counts: an attachment's bytes never change, so even a reload (Cache-Control: no-cache) gets a 304.
    if (fresh({ 'if-none-match': request.headers['if-none-match'] }, { getHeader: () => etag })) {
      response.writeHead(304, headers).end();
      return;
    }
    const image = box && (await this.#images.resized(record, box));
    if (box !== undefined && image === undefined) return await this.#send(request, response, record, undefined);
    const size = image?.length ?? record.size;
    const open = async (range: ByteRange | undefined) =>
      image === undefined ? await attachments.open(record, range) : partOf(image, range);
    const ifRange = request.headers['if-range'];
    const isHead = request.method === 'HEAD';
    const hasRange = !isHead && (ifRange === undefined || ifRange === etag);
    const asked = request.headers.range ?? request.headers[rangeHeader]?.toString();
    const ranges = hasRange ? rangesOf(asked, size) : undefined;
    if (ranges === 'UNSATISFIABLE') {
      response.writeHead(416, { 'Content-Range': `bytes */${size}` }).end();
      return;
    }
    const hasParts = ranges !== undefined && ranges.length > 1;
    if ((isHead || hasParts) && !(await attachments.isAvailable(record))) throw attachments.unavailable(record.id);
    const isPlain = !isHead && !hasParts && image === undefined;
    if (isPlain && (await this.#redirect(request, response, record))) return;
    const body = bodyOf({ ...record, size }, ranges);
    const bytes = isHead ? undefined : await streamOf(body, open);
    response.writeHead(ranges === undefined ? 200 : 206, { ...headers, ...body.headers });
    if (bytes === undefined) {
      response.end();
      return;
    }
    // The client may have left while the bytes were fetched.
    if (response.destroyed) bytes.destroy();
    else await sendTo(response, bytes);
  }

  /** Sends the client to a bucket that has the bytes, if the operator wants that. @returns whether it did */
  async #redirect({ headers }: IncomingMessage, response: ServerResponse, record: AttachmentRecord): Promise<boolean> {
    // The bucket has other ETags, and knows only the standard header for ranges.
    if (['if-match', 'if-range', rangeHeader].some((name) => name in headers)) return false;
    const presentation = { contentType: record.contentType, contentDisposition: dispositionOf(record) };
    const url = await this.#options.attachments.directUrl(record, presentation);
    if (url === undefined) return false;
    response.writeHead(307, { Location: url, 'Cache-Control': 'no-store' }).end();
    return true;
  }
}

export async function sendTo(response: ServerResponse, bytes: Readable): Promise<void> {
  try {
    await pipeline(bytes, response);
  } catch (error) {
    // A client may disconnect midway, for example while playing a film: that is not an error.
    if (!(error instanceof Error && 'code' in error && error.code === 'ERR_STREAM_PREMATURE_CLOSE')) throw error;
  }
}

/**
 * Uses the rights of the principal for whom the URL was signed or, without a signature, those of the sender.
 * @throws {AttachmentNotFoundError} also if the principal may not use it @throws {ForbiddenError} the signature is not
 * valid any more @throws {AttachmentUnavailableError} S21. a spoke owes the bytes
 */
function readRecord(
  { replica, attachments, rightsOf }: AttachmentsHandlerOptions,
  parameters: URLSearchParams,
  sender: Principal,
  id: string,
): AttachmentRecord {
  const signature = parameters.get(signatureParameter);
  const signed = signature === null ? undefined : attachments.signedUrls?.check(signature, id);
  const principal = signed?.principal ?? sender;
  using view = replica.read();
  const reader = new GuardedReader(view, rightsOf(principal), principal.subject);
  const record = findAttachment(reader, id, signed?.through);
  if (record === undefined) throw new AttachmentNotFoundError(id);
  if (record.isAwaited) throw new AttachmentUnavailableError(id, 'spoke');
  return record;
}

function partOf(image: Buffer, range: ByteRange | undefined): Readable {
  const bytes = range === undefined ? image : image.subarray(range.start, range.end + 1);
  return Readable.from([bytes], { objectMode: false });
}

/**
 * The bytes of an id never change, but the permission to read them can. So only private caches may store them, and on a
 * server with rules they must revalidate them each time.
 *
 * A device keeps files in its own storage, which it may encrypt and which it clears when a right ends.
 * React Native ignores the option `cache` of fetch, so only the response can keep a copy out of the system's cache.
 */
function cacheControlFor({ headers }: IncomingMessage, isForEverybody: boolean): string {
  // Devices of every release send this condition, and an <img> never does.
  if (headers['if-match'] === '*') return 'no-store';
  return isForEverybody ? 'private, max-age=31536000, immutable' : 'private, no-cache';
}

function headersOf(record: AttachmentRecord, etag: string, cacheControl: string): Record<string, string> {
  return {
    'Content-Type': record.contentType,
    'Content-Disposition': dispositionOf(record),
    'Accept-Ranges': 'bytes',
    ETag: etag,
    'Cache-Control': cacheControl,
    'X-Content-Type-Options': 'nosniff',
    'Content-Security-Policy': "default-src 'none'; sandbox",
  };
}

const dispositionOf = ({ filename, contentType }: AttachmentRecord): string =>
  contentDisposition(filename, { type: harmlessTypes.test(contentType) ? 'inline' : 'attachment' });

/** Whether If-Match allows the request; it compares strongly: RFC 9110, section 13.1.1. */
function isStillAsked(header: string | undefined, etag: string): boolean {
  return header === undefined || header.split(',').some((tag) => tag.trim() === '*' || tag.trim() === etag);
}
