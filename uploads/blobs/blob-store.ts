/** The port for a store of files that all replicas share. Specified by uploads/contracts/contracts.ts. */
import type { ByteRange, Presentation } from './blobs.ts';

export interface BlobInfo {
  readonly size: number;
  /** Of the last `put` or `create`, in milliseconds since 1970. Whole seconds are exact enough. */
  readonly writtenAt: number;
}

export interface ListedBlob extends BlobInfo {
  readonly key: string;
}

/**
 * Bytes by key, as in a bucket: docs/guide/blob-stores.md. A key has up to 128 of the characters `a-z0-9/-`.
 * A write resolves once it survives a crash and all replicas see it. Nobody sees a part of a write.
 * A store that cannot be reached rejects, and never says that a key is absent. The server may repeat any call.
 * It stops waiting for a call that makes no progress: timed-store.ts.
 */
export interface BlobStore {
  /**
   * Stores a copy of a local file, which the server deletes once it stops waiting. Replaces what the key has.
   * @param progressed call it when the service has taken more bytes, and the server waits on
   */
  put(key: string, path: string, progressed?: () => void): Promise<void>;
  /** Stores a few megabytes unless the key exists. Of concurrent calls, one wins. @returns whether this one has */
  create(key: string, bytes: Uint8Array, progressed?: () => void): Promise<boolean>;
  /** Undefined if the key is absent. A stream of Node or of the web serves. */
  get(key: string, range?: ByteRange): Promise<AsyncIterable<Uint8Array> | Uint8Array | undefined>;
  /** Undefined if the key is absent. */
  stat(key: string): Promise<BlobInfo | undefined>;
  /**
   * Resolves also if the key is absent. The service carries the request out within an hour, or never.
   * @param repeated call it if the request was sent more than once, as an earlier try may then arrive late
   */
  delete(key: string, repeated?: () => void): Promise<void>;
  /**
   * @param prefix of the keys: empty, or with a slash at its end
   * @param limit with it, the keys come in ascending order, and may end after so many
   */
  list(prefix: string, limit?: number): AsyncIterable<ListedBlob>;
  /** Only for `blobRedirect`: a URL that serves the bytes with these headers, and expires after so many seconds. */
  signedUrl?(key: string, presentation: Presentation, seconds: number): Promise<string>;
}

export const blobStoreMethods = ['put', 'create', 'get', 'stat', 'delete', 'list'] as const;
