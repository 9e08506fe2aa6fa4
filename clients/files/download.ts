/** Reads a file chunk by chunk: from the store as far as that has it, and then from the server, by ranges. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { deviceFileLimits } from '../../common/limits/devices.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import type { FileRoute } from './file-route.ts';
import { chunkCount, type FileStore, isWhole } from './file-store.ts';

const { chunkBytes } = deviceFileLimits;

export type Chunk = Uint8Array<ArrayBuffer>;

export interface Reading {
  readonly id: string;
  readonly width: number | undefined;
  /** What the replica must have, for the user's right to the file. */
  readonly token: string | undefined;
  /** Undefined if the store may not keep the file. @returns whether there is room for it */
  readonly makeRoom: ((bytes: number) => Promise<boolean>) | undefined;
  progressed(loaded: number, size: number): void;
  take(chunk: Chunk): void;
}

interface Part {
  readonly type: string;
  readonly size: number;
  /** Undefined for a thumbnail. */
  readonly sha256: string | undefined;
  readonly chunk: Chunk;
}

export const keyOf = (id: string, width: number | undefined): string => (width === undefined ? id : `${id} ${width}`);

/** @returns the file's media type; undefined, and perhaps after some chunks, unless the store has all of it */
export async function readStored(store: FileStore, key: string, take: Reading['take']): Promise<string | undefined> {
  const entry = await store.refresh(key);
  if (!isWhole(entry)) return undefined;
  for (let place = 0; place < entry.chunks; place += 1) {
    const chunk = await store.chunk(key, place);
    if (chunk === undefined) return undefined;
    take(chunk);
  }
  return entry.type;
}

/**
 * Goes on behind the chunks that the store has. A storage that fails only costs the copy.
 * @returns the file's media type @throws {RequestError} @throws {Error} there is no answer
 */
export async function download(store: FileStore, route: FileRoute, reading: Reading): Promise<string> {
  const [{ id, makeRoom, progressed, take }, hash] = [reading, sha256.create()];
  const key = keyOf(id, reading.width);
  const begun = await store.refresh(key).catch(() => undefined);
  let [isKept, last]: [boolean, Part?] = [makeRoom !== undefined];
  for (let place = 0; last === undefined || place < chunkCount(last.size); place += 1) {
    const isStored = begun !== undefined && place < Math.min(begun.chunks, chunkCount(begun.size) - 1);
    let chunk = isStored ? await store.chunk(key, place).catch(() => undefined) : undefined;
    const isFetched = chunk === undefined;
    if (chunk === undefined) {
      last = await fetchPart(route, reading, place);
      chunk = last.chunk;
    }
    hash.update(chunk);
    take(chunk);
    if (!isFetched || last === undefined) continue;
    const { type, size } = last;
    if (place + 1 >= chunkCount(size) && last.sha256 !== undefined && last.sha256 !== bytesToHex(hash.digest())) {
      await store.change(key, (entry) => (isWhole(entry) ? entry : undefined));
      throw new RequestError(
        temporaryErrors('ATTACHMENT_UNAVAILABLE', `the bytes of ${id} arrived damaged: try again`),
      );
    }
    const keep = async () => {
      if (!store.entries.has(key) && !(await makeRoom?.(size))) return false;
      if (place === 0) await store.change(key, (entry) => entry ?? { id, type, size, chunks: 0, usedAt: Date.now() });
      return size === 0 || (await store.append(key, place, chunk));
    };
    if (isKept) isKept = await keep().catch(() => false);
    progressed(Math.min(size, (place + 1) * chunkBytes), size);
  }
  return last.type;
}

async function fetchPart(route: FileRoute, { id, width, token }: Reading, place: number): Promise<Part> {
  const start = place * chunkBytes;
  const answer = await route.send({
    method: 'GET',
    path: width === undefined ? id : `${id}?width=${width}`,
    // With If-Match, the server redirects to no bucket, which may not allow the page's origin.
    headers: {
      range: `bytes=${start}-${start + chunkBytes - 1}`,
      'if-match': '*',
      ...(token && { 'causality-token': token }),
    },
  });
  const { status, headers, bytes: chunk } = answer;
  const size = Number(/\/(\d+)$/.exec(headers.get('content-range') ?? '')?.[1]);
  const type = headers.get('content-type') ?? '';
  // An empty file has no range.
  if (size === 0 && status === 416) {
    const whole = await route.send({ method: 'HEAD', path: id });
    return { type: whole.headers.get('content-type') ?? '', size, sha256: undefined, chunk };
  }
  if (status !== 206 || chunk.length !== Math.min(chunkBytes, size - start)) throw answer.failure();
  return { type, size, sha256: /"([0-9a-f]{64})"$/.exec(headers.get('etag') ?? '')?.[1], chunk };
}
