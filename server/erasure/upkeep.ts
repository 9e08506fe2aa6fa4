/** What every replica does for erasures: it reports late writes, deletes its own files, and competes for the lease. */

import { nextRound, queueFiles } from '../../access/erasure.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { erasureLimits } from '../../common/limits/erasure.ts';
import { jobLimits } from '../../common/limits/jobs.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { Backoff } from '../../replica/environment/timers.ts';
import {
  awaitedErasures,
  carriedCollection,
  erasedFilesCollection,
  erasuresCollection,
  hubErasuresCollection,
  isWhole,
  statesOf,
  tombstoneAt,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { refusedCollection } from '../../replica/values/collections.ts';
import { requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { isErasedCopy } from '../../uploads/erased.ts';
import { attachmentsWith, recordOf } from '../../uploads/records/attachments.ts';
import type { AttachmentService } from '../../uploads/service.ts';
import { watch, writeEach } from '../deciders/records.ts';
import type { Jobs } from '../jobs/jobs.ts';
import { isPassing } from '../jobs/tools.ts';
import { Alarm, wait } from '../jobs/waiting.ts';
import { refusedCopy, tombstoneOfRequest } from './copies.ts';
import { ErasureJob, type JobOptions } from './job.ts';
import { documentsOf, erasureIn, fieldsOf } from './records.ts';

export interface UpkeepOptions extends Omit<JobOptions, 'deleteFiles'> {
  readonly attachments: AttachmentService;
  readonly jobs: Jobs;
}

const watched = [
  erasuresCollection,
  hubErasuresCollection,
  tombstonesCollection,
  erasedFilesCollection,
  refusedCollection,
];

export class ErasureUpkeep {
  readonly #options: UpkeepOptions;
  /** Undefined if all records have to be read. */
  #changed: StoredDocument[] | undefined;
  readonly #endedRequests: StoredDocument[] = [];
  readonly #fileRetries = new Backoff(erasureLimits.fileRetryMilliseconds);

  constructor(options: UpkeepOptions) {
    this.#options = options;
  }

  /** A site that never erases takes no lease, and reads nothing. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { replica, timers, jobs, logger } = this.#options;
    const alarm = new Alarm(timers, signal);
    using _ = watch(replica, watched, (changes) => {
      if (changes === undefined) this.#changed = undefined;
      for (const { after } of changes ?? []) if (after) this.#changed?.push(after);
      alarm.ring();
    });
    replica.erasures.onLateWrite = () => alarm.ring();
    const { reader } = replica.watches;
    const lists = [erasuresCollection, hubErasuresCollection, carriedCollection];
    while (!signal.aborted && lists.every((name) => reader.count(name) === 0))
      await alarm.wait(erasureLimits.retryMilliseconds);
    // Only its end shows whether a key request was for an erased document, or for a new document with that id.
    using _requests = watch(replica, [requestsCollection], (changes) => {
      for (const { before, after } of changes ?? []) if (before && !after) this.#endedRequests.push(before);
      alarm.ring();
    });
    const deleteFiles = (keys: ReadonlySet<string>) => this.#follow([this.#recordsOf(keys)]);
    jobs.run('erasure', (held) => new ErasureJob({ ...this.#options, deleteFiles }, held).run());
    while (!signal.aborted) {
      try {
        await this.#advance(signal);
        await alarm.wait(erasureLimits.retryMilliseconds);
      } catch (err) {
        this.#changed = undefined;
        if (!isPassing(err) && !signal.aborted) logger.error({ err }, 'an erasure has failed here, and is tried again');
        await wait(timers, jobLimits.jobLeaseLookMilliseconds, signal);
      }
    }
  }

  /** Resolves once a restored site may serve. @throws {StoreUnavailableError} the server stops first */
  async repeated(): Promise<void> {
    const { replica, timers, jobs, logger } = this.#options;
    const awaited = awaitedErasures(replica.watches.reader);
    if (awaited !== undefined) logger.info({}, `${awaited}, and is not ready before`);
    while (awaitedErasures(replica.watches.reader) !== undefined)
      if (!(await wait(timers, erasureLimits.lookMilliseconds, jobs.signal)))
        throw new StoreUnavailableError('this replica is stopping');
  }

  /** Resolves once no erasure has documents left that the job can remove. For a test site. */
  async settled(signal: AbortSignal): Promise<void> {
    const { replica, timers } = this.#options;
    const isRemoving = (record: StoredDocument) => {
      const { round, removed, problem } = erasureIn(record.id, record);
      return removed < round && problem === null;
    };
    while (!signal.aborted && [...replica.watches.reader.all(erasuresCollection)].some(isRemoving))
      await wait(timers, erasureLimits.lookMilliseconds, signal);
  }

  async #advance(signal: AbortSignal): Promise<void> {
    const { replica, timers } = this.#options;
    if (this.#changed === undefined) await replica.turns.inBackground(replica.erasures.recover());
    await this.#reportLateWrites();
    const sources = this.#changed ? [this.#changed] : watched.map((name) => documentsOf(replica, name));
    this.#changed = [];
    await this.#follow(sources).catch(async (error: unknown) => {
      await wait(timers, this.#fileRetries.next(), signal);
      throw error;
    });
    this.#fileRetries.reset();
    this.#noteLateRequests();
    await this.#reportLateWrites();
  }

  /** The records of erasures, and their tombstones. */
  async *#recordsOf(keys: ReadonlySet<string>): AsyncGenerator<StoredDocument> {
    const { replica } = this.#options;
    for (const key of keys) {
      const record = replica.watches.reader.get(erasuresCollection, key);
      if (record) yield record;
    }
    for await (const tombstone of documentsOf(replica, tombstonesCollection))
      if (keys.has(String(fieldsOf(tombstone).erasure))) yield tombstone;
  }

  /** Deletes the files and uploads that these records have erased, and notes late writes. */
  async #follow(sources: readonly (Iterable<StoredDocument> | AsyncIterable<StoredDocument>)[]): Promise<void> {
    const { replica, attachments, timers } = this.#options;
    const { reader } = replica.watches;
    const [files, subjects] = [new Set<unknown>(), new Set<unknown>()];
    for (const records of sources)
      for await (const record of records) {
        const { collection, id, sha256, subject, time } = fieldsOf(record);
        const erasedAt = millisecondsOf(Number(time));
        // The collector of unused files deletes the bytes of older erasures.
        if (timers.now() - erasedAt > attachmentLimits.expiredKeepMilliseconds) continue;
        if (record.collection === erasuresCollection && subject && !reader.get(String(collection), String(id)))
          subjects.add(subject);
        else if (typeof sha256 === 'string') {
          // Another attachment may have the same bytes.
          if (attachmentsWith(reader, sha256).next().done) await attachments.eraseBlob(sha256, erasedAt);
          if (recordOf(reader, String(id)) === undefined) files.add(id);
        } else this.#noteIfLate(record);
      }
    if (files.size + subjects.size > 0)
      await attachments.eraseUploads(
        ({ plan, result }) =>
          subjects.has(plan.subject) || files.has(result?.attachment) || isErasedCopy(replica.watches.reader, plan),
      );
  }

  /** A dropped write leaves its files in the queue, and a refused write may hold a new dependent. */
  #noteIfLate(record: StoredDocument): void {
    const { watches, hub } = this.#options.replica;
    if (record.collection === erasedFilesCollection && fieldsOf(record).isLate)
      this.#note(String(fieldsOf(record).erasure));
    if (record.collection !== refusedCollection || hub.status || !watches.reader.get(record.collection, record.id))
      return;
    const states = statesOf(watches.reader);
    for (const { collection, id, owners = [], time } of refusedCopy(this.#options, record).sightings)
      for (const owner of isWhole(states.state(collection, id)) ? [] : owners) {
        const tombstone = tombstoneAt(states, owner, time);
        if (tombstone) this.#note(tombstone.erasure);
      }
  }

  /** A key request that a spoke's backlog brings after the forgetting leaves its values in the hub's log. */
  #noteLateRequests(): void {
    const requests = this.#endedRequests.splice(0);
    if (this.#options.replica.hub.status) return;
    for (const request of requests) {
      const tombstone = tombstoneOfRequest(this.#options, request);
      if (tombstone) this.#note(tombstone.erasure);
    }
  }

  #note(erasure: string): void {
    const { lateWrites } = this.#options.replica.erasures;
    lateWrites.set(erasure, lateWrites.get(erasure) ?? []);
  }

  /**
   * Starts another round of each erasure that got a late write, whose bytes are in the log and must be forgotten too.
   */
  async #reportLateWrites(): Promise<void> {
    const { replica } = this.#options;
    const { lateWrites } = replica.erasures;
    for (const [key, files] of [...lateWrites]) {
      await writeEach(replica, [key], (writer) => {
        nextRound(writer, key);
        queueFiles(writer, key, files);
      });
      // Another late write may have come meanwhile.
      if (lateWrites.get(key) === files) lateWrites.delete(key);
      replica.erasures.save();
    }
  }
}
