/** Checked schedules. */
import type { RunsAt } from './runs-at.ts';
import type { Callback } from './sinks.ts';

/** Times are milliseconds since 1970. */
export interface ScheduleDefinition {
  readonly name: string;
  /** With its time zone, for operators. */
  readonly pattern: string;
  readonly runsAt: RunsAt;
  readonly run: Callback;
  readonly timeoutMilliseconds: number;
  /** The first due time after a time; undefined if there is none. */
  dueAfter(time: number): number | undefined;
  /** The last due time up to a time; undefined if there is none. */
  dueUpTo(time: number): number | undefined;
}
