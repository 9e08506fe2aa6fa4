import type { Operator } from '../sinks/site.ts';

/** The sum of a metric's time series. @param name without `tideline_` */
export async function metricOf(site: Operator, name: string): Promise<number> {
  const lines = (await site.metrics()).split('\n').filter((line) => line.startsWith(`tideline_${name}{`));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
