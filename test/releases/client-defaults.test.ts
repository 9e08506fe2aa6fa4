/** A storage that the client of 0.4.0 has written without `autoSync`, under a client with the default options. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { collection, counter, defineCollections, string } from '../../definitions/language.ts';
import type { ClientBundle } from '../world/device.ts';
import { bundle } from '../world/platform/bundles.ts';
import { openWorld } from '../world/present.ts';
import { World } from '../world/world.ts';
import { unpackRelease } from './running.ts';

let folder: string;
let released: ClientBundle;
beforeAll(async () => {
  folder = await unpackRelease('c20064ec');
  released = await bundle(join(folder, 'clients/client/client.ts'));
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(openWorld);

const collections = defineCollections({ notes: collection('Note', { text: string(), likes: counter() }) });
const scope = { collection: 'notes' };
const list = '{ notes(orderBy: [{ text: ASC }]) { nodes { _id text } } note(id: "milk") { likes } }';
const edits = [
  'updateNote(id: "milk", set: { text: "Buy oat milk" }, increment: { likes: 1 })',
  'createNote(note: { _id: "tea", text: "Buy tea" })',
  'removeNote(id: "jam")',
];
const edited = {
  notes: {
    nodes: [
      { _id: 'milk', text: 'Buy oat milk' },
      { _id: 'tea', text: 'Buy tea' },
    ],
  },
  note: { likes: 1 },
};

it.each([
  ['the option sync', 'offline'],
  ['the option sync', 'online'],
  ['client.sync', 'offline'],
  ['client.sync', 'online'],
])('with a scope from %s, it opens %s, and each unsent write arrives once', async (origin, start) => {
  const world = World.present;
  const server = (await world.openSite({ collections })).at(0);
  for (const id of ['milk', 'jam'])
    await server.ask(`mutation { createNote(note: { _id: "${id}", text: "Buy ${id}" }) { __typename } }`);
  const device = await world.openDevice({ name: 'ann', server });
  const former = device.openTab(origin === 'client.sync' ? {} : { sync: [scope] }, released);
  if (origin === 'client.sync') former.client.sync(scope);
  await world.settled();
  device.goOffline();
  for (const edit of edits) await former.client.execute(`mutation { ${edit} { __typename } }`);
  expect(former.client.status.get().waiting).toBe(edits.length);
  former.kill();

  if (start === 'online') device.goOnline();
  const tab = device.openTab();
  expect((await tab.client.execute(list)).data).toEqual(edited);
  device.goOnline();
  await tab.client.synced();

  expect(tab.client.status.get()).toMatchObject({ waiting: 0, refused: [], lost: [], error: undefined });
  expect((await server.ask(list)).data).toEqual(edited);
  await tab.close();
  device.goOffline();
  expect((await device.openTab().client.execute(list)).data).toEqual(edited);
});
