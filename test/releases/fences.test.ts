/** W36. Today's client repeats a fence until the log has it, also at a server of release 0.3.0. */
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import type { ClientOptions } from '../../clients/client/api/types.ts';
import { codeOf } from '../clients/device/shop.ts';
import { openWorld } from '../world/present.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease('9fcc75e0');
}, 240_000);
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

const editMissing = 'mutation { updateNote(id: "missing", set: { text: "new" }) { __typename } }';

/** The device cannot store mutations, and its first attempt is lost. */
async function openNotes() {
  const world = World.present;
  const { program, language: t } = release;
  const collections = t.defineCollections({ notes: t.collection('Note', { text: t.string() }) });
  const server = (await world.openSite({ program, collections, replicas: 2 })).at(0);
  const sent = { attempts: 0, fences: 0 };
  const fetch: ClientOptions['fetch'] = async (address, init) => {
    const body = String(init.body);
    if (body.includes('TidelineFence')) sent.fences += 1;
    if (body.includes('updateNote') && ++sent.attempts === 1) throw new TypeError('Failed to fetch');
    return await globalThis.fetch(address, init);
  };
  const device = await world.openDevice({ name: 'ann', server });
  device.disk.fail('is blocked');
  const { client } = device.openTab({ sync: [{ collection: 'notes' }], fetch });
  await world.until(() => client.status.get().isConnected);
  return { world, server, client, sent };
}

it('the refusal of a repeated attempt ends after one fence, or once a cut-off replica has the log again', async () => {
  const { world, server, client, sent } = await openNotes();
  expect(codeOf(await world.within(10_000, client.execute(editMissing)))).toBe('DOCUMENT_NOT_FOUND');
  expect(sent).toEqual({ attempts: 2, fences: 1 });

  Object.assign(sent, { attempts: 0, fences: 0 });
  server.cutFromRedis();
  await world.pass(1_000);
  const result = client.execute(editMissing);
  await world.until(() => sent.fences > 1);
  server.healRedis();
  expect(codeOf(await world.within(10_000, result))).toBe('DOCUMENT_NOT_FOUND');
});
