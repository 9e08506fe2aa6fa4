/** The port of uploads that outlive their connection and the process. */
import type { Readable } from 'node:stream';
import type { PartialBlob } from './blobs/blobs.ts';
import type { UploadSession } from './upload-session.ts';

/** What a client said at the start of an upload. */
export interface UploadPlan {
  /** Bytes; undefined until the client knows it. */
  readonly size: number | undefined;
  /** Who uploads it; null if nobody is signed in. Others do not see the upload. */
  readonly subject: string | null;
  /** As the client wrote it. */
  readonly metadata: Readonly<Record<string, string | null>>;
}

export interface UploadResult {
  /** The attachment's id. */
  readonly attachment: string;
  /** The causality token of the transaction that recorded it. */
  readonly token: string;
}

/** An upload as it was found. A replica lets one request at a time write to it, but other replicas may do so, too. */
export interface ResumableUpload {
  readonly plan: UploadPlan;
  /** The bytes received so far. */
  readonly offset: number;
  /** Undefined until the upload is over: its bytes are a blob, and the attachment is recorded. */
  readonly result: UploadResult | undefined;
  /** Notes the size of an upload that was begun without one. @returns false if another request did so first */
  declareSize(size: number): Promise<boolean>;
  /**
   * Stores bytes from `offset` on. Those that came before an error stay.
   * @returns the new offset; undefined if another request has continued, ended or removed the upload meanwhile
   */
  append(source: Readable, session: UploadSession): Promise<number | undefined>;
  /** All bytes, on this replica's disk; undefined if some are gone. */
  collect(session: UploadSession): Promise<PartialBlob | undefined>;
  /** Notes the result, and makes a blob of the collected bytes. @param session has adopted them */
  end(result: UploadResult, session: UploadSession): Promise<void>;
  remove(): Promise<void>;
}

export type UploadNotes = Pick<ResumableUpload, 'plan' | 'result'>;

/** An upload's id is 64 random hex digits, which nobody can guess. */
export interface ResumableUploads {
  create(id: string, plan: UploadPlan): Promise<void>;
  find(id: string): Promise<ResumableUpload | undefined>;
}
