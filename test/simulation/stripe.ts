/** The process that runs the schedules whose seeds `main.ts` sends, and reports each. */
import { once } from 'node:events';
import { runSchedule } from './schedule.ts';

const [seeds] = await once(process, 'message');
for (const seed of seeds) {
  const { trace: _, ...report } = await runSchedule(seed, false);
  process.send?.(report);
}
process.disconnect?.();
