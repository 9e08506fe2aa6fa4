/** V25. Graphcache has no reset, and must yet keep nothing that the next user could read. */
import { mapExchange, Client as Urql } from '@urql/core';
import { cacheExchange } from '@urql/exchange-graphcache';
import { beforeEach, expect, it } from 'vitest';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openApp } from '../../../together/cookies/app.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const list = `{ notes(orderBy: [{ text: ASC }]) { nodes { id ...Text team { id } } } } fragment Text on Note { text }`;
const byId = 'query ($id: ID!) { note(id: $id) { id text } }';
const create = 'mutation { upsertNote(note: { team: "ann", text: "written by ann" }) { note { id text } } }';
const cacheOnly = { requestPolicy: 'cache-only' } as const;

async function openAsAnn() {
  const { server } = await openApp(World.present);
  const device = await World.present.openDevice({ name: 'laptop', token: await tokenOf({ sub: 'ann' }), server });
  const { client } = device.openTab({ sync: [{ collection: 'notes' }, { collection: 'teams' }] });
  await client.synced();
  const cache = cacheExchange({
    keys: { NoteConnection: () => null },
    // Graphcache's manual recommends such a resolver. It reaches an entity to which no query leads.
    resolvers: { Query: { note: (_, { id }) => ({ __typename: 'Note', id: String(id) }) } },
  });
  const errors: string[] = [];
  const reporting = mapExchange({ onError: ({ message }) => void errors.push(message) });
  const urql = new Urql({ url: '/graphql', exchanges: [reporting, cache, reporting, tidelineExchange(client)] });
  const ids: string[] = [
    (await urql.query(list, {})).data.notes.nodes[0].id,
    (await urql.mutation(create, {})).data.upsertNote.note.id,
  ];
  await settled();
  const cached = () => [
    urql.readQuery(list, {}, cacheOnly),
    ...ids.map((id) => urql.readQuery(byId, { id }, cacheOnly)),
  ];
  const cachedText = () => JSON.stringify(cached().map((result) => result?.data));
  expect(cachedText()).toMatch(/of ann.*of ann.*written by ann/);
  return { device, client, urql, ids, cachedText, errors };
}

it.each([false, true])('has nothing for a cache-only read; the client has noticed the change: %s', async (isTold) => {
  const { device, client, cachedText, errors } = await openAsAnn();

  device.token = await tokenOf({ sub: 'bob' });
  if (isTold) await client.checkUser();

  expect(cachedText()).not.toContain('ann');
  expect(errors).toEqual([]);
});

it('has nothing after clear', async () => {
  const { client, cachedText } = await openAsAnn();

  await client.clear();

  expect(cachedText()).not.toContain('ann');
});

it("does not fill the next user's query through a resolver of the cache", async () => {
  const { device, client, urql, ids } = await openAsAnn();
  device.token = await tokenOf({ sub: 'bob' });
  await client.checkUser();

  for (const id of ids) expect((await urql.query(byId, { id })).data?.note ?? null).toBeNull();
});

it("forgets the result of the former user's mutation that arrives after the change", async () => {
  const { device, client, urql } = await openAsAnn();
  device.line.delay(500);
  const result = urql.mutation(create, {}).toPromise();
  await World.present.pass(100);

  device.token = await tokenOf({ sub: 'bob' });
  await client.checkUser();
  const { data } = await result;

  expect(urql.readQuery(byId, { id: data.upsertNote.note.id }, cacheOnly)?.data).toBeNull();
});

it("answers the next user's cache-only read from their other queries", async () => {
  const { device, client, urql } = await openAsAnn();
  device.token = await tokenOf({ sub: 'bob' });
  await client.checkUser();

  const [{ id }] = (await urql.query(list, {})).data.notes.nodes;

  expect(urql.readQuery(byId, { id }, cacheOnly)?.data).toMatchObject({ note: { text: 'of bob' } });
});
