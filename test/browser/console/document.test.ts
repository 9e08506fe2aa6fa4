import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { faultsOf, openStage, type Stage } from './stage.ts';

describe('a document in the console', { timeout: 90_000 }, () => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await openStage({ COLLECTIONS: join(import.meta.dirname, 'document-collections.ts') });
  }, 120_000);
  afterEach(() => stage.closePages());
  afterAll(() => stage?.[Symbol.asyncDispose]());

  // Others write at replica b, and the console is at a.
  const upsert = (collection: string, document: object) =>
    stage.run(
      `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`,
      { document },
      stage.b,
    );
  const update = (collection: string, id: string, operations: string) =>
    stage.run(
      `mutation { update(collection: "${collection}", id: "${id}", operations: [${operations}]) { __typename } }`,
      {},
      stage.b,
    );
  const stored = async (collection: string, id: string) => {
    const query = `{ document(collection: "${collection}", id: "${id}") { value fieldTypes conflicts { path } } }`;
    return (await stage.run<{ document: { value: object } | null }>(query)).document;
  };

  function drawerOf(page: Page) {
    const drawer = page.getByRole('dialog').first();
    const button = (name: string) => drawer.getByRole('button', { name, exact: true });
    const input = (name: string) => drawer.locator(`:is(input, textarea, select, .cm-content)[aria-label="${name}"]`);
    return {
      page,
      drawer,
      button,
      input,
      shows: (text: string | RegExp) => drawer.getByText(text).first().waitFor(),
      async pick(name: string, typed: string, option: RegExp) {
        await input(name).fill(typed);
        await drawer.getByRole('option', { name: option }).click();
      },
      async save(label = 'Save') {
        await button(label).click();
        await drawer.getByText('Saved', { exact: true }).waitFor();
      },
    };
  }
  const open = async (path: string, at = stage.a) => drawerOf(await stage.open(`/data/${path}`, at));

  it('is created from every kind of field, with the refusals at their fields, and duplicated', async () => {
    await upsert('products', { _id: 'first', name: 'First', sku: 'L-1' });
    const { page, drawer, input, button, pick, shows } = await open('products?new');
    const refuses = async (message: RegExp) => {
      await button('Create').click();
      await drawer.getByRole('alert').filter({ hasText: message }).waitFor();
    };
    await refuses(/^name is required/);
    expect(await input('title').getAttribute('aria-invalid')).toBe('true');
    const texts = {
      _id: 'first',
      title: 'Lamp',
      sku: 'L-1',
      price: '12.50',
      stock: '4',
      serial: '9007199254740993',
      checksum: '18446744073709551615',
      released: '2030-02-28',
      until: '2030-03-01T11:00:00+02:00',
      'size.width': '0.20',
      extra: '{"a": [1, null]}',
      'Amount to add to sold': '3',
      'Add to size.shelves': '7',
      'Add to tags': 'desk',
    };
    for (const [name, text] of Object.entries(texts)) await input(name).fill(text);
    await refuses(/^another document has this id/);
    await input('_id').fill('lamp');
    await refuses(/has the same sku/);
    await input('sku').fill('L-2');
    await pick('owner', 'nobody', /Use the id “nobody”/);
    await refuses(/no document "nobody"/);
    await pick('owner', 'An', /^Ann/);
    await pick('Add to watchers', 'bo', /^Bob/);
    await input('state').selectOption('ON_SALE');
    await drawer.getByRole('radiogroup', { name: 'isNew' }).getByText('true').click();
    await button('Add item to parts').click();
    await page.keyboard.type('shade');
    await button('Add key to titles').click();
    await page.keyboard.type('de\nLampe');
    await button('Add key to depots').click();
    await page.keyboard.type('north\n');
    await input('Amount to add to depots.north').pressSequentially('-2');
    await button('Add field').click();
    await page.keyboard.type('a.b\nfree');
    await page.keyboard.press('Control+Enter');

    await page.waitForURL(/document=lamp/);
    const value = {
      name: 'Lamp',
      state: 'ON_SALE',
      owner: 'ann',
      watchers: { ':bob': true },
      price: '12.50',
      stock: 4,
      serial: { $int64: '9007199254740993' },
      checksum: { $uint64: '18446744073709551615' },
      sold: 3,
      isNew: true,
      released: '2030-02-28',
      until: '2030-03-01T09:00:00.000Z',
      tags: { ':desk': true },
      parts: [{ name: 'shade' }],
      size: { width: 0.2, shelves: { '#7': true } },
      titles: { de: 'Lampe' },
      depots: { north: -2 },
      extra: { a: [1, null] },
      'a.b': 'free',
      createdAt: expect.any(String),
    };
    expect((await stored('products', 'lamp'))?.value).toEqual({ ...value, _id: 'lamp', sku: 'L-2', number: 2 });
    await shows('Set by the server');
    await input('titles.de').focus();
    expect(await faultsOf(page, 'document-form')).toEqual([]);

    await drawer.getByRole('link', { name: 'Duplicate' }).click();
    await input('_id').fill('copy');
    await input('sku').fill('L-3');
    await button('Create').click();
    await page.waitForURL(/document=copy/);
    expect((await stored('products', 'copy'))?.value).toEqual({ ...value, _id: 'copy', sku: 'L-3', number: 3 });
  });

  it('follows the changes of others while the user types, and asks where both have changed a field', async () => {
    const { page, input, button, shows, save } = await open('issues?document=issue-01');
    await input('title').fill('Mine');
    await button('Add 1 to votes').click();
    await button('Discard bug from labels').click();
    await input('description').fill('Half a sen');
    const theirs = '{ set: { path: "title", value: "Theirs" } }, { set: { path: "points", value: 13 } }';
    await update(
      'issues',
      'issue-01',
      `${theirs}, { increment: { path: "votes", by: 10 } }, { add: { path: "labels", value: ["ux"] } }`,
    );

    await shows('Somebody else has changed title too');
    await page.keyboard.type('tence');
    expect([await input('title').inputValue(), await input('points').inputValue()]).toEqual(['Mine', '13']);
    await page.keyboard.press('Control+s');
    expect(await faultsOf(page, 'document-clash')).toEqual([]);
    expect(await stored('issues', 'issue-01')).toMatchObject({ value: { title: 'Theirs' } });
    await button('Keep mine').click();
    await save();

    const value = { title: 'Mine', points: 13, votes: 11, description: 'Half a sentence' };
    expect(await stored('issues', 'issue-01')).toMatchObject({ value, conflicts: [] });
    expect((await stored('issues', 'issue-01'))?.value).toHaveProperty('labels', { ':ux': true });

    await input('title').fill('Still typing');
    await stage.run('mutation { remove(collection: "issues", id: "issue-01") { ids } }', {}, stage.b);
    await shows('Somebody else has removed this document');
    await button('Create again').click();
    await shows(/^Saved$/);
    expect(await stored('issues', 'issue-01')).toMatchObject({ value: { ...value, title: 'Still typing' } });
  });

  it('keeps a write that overtakes the save as a conflict, and counts a save once whose answer is lost', async () => {
    const { page, input, button, shows, save } = await open('issues?document=issue-02');
    await input('title').fill('Mine');
    await input('Amount to add to votes').fill('5');
    let isFirst = true;
    await page.route('**/graphql', async (route) => {
      if (!isFirst || !route.request().postData()?.includes('UpdateDocument')) return await route.continue();
      isFirst = false;
      await update('issues', 'issue-02', '{ set: { path: "title", value: "Overtaking" } }');
      await route.fetch();
      await route.abort();
    });

    await button('Save').click();
    await shows('No answer from the server');
    await save('Try again');

    expect(await stored('issues', 'issue-02')).toMatchObject({
      value: { title: 'Mine', votes: 12 },
      conflicts: [{ path: 'title' }],
    });
    await shows('Overtaking');
  });

  it('is edited as JSON without a definition, by the operations that merge', async () => {
    await upsert('loose', { _id: 'a', panels: { left: true }, old: 1 });
    await update('loose', 'a', '{ increment: { path: "visits", by: 2 } }');
    const { drawer, input, button, shows, save } = await open('loose?document=a');
    await button('Add 1 to visits').click();
    await drawer.getByText('JSON', { exact: true }).click();
    await shows('"visits": 3');
    const editor = input('The document as JSON');
    const text = '{ "_id": "a", "visits": 4, "panels": { "left": false }, "big": 9007199254740993';
    await editor.fill(text);
    await update(
      'loose',
      'a',
      '{ increment: { path: "visits", by: 10 } }, { set: { path: "panels.right", value: true } }',
    );

    await shows('Somebody else has changed this document');
    await shows('This is not JSON yet');
    expect(await editor.textContent()).toBe(text);
    await editor.fill(`${text} }`);
    await save();

    expect(await stored('loose', 'a')).toEqual({
      value: { _id: 'a', visits: 14, panels: { left: false, right: true }, big: { $int64: '9007199254740993' } },
      fieldTypes: [{ path: 'visits', type: 'COUNTER' }],
      conflicts: [],
    });
  });

  it('leads along references both ways, and asks before it drops changes', async () => {
    const { page, drawer, input } = await open('issues');
    await page.getByText('Fix search results').click();
    await input('title').fill('Unsaved');
    const question = page.getByRole('dialog', { name: 'Discard your changes?' });
    const stay = async () => {
      await question.getByRole('button', { name: 'Cancel' }).click();
      await question.waitFor({ state: 'hidden' });
      expect(await input('title').inputValue()).toBe('Unsaved');
    };
    await page.keyboard.press('Escape');
    await stay();
    await page.evaluate('history.back()');
    await stay();

    await drawer.getByRole('link', { name: 'Open workspace' }).click();
    await question.getByRole('button', { name: 'Discard changes' }).click();
    await drawer.getByRole('link', { name: 'memberships by workspace 2' }).click();

    await page.getByText('acme-bob').waitFor();
    expect(await page.getByText('globex-cy').count()).toBe(0);
    await page.getByText('acme-bob').click();
    await input('role').selectOption('OWNER');
    await page.evaluate('history.back()');
    await question.getByRole('button', { name: 'Discard changes' }).click();
    await page.waitForURL(({ searchParams }) => !searchParams.has('document'));
    expect(await stored('issues', 'issue-03')).toMatchObject({ value: { title: 'Fix search results' } });
  });

  it('shows a member what the rules let them see, and nothing to edit', async () => {
    const { drawer, input, shows } = await open('users?document=ann&viewAs=bob');
    await shows('You are viewing as a user');
    expect([await input('name').inputValue(), await input('email').inputValue()]).toEqual(['Ann', '']);
    expect(await drawer.getByRole('button', { name: /Save|Remove/ }).count()).toBe(0);
  });

  it('says what a removal takes along before it asks', async () => {
    const parts = { kit: 'screw', case: 'kit', screw: 'case' };
    for (const [_id, partOf] of Object.entries(parts))
      await upsert('products', { _id, name: _id, partOf, owner: 'cy', watchers: ['cy'] });
    const { page, button } = await open('users?document=cy');
    const question = page.getByRole('dialog', { name: 'Remove this document?' });
    await button('Remove').click();
    await question.waitFor();
    expect(await question.getByRole('listitem').allInnerTexts()).toEqual([
      'It clears owner in 3 documents of products.',
      'It clears watchers in 3 documents of products.',
    ]);

    await page.goto(`${stage.a.url}/console/data/products?document=kit`);
    await button('Remove').click();
    await question.getByText('It also removes 2 documents of products.').waitFor();
    await question.getByRole('button', { name: 'Remove' }).click();

    await page.getByText('Removed the document.').waitFor();
    expect(await stored('products', 'screw')).toBeNull();
  });

  it('keeps the line ends that its user does not touch', async () => {
    await upsert('letters', { _id: 'l', windows: 'a\r\nb\r\nc', mixed: 'a\r\n\nb\rc\nd' });
    const { input, save } = await open('letters?document=l');

    for (const key of ['Control+End', '!', 'Control+Home', 'x', 'Enter', 'y']) await input('windows').press(key);
    for (const key of ['Control+Home', 'End', 'Delete', 'Control+End', 'ArrowUp', 'Backspace'])
      await input('mixed').press(key);
    await save();

    expect((await stored('letters', 'l'))?.value).toEqual({
      _id: 'l',
      windows: 'x\r\nya\r\nb\r\nc!',
      mixed: 'a\nb\r\r\nd',
    });
  });

  it('uploads, previews and fetches files, and runs none of their names, bytes or values', async () => {
    const script = 'top.document.title="ran"';
    const markup = `<img src=x onerror='${script}'>`;
    const html = `<script>${script}</script>${markup}`;
    const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="90" height="40" onload='${script}'><circle cx="20" cy="20" r="20" fill="teal"/></svg>`;
    await upsert('files', { _id: markup, [markup]: html, link: `javascript:${script}` });
    const path = `files?${new URLSearchParams({ document: markup })}`;
    const { page, drawer, input, button, shows, save } = await open(path);
    await button('Add field').click();
    await input('Name of the new field').fill('scan');
    await input('Kind of the new field').selectOption('File');
    await button('Add').click();
    const upload = (name: string, mimeType: string, text: string) =>
      input('File for scan').setInputFiles({ name, mimeType, buffer: Buffer.from(text) });

    await upload('<img src=x onerror=alert(1)>\u202egnp.svg', 'image/svg+xml', svg);
    await shows('<img src=x onerror=alert(1)>');
    const image = drawer.getByRole('img', { name: /^Preview of/ });
    const tab = await page.context().newPage();
    await tab.goto(String(await image.getAttribute('src')));
    expect(await tab.evaluate('document.contentType')).toBe('image/png');
    expect(await tab.title()).not.toBe('ran');
    const middleOfCircle = `{
      const pen = new OffscreenCanvas(90, 40).getContext('2d');
      pen.drawImage(document.images[0], 0, 0, 90, 40);
      [...pen.getImageData(20, 20, 1, 1).data];
    }`;
    expect(await tab.evaluate(middleOfCircle)).toEqual([0, 128, 128, 255]);
    await tab.close();
    expect(await image.getAttribute('alt')).not.toContain('\u202e');
    await upload('page.html', 'text/html', html);
    expect(await input('Preview of page.html').inputValue()).toBe(html);
    await shows('Only at this replica');
    await save();

    const other = await open(path, stage.b);
    await other.shows('At another replica');
    await other.button('Fetch to this replica').click();
    await other.shows('Here and at another replica');
    expect(await other.input('Preview of page.html').inputValue()).toBe(html);
    const [download] = await Promise.all([
      other.page.waitForEvent('download'),
      other.button('Download page.html').click(),
    ]);
    expect([download.suggestedFilename(), await readFile(await download.path(), 'utf8')]).toEqual(['page.html', html]);
    expect(await faultsOf(other.page, 'document-file')).toEqual([]);
    for (const each of [page, other.page]) {
      expect(await each.title()).toBe('files · Tideline');
      expect(await each.locator('img[src=x], [href^=javascript], [href^=blob], [src^=blob], body script').count()).toBe(
        0,
      );
    }
  });
});
