import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { button } from '../tracker/page.ts';
import {
  chatsKept,
  checks,
  follow,
  messagesIn,
  photoOf,
  photosIn,
  review,
  signIn,
  stateOf,
  storedIn,
  submit,
  textsIn,
  tick,
} from './page.ts';
import { buildExample, example, openStage, run } from './stage.ts';

describe('The inspections app', { timeout: 240_000 }, () => {
  let built: string;
  beforeAll(async () => {
    built = await buildExample();
  });
  afterAll(() => rm(built, { recursive: true }));

  it('keeps the latest 30 messages, loads older ones, and hands refused changes back', async () => {
    await using stage = await openStage(built);
    const { page, network } = await stage.phoneAt('a');
    await submit(page, 'Access code', 'a guess');
    await textsIn(page, '[role=alert]').toEqual(['This access code is not known.']);
    await signIn(page, 'north-1');
    const manifest = await (await page.context().newCDPSession(page)).send('Page.getAppManifest');
    expect(manifest.errors).toEqual([]);
    expect(JSON.parse(manifest.data ?? '')).toMatchObject({ display: 'standalone', icons: { length: 3 } });

    await chatsKept(page);
    await network.cut();
    await page.reload();
    await follow(page, 'Pump inspection');
    await follow(page, 'Chat');
    await messagesIn(page).toHaveLength(30);
    await review(page, 'chat');
    await page.getByText('Older messages need a connection.').scrollIntoViewIfNeeded();
    await network.mend();
    await messagesIn(page).toHaveLength(60);
    await page.getByText('Loading older messages').evaluate((element) => element.scrollIntoView());
    await messagesIn(page).toHaveLength(70);
    await submit(page, 'Message', 'On my way.');
    await messagesIn(page).toHaveLength(71);
    await stateOf(page).toBe('Synced');

    await network.cut();
    await page.goto(`${network.url}/jobs/boiler`);
    for (const check of checks.slice(0, 3)) await tick(page, check);
    await button(page, 'Use one Safety valve').click();
    await button(page, 'Complete job').click();
    // A form that is still waiting would get its refusal itself.
    await storedIn(page).toContain('CompleteJob');
    await page.reload();
    await page.getByText('Completed').waitFor();
    await stage.asAdmin(
      'a',
      `mutation {
        updatePart(id: "valve", increment: { stock: -1 }) { __typename }
        upsertCheck(check: { job: "boiler", label: "Door is locked", madeAt: "2020-01-01T00:00:00Z" }) { __typename }
      }`,
    );
    await network.mend();

    await stateOf(page).toBe('2 refused');
    await textsIn(page, '[role=alert] :is(strong, p)').toEqual([
      'A part was not booked',
      '“Safety valve” is out of stock.',
      'A job was not completed',
      '“Door is locked” is not checked yet.',
    ]);
    await review(page, 'refused');
    await button(page, 'Dismiss').first().click();
    await stateOf(page).toBe('1 refused');
    await tick(page, 'Door is locked');
    await button(page, 'Retry').click();
    await stateOf(page).toBe('Synced');
    await expect
      .poll(() =>
        stage.asAdmin('a', '{ job(id: "boiler") { status } part(id: "valve") { stock } lines { totalCount } }'),
      )
      .toEqual({
        job: { status: 'DONE' },
        part: { stock: 0 },
        lines: { totalCount: 0 },
      });

    await network.cut();
    await page.getByLabel('Add photo').setInputFiles(await photoOf('late.jpg', '#10b030'));
    await photosIn(page).toEqual(['late.jpg is green']);
    await page.getByLabel('Add photo').setInputFiles(await photoOf('mistake.jpg', '#d02010'));
    await photosIn(page).toHaveLength(2);
    await follow(page, 'Back');
    await stateOf(page).toBe('Offline · 2 waiting');
    await page.getByText('Last synced').waitFor();
    await review(page, 'unsent');
    await button(page, 'Cancel').last().click();
    await stateOf(page).toBe('Offline · 1 waiting');
    await stage.asAdmin('a', 'mutation { removeMembership(id: "north-1") { __typename } }');
    await network.mend();

    await textsIn(page, '[role=alert] strong').toEqual(['A photo was not saved']);
    await photosIn(page).toEqual(['Photo is green']);
    await review(page, 'refused-photo');
    await button(page, 'Dismiss').click();
    await page.getByText('You have no jobs.').waitFor();
    await review(page, 'jobs-empty');
    expect(stage.complaints).toEqual([]);
  });

  it('keeps notes that were left while typing, and takes slips back offline', async () => {
    await using stage = await openStage(built);
    const { page, network } = await stage.phoneAt('a');
    page.on('dialog', (dialog) => dialog.accept());
    await signIn(page, 'north-1');
    await chatsKept(page);
    await network.cut();

    await follow(page, 'Boiler service');
    await page.getByLabel('Notes').fill('Rusty.');
    await page.goBack();
    await follow(page, 'Boiler service');
    await page.getByLabel('Contact').fill('The porter');
    await stateOf(page).toBe('Offline · 2 waiting');
    await page.reload();
    await textsIn(page, 'textarea').toEqual(['The porter', 'Rusty.']);

    await button(page, 'Use one Safety valve').click();
    await button(page, 'Return one Safety valve').click();
    await page.getByLabel('Add photo').setInputFiles(await photoOf('slip.jpg', '#d02010'));
    await button(page, 'Remove slip.jpg').click();
    await stateOf(page).toBe('Offline · 6 waiting');
    await network.mend();
    await stateOf(page).toBe('Synced');
    expect(await stage.asAdmin('a', '{ part(id: "valve") { stock } photos { totalCount } }')).toEqual({
      part: { stock: 1 },
      photos: { totalCount: 0 },
    });
    expect(stage.complaints).toEqual([]);
  });

  it('passes the tests that it ships', async () => {
    const env = { PATH: process.env.PATH, NO_COLOR: '1' };
    const args = ['node_modules/vitest/vitest.mjs', 'run', '--testTimeout=120000'];
    const { stdout } = await run(process.execPath, args, { cwd: example, env });
    expect(stdout).toMatch(/Tests +3 passed \(3\)/);
  });
});
