/** Queued operations that arrive at another server than the writes which they had not seen. */
import { expect, it } from 'vitest';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { dismissNia, mutation, promoteNia, refusalsOf, sync, write } from './clinic.ts';
import { asAdmin, openClinicIn } from './world.ts';

it.each(['second replica', 'spoke'])('V27, V29, V30: a %s refuses what a killed tab had queued', async (kind) => {
  await using world = await World.open();
  const hub = await openClinicIn(world, 2);
  const server = kind === 'spoke' ? (await hub.openSpoke('north', { kind: 'branch' })).at(0) : hub.at(1);
  await world.settled();
  const device = await world.openDevice({ name: 'ann', server, token: await tokenOf({ sub: 'ann' }) });
  const options = { sync, optimistic: { promote: () => undefined } };
  const tab = device.openTab(options);
  await tab.client.synced();
  device.goOffline();
  await write(tab.client, promoteNia);
  await write(tab.client, 'promote(ward: "w", user: "nia")');
  await write(tab.client, 'removeJob(id: "j")');
  await write(tab.client, 'updateCharts(where: { title: { eq: "first" } }, set: { title: "bulk" })');
  await write(tab.client, 'removeNote(id: "n")', 'upsertChart(chart: { _id: "d", diagnosis: "cold" })');
  tab.kill();
  await asAdmin(hub.at(0), mutation(dismissNia, 'updateJob(id: "j", set: { other: "kept" })', 'removeChart(id: "c")'));
  await world.settled();

  device.goOnline();
  const { client } = device.openTab(options);
  await client.synced();
  await world.settled();

  expect(refusalsOf(client)).toEqual(['DOCUMENT_NOT_FOUND', 'DOCUMENT_NOT_FOUND', 'PRECONDITION_FAILED']);
  const query = '{ post(id: "w-nia") { role } job(id: "j") { title } chart(id: "d") { title diagnosis } }';
  expect(await asAdmin(hub.at(0), query)).toEqual({
    post: null,
    job: { title: 'first' },
    chart: { title: 'bulk', diagnosis: 'cold' },
  });
});
