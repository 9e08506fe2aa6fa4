/**
 * Compares the files of blobs with their hashes before anybody reads them, as a range cannot be checked by itself. A
 * large file is hashed once, and again when the file system says that it has changed.
 */
import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { LRUCache } from 'lru-cache';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Sha256 } from './blobs.ts';

interface Check {
  readonly version: string;
  /** A promise while the file is hashed. */
  isWhole: boolean | Promise<boolean>;
}

export class FileChecks {
  readonly #checksByContent = new LRUCache<Sha256, Check>({ max: attachmentLimits.checkedFiles });
  readonly #damaged: (sha256: Sha256) => void;

  /** @param damaged called once for each version of a file that has the wrong hash */
  constructor(damaged: (sha256: Sha256) => void) {
    this.#damaged = damaged;
  }

  async isWhole(sha256: Sha256, file: FileHandle): Promise<boolean> {
    const stats = await file.stat();
    const check = this.#checkOf(sha256, stats) ?? {
      version: versionOf(stats),
      isWhole: this.#compare(sha256, file, stats),
    };
    this.#checksByContent.set(sha256, check);
    try {
      check.isWhole = await check.isWhole;
      return check.isWhole;
    } finally {
      const isWorthKeeping = check.isWhole === false || (check.isWhole === true && isLarge(stats));
      if (!isWorthKeeping) this.#checksByContent.delete(sha256);
    }
  }

  isKnownDamaged(sha256: Sha256, stats: Stats): boolean {
    return this.#checkOf(sha256, stats)?.isWhole === false;
  }

  /** Notes a file whose bytes were hashed while they were written. @param stats undefined if it is gone already */
  placed(sha256: Sha256, stats: Stats | undefined): void {
    if (stats && isLarge(stats)) this.#checksByContent.set(sha256, { version: versionOf(stats), isWhole: true });
    else this.#checksByContent.delete(sha256);
  }

  #checkOf(sha256: Sha256, stats: Stats): Check | undefined {
    const check = this.#checksByContent.get(sha256);
    return check?.version === versionOf(stats) ? check : undefined;
  }

  async #compare(sha256: Sha256, file: FileHandle, { size }: Stats): Promise<boolean> {
    const hash = createHash('sha256');
    const memory = Buffer.allocUnsafe(Math.min(size, attachmentLimits.checkedPieceBytes));
    for (let next = 0; next < size;) {
      const { bytesRead } = await file.read(memory, 0, memory.length, next);
      if (bytesRead === 0) break;
      hash.update(memory.subarray(0, bytesRead));
      next += bytesRead;
    }
    const isWhole = hash.digest('hex') === sha256;
    if (!isWhole) this.#damaged(sha256);
    return isWhole;
  }
}

const isLarge = ({ size }: Stats): boolean => size > attachmentLimits.alwaysCheckedFileBytes;

/** No program can set the time of the last change back, as it can that of the last write. */
const versionOf = ({ ino, size, ctimeMs }: Stats): string => `${ino} ${size} ${ctimeMs}`;
