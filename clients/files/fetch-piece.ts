/** One request for the next bytes of a file. */
import { rangeHeader } from '../../uploads/records/attachments.ts';
import type { FileRoute } from './file-route.ts';

export interface WantedFile {
  readonly id: string;
  readonly width: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** What the replica must have, for the user's right to the file. */
  token(): string | undefined;
}

export interface FileDetails {
  readonly type: string;
  readonly size: number;
  /** Undefined for a thumbnail. */
  readonly sha256: string | undefined;
}

export interface Piece {
  readonly file: FileDetails;
  /** Empty only if the file has no more. */
  readonly bytes: Uint8Array;
}

/** @throws {RequestError} @throws {Error} no byte has come */
export async function fetchPiece(route: FileRoute, wanted: WantedFile, start: number): Promise<Piece> {
  const { id, width, signal } = wanted;
  const token = wanted.token();
  const pieceBytes = route.pieceBytes('down');
  const range = `bytes=${start}-${start + pieceBytes - 1}`;
  const { status, headers, bytes, failure } = await route.send({
    method: 'GET',
    path: width === undefined ? id : `${id}?width=${width}`,
    // With If-Match, the server redirects to no bucket, which may not allow the page's origin.
    headers: { range, [rangeHeader]: range, 'if-match': '*', ...(token && { 'causality-token': token }) },
    piece: { direction: 'down', bytes: pieceBytes, signal },
  });
  const type = headers.get('content-type') ?? '';
  const [, hash, resized] = /"([0-9a-f]{64})(\?)?/.exec(headers.get('etag') ?? '') ?? [];
  const sha256 = resized ? undefined : hash;
  // A proxy has dropped the `Range`, so this is the whole file. A captive portal's page would lack the file's ETag.
  if (status === 200 && hash) return { file: { type, size: bytes.length, sha256 }, bytes: bytes.subarray(start) };
  const [, first, total] = /^bytes (?:(\d+)-\d+|\*)\/(\d+)$/.exec(headers.get('content-range') ?? '') ?? [];
  const size = Number(total);
  if (status === 206 && Number(first) === start && bytes.length > 0) return { file: { type, size, sha256 }, bytes };
  // An empty file has no range.
  const isAtEnd = status === 416 && size <= start;
  if (!isAtEnd) throw failure();
  const whole = await route.send({ method: 'HEAD', path: id });
  return { file: { type: whole.headers.get('content-type') ?? '', size, sha256: undefined }, bytes };
}
