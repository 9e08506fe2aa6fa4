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

it('a tab recovers from a failure that a former leader has announced', { timeout: 180_000 }, async () => {
  const drawn = drawNavigation(54, 'all');
  const chosen = [309, 315, 316, 25, 26, 27, 28, 33, 317, 319, 320, 321];
  const steps = drawn.steps.filter(({ number }) => chosen.includes(number));

  const { faults, effects } = await runNavigation({ ...drawn, steps, hasLateChunks: true });

  expect(effects.filter((kind) => kind === 'storage fails')).toHaveLength(2);
  expect(faults).toEqual([]);
});
