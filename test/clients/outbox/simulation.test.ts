/** The three adapters in two tabs, in virtual time. `npm run soak -- outbox` runs 1,000 schedules. */
import { expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { bundle, type Mutation } from '../../world/platform/bundles.ts';
import { type AppBundle, Schedule } from './simulation/schedule.ts';
import { stories, storySeed } from './simulation/stories.ts';

const app: AppBundle = await bundle('./test/clients/outbox/simulation/app.ts');

it.each(Array.from({ length: scaled(5) }, (_, index) => seed + index))(
  'loses and doubles no edit with seed %i',
  async (one) => {
    const { problems, trace } = await new Schedule(app, one).run();

    expect(problems, trace.join('\n')).toEqual([]);
  },
);

it('keeps the order after RxDB has lost its placeholders and its leader, and repeats that run exactly', async () => {
  const first = await new Schedule(app, 12).run();

  expect(first.problems).toEqual([]);
  expect(await new Schedule(app, 12).run()).toEqual(first);
});

it('W7: keeps a refused write that has overtaken another of the same millisecond', async () => {
  expect((await new Schedule(app, 264_281_916).run()).problems).toEqual([]);
});

it.each(Object.entries(stories))('loses and doubles no edit if %s', async (_, story) => {
  expect((await new Schedule(app, storySeed).run(story)).problems).toEqual([]);
});

it.each<[string, Mutation, keyof typeof stories]>([
  [
    'doubled',
    ['delivery.ts', 'await this.#fence(verdict)', 'verdict'],
    'a TanStack DB request arrives after its repetition has met a fault',
  ],
  [
    'lost',
    ['parked-writes.ts', 'write.key, parked)) return', 'write.key, undefined)) return'],
    'a page is left with a refusal and an edit that it cannot store',
  ],
  [
    'out of order',
    ['write-queue.ts', 'return other.key !== key &&', 'return false &&'],
    'a row overtakes the row that it needs, and the user changes',
  ],
  [
    'wrong user',
    ['delivery.ts', 'owner ?? undefined', 'undefined'],
    'a row overtakes the row that it needs, and the user changes',
  ],
])('reports "%s" for a deliberate fault', async (kind, mutation, story) => {
  const { problems } = await new Schedule(
    await bundle('./test/clients/outbox/simulation/app.ts', mutation),
    storySeed,
  ).run(stories[story]);

  expect(problems.join('\n')).toContain(`${kind}: `);
});
