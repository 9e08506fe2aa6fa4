/**
 * The language of schedules, which run own code at fixed times: docs/guide/schedules.md.
 * The function only creates plain data; definitions/check-schedules.ts checks it.
 */
import type { Sources } from './document-types.ts';
import type { JobTools } from './job-tools.ts';
import type { RunsAt } from './runs-at.ts';

/** Ties a schedule to the collections of its file; no value has it. */
declare const collectionsOf: unique symbol;

export interface ScheduleTools<Collections extends Sources> extends JobTools<Collections> {
  /** The time for which it runs, the same in each attempt: `2026-02-28T03:00:00.000Z`. */
  readonly dueAt: string;
}

export interface ScheduleOptions {
  /** That of the pattern, such as `Europe/Berlin`. UTC by default. */
  readonly timeZone?: string | undefined;
  /** An attempt that takes longer has failed. 600 by default. */
  readonly timeoutSeconds?: number | undefined;
  /** The linked sites that run it. By default `hub`. */
  readonly runsAt?: RunsAt | undefined;
}

export interface ScheduleSource<Collections extends Sources = Sources> {
  readonly kind: 'schedule';
  readonly pattern: unknown;
  readonly run: unknown;
  readonly options: unknown;
  readonly [collectionsOf]?: Collections;
}

/**
 * Calls a function of yours at fixed times, at one replica. If it throws, it is called again a few times.
 * @param pattern as for cron: `0 3 * * *` is each day at three
 */
export const schedule = <Collections extends Sources>(
  pattern: string,
  run: (tools: ScheduleTools<Collections>) => unknown,
  options?: ScheduleOptions,
): ScheduleSource<Collections> => ({ kind: 'schedule', pattern, run, options });
