import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, bearer, tokenOf } from '../../server/identity/tokens.ts';
import { faultsOf, openStage, type Stage } from './stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await openStage();
}, 120_000);
afterEach(() => stage.closePages());
afterAll(() => stage?.[Symbol.asyncDispose]());

const upsertMany =
  'mutation ($collection: String!, $documents: [JSON!]!) { upsertMany(collection: $collection, documents: $documents) { __typename } }';

/** Writes at the replica that the page is not connected to. */
const write = (collection: string, ...documents: readonly object[]) =>
  stage.run(upsertMany, { collection, documents }, stage.b);

const read = async (collection: string, id: string) => {
  const query = `{ document(collection: "${collection}", id: "${id}") { value conflicts { path } } }`;
  return (await stage.run<{ document: unknown }>(query)).document;
};

const ids = (page: Page) => expect.poll(() => page.locator('tbody [data-id]').allTextContents(), { timeout: 20_000 });
const sees = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();
const click = (page: Pick<Page, 'getByRole'>, name: string) => page.getByRole('button', { name, exact: true }).click();
const issues = (...numbers: readonly number[]) => numbers.map((number) => `issue-${String(number).padStart(2, '0')}`);

describe('the table', () => {
  it('filters, sorts and searches by its address, and follows the writes of another replica', async () => {
    const page = await stage.open('/data/issues');
    await sees(page, '30 documents');
    await click(page, 'Filter');
    await page.getByLabel('Field', { exact: true }).first().fill('points');
    await page.getByLabel('Operator').selectOption('gte');
    await page.getByLabel('Value', { exact: true }).first().fill('8');
    await page.keyboard.press('Enter');
    await click(page, 'votes');
    await click(page, 'votes');
    await ids(page).toEqual(
      issues(30, 15, 5, 10, 20, 25).toSorted((one, other) => votesOf(other) - votesOf(one) || one.localeCompare(other)),
    );
    await sees(page, /This scans the whole collection.*indexes: \[\['votes'\]\]/);

    await page.getByRole('searchbox').fill('billing');
    await ids(page).toEqual(issues(5));
    await page.reload();
    await ids(page).toEqual(issues(5));
    await write('issues', { _id: 'issue-11', points: 13 });

    await ids(page).toEqual(issues(11, 5));
    await click(page, 'Filter');
    expect(await faultsOf(page, 'data-filter')).toEqual([]);
    await page.getByText('JSON', { exact: true }).click();
    await page.getByLabel('Filter as JSON').fill('{ "path": "points" }');
    await click(page, 'Apply');
    await sees(page, 'a path needs a comparison');
  });

  it('shows a member what the rules allow, live and read-only', async () => {
    const page = await stage.open('/data/issues?viewAs=cy');
    await sees(page, '10 documents that this user sees');
    // The index by which the rule finds the memberships does not serve these rows.
    expect(await page.getByText("index ['user']").count()).toBe(0);
    expect(await page.getByRole('checkbox').count()).toBe(0);
    expect(await page.getByRole('button', { name: 'New document' }).count()).toBe(0);

    await write('memberships', { _id: 'acme-cy', workspace: 'acme', user: 'cy', role: 'MEMBER' });
    await sees(page, '30 documents that this user sees');
    await stage.run('mutation { remove(collection: "memberships", id: "acme-cy") { ids } }');

    await sees(page, '10 documents that this user sees');
  });

  it('scrolls, selects and opens by keyboard, and removes all matches in several transactions', async () => {
    const log = Array.from({ length: 2_100 }, (_, at) => ({
      _id: String(10_000 + at),
      level: at < 50 ? 'error' : 'info',
    }));
    await write('log 100%', ...log);
    const page = await stage.open('/data/log%20100%25?search=INFO');
    await sees(page, '2,050 matches');
    const grid = page.getByRole('grid');
    await grid.press('End');
    await sees(page, '12099');
    expect(await page.getByRole('row').count()).toBeLessThan(60);
    await grid.press('Shift+ArrowUp');
    await sees(page, '2 selected');
    expect(await faultsOf(page, 'data-selection')).toEqual([]);
    await grid.press('Enter');
    await page.getByRole('dialog').waitFor();
    expect(new URL(page.url()).searchParams.get('document')).toBe('12098');
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });

    await click(page, 'Select all 2,050 that match');
    await grid.press('Space');
    await grid.press('Delete');
    await click(page.getByRole('dialog', { name: 'Remove 2,049 documents?' }), 'Remove');

    await sees(page, 'Removed 2,049 documents');
    await ids(page).toEqual(['12098']);
    await page.getByRole('link', { name: 'log 100% 51' }).waitFor();
  });
});

const votesOf = (id: string) => ((Number(id.slice(-2)) - 1) * 7) % 12;

describe('the conflicts', () => {
  /** Makes each write at another replica, as a client that has seen none of the others. */
  async function concurrently(fields: readonly string[], secret = adminSecret): Promise<void> {
    const { token } = await stage.a.ask('{ issues { totalCount } }', {}, bearer(secret));
    for (const [index, field] of fields.entries()) {
      const extensions = { causality: { basedOn: token, client: `client ${index}` } };
      const response = await fetch(`${(index % 2 === 0 ? stage.a : stage.b).url}/graphql`, {
        method: 'POST',
        headers: { ...bearer(secret), 'content-type': 'application/json' },
        body: JSON.stringify({ query: `mutation { ${field} { __typename } }`, extensions }),
      });
      expect(await response.json()).not.toHaveProperty('errors');
      await stage.run(
        'mutation { upsert(collection: "clock", document: { _id: "tick" }) { __typename } }',
        {},
        stage.b,
      );
    }
  }
  const update = (collection: string, id: string, operation: string) =>
    `update(collection: "${collection}", id: "${id}", operations: [{ ${operation} }])`;
  // Of a document that exists, only an upsert without fields is another creation.
  const create = (fields: string) =>
    `all: upsert(collection: "workspaces", document: { _id: "new", ${fields} }) { __typename }
    upsert(collection: "workspaces", document: { _id: "new" })`;
  const side = (page: Page, id: string, text: string) =>
    page.getByRole('article', { name: id }).locator('[class*=side]', { hasText: text });

  it('of all kinds and collections appear live, and each is settled with one click', async () => {
    const page = await stage.open('/conflicts');
    await sees(page, 'No conflicts');
    await write('things', { _id: 'thing' });
    const title = (text: string) => update('issues', 'issue-01', `set: { path: "title", value: "${text}" }`);
    await concurrently([title('Fix the sign-in page'), title('<b>Mend</b> the login')]);
    await concurrently([
      update('things', 'thing', 'increment: { path: "x", by: 5 }'),
      update('things', 'thing', 'set: { path: "x.a", value: 1 }'),
    ]);
    for (const id of issues(2, 4)) {
      const writes = [`updateIssue(id: "${id}", set: { points: 3 })`, `removeIssue(id: "${id}")`];
      await concurrently(writes, await tokenOf({ sub: 'ann' }));
    }
    await concurrently([create('name: "First", plan: "free"'), create('name: "Second", seats: 3')]);
    await expect
      .poll(() => page.locator('article > :first-child > a').allTextContents(), { timeout: 20_000 })
      .toEqual([...issues(1, 2, 4), 'thing', 'new']);
    await page.getByRole('link', { name: 'Conflicts 5' }).waitFor();
    await side(page, 'issue-01', '<b>Mend</b>').getByText('Replica b').waitFor();
    await page.getByRole('article', { name: 'new' }).getByText('Two creators').waitFor();
    await page.getByRole('article', { name: 'issue-02' }).getByText('title, status, workspace').waitFor();
    expect(await faultsOf(page, 'conflicts')).toEqual([]);

    await click(side(page, 'issue-01', 'sign-in'), 'Keep this');
    await click(side(page, 'thing', 'Counter'), 'Keep this');
    await click(side(page, 'new', 'First'), 'Keep this version');
    await write('issues', { _id: 'issue-04', title: 'Again', status: 'TODO', workspace: 'acme' });
    await click(page.getByRole('article', { name: 'issue-04' }), 'Keep as a document');
    await click(page.getByRole('article', { name: 'issue-02' }), 'Remove');
    await click(page.getByRole('dialog'), 'Remove');

    await page.getByRole('link', { name: 'Conflicts', exact: true }).waitFor();
    await stage.run(`mutation { ${update('things', 'thing', 'increment: { path: "x" }')} { __typename } }`);
    expect(await read('issues', 'issue-01')).toMatchObject({ value: { title: 'Fix the sign-in page' }, conflicts: [] });
    expect(await read('things', 'thing')).toEqual({ value: { _id: 'thing', x: 6 }, conflicts: [] });
    expect(await read('workspaces', 'new')).toEqual({
      value: { _id: 'new', name: 'First', plan: 'free' },
      conflicts: [],
    });
    expect(await read('issues', 'issue-02')).toBeNull();
    expect(await read('issues', 'issue-04')).toMatchObject({ value: { title: 'Again', points: 3 } });
  });

  it('in the drawer overwrite nothing that was written since they were shown', async () => {
    const text = (value: string) => update('issues', 'issue-03', `set: { path: "description", value: "${value}" }`);
    await concurrently([text('one'), text('two')]);
    const page = await stage.open('/data/issues?document=issue-03');
    await page.route('**/graphql', async (route) => {
      if (route.request().postData()?.includes('ConsoleSettle'))
        await write('issues', { _id: 'issue-03', description: 'newest' });
      await route.continue();
    });

    await page.getByRole('button', { name: 'Keep this' }).first().click();

    await sees(page, 'Somebody has just changed it');
    expect(await read('issues', 'issue-03')).toMatchObject({ value: { description: 'newest' }, conflicts: [] });
  });
});
