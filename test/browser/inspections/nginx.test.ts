import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../browser.ts';
import { type LoggedAnswer, startGateway } from '../gateway.ts';
import { picture } from '../tracker/page.ts';
import { follow, jobsIn, photoOf, photosIn, stateOf, storedIn, submit, textsIn, tick } from './page.ts';
import { buildExample, openStage } from './stage.ts';

/** 256 kbit/s. */
const bytesPerSecond = 32_000;
const rows = 3_000;
/** Of each row, which no compression makes smaller. */
const noiseBytes = 150;

const checks = Array.from({ length: rows }, (_, at) => ({
  job: 'pump',
  label: createHash('shake256', { outputLength: noiseBytes }).update(String(at)).digest('base64'),
  madeAt: '2020-01-01T00:00:00Z',
}));

const bytesOf = (answers: readonly LoggedAnswer[]) => answers.reduce((sum, { bytes }) => sum + bytes, 0);

it('loads, sends a photo and passes a deploy behind a slow nginx without WebSockets', {
  timeout: 360_000,
}, async () => {
  const built = await buildExample();
  onTestFinished(() => rm(built, { recursive: true }));
  await using stage = await openStage(built);
  await stage.asAdmin(
    'a',
    'mutation ($checks: [JSON!]!) { upsertMany(collection: "checks", documents: $checks) { __typename } }',
    { checks },
  );
  await stage.asAdmin('b', '{ checks { totalCount } }');
  await using gateway = await startGateway(stage.replicas, bytesPerSecond, built);
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  await page.setViewportSize({ width: 390, height: 844 });

  await page.goto(gateway.url);
  await submit(page, 'Access code', 'sample-north-1');
  await page.waitForFunction('document.querySelector("header progress")?.position > 0.2', null, { timeout: 60_000 });
  await picture(page, 'inspections-loading');
  await jobsIn(page).toContain(`0 of ${rows + 4}`);
  await stateOf(page).toBe('Synced');
  const firstLoad = bytesOf(await gateway.answers());
  expect(firstLoad).toBeGreaterThan(rows * noiseBytes);
  expect(firstLoad).toBeLessThan(1.5 * rows * noiseBytes);

  const photo = await photoOf('valve.jpg', '#d02010');
  await follow(page, 'Boiler service');
  await page.getByLabel('Add photo').setInputFiles(photo);
  await photosIn(page).toEqual(['valve.jpg is red']);
  await stateOf(page).toBe('Synced');
  await expect
    .poll(() => stage.asAdmin('a', '{ photos { nodes { file { sha256 } } } }'))
    .toEqual({
      photos: { nodes: [{ file: { sha256: createHash('sha256').update(photo.buffer).digest('hex') } }] },
    });

  const before = (await gateway.answers()).length;
  await stage.deploy(join(import.meta.dirname, 'added-field.ts'));
  await stage.asAdmin(
    'a',
    'mutation { updateCheck(id: "boiler-0", set: { isDone: true, remark: "Swept today" }) { __typename } }',
  );
  await textsIn(page, 'label:has(:checked)').toEqual(['Flue is clear']);
  await tick(page, 'Safety valve opens');
  await stateOf(page).toBe('Synced');
  await storedIn(page).toContain('Swept today');
  // nginx logs a request at its end, and a new page ends those that are open.
  await page.goto(gateway.url);
  await jobsIn(page).toEqual(expect.arrayContaining([`0 of ${rows + 4}`, '2 of 3']));
  await stateOf(page).toBe('Synced');

  const answers = await gateway.answers();
  expect(bytesOf(answers.slice(before))).toBeLessThan(firstLoad / 10);
  expect(answers).toContainEqual(expect.objectContaining({ upgrade: 'websocket', status: '403' }));
  await expect
    .poll(() => stage.asAdmin('b', '{ check(id: "boiler-2") { isDone } }'))
    .toEqual({ check: { isDone: true } });
  expect(errors).toEqual([]);
});
