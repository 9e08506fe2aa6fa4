/** Resolvers of attachments: their records, uploads and fetches. */
import type { GuardedReader } from '../access/guarded-reader.ts';
import { AttachmentNotFoundError, ForbiddenError } from '../common/errors.ts';
import { jsonFromValue, valueFromJson } from '../replica/values/json.ts';
import {
  type Attachment,
  type AttachmentState,
  type FetchEvent,
  findAttachment,
} from '../uploads/records/attachments.ts';
import { type ImageFit, imageBox } from '../uploads/records/image-box.ts';
import { addUpload, type UploadedFile } from '../uploads/records/uploaded-file.ts';
import type { Context } from './context.ts';
import { checkNoDryRun } from './dry-run.ts';
import { newestOnly, Source } from './streams.ts';
import { transactionOf } from './write-requests.ts';

interface AttachmentArguments {
  readonly id: string;
}

export function one(_: unknown, { id }: AttachmentArguments, { reader }: Context): Attachment | undefined {
  return findAttachment(reader, id);
}

/** @throws {AttachmentNotFoundError} */
function known(reader: GuardedReader, id: string): Attachment {
  const attachment = findAttachment(reader, id);
  if (attachment === undefined) throw new AttachmentNotFoundError(id);
  return attachment;
}

export interface UrlArguments {
  readonly width?: number | null;
  readonly height?: number | null;
  readonly fit?: ImageFit | null;
}

export function url(
  attachment: Attachment,
  { width, height, fit }: UrlArguments,
  { attachments, principal }: Context,
): string {
  const box = imageBox(width ?? undefined, height ?? undefined, fit ?? 'CONTAIN');
  return attachments.url(attachment, principal, box);
}

export async function state(
  attachment: Attachment,
  _: unknown,
  { attachments, reader }: Context,
): Promise<AttachmentState> {
  const found = await attachments.state(attachment);
  // An uploader would learn that others have the same bytes.
  const isUploader = attachment.through === undefined && !reader.isUnlimited;
  return isUploader && found === 'SYNCED' ? 'LOCAL' : found;
}

export const base64 = (record: Attachment, _: unknown, { attachments }: Context): Promise<string | undefined> =>
  attachments.base64(record);

export interface UploadArguments {
  readonly file: UploadedFile;
  readonly metadata?: unknown;
}

export const upload = (_: unknown, { file, metadata }: UploadArguments, context: Context): Attachment =>
  addUpload(transactionOf(context), file, jsonFromValue(valueFromJson(metadata ?? {}, 'metadata')));

export function fetch(_: unknown, { id }: AttachmentArguments, context: Context): Promise<FetchEvent> {
  checkNoDryRun(context, 'fetchAttachment');
  return context.attachments.fetch(known(context.reader, id));
}

/**
 * Needs the admin where rules hold: the bytes may be the only copy of a file that others have in their documents.
 * @throws {ForbiddenError} @throws {AttachmentNotFoundError}
 */
export async function evict(_: unknown, { id }: AttachmentArguments, context: Context): Promise<Attachment> {
  const { reader, attachments } = context;
  if (!reader.isUnlimited) throw new ForbiddenError('only the admin may evict attachments: others may need the bytes');
  const record = known(reader, id);
  checkNoDryRun(context, 'evictAttachment');
  await attachments.evict(record);
  return record;
}

/** Starts or joins a fetch; the events end with it. */
export function watchFetch(_: unknown, { id }: AttachmentArguments, context: Context): Source<FetchEvent> {
  const record = known(context.reader, id);
  return new Source(undefined, ({ next, ended }) => {
    let newest: FetchEvent | undefined;
    const watching = context.attachments.watchFetch(record, (event) => {
      newest = event;
      next(event);
      if (event.status !== 'PROGRESS') ended(undefined);
    });
    return {
      first: () => newest,
      merging: newestOnly,
      [Symbol.dispose]: () => watching[Symbol.dispose](),
    };
  });
}
