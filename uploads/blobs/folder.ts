/**
 * Blobs as files: `ab/ab12…` by content, and `partial/` for partials. A blob is flushed before it is renamed to
 * its place, and its folder is flushed before `keep` resolves, so that after any crash every file under its final
 * name is complete. A file that was damaged afterwards counts as absent once a reader has found that out, and
 * `keep` replaces it.
 */
import { type FileHandle, mkdir, open, readdir, rename, rm, stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { privateFolder } from '../../common/files/private.ts';
import { isFileInUse, renameWithRetries } from '../../common/files/rename.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';
import { type Blobs, type ByteRange, checkedSha256, isSha256, type Sha256, type StoredBlob } from './blobs.ts';
import { FileChecks } from './file-checks.ts';
import { fill } from './fill.ts';
import { StoreWithPartials, whereThere } from './partials.ts';

/**
 * Creates the folder if necessary, and deletes partials that nobody will continue.
 * @param nowMilliseconds wall-clock time, to judge the age of partials
 * @param logger hears of damaged files
 */
export async function openFolderBlobs(folder: string, nowMilliseconds: number, logger?: Logger): Promise<Blobs> {
  const store = new FolderBlobs(folder, logger);
  await store.prepare(nowMilliseconds);
  return store;
}

class FolderBlobs extends StoreWithPartials implements Blobs {
  readonly isShared = false;
  readonly checksHashes = true;
  readonly #folder: string;
  readonly #checks: FileChecks;

  constructor(folder: string, logger: Logger | undefined) {
    super(join(folder, 'partial'));
    this.#folder = folder;
    this.#checks = new FileChecks((sha256) => {
      logger?.error({ file: this.#path(sha256) }, 'the file of an attachment is damaged: upload it again');
    });
  }

  override async prepare(nowMilliseconds: number): Promise<void> {
    await super.prepare(nowMilliseconds);
    await flush(dirname(this.#folder));
  }

  async size(sha256: Sha256): Promise<number | undefined> {
    const found = await whereThere(() => stat(this.#path(sha256)));
    return found === undefined || this.#checks.isKnownDamaged(sha256, found) ? undefined : found.size;
  }

  async open(sha256: Sha256, range?: ByteRange): Promise<Readable | undefined> {
    return (await this.#openWhole(sha256))?.createReadStream({
      ...range,
      highWaterMark: attachmentLimits.downloadPieceBytes,
    });
  }

  async read(sha256: Sha256, start: number, into: Uint8Array): Promise<boolean> {
    await using file = await this.#openWhole(sha256);
    return file !== undefined && (await fill(into, file, start));
  }

  async delete(sha256: Sha256, keptBefore = Number.POSITIVE_INFINITY): Promise<boolean> {
    const path = this.#path(sha256);
    const found = await whereThere(() => stat(path));
    if (found === undefined || found.mtimeMs >= keptBefore) return false;
    await rm(path, { force: true });
    return true;
  }

  async *list(): AsyncGenerator<StoredBlob, void, undefined> {
    for (const part of await readdir(this.#folder)) {
      if (!/^[0-9a-f]{2}$/.test(part)) continue;
      for (const sha256 of await readdir(join(this.#folder, part))) {
        const found = await whereThere(() => stat(join(this.#folder, part, sha256)));
        if (found !== undefined && isSha256(sha256)) yield { sha256, size: found.size, keptAt: found.mtimeMs };
      }
    }
  }

  async #openWhole(sha256: Sha256): Promise<FileHandle | undefined> {
    const file = await whereThere(() => open(this.#path(sha256), 'r'));
    if (file === undefined) return undefined;
    let isWhole = false;
    try {
      isWhole = await this.#checks.isWhole(sha256, file);
      return isWhole ? file : undefined;
    } finally {
      if (!isWhole) await file.close();
    }
  }

  protected async place(path: string, sha256: Sha256): Promise<boolean> {
    const target = this.#path(sha256);
    const isNew = (await whereThere(() => stat(target))) === undefined;
    await flush(path);
    await mkdir(dirname(target), { ...privateFolder, recursive: true });
    await this.#moveIntoPlace(path, sha256);
    this.#checks.placed(sha256, await whereThere(() => stat(target)));
    await flush(dirname(target));
    await flush(this.#folder);
    return isNew;
  }

  async #moveIntoPlace(path: string, sha256: Sha256): Promise<void> {
    const target = this.#path(sha256);
    try {
      // The file that is there may be damaged, and to replace it costs less than to find that out.
      await rename(path, target);
    } catch (error) {
      if (!isFileInUse(error)) throw error;
      // Windows replaces no file that somebody is downloading, which can take any time.
      if (await this.#renewIfWhole(sha256)) await rm(path, { force: true });
      else await renameWithRetries(path, target);
    }
  }

  /** Marks a stored blob as kept now, so that it is not deleted as old and unused. @returns whether it is whole */
  async #renewIfWhole(sha256: Sha256): Promise<boolean> {
    const now = new Date();
    await whereThere(() => utimes(this.#path(sha256), now, now));
    await using file = await this.#openWhole(sha256);
    return file !== undefined;
  }

  #path(sha256: Sha256): string {
    return blobPath(this.#folder, sha256);
  }
}

export const blobPath = (folder: string, sha256: Sha256): string =>
  join(folder, checkedSha256(sha256).slice(0, 2), sha256);

/** Flushes a file, or the names in a folder. */
export async function flush(path: string): Promise<void> {
  // Windows flushes no folders, and only files that are open for writing.
  const isWindows = process.platform === 'win32';
  if (isWindows && (await stat(path)).isDirectory()) return;
  await using opened = await open(path, isWindows ? 'r+' : 'r');
  await opened.sync();
}
