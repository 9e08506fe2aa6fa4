import { createClient } from 'graphql-ws';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { startServer } from './servers/tideline.ts';

it('the process of `npm start` answers a mutation, sends its live event, and shuts down gracefully', async () => {
  await using server = await startServer();
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  onTestFinished(() => client.terminate());
  const events = client.iterate({ query: 'subscription { documents(collection: "cars") { nodes { _id } } }' });
  expect((await events.next()).value.data).toEqual({ documents: { nodes: [] } });

  const written = await server.run(
    'mutation { upsert(collection: "cars", document: { _id: "vw" }) { document { _id } } }',
  );

  expect(written).toEqual({ upsert: { document: { _id: 'vw' } } });
  expect((await events.next()).value.data).toEqual({ documents: { nodes: [{ _id: 'vw' }] } });
  await client.dispose();
  expect(await server.stop()).toBe(0);
});
