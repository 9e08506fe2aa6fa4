/** H35. The job that takes out of documents what only a concurrent undo has saved from a removal. */
import { putRecord } from '../../access/erasure.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import { undoLimits } from '../../common/limits/history.ts';
import type { Logger } from '../../common/logger.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { cascadeId, cascadesCollection } from '../../replica/hub-records/pending-cascades.ts';
import { spokeOf } from '../../replica/names/spoke-names.ts';
import { storedRoot } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { type Completion, ConcurrentRemovals } from '../../replica/undo/concurrent-removals.ts';
import { lastUndo } from '../../replica/undo/lineage.ts';
import { completionAuthor, type Versions } from '../../replica/versions.ts';
import type { Context } from '../../resolvers/context.ts';
import { mayHaveCascaded } from '../../resolvers/undo/cascades.ts';
import type { Jobs } from './jobs.ts';
import { actorOf, isPassing, type JobAccess } from './tools.ts';
import { wait } from './waiting.ts';

export interface RemovalCompletionOptions {
  readonly replica: Pick<Replica, 'versions' | 'turns'>;
  readonly jobs: Pick<Jobs, 'run'>;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

type Arrivals = DocumentName & { readonly numbers: Set<number> };

const actor = { ...actorOf('undo'), author: completionAuthor };
const refused =
  'an undo has restored what a concurrent write removed, and the site may not remove it again: check the document';

/** A site takes the lease only once its history has something to look at. Never rejects. */
export async function startCompletingRemovals(options: RemovalCompletionOptions, signal: AbortSignal): Promise<void> {
  const { replica, timers, jobs } = options;
  while (await wait(timers, undoLimits.lookMilliseconds, signal))
    if (mayHaveWork(replica)) return jobs.run('undo', (held) => completeRemovals(options, held));
}

function mayHaveWork(replica: RemovalCompletionOptions['replica']): boolean {
  try {
    const [oldest] = replica.versions.undosAndOutlivedAfter(0);
    return oldest !== undefined;
  } catch (error) {
    // The holder of the lease meets any other error again, and reports it.
    return !(error instanceof StoreUnavailableError);
  }
}

/** A completion can be repeated, so each holder begins with the oldest version, and nobody stores a cursor. */
async function completeRemovals(options: RemovalCompletionOptions, signal: AbortSignal): Promise<void> {
  const { replica, access, timers, logger } = options;
  const { versions, turns } = replica;
  let done = 0;
  do {
    const { documents, last } = await turns.inBackground(arrivalsAfter(versions, done));
    const removals = new ConcurrentRemovals(versions);
    for (const { numbers, ...document } of documents) {
      if (signal.aborted) return;
      // M29. In a shared transaction, a completion would drop what the completion before it wrote.
      for (const completion of await turns.inBackground(removals.completionsOf(document, numbers)))
        try {
          await access.write(actor, undefined, (context, transaction) =>
            transaction.request((writer) => complete(writer, document, completion, context)),
          );
        } catch (err) {
          if (isPassing(err)) throw err;
          logger.error({ err, ...document }, refused);
        }
    }
    done = last;
  } while (await wait(timers, undoLimits.lookMilliseconds, signal));
}

/** Takes whole transactions, until it has `undoLimits.searchedVersions` documents. */
function* arrivalsAfter(versions: Versions, done: number): Steps<{ documents: Iterable<Arrivals>; last: number }> {
  const documents = new Map<string, Arrivals>();
  let last = done;
  for (const { collection, id, number, firstNumber } of versions.undosAndOutlivedAfter(done)) {
    if (documents.size >= undoLimits.searchedVersions && firstNumber > last) break;
    const arrivals = documents.get(keyOf({ collection, id })) ?? { collection, id, numbers: new Set<number>() };
    arrivals.numbers.add(number);
    documents.set(keyOf(arrivals), arrivals);
    last = number;
    yield;
  }
  return { documents: documents.values(), last };
}

function complete(
  writer: DocumentWriter,
  { collection, id }: DocumentName,
  { leftovers, removal }: Completion,
  context: Context,
): readonly string[] {
  // The removal may be undone meanwhile, so the completion requires the record that each undo writes.
  writer.get(lastUndo.collection, lastUndo.id);
  writer.require(lastUndo.collection, lastUndo.id);
  const [undo] = removal ? context.replica.versions.undosOf(removal.transaction) : [];
  const operations = [...leftovers.operationsOn(storedRoot(writer.stored(collection, id)))];
  if (undo !== undefined || operations.length === 0) return [];
  writer.beginUndo({ earlier: { time: writer.time, client: undefined } });
  writer.restore(collection, id, operations);
  const isRemoved = operations.some(({ path }) => path.length === 0);
  // The hub's cascade of the spoke's removal found the document whole and did nothing, so it must run again.
  if (isRemoved && removal && spokeOf(removal.writer.origin) && mayHaveCascaded(collection, context))
    putRecord(writer, cascadesCollection, cascadeId({ collection, id }), { collection, id, time: removal.writer.time });
  return [];
}
