/** The port through which traces and metrics follow a write. An observer must neither throw nor call the replica. */

/** The part of a transaction's delta that has no values. */
export interface ObservedWrite {
  readonly origin: string;
  readonly number: number;
  /** Of the hybrid clock at its commit. */
  readonly time: number;
  /** Undefined unless the log may find it void. */
  readonly conditions?: object | undefined;
  readonly idempotency?: { readonly key: string; readonly fingerprint: string } | undefined;
}

/** Learns the name of a transaction before it is sent; again if it was void, and has run once more. */
export type StagingObserver = (write: ObservedWrite) => void;

export interface WriteObserver {
  /** Called before each attempt to append. @returns a function for the outcome of the attempt */
  appending(writes: readonly ObservedWrite[]): ((isTaken: boolean) => void) | undefined;
  /** What readers are told until `shown`, in this turn, comes from this write. */
  showing(write: ObservedWrite, from: 'log' | 'journal'): void;
  shown(): void;
}
