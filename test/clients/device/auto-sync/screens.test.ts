/** Without a scope written by hand, each visited screen opens after an offline restart, stays live and takes edits. */
import { beforeEach, expect, it } from 'vitest';
import { encodeGlobalId } from '../../../../resolvers/global-ids.ts';
import { openWorld } from '../../../world/present.ts';
import { chatList, chatScreen, edit, messageOf, openChats, range } from './chats.ts';

beforeEach(openWorld);

const globalId = encodeGlobalId({ view: 'typed', collection: 'chats', id: 'c1' });
const page = (args: string) => `{ messages(${args}) { nodes { text } pageInfo { hasNextPage hasPreviousPage } } }`;

const screens = [
  '{ chat(id: "c1") { title } }',
  '{ gone: chat(id: "none") { title } forbidden: chat(id: "c3") { title } }',
  `{ node(id: "${globalId}") { ... on Chat { title members { nodes { user } totalCount } } } }`,
  '{ message(id: "m1-1") { chat { title } mentions { name } } }',
  '{ people(first: 2) { nodes { mentionedIn(first: 2) { nodes { text } } } } }',
  '{ chats(where: { members: { some: { user: { eq: "ann" } } } }, first: 2) { nodes { title } } }',
  '{ chats(where: { messages: { none: { text: { startsWith: "<1." } } } }, first: 1) { nodes { title } } }',
  page('first: 3'),
  page('last: 3'),
  page('first: 3, offset: 30, orderBy: { sentAt: DESC }'),
  page('last: 3, orderBy: { number: ASC }, where: { chatId: { eq: "c2" } }'),
  page(`first: 3, where: { chatId: { eq: "${globalId}" }, number: { gt: 3, lt: 30 } }`),
  page('first: 3, where: { chat: { is: { rank: { gte: 1 } } } }, orderBy: [{ place: { city: DESC } }]'),
  page('first: 3, where: { place: { city: { eq: "Oslo" } } }'),
  page('first: 3, where: { place: { city: { eq: "OSLO", mode: INSENSITIVE } } }'),
  page('first: 3, where: { sentAt: { eq: "2026-01-01T02:05:00+01:00" } }'),
  page('first: 3, where: { or: [{ number: { eq: 1 } }, { not: { senderId: { in: ["p1", "p2"] } } }] }'),
  page('first: 3, where: { text: { contains: ".1" }, sender: { exists: true } }'),
  page('where: { _id: { in: ["m0-1", "m3-1", "none"] } }'),
  page('where: { number: { eq: 7 } }'),
  chatList,
];

it('answers each kind of read after an offline restart, as the server does', async () => {
  const { device, openTab, visit, restartOffline, expectOnDevice, stored } = await openChats(3, 40);
  for (const text of screens) {
    const tab = openTab();
    const results = await visit(tab.client, text);
    expect(results.at(0)?.extensions.source, text).toBe('server');
    expect(results.at(-1)?.extensions.source, text).toBe('device');

    const { client } = restartOffline(tab);
    await expectOnDevice(client, text);
    expect((await stored()).match(/<\d+\.\d+>/g)?.length ?? 0, text).toBeLessThan(50);
    await client.clear();
    device.line.heal();
  }
});

it('keeps the latest message of each of 500 chats in a few scopes', async () => {
  const { world, device, send, openTab, restartOffline, expectOnDevice, stored } = await openChats(500, 4);
  const tab = openTab();
  await tab.client.preload(chatList);
  await send(messageOf(250, 9));
  await world.pass(1_000);

  expect(device.line.webSockets).toBe(1);
  expect((await stored()).match(/isDerived/g)?.length).toBeLessThan(6);
  expect(await stored()).not.toContain('<7.0>');
  await expectOnDevice(restartOffline(tab).client, chatList);
});

it('puts reads by two references into one scope, whichever of them varies', async () => {
  const { openTab, expectOnDevice, stored } = await openChats(2, 5);
  const by = (sender: number) =>
    `p${sender}: messages(where: { chatId: { eq: "c0" }, senderId: { eq: "p${sender}" } }) { nodes { text } }`;
  const text = `{ ${range(20).map(by).join(' ')} }`;
  const { client } = openTab();
  await client.preload(text);

  expect((await stored()).match(/isDerived/g)).toHaveLength(1);
  await expectOnDevice(client, text);
});

it('shares the scopes of the columns of many boards', async () => {
  const { openTab, stored } = await openChats(20, 2);
  const column = (at: number) =>
    `n${at}: messages(where: { number: { eq: ${at} }, chatId: { eq: $id } }, first: 5) { nodes { text } }`;
  const board = `query ($id: ID!) { ${range(3).map(column).join(' ')} }`;
  const { client } = openTab();
  await Promise.all(range(20).map((at) => client.preload(board, { id: `c${at}` })));

  expect((await stored()).match(/isDerived/g)).toHaveLength(3);
});

it('follows what an unmounted screen comes to need, also after a restart', async () => {
  const { world, send, openTab, visit, restartOffline, expectOnDevice } = await openChats(2, 30);
  const first = openTab();
  await visit(first.client, chatScreen, { id: 'c0' });
  await send({ ...messageOf(0, 31), sender: 'p11' });
  await world.pass(1_000);
  first.kill();
  await send({ ...messageOf(0, 32), sender: 'p12' });
  const second = openTab();
  await second.client.synced();

  await expectOnDevice(restartOffline(second).client, chatScreen, { id: 'c0' });
});

it('takes an edit offline, and sends it later', async () => {
  const { device, openTab, visit, restartOffline, expectOnDevice, atServer } = await openChats(2, 30);
  const tab = openTab();
  await visit(tab.client, chatScreen, { id: 'c0' });
  const { client } = restartOffline(tab);

  await client.execute(edit, { id: 'm0-29' });
  await client.execute('mutation { removeMessage(id: "m0-28") { ids } }');
  const offline = await client.execute(chatScreen, { id: 'c0' });
  device.line.heal();
  await client.synced();

  expect(JSON.stringify(offline)).toContain('edited');
  expect(offline.data).toEqual(await atServer(chatScreen, { id: 'c0' }));
  await expectOnDevice(client, chatScreen, { id: 'c0' });
});

it('keeps a list that an offline write uncovers, and makes up no other', async () => {
  const { openTab, visit, restartOffline } = await openChats(2, 5);
  const busy = '{ chats(where: { messages: { some: { text: { in: ["edited", "hello"] } } } }) { nodes { title } } }';
  const tab = openTab();
  await tab.client.execute(edit, { id: 'm0-1' });
  await tab.client.synced();
  await visit(tab.client, busy);
  await visit(tab.client, '{ message(id: "m1-1") { text } }');
  const { client } = restartOffline(tab);

  await client.execute(edit, { id: 'm1-1' });

  const kept = { data: { chats: { nodes: [{ title: 'Chat 0' }] } }, extensions: { source: 'device', partial: true } };
  expect(await client.execute(busy)).toEqual(kept);
  expect((await visit(client, busy)).at(-1)).toEqual(kept);
  expect((await client.execute('{ chats { nodes { title } } }')).data).toBeUndefined();
});

it('reports a load until a preload has all its levels', async () => {
  const { openTab } = await openChats(2, 5);
  const { client } = openTab();
  await client.synced();
  const states: boolean[] = [];
  client.status.subscribe(() => states.push(client.status.get().loading !== undefined));

  await client.preload(chatList);

  expect(
    states
      .filter((state, place) => state !== states[place - 1])
      .slice(-3)
      .join(),
  ).toMatch(/^(false,)?true,false$/);
});

it('keeps each page that the user has scrolled to', async () => {
  const { openTab, restartOffline, expectOnDevice, stored } = await openChats(1, 300);
  const tab = openTab();
  const pages = [{ id: 'c0', after: null }];
  for (const _ of range(6)) {
    const { data } = await tab.client.execute<{ chat: { messages: { pageInfo: { endCursor: null } } } }>(
      chatScreen,
      pages.at(-1),
    );
    pages.push({ id: 'c0', after: data?.chat.messages.pageInfo.endCursor ?? null });
  }
  await tab.client.synced();

  const { client } = restartOffline(tab);
  for (const variables of pages.slice(0, -1)) await expectOnDevice(client, chatScreen, variables);
  expect((await stored()).match(/<0\.299>/g)).toHaveLength(1);
  expect(await stored()).not.toContain('<0.100>');
});

it('keeps pages that go on by a filter in one window, so that they may move offline', async () => {
  const { openTab, restartOffline, expectOnDevice, stored } = await openChats(1, 300);
  const below = (bound?: number) =>
    page(
      `first: 10, orderBy: { number: DESC }, where: { chatId: { eq: "c0" } ${bound ? `number: { lt: ${bound} }` : ''} }`,
    );
  const tab = openTab();
  for (const bound of [undefined, 290, 280, 270, 50]) await tab.client.preload(below(bound));
  await tab.client.synced();

  expect((await stored()).match(/isDerived/g)).toHaveLength(2);
  expect(await stored()).not.toContain('<0.150>');
  const { client } = restartOffline(tab);
  for (const bound of [291, 281, 271, 269, 50]) await expectOnDevice(client, below(bound));
});

it('keeps 120 screens within the limit of scopes, on one socket', async () => {
  const { device, openTab, restartOffline, expectOnDevice, stored } = await openChats(120, 3);
  const tab = openTab();
  for (const at of range(120)) await tab.client.preload(chatScreen, { id: `c${at}` });
  await tab.client.synced();

  expect(device.line.webSockets).toBe(1);
  expect((await stored()).match(/isDerived/g)?.length).toBeLessThan(30);
  const { client } = restartOffline(tab);
  for (const at of range(120)) await expectOnDevice(client, chatScreen, { id: `c${at}` });
});

it('keeps the queries of a tab that follows', async () => {
  const { world, openTab, restartOffline, expectOnDevice } = await openChats(2, 30);
  const follower = openTab();
  await world.pass(1_000);
  const leader = openTab();
  await world.pass(1_000);
  await world.within(5_000, follower.client.preload(chatScreen, { id: 'c1' }));
  follower.kill();

  await expectOnDevice(restartOffline(leader).client, chatScreen, { id: 'c1' });
});

it('asks for nothing that a declared scope has, until the app evicts that scope', async () => {
  const { openTab, restartOffline, expectOnDevice, stored } = await openChats(2, 30);
  const tab = openTab({ sync: [{ collection: 'chats' }, { collection: 'people' }] });
  const added = tab.client.sync({ collection: 'messages' });
  await tab.client.synced();
  await tab.client.preload(chatList);
  expect(await stored()).not.toContain('isDerived');

  await added.evict();
  await tab.client.synced();
  await expectOnDevice(restartOffline(tab).client, chatList);
});

it('keeps what a subscription shows', async () => {
  const { openTab, visit, restartOffline } = await openChats(2, 30);
  const text = 'subscription { messages(first: 3) { nodes { text sender { name } } } }';
  const tab = openTab();
  const [online] = await visit(tab.client, text);

  const offline = await visit(restartOffline(tab).client, text);
  expect(offline).toEqual([{ data: online?.data, extensions: { source: 'device' } }]);
});

it('drops the rows of a chat that the user has left', async () => {
  const { world, admin, openTab, visit, expectOnDevice, stored } = await openChats(2, 30);
  const { client } = openTab();
  await visit(client, chatList);
  await visit(client, chatScreen, { id: 'c1' });
  expect(await stored()).toContain('<1.29>');

  await admin('mutation { removeMember(id: "in1") { ids } }');
  await world.pass(1_000);

  expect(await stored()).not.toMatch(/<1\.|Chat 1/);
  await expectOnDevice(client, chatScreen, { id: 'c1' });
});

it('marks a page as partial that unsent removals have made short, though it tells that more follows', async () => {
  const { openTab, restartOffline } = await openChats(1, 15);
  const tab = openTab();
  await tab.client.preload(chatScreen, { id: 'c0' });
  const { client } = restartOffline(tab);

  for (const number of [14, 13, 12])
    await client.execute(`mutation { removeMessage(id: "m0-${number}") { __typename } }`);

  const { data, extensions } = await client.execute(chatScreen, { id: 'c0' });
  expect(data).toMatchObject({ chat: { messages: { nodes: { length: 9 }, pageInfo: { hasNextPage: true } } } });
  expect(extensions).toEqual({ source: 'device', partial: true });
});
