/** The page History: versions, undo and erasure. */
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { user } from '../../access/closed-site.ts';
import { openServer } from '../../servers/tideline.ts';
import { faultsOf, openStage, type Stage } from './stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await openStage({ COLLECTIONS: join(import.meta.dirname, 'history-collections.ts') });
}, 180_000);
afterEach(() => stage.closePages());
afterAll(() => stage?.[Symbol.asyncDispose]());

const upsertMany = 'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { __typename } }';
const upsert = (c: string, ...d: object[]) => stage.run(upsertMany, { c, d });
const write = (field: string) => stage.run(`mutation { ${field} { __typename } }`);
const countOf = async (name: string) =>
  (await stage.run<{ documents: { totalCount: number } }>(`{ documents(collection: "${name}") { totalCount } }`))
    .documents.totalCount;
const poll = (read: () => Promise<unknown>) => expect.poll(read, { timeout: 20_000 });
const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true });
const rowsOf = (page: Page) => page.getByRole('region', { name: /^(Versions|Recent)/ }).locator('> div > ul > li');
const marksOf = (within: Locator) => within.locator('del, ins').allTextContents();

async function edit(subject: string, id: string, set: string, causality = {}): Promise<void> {
  const query = `mutation { updateIssue(id: "${id}", set: { ${set} }) { __typename } }`;
  const headers = { ...(await user(subject)), 'content-type': 'application/json' };
  const body = JSON.stringify({ query, extensions: { causality } });
  const response = await fetch(`${stage.a.url}/graphql`, { method: 'POST', headers, body });
  expect(await response.json()).not.toHaveProperty('errors');
}

describe('the versions of a document', () => {
  it('show who changed what, and both times and the value of an offline edit that lost', async () => {
    await edit('ann', 'issue-01', 'title: "<b>Ann</b>"');
    await edit('bob', 'issue-01', 'title: "In the tunnel"', { basedOn: '', writtenAt: Date.now() - 3_600_000 });
    const page = await stage.open('/data/issues?document=issue-01');

    await page.getByRole('dialog').getByRole('link', { name: 'History' }).click();

    await poll(() => rowsOf(page).allTextContents()).toEqual([
      expect.stringMatching(/By bob · written offline .*, arrived .*title lost to a later edit.*"In the tunnel"/),
      expect.stringMatching(/^UpdatedtitleBy ann · \d/),
      expect.stringMatching(/^Created30 documents.*By the admin/),
    ]);
    expect(await marksOf(rowsOf(page).nth(1))).toEqual(['Fix the login page', '<b>Ann</b>']);
    expect(await faultsOf(page, 'versions')).toEqual([]);
  });

  it('come in pages, and show the changed part of a large document', async () => {
    const long = 'word '.repeat(10_000);
    const map = Object.fromEntries(Array.from({ length: 1_000 }, (_, key) => [`key${key}`, key]));
    const _id = 'a/b %20&c';
    await upsert('texts', { _id, map });
    for (let n = 1; n <= 20; n++) await upsert('texts', { _id, text: `${long}draft ${n} ${long}`, map: { key900: n } });

    const page = await stage.open(`/history?${new URLSearchParams({ collection: 'texts', document: _id })}`, stage.b);

    const newest = rowsOf(page).first();
    const excerpts = [19, 20].map((n) => expect.stringMatching(`^….{0,99}draft ${n}.{0,200}…$`));
    await poll(() => marksOf(newest)).toEqual(['19', '20', ...excerpts]);
    await button(newest, 'Whole value').click();
    expect(await marksOf(newest)).toContain(`${long}draft 20 ${long}`);
    await button(page, 'Older').click();
    await poll(() => rowsOf(page).allTextContents()).toEqual([expect.stringMatching(/^Created/)]);
  });

  it('are those that a user sees while the admin views as that user', async () => {
    const page = await stage.open('/history?collection=users&document=ann');
    await page.getByText('ann@example.com').waitFor();

    await button(page, 'View as').click();
    await page.getByRole('combobox', { name: 'Subject' }).fill('bob');
    await page.keyboard.press('Enter');

    await poll(() => marksOf(rowsOf(page))).toEqual(['Ann']);
    expect(await page.getByRole('button', { name: /Undo|Erase/ }).count()).toBe(0);
  });
});

describe('erasure', () => {
  it('previews the dependents, asks for the name, and reports after a reload', async () => {
    await upsert('guests', { _id: 'guest', name: 'Zelda' });
    await upsert('visits', { guest: 'guest' }, { guest: 'guest' });
    const page = await stage.open('/data/guests?document=guest');
    await page.getByRole('link', { name: 'Erase' }).click();
    await page.getByRole('dialog').getByText('2 documents of visits').waitFor();
    const confirmation = page.getByLabel('Type “Zelda” to confirm');
    await confirmation.pressSequentially('guest\n');
    expect(await faultsOf(page, 'erase')).toEqual([]);
    expect(await countOf('visits')).toBe(2);

    await confirmation.clear();
    await page.keyboard.type('Zelda\n');
    const report = page.getByRole('region', { name: 'Erasure' });
    await report.waitFor();
    await page.getByText('Zelda').first().waitFor({ state: 'detached' });
    await page.reload();

    await report.getByText('Erased', { exact: true }).waitFor({ timeout: 90_000 });
    expect(await report.textContent()).toMatch(/2 documents of visits.*Out of reach.*backup/i);
    expect(await page.getByRole('main').textContent()).not.toMatch(/`|no such version|Open the document|Erase…/);
    expect(await faultsOf(page, 'erased')).toEqual([]);
    expect(await countOf('visits')).toBe(0);
  }, 120_000);

  it('names a removed document by its last version, and erases an id again that is written again', async () => {
    for (const name of ['Yann', 'Xena']) {
      await upsert('guests', { _id: 'former', name });
      await write('remove(collection: "guests", id: "former")');
      const page = await stage.open('/history?collection=guests&document=former');

      await button(page, 'Erase…').click();
      await page.getByLabel(`Type “${name}” to confirm`).pressSequentially(`${name}\n`);

      await button(page, 'Erase…').waitFor({ state: 'detached', timeout: 90_000 });
      await page.getByText('Erased', { exact: true }).waitFor({ timeout: 90_000 });
      expect(await page.getByRole('main').textContent()).not.toContain(name);
    }
  }, 240_000);

  it('warns that an email address stays as an id', async () => {
    await using server = await openServer({});
    await server.ask(upsertMany, { c: 'users', d: [{ _id: 'eve@example.org', name: 'Eve' }] });
    const page = await stage.visit(`${server.url}/console/data/users`);
    await page.getByRole('link', { name: 'Recently removed' }).click();
    await page.getByLabel('Document id').pressSequentially('eve@example.org\n');
    await button(page, 'Erase…').click();

    expect(await page.getByRole('dialog').getByRole('alert').textContent()).toContain('looks like an email address');
  });

  it('takes a removed document of a site without history, whose pages say how to turn history on', async () => {
    await using server = await openServer({});
    await server.ask(upsertMany, { c: 'users', d: [{ _id: 'eve', name: 'Eve' }] });
    const page = await stage.visit(`${server.url}/console/data/users?document=eve`);
    await button(page, 'Remove').click();
    await button(
      page.getByRole('dialog').filter({ hasText: 'cannot be undone, because history is off' }),
      'Remove',
    ).click();
    await page.getByRole('link', { name: 'Recently removed' }).click();
    await page.getByRole('main').getByText('Add history: { days: 30 }').waitFor();

    await page.getByLabel('Document id').pressSequentially('eve\n');
    await button(page, 'Erase…').click();
    await page.getByLabel('Type “eve”').fill('eve');
    await button(page, 'Erase for good').click();

    await page.getByText('Erased', { exact: true }).waitFor();
    await page.getByRole('link', { name: 'History' }).click();
    await page.getByRole('region', { name: 'Latest erasures' }).getByRole('link', { name: 'users / eve' }).waitFor();
  });
});

describe('undo', () => {
  it('previews what comes back and what is skipped, by keyboard', async () => {
    await edit('bob', 'issue-02', 'title: "Wrong", points: 99');
    await edit('ann', 'issue-02', 'points: 13');
    const page = await stage.open('/history?collection=issues&document=issue-02');
    const [dialog, wrong] = [page.getByRole('dialog'), rowsOf(page).filter({ hasText: 'By bob' })];
    const stored = () => stage.run('{ issue(id: "issue-02") { title points } }');

    await button(wrong, 'Undo…').press('Enter');
    await dialog.getByText('issues / issue-02, points: somebody has written it since').waitFor();
    expect(await marksOf(dialog)).toEqual(['Wrong', 'Fix invoice export']);
    expect(await faultsOf(page, 'undo')).toEqual([]);
    expect(await stored()).toEqual({ issue: { title: 'Wrong', points: 13 } });
    for (const key of ['Tab', 'Enter']) await page.keyboard.press(key);
    await dialog.getByText('The undo restored 1 document.').waitFor();
    await page.keyboard.press('Escape');

    expect(await stored()).toEqual({ issue: { title: 'Fix invoice export', points: 13 } });
    await rowsOf(page).first().getByText('By an undo').waitFor();
    await wrong.filter({ hasText: 'Undone' }).locator('button:focus').waitFor();
  });

  it('lists a removeMany of 10,000 as one row, also of a collection that it has emptied', async () => {
    await upsert('orders', ...Array.from({ length: 10_000 }, (_, n) => ({ _id: `order-${n}` })));
    await write('removeMany(collection: "orders", where: {}, all: true)');
    const page = await stage.open('/history', stage.b);
    page.setDefaultTimeout(60_000);
    await rowsOf(page).or(page.getByText('no such version')).first().waitFor();
    await page.getByRole('combobox', { name: 'Collection' }).fill('orders');
    await page.keyboard.press('Enter');

    await button(rowsOf(page).filter({ hasText: /^Removed.*10,000 documents/ }), 'Undo…').click();
    await page.getByText('Brought back: 10,000 documents of orders').waitFor();
    await button(page, 'Undo').click();

    await page.getByText('The undo restored 10,000 documents.').waitFor();
    await poll(() => countOf('orders')).toBe(10_000);
  }, 120_000);

  it('takes the transactions of a removal in the table together', async () => {
    await upsert('lines', ...Array.from({ length: 1_001 }, (_, n) => ({ _id: `line-${n}` })));
    const page = await stage.open('/data/lines');
    await page.getByText('line-0', { exact: true }).waitFor();
    for (const key of ['Control+a', 'Delete']) await page.getByRole('grid').press(key);
    await button(page.getByRole('dialog').filter({ hasText: 'History for up to 30 days' }), 'Remove').click();
    await page.getByText('Removed 1,001 documents').waitFor();

    await page.getByRole('link', { name: 'Recently removed' }).click();
    for (const index of [1, 0]) await rowsOf(page).nth(index).getByRole('checkbox').check();
    expect(await faultsOf(page, 'removed')).toEqual([]);
    await button(page, 'Undo 2 selected…').click();
    await button(page, 'Undo').click();

    await page.getByText('The undo restored 1,001 documents.').waitFor();
    expect(await countOf('lines')).toBe(1_001);
  });

  it('says that the undo of a creation removes', async () => {
    await upsert('drafts', { _id: 'a' }, { _id: 'b' });
    const page = await stage.open('/history?collection=drafts&each');

    await button(rowsOf(page).nth(1), 'Undo…').click();

    await page.getByText('This would remove 2 documents.').waitFor();
  });

  it('says that a unique value was taken, and works once the value is free', async () => {
    await upsert('guests', { _id: 'first', name: 'Kim' });
    await write('removeGuest(id: "first")');
    await upsert('guests', { _id: 'second', name: 'Kim' });
    const page = await stage.open('/history?collection=guests&document=first');

    await button(rowsOf(page).first(), 'Undo…').click();

    expect(await page.getByRole('alert').textContent()).toMatch(/name/);
    expect(await button(page, 'Undo').isDisabled()).toBe(true);
    await write('removeGuest(id: "second")');
    await button(page, 'Try again').click();
    await page.getByText('This would restore 1 document.').waitFor();
  });
});
