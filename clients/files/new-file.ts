/** Computes a file's id as the server will, so that a mutation can refer to the file before its upload. */
import { TidelineError } from '../../common/errors.ts';
import { deviceFileLimits } from '../../common/limits/devices.ts';
import { bytesToHex } from '../../common/sha256.ts';
import { utf8Length } from '../../common/utf8.ts';
import type { Json } from '../../replica/values/json.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import { contentTypeOf, filenameOf, unknownContentType } from '../../uploads/records/given-names.ts';
import { attachmentOf, UploadedFile } from '../../uploads/records/uploaded-file.ts';
import { jsonFieldsOf } from '../connection/json.ts';
import { badInput, finalErrors, RequestError } from '../connection/request-error.ts';
import type { AddOptions } from './file-types.ts';
import type { Hasher } from './hasher.ts';

type Content = Blob | Uint8Array;

export interface NewFile {
  readonly id: string;
  readonly fields: RecordFields;
}

/** The beginnings of common files, in hex. With these, even a wrong type mostly gives the id of a plain upload. */
const signatures: ReadonlyMap<string, RegExp> = new Map([
  ['image/jpeg', /^ffd8ff/],
  ['image/png', /^89504e470d0a1a0a/],
  ['image/gif', /^474946383[79]61/],
  ['image/webp', /^52494646.{8}57454250/],
  ['application/pdf', /^255044462d/],
]);

const headBytes = 12;

function likelyType(head: Uint8Array, claimed: string): string {
  const hex = bytesToHex(head);
  if (claimed.startsWith('text/') || claimed === 'image/apng') return claimed;
  for (const [type, signature] of signatures) if (signature.test(hex)) return type;
  return signatures.has(claimed) && claimed.startsWith('image/') ? unknownContentType : claimed;
}

const isBytes = (content: unknown): content is Uint8Array =>
  ArrayBuffer.isView(content) && Reflect.get(content, 'BYTES_PER_ELEMENT') === 1;

const sizeOf = (content: Content): number => (isBytes(content) ? content.length : content.size);

/** Reads a file piece by piece, so that its size takes no memory. @throws {RequestError} */
export async function* chunksOf(content: Content): AsyncGenerator<Uint8Array<ArrayBuffer>, void> {
  const { chunkBytes } = deviceFileLimits;
  for (let start = 0; start < sizeOf(content); start += chunkBytes)
    yield isBytes(content)
      ? new Uint8Array(content.subarray(start, start + chunkBytes))
      : await bytesOf(content.slice(start, start + chunkBytes));
}

async function bytesOf(blob: Blob): Promise<Uint8Array<ArrayBuffer>> {
  try {
    // The Blob of React Native has no `arrayBuffer`.
    return new Uint8Array(await ('arrayBuffer' in blob ? blob : new Response(blob)).arrayBuffer());
  } catch (error) {
    throw badInput(`files.add: the file cannot be read (${String(error)}): choose it again`);
  }
}

/** @throws {RequestError} */
export async function describe(content: Content, options: AddOptions, hasher: Hasher): Promise<NewFile> {
  const { name, type, size: blobSize } = Object(content);
  if (!isBytes(content) && typeof blobSize !== 'number')
    throw badInput('files.add: pass a Blob, a File or a Uint8Array');
  const { filename = name ?? '', contentType = type ?? '' } = options;
  for (const [option, value] of Object.entries({ filename, contentType }))
    if (typeof value !== 'string') throw badInput(`${option}: pass a text`);
  // `jsonFieldsOf` has checked the value.
  const metadata = (jsonFieldsOf({ metadata: options.metadata }, []).metadata ?? null) as Json;
  const { metadataBytes } = deviceFileLimits;
  if (utf8Length(JSON.stringify(metadata)) > metadataBytes) {
    const problem = `metadata: a file of a device may have ${metadataBytes} bytes of it: put the rest into the document`;
    throw new RequestError(finalErrors('PAYLOAD_TOO_LARGE', problem));
  }
  const size = sizeOf(content);
  const head = isBytes(content)
    ? content.subarray(0, headBytes)
    : await bytesOf(content.slice(0, Math.min(size, headBytes)));
  const likely = likelyType(head, contentTypeOf(contentType));
  const sha256 = await hasher.hash(size, chunksOf(content));
  try {
    const file = new UploadedFile(sha256, size, filenameOf(filename, 'filename'), likely);
    const { record, fields } = attachmentOf(file, metadata);
    return { id: record.id, fields };
  } catch (error) {
    throw error instanceof TidelineError ? new RequestError(finalErrors(error.code, error.message)) : error;
  }
}
