/**
 * The fixture has a site and a Chromium profile as the tracker of release 0.1.0 left them. Offline, Ann added an
 * issue and commented on it, changed the title and description of #1, and the title and labels of #2, which is deleted.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeJwt, SignJWT } from 'jose';
import { expect, it, onTestFinished } from 'vitest';
import { readProfile } from '../../releases/fixtures.ts';
import { openSite } from '../../releases/open-site.ts';
import { jwtSecret } from '../../server/identity/tokens.ts';
import { there } from '../../servers/there.ts';
import { openBrowser } from '../browser.ts';
import { startFront } from './front.ts';
import { addIssue, button, card, closeDialog, descriptionIn, picture, stateOf, titlesIn } from './page.ts';
import { tracker } from './site.ts';
import { buildTracker } from './stage.ts';

const release = '1d97a457';

it('The tracker sends what its release left unsent, and a sign-out clears its stores', {
  timeout: 180_000,
}, async () => {
  const built = await buildTracker();
  onTestFinished(() => rm(built, { recursive: true }));
  const { site, stores } = readProfile(release, 'tracker');
  const token = there(
    stores.localStorage.find(({ name }) => name === 'tracker.token'),
    'a token',
  );
  token.value = await new SignJWT({ sub: decodeJwt(token.value).sub ?? '' })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1 day')
    .sign(Buffer.from(jwtSecret));
  await using stored = await openSite(release, site);
  await using server = await stored.serve({ COLLECTIONS: join(tracker, 'collections.ts') });
  await using front = await startFront(built, server.url);
  await using browser = await openBrowser();
  const { context } = browser;
  await context.setStorageState({ cookies: [], origins: [{ ...stores, origin: front.url }] });
  await context.addInitScript(`{ const { now } = Date; Date.now = () => now() - ${Date.now() - site.madeAt}; }`);
  const ann = await context.newPage();

  await ann.goto(front.url);

  await card(ann, 'Plant tulips').getByRole('img', { name: 'Comments: 1' }).waitFor();
  await addIssue(ann, 'Sow beans');
  await card(ann, 'Sow beans').getByText('#4').waitFor();
  await ann.reload();
  await titlesIn(ann).toEqual(['Sow beans', 'Plant tulips', 'Mend the old fence']);
  await ann.getByLabel('Search issues').fill('again');
  await titlesIn(ann).toEqual(['Mend the old fence']);
  await card(ann, 'Mend the old fence').click();
  await descriptionIn(ann).toBe('The goat gets out. Again.');
  await closeDialog(ann);
  for (const words of ['Title: Buy a long hose', 'Labels: water']) await ann.getByText(words).waitFor();
  await stateOf(ann).toEqual([]);
  await picture(ann, 'tracker-upgraded');

  await ann.getByRole('button', { name: 'Your account' }).click();
  await ann.getByRole('menuitem', { name: 'Sign out' }).click();
  await button(ann.getByRole('dialog'), 'Sign out').click();

  await ann.getByRole('heading', { name: 'Sign in to Tracker' }).waitFor();
  expect(await ann.evaluate('indexedDB.databases()')).toEqual([]);
  expect(await ann.evaluate('Object.keys(localStorage).filter((key) => !key.startsWith("mantine"))')).toEqual([]);
});
