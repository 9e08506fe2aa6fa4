/** GraphQL over WebSocket, with its own client and with malformed messages. */
import { createClient } from 'graphql-ws';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { httpLimits } from '../../common/limits/http.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { type EmbeddedServer, openServer, startServer } from '../servers/tideline.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer({ CORS_ORIGINS: 'https://app.example.org' });
});
afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

const watch =
  'subscription ($collection: String!) { documents(collection: $collection) { initial nodes { _id } token } }';
const upsert = (collection: string, _id: string) =>
  server.ask(
    'mutation ($collection: String!, $document: JSON!) { upsert(collection: $collection, document: $document) { document { _id } } }',
    {
      collection,
      document: { _id },
    },
  );

const connect = (url: string, options = {}) =>
  createClient({ url, webSocketImpl: WebSocket, retryAttempts: 0, ...options });

/** The data of the next result. */
async function next(results: AsyncIterator<unknown>): Promise<unknown> {
  const { value } = await results.next();
  return value;
}

/** The number of open subscriptions. */
async function readers(): Promise<number> {
  const metrics = await (await fetch(`${server.url}/metrics`)).text();
  return Number(/^tideline_subscriptions (\d+)$/m.exec(metrics)?.[1]);
}
const sources = () => server.tideline.replica.counters.liveReaders;

/** Opens a WebSocket without a client library, and waits for the handshake. */
async function open(headers: Record<string, string> = {}, protocol = 'graphql-transport-ws'): Promise<WebSocket> {
  const socket = new WebSocket(server.socketUrl, protocol, { headers });
  await new Promise((opened, failed) => socket.once('open', opened).once('error', failed));
  return socket;
}
const closed = (socket: WebSocket) => new Promise<number>((resolve) => socket.once('close', (code) => resolve(code)));
const message = (socket: WebSocket) =>
  new Promise<unknown>((resolve) => socket.once('message', (data) => resolve(JSON.parse(String(data)))));

async function openAcknowledged(): Promise<WebSocket> {
  const socket = await open();
  const acknowledged = message(socket);
  socket.send('{"type":"connection_init"}');
  expect(await acknowledged).toEqual({ type: 'connection_ack' });
  return socket;
}

describe('a client over WebSocket', () => {
  it('gets an error for each integer that would lose digits, and stays connected', async () => {
    const socket = await openAcknowledged();
    const query = 'query ($w: Filter) { documents(collection: "t", where: $w) { totalCount } }';
    const ask = (id: string, eq: string) => {
      const answer = message(socket);
      const payload = `{"query":${JSON.stringify(query)},"variables":{"w":{"path":"n","eq":${eq}}}}`;
      socket.send(`{"id":"${id}","type":"subscribe","payload":${payload}}`);
      return answer;
    };
    const refusal = { extensions: { code: 'BAD_USER_INPUT', argument: 'w.eq' } };
    expect(await ask('1', '9007199254740993')).toMatchObject({ id: '1', type: 'error', payload: [refusal] });
    expect(await ask('2', '9007199254740992')).toMatchObject({ id: '2', type: 'next' });
    socket.close();
  });

  it('may reuse an id as soon as it has completed the operation', async () => {
    const before = await readers();
    const socket = await openAcknowledged();
    const subscribe = (collection: string) =>
      JSON.stringify({ id: '1', type: 'subscribe', payload: { query: watch, variables: { collection } } });
    const first = message(socket);
    socket.send(subscribe('left'));
    expect(await first).toMatchObject({ id: '1', type: 'next' });

    const received: unknown[] = [];
    socket.on('message', (data) => received.push(JSON.parse(String(data))));
    socket.send('{"id":"1","type":"complete"}');
    socket.send(subscribe('taken'));
    await expect.poll(() => received.length).toBe(1);
    const { token } = await upsert('taken', 'a');
    await expect.poll(() => received.length).toBe(2);
    expect(received).toMatchObject([
      { id: '1', type: 'next', payload: { data: { documents: { initial: true } } } },
      { id: '1', type: 'next', payload: { data: { documents: { initial: false, token } } } },
    ]);
    expect(await readers()).toBe(before + 1);
    socket.send('{"id":"1","type":"complete"}');
    await expect.poll(readers).toBe(before);
    socket.close();
  });

  it('is disconnected if it reuses the id of a running operation', async () => {
    const socket = await openAcknowledged();
    const ended = closed(socket);
    const received: unknown[] = [];
    socket.on('message', (data) => received.push(JSON.parse(String(data))));
    const query = 'mutation { upsert(collection: "ids", document: { _id: "a" }) { document { _id } } }';
    socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload: { query } }));
    socket.send('{"id":"1","type":"complete"}');
    socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload: { query: '{ __typename }' } }));
    expect(await ended).toBe(4409);
    expect(received).toEqual([]);
  });

  it('queries, mutates and subscribes on one connection', async () => {
    const client = connect(server.socketUrl);
    const written = await next(
      client.iterate({ query: 'mutation { upsert(collection: "one", document: { _id: "a" }) { document { _id } } }' }),
    );
    expect(written).toMatchObject({ data: { upsert: { document: { _id: 'a' } } } });
    expect(written).toHaveProperty('extensions.causality.token', expect.any(String));
    const shown = await next(client.iterate({ query: '{ document(collection: "one", id: "a") { _id } }' }));
    expect(shown).toMatchObject({ data: { document: { _id: 'a' } } });

    const events = client.iterate({ query: watch, variables: { collection: 'one' } });
    expect(await next(events)).toMatchObject({ data: { documents: { initial: true, nodes: [{ _id: 'a' }] } } });
    const { token } = await upsert('one', 'b');
    expect(await next(events)).toEqual({
      data: { documents: { initial: false, nodes: [{ _id: 'a' }, { _id: 'b' }], token } },
      extensions: { causality: { token } },
    });
    await client.dispose();
  });

  it('receives no tokens in `extensions` if it opts out, while an equal subscription does', async () => {
    const client = connect(server.socketUrl);
    const extensions = { causality: false };
    const query = 'mutation { upsert(collection: "asked", document: { _id: "a" }) { document { _id } } }';
    const written = await next(client.iterate({ query, extensions }));
    expect(written).not.toHaveProperty('extensions');

    const quiet = client.iterate({ query: watch, variables: { collection: 'asked' }, extensions });
    const other = client.iterate({ query: watch, variables: { collection: 'asked' } });
    await Promise.all([next(quiet), next(other)]);
    const { token } = await upsert('asked', 'b');
    const data = { documents: { initial: false, nodes: [{ _id: 'a' }, { _id: 'b' }], token } };
    expect(await next(quiet)).toEqual({ data });
    expect(await next(other)).toEqual({ data, extensions: { causality: { token } } });
    await client.dispose();
  });

  it('can wait until the server has the version of a token', async () => {
    const client = connect(server.socketUrl);
    const { token } = await upsert('token', 'a');
    const query = '{ document(collection: "token", id: "a") { _id } }';
    const shown = await next(client.iterate({ query, extensions: { causality: { token } } }));
    expect(shown).toMatchObject({ data: { document: { _id: 'a' } } });
    await client.dispose();
  });

  it('receives errors with their codes, and stays connected', async () => {
    const client = connect(server.socketUrl);
    const fails = async (query: string) => {
      const errors = await next(client.iterate({ query })).then(
        (value) => value,
        (thrown: unknown) => ({ errors: thrown }),
      );
      return errors;
    };
    for (const [query, code] of [
      [`{ "${'語'.repeat(60)}`, 'GRAPHQL_PARSE_FAILED'],
      [`${'語'.repeat(200)}`, 'GRAPHQL_PARSE_FAILED'],
      ['{ nonsense }', 'GRAPHQL_VALIDATION_FAILED'],
      ['subscription { documents(collection: "") { token } }', 'BAD_USER_INPUT'],
      ['subscription { transactions(after: "x") { token } }', 'BAD_USER_INPUT'],
      ['mutation { update(collection: "one", id: "none", operations: []) { document { _id } } }', 'DOCUMENT_NOT_FOUND'],
    ] as const) {
      expect([query, await fails(query)]).toMatchObject([query, { errors: [{ extensions: { code } }] }]);
    }
    expect(await next(client.iterate({ query: '{ __typename }' }))).toEqual({ data: { __typename: 'Query' } });
    await client.dispose();
  });

  it('leaves no subscription behind when it completes, closes or is cut off', async () => {
    expect(await readers()).toBe(0);
    const client = connect(server.socketUrl);
    const subscriptions = Array.from({ length: 10 }, () =>
      client.iterate({ query: watch, variables: { collection: 'silent' } }),
    );
    await Promise.all(subscriptions.map(next));
    expect(await readers()).toBe(10);
    expect(sources()).toBe(1);
    await subscriptions[0]?.return?.();
    await expect.poll(readers).toBe(9);
    await client.dispose();
    await expect.poll(readers).toBe(0);

    const socket = await openAcknowledged();
    const first = message(socket);
    socket.send(
      JSON.stringify({ id: '1', type: 'subscribe', payload: { query: watch, variables: { collection: 'silent' } } }),
    );
    await first;
    expect(await readers()).toBe(1);
    socket.terminate();
    await expect.poll(readers).toBe(0);
    expect(sources()).toBe(0);
  });

  it('may leave before its subscription has begun', async () => {
    for (let times = 0; times < 20; times += 1) {
      const socket = await openAcknowledged();
      socket.send(
        JSON.stringify({ id: '1', type: 'subscribe', payload: { query: watch, variables: { collection: 'silent' } } }),
      );
      if (times % 2 === 0) socket.send('{"id":"1","type":"complete"}');
      else socket.terminate();
      socket.close();
    }
    await expect.poll(readers).toBe(0);
  });

  it('may not run more subscriptions than the limit', async () => {
    const socket = await openAcknowledged();
    const received: unknown[] = [];
    socket.on('message', (data) => received.push(JSON.parse(String(data))));
    for (let id = 0; id <= socketLimits.subscriptionsPerSocket; id += 1) {
      socket.send(
        JSON.stringify({
          id: `${id}`,
          type: 'subscribe',
          payload: { query: watch, variables: { collection: 'silent' } },
        }),
      );
    }
    const refusal = {
      type: 'error',
      id: `${socketLimits.subscriptionsPerSocket}`,
      payload: [{ extensions: { code: 'BAD_REQUEST' } }],
    };
    await expect.poll(() => received).toContainEqual(expect.objectContaining({ type: 'error' }));
    expect(received.filter((one) => JSON.stringify(one).includes('"error"'))).toMatchObject([refusal]);
    expect(await readers()).toBe(socketLimits.subscriptionsPerSocket);
    socket.terminate();
    await expect.poll(readers).toBe(0);
  });
});

describe('a client that breaks the protocol', () => {
  it.each([
    ['no JSON', 'nonsense', 4400],
    ['an unknown message', '{"type":"nonsense"}', 4400],
    ['a subscription before its handshake', '{"id":"1","type":"subscribe","payload":{"query":"{ __typename }"}}', 4401],
  ])('by %s is disconnected', async (_, text, code) => {
    const socket = await open();
    const close = closed(socket);
    socket.send(text);
    expect(await close).toBe(code);
  });

  it('by a message over the limit is disconnected, and others are not', async () => {
    const other = await openAcknowledged();
    const socket = await openAcknowledged();
    const close = closed(socket);
    socket.send('x'.repeat(httpLimits.requestBytes + 1), () => undefined);
    expect(await close).toBe(1009);
    const answer = message(other);
    other.send('{"type":"ping"}');
    expect(await answer).toEqual({ type: 'pong' });
    other.terminate();
  });

  it('by an unmasked frame is disconnected, and the log gives the reason without a stack', async () => {
    const lines: string[] = [];
    const logger = pino({}, { write: (line) => void lines.push(line) });
    await using logging = await openServer({}, { logger });
    const socket = new WebSocket(logging.socketUrl, 'graphql-transport-ws');
    await new Promise((opened) => socket.once('open', opened));
    const close = closed(socket);

    socket.send('{}', { mask: false });

    expect(await close).toBe(1002);
    const line = JSON.parse(lines.find((text) => text.includes('invalid data')) ?? '');
    expect(line).toMatchObject({ code: 'WS_ERR_EXPECTED_MASK', reason: expect.stringContaining('MASK') });
    expect(lines.join()).not.toContain('stack');
  });

  it('by an unknown subprotocol is disconnected', async () => {
    const socket = new WebSocket(server.socketUrl, 'graphql-ws');
    socket.on('error', () => undefined);
    expect([1006, 4406]).toContain(await closed(socket));
  });

  it.each([
    ['of a page that is not ours', '/graphql', { origin: 'https://evil.example' }, 403],
    ['under another name', '/graphql', { host: 'evil.example' }, 403],
    ['at another path', '/socket', {}, 404],
  ])('%s gets no connection', async (_, path, headers, status) => {
    const socket = new WebSocket(server.socketUrl.replace('/graphql', path), 'graphql-transport-ws', { headers });
    const error = await new Promise<Error>((resolve) => socket.once('error', resolve));
    expect(error.message).toContain(String(status));
  });

  it('from an allowed page gets a connection', async () => {
    for (const origin of ['https://app.example.org', server.url]) (await open({ origin })).terminate();
  });
});

describe('a server that stops', () => {
  it('closes with 1001, so its clients reconnect and resume their subscriptions', async () => {
    await using first = await startServer();
    const closes: unknown[] = [];
    const client = createClient({
      url: () => url,
      webSocketImpl: WebSocket,
      retryAttempts: 5,
      retryWait: async () => {},
      on: { closed: (event) => closes.push(event) },
    });
    let url = first.socketUrl;
    const events = client.iterate({ query: watch, variables: { collection: 'cars' } });
    expect(await next(events)).toMatchObject({ data: { documents: { initial: true, nodes: [] } } });

    await using second = await openServer();
    await second.run('mutation { upsert(collection: "cars", document: { _id: "a" }) { document { _id } } }');
    url = second.socketUrl;
    expect(await first.stop()).toBe(0);
    expect(await next(events)).toMatchObject({ data: { documents: { initial: true, nodes: [{ _id: 'a' }] } } });
    expect(closes).toMatchObject([{ code: 1001 }]);
    await client.dispose();
  });
});
