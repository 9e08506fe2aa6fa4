/** Migrations beside replicas and spokes that are cut off, or of an older release. */

import { expect, it } from 'vitest';
import { isDefaultAt } from '../../../definitions/migrated-fields.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, release, settings } from './releases.ts';

const create = 'mutation { upsertJob(job: { _id: "j", team: "a" }) { __typename } }';
const set = (server: WorldServer, fields: string) =>
  asAdmin(server, `mutation { updateJob(id: "j", set: { ${fields} }) { __typename } }`);
const read = (server: WorldServer, field: string) =>
  asAdmin(server, `{ job(id: "j") { ${field} conflicts { retained { value } } } }`);
const migrate = (server: WorldServer) => asAdmin(server, migrating, { ids: ['j'] });
const warnings = ({ log }: WorldServer, text: string) =>
  log.filter(({ level, message }) => level === 'warn' && message.includes(text));
const lost = (value: string) => [{ retained: [{ value }] }];

/** `far` makes an edit while it is cut off, and `near` makes a later edit. */
async function diverged(world: World, farEdit: string, nearEdit: string) {
  const site = await world.openSite({ collections: release(false), settings, replicas: 2 });
  const near = site.at(0);
  const far = site.at(1);
  await asAdmin(near, create);
  await world.settled();
  far.cutFromRedis();
  await set(far, farEdit);
  await world.pass(1_000);
  await set(near, nearEdit);
  await near.restart({ collections: release(true) });
  async function reunite(): Promise<void> {
    far.healRedis();
    await world.settled(10_000);
  }
  return { near, reunite };
}

it('a second run keeps a moved value beside the older edit of a replica without the function', async () => {
  await using world = await World.open();
  const { near, reunite } = await diverged(world, 'phone: "far"', 'phone: "near"');
  await migrate(near);
  await reunite();

  await migrate(near);

  expect(await read(near, 'number')).toEqual({ job: { number: 'near', conflicts: lost('far') } });
});

it('the command migrates each value of a conflict', async () => {
  await using world = await World.open();
  const { near, reunite } = await diverged(world, 'place: { room: "far " }', 'place: { room: "near " }');
  await reunite();

  expect(await migrate(near)).toEqual({ migrateDocuments: [{ _id: 'j', problem: null }] });

  expect(await read(near, 'place { room }')).toEqual({ job: { place: { room: 'near' }, conflicts: lost('far') } });
  expect(await migrate(near)).toEqual({ migrateDocuments: [] });
});

it("a hub without the function keeps the stamps of a spoke's backfill", async () => {
  await using world = await World.open();
  const hub = await world.openSite({ collections: release(false), settings });
  await asAdmin(hub.at(0), create);
  await set(hub.at(0), 'title: "hub "');
  const spoke = await hub.openSpoke('shop', { kind: 'shop', collections: release(true) });

  await set(spoke.at(0), 'note: "n"');
  await world.settled(10_000);

  for (const server of [hub.at(0), spoke.at(0)]) {
    expect(await read(server, 'title')).toEqual({ job: { title: 'hub', conflicts: [] } });
    expect(isDefaultTitle(server)).toBe(false);
  }
});

function isDefaultTitle({ tideline }: WorldServer): boolean {
  const view = tideline.replica.read();
  const job = view.get('jobs', 'j');
  view.close();
  return job !== undefined && isDefaultAt(job, 'title');
}

it('the command migrates a value that has lost to a migrated value', async () => {
  await using world = await World.open();
  const { near, reunite } = await diverged(world, 'title: "far "', 'title: "near "');
  await migrate(near);
  await reunite();

  expect(await migrate(near)).toEqual({ migrateDocuments: [{ _id: 'j', problem: null }] });

  expect(await read(near, 'title')).toEqual({ job: { title: 'near', conflicts: lost('far') } });
  expect(await migrate(near)).toEqual({ migrateDocuments: [] });
});

it('a field that the command clears does not exist', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  await asAdmin(site.at(0), create);
  await set(site.at(0), 'title: " "');
  await site.deploy({ collections: release(true) });

  await migrate(site.at(0));

  expect(await asAdmin(site.at(0), '{ document(collection: "jobs", id: "j") { value } }')).toEqual({
    document: { value: { _id: 'j', team: 'a', state: 'open' } },
  });
});

it.each([
  { does: 'follows', job: { note: 'n', name: 'c', number: '1' } },
  { does: 'pauses for the lost removal at', removed: 'contact', job: { note: null, name: null, number: null } },
  { does: 'pauses for the lost removal at', removed: 'phone', job: { note: null, name: null, number: null } },
])('S37: a spoke $does a restored hub that has copied a field ($removed)', async ({ removed, job }) => {
  allowLoggedError('the hub has documents or values again that were removed or moved away');
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const hub = site.at(0);
  await asAdmin(hub, create);
  await set(hub, 'title: "t", contact: "c"');
  await set(hub, 'phone: "1"');
  const spoke = await site.openSpoke('shop', { kind: 'shop' });
  await world.settled(10_000);
  const backup = await site.backup();
  await asAdmin(spoke.at(0), 'mutation { upsertTwin(twin: { team: "a" }) { __typename } }');
  if (removed) await asAdmin(hub, `mutation { updateJob(id: "j", remove: [${removed}]) { __typename } }`);
  await world.settled(35_000);
  spoke.line.cut();
  await site.restore(backup);
  await site.deploy({ collections: release(true) });
  await world.settled(10_000);

  await set(hub, 'note: "n"');
  spoke.line.heal();
  await world.pass(60_000);

  expect(await read(spoke.at(0), 'note name number')).toMatchObject({ job });
});

it('S37: a spoke names the documents in which a restored hub may have brought back a removed copy', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const hub = site.at(0);
  await asAdmin(hub, create);
  await set(hub, 'title: "t", contact: "c"');
  await site.deploy({ collections: release(true) });
  await migrate(hub);
  await asAdmin(hub, 'mutation { updateJob(id: "j", remove: [contact]) { __typename } }');
  const spoke = await site.openSpoke('shop', { kind: 'shop' });
  await world.settled(10_000);
  const backup = await site.backup();
  await asAdmin(hub, 'mutation { updateJob(id: "j", remove: [name]) { __typename } }');
  await world.settled(35_000);
  spoke.line.cut();
  await site.restore(backup);
  await world.settled(10_000);

  await set(hub, 'note: "n"');
  spoke.line.heal();
  await world.pass(60_000);

  expect(await read(spoke.at(0), 'name')).toMatchObject({ job: { name: 'c' } });
  expect(warnings(spoke.at(0), 'migrate has copied')).toMatchObject([
    { fields: { collection: 'jobs', id: 'j', fields: ['name'] } },
  ]);
});

it.each(['before', 'after'])('a recall keeps what the hub has migrated %s its restore', async (when) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const hub = site.at(0);
  await asAdmin(hub, create);
  await set(hub, 'title: "t ", phone: "1", tags: ["a "]');
  await set(hub, 'contact: "c"');
  const spoke = await site.openSpoke('shop', { kind: 'shop' });
  await world.settled(10_000);
  const backup = await site.backup();
  await set(hub, 'note: "lost"');
  await site.deploy({ collections: release(true) });
  if (when === 'before') await migrate(hub);
  await world.settled(35_000);
  spoke.line.cut();
  await site.restore(backup);
  await world.settled(10_000);
  if (when === 'after') await migrate(hub);

  await asAdmin(hub, 'mutation { takeBackCopies(spoke: "shop") }');
  spoke.line.heal();
  await world.settled(60_000);

  const job = { title: 't', note: 'lost', phone: null, number: '1', tags: ['a'], conflicts: [] };
  for (const server of [hub, spoke.at(0)]) expect(await read(server, 'title note phone number tags')).toEqual({ job });
  if (when === 'after') expect(await read(hub, 'name')).toMatchObject({ job: { name: 'c' } });
});

it.each([
  { field: 'title', shown: 'title' },
  { field: 'contact', shown: 'name' },
  { field: 'phone', shown: 'number' },
])('an undo takes back a migrated write of $field', async ({ field, shown }) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const server = site.at(0);
  await asAdmin(server, create);
  await set(server, `${field}: "right"`);
  await set(server, `${field}: "mistake "`);
  const [mistake] = server.tideline.replica.versions.ofDocument({ collection: 'jobs', id: 'j' });
  await site.deploy({ collections: release(true) });
  await migrate(server);

  await asAdmin(server, `mutation { undo(transaction: "${mistake?.transaction}") { __typename } }`);

  expect(await read(server, shown)).toEqual({ job: { [shown]: 'right', conflicts: [] } });
});

it("a spoke's write that dropped nothing meets the value that an undo brings back", async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const hub = site.at(0);
  await asAdmin(hub, create);
  const spoke = await site.openSpoke('shop', { kind: 'shop' });
  await world.settled(10_000);
  spoke.line.cut();
  await set(hub, 'title: "right"');
  await set(hub, 'title: "mistake"');
  const [mistake] = hub.tideline.replica.versions.ofDocument({ collection: 'jobs', id: 'j' });
  await world.pass(1_000);
  await set(spoke.at(0), 'title: "shop"');
  spoke.line.heal();
  await world.settled(30_000);

  await asAdmin(hub, `mutation { undo(transaction: "${mistake?.transaction}") { __typename } }`);

  expect(await read(hub, 'title')).toEqual({ job: { title: 'shop', conflicts: lost('right') } });
});
