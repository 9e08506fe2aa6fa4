/** Partial blobs as files in a folder. Every store collects bytes here first: only the whole blob's hash names it. */
import { randomUUID } from 'node:crypto';
import { copyFile, type FileHandle, link, mkdir, open, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { privateFile, privateFolder } from '../../common/files/private.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { type ByteRange, checkedSha256, isSha256, type PartialBlob, type Sha256 } from './blobs.ts';

const uploadSuffix = '.upload';
/** Of partials that outlive the process. */
const namedSuffix = '.transfer';

type Place = (path: string, sha256: Sha256) => Promise<boolean>;

/** The part of Blobs that all stores have in common. */
export abstract class StoreWithPartials {
  readonly #folder: string;
  readonly #place: Place = (path, sha256) => this.place(path, sha256);

  constructor(partialFolder: string) {
    this.#folder = partialFolder;
  }

  /** Makes the blob of a content from a file, and removes the file. @returns whether the content is new to the store */
  protected abstract place(path: string, sha256: Sha256): Promise<boolean>;

  /**
   * Lends a partial's file under a name that is never used again. A store that reads it late then finds all of it or
   * nothing, and not the beginning of the next partial of that name.
   */
  protected async lend<Result>(path: string, use: (path: string) => Promise<Result>): Promise<Result> {
    if (path.endsWith(uploadSuffix)) return await use(path);
    const lent = this.#newPath();
    try {
      // Some file systems have no links.
      await link(path, lent).catch(() => copyFile(path, lent));
      return await use(lent);
    } finally {
      await rm(lent, { force: true });
    }
  }

  /** Creates the folder if necessary, and deletes what a crash left and what nobody will continue. */
  async prepare(now: number): Promise<void> {
    await mkdir(this.#folder, { ...privateFolder, recursive: true });
    for (const name of await readdir(this.#folder)) {
      if (name.endsWith(uploadSuffix)) await rm(join(this.#folder, name), { force: true });
    }
    await this.#prune(now);
  }

  prune(now: number): Promise<void> {
    return this.#prune(now);
  }

  async #prune(now: number): Promise<void> {
    for (const name of await readdir(this.#folder)) {
      if (!name.endsWith(namedSuffix)) continue;
      const path = join(this.#folder, name);
      const changed = await whereThere(async () => (await stat(path)).mtimeMs);
      if (changed !== undefined && now - changed > attachmentLimits.partialKeepMilliseconds)
        await rm(path, { force: true });
    }
  }

  async createPartial(): Promise<PartialBlob> {
    const path = this.#newPath();
    return new FilePartial(await open(path, 'ax', privateFile.mode), path, 0, this.#place, true);
  }

  async openPartial(name: string): Promise<PartialBlob> {
    const path = this.#path(name);
    const file = await open(path, 'a', privateFile.mode);
    try {
      return new FilePartial(file, path, (await file.stat()).size, this.#place, false);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async partialSize(name: string): Promise<number | undefined> {
    return await whereThere(async () => (await stat(this.#path(name))).size);
  }

  async partialNames(): Promise<readonly string[]> {
    const files = (await readdir(this.#folder)).filter((name) => name.endsWith(namedSuffix));
    return files.map((name) => name.slice(0, -namedSuffix.length)).filter(isSha256);
  }

  #newPath(): string {
    return join(this.#folder, `${randomUUID()}${uploadSuffix}`);
  }

  #path(name: string): string {
    return join(this.#folder, `${checkedSha256(name)}${namedSuffix}`);
  }
}

class FilePartial implements PartialBlob {
  readonly #file: FileHandle;
  readonly #path: string;
  readonly #place: Place;
  readonly #dropsWhenDisposed: boolean;
  #size: number;
  #ended = false;
  #unflushedBytes = 0;
  /** The system reports a failed write to one flush only, so `keep` must hear of this one. */
  #flushing: Promise<void> | undefined;

  constructor(file: FileHandle, path: string, size: number, place: Place, dropsWhenDisposed: boolean) {
    this.#file = file;
    this.#path = path;
    this.#size = size;
    this.#place = place;
    this.#dropsWhenDisposed = dropsWhenDisposed;
  }

  get size(): number {
    return this.#size;
  }

  async append(bytes: Uint8Array): Promise<void> {
    for (let written = 0; written < bytes.length;) written += (await this.#file.write(bytes, written)).bytesWritten;
    this.#size += bytes.length;
    this.#unflushedBytes += bytes.length;
    if (this.#unflushedBytes < attachmentLimits.partialFlushBytes) return;
    await this.#flushing;
    this.#unflushedBytes = 0;
    this.#flushing = this.#file.datasync();
    // It is awaited later.
    this.#flushing.catch(() => {});
  }

  read(range: ByteRange = { start: 0, end: Number.POSITIVE_INFINITY }): Readable {
    const path = this.#path;
    return Readable.from(
      (async function* () {
        const file = await whereThere(() => open(path, 'r'));
        if (file !== undefined) yield* file.createReadStream(range);
      })(),
      { objectMode: false },
    );
  }

  async keep(sha256: Sha256): Promise<boolean> {
    await this.#flushing;
    await this.#file.close();
    const isNew = await this.#place(this.#path, checkedSha256(sha256));
    this.#ended = true;
    return isNew;
  }

  async discard(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    await this.#file.close();
    await rm(this.#path, { force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Nobody may continue bytes that the disk failed to write.
    const [flushed] = await Promise.allSettled([this.#flushing]);
    if (this.#dropsWhenDisposed || flushed.status === 'rejected') await this.discard();
    else await this.#file.close();
  }
}

/** Undefined if a file does not exist. */
export async function whereThere<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}
