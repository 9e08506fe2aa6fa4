/** Shared resolvers beside the server and the client of release 0.2.0. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { everything, openChat } from '../device/chat/site.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
}, 120_000);
afterAll(() => release[Symbol.asyncDispose]());

it('V77: a released client leaves shared fields to the server, also under generated names', async () => {
  await using world = await World.open();
  const { phone, tab, ask } = await openChat(world);
  await tab.close();
  const { client } = phone.openTab({ sync: everything }, release.client);
  await client.synced();

  for (const text of [
    '{ chats { name } }',
    '{ message(id: "hi") { chat { name } } }',
    '{ users { nodes { ... on Named { name } } } }',
  ])
    expect((await client.execute(text)).data).toEqual((await ask(text)).data);
  phone.goOffline();
  expect((await client.execute('{ message(id: "hi") { text } }')).data).toEqual({ message: { text: 'hi' } });
});

it("V77: a released server answers the page's fields, and takes its queued mutations", async () => {
  const { collection, defineCollections, string } = release.language;
  const collections = defineCollections(
    { notes: collection('Note', { text: string() }) },
    {
      extend(builder, { transaction }) {
        builder.objectField('Note', 'loud', (t) => t.string({ resolve: ({ text }) => `${text}!` }));
        builder.mutationField('jot', (t) =>
          t.field({
            type: 'Note',
            resolve: (_, __, context) => transaction(context, ({ upsert }) => upsert('notes', { text: 'a' })),
          }),
        );
      },
    },
  );
  await using world = await World.open();
  const site = await world.openSite({ collections, program: release.program });
  const phone = await world.openDevice({ name: 'phone', server: site.at(0) });
  const { client } = phone.openTab({
    sync: [{ collection: 'notes' }],
    resolvers: { Note: { loud: () => '?' }, Mutation: { jot: (_, __, { upsert }) => upsert('notes', { text: 'a' }) } },
  });
  await client.synced();

  phone.goOffline();
  const { data } = await client.execute<{ jot: { id: string } }>('mutation { jot { id } }');
  phone.goOnline();
  await client.synced();

  expect((await client.execute('{ notes { nodes { id loud } } }')).data).toEqual({
    notes: { nodes: [{ id: data?.jot.id, loud: 'a!' }] },
  });
});
