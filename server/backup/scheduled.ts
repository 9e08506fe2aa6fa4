/**
 * The job that makes the backups of BACKUP_SCHEDULE, at the one replica that holds its lease.
 *
 * A schedule deletes only backups of its own series, and refuses a place whose newest backup has another. Otherwise a
 * server that has lost its disk would write empty backups, and a restore would take one of those.
 */

import { backupLimits } from '../../common/limits/backups.ts';
import { scheduleLimits } from '../../common/limits/jobs.ts';
import { problemOf, shortened } from '../jobs/problems.ts';
import { actorOf, type JobAccess } from '../jobs/tools.ts';
import { wait } from '../jobs/waiting.ts';
import { linesOf } from './gaps.ts';
import { backUpHere, type OwnBackupOptions } from './own-backup.ts';
import { attemptAt, type BackupRecord, backupsCollection, readRecord, recordId, type Timetable } from './record.ts';
import type { Written } from './write.ts';

export interface BackupJobOptions extends OwnBackupOptions {
  readonly timetable: Timetable;
  readonly access: JobAccess;
  readonly random: (bytes: number) => Uint8Array;
}

const actor = actorOf('backup');

/** The work of the lease's holder. */
export async function makeBackups(options: BackupJobOptions, signal: AbortSignal): Promise<void> {
  // The former holder may have finished a backup a moment ago.
  await options.replica.catchUp();
  await new BackupJob(options, signal).run();
}

class BackupJob {
  readonly #options: BackupJobOptions;
  readonly #signal: AbortSignal;
  /** It is ahead of the site's record while the site refuses writes, which must not stop its backups. */
  #record: BackupRecord;

  constructor(options: BackupJobOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#record = readRecord(options.replica);
  }

  async run(): Promise<void> {
    const { timers } = this.#options;
    // An operator who has mended the cause of a failure and restarted should see the result at once. An attempt that
    // ended without an outcome keeps its delay, as it may be what has crashed the server.
    const { attempts = 0, attemptedAt = 0, failedAt = 0 } = this.#record;
    if (attempts > 0 && failedAt >= attemptedAt) await this.#attempt();
    while (!this.#signal.aborted) {
      const now = timers.now();
      const delay = attemptAt(this.#record, this.#options.timetable, now) - now;
      if (delay > 0) await wait(timers, Math.min(delay, scheduleLimits.lookMilliseconds), this.#signal);
      else await this.#attempt();
    }
  }

  async #attempt(): Promise<void> {
    const { timers, logger } = this.#options;
    const { place, pattern } = this.#options.timetable;
    const attempts = (this.#record.attempts ?? 0) + 1;
    const attemptedAt = timers.now();
    const first = attempts === 1 && { firstAttemptedAt: attemptedAt };
    await this.#note({ place, pattern, attemptedAt, attempts, ...first });
    try {
      const allowsIncomplete = attempts > backupLimits.backupCompleteAttempts;
      const request = { series: await this.#series(), allowsIncomplete, signal: this.#signal };
      await backUpHere(this.#options, request, (written) => this.#noteBackup(written, attemptedAt));
    } catch (err) {
      if (this.#signal.aborted) return;
      logger.error({ err, place, attempts }, 'a scheduled backup has failed, and is tried again');
      await this.#note({ failedAt: timers.now(), problem: oneLine(problemOf(err)) });
    }
  }

  async #noteBackup({ name, bytes, files, copied, gaps }: Written, begunAt: number): Promise<void> {
    const { timers, logger } = this.#options;
    const { place } = this.#options.timetable;
    const about = { place, backup: name, bytes, files, copied };
    if (gaps.length === 0) logger.info(about, 'a scheduled backup is written');
    else logger.error({ ...about, gaps: linesOf(gaps) }, 'a scheduled backup is incomplete');
    const nextDueAt = this.#options.timetable.dueAfter(begunAt);
    const times = { begunAt, endedAt: timers.now(), ...(nextDueAt !== undefined && { nextDueAt }) };
    const last = { name, place, ...times, bytes, files, gaps: oneLine(linesOf(gaps).join('\n')) };
    await this.#note({ last, attempts: 0, problem: '' });
  }

  /** It is in the site before the first copy is made, so that every backup has it. */
  async #series(): Promise<string> {
    const { replica, random } = this.#options;
    const known = readRecord(replica).series;
    if (known !== undefined) return known;
    const series = Buffer.from(random(8)).toString('hex');
    await this.#write({ series });
    return series;
  }

  async #note(changes: BackupRecord): Promise<void> {
    this.#record = { ...this.#record, ...changes };
    const { series: _, ...all } = this.#record;
    await this.#write(all).catch((err: unknown) => {
      if (!this.#signal.aborted) this.#options.logger.warn({ err }, 'the state of backups could not be recorded');
    });
  }

  async #write(fields: BackupRecord): Promise<void> {
    await this.#options.access.write(actor, undefined, (_, transaction) =>
      transaction.request((writer) => writer.upsert(backupsCollection, recordId, fields, 'MERGE', () => false)),
    );
  }
}

const oneLine = (text: string): string => shortened(text.replaceAll(/\.?\n/g, '. '));
