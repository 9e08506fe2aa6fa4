/**
 * Runs one schedule.
 * - The site records the last due time that was run, after the run. So an interrupted run is repeated, and the
 *   transactions of all attempts carry keys made of the schedule's name and the due time.
 * - Due times that pass while nothing can run give one run, for the last of them. The keys of the first may be used
 *   already.
 * - The moment at which an operator asks for a run is one more due time, with keys of its own.
 */

import { scheduleLimits } from '../../common/limits/jobs.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import type { ScheduleDefinition } from '../../definitions/schedules.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { Backoff, type Timers } from '../../replica/environment/timers.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ScheduleReport } from '../../resolvers/inspection.ts';
import { problemOf, shortened } from './problems.ts';
import { type Actor, actorOf, type JobAccess } from './tools.ts';
import { untilAborted, wait } from './waiting.ts';

const collection = '__schedules';

/** Times are milliseconds since 1970. */
type RunRecord = {
  /** No due time up to this one is open. Before the first run, it is the time at which the site got the schedule. */
  readonly doneUpTo?: number;
  readonly succeededAt?: number;
  /** Of the newest run that an operator has asked for, and of the newest such run that is done. */
  readonly askedAt?: number;
  readonly askedDoneAt?: number;
  /** The last attempt that failed. */
  readonly failedAt?: number;
  readonly problem?: string;
};

/** The counts are those of this process, the times those of the site. */
export interface ScheduleFigures extends ScheduleReport {
  readonly runs: number;
  readonly failures: number;
  readonly givenUp: number;
}

export interface ScheduleOptions {
  readonly replica: Pick<Replica, 'read'>;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class Schedule {
  readonly name: string;
  readonly #definition: ScheduleDefinition;
  readonly #options: ScheduleOptions;
  readonly #actor: Actor;
  readonly #here = { runs: 0, failures: 0, givenUp: 0 };

  constructor(definition: ScheduleDefinition, options: ScheduleOptions) {
    this.name = definition.name;
    this.#definition = definition;
    this.#options = options;
    this.#actor = actorOf(`schedule:${definition.name}`);
  }

  figures(): ScheduleFigures {
    const now = this.#options.timers.now();
    const due = this.#asked() ?? this.#definition.dueAfter(this.#recordedTime('doneUpTo') ?? now);
    const problem = this.#recorded('problem');
    return {
      name: this.name,
      pattern: this.#definition.pattern,
      lagSeconds: Math.max(now - (due ?? now), 0) / 1_000,
      dueAtMilliseconds: due,
      succeededAtMilliseconds: this.#recordedTime('succeededAt'),
      failedAtMilliseconds: this.#recordedTime('failedAt'),
      problem: typeof problem === 'string' ? problem : undefined,
      ...this.#here,
    };
  }

  /** @returns the due time of the run, which is that of a run that is still open @throws it cannot be recorded */
  async ask(): Promise<number> {
    const askedAt = this.#asked() ?? this.#options.timers.now();
    await this.#record({ askedAt });
    return askedAt;
  }

  #asked(): number | undefined {
    const askedAt = this.#recordedTime('askedAt');
    return askedAt === this.#recordedTime('askedDoneAt') ? undefined : askedAt;
  }

  /** The work of the lease's holder. @throws the record cannot be written */
  async work(signal: AbortSignal): Promise<void> {
    const { timers } = this.#options;
    const { lookMilliseconds } = scheduleLimits;
    let doneUpTo = this.#recordedTime('doneUpTo') ?? Number.POSITIVE_INFINITY;
    while (!signal.aborted) {
      const now = timers.now();
      if (doneUpTo > now + logLimits.clockDriftMilliseconds) {
        await this.#beginAt(now);
        doneUpTo = now;
        continue;
      }
      const next = this.#definition.dueAfter(doneUpTo) ?? Number.POSITIVE_INFINITY;
      const asked = next > now ? this.#asked() : undefined;
      if (next > now && asked === undefined) {
        await wait(timers, Math.min(next - now, lookMilliseconds), signal);
        continue;
      }
      const due = asked ?? Math.max(next, this.#definition.dueUpTo(now) ?? next);
      const hasSucceeded = await this.#run(due, signal);
      if (!hasSucceeded && signal.aborted) return;
      const done = asked === undefined ? { doneUpTo: due } : { askedDoneAt: due };
      await this.#record(hasSucceeded ? { succeededAt: timers.now(), ...done } : done);
      doneUpTo = done.doneUpTo ?? doneUpTo;
    }
  }

  /**
   * Starts the record at the present time: for a new schedule, and for one whose record is from a clock that was ahead.
   */
  async #beginAt(now: number): Promise<void> {
    const wrong = (['succeededAt', 'failedAt'] as const).filter((field) => (this.#recordedTime(field) ?? 0) > now);
    await this.#record({ doneUpTo: now, ...Object.fromEntries(wrong.map((field) => [field, now])) });
  }

  /** Tries again after a failure, a few times, and only before the next due time. @returns whether it succeeded */
  async #run(due: number, signal: AbortSignal): Promise<boolean> {
    const { timers, logger } = this.#options;
    const dueAt = new Date(due).toISOString();
    const next = this.#definition.dueAfter(due) ?? Number.POSITIVE_INFINITY;
    const backoff = new Backoff(scheduleLimits.retryMilliseconds);
    for (let attempt = 1; ; attempt += 1) {
      const about = { schedule: this.name, dueAt, attempt };
      const delay = backoff.next();
      try {
        await this.#attempt(dueAt, signal);
        this.#here.runs += 1;
        logger.info(about, 'a schedule has run');
        return true;
      } catch (err) {
        if (signal.aborted) return false;
        this.#here.failures += 1;
        // Nothing waits for it: it is for operators, who have the log as well.
        this.#record({ failedAt: timers.now(), problem: shortened(problemOf(err)) }).catch(() => undefined);
        if (attempt === scheduleLimits.attempts || timers.now() + delay >= next) {
          this.#here.givenUp += 1;
          logger.error({ ...about, err }, 'a schedule has failed, and waits for its next due time');
          return false;
        }
        logger.warn({ ...about, err }, 'a schedule has failed, and is tried again');
      }
      if (!(await wait(timers, delay, signal, 'backoff'))) return false;
    }
  }

  /** Ends in time, even if the code hangs. After that, its tools refuse transactions. */
  async #attempt(dueAt: string, stop: AbortSignal): Promise<void> {
    const { timers, access } = this.#options;
    const { run, timeoutMilliseconds } = this.#definition;
    const ended = new AbortController();
    const end = () => ended.abort(stop.reason);
    stop.addEventListener('abort', end);
    const timer = timers.after(timeoutMilliseconds, () =>
      ended.abort(new Error(`it took more than ${timeoutMilliseconds / 1_000} s: do less, or raise timeoutSeconds`)),
    );
    try {
      const { signal } = ended;
      const key = ['schedule', this.name, dueAt];
      await untilAborted(
        access.attempt(this.#actor, key, signal, (tools) => run({ ...tools, dueAt })),
        signal,
      );
    } finally {
      timer[Symbol.dispose]();
      stop.removeEventListener('abort', end);
      ended.abort(new Error('this attempt of the schedule has ended: await all that it does'));
    }
  }

  #recorded(field: keyof RunRecord): unknown {
    using view = this.#options.replica.read();
    const record = view.get(collection, this.name);
    return record && valueAt(record.state, [field]);
  }

  #recordedTime(field: keyof RunRecord): number | undefined {
    const time = this.#recorded(field);
    return typeof time === 'number' ? time : undefined;
  }

  async #record(record: RunRecord): Promise<void> {
    await this.#options.access.write(this.#actor, undefined, (_, transaction) =>
      transaction.request((writer) => writer.upsert(collection, this.name, record, 'MERGE', () => false)),
    );
  }
}
