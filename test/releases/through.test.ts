/** `through` at the server, with the device client of release 0.3.0. */
import { expect, it } from 'vitest';
import { run } from '../world/through/run.ts';
import { loadRelease } from './in-world.ts';

it('A54: a released device queues named mutations, and takes back its other writes', { timeout: 180_000 }, async () => {
  await using release = await loadRelease('9fcc75e0');
  const { faults, refusedFromQueues, duePosts } = await run({ seed: 1, client: release.client });
  expect(faults).toEqual([]);
  expect(refusedFromQueues).toBeGreaterThan(0);
  expect(duePosts).toBeGreaterThan(0);
});
