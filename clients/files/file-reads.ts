/** Gives the bytes of a file or of its thumbnail: from the device if it has them, and otherwise from the server. */
import { pause } from '../connection/pause.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { type Chunk, Download, type FileContent, keyOf, readStored } from './download.ts';
import type { FileCache } from './file-cache.ts';
import type { FileRoute } from './file-route.ts';
import { type FileStore, isWhole } from './file-store.ts';
import type { FileTransfer } from './file-types.ts';
import { chunksOf } from './new-file.ts';
import { thumbnailOf } from './thumbnail.ts';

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

/** Makes attempts until so many in a row have brought no byte. */
async function persist(download: Download, attempts: number, signal: AbortSignal): Promise<FileContent> {
  for (let fruitless = 0; ; await pause(0, signal)) {
    const { furthest } = download;
    try {
      return await download.attempt();
    } catch (error) {
      fruitless = download.furthest > furthest ? 0 : fruitless + 1;
      const isFinal = error instanceof RequestError && !error.isTemporary;
      if (isFinal || fruitless === attempts || signal.aborted) throw error;
    }
  }
}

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

  /** Brings a file into the store. @throws {RequestError} @throws {Error} there is no answer */
  fetch(id: string): Promise<unknown> {
    const { store } = this.#options;
    return this.inTurn(id, async () => isWhole(store.entries.get(id)) || this.#download(id, undefined, true));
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
    const { store, cache } = this.#options;
    const key = keyOf(id, width);
    const content = await readStored(store, key).catch(() => undefined);
    if (content === undefined || !cache.mayKeep(id)) return undefined;
    await store.change(key, (entry) => entry && { ...entry, usedAt: Date.now() }).catch(() => undefined);
    return content;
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
    try {
      return await this.#download(id, width, false);
    } catch (error) {
      if (error instanceof RequestError) throw error;
      const problem = `the device lacks the file ${id}, and the server does not answer: to have it offline, give its scope \`files: true\``;
      throw new RequestError(temporaryErrors('NOT_SYNCED', problem));
    }
  }

  async #download(id: string, width: number | undefined, isForStore: boolean): Promise<FileContent> {
    const { store, cache, route, token, changed, signal } = this.#options;
    const key = keyOf(id, width);
    const progressed = (loaded: number, size: number) => {
      this.running.set(key, { id, loaded, size });
      changed(id);
    };
    const makeRoom = cache.mayKeep(id) ? (bytes: number) => cache.makeRoom(bytes) : undefined;
    const download = new Download(store, route, { id, width, token, isForStore, makeRoom, progressed });
    try {
      // The prefetcher has its own pauses.
      return await persist(download, isForStore ? 1 : mostAttempts, signal);
    } finally {
      if (this.running.delete(key)) changed(id);
    }
  }
}
