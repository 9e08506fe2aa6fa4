/** D43. The job that takes a removal to where `migrate` had moved the value. Each replica with the function runs it. */
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { MissedMoves } from '../../definitions/missed-moves.ts';
import type { WireOperation } from '../../replica/crdt/delta.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { type LateRemoval, type LateRemovals, missedMoveWarning } from '../../replica/migration/late-removals.ts';
import { asStored, type StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import { actorOf, type JobAccess } from './tools.ts';
import { Alarm, wait } from './waiting.ts';

export interface MoveCompletionOptions {
  readonly replica: Pick<Replica, 'versions' | 'read'>;
  readonly definitions: Definitions;
  readonly lateRemovals: LateRemovals;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

const actor = actorOf('migrate');
/** A late removal ends the rest at once. */
const restMilliseconds = 3_600_000;

/** Never rejects. */
export async function completeMoves(options: MoveCompletionOptions, signal: AbortSignal): Promise<void> {
  const { lateRemovals, timers, logger } = options;
  const alarm = new Alarm(timers, signal);
  lateRemovals.onAdded = () => alarm.ring();
  while (!signal.aborted || lateRemovals.waiting.size > 0) {
    const removal = lateRemovals.waiting.removeOldest();
    if (removal === undefined) {
      await alarm.wait(restMilliseconds);
      continue;
    }
    for (const operation of removal.missed) {
      const fields = { collection: removal.collection, id: removal.id, path: formatKeypath(operation.path) };
      // Requests get a turn between two traces.
      await wait(timers, 0, signal, 'breather');
      try {
        if (!(await complete(options, removal, operation))) logger.warn(fields, missedMoveWarning);
      } catch (err) {
        logger.warn({ err, ...fields }, missedMoveWarning);
      }
    }
  }
}

/** @returns false if a value stays that the writer may have meant */
async function complete(
  { replica, definitions, access }: MoveCompletionOptions,
  removal: LateRemoval,
  operation: WireOperation,
): Promise<boolean> {
  const { collection, id } = removal;
  const definition = definitions.get(collection);
  const moves = definition && new MissedMoves(definition, removal, operation);
  const findIn = (document: StoredDocument | undefined) =>
    document && moves?.findIn(asStored(document), replica.versions);
  using view = replica.read();
  let missed = findIn(view.get(collection, id));
  if (missed?.paths.length)
    await access.write(actor, undefined, (_, transaction) =>
      transaction.request((writer) => {
        // The removal covers all that the transaction sees, and somebody may have edited the node since.
        missed = findIn(writer.get(collection, id));
        for (const path of missed?.paths ?? []) writer.redo(collection, id, { kind: 'remove', path });
        return [];
      }),
    );
  return !missed?.isInDoubt;
}
