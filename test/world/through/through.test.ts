/** No write reaches a collection or a field with `through` by another way: docs/internals/testing.md. */
import { expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { type Breach, guards } from './app.ts';
import { run } from './run.ts';

const timeout = 120_000;

it.each(Array.from({ length: scaled(3) }, (_, n) => seed + n))(
  'only the named mutations write, also from queues, at a spoke and after a restore (seed %i)',
  { timeout },
  async (one) => {
    const { faults, refusedAtOnce, refusedFromQueues } = await run({ seed: one });
    expect(faults).toEqual([]);
    expect(refusedAtOnce).toBeGreaterThan(0);
    expect(refusedFromQueues).toBeGreaterThan(0);
  },
);

const traces = { create: /entry e\d+ has/, update: /entry pinned\d has/, remove: /is removed/, write: /the score is/ };

const breaches: readonly Breach[] = [
  ...guards.map((guard) => ({ guard, how: 'is dropped' }) as const),
  { guard: 'write', how: 'names too much' },
];

it.each(breaches)('the judge notices if the through of $guard $how', { timeout }, async (breach) => {
  expect((await run({ seed: 1, breach })).faults).toContainEqual(expect.stringMatching(traces[breach.guard]));
});
