/** What the device client and its engine say to each other. */

import type { DocumentNode, FormattedExecutionResult } from 'graphql';
import type { ShownEffects } from '../../access/shown-effects.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { ReplacedValue } from '../../replica/values/value-digests.ts';
import type { ReservedNumbers } from '../../resolvers/constraints/reserved-numbers.ts';
import type { NamedRows } from '../../resolvers/device-operation.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import type { AttachmentRecord, RecordFields } from '../../uploads/records/attachments.ts';
import type { KeptValue, ServerValues } from './values/server-values.ts';

export type Variables = Readonly<Record<string, unknown>>;

/**
 * What the tool `fileUrl` gives. @param ofServer the server's URL, which may serve during a download
 * @returns undefined if the device cannot show the file
 */
export type UrlOf = (file: AttachmentRecord, ofServer?: string) => string | undefined;

export interface LocalRequest {
  /** The same object for the same text, so that it is validated once. */
  readonly document: DocumentNode;
  readonly operationName?: string | undefined;
  readonly variables: Variables;
  /** The server's last values for the fields of the query that the device cannot compute. */
  readonly values?: ServerValues | undefined;
  /**
   * Whether the rows on the device fill the remaining holes, although rows may be missing. `lists` leaves out single
   * documents and scalars. `ranges` fills only a list whose range overlaps one that the device has.
   */
  readonly partial?: boolean | 'lists' | 'ranges' | undefined;
  /** Whether a hole is marked `nonNull` even if an unsent write has caused it. */
  readonly strictNonNull?: boolean;
  /** Whether the answer lists the values that it has used. */
  readonly keepsValues?: boolean;
  /** Takes the place of the engine's function. */
  readonly urlOf?: UrlOf;
}

/** A scope of which the device has all rows. */
export interface LoadedScope {
  /** Tells the scope from all others. Without it, its place among them does. */
  readonly key?: string;
  /** Set if `autoSync` has derived the scope from queries. */
  readonly isDerived?: true | undefined;
  readonly collection: string;
  /** The typed filter, as JSON. */
  readonly where?: Variables | undefined;
  readonly orderBy?: readonly Variables[] | undefined;
  /** Makes the scope a window. */
  readonly first?: number | undefined;
  /** Takes the place of `first` once the window has grown. */
  readonly size?: number | undefined;
  /** The cursor of the first match beyond the window; undefined if the scope has all matches. */
  readonly edge?: string | undefined;
  /** With `$each` and `first`: the edges by the place of their value. A window without an edge has all its matches. */
  readonly edges?: Readonly<Record<number, string>> | undefined;
}

/** A window, and a size at which it may cover a read. */
export interface Growth {
  readonly scope: LoadedScope;
  readonly size: number;
}

/** By the response key of a write by filter: the ids that the device matched. */
export type Matched = Readonly<Record<string, readonly string[]>>;

export interface QueuedOperation extends LocalRequest {
  /** For `DeviceOperation`. */
  readonly seed: string;
  /** The app's, which the queue would store. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** In milliseconds since 1970. */
  readonly writtenAt: number;
  readonly basedOn?: string | undefined;
  readonly matched?: Matched | undefined;
  readonly rows?: NamedRows | undefined;
  readonly numbers?: ReservedNumbers | undefined;
  /** By id, the records of the files that it names. */
  readonly files?: Readonly<Record<string, RecordFields>> | undefined;
}

/** The documents that an operation touches, each as its collection and id. */
export interface Footprint {
  /** What it writes. */
  readonly changes: readonly string[];
  /** Those of them that it creates or removes; all, for a custom mutation. */
  readonly decides: readonly string[];
  /** Those of them in which it only increments counters. Missing in the operations of release 0.3.0. */
  readonly counts?: readonly string[];
  /** What its documents refer to, also through others: rules and resolvers may read these. */
  readonly needs: readonly string[];
}

export type RowUpdate = readonly [collection: string, id: string, row: SyncRow | undefined];

/** Members that are left out stay as they are. */
export interface EngineUpdate {
  readonly scopes?: readonly LoadedScope[];
  /** Changes of the confirmed rows. */
  readonly rows?: Iterable<RowUpdate>;
  /** The whole outbox, in order. An operation that stays is the same object. */
  readonly operations?: readonly QueuedOperation[];
}

/** The result of a query that the device can answer only in part. */
export interface Merged {
  /** Its `extensions` have the marks `stale` and `partial`. It has no `data` if each root field is an error. */
  readonly result: FormattedExecutionResult;
  /** Names the holes that are errors. */
  readonly unfilled: readonly string[];
  readonly kept: readonly KeptValue[];
}

/** The device cannot answer. `offline` is the result if the server cannot either: `NOT_SYNCED`, or a short page. */
export interface Uncovered {
  readonly kind: 'uncovered';
  readonly offline: FormattedExecutionResult;
  /** Given if only rows beyond the edges of windows were missed. */
  readonly growths?: readonly Growth[];
  /** This member and the next are given for a query that has run to its end. */
  readonly merged?: Merged | undefined;
  readonly reasons?: readonly string[];
}

export interface Answered {
  readonly kind: 'answered';
  readonly result: FormattedExecutionResult;
}

export type LocalAnswer = Answered | Uncovered;

/** What a mutation would do on top of what is shown. */
export interface Trial {
  /**
   * - `answered`: the result stands. Without errors, the mutation is to be queued.
   * - `uncovered`: only the server knows the result. Offline, `result` is given, and queued unless it has errors.
   * - `direct`: the mutation is never queued. `result` has the errors to give offline.
   */
  readonly kind: 'answered' | 'uncovered' | 'direct';
  readonly result: FormattedExecutionResult;
  /** Offline, these errors come with `result`. Each marks a null whose value only the server knows. */
  readonly holes?: FormattedExecutionResult['errors'];
  /**
   * The token of a queued operation whose value this one replaces. Server values that arrived beneath that value were
   * never shown to the user.
   */
  readonly basedOn?: string;
  readonly matched?: Matched | undefined;
  readonly rows?: NamedRows | undefined;
  /** The reserved numbers that it has given to new rows, unless it fails. */
  readonly numbers?: ReservedNumbers | undefined;
  /** Set if it creates a row for which it has no reserved number, although the device may hold one. */
  readonly lacksNumbers?: true;
  /** Set if the server's run may write rows that neither the arguments nor the device's run name. */
  readonly isOpenEnded?: true;
  /** Digests of the values that the device shows where the mutation replaces or removes values. */
  readonly replaced?: readonly ReplacedValue[];
  /** V140. What its custom mutations have done to rows. */
  readonly effects?: ShownEffects | undefined;
  /** The documents that it creates under a chosen id or with a reserved number, each as its collection and id. */
  readonly creates?: readonly string[] | undefined;
  /** All documents that it creates for certain. */
  readonly introduces?: readonly string[] | undefined;
  /** The shown documents that it upserts, and that must still exist. */
  readonly edits?: readonly string[] | undefined;
}

/** Runs steps to their end, now or later. */
export type StepRunner = (steps: Steps<void>) => unknown;

/** Implemented by `new Engine(manifest, optimistic, resolvers)` in engine.ts. No method throws. */
export interface LocalEngine {
  /** Shows the confirmed rows with the operations replayed, in one step, and then calls the watches that changed. */
  update(update: EngineUpdate): void;
  query(request: LocalRequest): LocalAnswer;
  /** Changes nothing. */
  attempt(operation: QueuedOperation): Trial;
  /** Of an operation on top of what is shown. @returns undefined if the device cannot tell */
  footprintOf(operation: QueuedOperation): Footprint | undefined;
  /** The documents that an operation writes, and those that they then refer to, as far as the device can tell. */
  namedBy(operation: QueuedOperation): readonly string[];
  /** The response keys of removals and writes by filter, which skip a hidden document without an error. */
  lenientKeysOf(request: LocalRequest): readonly string[];
  /** Guesses whether a row belongs to a scope that is not loaded. It ignores `first`, and says no if it cannot tell. */
  matcherOf(scope: LoadedScope): (row: SyncRow) => boolean;
  /**
   * For a query or subscription. Calls the listener with the first answer, and then with each other answer.
   * @param run does the work up to the first answer; by default at once @returns the end of the watch
   */
  watch(request: LocalRequest, listener: (answer: LocalAnswer) => void, run?: StepRunner): () => void;
}
