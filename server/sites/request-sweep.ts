/** Drops what a hub has noted about requests, once no spoke can bring a related write or a limit is reached. */
import { putRecord } from '../../access/erasure.ts';
import { expiryLimits } from '../../common/limits/jobs.ts';
import { requestRecordLimits } from '../../common/limits/transactions.ts';
import type { Logger } from '../../common/logger.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import { readPage } from '../../replica/query/pages/page.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { clientWritesCollection } from '../../replica/sites/requests/client-writes.ts';
import { notesIn } from '../../replica/sites/requests/notes.ts';
import { horizonId, horizonIn, requestRecordsCollection } from '../../replica/sites/requests/request-records.ts';
import { secondRunsCollection } from '../../replica/sites/requests/second-runs.ts';
import { seenElsewhereCollection } from '../../replica/sites/requests/seen-elsewhere.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { Links } from '../../resolvers/link-status.ts';
import { writeEach } from '../deciders/records.ts';
import { wait } from '../jobs/waiting.ts';

export interface RequestSweepOptions {
  readonly replica: Replica;
  readonly links: Pick<Links, 'spokes'>;
  readonly timers: Timers;
  readonly logger: Logger;
}

const minute = 60_000;

const overdue =
  'the hub drops idempotency keys that an absent spoke may still bring, so a retried mutation may count twice: reconnect the spoke, or forget it';

/** The work of the lease `requests`. */
export async function sweepRequests(options: RequestSweepOptions, signal: AbortSignal): Promise<void> {
  while (await wait(options.timers, requestRecordLimits.sweepMilliseconds, signal))
    await dropOldRequests(options, signal);
}

export async function dropOldRequests(options: RequestSweepOptions, signal: AbortSignal): Promise<void> {
  const { replica, links, timers, logger } = options;
  const spokes = links.spokes();
  const longestLag = spokes.reduce((most, { lagSeconds }) => Math.max(most, lagSeconds * 1_000), 0);
  const needlessUntil = timers.now() - longestLag - requestRecordLimits.keptMilliseconds;
  const until = Math.max(needlessUntil, await timeBeyondLimits(options, signal));
  let newest = 0;
  for await (const records of oldPagesOf(options, requestRecordsCollection, until, signal)) {
    newest = Math.max(newest, ...records.map(timeOf));
    await writeEach(replica, [newest], (writer, time) => raiseHorizon(writer, time, time > needlessUntil));
    await writeEach(replica, records, (writer, record) => removeIfOld(writer, record, until));
  }
  for (const collection of [clientWritesCollection, secondRunsCollection, seenElsewhereCollection])
    for await (const notes of oldPagesOf(options, collection, until, signal))
      await writeEach(replica, notes, (writer, note) => removeIfOld(writer, note, until));
  const slowest = spokes.filter(({ lagSeconds }) => lagSeconds * 1_000 === longestLag).map(({ name }) => name);
  if (newest > needlessUntil) logger.warn({ spokes: slowest }, overdue);
}

/** The time up to which records are too old, or too many, to be kept for any spoke. */
async function timeBeyondLimits(options: RequestSweepOptions, signal: AbortSignal): Promise<number> {
  const tooOld = options.timers.now() - requestRecordLimits.longestMilliseconds;
  const countsByMinute = new Map<number, number>();
  for await (const records of pagesOf(options, requestRecordsCollection, signal))
    for (const time of records.map(timeOf).filter(Number.isFinite)) {
      const end = Math.ceil(time / minute) * minute;
      countsByMinute.set(end, (countsByMinute.get(end) ?? 0) + 1);
    }
  let newer = 0;
  for (const [end, count] of [...countsByMinute].sort(([a], [b]) => b - a)) {
    newer += count;
    if (newer > requestRecordLimits.records) return Math.max(end, tooOld);
  }
  return tooOld;
}

/** Of the newest note. The horizon has none, and stays for ever. */
function timeOf({ state }: StoredDocument): number {
  const times = notesIn(state).map(({ atMilliseconds }) => atMilliseconds);
  return times.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...times);
}

function removeIfOld(writer: DocumentWriter, { collection, id }: StoredDocument, until: number): void {
  const document = writer.get(collection, id);
  if (document && timeOf(document) <= until) writer.remove(collection, id);
}

function raiseHorizon(writer: DocumentWriter, time: number, isOverdue: boolean): void {
  const former = horizonIn(writer.get(requestRecordsCollection, horizonId)?.state);
  const droppedUntil = Math.max(former.droppedUntil, time);
  const overdueUntil = Math.max(former.overdueUntil, isOverdue ? time : 0);
  putRecord(writer, requestRecordsCollection, horizonId, { droppedUntil, overdueUntil });
}

async function* pagesOf({ replica }: RequestSweepOptions, collection: string, signal: AbortSignal) {
  for (let after: string | undefined; !signal.aborted;) {
    const request = { collection, filter: undefined, order: [], first: expiryLimits.batch, after };
    const view = replica.read();
    const { documents } = await replica.turns.inBackground(readPage(view, request)).finally(() => view.close());
    const last = documents.at(-1);
    if (last === undefined) return;
    after = cursorOf(last, []);
    yield documents;
  }
}

async function* oldPagesOf(options: RequestSweepOptions, collection: string, until: number, signal: AbortSignal) {
  for await (const documents of pagesOf(options, collection, signal)) {
    const old = documents.filter((document) => timeOf(document) <= until);
    if (old.length > 0) yield old;
  }
}
