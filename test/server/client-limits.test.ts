/** What one client may use, over HTTP and WebSocket, at one replica and at all of a site. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { rateLimits } from '../../common/limits/rates.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer, type TestServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

const costAtOnce = 105_000;
const costPerMinute = costAtOnce / rateLimits.clientCostBurst;
/** Costs a little more than 10,000. */
const page = '{ documents(collection: "notes", first: 10000) { nodes { _id } } }';
const pagesAtOnce = Math.floor(costAtOnce / 10_000);

let redis: RedisServer;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  redis = await startRedisWithLog();
  const settings = {
    REDIS_URL: redis.url,
    JWT_SECRET: jwtSecret,
    ADMIN_SECRET: adminSecret,
    TRUST_PROXY: '1',
    CLIENT_COST_PER_MINUTE: String(costPerMinute),
    CLIENT_UPLOAD_BYTES_PER_DAY: '1000000',
  };
  // No budget grows while a test runs, however slowly.
  const elapsed = () => 0;
  a = await openServer({ ...settings, REPLICA_ID: 'a' }, { elapsed });
  b = await openServer({ ...settings, REPLICA_ID: 'b' }, { elapsed });
});
afterAll(async () => {
  for (const open of [a, b, redis]) await open?.[Symbol.asyncDispose]();
});

const signedInAs = async (sub: string) => bearer(await tokenOf({ sub }));
const from = (address: string) => ({ 'x-forwarded-for': address });

/** Asks until the server refuses. @returns how many operations it has run */
async function useUp(server: TestServer, headers: Readonly<Record<string, string>>): Promise<number> {
  for (let run = 0; ; run += 1) {
    const { status, errors } = await server.ask(page, {}, headers);
    if (status === 429) return run;
    expect(errors).toEqual([]);
  }
}

describe('the cost of operations in a minute', () => {
  it('is limited by subject, or else by address', async () => {
    const [ada, ben] = [await signedInAs('ada'), await signedInAs('ben')];
    const run = await useUp(a, ada);
    expect(run).toBeGreaterThan(0);
    expect(run).toBeLessThanOrEqual(pagesAtOnce);
    const { status, headers, errors } = await a.ask(page, {}, ada);
    const seconds = Number(headers.get('retry-after'));
    expect(status).toBe(429);
    expect(seconds).toBeGreaterThan(0);
    expect(seconds).toBeLessThanOrEqual(60);
    expect(errors).toMatchObject([{ extensions: { code: 'RATE_LIMITED', retryAfterSeconds: seconds } }]);
    expect((await a.ask(page, {}, ben)).status).toBe(200);

    await useUp(a, from('203.0.113.7'));
    expect((await a.ask(page, {}, from('203.0.113.8'))).status).toBe(200);
  });

  it('makes a client wait that goes on asking, and lets others pass it', async () => {
    const [ida, jan] = [await signedInAs('ida'), await signedInAs('jan')];
    await useUp(a, ida);
    await eventually('the answer to the other client came first', async () => {
      const order: string[] = [];
      const refused = a.ask('{ __typename }', {}, ida).then(() => order.push('refused client'));
      const other = a.ask(page, {}, jan).then(() => order.push('other client'));
      await Promise.all([refused, other]);
      return order[0] === 'other client';
    });
  });

  it('is no concern of the admin', async () => {
    for (let run = 0; run <= pagesAtOnce; run += 1)
      expect((await a.ask(page, {}, bearer(adminSecret))).status).toBe(200);
  });

  it('is counted by all replicas together', async () => {
    const cleo = await signedInAs('cleo');
    const run = await useUp(a, cleo);
    expect(await useUp(b, cleo)).toBeLessThan(run / 2);
  });

  it('is told to clients of a WebSocket as an error of their operation', async () => {
    const dora = await signedInAs('dora');
    await useUp(a, dora);
    const client = createClient({ url: a.socketUrl, webSocketImpl: WebSocket, connectionParams: dora });
    for (const query of [page, 'subscription { documents(collection: "notes", first: 10000) { nodes { _id } } }']) {
      const { value } = await client.iterate({ query }).next();
      expect(value).toMatchObject({ errors: [{ extensions: { code: 'RATE_LIMITED' } }] });
    }
    // It is not even parsed.
    const large = client.iterate({ query: '{ __typename }', variables: { text: 'x'.repeat(30_000_000) } });
    await expect(large.next()).rejects.toMatchObject([{ extensions: { code: 'RATE_LIMITED' } }]);
    await client.dispose();
  });

  it('includes the text that the server parses', async () => {
    const eve = await signedInAs('eve');
    await useUp(a, eve);
    expect((await a.ask('{ __typename }', {}, eve)).errors).toEqual([]);
    const { errors } = await a.ask('{ __typename }', { text: 'x'.repeat(30_000 * 1_024) }, eve);
    expect(errors).toMatchObject([{ extensions: { code: 'RATE_LIMITED' } }]);
  });

  it('is estimated first: an operation that costs more than a minute allows never runs', async () => {
    const lists = Array.from(
      { length: Math.ceil(costPerMinute / 10_000) },
      (_, index) => `list${index}: ${page.slice(1, -1)}`,
    );
    const { errors } = await a.ask(`{ ${lists.join(' ')} }`, {}, await signedInAs('finn'));
    expect(errors).toMatchObject([{ extensions: { code: 'OPERATION_TOO_COSTLY' } }]);
  });

  it('is counted by each replica alone while Redis is away', async () => {
    const gil = await signedInAs('gil');
    await redis.stop();
    const runs = [await useUp(a, gil), await useUp(b, gil)];
    expect(Math.min(...runs)).toBeGreaterThan(pagesAtOnce / 2);
    await redis.restart();
  });
});

it('an operation that takes half a minute gets its client refused for five seconds', async () => {
  const clock = { now: 0, stall: 0 };
  // The server reads the processor time when a turn begins.
  const processorTime = () => {
    const { now, stall } = clock;
    Object.assign(clock, { now: now + stall, stall: 0 });
    return now;
  };
  const settings = { JWT_SECRET: jwtSecret, CLIENT_COST_PER_MINUTE: '' };
  await using server = await openServer(settings, { elapsed: () => clock.now, processorTime });
  const [ada, ben] = [await signedInAs('ada'), await signedInAs('ben')];
  const query = '{ viewer { subject } }';

  clock.stall = 30_000;
  expect((await server.ask(query, {}, ada)).status).toBe(200);
  const { status, headers, errors } = await server.ask(query, {}, ada);
  expect([status, headers.get('retry-after')]).toEqual([429, '5']);
  expect(errors[0]?.message).toBe("one client may use 10 % of this server's time: send it again in 5 s");
  expect((await server.ask(query, {}, ben)).status).toBe(200);
  clock.now += 5_000;
  expect((await server.ask(query, {}, ada)).status).toBe(200);
});

it('the bytes that a client uploads in a day are limited, for both ways to upload', async () => {
  const hal = await signedInAs('hal');
  const upload = async (path: string, fields: Readonly<Record<string, string>>, name: string) => {
    const form = new FormData();
    for (const [field, value] of Object.entries(fields)) form.set(field, value);
    form.set(name, new Blob(['x'.repeat(400_000)]), 'x.txt');
    return fetch(`${a.url}${path}`, { method: 'POST', headers: { ...hal, 'x-requested-with': '1' }, body: form });
  };
  const query = 'mutation ($file: File!) { uploadAttachment(file: $file) { id } }';
  const fields = { operations: JSON.stringify({ query, variables: { file: null } }), map: '{"0":["variables.file"]}' };
  const answers = [
    await upload('/attachments', {}, 'file'),
    await upload('/graphql', fields, '0'),
    await upload('/attachments', {}, 'file'),
    await upload('/graphql', fields, '0'),
  ];
  expect(answers.map(({ status }) => status)).toEqual([201, 200, 429, 429]);
  for (const { headers } of answers.slice(2)) expect(Number(headers.get('retry-after'))).toBeGreaterThan(3_600);
});

it('a client may hold a share of the WebSockets of a replica, and does not use up that of its address once it is signed in', async () => {
  const maximumSockets = 8;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, TRUST_PROXY: '1' };
  await using server = await openServer(settings, { maximumSockets });
  /** @returns the type of the first message, or the code with which the server closes the connection */
  const connect = async (connectionParams: object, address = '203.0.113.9') => {
    const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws', { headers: from(address) });
    onTestFinished(() => socket.terminate());
    socket.on('open', () => socket.send(JSON.stringify({ type: 'connection_init', payload: connectionParams })));
    return new Promise((resolve) => {
      socket.on('message', (message) => resolve(JSON.parse(String(message)).type));
      socket.on('close', resolve);
      socket.on('error', ({ message }) => resolve(message));
    });
  };
  const share = maximumSockets * rateLimits.clientShare;
  const [ada, ben] = [await signedInAs('ada'), await signedInAs('ben')];
  for (let open = 0; open < share; open += 1) expect(await connect(ada)).toBe('connection_ack');
  const tryAgainLater = 1013;
  expect(await connect(ada)).toBe(tryAgainLater);
  expect(await connect(ben)).toBe('connection_ack');

  for (let open = 0; open < share; open += 1) expect(await connect({})).toBe('connection_ack');
  expect(await connect({})).toContain('429');
  expect(await connect({}, '203.0.113.10')).toBe('connection_ack');

  const metrics = await fetch(`${server.url}/metrics`, { headers: bearer(adminSecret) });
  expect(await metrics.text()).toContain('tideline_limited_total{budget="sockets"} 2');
});
