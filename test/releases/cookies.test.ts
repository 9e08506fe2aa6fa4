/** A site begins to take cookies while a tab still runs the client of release 0.2.0. */
import { expect, it } from 'vitest';
import { asAdmin, openApp } from '../together/cookies/app.ts';
import { addNote, listNotes, textsIn } from '../together/cookies/operations.ts';
import { World } from '../world/world.ts';
import { loadRelease } from './in-world.ts';

it("A48: a released device stays a visitor's, whatever cookie its browser has", async () => {
  await using release = await loadRelease();
  await using world = await World.open();
  const { sessions, server } = await openApp(world);
  const device = await world.openDevice({ name: 'laptop', server });
  device.cookie = sessions.signIn('ann');
  const options = { accessToken: undefined, sync: [{ collection: 'notes' }] };

  const former = device.openTab(options, release.client);
  await former.client.synced();
  expect(textsIn(await former.client.execute(listNotes))).toEqual([]);
  device.goOffline();
  await former.client.execute(addNote, { text: 'unsigned' });
  device.cookie = sessions.signIn('bob');
  device.goOnline();
  await world.pass(30_000);

  expect(textsIn(await server.ask(listNotes, {}, asAdmin))).toEqual(['of ann', 'of bob']);
  expect(former.client.status.get().waiting).toBe(0);
  await former.close();
  const { client } = device.openTab(options);
  await client.synced();
  expect(textsIn(await client.execute(listNotes))).toEqual(['of bob']);
}, 120_000);
