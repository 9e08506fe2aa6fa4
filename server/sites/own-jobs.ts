/** Leaves out the sinks and schedules that other sites run. */
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { runsHere } from '../../definitions/runs-at.ts';

export function withOwnJobs(definitions: Definitions, isSpoke: boolean, logger: Logger): Definitions {
  const { sinks = [], schedules = [] } = definitions;
  const others = [...sinks, ...schedules].filter((job) => !runsHere(job, isSpoke)).map(({ name }) => name);
  if (others.length === 0) return definitions;
  const where = isSpoke ? 'the hub' : 'spokes';
  logger.info({ names: others }, `these sinks and schedules run only at ${where}: their option runsAt decides that`);
  return {
    ...definitions,
    sinks: sinks.filter((sink) => runsHere(sink, isSpoke)),
    schedules: schedules.filter((schedule) => runsHere(schedule, isSpoke)),
  };
}
