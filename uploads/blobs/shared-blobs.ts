/**
 * Blobs in a store that replicas share: `ab/ab12…` by content, as in a folder, so that tools can copy one to the other.
 * Bytes are collected on disk, and sent once their hash is known: the store has only complete blobs.
 */
import { rm } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import {
  type Blobs,
  type ByteRange,
  checkedSha256,
  isSha256,
  type MarkingSite,
  type Presentation,
  type Sha256,
  type StoredBlob,
} from './blobs.ts';
import type { CheckedStore } from './checked-store.ts';
import { deleteIfOlder, pruneNotices, putPastDeletes } from './delete-notices.ts';
import { StoreWithPartials } from './partials.ts';
import { renewMark } from './site-marks.ts';
import { SharedUploadObjects } from './upload-objects.ts';

export const blobKey = (sha256: Sha256): string => `${checkedSha256(sha256).slice(0, 2)}/${sha256}`;

/** Undefined for the keys of uploads, notices and marks, and of other programs. */
export function contentAt(key: string): Sha256 | undefined {
  const sha256 = key.slice(key.lastIndexOf('/') + 1);
  return isSha256(sha256) && key === blobKey(sha256) ? sha256 : undefined;
}

export class SharedBlobs extends StoreWithPartials implements Blobs {
  readonly isShared = true;
  readonly uploadObjects: SharedUploadObjects;
  readonly #store: CheckedStore;
  readonly #redirects: boolean;

  /** @param redirects whether clients download from the store itself */
  constructor(store: CheckedStore, partialFolder: string, redirects: boolean) {
    super(partialFolder);
    this.#store = store;
    this.#redirects = redirects;
    this.uploadObjects = new SharedUploadObjects(store);
  }

  async size(sha256: Sha256): Promise<number | undefined> {
    return (await this.#store.stat(blobKey(sha256)))?.size;
  }

  async open(sha256: Sha256, range?: ByteRange): Promise<Readable | undefined> {
    return await this.#store.get(blobKey(sha256), range);
  }

  async directUrl(sha256: Sha256, presentation: Presentation): Promise<string | undefined> {
    if (!this.#redirects || (await this.size(sha256)) === undefined) return undefined;
    return await this.#store.signedUrl(blobKey(sha256), presentation, attachmentLimits.signedUrlMilliseconds / 1_000);
  }

  async read(sha256: Sha256, start: number, into: Uint8Array): Promise<boolean> {
    if (into.length === 0) return (await this.size(sha256)) !== undefined;
    const stream = await this.open(sha256, { start, end: start + into.length - 1 });
    if (stream === undefined) return false;
    let filled = 0;
    for await (const bytes of stream) {
      if (filled + bytes.length > into.length) return false;
      into.set(bytes, filled);
      filled += bytes.length;
    }
    return filled === into.length;
  }

  async delete(sha256: Sha256, keptBefore = Number.POSITIVE_INFINITY): Promise<boolean> {
    return await deleteIfOlder(this.#store, blobKey(sha256), keptBefore);
  }

  markUse(site: MarkingSite): Promise<boolean> {
    return renewMark(this.#store, site);
  }

  async *list(): AsyncGenerator<StoredBlob, void, undefined> {
    for await (const { key, size, writtenAt } of this.#store.list('')) {
      const sha256 = contentAt(key);
      if (sha256) yield { sha256, size, keptAt: writtenAt };
    }
  }

  override async prune(now: number): Promise<void> {
    await super.prune(now);
    const writtenBefore = now - attachmentLimits.partialKeepMilliseconds;
    // The store has logged its fault, and the collector has other work.
    await Promise.allSettled([this.uploadObjects.prune(writtenBefore), pruneNotices(this.#store, writtenBefore)]);
  }

  protected async place(path: string, sha256: Sha256): Promise<boolean> {
    const isNew = (await this.size(sha256)) === undefined;
    // Also if the blob is there: it may be damaged, and it gets a new time only when it is written again.
    await this.lend(path, (lent) => putPastDeletes(this.#store, blobKey(sha256), lent));
    await rm(path, { force: true });
    return isNew;
  }
}
