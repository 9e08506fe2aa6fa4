/** A count in a shared resolver costs only its number. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld, settled } from '../../../world/present.ts';
import { watch } from '../server-values/chat.ts';
import { addFirst, feed, openForum, shown } from './forum.ts';

beforeEach(openWorld);

const removal = (id: string) => `mutation { removeTopic(id: "${id}") { __typename } }`;

it.each(['visit', 'preload', 'preload in a second tab'])(
  'after a %s and an offline restart, a page beside a count shows new writes',
  async (how) => {
    const { openTab, visit, restartOffline } = await openForum();
    const leader = openTab();
    await settled();
    const tab = how.endsWith('tab') ? openTab() : leader;
    await (how === 'visit' ? visit(tab.client, feed) : tab.client.preload(feed));
    leader.kill();
    const client = restartOffline(tab);
    const { lines } = await watch(client, feed);

    await client.execute(addFirst);
    await client.execute(removal('t2'));

    expect(lines).toEqual(['t1 t2 t3 20 (stale)', 'new t1 t2 20 (stale)', 'new t1 t3 20 (stale)']);
    expect(await shown(client, feed)).toBe('new t1 t3 20 (stale)');
  },
);

it.each([
  [
    'counts before the page, with filters',
    '{ countFirst { rows { title } total open hasMore } }',
    'new t1 t2 20 5 true',
  ],
  ['a count that is not selected', '{ countFirst { rows { title } } }', 'new t1 t2'],
  ['a count that only decides a flag', '{ countFirst { hasMore rows { title } } }', 'true new t1 t2'],
  ['a count for each row', '{ annotated { rows { title } total } }', 'new t1 t2 3'],
  ['counts in fields', '{ feed { rows { title replyCount } } }', 'new 0 t1 3 t2 0'],
])('the rows stay live beside %s', async (_, query, expected) => {
  const { openTab, restartOffline } = await openForum();
  const tab = openTab();
  await tab.client.preload(query);
  const client = restartOffline(tab);

  await client.execute(addFirst);

  expect(await shown(client, query)).toBe(`${expected} (stale)`);
});

it("a field's page beside its count shows an offline reply", async () => {
  const { openTab, restartOffline } = await openForum();
  const query = '{ topic(id: "t1") { thread { replies { text } total } } }';
  const tab = openTab();
  await tab.client.preload(query);
  const client = restartOffline(tab);

  await client.execute('mutation { createReply(reply: { topic: "t1", text: "a" }) { __typename } }');

  expect(await shown(client, query)).toBe('a 3 (stale)');
});

it('a preload has the rows that a resolver reads only because of the real count', async () => {
  const { openTab, restartOffline } = await openForum();
  const query = '{ lastPage { rows { title } total } }';
  const tab = openTab();
  await tab.client.preload(query);
  const client = restartOffline(tab);

  await client.execute('mutation { createTopic(topic: { board: "ours", title: "new", rank: 50 }) { __typename } }');

  expect(await shown(client, query)).toBe('new t20 t19 20 (stale)');
});

it('a page stays if a row moves into it whose count the server has not given', async () => {
  const { openTab, restartOffline } = await openForum();
  const query = '{ annotated { rows { title } total } }';
  const tab = openTab();
  await tab.client.preload(query);
  const client = restartOffline(tab);

  await client.execute(removal('t2'));

  expect(await shown(client, query)).toBe('t1 t3 t4 3 (stale) (partial)');
});

it('a page beside a count opens offline with a moved range', async () => {
  const { openTab, restartOffline } = await openForum();
  const query = 'query ($n: Int!) { before(n: $n) { rows { title } total } }';
  const tab = openTab();
  await tab.client.preload(query, { n: 3 });
  const client = restartOffline(tab);

  expect(await client.execute(query, { n: 4 })).toEqual({
    data: { before: { rows: [{ title: 't1' }, { title: 't2' }], total: 20 } },
    extensions: { source: 'device', stale: true, partial: true },
  });
});

it('online, the number follows the server, and an own write shows at once', async () => {
  const { openTab, put, device, restartOffline } = await openForum();
  device.line.delay(20);
  const tab = openTab();
  const { lines, results } = await watch(tab.client, feed);
  await put('topics', { board: 'ours', title: 'last', rank: 50 });
  await settled();
  await tab.client.execute(addFirst);
  await settled();

  expect(lines).toEqual(['t1 t2 t3 20', 't1 t2 t3 21', 'new t1 t2 21 (stale)', 'new t1 t2 22']);
  expect(JSON.stringify(results)).not.toContain('__');
  expect(await shown(restartOffline(tab), feed)).toBe('new t1 t2 22 (stale)');
});

it('a device that has all rows counts them itself', async () => {
  const { openTab, device } = await openForum();
  const { client } = openTab({ sync: [{ collection: 'topics' }] });
  await client.preload(feed);
  device.goOffline();

  await client.execute(addFirst);

  expect(await shown(client, feed)).toBe('new t1 t2 21');
});

it('a stored count goes when the user loses a membership', async () => {
  const { openTab, put, admin, device, restartOffline, world } = await openForum();
  await put('memberships', { _id: 'guest', board: 'theirs', user: 'ann' });
  const stored = async () =>
    JSON.stringify([...(await device.storage.read(''))].filter(([key]) => /values /.test(key)));
  const tab = openTab();
  await tab.client.preload(feed);
  await settled();
  expect(await stored()).toContain(':21,');

  await admin('mutation { removeMembership(id: "guest") { __typename } }');
  await world.settled(4_000);

  expect(await stored()).not.toContain(':21,');
  expect(await shown(restartOffline(tab), feed)).toBe('t1 t2 t3 20 (stale)');
});

it('only a device gets the numbers', async () => {
  const { ask } = await openForum();

  expect((await ask('{ countFirst { hasMore } }')).data).toEqual({ countFirst: { hasMore: true } });
});
