/**
 * The wire format of the messages that transfer attachments between replicas. See docs/internals/formats.md, "File
 * transfer".
 */
import { crc32 } from 'node:zlib';
import { MalformedBytesError, UnknownFormatError } from '../../common/errors.ts';
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Sha256 } from '../blobs/blobs.ts';

/** `from` is the sender. */
export type Message =
  | { readonly kind: 'question'; readonly from: string; readonly contents: readonly Sha256[] }
  | { readonly kind: 'answer'; readonly from: string; readonly holdings: readonly Holding[] }
  | ({ readonly kind: 'request'; readonly from: string } & ChunkRequest)
  | ({ readonly kind: 'chunk'; readonly from: string } & Chunk);

/** A size of undefined means that the replica does not have the content. */
export interface Holding {
  readonly sha256: Sha256;
  readonly size: number | undefined;
}

export interface ChunkRequest {
  readonly sha256: Sha256;
  readonly offset: number;
  readonly length: number;
}

export interface Chunk {
  readonly sha256: Sha256;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

const format = 1;
const kinds = { question: 1, answer: 2, request: 3, chunk: 5 } as const;
export const checksumBytes = 4;
const hashBytes = 32;
const notHere = 0xffff_ffff_ffff_ffffn;
const idPattern = /^[A-Za-z0-9._-]{1,128}$/;

/** The offset of a chunk's bytes in its message. */
export function chunkHeadBytes(from: string): number {
  return 3 + from.length + hashBytes + 8;
}

/** @param into the buffer to write to; a chunk's bytes may already be at their offset in it */
export function encodeMessage(message: Message, into?: Buffer): Uint8Array {
  const hasChecksum = message.kind === 'chunk';
  const head = Buffer.of(format, kinds[message.kind], message.from.length);
  const parts = [head, Buffer.from(message.from, 'latin1'), ...contentOf(message)];
  const size = parts.reduce((sum, { length }) => sum + length, hasChecksum ? checksumBytes : 0);
  const frame = into?.subarray(0, size) ?? Buffer.allocUnsafe(size);
  let end = 0;
  for (const part of parts) {
    frame.set(part, end);
    end += part.length;
  }
  if (hasChecksum) frame.writeUInt32BE(crc32(frame.subarray(0, end)), end);
  return frame;
}

function contentOf(message: Message): readonly Uint8Array[] {
  switch (message.kind) {
    case 'question':
      return [short(message.contents.length), ...message.contents.map(hash)];
    case 'answer':
      return [
        short(message.holdings.length),
        ...message.holdings.flatMap(({ sha256, size }) => [hash(sha256), long(size ?? notHere)]),
      ];
    case 'request':
      return [hash(message.sha256), long(message.offset), long(message.length)];
    case 'chunk':
      return [hash(message.sha256), long(message.offset), message.bytes];
  }
}

const hash = (sha256: Sha256): Buffer => Buffer.from(sha256, 'hex');

/** Numbers are big-endian, that is, in network byte order. */
const short = (value: number): Buffer => Buffer.of(value >> 8, value & 0xff);

function long(value: number | bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new ByteReader(bytes);
  const itsFormat = reader.byte();
  if (itsFormat !== format) throw new UnknownFormatError('a message about attachments', itsFormat);
  const kind = reader.byte();
  const from = reader.text(reader.byte());
  if (!idPattern.test(from)) throw new MalformedBytesError('its sender is not a replica id');
  const message = readContent(kind, from, reader);
  reader.end();
  return message;
}

function readContent(kind: number, from: string, reader: ByteReader): Message {
  switch (kind) {
    case kinds.question:
      return { kind: 'question', from, contents: reader.list(() => reader.hash()) };
    case kinds.answer:
      return { kind: 'answer', from, holdings: reader.list(() => ({ sha256: reader.hash(), size: sizeFrom(reader) })) };
    case kinds.request: {
      const request = { sha256: reader.hash(), offset: safe(reader.long()), length: safe(reader.long()) };
      if (request.length === 0 || request.length > transferLimits.transferChunkBytes) {
        throw new MalformedBytesError(`it asks for ${request.length} bytes`);
      }
      return { kind: 'request', from, ...request };
    }
    case kinds.chunk:
      reader.takeChecksum();
      return { kind: 'chunk', from, ...readChunk(reader) };
    default:
      throw new MalformedBytesError(`it is of kind ${kind}`);
  }
}

const readChunk = (reader: ByteReader): Chunk => ({
  sha256: reader.hash(),
  offset: safe(reader.long()),
  bytes: reader.rest(),
});

function sizeFrom(reader: ByteReader): number | undefined {
  const size = reader.long();
  return size === notHere ? undefined : safe(size);
}

function safe(number: bigint): number {
  if (number > BigInt(Number.MAX_SAFE_INTEGER))
    throw new MalformedBytesError(`it has an impossible size: ${number} bytes`);
  return Number(number);
}

class ByteReader {
  #buffer: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  byte(): number {
    return this.#buffer.readUInt8(this.#take(1));
  }

  long(): bigint {
    return this.#buffer.readBigUInt64BE(this.#take(8));
  }

  text(length: number): string {
    const start = this.#take(length);
    return this.#buffer.toString('latin1', start, start + length);
  }

  hash(): Sha256 {
    const start = this.#take(hashBytes);
    return this.#buffer.toString('hex', start, start + hashBytes);
  }

  list<Element>(read: () => Element): Element[] {
    const length = this.#buffer.readUInt16BE(this.#take(2));
    if (length > transferLimits.locateContents) throw new MalformedBytesError(`it names ${length} contents`);
    return Array.from({ length }, read);
  }

  /** Takes the checksum off the end of the message, and compares it with all before. */
  takeChecksum(): void {
    const end = this.#buffer.length - checksumBytes;
    const checked = this.#buffer.subarray(0, end);
    if (end < this.#offset || this.#buffer.readUInt32BE(end) !== crc32(checked))
      throw new MalformedBytesError('its checksum is wrong');
    this.#buffer = checked;
  }

  rest(): Uint8Array {
    return this.#buffer.subarray(this.#take(this.#buffer.length - this.#offset));
  }

  end(): void {
    if (this.#offset !== this.#buffer.length) throw new MalformedBytesError('it has bytes after its end');
  }

  #take(length: number): number {
    const start = this.#offset;
    if (start + length > this.#buffer.length) throw new MalformedBytesError('it ends too early');
    this.#offset += length;
    return start;
  }
}
