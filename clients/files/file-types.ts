/** The public types of `client.files`. docs/clients/files.md */
import type { RequestError } from '../connection/request-error.ts';
import type { Store } from '../connection/store.ts';

/** Who has the bytes: nobody, only the device, only the server, or both. */
export type FileState = 'NONE' | 'LOCAL' | 'REMOTE' | 'SYNCED';

export interface AddOptions {
  /** By default, the name of a `File`. */
  readonly filename?: string | undefined;
  /** By default, the type of the Blob. */
  readonly contentType?: string | undefined;
  /** JSON to keep with the file. */
  readonly metadata?: unknown;
}

export interface GetOptions {
  /** Asks for a thumbnail of an image, at most so many pixels wide. */
  readonly width?: number | undefined;
  /** Cancels this call, which then rejects with the signal's reason, as `fetch` does. */
  readonly signal?: AbortSignal | undefined;
}

/** Gives the 32 bytes of the SHA-256 of a whole file. */
export type NativeSha256 = (
  bytes: Uint8Array<ArrayBuffer>,
) => ArrayBuffer | Uint8Array | Promise<ArrayBuffer | Uint8Array>;

export interface FileTransfer {
  readonly id: string;
  /** The bytes that have arrived. */
  readonly loaded: number;
  readonly size: number;
}

export interface FilesStatus {
  /** The files that the server lacks. */
  readonly uploads: readonly FileTransfer[];
  /** The files that are being fetched, or that a scope still wants. */
  readonly downloads: readonly FileTransfer[];
  /** Why a scope's files are not all fetched. */
  readonly error: RequestError | undefined;
  /** True from `pause` until `resume`, and absent otherwise. */
  readonly isPaused?: boolean;
}

export interface FileInfo {
  readonly state: FileState;
  /** From 0 to 1, while the file is among the uploads or downloads. */
  readonly progress: number | undefined;
  /** Why the server refuses the upload. */
  readonly error: RequestError | undefined;
}

/** Each method rejects with a RequestError, unless a signal has cancelled it. */
export interface Files {
  readonly status: Store<FilesStatus>;
  /** Stores a file on the device, and uploads it when it can. @returns the id for an attachment field */
  add(content: Blob | Uint8Array, options?: AddOptions): Promise<{ readonly id: string }>;
  /** From the device, or else from the server. */
  get(id: string, options?: GetOptions): Promise<Blob>;
  /** Like `get`, for React Native, which cannot make a Blob of bytes. */
  bytes(id: string, options?: GetOptions): Promise<Uint8Array>;
  state(id: string): Promise<FileState>;
  /** Calls the listener soon, and after each change of the file. @returns a function that stops the watch */
  watch(id: string, listener: (info: FileInfo) => void): () => void;
  /** Deletes the device's copy. Rejects if the server lacks the file, unless `force` is set. */
  evict(id: string, options?: { readonly force?: boolean }): Promise<void>;
  /** Holds all uploads and downloads in all tabs, until `resume` or until the last tab closes. */
  pause(): void;
  /** Lets the transfers go on from where they were. */
  resume(): void;
}
