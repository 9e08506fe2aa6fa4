/** D43. The logged writes that may have cleared a value which `migrate` had moved. */
import type { DocumentName, DotName, WireOperation } from '../crdt/delta.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Context, Writer } from '../crdt/version.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';

export interface Remover {
  readonly writer: Writer;
  readonly context: Context;
}

/**
 * A new value in a field out of which `migrate` has moved values. Its writer may have meant to replace the moved value.
 */
export interface Replacement extends Pick<Finding, 'arrived'> {
  readonly path: Path;
  /** The dots of the moved entries that its writer had seen. An increment replaces nothing, and has no list. */
  readonly seen?: readonly DotName[] | undefined;
}

/** Leaves one replacement for each keypath. */
export function mergedReplacements(replacements: readonly Replacement[]): readonly Replacement[] {
  const byKeypath = new Map<string, Replacement>();
  for (const { path, seen, arrived } of replacements) {
    const former = byKeypath.get(formatKeypath(path));
    byKeypath.set(formatKeypath(path), {
      path,
      seen: seen && former?.seen ? distinctDots([...former.seen, ...seen]) : (seen ?? former?.seen),
      arrived: distinctDots([...(former?.arrived ?? []), ...arrived]),
    });
  }
  return [...byKeypath.values()];
}

/** What an operation has found at its keypath. */
export interface Finding {
  readonly wasLive: boolean;
  /** True if the writer cannot have missed a move of the map itself, but only of its members. */
  readonly isOnlyForMembers: boolean;
  /** The dots of the client's own values that `migrate` may have moved within their writes. */
  readonly arrived: readonly DotName[];
  /** Set if the keypath had a `Replacement`: the moved entries whose sources that write had seen. */
  readonly replaced?: readonly DotName[] | undefined;
}

export interface LateRemoval extends DocumentName, Remover {
  readonly transaction: string;
  /** The operations that may have missed a value, and a finding for each. */
  readonly missed: readonly WireOperation[];
  readonly findings: readonly Finding[];
  /** The keypaths to which the write has given values. */
  readonly written: readonly Path[];
  /** What the writer knew of the write before its own. */
  readonly lastWrite: Knowledge;
}

/** A late removal that this replica has not completed. */
export interface PendingRemoval {
  readonly collection: string;
  /** Undefined if there was no room for it. */
  readonly id: string | undefined;
  /** Undefined if there was no room for it. */
  read(): LateRemoval | undefined;
  /** False once the removal is undone, or its document is gone. */
  isDue(): boolean;
  finish(): void;
  /** Leaves the removal to the next start, whose function may know more moves. */
  shelve(nowMilliseconds: number): void;
}

/** Connects the notes of a replica with the job that completes them. The replica sets `pending`, the job `wake`. */
export class LateRemovals {
  pending: () => readonly PendingRemoval[] = () => [];
  /** Is called while the replica applies a transaction, so it must do no work. */
  wake: () => void = () => {};
}

/** A writer may know an `unconfirmed` write without the state that the log has made of it. */
export type Knowledge = 'unseen' | 'unconfirmed' | 'seen';

export function knowledgeOf({ writer, context }: Remover, write: Stamp): Knowledge {
  if (!writer.covers(write)) return 'unseen';
  if (write.log === context.log && write.position <= context.position) return 'seen';
  return spokeOf(write.origin) === spokeOf(writer.origin) ? 'unconfirmed' : 'seen';
}

export const hadSeen = ({ writer }: Remover, { observed }: WireOperation, stamp: Stamp): boolean =>
  observed ? isAmong(observed, stamp) : writer.covers(stamp);
