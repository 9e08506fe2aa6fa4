/** A download's body: a whole attachment, one range, or several as multipart/byteranges (RFC 9110, section 14.6). */
import { Readable } from 'node:stream';
import type { ByteRange } from '../blobs/blobs.ts';
import type { AttachmentRecord } from '../records/attachments.ts';

export interface Body {
  readonly headers: Readonly<Record<string, string | number>>;
  /** Texts, and ranges of the attachment; undefined for the whole. */
  readonly pieces: readonly (string | ByteRange | undefined)[];
}

export function bodyOf(
  { size, sha256, contentType }: AttachmentRecord,
  ranges: readonly ByteRange[] | undefined,
): Body {
  const [first, ...others] = ranges ?? [];
  if (first === undefined) return { headers: { 'Content-Length': size }, pieces: [undefined] };
  const placeOf = ({ start, end }: ByteRange) => `bytes ${start}-${end}/${size}`;
  if (others.length === 0) {
    return { headers: { 'Content-Length': lengthOf(first), 'Content-Range': placeOf(first) }, pieces: [first] };
  }
  // No file contains its own hash.
  const boundary = sha256;
  const pieces = [first, ...others].flatMap((range) => [
    `\r\n--${boundary}\r\nContent-Type: ${contentType}\r\nContent-Range: ${placeOf(range)}\r\n\r\n`,
    range,
  ]);
  pieces.push(`\r\n--${boundary}--\r\n`);
  const length = pieces.reduce((sum, piece) => sum + lengthOf(piece), 0);
  return {
    headers: { 'Content-Length': length, 'Content-Type': `multipart/byteranges; boundary=${boundary}` },
    pieces,
  };
}

/** @param open opens a range of the attachment; undefined for the whole */
export async function streamOf(
  { pieces }: Body,
  open: (range: ByteRange | undefined) => Promise<Readable>,
): Promise<Readable> {
  const [only] = pieces;
  if (pieces.length === 1 && typeof only !== 'string') return await open(only);
  const all = async function* () {
    for (const piece of pieces) {
      if (typeof piece === 'string') yield Buffer.from(piece);
      else yield* await open(piece);
    }
  };
  return Readable.from(all(), { objectMode: false });
}

/** Texts are ASCII. */
const lengthOf = (piece: string | ByteRange): number =>
  typeof piece === 'string' ? piece.length : piece.end - piece.start + 1;
