/** The function clears the blank title of a job, and a user removes that of its twin, while a device is offline. */
import { expect, it } from 'vitest';
import { tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, release, settings } from './releases.ts';

const ids = ['seen', 'older', 'newer'];
const edit = (type: string, id: string, changes: string) =>
  `mutation { update${type}(id: "${id}", ${changes}) { __typename } }`;
const titling = (id: string, title: string) =>
  ['Job', 'Twin'].map((type) => edit(type, id, `set: { title: "${title}" }`));
const creation = `mutation ($id: ID!) {
  upsertJob(job: { _id: $id, team: "a" }) { __typename } upsertTwin(twin: { _id: $id, team: "a" }) { __typename } }`;
const reading =
  'query ($id: ID!) { job(id: $id) { title conflicts { path } } twin(id: $id) { title conflicts { path } } }';

it("an offline edit outlives a value that the function clears, as it outlives a user's removal", async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings });
  const server = site.at(0);
  async function blank(id: string): Promise<void> {
    await world.pass(1_000);
    for (const write of titling(id, ' ')) await asAdmin(server, write);
    await world.pass(1_000);
  }
  for (const id of ids) await asAdmin(server, creation, { id });
  await blank('seen');
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const { client } = device.openTab({ sync: [{ collection: 'jobs' }, { collection: 'twins' }] });
  await client.synced();
  device.line.cut();
  await blank('older');
  for (const write of ids.flatMap((id) => titling(id, 'offline'))) await client.execute(write);
  await blank('newer');

  await site.deploy({ collections: release(true) });
  await asAdmin(server, migrating, { ids });
  for (const id of ids) await asAdmin(server, edit('Twin', id, 'remove: [title]'));
  device.line.heal();
  await world.settled(60_000);

  const kept = { title: 'offline', conflicts: [] };
  for (const id of ids) expect(await asAdmin(server, reading, { id })).toEqual({ job: kept, twin: kept });
  expect(client.status.get().refused).toEqual([]);
});
