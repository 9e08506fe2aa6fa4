/** Calls a blob store, and checks the answers on which deletions rest. Each fault becomes a StoreUnavailableError. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { ReadableStream } from 'node:stream/web';
import { StoreUnavailableError } from '../../common/errors.ts';
import type { BlobInfo, BlobStore, ListedBlob } from './blob-store.ts';
import type { ByteRange, Presentation } from './blobs.ts';

export interface Deletion {
  /** If so, an earlier try may still arrive. */
  readonly wasRepeated: boolean;
}

const writingMethods: ReadonlySet<keyof BlobStore> = new Set(['put', 'create', 'delete']);

/** How file systems and the clients of storage services report a missing permission. */
const denials: ReadonlySet<unknown> = new Set([403, 'EACCES', 'EPERM']);

/** Its message is for clients, and says nothing about the store. Its members are for the operator. */
export class FailedCallError extends StoreUnavailableError {
  readonly method: keyof BlobStore;

  constructor(method: keyof BlobStore, cause: unknown) {
    super('the store of the attachments cannot be used', { cause }, writingMethods.has(method) ? 'write' : 'read');
    this.method = method;
  }

  get isDenied(): boolean {
    const { $metadata, statusCode, status, code } = Object(this.cause);
    return [$metadata?.httpStatusCode, statusCode, status, code].some((one) => denials.has(one));
  }
}

/** Without a time, a new file would count as old. */
function checkedInfo({ size, writtenAt }: BlobInfo, method: string): BlobInfo {
  if (Number.isFinite(size) && Number.isFinite(writtenAt)) return { size, writtenAt };
  throw new TypeError(`blobStore.${method}: give size and writtenAt as numbers`);
}

function streamOf(bytes: AsyncIterable<Uint8Array> | Uint8Array): Readable {
  if (bytes instanceof Readable && !bytes.readableObjectMode) return bytes;
  // Its iterator could not cancel it during a read.
  if (bytes instanceof ReadableStream) return Readable.fromWeb(bytes);
  return Readable.from(bytes instanceof Uint8Array ? [bytes] : bytes, { objectMode: false });
}

export class CheckedStore {
  readonly #store: BlobStore;
  readonly #failed: (cause: unknown) => void;

  /** @param failed logs the cause, as the client hears only that it should try again */
  constructor(store: BlobStore, failed: (cause: unknown) => void) {
    this.#store = store;
    this.#failed = failed;
  }

  put(key: string, path: string, progressed?: () => void): Promise<void> {
    return this.#ask('put', () => this.#store.put(key, path, progressed));
  }

  create(key: string, bytes: Uint8Array, progressed?: () => void): Promise<boolean> {
    return this.#ask('create', async () => {
      const isCreated = await this.#store.create(key, bytes, progressed);
      if (typeof isCreated !== 'boolean') throw new TypeError('blobStore.create: resolve with true or false');
      return isCreated;
    });
  }

  get(key: string, range?: ByteRange): Promise<Readable | undefined> {
    return this.#ask('get', async () => {
      const bytes = await this.#store.get(key, range);
      return bytes ? streamOf(bytes) : undefined;
    });
  }

  async bytes(key: string, range?: ByteRange): Promise<Buffer | undefined> {
    const stream = await this.get(key, range);
    return stream && (await this.#ask('get', () => buffer(stream)));
  }

  stat(key: string): Promise<BlobInfo | undefined> {
    return this.#ask('stat', async () => {
      const found = await this.#store.stat(key);
      return found ? checkedInfo(found, 'stat') : undefined;
    });
  }

  async delete(key: string): Promise<Deletion> {
    let wasRepeated = false;
    const repeated = () => {
      wasRepeated = true;
    };
    await this.#ask('delete', () => this.#store.delete(key, repeated));
    return { wasRepeated };
  }

  async *list(prefix: string, limit?: number): AsyncGenerator<ListedBlob, void, undefined> {
    try {
      for await (const found of this.#store.list(prefix, limit)) {
        if (!found.key.startsWith(prefix)) throw new TypeError('blobStore.list: give whole keys that have the prefix');
        yield { key: found.key, ...checkedInfo(found, 'list') };
      }
    } catch (error) {
      throw this.unavailable(error, 'list');
    }
  }

  signedUrl(key: string, presentation: Presentation, seconds: number): Promise<string | undefined> {
    return this.#ask('signedUrl', async () => await this.#store.signedUrl?.(key, presentation, seconds));
  }

  async #ask<Result>(method: keyof BlobStore, call: () => Promise<Result>): Promise<Result> {
    try {
      return await call();
    } catch (error) {
      throw this.unavailable(error, method);
    }
  }

  protected unavailable(cause: unknown, method: keyof BlobStore): StoreUnavailableError {
    // A stream of `get` may have logged its fault already.
    if (cause instanceof StoreUnavailableError) return cause;
    this.#failed(cause);
    return new FailedCallError(method, cause);
  }
}
