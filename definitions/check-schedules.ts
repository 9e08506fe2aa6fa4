/** Checks the option `schedules`. croner reads the patterns; its timers are not used, as the clock is an argument. */

import { Cron } from 'croner';
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { scheduleLimits } from '../common/limits/jobs.ts';
import { suggestion } from './check-conditions.ts';
import { checkRunsAt } from './runs-at.ts';
import type { ScheduleDefinition } from './schedules.ts';
import type { Callback } from './sinks.ts';

/** @param faults receives a line for each schedule that has a fault */
export function checkSchedules(source: unknown, faults: string[]): readonly ScheduleDefinition[] {
  if (source === undefined) return [];
  if (!isRecord(source)) {
    faults.push("schedules must be an object with a name for each: { nightly: schedule('0 3 * * *', …) }");
    return [];
  }
  if (Object.keys(source).length > scheduleLimits.count)
    faults.push(`a site may have at most ${scheduleLimits.count} schedules`);
  return Object.entries(source).flatMap(([name, given]) => {
    try {
      return [checkSchedule(name, given)];
    } catch (error) {
      if (!(error instanceof DefinitionError)) throw error;
      faults.push(`schedule ${JSON.stringify(name)}: ${error.message}`);
      return [];
    }
  });
}

const isCallback = (value: unknown): value is Callback => typeof value === 'function';

const patternRemedy = "write minute, hour, day, month and weekday, such as '0 3 * * *'";

const optionNames = ['timeZone', 'timeoutSeconds', 'runsAt'];

/** @throws {DefinitionError} */
function checkSchedule(name: string, source: unknown): ScheduleDefinition {
  if (!/^[A-Za-z][\w-]{0,63}$/.test(name))
    throw new DefinitionError('its name must begin with a letter, and have at most 64 letters, digits, _ and -');
  const { kind, pattern, run, options = {} } = isRecord(source) ? source : {};
  if (kind !== 'schedule' || typeof pattern !== 'string' || !isCallback(run) || !isRecord(options))
    throw new DefinitionError("it must be made with schedule('0 3 * * *', async (tools) => { … })");
  const unknown = Object.keys(options).find((option) => !optionNames.includes(option));
  if (unknown !== undefined)
    throw new DefinitionError(`${unknown} is not an option of a schedule: ${suggestion(unknown, optionNames)}`);
  const { usualTimeoutSeconds, longestTimeoutSeconds } = scheduleLimits;
  const { timeZone = 'UTC', timeoutSeconds = usualTimeoutSeconds } = options;
  if (typeof timeoutSeconds !== 'number' || !(timeoutSeconds > 0 && timeoutSeconds <= longestTimeoutSeconds))
    throw new DefinitionError(`timeoutSeconds must be a number above 0, and at most ${longestTimeoutSeconds}`);
  if (typeof timeZone !== 'string' || timeZone === '' || !Cron.validate('* * * * *', { timezone: timeZone }).valid)
    throw new DefinitionError(`${String(timeZone)} is not a time zone: give a name such as 'Europe/Berlin'`);
  const cron = cronOf(pattern, timeZone);
  return {
    name,
    pattern: `${pattern} ${timeZone}`,
    runsAt: checkRunsAt(options.runsAt, 'hub'),
    run,
    timeoutMilliseconds: timeoutSeconds * 1_000,
    dueAfter: dueAfterBy(cron),
    dueUpTo: (time) => cron.previousRuns(1, new Date(time + 1))[0]?.getTime(),
  };
}

/** Reads the pattern of a setting, in UTC. @throws {DefinitionError} */
export const parseCronPattern = (pattern: string): Pick<ScheduleDefinition, 'pattern' | 'dueAfter'> => ({
  pattern: `${pattern} UTC`,
  dueAfter: dueAfterBy(cronOf(pattern, 'UTC')),
});

const dueAfterBy = (cron: Cron) => (time: number) => cron.nextRun(new Date(time))?.getTime();

/** For a named zone, croner loads 8 MB of `Intl` tables. Every server reads a pattern in UTC, for its backups. */
const zoneOf = (timezone: string) => (timezone === 'UTC' ? { utcOffset: 0 } : { timezone });

/** @throws {DefinitionError} */
function cronOf(pattern: string, timezone: string): Cron {
  const refusal = (problem: string) => new DefinitionError(`its pattern ${problem}: ${patternRemedy}`);
  const validation = Cron.validate(pattern, zoneOf(timezone));
  const foreign = foreignMeaning(pattern);
  if (!validation.valid)
    throw refusal(foreign ?? `is not valid (${validation.message.replace(/^Cron\w+: |\.$/g, '')})`);
  if (foreign !== undefined) throw refusal(`${foreign}, so it would run as '${pattern.replaceAll('?', '*')}'`);
  // croner takes an instant, too.
  if (pattern.includes(':')) throw refusal('is an instant');
  const cron = new Cron(pattern, zoneOf(timezone));
  if (cron.nextRun(new Date(0)) === null) throw refusal('is never due');
  return cron;
}

/** Why a pattern of another dialect would be due at other times here. croner reads `?` as `*` in any place. */
function foreignMeaning(pattern: string): string | undefined {
  const parts = pattern.trim().split(/\s+/);
  if (parts.length < 5) return undefined;
  const [second, minute, hour, , month, , year] = parts.length === 5 ? ['0', ...parts] : parts;
  if (parts.length === 6 && (hour === '?' || month === '?'))
    return 'ends with a year, as at AWS, but six fields begin with the second here, and Sunday is weekday 0';
  return [second, minute, hour, month, year].some((part) => part?.includes('?'))
    ? 'has ? in another place than the day or the weekday'
    : undefined;
}
