/** A transaction as it travels (a delta), and its wire operations. */

import type { Path } from '../values/keypath.ts';
import type { Value, ValueObject } from '../values/value.ts';
import type { Backfill, Backfilling } from './backfill.ts';
import type { DocumentState } from './document-node.ts';
import type { Original } from './originals.ts';
import type { QueryCondition } from './query-conditions.ts';
import type { Totals } from './totals.ts';
import type { Context, Earlier, Origin, Time } from './version.ts';

/** The totals of one counter cell that an `assign` or `remove` had seen; the write resets the cell to them. */
export interface Floor extends Totals {
  /** The path of the counter's node, from the root of the document. */
  readonly path: Path;
  readonly origin: Origin;
  readonly birth: number;
}

/** Names a transaction for ever, in whichever log it is. */
export interface DotName {
  readonly origin: Origin;
  readonly number: number;
}

export type WireOperation = Effect & {
  /**
   * M29. The operation covers these dots and its own, whatever its context says. Sorted by origin, then number.
   * Undefined for an ordinary operation.
   */
  readonly observed?: readonly DotName[] | undefined;
  /** Set if an undo restores this entry: the write that first made it (H24). */
  readonly original?: Original | undefined;
  /** Set if a migration writes this entry: the source whose stamp it gets (M39). */
  readonly backfill?: Backfill | undefined;
};

/** `isDefault` marks default data, whose entries have time 0. */
type Effect =
  | {
      readonly kind: 'assign';
      readonly path: Path;
      readonly value: Value;
      readonly floors: readonly Floor[];
      readonly isDefault: boolean;
    }
  | { readonly kind: 'makeMap'; readonly path: Path; readonly isDefault: boolean }
  | {
      readonly kind: 'makeCounter';
      readonly path: Path;
      readonly base: number | undefined;
      readonly isDefault: boolean;
    }
  | {
      readonly kind: 'increment';
      readonly path: Path;
      readonly birth: number;
      readonly before: Totals;
      readonly after: Totals;
      readonly isDefault: boolean;
    }
  | { readonly kind: 'remove'; readonly path: Path; readonly floors: readonly Floor[] };

/** What an operation does, without what its writer had seen: any origin can make it anew. */
export type Intent =
  // H24. An undo names the dots that it drops.
  | (Exclude<Effect, { kind: 'increment' }> & {
      readonly observed: WireOperation['observed'];
      readonly original?: Original;
    })
  | (Extract<Effect, { kind: 'makeMap' | 'makeCounter' }> & Backfilling)
  | { readonly kind: 'assign'; readonly path: Path; readonly value: Value; readonly isDefault: boolean }
  | { readonly kind: 'increment'; readonly path: Path; readonly by: number }
  | { readonly kind: 'remove'; readonly path: Path };

/** A transaction's operations on one document, in order. A delta has at most one of these per document. */
export interface DocumentOperations {
  readonly collection: string;
  readonly id: string;
  readonly operations: readonly WireOperation[];
}

/** The documents or ids that a request returned, as far as the answer to its repetition needs them. */
export type RecordedResult =
  | { readonly kind: 'DOCUMENT' | 'DOCUMENTS'; readonly documents: readonly DocumentName[] }
  | { readonly kind: 'IDS'; readonly ids: readonly string[] };

export interface DocumentName {
  readonly collection: string;
  readonly id: string;
}

export const keyOf = ({ collection, id }: DocumentName): string => `${collection}\0${id}`;

/** Of all transactions with one idempotency key, the first in the log takes effect (M26). */
export interface Idempotency {
  /** 32 hex digits: a hash of the client's key and of the principal that it belongs to. */
  readonly key: string;
  /** 8 hex digits: a hash of the request, as a key belongs to one request. */
  readonly fingerprint: string;
  /** Undefined if they were too large to be recorded. */
  readonly results: readonly RecordedResult[] | undefined;
}

/** C1. A document as a transaction read it: its last writer, and the number of its live entries. */
export interface SeenState {
  readonly origin: Origin;
  readonly number: number;
  readonly entries: number;
}

/** C1. The transaction is void unless the document is as it was seen. */
export interface UnchangedCondition extends DocumentName {
  /** Undefined if the document did not exist. */
  readonly seen: SeenState | undefined;
}

/** The least value that a counter may have. */
export interface Minimum {
  readonly path: Path;
  readonly min: number;
}

/** Names a decrement of the transaction's own origin by its cell, and by the total that it gave that cell. */
export interface Decrement {
  readonly path: Path;
  readonly birth: number;
  readonly down: number;
}

/** C50. The transaction is void if it leaves the document with a counter below its minimum. */
export interface CounterCondition extends DocumentName {
  readonly minimums: readonly Minimum[];
  /** The transaction has seen this decrement while it was undecided, and is void if that one is. */
  readonly follows: Decrement | undefined;
}

export type Condition = UnchangedCondition | CounterCondition | QueryCondition;

export type Numbers = ReadonlyMap<Origin, number>;

/** A document as the hub has it, or why it is not in the spoke's scope. */
export type Listed = DocumentState | 'REMOVED' | 'LEFT';

/**
 * Replaces the documents that its delta names by the hub's states, and changes what the spoke stores about its link
 * (S12).
 */
export interface Refresh {
  /** It is void unless the last refresh that counted had this revision. */
  readonly after: string;
  readonly revision: string;
  readonly settings: ValueObject;
  /** The hub's last numbers of the spoke's origins, as far as they change. */
  readonly confirmed: Numbers;
  /** The last numbers of these origins that the backlog had when the spoke collected the documents of their writes. */
  readonly checked: Numbers;
  /** S15. The greatest numbers among the dots received, as far as they change. */
  readonly seen: Numbers;
  /** One for each document of the delta, in its order. */
  readonly listed: readonly Listed[];
}

export interface Delta {
  readonly origin: Origin;
  readonly number: number;
  readonly context: Context;
  readonly time: Time;
  readonly operations: readonly DocumentOperations[];
  readonly idempotency?: Idempotency | undefined;
  /** 16 hex digits: a hash of the principal who wrote. Undefined if nobody was signed in. */
  readonly author?: string | undefined;
  /** The subject of that principal, in a site that has sinks. */
  readonly subject?: string | undefined;
  /** Undefined for an ordinary transaction. */
  readonly conditions?: readonly Condition[] | undefined;
  /** Undefined for an ordinary transaction. */
  readonly earlier?: Earlier | undefined;
  /** S3. By origin, the greatest number among the dots that it dropped. Undefined unless a spoke made it. */
  readonly observed?: Numbers | undefined;
  readonly refresh?: Refresh | undefined;
  /** 32 hex digits: the transaction that this one takes back. */
  readonly undoes?: string | undefined;
  /** A custom resolver wrote with the rights of the admin, so the user may not undo the transaction. */
  readonly asAdmin?: boolean | undefined;
}
