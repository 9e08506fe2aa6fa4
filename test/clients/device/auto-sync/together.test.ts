/** `autoSync` with trusted documents, bad lines, restores and a change of user. */
import { beforeEach, expect, it } from 'vitest';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import { chatList, chatScreen, messageOf, openChats, range } from './chats.ts';

beforeEach(openWorld);

it('keeps only trusted collections, and says so', async () => {
  const { openTab, stored } = await openChats(2, 5, { TRUSTED_DOCUMENTS_ONLY: 'true', TRUSTED_COLLECTIONS: 'chats' });
  const { client } = openTab();

  for (const id of ['c0', 'c1'])
    await expect(client.preload(chatScreen, { id })).rejects.toThrow('TRUSTED_COLLECTIONS');
  await client.synced();

  expect(client.status.get().error).toBeUndefined();
  expect(await stored()).toContain('Chat 1');
  expect(await stored()).not.toContain('<0.');
});

it('loads its screens over a slow line that is cut every few seconds', async () => {
  const { world, device, openTab, restartOffline, expectOnDevice } = await openChats(60, 15);
  device.line.limit(4_000);
  device.line.delay(200);
  device.line.cutEvery(8_000);
  const tab = openTab();
  await world.within(300_000, tab.client.preload(chatList));
  for (const at of range(8)) await world.within(120_000, tab.client.preload(chatScreen, { id: `c${at}` }));

  const { client } = restartOffline(tab);
  await expectOnDevice(client, chatList);
  for (const at of range(8)) await expectOnDevice(client, chatScreen, { id: `c${at}` });
});

it('lists the row that a restore has taken from a kept screen', async () => {
  const { world, site, send, openTab, expectOnDevice } = await openChats(2, 15);
  const backup = await site.backup();
  await send(messageOf(0, 20));
  await world.settled();
  const { client } = openTab();
  await client.preload(chatScreen, { id: 'c0' });

  await site.restore(backup);
  await client.synced();

  expect(client.status.get().lost.flatMap(({ rows }) => rows.map(({ _id }) => _id))).toEqual(['m0-20']);
  await expectOnDevice(client, chatScreen, { id: 'c0' });
});

it('keeps a mounted query for each user apart, and nothing after clear', async () => {
  const { world, device, openTab, expectOnDevice, stored } = await openChats(2, 5);
  const { client } = openTab();
  client.watch(chatList, {}, () => undefined);
  await client.synced();
  device.token = await tokenOf({ sub: 'bob' });
  await client.synced();
  await expectOnDevice(client, chatList);

  await client.clear();
  await world.pass(1_000);
  expect(await stored()).not.toMatch(/bob|Chat 2/);
  expect(await stored()).toContain('Chat 1');
});

it('stores nothing for the mounted query of a tab that hears late of a clear', async () => {
  const { world, openTab, stored } = await openChats(2, 5);
  const other = openTab();
  other.client.watch(chatList, {}, () => undefined);
  await other.client.synced();
  const { client } = openTab();
  await client.synced();
  await world.pass(1_000);

  other.freeze();
  await client.clear();
  other.resume();
  await world.pass(1_000);

  expect(await stored()).toBe('[]');
});
