/**
 * Upload session: the files of one request, from their first byte until the response. They become blobs together, after
 * the whole form has been read, so a client that disconnects midway leaves nothing. Those without an attachment are
 * deleted at the end.
 */
import type { Readable } from 'node:stream';
import { PayloadTooLargeError, StoreUnavailableError } from '../common/errors.ts';
import type { BlobStore, PartialBlob } from './blobs/blobs.ts';
import type { Holds } from './holds.ts';
import { UploadedFile } from './records/attachments.ts';
import { Examination } from './records/examination.ts';

interface ReceivedFile {
  readonly field: string;
  readonly partial: PartialBlob;
  readonly file: UploadedFile;
}

export class UploadSession implements AsyncDisposable {
  readonly maximumFileBytes: number;
  /** Resolves once the session is disposed. */
  readonly ended: Promise<void>;
  /** The size of all files received so far. */
  storedBytes = 0;
  #end: () => void = () => {};
  readonly #charge: (bytes: number) => void;
  readonly #failed: (error: unknown) => void;
  readonly #blobs: BlobStore;
  readonly #holds: Holds;
  readonly #receiving = new Set<Promise<unknown>>();
  readonly #received: ReceivedFile[] = [];
  readonly #kept: UploadedFile[] = [];

  /**
   * @param maximumFileBytes the limit for each file
   * @param charge called with the size of each piece before it is stored; throws if the client may not store it
   * @param failed hears why the disk took no bytes, which the client is not told
   */
  constructor(
    blobs: BlobStore,
    holds: Holds,
    maximumFileBytes: number,
    charge: (bytes: number) => void,
    failed: (error: unknown) => void,
  ) {
    this.#failed = failed;
    this.#charge = charge;
    this.#blobs = blobs;
    this.#holds = holds;
    this.maximumFileBytes = maximumFileBytes;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  /**
   * Streams a file to the blob store and examines it. Errors of the source are passed on.
   * @param claimedType the media type that the client gave
   * @throws {PayloadTooLargeError} as soon as the file exceeds maximumFileBytes
   * @throws {RateLimitedError} the client has uploaded too much
   * @throws {StoreUnavailableError} the file could not be written
   */
  receive(field: string, source: Readable, filename: string | undefined, claimedType: string): Promise<UploadedFile> {
    const receiving = this.#receive(field, source, filename, claimedType);
    const settled = receiving.then(
      () => {},
      () => {},
    );
    this.#receiving.add(settled);
    void settled.then(() => this.#receiving.delete(settled));
    return receiving;
  }

  /** Counts bytes as uploaded. @throws {RateLimitedError} the client has uploaded too much */
  spend(bytes: number): void {
    this.#charge(bytes);
  }

  /** Turns all received files into blobs, once the form is known to be complete. @throws {StoreUnavailableError} */
  async keep(): Promise<readonly { readonly field: string; readonly file: UploadedFile }[]> {
    for (const { partial, file } of this.#received) {
      this.#kept.push(file);
      await this.#holds.take(file.sha256);
      this.#holds.kept(file.sha256, await this.#stored(partial.keep(file.sha256)));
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
      await Promise.all(this.#receiving);
      for (const { partial } of this.#received.splice(0)) await partial[Symbol.asyncDispose]();
      for (const file of this.#kept.splice(0)) await this.#holds.release(file.sha256, file.isUsed);
    } finally {
      this.#end();
    }
  }

  /**
   * Appends a stream to a partial. Bytes that came before an error stay.
   * @param field names the file in errors
   * @param added called with each piece
   * @throws {PayloadTooLargeError} @throws {RateLimitedError} @throws {StoreUnavailableError}
   */
  async append(
    partial: PartialBlob,
    field: string,
    source: Readable,
    added: (bytes: Uint8Array) => void = () => {},
  ): Promise<void> {
    // Do not destroy the source on failure: Node would do so with an error of its own, which multer would report
    // instead.
    for await (const chunk of source.iterator({ destroyOnReturn: false })) {
      if (partial.size + chunk.length > this.maximumFileBytes) {
        throw new PayloadTooLargeError(`the file ${field}`, undefined, this.maximumFileBytes);
      }
      this.#charge(chunk.length);
      added(chunk);
      this.storedBytes += chunk.length;
      await this.#stored(partial.append(chunk));
    }
  }

  /** Takes a partial that is complete as a received file. `keep` makes a blob of it; otherwise it stays as it is. */
  async adopt(
    field: string,
    partial: PartialBlob,
    filename: string | undefined,
    claimedType: string,
  ): Promise<UploadedFile> {
    try {
      const examination = new Examination();
      for await (const bytes of partial.read()) examination.add(bytes);
      return await this.#examined(field, partial, filename, examination.end(claimedType));
    } catch (error) {
      await partial[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #receive(
    field: string,
    source: Readable,
    filename: string | undefined,
    claimedType: string,
  ): Promise<UploadedFile> {
    const partial = await this.#stored(this.#blobs.createPartial());
    try {
      const examination = new Examination();
      await this.append(partial, field, source, (bytes) => examination.add(bytes));
      return await this.#examined(field, partial, filename, examination.end(claimedType));
    } catch (error) {
      source.resume();
      await partial[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #examined(
    field: string,
    partial: PartialBlob,
    filename: string | undefined,
    examined: ReturnType<Examination['end']>,
  ): Promise<UploadedFile> {
    const { sha256, contentType } = await examined;
    const file = new UploadedFile(sha256, partial.size, filename, contentType);
    this.#received.push({ field, partial, file });
    return file;
  }

  async #stored<Result>(writing: Promise<Result>): Promise<Result> {
    try {
      return await writing;
    } catch (error) {
      // A bucket reports its own faults.
      if (!(error instanceof StoreUnavailableError)) this.#failed(error);
      throw new StoreUnavailableError('the file could not be stored', { cause: error });
    }
  }
}
