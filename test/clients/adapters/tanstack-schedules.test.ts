/** Random schedules of two members of one board with `tideline/tanstack-db`. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { runSchedules, withoutBasedOn } from './schedules/schedule.ts';
import { openSite, type Site } from './schedules/site.ts';
import { openTanStackApp } from './schedules/tanstack-app.ts';
import { closeWorld, openWorld } from './world.ts';

const runs = scaled(15);
const adapter = { open: openTanStackApp, isExact: true };

let site: Site;
beforeAll(async () => {
  await openWorld();
  site = await openSite();
});
afterAll(closeWorld);

it(`loses no edit, in ${runs} schedules`, { timeout: 60_000 + 5_000 * runs }, async ({ annotate }) => {
  await annotate(JSON.stringify(await runSchedules(site, adapter, seed, runs)));
});

it('loses edits if its writes do not say what the user had seen', { timeout: 120_000 }, async () => {
  using _ = withoutBasedOn();

  await expect(runSchedules(site, adapter, seed, 50)).rejects.toThrow(/ is lost/);
});
