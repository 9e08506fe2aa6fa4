import { expect, it } from 'vitest';
import { seed as firstSeed, scaled } from '../seed.ts';
import { runAttachments } from './attachments.ts';

it('every attachment that a document contains can be fetched everywhere, whatever happened to documents, bytes and replicas', async () => {
  let fetched = 0;
  let removed = 0;
  for (let seed = firstSeed; seed < firstSeed + scaled(40); seed += 1) {
    try {
      const outcome = await runAttachments(seed);
      fetched += outcome.fetched;
      removed += outcome.removed;
    } catch (cause) {
      throw new Error(`the schedule fails that is the first of TEST_SEED=${seed}`, { cause });
    }
  }
  // Otherwise nothing was tried.
  expect([fetched > 0, removed > 0]).toEqual([true, true]);
});
