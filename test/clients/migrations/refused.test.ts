/** A spoke migrates a document in a write that the hub refuses, and the operator applies that write. */
import { expect, it } from 'vitest';
import { defineCollections } from '../../../definitions/language.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { after, asAdmin, before, migrating, settings } from './releases.ts';

const release = (jobs: typeof after) =>
  defineCollections({ jobs }, { spokes: { shop: { jobs: { where: { team: { eq: 'a' } }, write: true } } } });
const create = (id: string, team: string) => `upsertJob(job: { _id: "${id}", team: "${team}" }) { __typename }`;
const set = (fields: string) => `updateJob(id: "j", set: { ${fields} }) { __typename }`;
const reading = '{ job(id: "j") { note title number name tags conflicts { path retained { value } } } }';

async function openHub(world: World) {
  const site = await world.openSite({ collections: release(before), settings });
  const hub = site.at(0);
  await asAdmin(hub, `mutation { j: ${create('j', 'a')} ${create('taken', 'b')} }`);
  async function applyRefused(meanwhile?: string): Promise<void> {
    await asAdmin(hub, `mutation { ${set('title: "bob ", phone: "bob", contact: "bob", tags: ["a "]')} }`);
    const spoke = await site.openSpoke('shop', { kind: 'shop', collections: release(after) });
    await world.settled(10_000);
    spoke.line.cut();
    if (meanwhile) await asAdmin(hub, `mutation { ${meanwhile} }`);
    await world.pass(1_000);
    await asAdmin(spoke.at(0), `mutation { ${set('note: "n"')} ${create('taken', 'a')} }`);
    spoke.line.heal();
    await world.settled(30_000);
    const applied = await asAdmin(
      hub,
      'mutation { applyRefusedWrites(until: "2100-01-01T00:00:00Z") { applied problem } }',
    );
    expect(applied).toEqual({ applyRefusedWrites: { applied: 1, problem: null } });
    await site.deploy({ collections: release(after) });
  }
  return { hub, applyRefused };
}

it('M39: the migrated values still win over an older offline edit', async () => {
  await using world = await World.open();
  const { hub, applyRefused } = await openHub(world);
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: hub });
  const { client } = device.openTab({ sync: [{ collection: 'jobs' }] });
  await client.synced();
  device.line.cut();
  await client.execute(`mutation { ${set('title: "offline", phone: "offline", tags: []')} }`);
  await world.pass(1_000);

  await applyRefused();
  device.line.heal();
  await world.settled(60_000);

  const conflicts = ['title', 'number'].map((path) => ({ path, retained: [{ value: 'offline' }] }));
  const job = { note: 'n', title: 'bob', number: 'bob', name: 'bob', tags: ['a'], conflicts };
  expect(await asAdmin(hub, reading)).toEqual({ job });
});

it('the migration takes no edit that the spoke had not seen', async () => {
  await using world = await World.open();
  const { hub, applyRefused } = await openHub(world);

  await applyRefused(set('title: "hub", phone: "hub", name: "hub", tags: ["b"]'));
  await asAdmin(hub, migrating, { ids: ['j'] });

  const job = { note: 'n', title: 'hub', number: 'hub', name: 'hub', tags: ['b'], conflicts: [] };
  expect(await asAdmin(hub, reading)).toEqual({ job });
});
