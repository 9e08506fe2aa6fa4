/** The erasures that a restore has carried into a backup's store, and that the job repeats. */
import { endedAtSpokeCollection } from '../../access/ended-sessions.ts';
import { nextRound, putRecord, queueFiles, requestErasure } from '../../access/erasure.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { Time } from '../../replica/crdt/version.ts';
import { each } from '../../replica/environment/turns.ts';
import { carriedCollection, erasuresCollection, tombstoneId } from '../../replica/erasure/tombstones.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { attachmentsCollection, endedSessionsCollection } from '../../replica/values/collections.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { constraining } from '../../resolvers/constraints/constrained-writer.ts';
import { Asker } from '../deciders/asker.ts';
import { writeEach } from '../deciders/records.ts';
import { erasureActor } from '../jobs/tools.ts';
import { countsOf, perform } from './plan.ts';
import { documentsOf, erasureIn, fieldsOf, inBatches, lockErasure, type Site, saveErasure } from './records.ts';
import { Survey } from './survey.ts';

/** A document or an attachment that was erased. */
export interface Erased extends DocumentName {
  /** The id of the erasure's record. */
  readonly erasure: string;
  /** When the erasure was requested; 0 if that is unknown. */
  readonly time: Time;
  readonly subject: string | null;
}

export const erasedOf = ({ collection, id, erasure, time, subject }: ValueObject): Erased => ({
  collection: String(collection),
  id: String(id),
  erasure: String(erasure),
  time: Number(time),
  subject: typeof subject === 'string' ? subject : null,
});

/** Whether the erasure began with this document. */
export const isFirst = (erased: Erased): boolean => tombstoneId(erased) === erased.erasure;

export function carry(replica: Replica, list: readonly Erased[]): Promise<void> {
  return writeEach(replica, list, (writer, erased) =>
    putRecord(writer, carriedCollection, tombstoneId(erased), { ...erased, isRepeated: false }),
  );
}

/** Repeats what is carried, and takes off the list what no reader can get any more. */
export async function advanceCarried(site: Site, signal: AbortSignal): Promise<void> {
  const { replica } = site;
  const due: Erased[] = [];
  const over: string[] = [];
  for await (const record of documentsOf(replica, carriedCollection)) {
    const fields = fieldsOf(record);
    if (!fields.isRepeated) due.push(erasedOf(fields));
    else if (isOver(replica, String(fields.erasure))) over.push(record.id);
  }
  await writeEach(replica, over, (writer, id) => writer.remove(carriedCollection, id));
  if (due.length === 0) return;
  const survey = await Survey.of(site);
  // A dependent's tombstone needs the record that the request writes.
  for (const batch of inBatches([...due.filter(isFirst), ...due.filter((erased) => !isFirst(erased))])) {
    signal.throwIfAborted();
    await repeatAll(site, survey, batch);
  }
}

/** Events have their values until a replica forgets. A problem must not keep the whole site closed. */
function isOver({ watches, forgetting }: Replica, key: string): boolean {
  const erasure = erasureIn(key, watches.reader.get(erasuresCollection, key));
  if (erasure.removed < erasure.round && erasure.problem === null) return false;
  const { replicas } = forgetting.status(erasure.forgetting);
  return replicas.every(({ state, problem }) => state !== 'WORKING' || problem !== undefined);
}

/** The commit skips `beforeCommit`, which has allowed these removals in a later state than the backup's. */
async function repeatAll(site: Site, survey: Survey, batch: readonly Erased[]): Promise<void> {
  const { replica, definitions } = site;
  const constrained = constraining(definitions, new Asker(replica, definitions));
  function* request(writer: DocumentWriter) {
    yield* each(batch, (erased) => repeat(writer, site, survey, erased));
    return [];
  }
  const transaction = replica.begin();
  try {
    await replica.turns.inBackground(constrained(transaction).requestInSteps(request));
    (await replica.commit(transaction, erasureActor.author)).again?.close();
  } finally {
    transaction.close();
  }
}

function repeat(writer: DocumentWriter, site: Site, survey: Survey, erased: Erased): void {
  const { erasure: key, subject } = erased;
  const id = tombstoneId(erased);
  writer.require(carriedCollection, id);
  if (fieldsOf(writer.stored(carriedCollection, id)).isRepeated !== false) return;
  putRecord(writer, carriedCollection, id, { isRepeated: true });
  if (isFirst(erased)) {
    requestErasure(writer, erased, subject ?? undefined);
    // With a new time, the next restore would take this for a second erasure of the id.
    if (erased.time > 0) saveErasure(writer, key, { time: Math.min(erased.time, writer.time) });
    const sessions = site.replica.hub.status ? endedAtSpokeCollection : endedSessionsCollection;
    if (subject !== null) putRecord(writer, sessions, subject, {});
    return;
  }
  const erasure = lockErasure(writer, key);
  if (erasure.removed === erasure.round) nextRound(writer, key);
  if (erased.collection === attachmentsCollection) queueFiles(writer, key, [erased.id]);
  else if (perform(writer, site, erasure, survey, erased))
    saveErasure(writer, key, { counts: countsOf([erased], erasure.counts) });
}
