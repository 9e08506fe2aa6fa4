/** Gives the bytes of a file or of its thumbnail: from the device if it has them, and otherwise from the server. */
import { ignore } from '../../common/ignore.ts';
import { Lock } from '../connection/lock.ts';
import { pause } from '../connection/pause.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { throwIfAborted } from '../connection/signals.ts';
import { type Chunk, Download, type FileContent, keyOf, type Reading, readStored } from './download.ts';
import type { FileCache } from './file-cache.ts';
import type { FileRoute } from './file-route.ts';
import { isWhole } from './file-states.ts';
import type { FileStore } from './file-store.ts';
import type { FileTransfer } from './file-types.ts';
import type { Hasher } from './hasher.ts';
import { chunksOf } from './new-file.ts';
import { thumbnailOf } from './thumbnail.ts';
import { PausedError } from './transfer-gate.ts';

export interface FileReadsOptions {
  readonly store: FileStore;
  readonly cache: FileCache;
  readonly route: FileRoute;
  readonly hasher: Hasher;
  readonly signal: AbortSignal;
  /** Of the rows that are shown. */
  token(): string | undefined;
  changed(id: string): void;
}

/** Attempts in a row that bring no byte. A second one may reach another replica. */
const mostAttempts = 3;

/** Makes attempts until so many in a row have brought no byte. */
async function persist(
  download: Download,
  attempts: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<FileContent> {
  for (let fruitless = 0; ; await pause(0, ...signals)) {
    const { furthest } = download;
    try {
      return await download.attempt();
    } catch (error) {
      fruitless = download.furthest > furthest ? 0 : fruitless + 1;
      const isFinal = error instanceof PausedError || (error instanceof RequestError && !error.isTemporary);
      if (isFinal || fruitless === attempts || signals.some((signal) => signal?.aborted)) throw error;
    }
  }
}

export class FileReads {
  /** By key, the downloads that are running. */
  readonly running = new Map<string, FileTransfer>();
  readonly #options: FileReadsOptions;
  /** A decoded photo takes some 50 MB, so thumbnails are made one after the other. */
  readonly #scaling = new Lock();

  constructor(options: FileReadsOptions) {
    this.#options = options;
  }

  /** @param signal ends only this call: the next in turn goes on from the stored bytes @throws {RequestError} */
  async read(id: string, wantedWidth: number | undefined, signal: AbortSignal | undefined): Promise<FileContent> {
    const { store, cache } = this.#options;
    const record = cache.inRows.get(id);
    const type = record?.detectedType ?? record?.contentType ?? store.entries.get(id)?.type ?? 'image/';
    const width = type.startsWith('image/') ? wantedWidth : undefined;
    const inTurn = (download: Download) =>
      this.inTurn(keyOf(id, width), async () => {
        throwIfAborted(signal);
        const stored = await this.#stored(id, width);
        const local = stored ?? (width === undefined ? undefined : await this.#scaled(id, width));
        throwIfAborted(signal);
        return local ?? (await persist(download, mostAttempts, this.#options.signal, signal));
      });
    try {
      const wanted = { id, width, signal, isForStore: false };
      return await this.#withDownload(wanted, (download) => this.#throughPauses(() => inTurn(download), signal));
    } catch (error) {
      if (error instanceof RequestError) throw error;
      const problem = `the device lacks the file ${id}, and the server does not answer: to have it offline, give its scope \`files: true\``;
      throw new RequestError(temporaryErrors('NOT_SYNCED', problem));
    }
  }

  /** Brings a file into the store. @throws {RequestError | PausedError} @throws {Error} there is no answer */
  fetch(id: string): Promise<unknown> {
    const { store, signal } = this.#options;
    const wanted = { id, width: undefined, signal: undefined, isForStore: true };
    // The prefetcher has its own backoff.
    const once = (download: Download) => persist(download, 1, signal);
    return this.inTurn(id, async () => isWhole(store.entries.get(id)) || this.#withDownload(wanted, once));
  }

  /** Runs work on a file after this tab's earlier work on it. */
  async inTurn<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const { busy } = this.#options.cache;
    const lock = busy.get(key) ?? new Lock();
    busy.set(key, lock);
    const turn = lock.run(work);
    const settled = lock.settled();
    try {
      return await turn;
    } finally {
      const isLastTask = lock.settled() === settled;
      if (isLastTask) busy.delete(key);
    }
  }

  async #stored(id: string, width: number | undefined): Promise<FileContent | undefined> {
    const { store, cache } = this.#options;
    const key = keyOf(id, width);
    const content = await readStored(store, key).catch(ignore);
    if (content === undefined || !cache.mayKeep(id)) return undefined;
    await store.change(key, (entry) => entry && { ...entry, usedAt: Date.now() }).catch(ignore);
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
      await this.#keep(id, width, small, chunks).catch(ignore);
      return { type: small.type, chunks };
    };
    return await this.#scaling.run(scale);
  }

  async #keep(id: string, width: number, { type, size }: Blob, chunks: readonly Chunk[]): Promise<void> {
    const [{ store, cache }, key] = [this.#options, keyOf(id, width)];
    if (!(await cache.makeRoom(size))) return;
    await store.change(key, () => ({ id, type, size, chunks: 0, usedAt: Date.now() }));
    for (const [place, chunk] of chunks.entries()) await store.append(key, place, chunk);
  }

  /**
   * Repeats a read that `pause` has interrupted. It waits outside the file's lock, so that a pause holds up no other
   * work on the file.
   */
  async #throughPauses(read: () => Promise<FileContent>, signal: AbortSignal | undefined): Promise<FileContent> {
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof PausedError)) throw error;
      }
      await this.#options.route.gate.opened(signal);
    }
  }

  /** Lists the download's progress until the work ends. */
  async #withDownload(
    wanted: Pick<Reading, 'id' | 'width' | 'signal' | 'isForStore'>,
    work: (download: Download) => Promise<FileContent>,
  ): Promise<FileContent> {
    const { store, cache, route, hasher, token, changed } = this.#options;
    const { id, width } = wanted;
    const key = keyOf(id, width);
    let listed: FileTransfer | undefined;
    const progressed = (loaded: number, size: number) => {
      listed = { id, loaded, size };
      this.running.set(key, listed);
      changed(id);
    };
    const makeRoom = async (bytes: number) => cache.mayKeep(id) && (await cache.makeRoom(bytes));
    try {
      return await work(new Download(store, route, { ...wanted, hasher, token, makeRoom, progressed }));
    } finally {
      if (this.running.get(key) === listed && this.running.delete(key)) changed(id);
    }
  }
}
