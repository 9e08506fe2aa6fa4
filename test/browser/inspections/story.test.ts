import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { button } from '../tracker/page.ts';
import {
  chatsKept,
  checks,
  follow,
  jobsIn,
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
import { buildExample, openStage } from './stage.ts';

describe('The inspections app', { timeout: 240_000 }, () => {
  let built: string;
  beforeAll(async () => {
    built = await buildExample();
  });
  afterAll(() => rm(built, { recursive: true }));

  /** Goes from the list through the boiler's job and its chat, and back. */
  async function expectWholeJob(page: Page): Promise<void> {
    await jobsIn(page).toEqual([
      'Pump inspection',
      '0 of 4',
      'Boiler service',
      'Completed',
      'Ventilation check',
      'Completed',
    ]);
    await follow(page, 'Boiler service');
    await textsIn(page, 'label:has(:checked)').toEqual(checks);
    await textsIn(page, 'textarea').toEqual(['Site office, 555 0199', 'The valve was stuck.']);
    await textsIn(page, '.part :is(small, .badge)').toEqual(['10 in stock', '2 used', '0 in stock', '1 used']);
    await photosIn(page).toEqual(['before.jpg is red', 'after.jpg is blue']);
    await follow(page, 'Chat');
    await messagesIn(page).toEqual(['Replaced it.', 'The valve is stuck.']);
    await follow(page, 'Back');
    await follow(page, 'Back');
  }

  it('keeps a whole job offline, across a restart and a deploy, and delivers it once', async () => {
    await using stage = await openStage(built);
    const phone = await stage.phoneAt('a');
    let { page } = phone;
    await review(page, 'sign-in');
    await signIn(page, 'north-1');
    await review(page, 'jobs');
    await follow(page, 'Boiler service');
    await review(page, 'job-new');
    await follow(page, 'Chat');
    await page.getByText('No messages yet.').waitFor();
    await chatsKept(page);
    await review(page, 'chat-empty');

    await phone.network.cut();
    await stateOf(page).toBe('Offline');
    await submit(page, 'Message', 'The valve is stuck.');
    await messagesIn(page).toHaveLength(1);
    await textsIn(page, 'article.own small').toEqual(['North crew 1 · Not sent yet']);
    await follow(page, 'Back');
    await page.getByLabel('Contact').fill('Site office, 555 0199');
    await page.getByLabel('Notes').fill('The valve was stuck.');
    await submit(page, 'Another check', 'Safety label is legible');
    for (const check of checks) await tick(page, check);
    for (const [name, colour] of [
      ['before.jpg', '#d02010'],
      ['after.jpg', '#1030d0'],
    ] as const) {
      await page.getByLabel('Add photo').setInputFiles(await photoOf(name, colour));
      await page.getByRole('img', { name }).waitFor();
    }
    for (const part of ['Gasket', 'Gasket', 'Safety valve']) await button(page, `Use one ${part}`).click();
    await button(page, 'Complete job').click();
    await stateOf(page).toBe('Offline · 14 waiting');
    await review(page, 'job-offline');
    await follow(page, 'Chat');
    await submit(page, 'Message', 'Replaced it.');
    await storedIn(page).toContain('Replaced it.');

    page = await phone.restart();
    await stateOf(page).toBe('Offline · 15 waiting');
    await expectWholeJob(page);

    await stage.deploy(join(import.meta.dirname, 'second-release.ts'));
    await phone.network.mend();
    await stateOf(page).toBe('Synced');

    await expectWholeJob(page);
    const ofJob = '(where: { jobId: { eq: "boiler" } }, orderBy: [{ madeAt: ASC }])';
    const stored = `{
      job(id: "boiler") { status remarks contactName contactPhone document { conflicts { path } } }
      checks${ofJob} { nodes { label isDone kind } }
      photos${ofJob} { nodes { file { filename } } }
      lines${ofJob} { nodes { quantity part { name stock } } }
      messages${ofJob} { nodes { text authorId } }
    }`;
    const gasket = { quantity: 1, part: { name: 'Gasket', stock: 10 } };
    for (const replica of ['a', 'b'] as const) {
      expect(await stage.asAdmin(replica, stored)).toEqual({
        job: {
          status: 'DONE',
          remarks: 'The valve was stuck.',
          contactName: 'Site office',
          contactPhone: '555 0199',
          document: { conflicts: [] },
        },
        checks: { nodes: checks.map((label, at) => ({ label, isDone: true, kind: at < 2 ? 'ROUTINE' : 'SAFETY' })) },
        photos: { nodes: [{ file: { filename: 'before.jpg' } }, { file: { filename: 'after.jpg' } }] },
        lines: { nodes: [gasket, gasket, { quantity: 1, part: { name: 'Safety valve', stock: 0 } }] },
        messages: { nodes: ['The valve is stuck.', 'Replaced it.'].map((text) => ({ text, authorId: 'north-1' })) },
      });
    }

    // The other replica has to fetch the photos from the first.
    const { page: second } = await stage.phoneAt('b');
    await signIn(second, 'north-2');
    await expectWholeJob(second);

    // A member of the other company signs in on that phone, and knows the ids of the job and its photos.
    await button(second, 'Sign out').click();
    await signIn(second, 'south-1');
    await jobsIn(second).toEqual(['Lift inspection', '0 of 2']);
    await second.goto(new URL('/jobs/boiler', second.url()).href);
    await second.getByText('This job is not on this phone.').waitFor();
    const ids = JSON.stringify(await stage.asAdmin('b', '{ photos { nodes { file { id } } } }')).match(
      /attachment_\w+/g,
    );
    const headers = { authorization: `Bearer ${await second.evaluate('localStorage["inspections.token"]')}` };
    const get = (path: string) => fetch(new URL(path, second.url()), { headers });
    const none = { totalCount: 0 };
    const counts = ['checks', 'photos', 'lines', 'messages'].map((name) => `${name}${ofJob} { totalCount }`);
    expect(await (await get(`/graphql?query=${encodeURIComponent(`{ ${counts} }`)}`)).json()).toMatchObject({
      data: { checks: none, photos: none, lines: none, messages: none },
    });
    expect(await Promise.all(ids?.map(async (id) => (await get(`/attachments/${id}`)).status) ?? [])).toEqual([
      404, 404,
    ]);
    expect(stage.complaints).toEqual([]);
  });
});
