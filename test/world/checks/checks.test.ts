/** C60, C61. Checked mutations are serial, whatever fails. With TEST_SEED, the schedule of that number runs first. */
import { expect, it } from 'vitest';
import { done } from '../../../replica/environment/turns.ts';
import { Summaries } from '../../../replica/state/prefix/summaries.ts';
import { seed as firstSeed, scaled } from '../../seed.ts';
import type { World } from '../world.ts';
import { type CheckSchedule, drawChecks, type Event } from './draw.ts';
import type { Call } from './mutations.ts';
import { reportChecks, runChecks } from './run.ts';

const timeout = 120_000;
const seeds = Array.from({ length: scaled(4) }, (_, index) => firstSeed + index);

/** Each query then has the summary 0, so its condition always holds. Those on documents by id stay. */
function dropConditionsOnQueries({ replacements }: World): void {
  replacements.set(Summaries.prototype, { in: () => done(0), moved: () => 0 });
}

const send = (replica: number, id: string, name: Call['name'], room: string, to = 10): Event => ({
  ...{ kind: 'send', replica, user: 'ann', basis: 'now', repetition: 'none' },
  calls: [{ name, id, room, from: 9, to, guest: 'Eve' }],
});

const storyOf = (...events: readonly (readonly [Event, pauseMilliseconds: number])[]): CheckSchedule => ({
  seed: 1,
  steps: events.map(([event, pauseMilliseconds], index) => ({ ...event, number: index + 1, pauseMilliseconds })),
});

it('C11: checked writes that follow each other survive the move into another history', { timeout }, async () => {
  const story = storyOf(
    [{ kind: 'failover', replica: 0, milliseconds: 300 }, 50],
    [send(1, 'first', 'addMemo', 'blue'), 100],
    [send(1, 'second', 'addMemo', 'blue'), 1_900],
    [send(0, 'third', 'append', 'red'), 100],
    [send(0, 'fourth', 'append', 'red'), 0],
  );

  const { faults, effects } = await runChecks(story);

  expect(faults).toEqual([]);
  expect(effects.filter((effect) => effect.startsWith('committed'))).toHaveLength(4);
  expect(effects).toContain('in another history: still in effect');
});

/** The first of each pair changes what the second reads. Random schedules seldom let just these two meet. */
const rivals = [
  ['changeWing', 'bookInWing', 'blue'],
  ['reprice', 'bookOnBudget', 'red'],
  ['upgrade', 'bookIfFewPlain', 'green'],
  ['walkIn', 'countThenPay', 'green'],
] as const;

it('C60: references, sums, implied values and reader() hold in a race', { timeout }, async () => {
  const races = rivals.flatMap(([change, check, room]) =>
    [10, 11, 13, 14].flatMap(
      (to) =>
        [
          [send(0, change + to, change, room, to), 0],
          [send(1, check + to, check, room, to), 100],
        ] as const,
    ),
  );

  const { faults, effects } = await runChecks(storyOf(...races));

  expect(faults).toEqual([]);
  expect(effects).toContain('void transaction');
});

it('the judge notices a double booking if queries get no condition', { timeout }, async () => {
  const race = storyOf([send(0, 'one', 'book', 'blue'), 0], [send(1, 'other', 'book', 'blue'), 0]);

  const { faults } = await runChecks(race, false, dropConditionsOnQueries);

  expect(faults).toContainEqual({ kind: 'not serial', text: expect.stringMatching(/^book \w+ is in effect, but/) });
});

it.each(seeds)('C60: the log of seed %i is serial', { timeout }, async (seed) => {
  // Everyday runs take only the beginning of a schedule.
  const schedule = { seed, steps: drawChecks(seed).steps.slice(0, scaled(120)) };

  const { faults, effects } = await runChecks(schedule);

  const [fault] = faults;
  if (fault) expect.fail(reportChecks({ schedule, fault }));
  expect(effects).toContain('answer: committed');
});
