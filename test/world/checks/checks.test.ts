/** C60, C61. Checked mutations are serial, whatever fails. With TEST_SEED, the schedule of that number runs first. */
import { expect, it } from 'vitest';
import { done } from '../../../replica/environment/turns.ts';
import { Summaries } from '../../../replica/state/prefix/summaries.ts';
import { seed as firstSeed, scaled } from '../../seed.ts';
import type { World } from '../world.ts';
import { drawChecks, type Step } from './draw.ts';
import { reportChecks, runChecks } from './run.ts';

const timeout = 120_000;
const seeds = Array.from({ length: scaled(8) }, (_, index) => firstSeed + index);

it.each(seeds)('C60: the log of seed %i is serial', { timeout }, async (seed) => {
  // Everyday runs take only the beginning of a schedule.
  const schedule = { seed, steps: drawChecks(seed).steps.slice(0, scaled(120)) };

  const { faults, effects } = await runChecks(schedule);

  const [fault] = faults;
  if (fault) expect.fail(reportChecks({ schedule, fault }));
  expect(effects).toContain('answer: committed');
});

/** Each query then has the summary 0, so its condition always holds. Those on documents by id stay. */
function dropConditionsOnQueries({ replacements }: World): void {
  replacements.set(Summaries.prototype, { in: () => done(0), moved: () => 0 });
}

const bookingAt = (replica: number): Step => ({
  ...{ kind: 'send', replica, user: 'ann', basis: 'now', repetition: 'none' },
  ...{ number: replica + 1, pauseMilliseconds: 0 },
  calls: [{ name: 'book', id: `at${replica}`, room: 'blue', from: 8, to: 9, guest: 'Eve' }],
});

it('the judge notices a double booking if queries get no condition', { timeout }, async () => {
  const { faults } = await runChecks({ seed: 1, steps: [0, 1].map(bookingAt) }, false, dropConditionsOnQueries);

  expect(faults).toContainEqual({ kind: 'not serial', text: expect.stringMatching(/^book at\d is in effect, but/) });
});
