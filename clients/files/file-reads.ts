/** Gives the bytes of a file or of its thumbnail: from the device if it has them, and otherwise from the server. */
import { pause } from '../connection/pause.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { type Chunk, download, keyOf, type Reading, readStored } from './download.ts';
import type { FileCache } from './file-cache.ts';
import type { FileRoute } from './file-route.ts';
import { type FileStore, isWhole } from './file-store.ts';
import type { FileTransfer } from './file-types.ts';
import { chunksOf } from './new-file.ts';
import { thumbnailOf } from './thumbnail.ts';

export interface FileContent {
  readonly type: string;
  readonly chunks: readonly Chunk[];
}

export interface FileReadsOptions {
  readonly store: FileStore;
  readonly cache: FileCache;
  readonly route: FileRoute;
  readonly signal: AbortSignal;
  /** Of the rows that are shown. */
  token(): string | undefined;
  changed(id: string): void;
}

/** Attempts in a row that bring no byte. A second one may reach another replica. */
const mostAttempts = 3;

export class FileReads {
  /** By key, the downloads that are running. */
  readonly running = new Map<string, FileTransfer>();
  readonly #options: FileReadsOptions;
  /** A decoded photo takes some 50 MB, so thumbnails are made one after the other. */
  #scaling: Promise<unknown> = Promise.resolve();

  constructor(options: FileReadsOptions) {
    this.#options = options;
  }

  /** @throws {RequestError} */
  read(id: string, wantedWidth: number | undefined): Promise<FileContent> {
    const { store, cache } = this.#options;
    const record = cache.inRows.get(id);
    const type = record?.detectedType ?? record?.contentType ?? store.entries.get(id)?.type ?? 'image/';
    const width = type.startsWith('image/') ? wantedWidth : undefined;
    return this.inTurn(keyOf(id, width), async () => {
      const stored = await this.#stored(id, width);
      return stored ?? (width === undefined ? undefined : await this.#scaled(id, width)) ?? this.#fetched(id, width);
    });
  }

  /** One attempt to bring a file into the store. @throws {RequestError} @throws {Error} there is no answer */
  fetch(id: string): Promise<unknown> {
    const { store } = this.#options;
    return this.inTurn(id, async () => isWhole(store.entries.get(id)) || this.#download(id, undefined, () => {}));
  }

  /** Runs work on a file after this tab's earlier work on it. */
  async inTurn<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const { busy } = this.#options.cache;
    const turn = (busy.get(key) ?? Promise.resolve()).then(work, work);
    busy.set(key, turn);
    try {
      return await turn;
    } finally {
      if (busy.get(key) === turn) busy.delete(key);
    }
  }

  async #stored(id: string, width: number | undefined): Promise<FileContent | undefined> {
    const [{ store, cache }, key, chunks] = [this.#options, keyOf(id, width), [] as Chunk[]];
    const type = await readStored(store, key, (chunk) => chunks.push(chunk)).catch(() => undefined);
    if (type === undefined || !cache.mayKeep(id)) return undefined;
    await store.change(key, (entry) => entry && { ...entry, usedAt: Date.now() }).catch(() => undefined);
    return { type, chunks };
  }

  /** @returns the original if it cannot be made smaller; undefined if the device lacks that */
  async #scaled(id: string, width: number): Promise<FileContent | undefined> {
    const scale = async () => {
      const original = await this.#stored(id, undefined);
      const small = original && (await thumbnailOf(original.chunks, original.type, width));
      if (!small) return original;
      const chunks: Chunk[] = [];
      for await (const chunk of chunksOf(small)) chunks.push(chunk);
      await this.#keep(id, width, small, chunks).catch(() => undefined);
      return { type: small.type, chunks };
    };
    const scaled = this.#scaling.then(scale, scale);
    this.#scaling = scaled.then(() => undefined);
    return await scaled;
  }

  async #keep(id: string, width: number, { type, size }: Blob, chunks: readonly Chunk[]): Promise<void> {
    const [{ store, cache }, key] = [this.#options, keyOf(id, width)];
    if (!(await cache.makeRoom(size))) return;
    await store.change(key, () => ({ id, type, size, chunks: 0, usedAt: Date.now() }));
    for (const [place, chunk] of chunks.entries()) await store.append(key, place, chunk);
  }

  async #fetched(id: string, width: number | undefined): Promise<FileContent> {
    const { signal } = this.#options;
    for (let [attempts, furthest] = [1, 0]; ; attempts += 1) {
      const chunks: Chunk[] = [];
      try {
        return { type: await this.#download(id, width, (chunk) => chunks.push(chunk)), chunks };
      } catch (error) {
        if (error instanceof RequestError && (!error.isTemporary || attempts >= mostAttempts)) throw error;
        if (chunks.length > furthest) [attempts, furthest] = [0, chunks.length];
        const problem = `the device lacks the file ${id}, and the server does not answer: to have it offline, give its scope \`files: true\``;
        if (attempts >= mostAttempts || signal.aborted) throw new RequestError(temporaryErrors('NOT_SYNCED', problem));
        await pause(0, signal);
      }
    }
  }

  async #download(id: string, width: number | undefined, take: Reading['take']): Promise<string> {
    const [{ store, cache, route, token, changed }, key] = [this.#options, keyOf(id, width)];
    const progressed = (loaded: number, size: number) => {
      this.running.set(key, { id, loaded, size });
      changed(id);
    };
    const makeRoom = cache.mayKeep(id) ? (bytes: number) => cache.makeRoom(bytes) : undefined;
    try {
      return await download(store, route, { id, width, token: token(), makeRoom, progressed, take });
    } finally {
      if (this.running.delete(key)) changed(id);
    }
  }
}
