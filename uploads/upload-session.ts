/**
 * Upload session: the files of one request, from their first byte until the response. They become blobs together, after
 * the whole form has been read, so a client that disconnects midway leaves nothing. Those without an attachment are
 * deleted at the end.
 */
import type { Readable } from 'node:stream';
import { PayloadTooLargeError, StoreUnavailableError } from '../common/errors.ts';
import type { Blobs, PartialBlob } from './blobs/blobs.ts';
import { ConcurrentDeleteError } from './blobs/delete-notices.ts';
import type { Holds } from './holds.ts';
import { Examination } from './records/examination.ts';
import { UploadedFile } from './records/uploaded-file.ts';

interface ReceivedFile {
  readonly field: string;
  readonly partial: PartialBlob;
  readonly file: UploadedFile;
}

interface SessionOptions {
  readonly blobs: Blobs;
  readonly holds: Holds;
  /** The limit for each file. */
  readonly maximumFileBytes: number;
  /** Called with the size of each piece before it is stored; throws if the client may not store it. */
  readonly charge: (bytes: number) => void;
  /** Hears why the disk took no bytes, which the client is not told. */
  readonly failed: (error: unknown) => void;
}

export class UploadSession implements AsyncDisposable {
  readonly maximumFileBytes: number;
  readonly #end = Promise.withResolvers<void>();
  /** Resolves once the session is disposed. */
  readonly ended = this.#end.promise;
  /** The size of all files received so far. */
  storedBytes = 0;
  readonly #options: SessionOptions;
  readonly #receiving: Promise<unknown>[] = [];
  readonly #received: ReceivedFile[] = [];
  readonly #kept: UploadedFile[] = [];

  constructor(options: SessionOptions) {
    this.#options = options;
    this.maximumFileBytes = options.maximumFileBytes;
  }

  /**
   * Streams a file to the blob store and examines it. Errors of the source are passed on.
   * @param claimedType the media type that the client gave
   * @throws {PayloadTooLargeError} as soon as the file exceeds maximumFileBytes
   * @throws {RateLimitedError} the client has uploaded too much
   * @throws {StoreUnavailableError} the file could not be written
   */
  receive(field: string, source: Readable, filename: string | undefined, claimedType: string): Promise<UploadedFile> {
    const receiving = this.stored(this.#options.blobs.createPartial()).then((partial) =>
      this.#take(field, partial, filename, claimedType, (examination) =>
        this.append(partial, field, source, examination).catch((error: unknown) => {
          source.resume();
          throw error;
        }),
      ),
    );
    this.#receiving.push(receiving);
    return receiving;
  }

  /** Counts bytes as uploaded. @throws {RateLimitedError} the client has uploaded too much */
  spend(bytes: number): void {
    this.#options.charge(bytes);
  }

  /** Turns all received files into blobs, once the form is known to be complete. @throws {StoreUnavailableError} */
  async keep(): Promise<readonly { readonly field: string; readonly file: UploadedFile }[]> {
    for (const { partial, file } of this.#received) {
      this.#kept.push(file);
      await this.#options.holds.take(file.sha256);
      this.#options.holds.kept(file.sha256, await this.stored(partial.keep(file.sha256)));
    }
    return this.#received;
  }

  /**
   * Called if the transaction that made attachments of the files was certainly not committed: nothing names their
   * bytes.
   */
  undo(): void {
    for (const file of this.#kept) file.isUsed = false;
  }

  /** Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await Promise.allSettled(this.#receiving);
      for (const { partial } of this.#received.splice(0)) await partial[Symbol.asyncDispose]();
      for (const file of this.#kept.splice(0)) await this.#options.holds.release(file.sha256, file.isUsed);
    } finally {
      this.#end.resolve();
    }
  }

  /**
   * Appends a stream to a partial. Bytes that came before an error stay.
   * @param field names the file in errors
   * @param examination sees each piece
   * @throws {PayloadTooLargeError} @throws {RateLimitedError} @throws {StoreUnavailableError}
   */
  async append(partial: PartialBlob, field: string, source: Readable, examination?: Examination): Promise<void> {
    for await (const chunk of this.counted(field, source, partial.size)) {
      examination?.add(chunk);
      await this.stored(partial.append(chunk));
    }
  }

  /**
   * The pieces of a stream, each checked against the file's limit and charged to the client.
   * @param offset the bytes of the file before them
   * @throws {PayloadTooLargeError} @throws {RateLimitedError}
   */
  async *counted(field: string, source: Readable, offset: number): AsyncGenerator<Uint8Array, void, undefined> {
    let size = offset;
    // Do not destroy the source on failure: Node would do so with an error of its own, which multer would report
    // instead.
    for await (const chunk of source.iterator({ destroyOnReturn: false })) {
      size += chunk.length;
      if (size > this.maximumFileBytes) {
        throw new PayloadTooLargeError(`the file ${field}`, undefined, this.maximumFileBytes);
      }
      this.#options.charge(chunk.length);
      this.storedBytes += chunk.length;
      yield chunk;
    }
  }

  /** Takes a partial that is complete as a received file. `keep` makes a blob of it; otherwise it stays as it is. */
  adopt(field: string, partial: PartialBlob, filename: string | undefined, claimedType: string): Promise<UploadedFile> {
    return this.#take(field, partial, filename, claimedType, async (examination) => {
      for await (const bytes of partial.read()) examination.add(bytes);
    });
  }

  /** @param show passes all bytes of the file to the examination */
  async #take(
    field: string,
    partial: PartialBlob,
    filename: string | undefined,
    claimedType: string,
    show: (examination: Examination) => Promise<void>,
  ): Promise<UploadedFile> {
    try {
      const examination = new Examination();
      await show(examination);
      const { sha256, contentType } = await examination.end(claimedType);
      const file = new UploadedFile(sha256, partial.size, filename, contentType);
      this.#received.push({ field, partial, file });
      return file;
    } catch (error) {
      await partial[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Awaits a write to the blob store. @throws {StoreUnavailableError} */
  async stored<Result>(writing: Promise<Result>): Promise<Result> {
    try {
      return await writing;
    } catch (error) {
      if (error instanceof ConcurrentDeleteError) throw error;
      // A bucket reports its own faults.
      if (!(error instanceof StoreUnavailableError)) this.#options.failed(error);
      throw new StoreUnavailableError('the file could not be stored', { cause: error });
    }
  }
}
