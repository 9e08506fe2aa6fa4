/** Bytes addressed by their content, in a folder or a blob store. Specified by test/uploads/blobs/contract.ts. */
import type { Readable } from 'node:stream';

/** 64 lower-case hex digits. */
export type Sha256 = string;

const sha256Pattern = /^[0-9a-f]{64}$/;

export function isSha256(text: string): boolean {
  return sha256Pattern.test(text);
}

/**
 * Guards the names of files and objects: only hex digits go into them, wherever the hash came from.
 * @throws {RangeError}
 */
export function checkedSha256(sha256: Sha256): Sha256 {
  if (!isSha256(sha256)) throw new RangeError(`not a SHA-256 in hex: ${JSON.stringify(sha256)}`);
  return sha256;
}

/** Inclusive at both ends, as in HTTP. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** Bytes that are not a blob yet. It has one writer: calls must not overlap. */
export interface PartialBlob extends AsyncDisposable {
  /** The number of bytes written so far. */
  readonly size: number;
  /** Appends bytes. Resolves once they are written, but not yet flushed. */
  append(bytes: Uint8Array): Promise<void>;
  /** Reads the bytes written so far, or a range of them. Ends early if the partial ends. */
  read(range?: ByteRange): Readable;
  /**
   * Turns the partial into the blob of this content, whose hash the caller has checked. Resolves once the blob survives
   * a crash. The partial then ends.
   * A content that was in the store before counts as kept anew, and these bytes replace the former ones,
   * which may be damaged.
   * @returns true if the content was not in the store before
   */
  keep(sha256: Sha256): Promise<boolean>;
  /** Deletes the bytes and ends the partial. Idempotent. */
  discard(): Promise<void>;
}

export interface StoredBlob {
  readonly sha256: Sha256;
  readonly size: number;
  /** Milliseconds since 1970. */
  readonly keptAt: number;
}

/** The headers with which a blob is served. */
export interface Presentation {
  readonly contentType: string;
  readonly contentDisposition: string;
}

/** The objects of resumable uploads, which all replicas see. Each method may throw StoreUnavailableError. */
export interface UploadObjects {
  /** @returns false if the object exists, and stays as it is. A bucket without conditional writes replaces it. */
  create(id: string, name: string, bytes: Buffer): Promise<boolean>;
  read(id: string, name: string): Promise<Uint8Array | undefined>;
  /** In the order of their names. The list may end after the limit. */
  list(id: string, limit: number): AsyncIterable<{ readonly name: string; readonly size: number }>;
  /** Of all uploads. */
  ids?(): Promise<Iterable<string>>;
  /** Deletes those whose names begin with a text. */
  delete(id: string, namePrefix: string): Promise<void>;
}

/** What the marks in a shared store need of a site. */
export interface MarkingSite {
  readonly token: string;
  /** Whether a causality token is of this site's own history. */
  hasGiven(token: string): Promise<boolean>;
}

export interface Blobs {
  /** Whether other replicas use the same blobs. Then no replica may delete a blob for reasons of its own. */
  readonly isShared: boolean;
  /** Undefined unless the store is shared. */
  readonly uploadObjects?: UploadObjects;
  /** Whether the store compares a blob with its hash before it hands out bytes. Otherwise their reader has to. */
  readonly checksHashes?: boolean;
  /** Creates an empty partial. Unless it was kept, disposing it deletes it; after a crash, the next start does. */
  createPartial(): Promise<PartialBlob>;
  /**
   * Opens the partial of this name, with the bytes from before. Disposing closes it and leaves its bytes, also for
   * the next process. After a crash they may be damaged: check all of them before `keep`. Write to it from one
   * place at a time.
   * @param name 64 hex digits: the hash of a content that is fetched, or the id of an upload that can be resumed
   */
  openPartial(name: string): Promise<PartialBlob>;
  /** The size of the partial of this name; undefined if there is none. */
  partialSize(name: string): Promise<number | undefined>;
  partialNames(): Promise<readonly string[]>;
  /** The size of a blob; undefined if it is not here. */
  size(sha256: Sha256): Promise<number | undefined>;
  /** Undefined if the blob is not here. Deleting a blob does not disturb its open readers. */
  open(sha256: Sha256, range?: ByteRange): Promise<Readable | undefined>;
  /**
   * A URL of another server, from which anybody can download the blob for attachmentLimits.signedUrlMilliseconds.
   * Undefined if the blob is not there, or clients are not to be sent there.
   */
  directUrl?(sha256: Sha256, presentation: Presentation): Promise<string | undefined>;
  /**
   * Fills `into` with the bytes from `start`. False if the blob is not here or too short; the content of `into` is then
   * undefined.
   */
  read(sha256: Sha256, start: number, into: Uint8Array): Promise<boolean>;
  /**
   * Does not delete a partial of the same content.
   * @param keptBefore milliseconds since 1970: spares the blob if it was kept at this time or later
   * @returns whether there was a blob that is deleted now
   */
  delete(sha256: Sha256, keptBefore?: number): Promise<boolean>;
  /** Deletes what versioning keeps of a deleted blob, and logs what the provider refuses. */
  deleteOldVersions?(sha256: Sha256): Promise<void>;
  /** Notes in a shared store that the site uses it. @returns whether another site has done so */
  markUse?(site: MarkingSite): Promise<boolean>;
  /** All blobs, in arbitrary order. Blobs that are kept or deleted meanwhile may be missing. */
  list(): AsyncIterable<StoredBlob>;
  /**
   * Deletes named partials, the objects of uploads and the remains of an interrupted `keep` or `delete`, once idle for
   * attachmentLimits.partialKeepMilliseconds.
   * @param now milliseconds since 1970
   */
  prune(now: number): Promise<void>;
}
