/** A few random schedules of navigation. With TEST_SEED, the schedule of that number runs first. */
import { expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { drawNavigation } from './draw.ts';
import { reportNavigation, runNavigation } from './run.ts';

const seeds = Array.from({ length: scaled(2) }, (_, index) => firstSeed + index);

it.each(seeds)('navigation %i shows and keeps what the server gives', { timeout: 180_000 }, async (seed) => {
  const schedule = drawNavigation(seed);

  const { faults, answers } = await runNavigation(schedule);

  const [fault] = faults;
  if (fault) expect.fail(reportNavigation({ schedule, fault }));
  expect(answers).toBeGreaterThan(0);
});
