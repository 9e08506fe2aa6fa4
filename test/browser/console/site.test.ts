/** The pages Site, Queries and Deprecated. */

import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { watch } from '../../access/closed-site.ts';
import { backedUp, Clock, day, scratch, start } from '../../server/backup/site.ts';
import { admin, secret, user } from '../../server/sinks/site.ts';
import { restoredHub, run, soon, writeInVain } from '../../server/sites/watched.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startProxy } from '../../servers/proxy.ts';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { faultsOf, openStage, type Stage } from './stage.ts';

const refusal = '<img src=x> the chat is down';
const receiver = { isDown: false, taken: 0 };
const webhook = createServer((request, response) => {
  request.resume();
  if (!receiver.isDown) receiver.taken += 1;
  response.writeHead(receiver.isDown ? 503 : 200).end(receiver.isDown ? refusal : '');
});

let stage: Stage;
beforeAll(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  stage = await openStage({
    COLLECTIONS: join(import.meta.dirname, 'site-collections.ts'),
    HOOK_URL: `http://127.0.0.1:${Object(webhook.address()).port}/`,
    HOOK_SECRET: secret,
    SLOW_OPERATION_MILLISECONDS: '0',
  });
}, 120_000);
afterEach(() => stage.closePages());
afterAll(async () => {
  await stage?.[Symbol.asyncDispose]();
  webhook.close().closeAllConnections();
});

const section = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const vote = 'mutation Vote { updateIssue(id: "issue-01", increment: { votes: 1 }) { __typename } }';

/** A question moves the focus to Cancel just after it opens, so an earlier Enter could land there. */
async function agree(page: Page, name: string): Promise<void> {
  const dialog = page.getByRole('dialog');
  await dialog.locator(':focus', { hasText: 'Cancel' }).waitFor();
  await dialog.getByRole('button', { name }).press('Enter');
}

describe('the page Site', () => {
  it('shows a failing webhook with its error, sends its dead letter again, replays it, and runs a schedule', async () => {
    allowLoggedError('an event has become a dead letter');
    const page = await stage.open('/site', stage.b);
    const chat = section(page, 'Sinks').getByRole('listitem').filter({ hasText: 'webhook' });
    const press = (name: string) => page.getByRole('button', { name, exact: true }).press('Enter');
    receiver.isDown = true;
    await stage.run('mutation { upsertComment(comment: { issue: "issue-01", text: "Hello" }) { __typename } }');
    await chat.getByText(`status 503: ${refusal}`).waitFor();
    await section(page, 'Doctor').getByText('flushes each write itself').waitFor();
    await section(page, 'Schedules').getByText('0 3 1 1 * UTC').waitFor();
    await page.getByRole('img', { name: /^Writes per second: Site up to [^0]/ }).waitFor();
    expect(await faultsOf(page, 'site')).toEqual([]);
    expect(await page.getByRole('region', { name: /hub|Spokes|Refused/ }).count()).toBe(0);

    await press('Run now: digest');
    await agree(page, 'Run');

    await press('Skip the event: chat');
    await press('Dead letters: chat');
    await press('Show the event');
    await page.getByRole('dialog').getByText('"text": "Hello"').waitFor();
    expect(await faultsOf(page, 'dead-letters')).toEqual([]);
    receiver.isDown = false;
    await press('Resend all');
    await page.getByText('No dead letters').waitFor();
    expect(receiver.taken).toBe(1);
    await page.keyboard.press('Escape');

    await press('Pause: chat');
    await chat.getByText('paused', { exact: true }).waitFor();
    await press('Replay: chat');
    await page.getByRole('menuitem', { name: 'All stored events' }).press('Enter');
    await agree(page, 'Replay');
    await chat.getByText(/^Waiting1$/).waitFor();
    await press('Resume: chat');
    await eventually('the receiver has the event again', () => receiver.taken === 2);
    await section(page, 'Schedules').getByText('The digest has no readers').waitFor();
  });

  it('shows a replica that is cut off, from both sides, until it is back', async () => {
    await using proxy = await startProxy(stage.redis);
    await using c = await openServer({
      ...stage.environment,
      REPLICA_ID: 'c',
      REDIS_URL: `redis://127.0.0.1:${proxy.port}`,
    });
    const [atA, atC] = [await stage.open('/site'), await stage.open('/site', c)];
    const badge = (page: Page, words: string) =>
      section(page, 'Replicas').getByRole('listitem').filter({ hasText: /^c\./ }).getByText(words, { exact: true });
    for (const page of [atA, atC]) await badge(page, 'connected').waitFor();

    proxy.cut();
    expect((await c.ask(vote, {}, await user('bob'))).errors).toEqual([]);
    for (const words of ['cut off', '1 journaled']) await badge(atC, words).waitFor();
    await section(atC, 'Doctor').getByText('It is cut off from Redis').waitFor();
    expect(await faultsOf(atC, 'cut-off')).toEqual([]);
    await badge(atA, 'silent').waitFor();

    proxy.heal();
    for (const words of ['cut off', '1 journaled']) await badge(atC, words).waitFor({ state: 'detached' });
    await badge(atA, 'connected').waitFor();
    await section(atA, 'Transactions')
      .getByRole('listitem')
      .filter({ hasText: /c\..*issue-01 votes/ })
      .waitFor();
  });

  it('shows the last backup, one that fails, and one that is overdue', async () => {
    allowLoggedError('a scheduled backup has failed');
    await section(await stage.open('/site'), 'Backups')
      .getByText('The server makes no backups')
      .waitFor();
    const at = await scratch();
    const clock = new Clock();
    clock.time = Date.now() - 2 * day;
    await using server = await start({ BACKUP_TO: at('backups') }, clock);
    const name = await backedUp(server, clock);
    const page = await stage.open('/site', server);
    const backups = section(page, 'Backups');
    await backups.getByText('ok', { exact: true }).waitFor();
    await backups.getByText(`${name} has`).waitFor();
    expect(await faultsOf(page, 'backup')).toEqual([]);

    await rm(at('backups'), { recursive: true });
    await writeFile(at('backups'), '');
    clock.time += 2 * day;

    await backups.getByText('failing', { exact: true }).waitFor();
    await backups.getByText('cannot be written').waitFor();
    await backups.getByText('The backup is overdue').waitFor();
    await section(page, 'Doctor').getByText('A backup is overdue since').waitFor();
    expect(await faultsOf(page, 'backup-failing')).toEqual([]);
  });

  it('takes back the copies of a paused spoke', async () => {
    const { hub } = await restoredHub();
    const page = await stage.open('/site', hub);

    await page.getByRole('button', { name: 'Take back its copies: store-7' }).press('Enter');
    await agree(page, 'Take back');

    await section(page, 'Spokes').getByText('following', { exact: true }).waitFor();
    await soon(() => run(hub, '{ menu { nodes { _id } } }')).toEqual({ menu: { nodes: [{ _id: 'rum' }] } });
  });

  it('shows a link at both ends, accepts a loss, and pages through refused writes, applies and dismisses them', async () => {
    const { hub, spoke } = await restoredHub();
    await (await hub.openSpoke('store-8'))[Symbol.asyncDispose]();
    const [atHub, atSpoke] = [await stage.open('/site', hub), await stage.open('/site', spoke)];
    const press = (page: Page, name: string | RegExp) =>
      page.getByRole('button', { name, exact: true }).last().press('Enter');
    for (let index = 0; index < 6; index += 1) await writeInVain(hub, spoke, `o${index}`, '7', '<img src=x>');
    for (const words of ['paused', '6 writes waiting'])
      await section(atSpoke, 'Link to the hub').getByText(words, { exact: true }).waitFor();
    expect(await faultsOf(atSpoke, 'spoke')).toEqual([]);

    await press(atSpoke, 'Accept the loss');
    await agree(atSpoke, 'Accept the loss');
    await section(atHub, 'Spokes').getByText('following', { exact: true }).waitFor();
    const refused = section(atHub, 'Refused writes');
    await refused.getByText('6 writes').waitFor();
    await press(atHub, 'Older');
    await expect.poll(() => refused.getByRole('listitem').count()).toBe(1);
    await press(atHub, 'Show values');
    await refused.getByText('item = "<img src=x>"').waitFor();
    expect(await faultsOf(atHub, 'hub')).toEqual([]);

    await press(atHub, /^Dismiss: /);
    await agree(atHub, 'Dismiss');
    await expect.poll(() => refused.getByRole('listitem').count()).toBe(5);
    await refused.locator(':focus').waitFor();
    await section(atSpoke, 'Refused writes').getByText('5 writes').waitFor();
    expect(await atSpoke.getByRole('button', { name: /^Apply/ }).count()).toBe(0);
    await press(atHub, /^Apply: /);
    await agree(atHub, 'Apply');
    await refused.getByText('4 writes').waitFor();
    await press(atHub, 'Apply all');
    await agree(atHub, 'Apply');
    await atHub.getByText('Applied 4 refused writes').waitFor();
    await soon(() => run(spoke, '{ orders { totalCount } }')).toEqual({ orders: { totalCount: 5 } });
    for (const id of ['p', 'q']) await writeInVain(hub, spoke, id, '7');
    await expect.poll(() => refused.getByRole('listitem').count()).toBe(2);
    await run(hub, 'mutation { dismissRefusedWrites(until: "9999-01-01T00:00:00Z") }');
    for (const id of ['r', 's']) await writeInVain(hub, spoke, id, '7');
    await soon(() => run(hub, '{ replica { refusedWrites { totalCount } } }')).toEqual({
      replica: { refusedWrites: { totalCount: 2 } },
    });
    // The list follows, although its count is the same again.
    for (const { id } of Object(await run(hub, '{ replica { refusedWrites { nodes { id } } } }')).replica.refusedWrites
      .nodes)
      await refused.getByRole('button', { name: `Dismiss: ${id}` }).waitFor();
    await press(atHub, 'Dismiss all');
    await agree(atHub, 'Dismiss');
    await section(atSpoke, 'Refused writes').getByText('None.').waitFor();
    await press(atHub, 'Forget: store-8');
    await agree(atHub, 'Forget');
    await section(atHub, 'Spokes').getByText('1 of 1 spoke online').waitFor();
  });

  it('lists only the newest transactions, with links to their documents, and none while it is paused', async () => {
    const page = await stage.open('/site', stage.b);
    const list = section(page, 'Transactions');
    const write = (id: string) =>
      stage.a.ask(`mutation { upsertUser(user: { _id: "${id}", name: "N" }) { __typename } }`, {}, admin);
    const follows = async () =>
      JSON.stringify(await stage.run('{ replica { inspection { subscriptions { name } } } }', {}, stage.b)).includes(
        'ConsoleTransactions',
      );
    await eventually('the page follows the log', follows);
    await Promise.all(Array.from({ length: 80 }, (_, number) => write(`u${number}`)));
    await write('a/b&c');
    const link = list.getByRole('link', { name: 'users/a/b&c' });
    expect(await link.getAttribute('href')).toBe('/console/data/users?document=a%2Fb%26c');
    expect(await list.getByRole('listitem').count()).toBe(50);

    await list.getByRole('button', { name: 'Pause' }).press('Enter');

    await eventually('the page has left the log', async () => !(await follows()));
    expect([new URL(page.url()).search, await link.count()]).toEqual(['?transactions=paused', 1]);
  });
});

describe('the page Queries', () => {
  it("shows a member's slow query with the index to add, live queries with their readers, and the indexes", async () => {
    const page = await stage.open('/queries', stage.b);
    await stage.browser.context.grantPermissions(['clipboard-read', 'clipboard-write']);
    const bob = await user('bob');
    const issues = 'issues(where: { workspaceId: { eq: "acme" }, points: { eq: 8 } }) { nodes { title } }';
    expect((await stage.b.ask(`query BigIssues { ${issues} }`, {}, bob)).errors).toEqual([]);
    const board = 'subscription Board { issues(first: 5) { totalCount } }';
    await using one = watch(stage.b, bob, board);
    await using other = watch(stage.b, bob, board);
    await Promise.all([one.next(), other.next()]);

    await page.getByText(/^At replica b\./).waitFor();
    await section(page, 'Live queries')
      .getByRole('listitem')
      .filter({ hasText: /Board.*Readers2Stalled0/s })
      .waitFor();
    const all = page.getByRole('button', { name: /^Show all/ });
    if (await all.isVisible()) await all.click();
    const slow = section(page, 'Slowest operations').getByRole('listitem').filter({ hasText: 'BigIssues' });
    await slow.getByRole('button', { name: 'BigIssues' }).press('Enter');
    await slow.getByRole('row', { name: /^issues issues/ }).waitFor();
    await slow.getByRole('button', { name: 'Copy' }).press('Enter');

    expect(await page.evaluate('navigator.clipboard.readText()')).toBe("indexes: [['workspace', 'points']]");
    expect(await slow.textContent()).not.toContain('acme');
    await section(page, 'Indexes')
      .getByRole('row', { name: /^issues \['workspace'\] 30 [1-9]/ })
      .waitFor();
    expect(await faultsOf(page, 'queries')).toEqual([]);
  });
});

describe('the page Deprecated', () => {
  it('shows who uses a former name, which field nobody uses, and what it cannot see', async () => {
    const page = await stage.open('/deprecated');
    const [title, fax] = [section(page, 'sites.title'), section(page, 'sites.fax')];
    await title.getByText('no use seen').waitFor();
    const ios = { ...admin, 'apollographql-client-name': 'ios', 'apollographql-client-version': '1.2' };
    for (const _ of [1, 2]) await stage.a.ask('query SiteList { sites { nodes { title } } }', {}, ios);
    await stage.run('mutation AddSite { upsertSite(site: { title: "Pier" }) { __typename } }');

    await page.getByRole('button', { name: 'Refresh' }).click();

    await title.getByRole('row', { name: /^SiteList ios 1.2 2 read/ }).waitFor();
    await title.getByText('Written once').waitFor();
    expect(await fax.textContent()).toMatch(/Nobody has one.*no use seen.*Counted since/);
    await page.getByText('does not see what devices and adapters read').waitFor();
    expect(await faultsOf(page, 'deprecated')).toEqual([]);
    // The narrowest window whose header has the navigation.
    await page.setViewportSize({ width: 961, height: 800 });
    expect(await page.evaluate('document.querySelector("header").scrollWidth')).toBeLessThanOrEqual(961);
  });
});
