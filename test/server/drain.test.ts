/** A server with SHUTDOWN_DELAY_SECONDS: docs/guide/scaling.md, section "Rolling restarts". */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { Connection } from '../../clients/connection/connection.ts';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import { Dismissals } from '../../server/traffic/dismissals.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type Environment, openServer, startServer, type TestServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedisWithLog();
});
afterAll(() => redis[Symbol.asyncDispose]());

const token = await tokenOf({ sub: 'ada' });
const ada = bearer(token);

/** The members of a project see its tasks. */
const team = (delay: number): Environment => ({
  JWT_SECRET: jwtSecret,
  SHUTDOWN_DELAY_SECONDS: `${delay}`,
  COLLECTIONS: join(root, 'bench/compare/collections.ts'),
});

const replica = (REPLICA_ID: string, delay = 0): Environment => ({ ...team(delay), REDIS_URL: redis.url, REPLICA_ID });

async function write(server: TestServer, collection: string, document: object): Promise<void> {
  const query = `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`;
  expect((await server.ask(query, { document }, ada)).errors).toEqual([]);
}

interface Tasks {
  readonly tasks: { readonly initial: boolean; readonly token: string; readonly nodes: readonly { title: string }[] };
}
const tasks = `subscription ($after: CausalToken) {
  tasks(where: { rank: { eq: 1 } }, after: $after) { initial token nodes { title } }
}`;
const shown = (events: readonly Tasks[]) =>
  events.map(({ tasks: { initial, nodes } }) => `${initial ? 'whole' : 'changed'} ${nodes.map(({ title }) => title)}`);

it('graphql-ws and the adapters resume at a replica that started after their last change', async () => {
  await using a = await openServer(replica('a', 1));
  await write(a, 'projects', { _id: 'p', members: { ada: true } });
  await write(a, 'tasks', { _id: 'watched', project: 'p', rank: 1, title: 'ebb' });
  let url = a.url;
  const [plain, adapted, codes]: [Tasks[], Tasks[], unknown[]] = [[], [], []];
  const client = createClient({
    url: () => `${url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
    connectionParams: ada,
    retryWait: async () => {},
    on: { closed: (event) => codes.push(Reflect.get(Object(event), 'code')) },
  });
  const variables = {
    get after() {
      return plain.at(-1)?.tasks.token;
    },
  };
  const sink = { error: (error: unknown) => codes.push(error), complete() {} };
  client.subscribe<Tasks>({ query: tasks, variables }, { ...sink, next: ({ data }) => data && plain.push(data) });
  const connection = new Connection({
    url: () => `${url}/graphql`,
    accessToken: () => token,
    webSocketImpl: WebSocket,
  });
  const over = new AbortController();
  const after = () => ({ after: adapted.at(-1)?.tasks.token });
  const following = connection.follow<Tasks>(tasks, after, (data) => adapted.push(data), over.signal);
  onTestFinished(async () => {
    over.abort();
    await Promise.allSettled([following, connection.dispose(), client.dispose()]);
  });
  await eventually('both have their result', () => plain.length > 0 && adapted.length > 0);
  await write(a, 'tasks', { _id: 'other', project: 'p', rank: 2 });
  // It starts from its checkpoint, and so does not know the change that came after the subscribers' tokens.
  const before = await openServer(replica('b'));
  onTestFinished(async () => await before[Symbol.asyncDispose]());
  await before.tideline.close();
  await using b = await openServer({ ...replica('b'), DATA_DIR: before.dataFolder });
  url = b.url;

  await a.tideline.drain();
  await eventually('both have resumed', () => plain.length === 3 && adapted.length === 3);
  await write(a, 'tasks', { _id: 'watched', title: 'flood' });

  const expected = ['whole ebb', 'changed ebb', 'changed ebb', 'changed flood'];
  await expect.poll(() => [shown(plain), shown(adapted)]).toEqual([expected, expected]);
  expect(codes).toEqual([1012]);
});

it('a socket closes after the answer to its running mutation, and starts no other', async () => {
  await using a = await openServer({ SHUTDOWN_DELAY_SECONDS: '1' });
  const socket = new WebSocket(a.socketUrl, 'graphql-transport-ws');
  const [closed, answered] = [once(socket, 'close'), new Set<string>()];
  let sent = 0;
  const send = () => {
    const query = `mutation { upsert(collection: "notes", document: { _id: "${sent}" }) { __typename } }`;
    socket.send(JSON.stringify({ id: `${sent++}`, type: 'subscribe', payload: { query } }));
  };
  // Some mutations run at any time.
  socket.on('message', (data) => {
    const { type, id } = JSON.parse(String(data));
    if (type === 'complete') answered.add(id);
    if (type === 'connection_ack') for (let count = 0; count < 4; count += 1) send();
    else if (type === 'complete') send();
  });
  await once(socket, 'open');
  socket.send('{"type":"connection_init"}');
  await eventually('a mutation is answered', () => answered.size > 0);

  await a.tideline.drain();

  expect((await closed)[0]).toBe(1012);
  expect(sent).toBeGreaterThan(answered.size);
  const stored = await a.run('{ documents(collection: "notes") { totalCount } }');
  expect(stored).toEqual({ documents: { totalCount: answered.size } });
});

it('a draining server is not ready, serves, keeps no connection, and ends its streams with a token', async () => {
  await using a = await openServer(team(1));
  const streaming = get(`${a.url}/graphql?query=${encodeURIComponent(tasks)}`, {
    headers: { ...ada, accept: 'text/event-stream' },
  });
  const stream = await new Promise<IncomingMessage>((resolve) => streaming.once('response', resolve));
  let text = '';
  const cut = once(
    stream.on('data', (chunk) => (text += chunk)),
    'error',
  );

  const drained = a.tideline.drain();
  expect((await fetch(`${a.url}/health/ready`)).status).toBe(503);
  const { status, headers } = await a.ask('{ tasks { totalCount } }', {}, ada);
  expect([status, headers.get('connection')]).toEqual([200, 'close']);
  await Promise.all([drained, cut]);

  expect(text.match(/"initial":\w+|event: complete/g)).toEqual(['"initial":true', '"initial":false']);
  const [refusal] = await once(new WebSocket(a.socketUrl, 'graphql-transport-ws'), 'error');
  expect(refusal).toMatchObject({ code: 'ECONNRESET' });
});

it('a server with a delay answers the connections that wait at its port when it closes', async () => {
  await using a = await openServer(team(1));
  await a.tideline.drain();
  const statuses = Array.from({ length: 20 }, () =>
    once(get(`${a.url}/health/live`, { agent: false }), 'response').then(
      ([response]: IncomingMessage[]) => response?.resume().statusCode,
      String,
    ),
  );
  await nextTurn();

  await a.tideline.close();

  expect(await Promise.all(statuses)).toEqual(Array(20).fill(200));
});

it('a draining server leaves its jobs to another replica', async () => {
  const definitions = (name: string) => ({
    ...replica(name, 3_600),
    COLLECTIONS: join(import.meta.dirname, 'drain-collections.ts'),
  });
  const holder = () => redis.client.get('{tideline}:lease:schedule:nightly');
  await using a = await openServer(definitions('a'));
  await expect.poll(holder).not.toBeNull();
  const first = await holder();
  await using _b = await openServer(definitions('b'));

  const drained = a.tideline.drain();

  await eventually('the other replica has the lease', async () => ![null, first].includes(await holder()));
  await a.tideline.close();
  await drained;
});

it('connections are dismissed in equal parts, the oldest first, each once', () => {
  const dismissals = new Dismissals();
  const dismissed: number[] = [];
  for (let number = 0; number < 4; number += 1) dismissals.add({ dismiss: async () => void dismissed.push(number) });

  const counts = [1 / 8, 1 / 8, 1 / 3, 1, 1].map((share) => {
    dismissals.dismiss(share);
    return dismissed.length;
  });

  expect(counts).toEqual([0, 1, 2, 4, 4]);
  expect(dismissed).toEqual([0, 1, 2, 3]);
});

it('a process opens its port once it is ready, serves after SIGTERM, and closes at a second signal', async () => {
  await using server = await startServer(team(3_600), false);
  const readiness = async () => (await fetch(`${server.url}/health/ready`)).status;
  expect(await readiness()).toBe(200);

  server.child.process.kill('SIGTERM');
  await expect.poll(readiness).toBe(503);
  await write(server, 'projects', { _id: 'p', members: { ada: true } });
  await sleep(shutdownLimits.sameSignalMilliseconds + 50);

  expect(await server.stop()).toBe(0);
});
