/** D43. The job that takes a removal to where `migrate` had moved the value. Each replica with the function runs it. */
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { type LateClearing, lateClearingsOf } from '../../definitions/late-clearings.ts';
import { type MissedMove, MissedMoves } from '../../definitions/missed-moves.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { LateRemoval, LateRemovals, PendingRemoval } from '../../replica/migration/late-removals.ts';
import { asStored, type StoredDocument, storedRoot } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { completing, leaving } from '../../replica/undo/completed-moves.ts';
import { lastUndo } from '../../replica/undo/lineage.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { completionAuthor } from '../../replica/versions.ts';
import { actorOf, isPassing, type JobAccess } from './tools.ts';
import { Alarm, wait } from './waiting.ts';

export interface MoveCompletionOptions {
  readonly replica: Pick<Replica, 'versions' | 'read'>;
  readonly definitions: Definitions;
  readonly lateRemovals: LateRemovals;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

const actor = { ...actorOf('migrate'), author: completionAuthor };
/** A late removal ends the rest at once. */
const restMilliseconds = 3_600_000;
const retryMilliseconds = 1_000;
const warning =
  'a write may have cleared a value that migrate has moved, and the moved value stays: check the document, and deploy migrate to all replicas and spokes';

const takenBy = (missed: MissedMove | undefined): readonly Path[] =>
  missed ? [...missed.paths, ...missed.remainders.map(({ path }) => path)] : [];

/** Never rejects. */
export async function completeMoves(options: MoveCompletionOptions, signal: AbortSignal): Promise<void> {
  const { lateRemovals, definitions, timers, logger } = options;
  const alarm = new Alarm(timers, signal);
  lateRemovals.wake = () => alarm.ring();
  while (!signal.aborted)
    try {
      for (const pending of lateRemovals.pending())
        if (definitions.get(pending.collection)?.migrate) await completeAll(options, pending, signal);
      await alarm.wait(restMilliseconds);
    } catch (err) {
      if (!isPassing(err)) logger.error({ err }, 'the removals of moved values cannot be read');
      await wait(timers, isPassing(err) ? retryMilliseconds : restMilliseconds, signal, 'backoff');
    }
}

/** The note stays unless each operation has got its completion or its warning. */
async function completeAll(
  options: MoveCompletionOptions,
  pending: PendingRemoval,
  signal: AbortSignal,
): Promise<void> {
  const { definitions, timers, logger } = options;
  if (signal.aborted) return;
  const { collection, id } = pending;
  const removal = pending.read();
  if (removal === undefined) {
    logger.warn({ collection, id }, warning);
    return pending.finish();
  }
  const definition = definitions.get(collection);
  const clearings = definition ? lateClearingsOf(definition, removal) : [];
  let hasUnknown = clearings.length === 0;
  for (const clearing of clearings) {
    // Requests get a turn between two traces.
    if (!(await wait(timers, 0, signal, 'breather'))) return;
    const fields = { collection, id, path: formatKeypath(clearing.operation.path) };
    try {
      const missed = await complete(options, pending, removal, clearing);
      if (missed?.isInDoubt) logger.warn(fields, warning);
      else hasUnknown ||= takenBy(missed).length === 0;
    } catch (err) {
      if (isPassing(err)) throw err;
      logger.warn({ err, ...fields }, warning);
    }
  }
  if (hasUnknown) pending.shelve(timers.now());
  else pending.finish();
}

async function complete(
  { replica, definitions, access }: MoveCompletionOptions,
  pending: PendingRemoval,
  removal: LateRemoval,
  clearing: LateClearing,
): Promise<MissedMove | undefined> {
  const { collection, id } = removal;
  const definition = definitions.get(collection);
  const moves = definition && new MissedMoves(definition, removal, clearing);
  const findIn = (document: StoredDocument | undefined) =>
    document && pending.isDue() ? moves?.findIn(asStored(document), replica.versions) : undefined;
  using view = replica.read();
  let missed = findIn(view.get(collection, id));
  function write(writer: DocumentWriter): readonly string[] {
    if (definitions.history) {
      // The removal may be undone meanwhile, so the completion requires the record that each undo writes.
      writer.get(lastUndo.collection, lastUndo.id);
      writer.require(lastUndo.collection, lastUndo.id);
    }
    // Of several replicas, only the first may write a remainder.
    if (missed?.remainders.length && writer.get(collection, id)) writer.require(collection, id);
    const document = writer.get(collection, id);
    // Somebody may have edited the node since.
    missed = findIn(document);
    const taken = takenBy(missed);
    if (taken.length === 0) return [];
    const move = { removal: removal.transaction, source: clearing.operation.path, taken };
    const root = storedRoot(document);
    const remainders = missed?.remainders.map((remainder) => leaving(remainder, root)) ?? [];
    writer.beginUndo({ earlier: { time: writer.time, client: undefined } });
    for (const intent of [...completing(move, root), ...remainders]) writer.redo(collection, id, intent);
    return [];
  }
  if (takenBy(missed).length > 0) await access.write(actor, undefined, (_, transaction) => transaction.request(write));
  return missed;
}
