/** What `autoSync` gives up, and when. */
import { beforeEach, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { chatList, chatScreen, edit, messageOf, openChats, range } from './chats.ts';

beforeEach(openWorld);

const isMissing = async (client: Client, id: string) =>
  (await client.execute(chatScreen, { id })).errors?.[0]?.extensions?.code === 'NOT_SYNCED';

const oneMessage = 'query ($id: ID!) { message(id: $id) { text } }';

it('stays within its bytes, and drops the least recently used screens', async () => {
  const { device, openTab, visit, restartOffline, expectOnDevice } = await openChats(30, 15);
  const tab = openTab({ autoSync: { bytes: 50_000 } });
  for (const at of range(30)) {
    await visit(tab.client, chatScreen, { id: `c${at}` });
    await tab.client.execute(chatScreen, { id: 'c0' });
    await tab.client.synced();
    const rows = [...(await device.storage.read(''))].filter(([key]) => key.includes(' copy rows '));
    expect(rows.map(([, text]) => text).join('').length).toBeLessThan(50_000);
  }

  const { client } = restartOffline(tab);
  for (const id of ['c0', 'c24', 'c29']) await expectOnDevice(client, chatScreen, { id });
  expect(await isMissing(client, 'c10')).toBe(true);
});

it('lets nothing expire offline', async () => {
  const { world, openTab, restartOffline, expectOnDevice } = await openChats(6, 15);
  const options = { autoSync: { queries: 2 } };
  const tab = openTab(options);
  await tab.client.preload(chatScreen, { id: 'c0' });

  const { client } = restartOffline(tab, options);
  for (const id of ['c1', 'c2', 'c3']) expect(await isMissing(client, id)).toBe(true);
  await world.pass(600_000);
  await expectOnDevice(client, chatScreen, { id: 'c0' });
});

it.each([200, 1_000])('refuses %i rows beyond the budget once, and keeps the other screens', async (length) => {
  const { world, device, openTab, restartOffline, expectOnDevice, atServer, stored } = await openChats(1, length);
  const all = '{ messages { nodes { number } } }';
  const tab = openTab({ autoSync: { bytes: 30_000 } });
  await tab.client.preload(chatScreen, { id: 'c0' });
  const shown: unknown[] = [];
  tab.client.watch(all, {}, ({ data }) => shown.push(data));

  await expect(tab.client.preload(all)).rejects.toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
  await tab.client.synced();
  await world.pass(5_000);
  const { down } = device.line.bytes;
  await world.pass(30_000);

  expect(device.line.bytes.down - down).toBeLessThan(1_000);
  expect(shown.at(-1)).toEqual(await atServer(all));
  expect(tab.client.status.get().error).toBeUndefined();
  expect(await stored()).not.toContain('<0.50>');
  await expectOnDevice(restartOffline(tab).client, chatScreen, { id: 'c0' });
});

it.each([
  ['text', (at: number) => ({ text: { contains: `<0.${at}` } })],
  ['number', (at: number) => ({ number: { gt: at } })],
])('keeps the screens while a filter by %s changes with each key', async (_, whereOf) => {
  const { openTab, visit, restartOffline, expectOnDevice } = await openChats(4, 15);
  const filtered = 'query ($where: MessageFilter) { messages(where: $where, first: 2) { nodes { text } } }';
  const tab = openTab({ autoSync: { queries: 15 } });
  for (const at of range(4)) await visit(tab.client, chatScreen, { id: `c${at}` });
  for (const at of range(25)) await visit(tab.client, filtered, { where: whereOf(at) });

  const { client } = restartOffline(tab);
  for (const at of range(4)) await expectOnDevice(client, chatScreen, { id: `c${at}` });
  await expectOnDevice(client, filtered, { where: whereOf(24) });
});

it('gives its scopes up for declared ones', async () => {
  const { openTab, visit, expectOnDevice } = await openChats(1, 15);
  const numbered = (eq: number) => ({ collection: 'messages', where: { number: { eq } } });
  const { client } = openTab({ sync: range(94).map((at) => numbered(at + 6)) });
  await client.synced();
  await visit(client, chatScreen, { id: 'c0' });

  for (const at of range(6)) client.sync(numbered(at));
  await client.synced();

  expect(client.status.get().error).toBeUndefined();
  await expectOnDevice(client, '{ messages(where: { number: { in: [0, 5, 9] } }) { nodes { text } } }');
});

it('evicts a document offline, with the queries that read it and no others', async () => {
  const { world, device, send, openTab, restartOffline, expectOnDevice, stored } = await openChats(3, 15);
  const tab = openTab();
  await Promise.all(range(3).map((at) => tab.client.preload(chatScreen, { id: `c${at}` })));
  const offline = restartOffline(tab);

  expect(await offline.client.evict('messages', 'm1-14')).toBe(true);
  expect(await stored()).not.toContain('<1.14>');
  const { client } = restartOffline(offline);
  await expectOnDevice(client, chatScreen, { id: 'c2' });

  await send(messageOf(2, 20));
  await world.settled();
  device.line.heal();
  await client.synced();
  expect(await stored()).not.toContain('<1.');
  for (const id of ['c0', 'c2']) await expectOnDevice(client, chatScreen, { id });
});

it('evicts no row that a declared scope, a watch of any tab or an unsent mutation needs', async () => {
  const { world, device, openTab } = await openChats(2, 15);
  const options = { sync: [{ collection: 'people' }] };
  const other = openTab(options).client;
  const { client } = openTab(options);
  const stop = other.watch(chatList, {}, () => undefined);
  await client.preload(oneMessage, { id: 'm0-1' });
  await client.synced();
  device.line.cut();
  await client.execute(edit, { id: 'm0-1' });

  expect(await client.evict('people', 'p1')).toBe(false);
  expect(await client.evict('messages', 'm0-1')).toBe(false);
  expect(await client.evict('messages', 'm1-14')).toBe(false);
  stop();
  await world.pass(1_000);
  expect(await client.evict('messages', 'm1-14')).toBe(true);
});

it('names what is wrong with a budget, a preload or an eviction', async () => {
  const { openTab } = await openChats(1, 1);
  const { client } = openTab();

  expect(() => openTab({ autoSync: { bytes: -1 } })).toThrow('autoSync.bytes');
  expect(() => openTab({ autoSync: JSON.parse('{ "rows": 1 }') })).toThrow('autoSync.rows');
  await expect(client.preload(edit)).rejects.toThrow('preload takes queries');
  await expect(client.preload('{ chats { nodes { colour } } }')).rejects.toThrow('colour');
  await expect(client.evict('Message', 'm0-0')).rejects.toThrow('defined collection');
  await client.close();
  await expect(openTab({ autoSync: false }).client.preload(chatList)).rejects.toThrow('set the option autoSync');
});

it('keeps a mounted query again once the queries that crowded it out have ended', async () => {
  const { world, openTab, restartOffline, expectOnDevice } = await openChats(3, 15);
  const tab = openTab({ autoSync: { queries: 2 } });
  const mount = (id: string) => tab.client.watch(chatScreen, { id }, () => {});
  mount('c0');
  await world.settled();
  const stops = ['c1', 'c2'].map(mount);
  await world.settled();

  for (const stop of stops) stop();
  await world.settled();

  await expectOnDevice(restartOffline(tab).client, chatScreen, { id: 'c0' });
});

it('keeps the screens within a small budget while several filters change with each key', async () => {
  const { openTab, visit, restartOffline, expectOnDevice } = await openChats(3, 15);
  const above = 'query ($n: Int) { messages(where: { number: { gt: $n } }, first: 2) { nodes { text } } }';
  const tab = openTab({ autoSync: { queries: 10 } });
  for (const at of range(3)) await visit(tab.client, chatScreen, { id: `c${at}` });
  for (const n of range(6))
    for (const query of [above, above.replace('gt', 'lt')]) await visit(tab.client, query, { n });

  const { client } = restartOffline(tab);
  for (const at of range(3)) await expectOnDevice(client, chatScreen, { id: `c${at}` });
});
