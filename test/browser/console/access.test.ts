import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { user } from '../../access/closed-site.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { openServer } from '../../servers/tideline.ts';
import { faultsOf, openStage, type Stage } from './stage.ts';

describe('the access page', () => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await openStage();
  }, 120_000);
  afterEach(() => stage.closePages());
  afterAll(() => stage?.[Symbol.asyncDispose]());

  const choose = (page: Page, label: string) => page.getByRole('radiogroup').getByText(label, { exact: true }).click();
  const field = (page: Page, label: string) =>
    page.getByLabel(label, { exact: true }).and(page.locator('input, textarea'));

  /** @returns the text of the verdict */
  async function verdict(page: Page, words: string): Promise<string | null> {
    const shown = page.getByRole('status', { name: 'Verdict' });
    await shown.getByText(words).first().waitFor();
    return shown.textContent();
  }

  async function tried(page: Page, words: string): Promise<string | null> {
    await page.getByRole('button', { name: 'Try it' }).press('Enter');
    return verdict(page, words);
  }

  it('names the rule that hides a document or refuses a write, and stores nothing', async () => {
    const membership = "one of workspace.memberships with user = claim('sub')";
    const page = await stage.open('/access?viewAs=cy&collection=issues&id=issue-01', stage.b);
    expect(await verdict(page, 'cy may not read issues/issue-01.')).toContain(`Not met: ${membership}.`);
    const issues = page.getByRole('row', { name: /^issues / });
    expect(await issues.getByRole('cell').last().textContent()).toContain(`${membership} and role = 'OWNER'`);

    await field(page, 'Subject').fill('bob');
    await choose(page, 'Remove');
    expect(await tried(page, 'bob may not remove')).toContain(`Not met: ${membership} and role = 'OWNER'.`);
    expect(await faultsOf(page, 'access-refused')).toEqual([]);

    await choose(page, 'Update');
    await field(page, 'Field').fill('title');
    await field(page, 'Value').fill('<b>42</b>');
    expect(await tried(page, 'bob may update')).toContain('"title": "<b>42</b>"');
    await page.reload();
    expect(await field(page, 'Value').inputValue()).toBe('<b>42</b>');

    await choose(page, 'Create');
    await field(page, 'Document').fill('new');
    await page.getByRole('textbox', { name: 'Fields' }).fill('{"title": "x", "workspace": "acme"}');
    expect(await tried(page, 'Failed, but not by a rule')).toContain('status is required');

    await choose(page, 'GraphQL');
    await field(page, 'Query or mutation').fill('{ user(id: "ann") { name email } }');
    await page.keyboard.press('Control+Enter');
    expect(await verdict(page, 'Allowed, with parts hidden')).toContain("Not met: _id = claim('sub').");

    await choose(page, 'Anonymous');
    expect(await tried(page, 'Tried as anonymous.')).toContain('The user is not signed in.');
    expect(await stage.run('{ issues { totalCount } issue(id: "issue-01") { title } }')).toEqual({
      issues: { totalCount: 30 },
      issue: { title: 'Fix the login page' },
    });
  });

  it('shows a table as the user who is picked, by keyboard', async () => {
    const page = await stage.open('/data/issues', stage.b);
    await page.getByRole('button', { name: 'View as' }).press('Enter');
    await page.getByRole('option', { name: 'ann' }).waitFor();
    await page.keyboard.type('c');
    await page.getByRole('option', { name: 'ann' }).waitFor({ state: 'hidden' });
    await page.getByRole('option', { name: 'cy' }).waitFor();
    for (const key of ['ArrowDown', 'Enter']) await page.keyboard.press(key);
    expect(await field(page, 'Subject').inputValue()).toBe('cy');
    await page.keyboard.press('Enter');

    await page.getByText('10 documents that this user sees').waitFor();
    await page.getByRole('button', { name: 'Viewing as cy' }).press('Enter');
    await page.getByRole('link', { name: 'Why is a document missing?' }).press('Enter');
    await page.getByRole('heading', { name: 'Try an operation' }).waitFor();
    expect(await field(page, 'Subject').inputValue()).toBe('cy');
  });

  it('ends the sessions of a user after a question, which closes their socket at the other replica', async () => {
    const client = createClient({
      url: stage.b.socketUrl,
      webSocketImpl: WebSocket,
      connectionParams: await user('bob'),
      retryAttempts: 0,
    });
    const events = client.iterate({ query: 'subscription { issues { initial } }' });
    await events.next();
    const closed = events.next().catch((event: { readonly code: number }) => event.code);
    const [here, there] = [await stage.open('/access'), await stage.open('/access', stage.b)];
    await there.getByText('No sessions have been ended.').waitFor();

    await field(here, 'Subject whose sessions end').fill('bob');
    await here.keyboard.press('Enter');
    const question = here.getByRole('dialog', { name: 'End the sessions of bob?' });
    await question.waitFor();
    expect((await stage.b.ask('{ viewer { subject } }', {}, await user('bob'))).status).toBe(200);
    await question.getByRole('button', { name: 'End sessions' }).click();

    expect(await closed).toBe(4401);
    await there.getByRole('table', { name: 'Ended sessions' }).getByRole('cell', { name: 'bob' }).waitFor();
  });

  it('says that a server is open, and has no rules', async () => {
    await using folder = await temporaryFolder();
    const COLLECTIONS = join(folder.path, 'collections.ts');
    await writeFile(COLLECTIONS, 'export default {};');
    await using open = await openServer({ COLLECTIONS });
    const page = await stage.visit(`${open.url}/console/access`);

    await page.getByText('No access rules').waitFor();
    expect(await page.getByRole('note').textContent()).toContain('Everybody who reaches it may read and write');
    await page.close();
  });
});
