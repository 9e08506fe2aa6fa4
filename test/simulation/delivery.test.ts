import { expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../seed.ts';
import { runDelivery } from './delivery.ts';

it('O3: a sink gets each transaction that counts, with its values, first in order, whatever fails', async () => {
  const sums = { received: 0, repeated: 0, snapshots: 0, healed: 0 };
  for (let seed = firstSeed; seed < firstSeed + scaled(6); seed += 1) {
    const outcome = await runDelivery(seed).catch((cause: unknown) => {
      throw new Error(`the schedule fails that is the first of TEST_SEED=${seed}`, { cause });
    });
    for (const name of ['received', 'repeated', 'snapshots', 'healed'] as const) sums[name] += outcome[name];
  }
  // Otherwise nothing was tried.
  expect([sums.received > 0, sums.repeated > 0]).toEqual([true, true]);
});
