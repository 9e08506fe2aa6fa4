/** The connection of the adapters, with servers that stop, restart and refuse. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buildSchema } from 'graphql';
import { useServer } from 'graphql-ws/use/ws';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { Connection } from '../../../clients/connection/connection.ts';
import { RequestError } from '../../../clients/connection/request-error.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { World } from '../../world/world.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

const visit = `mutation ($by: Float!) {
  update(collection: "places", id: "here", operations: [{ increment: { path: "visits", by: $by } }]) { document { value } }
}`;
const read = '{ document(collection: "places", id: "here") { value } }';
const watch = `subscription ($after: CausalToken) {
  document(collection: "places", id: "here", after: $after) { initial token document { value } }
}`;
interface Watched {
  readonly document: {
    readonly initial: boolean;
    readonly token: string;
    readonly document: { readonly value: object };
  };
}

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it('sends a write until it is answered, and it counts once', async () => {
  await using server = await world.openServer();
  await server.run('mutation { upsert(collection: "places", document: { _id: "here" }) { document { _id } } }');
  const line = world.openLine(server);
  const connection = new Connection({ url: `${line.url}/graphql`, webSocketImpl: WebSocket });
  line.freeze('answers');
  const written = connection.request(visit, { by: 2 });
  await world.settled();
  expect(await server.run(read)).toMatchObject({ document: { value: { visits: 2 } } });
  line.cut();
  line.heal();
  expect((await written).data).toMatchObject({ update: { document: { value: { visits: 2 } } } });
  await connection.dispose();
});

it('goes on with a live query after the server was away, with the variables of then', async () => {
  await using server = await world.openServer();
  await server.stop();
  const connection = new Connection({ url: `${server.url}/graphql`, webSocketImpl: WebSocket });
  const events: Watched['document'][] = [];
  const ending = new AbortController();
  const following = connection.follow<Watched>(
    watch,
    () => ({ after: events.at(-1)?.token }),
    ({ document }) => void events.push(document),
    ending.signal,
  );
  for (const n of [1, 2]) {
    await server.restart();
    await world.pass(retryMilliseconds);
    expect(events.length).toBe(2 * n - 1);
    await server.run('mutation ($d: JSON!) { upsert(collection: "places", document: $d) { document { _id } } }', {
      d: { _id: 'here', n },
    });
    await world.settled();
    expect(events.at(-1)?.document?.value).toEqual({ _id: 'here', n });
  }
  ending.abort();
  await following;
  await connection.dispose();
});

it.for([
  ['an option', 'goes offline'],
  ['an option', 'closes'],
  ['a global', 'goes offline'],
  ['a global', 'closes'],
])('throws nothing if ws is %s, and the device %s while a socket connects', async ([place, event]) => {
  const silent = createServer();
  const { url } = world.listen(silent);
  if (place === 'a global') vi.stubGlobal('WebSocket', WebSocket);
  onTestFinished(() => void vi.unstubAllGlobals());
  const webSocketImpl = place === 'an option' ? WebSocket : undefined;
  const connection = new Connection({ url: `${url}/graphql`, webSocketImpl });
  const ending = new AbortController();
  const uncaught = vi.fn();
  process.on('uncaughtExceptionMonitor', uncaught);
  const following = connection.follow(watch, () => ({}), vi.fn(), ending.signal);
  const [, socket] = await once(silent, 'upgrade');

  const closed = once(socket.resume(), 'end');
  if (event === 'closes') await connection.dispose();
  else world.browser.announce('offline');
  ending.abort();
  await closed;

  await following;
  await connection.dispose();
  process.off('uncaughtExceptionMonitor', uncaught);
  expect(uncaught).not.toHaveBeenCalled();
});

it('asks for the access token each time, and reports what the server refuses', async () => {
  await using server = await world.openServer({ JWT_SECRET: jwtSecret });
  let accessToken: string | undefined = 'none';
  const connection = new Connection({
    url: `${server.url}/graphql`,
    accessToken: () => accessToken,
    webSocketImpl: WebSocket,
  });
  const viewer = async () => (await connection.request('{ viewer { subject } }')).data;
  const next = async () => {
    const ending = new AbortController();
    await connection.follow(
      'subscription { replica { id } }',
      () => ({}),
      () => ending.abort(),
      ending.signal,
    );
  };
  for (const asked of [viewer(), next()]) {
    await expect(asked).rejects.toThrow(RequestError);
    await expect(asked).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  }
  accessToken = await tokenOf({ sub: 'ada' });
  expect(await viewer()).toEqual({ viewer: { subject: 'ada' } });
  await next();
  await connection.dispose();
});

it('knows when live queries show a write, also for a user who may read nothing else', async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import { anyone, collection, defineCollections, int } from 'tideline';
    const access = { read: anyone, create: anyone, update: anyone, remove: anyone };
    export default defineCollections({ notes: collection('Note', { n: int() }, { access }) }, { api: { generic: true }, otherCollections: { access: {} } });`,
  );
  await using server = await world.openServer({ COLLECTIONS, JWT_SECRET: jwtSecret });
  const connection = new Connection({ url: `${server.url}/graphql`, webSocketImpl: WebSocket });
  const ending = new AbortController();
  let shown: unknown;
  const following = connection.follow<{ notes: unknown }>(
    'subscription { notes { nodes { n } } }',
    () => ({}),
    ({ notes }) => {
      shown = notes;
    },
    ending.signal,
  );
  for (let n = 0; n < 10; n += 1) {
    const { token = '' } = await connection.request(
      'mutation ($n: Int!) { upsertNote(note: { _id: "a", n: $n }) { note { n } } }',
      { n },
    );
    await connection.shown(token);
    expect(shown).toEqual({ nodes: [{ n }] });
  }
  ending.abort();
  await following;
  await connection.dispose();
});

it('connects again if the server is silent for longer than between two pings', async () => {
  await using server = await world.openServer();
  const line = world.openLine(server);
  const connection = new Connection({ url: `${line.url}/graphql`, webSocketImpl: WebSocket });
  const ending = new AbortController();
  let events = 0;
  const following = connection.follow(
    watch,
    () => ({}),
    () => (events += 1),
    ending.signal,
  );
  await world.until(() => events === 1);
  line.freeze();
  await world.pass(29_000);
  line.heal();
  await server.run('mutation { upsert(collection: "places", document: { _id: "here" }) { document { _id } } }');
  await world.settled();
  expect(events).toBe(2);
  line.freeze();
  await world.pass(31_000);
  line.heal();
  await world.settled();
  expect(events).toBe(3);
  ending.abort();
  await following;
  await connection.dispose();
});

it('subscribes again if a server ends a live query, as one may do that stops', async () => {
  const http = createServer();
  const sockets = new WebSocketServer({ server: http });
  const schema = buildSchema('type Query { n: Int } type Subscription { n: Int }');
  async function* oneEvent() {
    yield { data: { n: 1 } };
  }
  const server = useServer({ schema, subscribe: oneEvent }, sockets);
  const connection = new Connection({ url: world.listen(http).url, webSocketImpl: WebSocket });
  const ending = new AbortController();
  let events = 0;
  const following = connection.follow(
    'subscription { n }',
    () => ({}),
    () => (events += 1),
    ending.signal,
  );
  await world.pass(2_000);
  expect(events).toBeGreaterThan(2);
  ending.abort();
  await following;
  await connection.dispose();
  await server.dispose();
});

it('finds the replica that answers, for requests and live queries alike', async () => {
  await using server = await world.openServer();
  // Nothing listens on port 1.
  const replicas = [server.url, 'http://127.0.0.1:1'];
  let attempts = 0;
  const url = () => `${replicas[attempts++ % replicas.length]}/graphql`;
  const connection = new Connection({ url, webSocketImpl: WebSocket });
  const ending = new AbortController();
  const variables = async () => {
    await connection.request('{ __typename }');
    return {};
  };
  await connection.follow(watch, variables, () => ending.abort(), ending.signal);
  await connection.dispose();
});
