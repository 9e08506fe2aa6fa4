/**
 * The port for a site's snapshots: all documents, stored beside the log so that the log can be trimmed. Every adapter
 * passes its contract suite, replica/contracts/snapshots.ts. See docs/internals/formats.md, "Snapshots".
 *
 * A generation is one snapshot: chunks under a random name. The manifest names the newest complete generation, and the
 * one before it. A generation is *listed* from before its first chunk is written until its last chunk is deleted, so no
 * crash leaves unknown chunks behind. The writer of a generation holds the lease `snapshot` from before it lists the
 * generation until it names it.
 *
 * Every method throws LogUnavailableError. If its `refused` is true, nothing was done; otherwise the outcome is
 * unknown.
 */

import type { Head, LogId, Mark, Origin, Position } from '../crdt/version.ts';
import type { LogEntry } from './log.ts';

/** 32 hex digits. */
export type GenerationName = string;

/** A complete snapshot, as its manifest describes it. */
export interface Generation {
  readonly name: GenerationName;
  /** The writer's head before it wrote the first chunk: no chunk is older. */
  readonly begin: Head;
  /** 1 and more; chunks are numbered from 0. */
  readonly chunks: number;
  /** The total size of all chunks. */
  readonly bytes: number;
  /** The last number by origin at `begin`. */
  readonly origins: ReadonlyMap<Origin, number>;
  /** The numbers that the log skipped, as of `begin`; absent if none are known. */
  readonly skipped?: readonly SkippedNumbers[];
  /** Set if the chunks are in a bucket, and not behind this port. */
  readonly bucket?: InBucket;
}

/** What a manifest says of a generation in a bucket. */
export interface InBucket {
  readonly address: string;
  /** N3. No chunk is newer, and the bucket has the log from the generation's beginning up to here. */
  readonly end: Head;
  /** The time of the newest write up to `end`. */
  readonly reachesMilliseconds: number;
  readonly writtenAtMilliseconds: number;
  /** The size of the objects that it put, and of the chunks that it names again. */
  readonly writtenBytes: number;
  readonly reusedBytes: number;
  /** About the bytes of the log from its start to the generation's beginning. */
  readonly logBytes: number;
}

/** P41. Sequence numbers of an origin that the log has skipped. Their transactions would come too late. */
export interface SkippedNumbers {
  readonly origin: Origin;
  readonly after: number;
  readonly upTo: number;
}

/** A closed log: an ancestor of the present log, or a log whose transactions were appended to it again. */
export interface ClosedLog {
  readonly log: LogId;
  /** The last of its positions in the present log's history; 0 if there is none. */
  readonly position: Position;
  /** Marks of that part, from `position` backwards; empty if no part belongs to the present log's history. */
  readonly marks: readonly ClosedMark[];
}

export interface ClosedMark {
  readonly position: Position;
  readonly mark: Mark;
}

export interface Manifest {
  readonly generation: Generation;
  /** The generation to load if a chunk of the newest one is missing. */
  readonly before: Generation | undefined;
  readonly closedLogs: readonly ClosedLog[];
}

export interface ListedGeneration {
  readonly name: GenerationName;
  readonly chunks: number;
}

/** The beginning of a new log, which closes the present one. */
export interface LogBeginning {
  /** Its generation is the new log's state at position 0, and its closed logs contain the log that is closed. */
  readonly manifest: Manifest;
  /** The end of the new log: its last prepared entry, or position 0. */
  readonly head: Head;
  /** The last number by origin at `head`. */
  readonly origins: ReadonlyMap<Origin, number>;
  /** The end of the log that is closed; undefined if there is none. */
  readonly over: Head | undefined;
}

/** `snapshot`: for the writer of a generation. `heal`: for the healer. */
export type LeaseKind = 'snapshot' | 'heal';

export interface Snapshots {
  /**
   * The present manifest; undefined if there is none.
   * @throws {MalformedBytesError} @throws {UnknownFormatError} it does not decode
   */
  manifest(): Promise<Manifest | undefined>;

  /**
   * Lists a generation before it is written, and again before it gets more chunks than are listed. Atomic; does
   * nothing unless the lease `snapshot` has this token.
   * @returns the other generations that are listed; undefined if the lease does not have this token
   */
  list(generation: ListedGeneration, lease: string): Promise<readonly ListedGeneration[] | undefined>;

  /** Writes or replaces a chunk, which expires after `keepMilliseconds` unless it is made permanent. */
  putChunk(generation: GenerationName, index: number, bytes: Uint8Array, keepMilliseconds: number): Promise<void>;

  /**
   * Stops the expiry of a generation's chunks. Can be repeated: after an error, any of them may still expire.
   * @returns false if a chunk is missing
   */
  makePermanent(generation: ListedGeneration): Promise<boolean>;

  /**
   * Replaces the manifest. Atomic; does nothing unless the lease `snapshot` has this token and the sender's head
   * is in the log's history (P6, as for an append).
   * @param seen the sender's head, at or after the generation's beginning
   * @returns false if the lease does not have this token
   * @throws {LogReplacedError} the sender's head is not in the log's history
   */
  name(manifest: Manifest, seen: Head, lease: string): Promise<boolean>;

  /**
   * Removes all entries that end at or before a position; the log's head stays. Atomic; does nothing unless this
   * is the manifest's newest generation and the sender's head is in the log's history (P6). Removes nothing while
   * a log that was made on an empty site is kept (Log.create).
   * @param isTooLong trims a log that is kept, too; an adapter may ignore it
   * @returns false if nothing was removed, because the log is kept or another generation was named
   * @throws {LogReplacedError} the sender's head is not in the log's history
   */
  trim(upTo: Position, generation: GenerationName, seen: Head, isTooLong?: boolean): Promise<boolean>;

  /**
   * Deletes all chunks of a generation, and then its place in the list. Can be repeated. Only call it if no
   * manifest names the generation or ever will: it was listed before the caller's own, and the caller's own has been
   * named.
   */
  delete(generation: ListedGeneration): Promise<void>;

  /** A chunk's bytes, unchecked; undefined if the chunk is missing. */
  readChunk(generation: GenerationName, index: number): Promise<Uint8Array | undefined>;

  /** Takes a free lease with a random token, for a time. @returns false if it is not free */
  takeLease(kind: LeaseKind, token: string, milliseconds: number): Promise<boolean>;
  /**
   * Extends a lease: it ends `milliseconds` from now. Never takes a free one.
   * @returns false if it has another token, or has expired
   */
  renewLease(kind: LeaseKind, token: string, milliseconds: number): Promise<boolean>;
  /** Ends the lease if it has this token. */
  releaseLease(kind: LeaseKind, token: string): Promise<void>;

  /**
   * Writes or replaces entries of a log that has not begun. They expire after `keepMilliseconds` unless the log
   * begins.
   */
  prepareLog(entries: readonly LogEntry[], keepMilliseconds: number): Promise<void>;

  /**
   * P47. Closes the present log and begins the prepared one. Atomic; does nothing unless the lease `heal` has this
   * token, the present log still ends at `over`, and the prepared entries end at `head`. The new log has no secrets, so
   * nobody can claim an origin with an older clean mark.
   * @returns false if nothing was done
   */
  beginLog(beginning: LogBeginning, lease: string): Promise<boolean>;
}
