/** A released client's upsert, where no history has the removal of its document. */
import { expect, it } from 'vitest';
import { bearer, tokenOf } from '../../../server/identity/tokens.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { dismissNia, mutation, openClinic, promoteNia, sync, write } from './clinic.ts';
import collections from './collections.ts';
import { asAdmin, openClinicIn } from './world.ts';

const hireZoe = 'upsertPost(post: { _id: "w-zoe", ward: "w", user: "zoe" })';

it('a replica that is cut off judges by the removals in its journal', async () => {
  await using world = await World.open();
  const server = (await openClinicIn(world)).at(0);
  const token = await tokenOf({ sub: 'ann' });
  const { client } = (await world.openDevice({ name: 'ann', server, token })).openTab({ sync });
  await client.synced();
  async function send(field: string, basedOn: string | undefined): Promise<string | undefined> {
    const extensions = { causality: { basedOn, client: 'phone', writtenAt: Date.now() }, device: { seed: field } };
    const headers = { ...bearer(token), 'content-type': 'application/json' };
    const body = JSON.stringify({ query: mutation(field), extensions });
    const response = await fetch(new URL('/graphql', server.url), { method: 'POST', headers, body });
    return JSON.parse(await response.text()).errors?.[0].extensions.code;
  }
  const beforeCut = client.basedOn();
  server.cutFromRedis();
  await asAdmin(server, mutation(hireZoe));
  await world.pass(5_000);
  const withZoe = client.basedOn();
  await asAdmin(server, mutation(dismissNia, 'removePost(id: "w-zoe")'));
  await world.pass(5_000);

  expect(await send(promoteNia, beforeCut)).toBe('DOCUMENT_NOT_FOUND');
  expect(await send(hireZoe, withZoe)).toBe('DOCUMENT_NOT_FOUND');
  expect(await send(hireZoe, beforeCut)).toBeUndefined();
  expect(await send(promoteNia, client.basedOn())).toBeUndefined();
  expect(await send('removeJob(id: "j")', beforeCut)).toBeUndefined();
  expect(await send('upsertJob(job: { _id: "j" })', beforeCut)).toBeUndefined();
});

it('without history, no upsert brings back a membership whose removal its client has missed', async () => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.site.admin, 'promote(ward: "far", user: "zoe")');
  await write(clinic.site.admin, dismissNia, 'removePost(id: "far-zoe")');
  await clinic.site.clock.advance({ seconds: 1 });
  await write(clinic.device, 'promote(ward: "w", user: "nia")');
  await clinic.site.deploy(collections);

  expect(await clinic.queueAsReleased(promoteNia)()).toBe('DOCUMENT_NOT_FOUND');
  expect(await clinic.queueAsReleased(hireZoe)()).toBeUndefined();
  expect(await clinic.queueAsReleased('promote(ward: "far", user: "zoe")')()).toBeUndefined();
  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);

  await clinic.device.client.status.get().refused[0]?.retry();
  await clinic.device.synced();
  expect(await clinic.stored('posts', 'w-nia')).toMatchObject({ role: 'doctor' });
});

/** @returns what the server logs about documents while it takes the mutation */
async function warningsOf(server: WorldServer, causality: object, ...fields: string[]) {
  const body = JSON.stringify({ query: mutation(...fields), extensions: { causality, device: { seed: 'old' } } });
  const headers = { ...bearer(await tokenOf({ sub: 'ann' })), 'content-type': 'application/json' };
  const logged = server.log.length;
  const response = await fetch(new URL('/graphql', server.url), { method: 'POST', headers, body });
  expect(await response.json()).not.toHaveProperty('errors');
  return server.log.slice(logged).filter(({ level }) => level === 'warn');
}

it('the log names each creation that is older than all known removals', async () => {
  await using world = await World.open();
  const server = (await openClinicIn(world)).at(0);
  const causality = { writtenAt: Date.now() - 31 * 24 * 3_600_000 };

  const warnings = await warningsOf(server, causality, hireZoe, promoteNia, 'upsertJob(job: { _id: "k" })');

  expect(warnings).toMatchObject([
    { message: expect.stringContaining('membership'), fields: { collection: 'posts', id: 'w-zoe' } },
    { message: expect.stringContaining('document'), fields: { collection: 'jobs', id: 'k' } },
  ]);
});

it('the log names a document that an upsert creates after a removal which its token lacks', async () => {
  await using world = await World.open();
  const site = await openClinicIn(world);
  const device = await world.openDevice({ name: 'ann', server: site.at(0), token: await tokenOf({ sub: 'ann' }) });
  const { client } = device.openTab({ sync });
  await client.synced();
  device.goOffline();
  await asAdmin(site.at(0), mutation('removeJob(id: "j")'));
  await world.pass(1_000);
  await site.deploy({});
  const causality = { basedOn: client.basedOn(), writtenAt: Date.now() };

  const upserts = ['j', 'new'].map((id) => `upsertJob(job: { _id: "${id}" })`);
  const warnings = await warningsOf(site.at(0), causality, ...upserts);

  expect(warnings).toMatchObject([{ fields: { collection: 'jobs', id: 'j' } }]);
});

it('V30: the log names a hidden document that a removal passes over, as the answer must not', async () => {
  await using world = await World.open();
  const server = (await openClinicIn(world)).at(0);
  await asAdmin(server, mutation('upsertChart(chart: { _id: "moved", ward: "far" })'));

  const removals = ['moved', 'free'].map((id) => `removeChart(id: "${id}")`);
  const warnings = await warningsOf(server, { writtenAt: Date.now() }, ...removals);

  expect(warnings).toMatchObject([{ fields: { collection: 'charts', id: 'moved' } }]);
});
