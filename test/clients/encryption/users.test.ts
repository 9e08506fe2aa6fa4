/** An offline start whose key comes late, while only the store knows who is signed in. */
import { expect, it } from 'vitest';
import type { StorageKey } from '../../../clients/encryption/encryption.ts';
import { asAdmin, openApp } from '../../together/cookies/app.ts';
import { addNote, listNotes, textsIn } from '../../together/cookies/operations.ts';
import { World } from '../../world/world.ts';
import { encryptingClient } from './in-world.ts';
import { key } from './keys.ts';

async function usedBy(world: World, ...users: readonly string[]) {
  const { site, sessions, server } = await openApp(world);
  const device = await world.openDevice({ name: 'laptop', server: world.openProxy(site.replicas) });
  const openTab = (given: StorageKey, accessToken?: () => Promise<string>) =>
    device.openTab({ accessToken, sync: [{ collection: 'notes' }] }, encryptingClient(given));
  for (const user of users) {
    device.cookie = sessions.signIn(user);
    const tab = openTab(key);
    await tab.client.synced();
    tab.kill();
  }
  return { device, server, openTab };
}

it.each(['cut', 'freeze'] as const)("a cookie's user takes a minute for the passphrase, after a %s", async (fault) => {
  await using world = await World.open();
  const { device, server, openTab } = await usedBy(world, 'ann', 'bob');
  device.line[fault]();

  const { client } = openTab(() => world.pass(60_000).then(() => key));

  expect(textsIn(await client.execute(listNotes))).toEqual(['of bob']);
  await client.execute(addNote, { text: 'offline' });
  device.goOnline();
  await world.pass(30_000);
  expect(textsIn(await server.ask(listNotes, {}, asAdmin))).toContain('offline by bob');
});

it('a watch goes on once the key function works, although accessToken fails', async () => {
  await using world = await World.open();
  const { device, openTab } = await usedBy(world, 'ann');
  device.goOffline();
  const fail = () => Promise.reject(new Error('not now'));
  let isReady = false;
  const { client } = openTab(() => (isReady ? key : fail()), fail);
  const shown: unknown[] = [];
  client.watch(listNotes, {}, (result) => shown.push(textsIn(result)));
  await world.pass(1_000);

  isReady = true;
  await world.pass(10_000);

  expect(shown.at(-1)).toEqual(['of ann']);
});
