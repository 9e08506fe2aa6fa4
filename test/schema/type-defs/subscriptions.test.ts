/** The subscriptions and uploads of `typeDefs`, with real clients. */
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openServer } from '../../servers/tideline.ts';

async function openForum() {
  const server = await openServer({ COLLECTIONS: join(import.meta.dirname, 'ported-collections.ts') });
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  return {
    server,
    subscribe: (query: string) => client.iterate({ query }),
    async [Symbol.asyncDispose]() {
      await client.dispose();
      await server[Symbol.asyncDispose]();
    },
  };
}

const nextOf = async (events) => (await events.next()).value.data;

it('events and live queries show the documents as the SDL has them', async () => {
  await using forum = await openForum();
  const added = forum.subscribe('subscription { topicAdded { id title } }');
  const dropped = forum.subscribe('subscription { dropped }');
  const topics = forum.subscribe('subscription { topics { id score } }');
  expect(await nextOf(topics)).toEqual({ topics: [] });

  const { post } = await forum.server.run('mutation { post(input: { title: "Tides" }) { _id } }');

  expect(await nextOf(added)).toEqual({ topicAdded: { id: 1, title: 'Tides' } });
  expect(await nextOf(topics)).toEqual({ topics: [{ id: 1, score: 0 }] });
  expect(await forum.server.run('mutation ($id: ID!) { drop(id: $id) }', { id: post._id })).toEqual({ drop: true });
  expect(await nextOf(dropped)).toEqual({ dropped: post._id });
});

it("an app's own iterable gives all its payloads in order, and then ends", async () => {
  await using forum = await openForum();
  const numbers = [];

  for await (const { data } of forum.subscribe('subscription { countdown(from: 3) }')) numbers.push(data.countdown);

  expect(numbers).toEqual([3, 2, 1]);
});

it('a silent iterable is closed when its subscriber leaves', async () => {
  await using forum = await openForum();
  const open = async () => (await forum.server.run('{ openIterators }')).openIterators;
  const events = forum.subscribe('subscription { silent }');
  await expect.poll(open).toBe(1);

  await events.return();

  await expect.poll(open).toBe(0);
});

it('an iterable that fails ends its subscription, and its error is masked', async () => {
  allowLoggedError('the broker is gone');
  await using forum = await openForum();
  const events = forum.subscribe('subscription { broken }');

  expect(await nextOf(events)).toEqual({ broken: 1 });
  const ending = await events.next().then(
    ({ value }) => value.errors,
    (errors) => errors,
  );
  expect(ending).toMatchObject([{ message: 'Unexpected error' }]);
});

it('a scalar Upload without a resolver takes the file of a multipart request', async () => {
  await using forum = await openForum();
  const body = new FormData();
  body.set(
    'operations',
    JSON.stringify({ query: 'mutation ($f: Upload!) { idOf(file: $f) }', variables: { f: null } }),
  );
  body.set('map', JSON.stringify({ 0: ['variables.f'] }));
  body.set('0', new File(['tide'], 'tide.txt'));

  const answer = await fetch(`${forum.server.url}/graphql`, {
    method: 'POST',
    headers: { 'apollo-require-preflight': 'true' },
    body,
  });

  expect((await answer.json()).data.idOf).toMatch(/^attachment_/);
});
