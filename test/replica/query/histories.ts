/** Runs many random histories. */
import * as fc from 'fast-check';
import { seed as firstSeed, scaled } from '../../seed.ts';

const histories = scaled(150);
/** Each group of histories has its own seed, so that a failure late in a soak is quick to repeat. */
const groupSize = 100;

/** The limit of a test that runs them. */
export const historiesMilliseconds = Math.max(60_000, 1_000 * histories);

/** Like fc.assert. @param share of the usual number of histories */
export async function assertHistories<History>(property: fc.Property<History>, share = 1): Promise<void> {
  const count = Math.ceil(share * histories);
  for (let done = 0; done < count; done += groupSize) {
    if (done > 0 && done % 10_000 === 0) console.log(`${done} of ${count} histories`);
    await fc.assert(property, { seed: firstSeed + done / groupSize, numRuns: Math.min(groupSize, count - done) });
  }
}
