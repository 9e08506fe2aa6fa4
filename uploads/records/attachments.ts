/**
 * Attachments: records in the system collection `__attachments`, and the port to their bytes for resolvers and HTTP.
 */

import type { Readable } from 'node:stream';
import type { AttachmentAccess } from '../../access/attachments.ts';
import type { GuardedReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import { attachmentsPath } from '../../common/attachment-names.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { sha256Hex } from '../../common/sha256.ts';
import { utf8Length } from '../../common/utf8.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentKey, DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { matching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { type Json, jsonFromValue, valueFromJson } from '../../replica/values/json.ts';
import { isValueObject, type Value } from '../../replica/values/value.ts';
import { type ByteRange, isSha256 } from '../blobs/blobs.ts';
import type { ImageBox } from './image-box.ts';
import { isContentType, isFilename } from './names.ts';

export { attachmentsPath, fileUrlMark, isAttachmentId } from '../../common/attachment-names.ts';

/** Repeats a download's `Range`, which a proxy with a cache drops. */
export const rangeHeader = 'attachment-range';

/** The HTTP path for uploads that can be resumed; the URL of each upload is below it. */
export const resumablePath = `${attachmentsPath}/uploads`;

/** An attachment's record in the system collection. The id is a hash of content, filename, type and metadata. */
export interface AttachmentRecord {
  readonly id: string;
  readonly size: number;
  readonly sha256: string;
  readonly filename: string | undefined;
  readonly contentType: string;
  /** The type in the id, if a device made the id and the bytes turned out to have another type. */
  readonly declaredType?: string;
  readonly metadata: Json;
}

/** A record as it is stored. `contentType` is the type in the id, so that earlier releases can check every record. */
export type RecordFields = {
  readonly size: number;
  readonly sha256: string;
  readonly filename?: string;
  readonly contentType: string;
  readonly detectedType?: string;
  /** As canonical JSON. */
  readonly metadata: string;
};

/** An attachment, and how the principal of an operation may use it. */
export interface Attachment extends AttachmentRecord, AttachmentAccess {}

export type AttachmentState = 'NONE' | 'LOCAL' | 'REMOTE' | 'SYNCED';

export interface FetchEvent {
  readonly status: 'PROGRESS' | 'COMPLETED' | 'UNAVAILABLE';
  readonly downloaded: number;
  readonly total: number;
  readonly attachment: Attachment;
}

/** The attachment ids anywhere in a text, each once. */
export const attachmentIdsIn = (text: string): readonly string[] => [
  ...new Set(text.match(/attachment_[0-9a-f]{64}/g)),
];

export type AttachmentReader = Pick<GuardedReader, 'accessTo' | 'system' | 'awaits'>;

/**
 * An attachment by its id; undefined if this replica does not know it, or if the principal may not use it.
 * @param through the document that must contain it; undefined for any
 */
export function findAttachment(reader: AttachmentReader, id: string, through?: DocumentKey): Attachment | undefined {
  const access = reader.accessTo(id, through);
  return access && attachmentIn(reader, id, access.through);
}

/** An attachment that a document names. @param document which the principal sees */
export function attachmentIn(
  reader: AttachmentReader,
  id: string,
  document: DocumentKey | undefined,
): Attachment | undefined {
  const stored = reader.system(attachmentsCollection, id);
  const record = stored && attachmentRecord(stored);
  if (record === undefined) return undefined;
  return { ...record, through: document, ...(document && reader.awaits(document, id) && { isAwaited: true }) };
}

/** Undefined if this replica has no valid record. It applies no rules. */
export function recordOf(reader: DocumentReader, id: string): AttachmentRecord | undefined {
  const stored = reader.get(attachmentsCollection, id);
  return stored && attachmentRecord(stored);
}

/** The keypath by which the records of a content are found: it should have an index. */
export const contentPath = { collection: attachmentsCollection, path: ['sha256'] } as const;

/** The ids of the attachments that have a content. */
export function* attachmentsWith(reader: DocumentReader, sha256: string): Generator<string, void, undefined> {
  const { collection, path } = contentPath;
  for (const documents of matching(reader, collection, { kind: 'eq', path, value: sha256 }))
    for (const { id } of documents) yield id;
}

/** The record may come from any replica, so it is checked: undefined if it is malformed, or does not hash to its id. */
export function attachmentRecord(document: StoredDocument): AttachmentRecord | undefined {
  const { id } = document;
  const fields = valueAt(document.state, []);
  if (!isValueObject(fields)) return undefined;
  const { sha256, size, filename, contentType, detectedType, metadata: metadataText } = fields;
  if (typeof sha256 !== 'string' || !isSha256(sha256)) return undefined;
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) return undefined;
  if (!isAbsentOrFilename(filename)) return undefined;
  if (typeof contentType !== 'string' || !isContentType(contentType)) return undefined;
  const metadata = typeof metadataText === 'string' ? parsedMetadata(metadataText) : undefined;
  if (metadata === undefined || metadata === null) return undefined;
  const content = { size, sha256, filename, contentType, metadata };
  if (idOf(content) !== id) return undefined;
  return withType({ id, ...content }, typeof detectedType === 'string' ? detectedType : contentType);
}

export const withType = (record: AttachmentRecord, contentType: string): AttachmentRecord =>
  contentType === record.contentType || !isContentType(contentType)
    ? record
    : { ...record, contentType, declaredType: record.contentType };

/** Hashes each part after its length, so that no two attachments hash the same text. */
export function idOf(content: Omit<AttachmentRecord, 'id'>): string {
  const parts = [
    'tideline attachment 1',
    content.sha256,
    String(content.size),
    content.filename ?? '',
    content.contentType,
    canonicalJson(content.metadata),
  ];
  const text = parts.map((part) => `${utf8Length(part)}:${part}`).join('');
  return `attachment_${sha256Hex(text)}`;
}

function parsedMetadata(text: string): Json | undefined {
  if (utf8Length(text) > documentLimits.attachmentMetadataBytes) return undefined;
  try {
    return jsonFromValue(valueFromJson(JSON.parse(text), 'metadata'));
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof BadUserInputError) return undefined;
    throw error;
  }
}

function isAbsentOrFilename(value: Value | undefined): value is string | undefined {
  return value === undefined || (typeof value === 'string' && isFilename(value));
}

/** The port to the bytes of attachments on this replica. */
export interface Attachments {
  /**
   * The download URL: absolute if the server has a public URL, otherwise a path. On a server with rules it is signed
   * for the principal, and valid for some minutes.
   * @param box makes it the URL of a smaller image, if the attachment is an image
   * @throws {StoreUnavailableError} it cannot be signed yet
   */
  url(attachment: Attachment, principal: Principal, box?: ImageBox): string;
  /** For the tool `fileUrl`. A server gives `url` with `fileUrlMark`. */
  fileUrl(attachment: Attachment, principal: Principal): string;
  state(attachment: Attachment): Promise<AttachmentState>;
  /** The bytes in base64; undefined if they are not here, or larger than attachmentLimits.base64Bytes. */
  base64(attachment: Attachment): Promise<string | undefined>;
  /** Whether this replica has the bytes, or another one that answers. */
  isAvailable(record: AttachmentRecord): Promise<boolean>;
  /**
   * Opens the bytes. If only other replicas have them, fetches them, and sends them on while they come.
   * @param range inclusive at both ends, within the size
   * @throws {AttachmentUnavailableError} no replica that answers has the bytes, or they are damaged
   */
  open(record: AttachmentRecord, range?: ByteRange): Promise<Readable>;
  /** Starts or joins a fetch, which continues even if no one watches; returns its progress. */
  fetch(attachment: Attachment): Promise<FetchEvent>;
  /**
   * Starts or joins a fetch. Calls `notify` with its progress now and from then on, and once with COMPLETED or
   * UNAVAILABLE.
   */
  watchFetch(attachment: Attachment, notify: (event: FetchEvent) => void): Disposable;
  /**
   * Deletes the local bytes, including those of an unfinished fetch; not those that replicas share.
   * @throws {ForbiddenError} this site is a spoke, and its hub may lack them
   */
  evict(record: AttachmentRecord): Promise<void>;
  close(): Promise<void>;
}
