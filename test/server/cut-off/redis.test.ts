/** MAX_CUT_OFF_SECONDS at replicas on a real Redis. */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { timers } from '../../../replica/store/machine.ts';
import { linkedAttachmentsPath } from '../../../server/sites/attachment-paths.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { startProxy } from '../../servers/proxy.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type Environment, openServer, startServer, type TestServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { root } from '../../tidy/source-files.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../identity/tokens.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedisWithLog();
});
afterAll(() => redis[Symbol.asyncDispose]());

const admin = bearer(adminSecret);
const bob = bearer(await tokenOf({ sub: 'bob' }));
const titles = '{ tasks { nodes { title } } }';
const hour = 3_600_000;

const cutOff = {
  message: expect.stringContaining('cut off from Redis'),
  extensions: { code: 'STORE_UNAVAILABLE', retry: 'elsewhere' },
};

/** The members of a project see its tasks. */
const team: Environment = {
  JWT_SECRET: jwtSecret,
  ADMIN_SECRET: adminSecret,
  COLLECTIONS: join(root, 'bench/compare/collections.ts'),
};

async function write(server: TestServer, collection: string, document: object): Promise<void> {
  const query = `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`;
  expect((await server.ask(query, { document }, admin)).errors).toEqual([]);
}

const statusAt = async (server: TestServer, path: string) => (await fetch(`${server.url}${path}`)).status;

const untilReadiness = (server: TestServer, status: number) =>
  eventually(`/health/ready is ${status}`, async () => (await statusAt(server, '/health/ready')) === status);

/** The settings of a replica that reaches Redis through a line of its own. */
async function replicaWithLine(seconds: number) {
  const line = await startProxy(redis);
  const folder = await temporaryFolder();
  onTestFinished(async () => {
    await line[Symbol.asyncDispose]();
    await folder[Symbol.asyncDispose]();
  });
  const place = { REDIS_URL: `redis://127.0.0.1:${line.port}`, DATA_DIR: folder.path, REPLICA_ID: 'b' };
  return { line, environment: { ...team, ...place, MAX_CUT_OFF_SECONDS: `${seconds}` } };
}

const clockOffBy = (milliseconds: number) => ({ timers: { ...timers, now: () => timers.now() + milliseconds } });

it('a replica without Redis refuses a dismissed user, also after kill -9, until it has caught up', async () => {
  allowLoggedError('has been cut off from Redis');
  allowAnswer(503, '/graphql');
  const { line, environment } = await replicaWithLine(2);
  await using a = await openServer({ ...team, REDIS_URL: redis.url, REPLICA_ID: 'a' });
  await write(a, 'projects', { _id: 'p', members: { bob: true } });
  await write(a, 'tasks', { _id: 't', project: 'p', title: 'ebb' });
  // A replica starts without Redis only from a checkpoint, which it writes when it stops.
  await (await openServer(environment))[Symbol.asyncDispose]();
  await using b = await startServer(environment);
  expect((await b.ask(titles, {}, bob)).data).toEqual({ tasks: { nodes: [{ title: 'ebb' }] } });

  line.cut();
  await write(a, 'projects', { _id: 'p', members: { bob: false } });
  await untilReadiness(b, 503);
  await b.kill();
  await using restarted = await startServer(environment, false);
  await eventually('it has started', async () => (await restarted.ask(titles, {}, admin)).errors.length === 0);
  expect(await statusAt(restarted, '/health/ready')).toBe(503);
  expect((await restarted.ask(titles, {}, bob)).errors).toEqual([cutOff]);

  line.heal();
  await eventually('it serves users', async () => {
    const { data, errors } = await restarted.ask(titles, {}, bob);
    if (errors.length === 0) expect(data).toEqual({ tasks: { nodes: [] } });
    return errors.length === 0;
  });
  expect(await statusAt(restarted, '/health/ready')).toBe(200);
}, 120_000);

it('past the limit of a silent Redis, every path refuses users and visitors, and the admin can inspect', async () => {
  allowLoggedError('has been cut off from Redis');
  allowAnswer(503, '/graphql');
  allowAnswer(503, '/attachments');
  allowAnswer(503, '/events');
  allowAnswer(503, '/api');
  allowAnswer(503, '/link');
  const { line, environment } = await replicaWithLine(1);
  await using b = await openServer(environment);
  const subscription = 'subscription { tasks { nodes { title } } }';
  const closes: unknown[] = [];
  const sockets = createClient({
    url: b.socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: bob,
    retryWait: async () => {},
    retryAttempts: 1,
    on: { closed: (event) => closes.push({ code: Object(event).code, reason: Object(event).reason }) },
  });
  onTestFinished(async () => await sockets.dispose());
  const events = sockets.iterate({ query: subscription });
  await events.next();
  const ended = expect(events.next()).rejects.toMatchObject({ code: 1013 });
  const post = (path: string, body: object, headers: object) =>
    fetch(`${b.url}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    });
  const stream = await post('/graphql', { query: subscription }, { ...bob, accept: 'text/event-stream' });
  const broken = expect(stream.text()).rejects.toThrow('terminated');

  line.freeze();
  await untilReadiness(b, 503);
  await Promise.all([ended, broken]);
  expect(closes).toMatchObject([{ code: 1012 }, { code: 1013, reason: cutOff.message }]);
  expect(await statusAt(b, '/health/live')).toBe(200);
  expect(await (await fetch(`${b.url}/health/ready`)).json()).toMatchObject({ problem: cutOff.message });
  for (const headers of [bob, {}]) {
    const responses = await Promise.all([
      post('/graphql', { query: titles }, headers),
      post('/graphql', [{ query: 'mutation { __typename }' }], headers),
      post('/graphql', { query: subscription }, { ...headers, accept: 'text/event-stream' }),
      post('/api/v1/store/find', { collection: 'tasks' }, headers),
      post('/attachments', {}, headers),
      fetch(`${b.url}/attachments/some`, { headers }),
      fetch(`${b.url}/events/some`, { headers }),
      fetch(`${b.url}${linkedAttachmentsPath}/some`, { headers }),
    ]);
    for (const response of responses)
      expect([response.status, await response.json()]).toEqual([503, { errors: [cutOff] }]);
  }

  const inspected = await b.ask('{ replica { inspection { problem } } }', {}, admin);
  expect(inspected.data).toEqual({ replica: { inspection: { problem: cutOff.message } } });
  const metrics = await (await fetch(`${b.url}/metrics`, { headers: admin })).text();
  expect(metrics).toMatch(/^tideline_cut_off_seconds [1-9]/m);
  const socket = new WebSocket(b.socketUrl, 'graphql-transport-ws');
  await once(socket, 'open');
  socket.send(JSON.stringify({ type: 'connection_init', payload: admin }));
  expect(String(await once(socket, 'message'))).toContain('connection_ack');
  socket.terminate();
  line.heal();
}, 60_000);

it('the time of a stop counts only if Redis is away at the start, and a clock set back resets nothing', async () => {
  allowAnswer(503, '/graphql');
  allowLoggedError('has been cut off from Redis');
  const { line, environment } = await replicaWithLine(1_800);
  async function errorsAfterStart(offset: number) {
    await using b = await openServer(environment, clockOffBy(offset));
    return (await b.ask('{ __typename }')).errors;
  }
  expect(await errorsAfterStart(-2 * hour)).toEqual([]);
  expect(await errorsAfterStart(-hour)).toEqual([]);

  line.cut();
  expect(await errorsAfterStart(-hour)).toEqual([]);
  expect(await errorsAfterStart(0)).toEqual([cutOff]);
  expect(await errorsAfterStart(-3 * hour)).toEqual([cutOff]);

  line.heal();
  expect(await errorsAfterStart(0)).toEqual([]);
}, 120_000);

it('a damaged count is taken as past the limit', async () => {
  allowAnswer(503, '/graphql');
  allowLoggedError('has been cut off from Redis');
  const { line, environment } = await replicaWithLine(1_800);
  await (await openServer(environment))[Symbol.asyncDispose]();
  const file = join(environment.DATA_DIR, 'cut-off.json');
  await writeFile(file, (await readFile(file)).subarray(0, 9));
  line.cut();

  await using b = await openServer(environment);
  expect((await b.ask(titles, {}, bob)).errors).toEqual([cutOff]);
}, 60_000);
