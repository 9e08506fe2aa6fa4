/** D43. Notes the logged writes that clear a missing value in a document with moved values. */
import { migrationLimits } from '../../common/limits/migrations.ts';
import type { Logger } from '../../common/logger.ts';
import { hasBackfills, isMoved } from '../crdt/backfill.ts';
import { type Delta, type DocumentName, type DocumentOperations, keyOf, type WireOperation } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { liveEntries } from '../crdt/live-entries.ts';
import { isLive, nodeAt } from '../crdt/node.ts';
import type { Ancestry, Context, LogId, Position, Writer } from '../crdt/version.ts';
import { DeltaWriter } from '../crdt/writers.ts';
import { Queue } from '../values/queue.ts';

interface LoggedTransaction {
  readonly delta: Delta;
  readonly position: Position;
  readonly isVoid: boolean;
  /** The documents that the transaction has written. */
  readonly after: readonly (DocumentName & { readonly before: DocumentState | undefined })[];
}

export interface LateRemoval extends DocumentOperations {
  /** The operations that have found nothing to clear. */
  readonly missed: readonly WireOperation[];
  /** The document as the write has found it in the log. */
  readonly state: DocumentState;
  readonly writer: Writer;
  readonly context: Context;
}

export const missedMoveWarning =
  'a write may have cleared a value that migrate has moved, and the moved value stays: check the document, and deploy migrate to all replicas and spokes';

export const isClearing = (operation: WireOperation): boolean =>
  operation.kind === 'remove' || (operation.kind === 'assign' && operation.value === null && !operation.isDefault);

const mayHaveMissed = (operation: WireOperation): boolean =>
  isClearing(operation) && operation.path.length > 0 && operation.observed?.length !== 0;

export class LateRemovals {
  readonly waiting = new Queue<LateRemoval>();
  /** Is called while the replica applies a transaction, so it must only wake the work. */
  onAdded: (() => void) | undefined;
  readonly #collections: ReadonlySet<string>;
  readonly #logger: Logger;

  /** @param collections those that have `migrate` */
  constructor(collections: readonly string[], logger: Logger) {
    this.#collections = new Set(collections);
    this.#logger = logger;
  }

  note({ delta, after, position, isVoid }: LoggedTransaction, log: LogId, ancestry: Ancestry): void {
    if (isVoid || delta.undoes !== undefined) return;
    let states: ReadonlyMap<string, DocumentState | undefined> | undefined;
    for (const touched of delta.operations) {
      const { collection, id, operations } = touched;
      // The writer of a backfill has the function.
      if (!this.#collections.has(collection) || !operations.some(mayHaveMissed) || hasBackfills(touched)) continue;
      states ??= new Map(after.map((record) => [keyOf(record), record.before]));
      const state = states.get(keyOf(touched));
      if (state === undefined) continue;
      const missed = operations.filter(
        (operation) => mayHaveMissed(operation) && !isLive(nodeAt(state.root, operation.path)),
      );
      if (missed.length === 0 || !liveEntries(state.root, []).some(({ stamp }) => isMoved(stamp))) continue;
      if (missed.length > migrationLimits.migrateTrials || this.waiting.size >= migrationLimits.lateRemovals) {
        this.#logger.warn({ collection, id }, missedMoveWarning);
        continue;
      }
      const writer = new DeltaWriter(delta, ancestry, { log, position });
      this.waiting.add({ collection, id, operations, missed, state, writer, context: delta.context });
      this.onAdded?.();
    }
  }
}
