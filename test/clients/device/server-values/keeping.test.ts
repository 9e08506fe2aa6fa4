import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { serverValueLimits } from '../../../../common/limits/server-values.ts';
import { temporaryFolder } from '../../../replica/replicas.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { edit, lineOf, list, openChat, remove, say, watch } from './chat.ts';

beforeEach(openWorld);

const options = { autoSync: true };
const digest = '{ digest }';
const groups = '{ messagesAggregate(groupBy: [text]) { groups { key { text } } } }';
const picks = '{ picks { text loud author { name } } }';

/** A device that has shown the queries, and has left them. */
async function visit(...queries: string[]) {
  const chat = await openChat();
  const tab = await chat.openTab(options);
  for (const query of queries) (await watch(tab.client, query)).stop();
  return { ...chat, tab, client: tab.client };
}

describe("with autoSync, the server's values", () => {
  it.each(['watch', 'execute', 'preload', 'preload in a second tab'])('of a %s outlast a restart', async (how) => {
    const { tab, client, device, openTab } = await visit();
    const leader = how.endsWith('tab') ? await openTab(options) : tab;
    if (how === 'watch') await watch(client, picks);
    else if (how === 'execute') await client.execute(picks).then(client.synced);
    else await client.preload(picks);
    device.goOffline();
    tab.kill();
    leader.kill();

    const next = (await openTab(options)).client;
    await next.execute(edit('m1', 'text: "new"'));
    await next.execute(remove('m3'));

    expect((await watch(next, picks)).lines).toEqual(['new ONE Ann two TWO Bob (stale)']);
    expect(lineOf(await next.execute(picks))).toBe('new ONE Ann two TWO Bob (stale)');
  });

  it('show at once on a revisit, in each tab', async () => {
    const { client, openTab } = await visit();
    (await watch((await openTab(options)).client, list)).stop();

    const { lines } = await watch(client, list);

    expect(lines).toEqual(['one ONE two TWO three THREE (stale)', 'one ONE two TWO three THREE']);
  });

  it('come for a screen that the user has left before its answer, and whose rows were there', async () => {
    const { client, device } = await visit('{ messages(orderBy: { n: ASC }) { nodes { text } } }');
    const stop = client.watch(list, {}, () => {});
    await pass(1);
    stop();
    await settled(5_000);
    device.goOffline();

    expect(lineOf(await client.execute(list))).toBe('one ONE two TWO three THREE (stale)');
  });

  it("of the user's new row are stored once that row is confirmed", async () => {
    const { client, device, tab, openTab } = await visit(list);
    await settled(5_000);
    await client.execute(say);
    await settled(15_000);
    device.goOffline();
    tab.kill();

    const next = (await openTab(options)).client;
    expect(lineOf(await next.execute(list))).toBe('typed TYPED one ONE two TWO three THREE (stale)');
  });

  it('come again if another tab drops them late', async () => {
    const { client, device, openTab, put, admin, tab } = await visit();
    await put('memberships', { _id: 'guest', chat: 'theirs', user: 'ann' });
    const leader = await openTab(options);
    await watch(client, digest);
    // A tab that has just stored values rests before it stores their loss.
    await admin(edit('m1', 'text: "new"'));
    await pass(30);
    await admin('mutation { removeMembership(id: "guest") { __typename } }');
    await pass(30);
    await leader.client.synced();
    await settled(15_000);
    device.goOffline();
    tab.kill();
    leader.kill();

    expect(lineOf(await (await openTab(options)).client.execute(digest))).toBe('new+two+three (stale)');
  });

  it('include the count beside a window', async () => {
    const page = '{ messages(orderBy: { n: ASC }, first: 2) { totalCount nodes { text } } }';
    const { client, put, device } = await visit();
    for (let n = 10; n < 70; n += 1) await put('messages', { chat: 'ours', n });
    await client.preload(page);
    device.goOffline();

    await client.execute(edit('m1', 'text: "new"'));

    expect(lineOf(await client.execute(page))).toBe('63 new two (stale)');
  });

  it('stay in memory if the line is cut before the rows have come', async () => {
    const { client, device, stored } = await visit();

    await client.execute(list);
    device.goOffline();

    expect((await watch(client, list)).lines).toEqual(['one ONE two TWO three THREE (stale)']);
    expect(await stored()).not.toContain('THREE');
  });

  it('are not stored with a document that the user cannot read', async () => {
    const { stored } = await visit('{ digest everything { text loud } }');

    expect(await stored()).toContain('one+two');
    expect(await stored()).not.toMatch(/foreign/i);
  });

  it('count against the budget when they grow', async () => {
    const { openTab, put, stored } = await openChat();
    const { client } = await openTab({ autoSync: { bytes: 3_000 } });
    (await watch(client, digest)).stop();
    expect(await stored()).toContain('one+two');

    await put('messages', { _id: 'm1', text: 'long'.repeat(1_000) });

    await pass(15_000);
    expect(await stored()).not.toMatch(/long|one\+two/);
  });

  it('are refreshed at each connection', async () => {
    const { device, put, stored } = await visit(digest);
    device.goOffline();
    await put('messages', { _id: 'm1', text: 'uno' });

    device.goOnline();

    await pass(10_000);
    expect(await stored()).toContain('uno+two');
  });

  it('are fetched for a new row of an unmounted query', async () => {
    const { device, put, client } = await visit(list);

    await put('messages', { chat: 'ours', n: 4, text: 'four' });

    await pass(5_000);
    device.goOffline();
    expect(lineOf(await client.execute(list))).toBe('one ONE two TWO three THREE four FOUR (stale)');
  });

  it('are not asked for while a new row waits for its reference', async () => {
    const { client, put } = await visit();
    const { results, lines } = await watch(client, '{ messages(orderBy: { n: ASC }) { nodes { author { name } } } }');
    const { length } = results;

    await put('messages', { chat: 'ours', n: 4, author: 'Cy' });

    await settled();
    expect(lines.slice(length)).toEqual(['Ann Bob Ann Cy']);
    expect(results.at(-1)?.extensions.source).toBe('device');
  });
});

describe('a stored value of an unmounted query goes', () => {
  it.each([
    ['its row', [list, picks], remove('m3')],
    ['a membership', [list, picks], 'mutation { removeMembership(id: "ann") { ids } }'],
    ['a membership, although the device has no rows', [digest], 'mutation { removeMembership(id: "ann") { ids } }'],
    ['a document that it was computed from', [digest], remove('m3')],
    ['a document that it was computed from, and that is hidden now', [digest], edit('m3', 'chat: "theirs"')],
    ['the document of a group', [groups], remove('m3')],
    ['the text that it was computed from', [list], edit('m3', 'text: "other"')],
    ['an erasure', [digest], 'mutation { erase(collection: "messages", id: "m3") { __typename } }'],
  ])('with %s', async (_, queries, mutation) => {
    const { admin, stored, client, device } = await visit(...queries);
    expect(await stored()).toMatch(/three/i);

    await admin(mutation);

    await pass(900);
    expect(await stored()).not.toMatch(/three/i);
    await pass(30_000);
    device.goOffline();
    for (const query of queries) expect(lineOf(await client.execute(query))).not.toMatch(/three|NOT_SYNCED/i);
  });

  it('with a membership at a server that runs only trusted documents', async () => {
    await using folder = await temporaryFolder();
    const TRUSTED_DOCUMENTS = join(folder.path, 'trusted.json');
    await writeFile(TRUSTED_DOCUMENTS, JSON.stringify({ digest }));
    const { openTab, admin, stored } = await openChat({ TRUSTED_DOCUMENTS, TRUSTED_DOCUMENTS_ONLY: 'true' });
    (await watch((await openTab(options)).client, digest)).stop();
    expect(await stored()).toContain('one+two');

    await admin('mutation { removeMembership(id: "ann") { ids } }');

    await pass(900);
    expect(await stored()).not.toContain('one+two');
  });

  it('not with a new membership, nor with that of another user', async () => {
    const { admin, put, stored } = await visit(digest);

    await admin('mutation { removeMembership(id: "bob") { ids } }');
    await put('memberships', { chat: 'theirs', user: 'ann' });

    await pass(900);
    expect(await stored()).toContain('one+two');
  });

  it('with the roles that the user had before a restart', async () => {
    const { device, tab, stored } = await visit(digest);
    await tab.close();
    device.token = await tokenOf({ sub: 'ann', roles: ['moderator'] });

    device.openTab(options);

    await pass(900);
    expect(await stored()).not.toContain('one+two');
  });

  it('with its query', async () => {
    const { client, stored } = await visit(picks);

    expect(await client.evict('messages', 'm1')).toBe(true);

    expect(await stored()).not.toMatch(/ONE|THREE/);
  });

  it('when a client without autoSync leads', async () => {
    const { openTab, stored } = await visit(digest);

    await openTab({ autoSync: false });

    expect(await stored()).not.toContain('one+two');
  });
});

describe('online, a stored value loses a removed document', () => {
  const later = Array.from({ length: serverValueLimits.watches }, (_, at) => `{ later${at}: digest }`);
  const oldest = '{ oldest: digest }';

  it('in a query that another tab has shown', async () => {
    const { openTab, admin, stored } = await visit();
    const other = await openTab(options);
    (await watch(other.client, digest)).stop();
    await other.close();
    await openTab(options);

    await admin(remove('m3'));

    await pass(900);
    expect(await stored()).toContain('one+two');
    expect(await stored()).not.toContain('three');
  });

  it('after a lost connection', async () => {
    const { device, admin, stored } = await visit(digest);
    device.goOffline();
    await pass(10_000);
    device.goOnline();
    await pass(15_000);

    await admin(remove('m3'));

    await pass(900);
    expect(await stored()).not.toContain('three');
  });

  it('after a rest, if its query keeps changing', async () => {
    const { put, admin, stored } = await visit(digest);
    for (let n = 10; n < 20; n += 1) {
      await put('messages', { _id: 'm1', text: `edit ${n}` });
      await pass(500);
    }
    expect(await stored()).not.toContain('edit 19');

    await admin(remove('m3'));

    await pass(12_000);
    expect(await stored()).toContain('edit 19+two');
    expect(await stored()).not.toContain('three');
  });

  it('at the next round, if its query is not among the latest', async () => {
    const { admin, stored } = await visit(oldest, ...later);
    await pass(15_000);

    await admin(remove('m3'));

    await pass(5_000);
    expect((await stored()).match(/three/g)).toHaveLength(1);
    await pass(serverValueLimits.refreshMilliseconds);
    expect(await stored()).not.toContain('three');
  });

  it.each(['the tab that syncs', 'another tab'])(
    'once synced() resolves in %s, however old its query is',
    async (where) => {
      const { client, openTab, admin, stored } = await visit(oldest, ...later);
      if (where === 'another tab') await openTab(options);
      await pass(15_000);

      await admin(remove('m3'));
      await client.synced();

      expect(await stored()).toContain('one+two');
      expect(await stored()).not.toContain('three');
    },
  );

  it('and a replaced text at once, if the device has the row', async () => {
    const { admin, stored } = await visit(list, ...later);
    await pass(15_000);

    await admin(edit('m3', 'text: "other"'));

    await pass(5_000);
    expect(await stored()).toContain('OTHER');
    expect(await stored()).not.toContain('THREE');
  });

  it('if the device has come to answer the query', async () => {
    const { tab, openTab, admin, stored } = await visit(groups, ...later);
    await tab.close();
    await admin(remove('m3'));

    await openTab({ ...options, sync: [{ collection: 'messages' }] });

    await pass(30_000);
    expect(await stored()).not.toContain('three');
  });

  it('if the server has come to refuse the query', async () => {
    const { admin, stored } = await visit('{ textOf(id: "m3") }');
    expect(await stored()).toContain('three');

    await admin(remove('m3'));

    await pass(900);
    expect(await stored()).not.toContain('three');
  });
});
