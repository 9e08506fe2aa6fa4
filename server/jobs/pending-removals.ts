/**
 * The job that applies `onRemove` to the dependents that a large removal has left behind.
 *
 * It removes a document only after that document's own dependents. So references still lead from each remaining one to
 * the removed document, and the filters that hide them need no change. The hub's job for its spokes' removals is
 * separate because it works in the opposite order, on which an undo relies.
 */
import {
  dropPending,
  type PendingRemoval,
  pendingRemovalsCollection,
  pendingRemovalsIn,
} from '../../access/pending-removals.ts';
import { removalLimits } from '../../common/limits/jobs.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { cascadesJob } from '../../replica/hub-records/pending-cascades.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { watch } from '../deciders/records.ts';
import type { Jobs } from './jobs.ts';
import { RemovalBatch } from './removal-batch.ts';
import { actorOf, isPassing, type JobAccess } from './tools.ts';
import { Alarm } from './waiting.ts';

export interface PendingRemovalOptions {
  readonly replica: Pick<Replica, 'watches'>;
  readonly definitions: Definitions;
  readonly jobs: Pick<Jobs, 'run' | 'signal'>;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

const actor = actorOf(cascadesJob);

const refused = 'a dependent of a removed document could not be removed or cleared: the server tries again';

/** Each replica asks for the lease once the site has such a removal, so any of them can finish it. */
export function followPendingRemovals(options: PendingRemovalOptions): void {
  const { replica, jobs } = options;
  const watching = watch(replica, [pendingRemovalsCollection], () => queueMicrotask(startIfNeeded));
  let isStarted = false;
  function startIfNeeded(): void {
    if (isStarted || jobs.signal.aborted) return;
    if (replica.watches.reader.count(pendingRemovalsCollection) === 0) return;
    isStarted = true;
    watching[Symbol.dispose]();
    jobs.run('removals', (signal) => work(options, signal));
  }
  startIfNeeded();
}

/** The notes and the remaining dependents are all its state, so a new holder of the lease simply begins. */
async function work(options: PendingRemovalOptions, signal: AbortSignal): Promise<void> {
  const { replica, timers } = options;
  const alarm = new Alarm(timers, signal);
  using _ = watch(replica, [pendingRemovalsCollection], () => alarm.ring());
  while (!signal.aborted) {
    const finished: PendingRemoval[] = [];
    for (const removal of pendingRemovalsIn(replica.watches.reader))
      if (await finish(options, removal, signal)) finished.push(removal);
    // The notes go together, because each change of them may change what users can read.
    if (finished.length > 0 && !signal.aborted) await write(options, (writer) => dropAll(writer, options, finished));
    await alarm.wait(removalLimits.retryMilliseconds);
  }
}

/** @returns false if a batch was refused, or if the lease has ended */
async function finish(options: PendingRemovalOptions, removal: PendingRemoval, signal: AbortSignal): Promise<boolean> {
  const { definitions, logger } = options;
  try {
    while (!signal.aborted)
      if (await write(options, (writer) => new RemovalBatch(writer, definitions).advance(removal))) return true;
  } catch (err) {
    if (isPassing(err)) throw err;
    logger.error({ err, collection: removal.collection, id: removal.id }, refused);
  }
  return false;
}

/** It looks once more, as a user may have added a dependent meanwhile. */
function* dropAll(writer: DocumentWriter, { definitions }: PendingRemovalOptions, removals: readonly PendingRemoval[]) {
  const batch = new RemovalBatch(writer, definitions);
  for (const removal of removals) if (yield* batch.advance(removal)) dropPending(writer, removal);
}

/** @returns the result of the run that was committed */
async function write<Result>(
  { access }: PendingRemovalOptions,
  steps: (writer: DocumentWriter) => Steps<Result>,
): Promise<Result | undefined> {
  let result: Result | undefined;
  await access.write(actor, undefined, ({ turns }, transaction) =>
    turns.run(
      transaction.requestInSteps(function* (writer) {
        result = yield* steps(writer);
        return [];
      }),
    ),
  );
  return result;
}
