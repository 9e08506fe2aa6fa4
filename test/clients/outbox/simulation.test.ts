/** The three adapters in two tabs, in virtual time. `npm run soak -- outbox` runs 1,000 schedules. */

import { expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { bundle, type Mutation } from '../../world/platform/bundles.ts';
import { type AppBundle, runSchedule } from './simulation/schedule.ts';
import { lostPlaceholder, seedWithoutLocks, stories, storySeed } from './simulation/stories.ts';

// The schedules make a check of the app throw.
allowLoggedError('the custom check has a fault');
allowAnswer(500, '/api/v1/replication/');

const app: AppBundle = await bundle('./test/clients/outbox/simulation/app.ts');

it.each(Array.from({ length: scaled(5) }, (_, index) => seed + index))(
  'loses and doubles no edit with seed %i',
  async (one) => {
    const { problems, trace } = await runSchedule(app, one);

    expect(problems, trace.join('\n')).toEqual([]);
  },
);

it('repeats a run exactly', async () => {
  const first = await runSchedule(app, 12);

  expect(first.problems).toEqual([]);
  expect(await runSchedule(app, 12)).toEqual(first);
});

it('keeps the order after RxDB has lost its placeholders and its leader, by a search for their edits', async () => {
  const mutation: Mutation = ['placeholders.ts', 'this.#hasScanned ? undefined : this.scan(null)', 'undefined'];
  const withoutSearch: AppBundle = await bundle('./test/clients/outbox/simulation/app.ts', mutation);

  expect((await runSchedule(app, seedWithoutLocks, lostPlaceholder)).problems).toEqual([]);
  expect((await runSchedule(withoutSearch, seedWithoutLocks, lostPlaceholder)).problems.join()).toContain(
    'out of order: ',
  );
});

it.each(Object.entries(stories))('loses and doubles no edit if %s', async (_, story) => {
  expect((await runSchedule(app, storySeed, story)).problems).toEqual([]);
});

it.each<[string, Mutation, keyof typeof stories]>([
  [
    'doubled',
    ['delivery.ts', 'await this.#fence(verdict)', 'verdict'],
    'a TanStack DB request arrives after its repetition has met a fault',
  ],
  [
    'lost',
    ['parked-writes.ts', 'setLocalItem(name, parked)', 'setLocalItem(name, undefined)'],
    'a page is left with a refusal and an edit that it cannot store',
  ],
  [
    'out of order',
    ['write-queue.ts', 'return other.key !== key &&', 'return false &&'],
    'a row overtakes the row that it needs, and the user changes',
  ],
  [
    'out of order',
    ['write-queue.ts', '(isTied ||', '(false ||'],
    'a row overtakes the row that it needs, which is of the same millisecond',
  ],
  [
    'wrong user',
    ['attempts.ts', 'owner ?? undefined', 'undefined'],
    'a row overtakes the row that it needs, and the user changes',
  ],
])('reports "%s" for a deliberate fault', async (kind, mutation, story) => {
  const { problems } = await runSchedule(
    await bundle('./test/clients/outbox/simulation/app.ts', mutation),
    storySeed,
    stories[story],
  );

  expect(problems.join('\n')).toContain(`${kind}: `);
});
