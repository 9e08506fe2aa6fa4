/** The work of the lease `erasure`. All its progress is in the log, so any replica continues after a kill. */

import { nextRound, putRecord } from '../../access/erasure.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { erasureLimits } from '../../common/limits/erasure.ts';
import { jobLimits } from '../../common/limits/jobs.ts';
import type { Logger } from '../../common/logger.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { Backoff, type Timers } from '../../replica/environment/timers.ts';
import { each } from '../../replica/environment/turns.ts';
import { erasuresCollection, hubErasuresCollection, statesOf } from '../../replica/erasure/tombstones.ts';
import { HubRecords } from '../../replica/sites/records.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { equalValues } from '../../replica/values/value.ts';
import { constraining } from '../../resolvers/constraints/constrained-writer.ts';
import type { BlobStore } from '../../uploads/blobs/blob-store.ts';
import { FailedCallError } from '../../uploads/blobs/checked-store.ts';
import { Asker } from '../deciders/asker.ts';
import { watch, writeEach } from '../deciders/records.ts';
import { problemOf, shortened } from '../jobs/problems.ts';
import { erasureActor, isPassing, type JobAccess } from '../jobs/tools.ts';
import { Alarm, wait } from '../jobs/waiting.ts';
import { SinkRecords, sinksWithRecords } from '../sinks/records.ts';
import { receiptId, receiptsCollection } from '../sites/erasure-scope.ts';
import { advanceCarried } from './carried.ts';
import { erasedProblem, scrubCopies } from './copies.ts';
import { discardStranded, eraseFiles } from './files.ts';
import { deleteOldVersions, type OldVersionsOptions } from './old-versions.ts';
import { countsOf, perform, planOf, type Task } from './plan.ts';
import {
  documentsOf,
  type Erasure,
  erasureIn,
  fieldsOf,
  followedReferences,
  inBatches,
  lockErasure,
  type Site,
  saveErasure,
} from './records.ts';
import { Survey } from './survey.ts';

export interface JobOptions extends Site, OldVersionsOptions {
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Deletes the files and uploads of these erasures, as far as this replica reaches them. */
  deleteFiles(keys: ReadonlySet<string>): Promise<void>;
}

const watched = [erasuresCollection, hubErasuresCollection];

const bucketActions: Readonly<Record<keyof BlobStore, string>> = {
  put: 's3:PutObject',
  create: 's3:PutObject',
  get: 's3:GetObject',
  stat: 's3:GetObject',
  signedUrl: 's3:GetObject',
  list: 's3:ListBucket',
  delete: 's3:DeleteObject',
};

function problemOfFiles(error: unknown): string {
  const reason =
    error instanceof FailedCallError && error.isDenied
      ? `the store of the attachments denies ${error.method}: give the server that permission (${bucketActions[error.method]} in a bucket)`
      : "if that lasts, see the server's log, and check the store of the attachments";
  return `its files cannot be deleted yet: ${reason}`;
}

type DueStep = 'remove' | 'finish';

export class ErasureJob {
  readonly #options: JobOptions;
  readonly #signal: AbortSignal;
  /** The erasures that may have work. */
  readonly #open = new Set<string>();
  /** When each erasure with a problem is tried again. */
  readonly #retries = new Map<string, number>();
  /** The log whose records were all read. */
  #log: string | undefined;
  /** When the stranded uploads are read again. */
  #nextSweep = 0;
  readonly #fileRetries = new Backoff(erasureLimits.fileRetryMilliseconds);
  /** When files are deleted again after a failure. */
  #nextFileRetry = 0;

  constructor(options: JobOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    const { replica, timers } = this.#options;
    const alarm = new Alarm(timers, this.#signal);
    using _ = watch(replica, watched, (changes) => {
      if (changes === undefined) this.#log = undefined;
      for (const { id } of changes ?? []) this.#open.add(id);
      alarm.ring();
    });
    while (!this.#signal.aborted) {
      await this.#advance().catch((error: unknown) => {
        if (!isPassing(error)) throw error;
      });
      await alarm.wait(this.#open.size > 0 ? erasureLimits.lookMilliseconds : jobLimits.jobLeaseLookMilliseconds);
    }
  }

  async #advance(): Promise<void> {
    const { replica, timers } = this.#options;
    const { reader } = replica.watches;
    await advanceCarried(this.#options, this.#signal);
    if (timers.now() >= this.#nextSweep) {
      this.#nextSweep = timers.now() + erasureLimits.retryMilliseconds;
      await discardStranded(replica, timers.now());
    }
    const log = replica.status.version[0]?.log;
    if (log !== this.#log)
      for (const name of watched) for await (const { id } of documentsOf(replica, name)) this.#open.add(id);
    this.#log = log;
    const due: Record<DueStep, Erasure[]> = { remove: [], finish: [] };
    for (const key of [...this.#open]) {
      const erasure = erasureIn(key, reader.get(erasuresCollection, key));
      const step = await this.#prepare(erasure);
      if (step !== undefined) due[step].push(erasure);
    }
    const { remove: removing, finish: forgotten } = due;
    if (removing.length > 0 && replica.isWhole)
      await this.#remove(removing).catch(async (error: unknown) => {
        if (isPassing(error) || this.#signal.aborted) throw error;
        for (const erasure of removing) await this.#holdUp(erasure, shortened(problemOf(error)));
      });
    // Last, so that a bucket that is away keeps no document from being erased.
    if (forgotten.length > 0 && timers.now() >= this.#nextFileRetry) await this.#finish(forgotten);
  }

  /** Begins another round if the erasure needs one. @returns the step that it takes together with others */
  async #prepare(erasure: Erasure): Promise<DueStep | undefined> {
    const { replica, timers } = this.#options;
    const { key, problem } = erasure;
    const ofHub = fieldsOf(replica.watches.reader.get(hubErasuresCollection, key));
    const follows = Number(ofHub.removedAt ?? erasure.follows);
    const isRecent = timers.now() - millisecondsOf(erasure.removedAt) < attachmentLimits.expiredKeepMilliseconds;
    if (follows !== erasure.follows) await this.#write((writer) => nextRound(writer, key, { follows }));
    else if (erasure.removed < erasure.round) {
      if (problem === null || timers.now() >= (this.#retries.get(key) ?? 0)) return 'remove';
      await this.#tellHub(erasure, problem);
    } else if (isRecent && this.#mayHaveMissed(erasure)) await this.#write((writer) => nextRound(writer, key));
    else if (await this.#isJustForgotten(erasure)) return 'finish';
    return undefined;
  }

  /**
   * A healed log may have late writes that no running replica has noticed. And during a deploy, a replica whose
   * definitions lack a reference may have held the lease.
   */
  #mayHaveMissed({ log, references }: Erasure): boolean {
    if (log !== this.#log) return true;
    return (
      references !== null && followedReferences(this.#options.definitions).some((one) => !references.includes(one))
    );
  }

  /** Also closes an erasure that has no work left. */
  async #isJustForgotten(erasure: Erasure): Promise<boolean> {
    const { isDone, replicas } = this.#options.replica.forgetting.status(erasure.forgetting);
    const isForgotten = erasure.forgotten === erasure.round;
    const left = replicas.find(({ state, problem }) => state !== 'DONE' && (isForgotten || problem !== undefined));
    const obstacle = left && `its replica ${left.name} has not finished: ${left.problem ?? 'start that replica'}`;
    const hasTold = (isForgotten || obstacle !== undefined) && this.#tellHub(erasure, obstacle ?? null);
    if (hasTold) await hasTold;
    else if (isForgotten && (!left || erasure.follows === 0)) this.#open.delete(erasure.key);
    return isDone && !isForgotten;
  }

  /**
   * Reports this spoke's progress to its hub (X9).
   * @param obstacle null once this spoke has finished
   * @returns undefined if the hub knows it already
   */
  #tellHub({ key, follows }: Erasure, obstacle: string | null): Promise<void> | undefined {
    const { hub, watches } = this.#options.replica;
    const spoke = hub.status?.name;
    if (follows === 0 || spoke === undefined) return undefined;
    const told = fieldsOf(watches.reader.get(receiptsCollection, receiptId(key, spoke)));
    if (told.follows === follows && told.obstacle === obstacle) return undefined;
    return this.#write((writer) =>
      putRecord(writer, receiptsCollection, receiptId(key, spoke), { spoke, follows, obstacle }),
    );
  }

  /** An erasure goes on to forgetting once a fresh plan is empty, as writes may add dependents meanwhile. */
  async #remove(erasures: readonly Erasure[]): Promise<void> {
    const { replica } = this.#options;
    const isSettled = erasures.some(({ follows }) => follows > 0) && (await this.#awaitBacklog());
    const ready = erasures.filter(({ follows }) => follows === 0 || isSettled);
    if (ready.length === 0) return;
    const survey = await Survey.of(this.#options);
    const emptied: Erasure[] = [];
    for (const erasure of ready) {
      const tasks = await replica.turns.inBackground(planOf(this.#options, erasure, survey));
      if (tasks.length === 0) emptied.push(erasure);
      let problem: string | undefined;
      for (const batch of inBatches(tasks)) problem = (await this.#perform(erasure, survey, batch)) ?? problem;
      if (problem === undefined) continue;
      // If the app refuses to erase some documents, the bytes of the others are still deleted.
      const { counts } = erasureIn(erasure.key, replica.watches.reader.get(erasuresCollection, erasure.key));
      if (problem !== erasure.problem || !equalValues(counts, erasure.counts))
        await this.#forget([erasure], await Survey.of(this.#options), false);
      await this.#holdUp(erasure, problem);
    }
    if (emptied.length > 0) await this.#forget(emptied, survey, true);
  }

  async #holdUp(erasure: Erasure, problem: string): Promise<void> {
    const { timers, logger } = this.#options;
    logger.error({ problem }, 'an erasure is held up, and is tried again');
    this.#retries.set(erasure.key, timers.now() + erasureLimits.retryMilliseconds);
    if (problem !== erasure.problem) await this.#write((writer) => saveErasure(writer, erasure.key, { problem }));
  }

  /**
   * Waits until the hub has confirmed this spoke's writes. A refresh replays unconfirmed ones (S12), which would make
   * new versions of erased documents.
   */
  async #awaitBacklog(): Promise<boolean> {
    const { replica, timers } = this.#options;
    const { lookMilliseconds, retryMilliseconds } = erasureLimits;
    const hub = new HubRecords(statesOf(replica.watches.reader));
    const { newest } = hub;
    for (let waited = 0; hub.settled < newest && waited < retryMilliseconds; waited += lookMilliseconds)
      if (!(await wait(timers, lookMilliseconds, this.#signal))) return false;
    return hub.settled >= newest;
  }

  /**
   * Erases a batch. One that the app refuses is halved, so a refusal keeps only its own document.
   * @returns the reason of a refusal
   */
  async #perform(erasure: Erasure, survey: Survey, tasks: readonly Task[]): Promise<string | undefined> {
    const site = this.#options;
    const constrained = constraining(site.definitions, new Asker(site.replica, site.definitions));
    function* request(writer: DocumentWriter) {
      const { counts } = lockErasure(writer, erasure.key);
      const performed: Task[] = [];
      yield* each(tasks, (task) => perform(writer, site, erasure, survey, task) && performed.push(task));
      if (performed.length > 0) saveErasure(writer, erasure.key, { counts: countsOf(performed, counts) });
      return [];
    }
    this.#signal.throwIfAborted();
    try {
      await site.access.write(erasureActor, undefined, ({ turns }, requests) =>
        turns.run(constrained(requests).requestInSteps(request)),
      );
      return undefined;
    } catch (error) {
      if (isPassing(error)) throw error;
      const half = Math.floor(tasks.length / 2);
      if (half === 0)
        return `${tasks[0]?.collection} ${JSON.stringify(tasks[0]?.id)} was refused (${shortened(problemOf(error))}): change that document or the check`;
      const first = await this.#perform(erasure, survey, tasks.slice(0, half));
      return (await this.#perform(erasure, survey, tasks.slice(half))) ?? first;
    }
  }

  async #forget(erasures: readonly Erasure[], survey: Survey, isWhole: boolean): Promise<void> {
    const { replica } = this.#options;
    await eraseFiles(replica, erasures, survey);
    await scrubCopies(this.#options, this.#signal);
    for (const sink of sinksWithRecords(replica)) {
      const records = new SinkRecords(replica, sink);
      const { failure } = records.read();
      if (failure) await records.write((notes) => notes.note('failure', { ...failure, problem: erasedProblem }));
    }
    const references = followedReferences(this.#options.definitions);
    const done = { log: this.#log ?? '', references, forgetting: await replica.forgetting.request() };
    await writeEach(replica, erasures, (writer, { key, round }) =>
      saveErasure(writer, key, { ...done, removedAt: writer.time, ...(isWhole && { removed: round, problem: null }) }),
    );
  }

  /** Until the events were rewritten, a sink could make another dead letter of them. */
  async #finish(erasures: readonly Erasure[]): Promise<void> {
    const { replica } = this.#options;
    if (await scrubCopies(this.#options, this.#signal))
      return await writeEach(replica, erasures, (writer, { key }) => nextRound(writer, key));
    if (!(await this.#deleteFiles(erasures))) return;
    const keptVersions = await deleteOldVersions(this.#options, erasures, this.#signal);
    await writeEach(replica, erasures, (writer, { key, round }) =>
      saveErasure(writer, key, { forgotten: round, keptVersions, problem: null }),
    );
  }

  /** Each replica deletes files by itself, but a round ends only once they are gone. @returns whether they are */
  async #deleteFiles(erasures: readonly Erasure[]): Promise<boolean> {
    const { timers, deleteFiles } = this.#options;
    try {
      await deleteFiles(new Set(erasures.map(({ key }) => key)));
      this.#fileRetries.reset();
      return true;
    } catch (error) {
      // The upkeep meets the same fault, and it or the store logs the cause.
      this.#nextFileRetry = timers.now() + this.#fileRetries.next();
      const problem = problemOfFiles(error);
      for (const { key, problem: former } of erasures)
        if (problem !== former) await this.#write((writer) => saveErasure(writer, key, { problem }));
      return false;
    }
  }

  #write(write: (writer: DocumentWriter) => void): Promise<void> {
    return writeEach(this.#options.replica, [undefined], write);
  }
}
