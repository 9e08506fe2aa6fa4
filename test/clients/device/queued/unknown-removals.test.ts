/** A released client's upsert, where no history has the removal of its document. */
import { expect, it } from 'vitest';
import { bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { dismissNia, mutation, openClinic, promoteNia, sync, write } from './clinic.ts';
import collections from './collections.ts';
import { asAdmin, openClinicIn } from './world.ts';

const hireZoe = 'upsertPost(post: { _id: "w-zoe", ward: "w", user: "zoe" })';

it('V28: a replica that is cut off judges by the removals in its journal', async () => {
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

it('V32: without history, no upsert brings back a membership whose removal its client has missed', async () => {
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

it('V32: the log names a membership whose upsert is older than all known removals', async () => {
  await using world = await World.open();
  const server = (await openClinicIn(world)).at(0);
  const causality = { writtenAt: Date.now() - 31 * 24 * 3_600_000 };
  const query = mutation(hireZoe, promoteNia, 'upsertJob(job: { _id: "k" })');
  const body = JSON.stringify({ query, extensions: { causality, device: { seed: 'old' } } });
  const headers = { ...bearer(await tokenOf({ sub: 'ann' })), 'content-type': 'application/json' };

  const response = await fetch(new URL('/graphql', server.url), { method: 'POST', headers, body });

  expect(await response.json()).not.toHaveProperty('errors');
  const warnings = server.log.filter(({ message }) => message.includes('membership'));
  expect(warnings).toMatchObject([{ level: 'warn', fields: { collection: 'posts', id: 'w-zoe' } }]);
});
