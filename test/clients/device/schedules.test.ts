/** Random schedules of three devices with `tideline/client`. With TEST_SEED, the schedule of that number runs first. */
import { afterAll, expect, it, vi } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { openSite } from './real-site.ts';
import { runSchedule } from './schedules/schedule.ts';
import { boardsSite } from './site.ts';

const runs = scaled(6);
const site = await openSite(boardsSite);
afterAll(() => site[Symbol.asyncDispose]());

it(`V4: shows transactions whole, once and after their causes, in ${runs} schedules`, async ({ annotate }) => {
  const total = { votes: 0, refused: 0, results: 0, withReceipts: 0 };
  for (let run = 0; run < runs; run += 1) {
    const { votes, handedBack, sights } = await runSchedule(site, seed + run);
    total.votes += votes.size;
    total.refused += handedBack.size;
    total.results += sights.length;
    total.withReceipts += sights.filter(({ shown }) => shown.receipts?.nodes.length).length;
  }

  await annotate(JSON.stringify(total));
  expect(Object.values(total)).not.toContain(0);
});

it('fails if the server gets only a part of each vote', async () => {
  const { fetch } = globalThis;
  vi.spyOn(globalThis, 'fetch').mockImplementation((url, init) =>
    fetch(url, { ...init, body: init?.body && String(init.body).replaceAll(/votes: ?\$weight/g, 'votes: 0') }),
  );

  await expect(runSchedule(site, 1)).rejects.toThrow('a counter that is off');
});
