/** D43. Tells the logged writes that clear a missing value in a document with moved values. */
import { hasBackfills, isMoved } from '../crdt/backfill.ts';
import type { DocumentName, DocumentOperations, WireOperation } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { liveEntries } from '../crdt/live-entries.ts';
import { isLive, nodeAt } from '../crdt/node.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Context, Writer } from '../crdt/version.ts';
import { spokeOf } from '../names/spoke-names.ts';
import type { Path } from '../values/keypath.ts';

export interface Remover {
  readonly writer: Writer;
  readonly context: Context;
}

export interface LateRemoval extends DocumentName, Remover {
  readonly transaction: string;
  /** The operations that have found nothing to clear. */
  readonly missed: readonly WireOperation[];
  /** The keypaths to which the write has given values. */
  readonly written: readonly Path[];
  /** What the writer knew of the write before its own. */
  readonly lastWrite: Knowledge;
}

/** D44. A late removal that this replica has not completed. */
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

const isClearing = (operation: WireOperation): boolean =>
  operation.kind === 'remove' || (operation.kind === 'assign' && operation.value === null && !operation.isDefault);

export const mayHaveMissed = (operation: WireOperation): boolean =>
  isClearing(operation) && operation.path.length > 0 && operation.observed?.length !== 0;

/** D40. A discard counts in a former spelling, even if its writer had seen the new spelling. */
const mayBeDiscard = ({ kind, path }: WireOperation): boolean => kind === 'remove' && path.length > 1;

/** @param state the document as the write has found it @returns undefined if the write has missed no moved value */
export function lateRemovalIn(
  touched: DocumentOperations,
  state: DocumentState,
  remover: Remover,
): Pick<LateRemoval, 'missed' | 'written' | 'lastWrite'> | undefined {
  const { operations } = touched;
  const lastWrite = knowledgeOf(remover, state.lastStamp);
  const missed = operations
    .filter((operation) => mayHaveMissed(operation) && !isLive(nodeAt(state.root, operation.path)))
    .filter((operation) => lastWrite !== 'seen' || operation.observed || mayBeDiscard(operation));
  // The writer of a backfill has the function.
  if (missed.length === 0 || hasBackfills(touched)) return undefined;
  if (!liveEntries(state.root, []).some(({ stamp }) => isMoved(stamp))) return undefined;
  const written = operations.filter((operation) => !isClearing(operation) && operation.kind !== 'makeMap');
  return { missed, written: written.map(({ path }) => path), lastWrite };
}
