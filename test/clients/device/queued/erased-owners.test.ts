/** A queued edit of a document that goes with an erased owner. */
import { expect, it } from 'vitest';
import {
  attachment,
  collection,
  defineCollections,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { allowLoggedError } from '../../../servers/failure-guard.ts';
import { World } from '../../../world/world.ts';
import { mutation, write } from './clinic.ts';
import { asAdmin } from './world.ts';

const onRemove = 'removeDependents';
const inOpenWard = { ward: { is: { name: { eq: 'open' } } } };
const inChart = signedIn({ chart: { is: inOpenWard } });

/** The check holds the job up at the chart, for as long as its title says so. */
const collections = defineCollections(
  {
    wards: collection('Ward', { name: string() }, { access: { read: signedIn } }),
    charts: collection(
      'Chart',
      { ward: reference('wards', { onRemove }), title: string() },
      {
        access: { read: signedIn, update: signedIn(inOpenWard) },
        beforeCommit: ({ before, after }) =>
          !after && before?.title === 'held' ? { code: 'HELD', message: 'it is held' } : undefined,
      },
    ),
    notes: collection(
      'Note',
      { chart: reference('charts', { onRemove }), text: string(), scan: attachment() },
      { access: { read: inChart, create: inChart, update: inChart, remove: inChart } },
    ),
  },
  {
    api: { generic: true },
    spokes: { branch: { wards: { write: true }, charts: { write: true }, notes: { write: true } } },
  },
);

async function openOffline(world: World, moment: string, place: string) {
  const hub = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const change = (...fields: string[]) => asAdmin(hub.at(0), mutation(...fields));
  await change(
    'upsertWard(ward: { _id: "w", name: "open" })',
    `upsertChart(chart: { _id: "c", ward: "w", title: "${moment === 'during' ? 'held' : 'free'}" })`,
    'upsertNotes(documents: [{ _id: "n", chart: "c" }, { _id: "removed", chart: "c" }])',
  );
  const site = place === 'spoke' ? await hub.openSpoke('north', { kind: 'branch' }) : hub;
  await world.settled();
  const server = site.at(0);
  const device = await world.openDevice({ name: 'ann', server, token: await tokenOf({ sub: 'ann' }) });
  const { client } = device.openTab({ sync: [{ collection: 'charts' }, { collection: 'notes' }] });
  await client.synced();
  device.goOffline();

  async function eraseAndReconnect() {
    await world.pass(1_000);
    await change('erase(collection: "wards", id: "w")');
    if (moment !== 'before') await world.settled();
    device.goOnline();
    await world.settled();
    return client.status.get().refused;
  }

  return { server, client, change, eraseAndReconnect };
}

const cases = ['before', 'during', 'after'].flatMap((moment) => ['hub', 'spoke'].map((place) => ({ moment, place })));

it.each(cases)('edits that reach a $place $moment the job lose their values', async ({ moment, place }) => {
  allowLoggedError('an erasure is held up');
  // The first erasure raises the spoke's format. An append that races with that fails once, and the link opens again.
  allowLoggedError('the site is written in another format');
  await using world = await World.open();
  const { client, eraseAndReconnect } = await openOffline(world, moment, place);
  await write(client, 'updateNote(id: "n", set: { text: "secret 1" })');
  await write(client, 'upsertNote(note: { _id: "n", chart: "c", text: "secret 2" })');
  await write(client, 'updateChart(id: "c", set: { title: "secret 3" })');
  await write(client, 'updateNotes(where: { text: { startsWith: "s" } }, set: { text: "secret 4" })');

  const refused = await eraseAndReconnect();

  expect(JSON.stringify(refused).match(/secret \d/g)).toBeNull();
  expect(refused).toHaveLength(3);
});

it('so does an edit of a removed dependent, but a mutation with other work keeps its values', async () => {
  allowLoggedError('an erasure is held up');
  await using world = await World.open();
  const { client, change, eraseAndReconnect } = await openOffline(world, 'during', 'hub');
  await write(client, 'updateNote(id: "removed", set: { text: "secret" })');
  await write(client, 'upsertNotes(documents: [{ _id: "n", text: "a" }, { text: "other work" }])');
  await change('removeNote(id: "removed")');

  const refused = await eraseAndReconnect();

  expect(JSON.stringify(refused).match(/secret|other work/g)).toEqual(['other work']);
});

it('the first error tells a released client whether the mutation has nothing but erased values', async () => {
  allowLoggedError('an erasure is held up');
  await using world = await World.open();
  const { server, client, eraseAndReconnect } = await openOffline(world, 'during', 'hub');
  const causality = { basedOn: client.basedOn(), writtenAt: Date.now() };
  const headers = { ...bearer(await tokenOf({ sub: 'ann' })), 'content-type': 'application/json' };
  await eraseAndReconnect();
  async function isOnlyErased(...fields: string[]) {
    const body = JSON.stringify({ query: mutation(...fields), extensions: { causality, device: { seed: 'old' } } });
    const response = await fetch(new URL('/graphql', server.url), { method: 'POST', headers, body });
    return JSON.parse(await response.text()).errors[0].extensions.onlyErased === true;
  }
  const note = '{ _id: "n", chart: "c", text: "secret" }';

  expect(await isOnlyErased(`upsertNote(note: ${note})`)).toBe(true);
  expect(await isOnlyErased(`upsert(collection: "notes", document: ${note}, strategy: MERGE)`)).toBe(true);
  expect(await isOnlyErased(`upsertNotes(documents: [${note}])`)).toBe(true);
  expect(await isOnlyErased(`upsertNotes(documents: [${note}, { text: "other work" }])`)).toBe(false);
  expect(await isOnlyErased(`upsertNote(note: ${note})`, 'upsertNote(note: { text: "other work" })')).toBe(false);
});

it.each(['before', 'during'])('the file of an edit that arrives %s the job leaves the server', async (moment) => {
  allowLoggedError('an erasure is held up');
  await using world = await World.open();
  const { server, client, change, eraseAndReconnect } = await openOffline(world, moment, 'hub');
  const { id } = await client.files.add(new Blob(['wound']));
  await write(client, `updateNote(id: "n", set: { scan: "${id}" })`);

  expect(await eraseAndReconnect()).toMatchObject([{ files: [] }]);

  if (moment === 'during') await change('updateChart(id: "c", set: { title: "free" })');
  await world.pass(120_000);
  expect(await asAdmin(server, `{ attachment(id: "${id}") { size } }`)).toEqual({ attachment: null });
});
