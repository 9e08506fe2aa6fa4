/** The hub applies `onRemove` to the documents that a spoke did not have when it removed what they refer to. */
import { detach, referenceAt } from '../../access/dependents.ts';
import { OutcomeUnknownError, StoreUnavailableError, UndoUnavailableError } from '../../common/errors.ts';
import { expiryLimits } from '../../common/limits/jobs.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import { stampsInNode } from '../../replica/crdt/document.ts';
import { isRemnant } from '../../replica/crdt/unsettled.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import {
  type Cascade,
  cascadeId,
  cascadeIn,
  cascadesCollection,
  cascadesJob,
} from '../../replica/hub-records/pending-cascades.ts';
import { matching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { undoneRemovalsCollection } from '../../replica/undo/lineage.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { cascadesOf } from '../../resolvers/undo/cascades.ts';
import { undo } from '../../resolvers/undo/undo.ts';
import { actorOf, type JobAccess } from '../jobs/tools.ts';
import { wait } from '../jobs/waiting.ts';

export interface CascadesOptions {
  readonly replica: Pick<Replica, 'read'>;
  readonly definitions: Definitions;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

const actor = actorOf(cascadesJob);

/** The work of the lease `cascades`. @throws {StoreUnavailableError} @throws {OutcomeUnknownError} */
export async function completeCascades(options: CascadesOptions, signal: AbortSignal): Promise<void> {
  const { replica, definitions, access, timers, logger } = options;
  const { lookMilliseconds, retryMilliseconds } = expiryLimits;
  const refused = new Set<string>();
  for (let rest = 0, rested = 0; await wait(timers, rest, signal); rested += rest) {
    if (rested >= retryMilliseconds) {
      refused.clear();
      rested = 0;
    }
    if (definitions.history) await undoCascades(options, refused, signal);
    const open = openCascades(replica, refused);
    rest = open.length > 0 ? 0 : lookMilliseconds;
    for (const cascade of open) {
      if (signal.aborted) return;
      try {
        await access.write(actor, undefined, ({ turns }, transaction) =>
          turns.run(transaction.requestInSteps((writer) => advance(writer, definitions, cascade))),
        );
      } catch (err) {
        if (err instanceof StoreUnavailableError || err instanceof OutcomeUnknownError) throw err;
        refused.add(cascadeId(cascade));
        const { collection, id } = cascade;
        logger.error({ err, collection, id }, "onRemove of a spoke's removal was refused, and is tried again");
      }
    }
  }
}

/** Follows the undo of a spoke's removal, at whichever site that was made. */
async function undoCascades(
  { replica, access, logger }: CascadesOptions,
  refused: Set<string>,
  signal: AbortSignal,
): Promise<void> {
  for (const undone of undoneRemovals(replica).filter((id) => !refused.has(id))) {
    for (const transaction of await access.read(actor, (context) => context.turns.run(cascadesOf(undone, context)))) {
      if (signal.aborted) return;
      try {
        await access.write(actor, undefined, (context) => undo(undefined, { transaction }, context));
      } catch (err) {
        if (err instanceof StoreUnavailableError || err instanceof OutcomeUnknownError) throw err;
        // An erasure may have left nothing to undo.
        if (err instanceof UndoUnavailableError) continue;
        refused.add(undone);
        logger.error({ err, transaction }, "the undo of the hub's onRemove was refused, and is tried again");
      }
    }
    const dropNote = (writer: DocumentWriter) => (writer.remove(undoneRemovalsCollection, undone) ? [undone] : []);
    if (!refused.has(undone)) await access.write(actor, undefined, (_, transaction) => transaction.request(dropNote));
  }
}

function undoneRemovals(replica: CascadesOptions['replica']): readonly string[] {
  using view = replica.read();
  return Array.from(view.all(undoneRemovalsCollection), ({ id }) => id);
}

function openCascades(replica: CascadesOptions['replica'], refused: ReadonlySet<string>): readonly Cascade[] {
  using view = replica.read();
  const open: Cascade[] = [];
  for (const { id, state } of view.all(cascadesCollection))
    if (!refused.has(id) && open.push(cascadeIn(state)) === siteLimits.cascadeDocuments) break;
  return open;
}

/** Takes a bounded part of the dependents. The last part takes the note too. */
function* advance(writer: DocumentWriter, definitions: Definitions, cascade: Cascade): Steps<readonly string[]> {
  const removed = writer.get(cascade.collection, cascade.id);
  const isBack = removed !== undefined && !isRemnant(removed.state);
  let room: number = siteLimits.cascadeDocuments;
  for (const dependents of isBack ? [] : (definitions.get(cascade.collection)?.dependents ?? [])) {
    const { collection, path, onRemove } = dependents;
    const found: StoredDocument[] = [];
    for (const documents of matching(writer, collection, refersTo(path, cascade.id))) {
      if (found.push(...documents.filter((document) => referredBefore(document, path, cascade))) >= room) break;
      yield;
    }
    for (const document of found.slice(0, room)) {
      detach(writer, definitions, document, dependents, cascade.id);
      const next = { collection, id: document.id, time: cascade.time };
      if (onRemove !== 'clear' && definitions.get(collection)?.dependents?.length)
        writer.upsert(cascadesCollection, cascadeId(next), next, 'MERGE', () => false);
      yield;
    }
    room -= found.length;
    if (room <= 0) return [];
  }
  writer.remove(cascadesCollection, cascadeId(cascade));
  return [];
}

/**
 * Whether a reference was written before the removal of its target. As within a site, a later reference stays, and so
 * does a remnant.
 */
function referredBefore(document: StoredDocument, path: Path, { id, time }: Cascade): boolean {
  if (isRemnant(document.state)) return false;
  return stampsInNode(referenceAt(document, path, id)).some((stamp) => stamp.time <= time);
}
