/** `npm run soak -- sites` runs many more. TEST_SEED=7 begins at the seed 7,000. */
import { expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { kindOf, runSchedule } from './schedule.ts';

/** A refresh that is ready before a restored hub has refused a write again, and four hubs whose logs fork. */
const pinned = [11_105, 30_025, 30_616, 70_342, 70_414];

const schedules = [...pinned, ...Array.from({ length: scaled(3) }, (_, index) => 1_000 * firstSeed + index)].map(
  (seed) => ({
    seed,
    kind: kindOf(seed),
  }),
);

it.for(schedules)('linked sites converge, count exactly, and keep to their scopes: $kind, seed $seed', ({ seed }) =>
  expect(runSchedule(seed)).resolves.toBeUndefined(),
);
