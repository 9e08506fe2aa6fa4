/** The page of a new app under refusals, tokens, saved definitions and unusual browsers. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Route } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { jwtSecret } from '../server/identity/tokens.ts';
import { clientOf } from '../servers/tideline.ts';
import { add, alert, app, browser, build, items, shareNewApp, signIn, startApp, status, within } from './new-app.ts';

shareNewApp();

it('keeps the secrets of production from the visitors of its development server', async () => {
  await writeFile(join(app.path, 'production.env'), 'ADMIN_SECRET=of production');
  const { pagePort } = await startApp({ DATA_DIR: 'data-secrets' });

  expect((await fetch(`http://localhost:${pagePort}/production.env`)).status).toBe(403);
});

it('gives the open page a saved field without a reload, and opens the console signed in', async () => {
  const definitions = join(app.path, 'collections.ts');
  const settings = join(app.path, '.env.local');
  const source = await readFile(definitions, 'utf8');
  await writeFile(settings, `JWT_SECRET=${jwtSecret}`);
  onTestFinished(() => rm(settings));
  const { openTab, dev } = await startApp({ DATA_DIR: 'data-saved' });
  onTestFinished(() => writeFile(definitions, source));
  const tab = await openTab('ann');
  await add(tab, 'Buy milk');
  await tab.evaluate(`import(location.origin + '/src/client.ts').then(({ client }) => { window.kept = client; })`);

  await writeFile(
    definitions,
    source.replace('likes: counter(),', '$& size: string({ required: true, default: "M" }),'),
  );

  const ask = `kept.execute('{ notes { nodes { size } } }').then(({ data }) => data)`;
  await expect.poll(() => tab.evaluate(ask), within).toEqual({ notes: { nodes: [{ size: 'M' }] } });
  const admin = await browser.context.newPage();
  await admin.goto(/The console is at (\S+)/.exec(dev.lastWords)?.[1] ?? '');
  await admin.getByText('Buy milk').waitFor();
  expect(admin.url()).toMatch(/\/console\/data\/notes$/);
});

it('works online in a browser that blocks site data, also after a sign-in', async () => {
  const { openTab, pagePort } = await startApp({ DATA_DIR: 'data-blocked', JWT_SECRET: jwtSecret });
  const other = await openTab('ann');
  const tab = await browser.context.newPage();
  await tab.addInitScript(() => {
    const deny = () => {
      throw new DOMException('Access is denied for this document.', 'SecurityError');
    };
    for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
      Object.defineProperty(window, name, { get: deny });
  });
  await tab.goto(`http://localhost:${pagePort}`);

  await signIn(tab, await other.evaluate(() => String(sessionStorage.getItem('token'))));
  await tab.getByText('Signed in as ann').waitFor();
  await add(tab, 'Buy milk');
  await other.getByRole('button', { name: 'Like Buy milk' }).click();

  await items(tab).toEqual(['Buy milk by ann♥ 1']);
  await alert(tab).toContain('cannot store data');
});

it('shows a refusal that arrives after its note has gone', async () => {
  const { openTab, url } = await startApp({ DATA_DIR: 'data-gone' });
  const server = clientOf(url);
  await expect.poll(async () => (await fetch(`${url}/health/ready`)).status, within).toBe(200);
  const created = await server.ask('mutation { createNote(note: { _id: "cream", text: "Buy cream" }) { __typename } }');
  expect(created.errors).toEqual([]);
  const tab = await openTab();
  await items(tab).toEqual(['Buy cream♥ 0']);
  const stored = async () => JSON.stringify(await tab.context().storageState({ indexedDB: true }));
  await expect.poll(stored, within).toContain('Buy cream');
  const removed = tab.getByRole('listitem').waitFor({ state: 'detached' });
  await tab.route('**/graphql', async (route) => {
    if (route.request().postData()?.includes('mutation')) await removed;
    await route.continue();
  });

  await tab.getByRole('checkbox').click();
  await tab.getByRole('checkbox', { checked: true }).waitFor();
  await server.ask('mutation { removeNote(id: "cream") { __typename } }');
  await removed;

  await alert(tab).toContain('Your change was not saved: the note is gone');
});

it('keeps the text of a refused note that the user has typed over', async () => {
  const { openTab } = await startApp({ DATA_DIR: 'data-typed-over' });
  const tab = await openTab();
  await add(tab, 'Buy milk');
  await items(tab).toEqual(['Buy milk♥ 0']);
  await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
  // The server refuses a text that is too long.
  await tab.route('**/graphql', async (route) => {
    const body = route.request().postData();
    if (!body?.includes('Buy cream')) return await route.continue();
    await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('Buy tea');
    await route.continue({ postData: body.replace('Buy cream', 'a'.repeat(501)) });
  });

  await tab.getByLabel('New note').fill('Buy cream');
  await tab.getByRole('button', { name: 'Add' }).click();
  await tab.getByLabel('New note').fill('Buy tea');

  await tab.getByText('“Buy cream” was not saved').waitFor();
  expect(await tab.getByLabel('New note').inputValue()).toBe('Buy tea');
});

it('shows a first visit its notes before the engine, and keeps what is typed then', {
  timeout: 120_000,
}, async () => {
  await build();
  const { url, pagePort } = await startApp({ DATA_DIR: 'data-first-visit' }, 'preview');
  const server = clientOf(url);
  await server.run('mutation { createNote(note: { text: "Buy milk" }) { __typename } }');
  const tab = await browser.context.newPage();
  const devTools = await browser.context.newCDPSession(tab);
  const speed = { downloadThroughput: 500_000, uploadThroughput: 125_000 };
  await devTools.send('Network.emulateNetworkConditions', { offline: false, latency: 100, ...speed });
  const heldChunks: Route[] = [];
  await tab.route('**/device-chunk-*', (route) => heldChunks.push(route));

  await tab.goto(`http://localhost:${pagePort}`);

  await items(tab).toEqual(['Buy milk♥ 0']);
  const list = await tab.locator('li').elementHandle();
  await tab.getByRole('button', { name: 'Like Buy milk' }).click();
  await status(tab).toBe('Online, 1 waiting');
  const asked = tab.waitForEvent('dialog');
  await tab.evaluate('setTimeout(() => location.reload())');
  await (await asked).dismiss();
  await tab.getByLabel('Details of Buy milk').fill('Oat');
  await tab.getByLabel('Details of Buy milk').blur();
  await Promise.all(heldChunks.map((route) => route.continue()));
  const stored = () => server.run('{ notes { nodes { likes details conflicts { path } } } }');
  await expect.poll(stored, within).toEqual({ notes: { nodes: [{ likes: 1, details: 'Oat', conflicts: [] }] } });
  await server.run('mutation { createNote(note: { text: "Make tea" }) { __typename } }');
  await items(tab).toEqual(['Buy milk♥ 1', 'Make tea♥ 0']);
  // An empty list or an error in between would have replaced the element.
  expect(await list?.evaluate((item) => item.isConnected)).toBe(true);
  expect(await tab.getByRole('alert').count()).toBe(0);
});

it('keeps its rules with tokens on, and shows each refusal', async () => {
  const { openTab } = await startApp({ DATA_DIR: 'data-closed', JWT_SECRET: jwtSecret });
  const [ann, bob, nobody] = [await openTab('ann'), await openTab('bob'), await openTab()];

  await add(ann, 'Buy milk');
  await bob.getByRole('button', { name: 'Like Buy milk' }).click();
  await bob.getByRole('checkbox').click();
  await nobody.getByLabel('New note').fill('Make tea');
  await nobody.getByRole('button', { name: 'Add' }).click();

  await items(nobody).toEqual(['Buy milk by ann♥ 1']);
  await bob.getByText('Your change was not saved: you may not make this change').waitFor();
  await alert(nobody).toMatch(/may not create|token/);
  expect(await nobody.getByLabel('New note').inputValue()).toBe('Make tea');
  await expect.poll(() => bob.getByRole('checkbox').isChecked(), within).toBe(false);
  expect(await nobody.getByRole('button', { name: 'Dismiss' }).count()).toBe(0);
  await ann.getByLabel('Details of Buy milk').fill('Oat');
  await items(nobody).toEqual(['Buy milk by annOat♥ 1']);
  await ann.getByRole('checkbox').click();
  await expect.poll(() => nobody.getByRole('checkbox').isChecked(), within).toBe(true);

  await signIn(nobody, 'no-token');
  await nobody.getByRole('button', { name: 'Sign out' }).waitFor();
  await alert(nobody).toMatch(/token/);
});
