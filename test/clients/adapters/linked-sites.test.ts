/** The offline adapters at a spoke, and on the way from there to its hub. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Line } from '../../world/network/line.ts';
import type { WorldServer } from '../../world/server.ts';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { Device } from './device.ts';
import { addMember, asAdmin, closedSite, notesOf, upsert } from './members.ts';
import { Page } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let hub: WorldServer;
let spoke: WorldServer;
let link: Line;
beforeAll(async () => {
  world = await openWorld();
  const COLLECTIONS = fileURLToPath(new URL('./linked-collections.ts', import.meta.url));
  const site = await world.openSite({ settings: { ...closedSite, COLLECTIONS } });
  const shop = await site.openSpoke('shop', { kind: 'shop' });
  hub = site.at(0);
  spoke = shop.at(0);
  link = shop.line;
});
afterAll(closeWorld);

/** A member with three notes, which the spoke has. */
async function withNotes() {
  const member = await addMember(hub, 'ann');
  const [a = '', b = '', c = ''] = ['a', 'b', 'c'].map((letter) => `${member.name}${letter}`);
  for (const _id of [a, b, c]) await upsert(hub, 'notes', { _id, project: member.name, n: 1, text: 'first', hits: 0 });
  await spoke.tideline.replica.waitFor(hub.tideline.replica.token, 20_000);
  return { member, a, b, c };
}

const hit = (id: string) =>
  asAdmin(hub, `mutation { updateNote(id: "${id}", increment: { hits: 10 }) { __typename } }`);

it.each(adapters)('%s syncs with a spoke that is cut off, and follows its scope', async (_, open) => {
  const { member, a, b, c } = await withNotes();
  await using app = await open(spoke, member);
  await world.settled();
  expect(await app.shown()).toHaveLength(3);
  link.cut();

  await app.change(a, { text: 'mine', hits: 1 });
  await app.remove(c);
  await app.insert({ _id: `${c}2`, project: member.name, n: 2, text: 'outside' });
  await world.settled();
  expect(app.reports()).toMatchObject([{ code: 'FORBIDDEN', written: { text: 'outside' } }]);
  expect(await notesOf(spoke, member)).toMatchObject([{ text: 'mine' }, { _id: b }]);
  await hit(a);
  await upsert(hub, 'notes', { _id: b, n: 2 });
  link.heal();
  await world.pass(30_000);

  await world.settled();
  expect(await app.shown()).toMatchObject([{ _id: a, text: 'mine', hits: 11 }]);
  expect(await notesOf(hub, member)).toMatchObject([{ _id: a, text: 'mine', hits: 11 }, { _id: b }]);
});

it('S19: a page that went offline at a spoke comes back at the hub, and neither loses an edit nor overwrites one', async () => {
  const { member, a, b } = await withNotes();
  const device = Device.open(spoke, hub);
  const page = new Page(device, { collection: 'notes', offline: member.name }, member);
  await world.settled();
  expect(page.collection.size).toBe(3);
  device.goOffline();

  await upsert(hub, 'notes', { _id: a, text: 'unseen' });
  await upsert(hub, 'notes', { _id: `${b}2`, project: member.name, n: 2 });
  await hit(a);
  page.collection.update(a, (draft) => void Object.assign(draft, { text: 'mine', hits: 1 }));
  device.goOnline(1);

  await world.settled();
  expect([page.collection.size, page.collection.get(a)]).toMatchObject([4, { text: 'mine', hits: 11 }]);
  expect(
    await asAdmin(hub, `{ document(collection: "notes", id: "${a}") { conflicts { retained { value } } } }`),
  ).toEqual({
    document: { conflicts: [{ retained: [{ value: 'unseen' }] }] },
  });
  await page.close();
});
