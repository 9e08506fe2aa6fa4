/** The chunk of the migrations, which a device loads only for the writes of an earlier release. */
import { expect, it } from 'vitest';
import type { OutboxWrite } from '../../../../clients/outbox/outbox-write.ts';
import { layout } from '../../../../clients/tanstack-db/stored-copy.ts';
import type { Device } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { notesWith, openApp, titles } from './pages.ts';

const fakeIndexedDb = await bundle<{ readonly indexedDB: IDBFactory }>('fake-indexeddb');

const user = 'subject ann';
const place = 'notes board';
const note = JSON.stringify({ collection: 'notes', place, user, oldest: 1 });
const rename = 'mutation { updateNote(id: "one", set: { title: "later" }) { __typename } }';

/** The app has moved from TanStack DB to the client, and the browser still has an unsent write of the adapter. */
function storeCreation(indexedDB: IDBFactory): Promise<unknown> {
  const rows = [{ newDocumentState: { _id: 'two', title: 'former' } }];
  const request = indexedDB.open(`tideline ${place}`, 1);
  request.onupgradeneeded = () => {
    for (const [name, options] of Object.entries(layout)) request.result.createObjectStore(name, options);
    request.transaction?.objectStore('writes').add({ key: 'k'.repeat(32), rows, user, made: { first: 1, last: 1 } });
  };
  return new Promise((resolve) => request.addEventListener('success', resolve));
}

it('while the code for the writes of an adapter is missing, the status says so, and it is tried again', async () => {
  await using world = await World.open();
  const fake = fakeIndexedDb({ setImmediate: (call: () => void) => world.scheduler.after(1, call) });
  const app = await openApp(world, notesWith(), fake);
  await storeCreation(fake.indexedDB);
  app.device.localItems[`tideline unsent ${place}`] = note;
  app.downloads.state = 'missing';

  const { client } = app.openTab({ sync: [{ collection: 'notes' }] });
  await world.pass(5_000);
  const renamed = client.execute(rename);
  await world.pass(5_000);
  expect(client.status.get().error?.message).toContain(
    'could not load its code for the unsent writes of an earlier release',
  );

  app.downloads.state = 'served';
  await world.pass(10_000);
  await renamed;
  expect(client.status.get()).toMatchObject({ error: undefined, waiting: 0, refused: [] });
  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'later' }, { title: 'former' }] } });
  expect(world.errors).toEqual([]);
});

it('does not load for an adapter whose writes are migrated', async () => {
  await using world = await World.open();
  const fake = fakeIndexedDb({ setImmediate: (call: () => void) => world.scheduler.after(1, call) });
  const app = await openApp(world, notesWith(), fake);
  await storeCreation(fake.indexedDB);
  await (await app.openSynced({ sync: [{ collection: 'notes' }] })).close();
  expect(app.cached.delete('migrations')).toBe(true);

  await app.openSynced({ sync: [{ collection: 'notes' }] });

  expect(app.cached.has('migrations')).toBe(false);
});

async function writesOn({ storage }: Device): Promise<ReadonlyMap<string, OutboxWrite>> {
  const entries = [...(await storage.read(''))].filter(([name]) => name.includes('outbox write '));
  return new Map(entries.map(([name, write]) => [name, Object(write)]));
}

/** Takes out the members that release 0.2.0 did not store. */
async function makeOld(device: Device, change: Partial<OutboxWrite> = {}): Promise<void> {
  const old = Array.from(await writesOn(device), ([name, write]): [string, unknown] => {
    const causality = { ...write.request?.causality, lastContact: undefined };
    return [name, { ...write, ...change, acceptedAt: undefined, request: { ...write.request, causality } }];
  });
  await device.storage.update([], () => new Map(old));
}

async function withUnsentRename(world: World) {
  const app = await openApp(world);
  const tab = await app.openSynced();
  await tab.client.execute(rename.replace('later', 'earlier'));
  await tab.client.synced();
  app.goOffline();
  await tab.client.execute(rename);
  await tab.close();
  return app;
}

it('does not load for the mutations of the present format, also offline', async () => {
  await using world = await World.open();
  const app = await withUnsentRename(world);

  const { client } = app.openTab();
  await world.pass(5_000);
  expect(client.status.get()).toMatchObject({ error: undefined, waiting: 1 });
  app.goOnline();
  await client.synced();

  expect(app.cached.has('migrations')).toBe(false);
});

it('shows an old mutation without the chunk, and sends it only once it is migrated', async () => {
  await using world = await World.open();
  const app = await withUnsentRename(world);
  await makeOld(app.device);
  app.device.goOnline();

  const { client } = app.openTab();
  await world.pass(20_000);
  expect((await client.execute(titles)).data).toEqual({ notes: { nodes: [{ title: 'later' }] } });
  expect(client.status.get()).toMatchObject({ error: { code: 'NOT_SYNCED' }, waiting: 1 });
  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'earlier' }] } });

  app.goOnline();
  await world.pass(10_000);
  expect(client.status.get()).toMatchObject({ error: undefined, waiting: 0, refused: [] });
  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'later' }] } });
});

it("stores the last contact of an old mutation, and the store's last token if it was accepted", async () => {
  await using world = await World.open();
  const { device, downloads, openTab } = await withUnsentRename(world);
  await makeOld(device, { state: 'accepted' });
  const [, answer] = [...(await device.storage.read(''))].find(([name]) => name.endsWith('outbox answer')) ?? [];
  downloads.state = 'served';

  openTab();
  await world.pass(5_000);

  const [write] = (await writesOn(device)).values();
  const { basedOn, lastContact } = write?.request?.causality ?? {};
  expect([lastContact, write?.acceptedAt]).toEqual([expect.any(String), expect.any(String)]);
  expect([lastContact, write?.acceptedAt]).toEqual([basedOn, Object(answer).token]);
});
