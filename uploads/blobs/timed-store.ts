/**
 * Gives each call to the store of an application a deadline. The client of a bucket has its own.
 * Only the wait for the store counts, and each piece or report of progress starts it anew.
 *
 * Nothing can take a call back, so it may still end late:
 * - A late `put` stores what its key always has, and the collector deletes it if no attachment has it.
 * - A late `create` replaces nothing, and is like one whose answer was lost.
 * - A late `delete` of a blob has a notice, which keeps equal uploads away (U7). That of a resumable upload's object
 *   can only make the client begin again.
 */
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { asError } from '../../common/as-error.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { BlobInfo, BlobStore, ListedBlob } from './blob-store.ts';
import type { ByteRange, Presentation } from './blobs.ts';
import { CheckedStore, type Deletion } from './checked-store.ts';

const { bucketPartBytes, storeSilenceMilliseconds, storeWriteBytesPerSecond } = attachmentLimits;

/** Node fires a longer timer at once. */
const longestTimerMilliseconds = 2 ** 31 - 1;

const ignore = (): void => {};

class NoAnswerError extends Error {
  readonly code = 'ETIMEDOUT';

  constructor(method: keyof BlobStore, milliseconds: number) {
    super(`blobStore.${method}: no answer in ${Math.round(milliseconds / 1_000)} s`);
  }
}

export class TimedStore extends CheckedStore {
  readonly #silenceMilliseconds: number;

  constructor(
    store: BlobStore,
    failed: (cause: unknown) => void,
    silenceMilliseconds: number = storeSilenceMilliseconds,
  ) {
    super(store, failed);
    this.#silenceMilliseconds = silenceMilliseconds;
  }

  override async put(key: string, path: string): Promise<void> {
    const { size } = await stat(path);
    await this.#inTime('put', (progressed) => super.put(key, path, progressed), size);
  }

  override create(key: string, bytes: Uint8Array): Promise<boolean> {
    return this.#inTime('create', (progressed) => super.create(key, bytes, progressed), bytes.length);
  }

  override async get(key: string, range?: ByteRange): Promise<Readable | undefined> {
    // A stream may fail before it is read, or come when nobody waits for it any more.
    const getting = super.get(key, range).then((source) => source?.on('error', ignore));
    try {
      const source = await this.#inTime('get', () => getting);
      return source && this.#timed(source);
    } catch (error) {
      getting.then((late) => late?.destroy(), ignore);
      throw error;
    }
  }

  override stat(key: string): Promise<BlobInfo | undefined> {
    return this.#inTime('stat', () => super.stat(key));
  }

  override delete(key: string): Promise<Deletion> {
    return this.#inTime('delete', () => super.delete(key));
  }

  override async *list(prefix: string, limit?: number): AsyncGenerator<ListedBlob, void, undefined> {
    const blobs = super.list(prefix, limit);
    const next = () => this.#inTime('list', () => blobs.next());
    try {
      for (let found = await next(); !found.done; found = await next()) yield found.value;
    } finally {
      // The end of a list may hang, too.
      blobs.return().catch(ignore);
    }
  }

  override signedUrl(key: string, presentation: Presentation, seconds: number): Promise<string | undefined> {
    return this.#inTime('signedUrl', () => super.signedUrl(key, presentation, seconds));
  }

  /** Asks for a piece only when the reader has room for it, so a slow reader runs into no deadline. */
  #timed(source: Readable): Readable {
    const pieces = source[Symbol.asyncIterator]();
    const timed = new Readable({
      read: () => {
        const next = () =>
          pieces.next().catch((error: unknown) => {
            // A reader that leaves is no fault of the store.
            throw timed.destroyed ? error : this.unavailable(error, 'get');
          });
        this.#inTime('get', next).then(
          ({ done, value }) => timed.push(done ? null : value),
          (error: unknown) => timed.destroy(asError(error)),
        );
      },
      destroy(error, done) {
        source.destroy();
        done(error);
      },
    });
    return timed;
  }

  /** @param bytes those that the call has to send. Once it reports progress, it is to do so for each part. */
  async #inTime<Result>(
    method: keyof BlobStore,
    call: (progressed: () => void) => Promise<Result>,
    bytes = 0,
  ): Promise<Result> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    try {
      return await new Promise<Result>((resolve, reject) => {
        const allow = (size: number) => {
          if (isOver) return;
          const milliseconds = this.#silenceMilliseconds + Math.ceil((1_000 * size) / storeWriteBytesPerSecond);
          const giveUp = () => reject(this.unavailable(new NoAnswerError(method, milliseconds), method));
          clearTimeout(timer);
          timer = setTimeout(giveUp, Math.min(milliseconds, longestTimerMilliseconds));
        };
        allow(bytes);
        call(() => allow(Math.min(bytes, bucketPartBytes))).then(resolve, reject);
      });
    } finally {
      isOver = true;
      clearTimeout(timer);
    }
  }
}
