/** Reads a file: from the store as far as that has it, and then from the server, piece by piece. */
import { ignore } from '../../common/ignore.ts';
import { deviceFileLimits } from '../../common/limits/devices.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { type FileDetails, fetchPiece, type WantedFile } from './fetch-piece.ts';
import { storedBytes } from './file-entries.ts';
import type { FileRoute } from './file-route.ts';
import { isWhole } from './file-states.ts';
import type { FileStore } from './file-store.ts';
import type { Hash, Hasher } from './hasher.ts';
import { joined } from './joined.ts';
import { PausedError } from './transfer-gate.ts';

const { chunkBytes } = deviceFileLimits;

export type Chunk = Uint8Array<ArrayBuffer>;

export interface FileContent {
  readonly type: string;
  readonly chunks: readonly Chunk[];
}

export interface Reading extends WantedFile {
  readonly hasher: Hasher;
  /** Whether only the store needs the bytes. The content then has no chunks. */
  readonly isForStore: boolean;
  /** @returns whether the store may keep the file, and has room for it */
  makeRoom(bytes: number): Promise<boolean>;
  progressed(loaded: number, size: number): void;
}

export const keyOf = (id: string, width: number | undefined): string => (width === undefined ? id : `${id} ${width}`);

/** @returns undefined unless the store has the whole file */
export async function readStored(store: FileStore, key: string): Promise<FileContent | undefined> {
  const entry = await store.refresh(key);
  if (!isWhole(entry)) return undefined;
  const chunks: Chunk[] = [];
  for (let place = 0; place < entry.chunks; place += 1) {
    const chunk = await store.chunk(key, place);
    if (chunk === undefined) return undefined;
    chunks.push(chunk);
  }
  return { type: entry.type, chunks };
}

/** The beginning of a file. */
interface Received {
  /** Of the whole file. */
  readonly size: number;
  readonly hash: Hash;
  readonly chunks: Chunk[];
  length: number;
  /** The bytes behind the last whole chunk. */
  rest: Chunk;
}

const nothingOf = (size: number, hasher: Hasher): Received => ({
  size,
  hash: hasher.begin(size),
  chunks: [],
  length: 0,
  rest: new Uint8Array(),
});

export class Download {
  /** The most bytes that any attempt has had. */
  furthest = 0;
  readonly #store: FileStore;
  readonly #route: FileRoute;
  readonly #reading: Reading;
  readonly #key: string;
  #received: Received | undefined;
  #isKept = true;

  constructor(store: FileStore, route: FileRoute, reading: Reading) {
    this.#store = store;
    this.#route = route;
    this.#reading = reading;
    this.#key = keyOf(reading.id, reading.width);
  }

  /** Goes on from the last attempt. @throws {RequestError | PausedError} @throws {Error} there is no answer */
  async attempt(): Promise<FileContent> {
    if (this.#route.gate.isPaused) throw new PausedError();
    this.#received ??= await this.#restore().catch(ignore);
    for (;;) {
      const { file, bytes } = await fetchPiece(this.#route, this.#reading, this.#received?.length ?? 0);
      this.#received ??= nothingOf(file.size, this.#reading.hasher);
      const received = this.#received;
      const place = Math.floor(received.length / chunkBytes);
      const chunks = await this.#add(received, bytes);
      const isOver = received.length >= file.size;
      const isDamaged = isOver && file.sha256 !== undefined && file.sha256 !== (await received.hash.hex());
      // Two replicas may make different thumbnails.
      if (isDamaged || file.size !== received.size) return await this.#discard();
      // A storage that fails only costs the copy.
      this.#isKept &&= await this.#keep(file, place, chunks, received.rest).catch(() => false);
      this.furthest = Math.max(this.furthest, received.length);
      this.#reading.progressed(received.length, file.size);
      if (isOver) return { type: file.type, chunks: received.chunks };
    }
  }

  async #restore(): Promise<Received | undefined> {
    const entry = await this.#store.refresh(this.#key);
    if (entry === undefined) return undefined;
    const received = nothingOf(entry.size, this.#reading.hasher);
    // The last byte comes from the server, which checks the user's right and names the hash.
    const length = Math.min(storedBytes(entry), entry.size - 1);
    for (let place = 0; place * chunkBytes < length; place += 1) {
      const chunk = await this.#store.chunk(this.#key, place);
      if (chunk === undefined || received.rest.length > 0) return undefined;
      await this.#add(received, chunk.subarray(0, length - received.length));
    }
    return received;
  }

  /** @returns the chunks that these bytes complete */
  async #add(received: Received, bytes: Uint8Array): Promise<readonly Chunk[]> {
    received.length += bytes.length;
    const open = joined([received.rest, bytes]);
    const end = received.length < received.size ? open.length - (open.length % chunkBytes) : open.length;
    const chunks: Chunk[] = [];
    for (let start = 0; start < end; start += chunkBytes) chunks.push(open.slice(start, start + chunkBytes));
    received.rest = open.slice(end);
    if (!this.#reading.isForStore) received.chunks.push(...chunks);
    for (const chunk of chunks) await received.hash.update(chunk);
    return chunks;
  }

  /** @returns whether the store has taken the chunks */
  async #keep({ type, size }: FileDetails, place: number, chunks: readonly Chunk[], rest: Chunk): Promise<boolean> {
    const { id, makeRoom } = this.#reading;
    const store = this.#store;
    if (!store.entries.has(this.#key)) {
      if (place > 0 || !(await makeRoom(size))) return false;
      await store.change(this.#key, (entry) => entry ?? { id, type, size, chunks: 0, usedAt: Date.now() });
    }
    for (const [at, chunk] of chunks.entries()) if (!(await store.append(this.#key, place + at, chunk))) return false;
    await store.keepRest(this.#key, place + chunks.length, rest);
    return true;
  }

  async #discard(): Promise<never> {
    this.#received = undefined;
    await this.#store.change(this.#key, (entry) => (isWhole(entry) ? entry : undefined));
    const problem = `the bytes of ${this.#reading.id} arrived damaged: try again`;
    throw new RequestError(temporaryErrors('ATTACHMENT_UNAVAILABLE', problem));
  }
}
