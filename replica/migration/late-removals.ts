/** D43. Tells the logged writes that clear a missing value in a document with moved values. */
import { hasBackfills, isMoved } from '../crdt/backfill.ts';
import type { DocumentName, DocumentOperations, WireOperation } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { liveEntries } from '../crdt/live-entries.ts';
import { isLive, nodeAt } from '../crdt/node.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Context, Writer } from '../crdt/version.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';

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

/** A function may take `""`, 0 or false for no value. */
const isBlanking = (operation: WireOperation): boolean =>
  operation.kind === 'assign' && !operation.value && !operation.isDefault;

/** D33. The keys of the fields in which a write clears its own values: its function has moved these. */
function fieldsMovedBy(operations: readonly WireOperation[]): ReadonlySet<string | undefined> {
  const written = new Set<string>();
  const keys = new Set<string | undefined>();
  for (const operation of operations) {
    const { path } = operation;
    if (isValue(operation)) for (const depth of path.keys()) written.add(formatKeypath(path.slice(0, depth + 1)));
    else if (isClearing(operation) && written.has(formatKeypath(path))) keys.add(path[0]);
  }
  return keys;
}

const isValue = (operation: WireOperation): boolean => !isClearing(operation) && operation.kind !== 'makeMap';

export const mayHaveMissed = (operation: WireOperation): boolean =>
  (isClearing(operation) || isBlanking(operation)) && operation.path.length > 0 && operation.observed?.length !== 0;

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
  const followed = fieldsMovedBy(operations);
  const open = missed.filter(({ path }) => !followed.has(path[0]));
  const written = operations.filter(isValue).map(({ path }) => path);
  return open.length === 0 ? undefined : { missed: open, written, lastWrite };
}
