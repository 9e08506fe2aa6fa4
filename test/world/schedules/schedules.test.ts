/** A few random schedules of the whole product. With TEST_SEED, the schedule of that number runs first. */
import { expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { drawSchedule } from './draw.ts';
import { runSchedule } from './run.ts';
import { report, shrink } from './shrink.ts';
import type { Schedule } from './steps.ts';

const timeout = 180_000;
const seeds = Array.from({ length: scaled(4) }, (_, index) => firstSeed + index);

async function expectToPass(schedule: Schedule): Promise<readonly string[]> {
  const { faults, effects } = await runSchedule(schedule);
  const [fault] = faults;
  if (fault) expect.fail(`${report({ schedule, fault })}\nWithout --steps, this command finds the shortest story.`);
  expect(effects).not.toEqual([]);
  return effects;
}

it.each(seeds)('V4: schedule %i does what the model says', { timeout }, async (seed) => {
  await expectToPass(drawSchedule(seed));
});

it('a schedule does the same with chunks that are slow or fail', { timeout }, async () => {
  const effects = await expectToPass({ ...drawSchedule(1), hasLateChunks: true });

  expect(effects).toContain('early answer');
});

it('gives the same trace twice', { timeout }, async () => {
  const schedule = drawSchedule(firstSeed);
  const { trace } = await runSchedule(schedule, true);

  expect(trace.length).toBeGreaterThan(500);
  expect((await runSchedule(schedule, true)).trace).toEqual(trace);
});

it('shrinks a schedule to the steps that its kind of fault needs', async () => {
  const fault = { kind: 'leak', text: 'eve reads a fee' };
  const run = async ({ steps }: Schedule) => {
    const needed = steps.filter(({ number }) => [3, 17, 18].includes(number));
    return { faults: [needed.length === 3 ? fault : { kind: 'lost write', text: 'another fault' }] };
  };

  const shortest = await shrink({ schedule: drawSchedule(7), fault }, run);

  expect(report(shortest).split('\n').at(-1)).toBe('Replay: npm run simulate:world -- --seed 7 --steps 3,17,18');
});
