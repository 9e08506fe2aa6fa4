/** The objects of resumable uploads in a blob store: `uploads/ID/NAME`, beside the blobs. */

import { attachmentLimits } from '../../common/limits/attachments.ts';
import { checkedSha256, isSha256, type UploadObjects } from './blobs.ts';
import type { CheckedStore } from './checked-store.ts';

const prefix = 'uploads/';

export const uploadKey = (id: string, name: string): string => `${prefix}${checkedSha256(id)}/${name}`;

export class SharedUploadObjects implements UploadObjects {
  readonly #store: CheckedStore;

  constructor(store: CheckedStore) {
    this.#store = store;
  }

  async create(id: string, name: string, bytes: Buffer): Promise<boolean> {
    return await this.#store.create(uploadKey(id, name), bytes);
  }

  async read(id: string, name: string): Promise<Uint8Array | undefined> {
    return await this.#store.bytes(uploadKey(id, name));
  }

  async *list(id: string, limit: number): AsyncGenerator<{ name: string; size: number }, void, undefined> {
    const folder = uploadKey(id, '');
    for await (const { key, size } of this.#store.list(folder, limit)) yield { name: key.slice(folder.length), size };
  }

  /** One request an object: servers disagree on the checksum that a request for many needs. */
  async delete(id: string, namePrefix: string): Promise<void> {
    const objects = this.#store.list(uploadKey(id, ''));
    const deleteSome = async () => {
      for await (const { key } of objects) if (key.startsWith(uploadKey(id, namePrefix))) await this.#store.delete(key);
    };
    await Promise.all(Array.from({ length: attachmentLimits.segmentDeletionsAtOnce }, deleteSome));
  }

  /** Deletes the uploads whose newest object was written before this time, in milliseconds since 1970. */
  async prune(writtenBefore: number): Promise<void> {
    for (const [id, writtenAt] of await this.#lastWrites()) if (writtenAt < writtenBefore) await this.delete(id, '');
  }

  async ids(): Promise<Iterable<string>> {
    return (await this.#lastWrites()).keys();
  }

  async #lastWrites(): Promise<ReadonlyMap<string, number>> {
    const lastWritesById = new Map<string, number>();
    for await (const { key, writtenAt } of this.#store.list(prefix)) {
      const [id = ''] = key.slice(prefix.length).split('/', 1);
      if (isSha256(id)) lastWritesById.set(id, Math.max(writtenAt, lastWritesById.get(id) ?? 0));
    }
    return lastWritesById;
  }
}
