/** No request makes the server answer with an internal error, over any protocol: it is executed or refused. */
import * as fc from 'fast-check';
import { buildClientSchema, type GraphQLSchema, getIntrospectionQuery, type IntrospectionQuery } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { jsonLimits } from '../../common/limits/json.ts';
import { scaled } from '../seed.ts';
import { type Choose, chooseBy } from '../server/plans/any-schema.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { type AnyRequest, anyJson, anyRequest } from './any-request.ts';

let server: EmbeddedServer;
let schema: GraphQLSchema;
beforeAll(async () => {
  server = await openServer();
  const introspected = await server.run(getIntrospectionQuery());
  schema = buildClientSchema(checkedIntrospection(introspected));
  for (const _id of ['a', 'b']) {
    const document = { _id, n: 1, text: 'a', map: { a: 1, b: { c: [1, 2] } } };
    for (const collection of ['t', 'people']) {
      await server.run(
        'mutation ($collection: String!, $document: JSON!) { upsert(collection: $collection, document: $document) { document { _id } } }',
        { collection, document },
      );
    }
  }
});
afterAll(() => server?.[Symbol.asyncDispose]());

function checkedIntrospection(data: unknown): IntrospectionQuery {
  const isIntrospection = (value: unknown): value is IntrospectionQuery =>
    typeof value === 'object' && value !== null && '__schema' in value;
  if (!isIntrospection(data)) throw new Error('no introspection');
  return data;
}

/** Sends a request over one protocol. @returns the texts of all answers; the last one shows that the server answered */
type Transport = (request: AnyRequest) => Promise<readonly string[]>;

/** Reads the beginning of an answer. For a subscription, that is the first event. */
async function read(response: Response): Promise<string> {
  const isStream = response.headers.get('content-type') === 'text/event-stream';
  if (!isStream) return `${response.status} ${await response.text()}`;
  let text = `${response.status} `;
  if (response.body === null) return text;
  const decoder = new TextDecoder();
  for await (const chunk of response.body) {
    text += decoder.decode(chunk, { stream: true });
    // A subscription without a first event begins with a comment.
    if (text.includes('\n\n')) break;
  }
  return text;
}

const post =
  (accept: string): Transport =>
  async (request) => {
    const headers = { 'content-type': 'application/json', accept };
    const body = JSON.stringify(request);
    return [await read(await fetch(`${server.url}/graphql`, { method: 'POST', headers, body }))];
  };

const get =
  (accept: string): Transport =>
  async (request) => {
    const parameters = new URLSearchParams();
    for (const [name, value] of Object.entries(request)) {
      parameters.set(name, typeof value === 'string' ? value : JSON.stringify(value));
    }
    const headers = { accept, 'x-requested-with': 'test' };
    return [await read(await fetch(`${server.url}/graphql?${parameters}`, { headers }))];
  };

/** Sends over one WebSocket, and opens another if the server closed it. */
class WebSocketTransport {
  /** All messages that came over any of its connections. */
  readonly received: string[] = [];
  #socket: WebSocket | undefined;
  #heard: (() => void) | undefined;
  #ids = 0;

  /** @returns the messages until the server answered a ping that followed the operation and a write */
  async ask(request: AnyRequest): Promise<readonly string[]> {
    const socket = await this.#open();
    const from = this.received.length;
    this.#ids += 1;
    const id = String(this.#ids);
    socket.send(JSON.stringify({ id, type: 'subscribe', payload: request }));
    await server.run('mutation { upsert(collection: "t", document: { _id: "a" }) { document { _id } } }');
    await this.#answered(socket);
    if (this.#socket === socket) socket.send(JSON.stringify({ id, type: 'complete' }));
    return this.received.slice(from);
  }

  /** @returns the messages until the server answered a ping that followed this message */
  async send(data: string | Buffer): Promise<readonly string[]> {
    const socket = await this.#open();
    const from = this.received.length;
    socket.send(data);
    await this.#answered(socket);
    return this.received.slice(from);
  }

  close(): void {
    this.#socket?.terminate();
  }

  async #answered(socket: WebSocket): Promise<void> {
    this.#ids += 1;
    const last = `"last":${this.#ids}`;
    const from = this.received.length;
    socket.send(`{"type":"ping","payload":{${last}}}`);
    // An event may arrive together with the answer and after it.
    const isAnswered = () => this.received.slice(from).some((text) => text.includes(last));
    await this.#until(() => this.#socket !== socket || isAnswered());
  }

  async #open(): Promise<WebSocket> {
    if (this.#socket !== undefined) return this.#socket;
    const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws');
    socket.on('error', () => undefined);
    socket.on('message', (data) => this.#receive(String(data)));
    socket.on('close', (code) => {
      this.#socket = undefined;
      this.#receive(`closed ${code}`);
    });
    await new Promise((opened, failed) => socket.once('open', opened).once('error', failed));
    this.#socket = socket;
    socket.send('{"type":"connection_init"}');
    await this.#until(() => this.received.at(-1) === '{"type":"connection_ack"}');
    return socket;
  }

  #receive(text: string): void {
    this.received.push(text);
    this.#heard?.();
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await new Promise<void>((resolve) => {
        this.#heard = resolve;
      });
    }
  }
}

const faults = (answers: readonly string[]) =>
  answers.filter((answer) => /INTERNAL_SERVER_ERROR|Unexpected error|^5\d\d |closed (1006|1011|4500)/.test(answer));

const anyChoices = fc.array(fc.nat(9_999), { size: 'max', maxLength: 600 });

function check(ask: (choose: Choose) => Promise<unknown>) {
  return fc.assert(
    fc.property(anyChoices, async (numbers) => {
      await ask(chooseBy(numbers));
    }),
    // A counterexample that is not the shortest is worth more than a time-out of the test.
    { numRuns: scaled(75), plugins: [fc.interruptAfterTimeLimit(scaled(50_000), { failOnInterrupt: true })] },
  );
}

const nested = (levels: number) => `${'{"a":['.repeat(levels / 2)}${']}'.repeat(levels / 2)}`;

describe('random operations with random values', () => {
  it.each([
    ['POST', post('application/json')],
    ['POST, strict', post('application/graphql-response+json')],
    ['GET', get('application/json')],
    ['server-sent events', post('text/event-stream')],
    ['server-sent events by GET', get('text/event-stream')],
  ])('are answered or refused by %s', async (_, transport) => {
    await check(async (choose) => {
      const request = anyRequest(choose, schema);
      expect([faults(await transport(request)), request]).toEqual([[], request]);
    });
  });

  it('are answered or refused by WebSocket', async () => {
    const transport = new WebSocketTransport();
    await check(async (choose) => {
      const request = anyRequest(choose, schema);
      expect([faults(await transport.ask(request)), request]).toEqual([[], request]);
    });
    // Includes answers that came after the next operation.
    expect(faults(transport.received)).toEqual([]);
    transport.close();
  });
});

describe('random messages over a WebSocket', () => {
  it('are answered, or close the connection as the protocol says', async () => {
    const transport = new WebSocketTransport();
    await check(async (choose) => {
      const types = [
        'connection_init',
        'connection_ack',
        'ping',
        'pong',
        'subscribe',
        'next',
        'error',
        'complete',
        'x',
      ];
      const message = {
        ...(choose(10) !== 0 && { type: choose(10) === 0 ? anyJson(choose) : types[choose(types.length)] }),
        ...(choose(3) !== 0 && { id: choose(3) === 0 ? anyJson(choose) : 'a' }),
        ...(choose(3) !== 0 && { payload: choose(2) === 0 ? anyRequest(choose, schema) : anyJson(choose) }),
      };
      const text = JSON.stringify(choose(20) === 0 ? anyJson(choose) : message);
      const sent = choose(20) === 0 ? text.slice(0, choose(text.length)) : text;
      expect([faults(await transport.send(sent)), sent]).toEqual([[], sent]);
    });
    expect(faults(transport.received)).toEqual([]);
    transport.close();
  });

  it.each([
    ['a ping that is nested too deeply', `{"type":"ping","payload":${nested(8_000)}}`, 4400],
    ['a list without an end', '['.repeat(1_000_000), 4400],
    ['an error, which only servers send', '{"type":"error","id":"1","payload":[{"message":"a"}]}', 4400],
    ['a result, which only servers send', '{"type":"next","id":"1","payload":{}}', 4400],
    ['bytes that are no UTF-8', Buffer.from([0xff, 0xfe]), 4400],
    [
      'a connection_init that is longer than any needs to be',
      `{"type":"connection_init","payload":{"a":"${'x'.repeat(100_000)}"}}`,
      4429,
    ],
    ['a ping that is longer than any needs to be', `{"type":"ping","payload":{"a":"${'x'.repeat(100_000)}"}}`, 4400],
  ])('that are invalid close it with the reason: %s', async (_, message, code) => {
    const transport = new WebSocketTransport();
    expect(await transport.send(message)).toEqual([`closed ${code}`]);
  });

  it('close it with a shortened reason if an id in use is too long for a close frame', async () => {
    const transport = new WebSocketTransport();
    const id = 'ÿ'.repeat(10_000);
    const payload = { query: 'subscription { transactions { token } }' };
    const message = JSON.stringify({ id, type: 'subscribe', payload });
    expect(faults(await transport.send(message))).toEqual([]);
    expect(await transport.send(message)).toEqual(['closed 4409']);
  });
});

describe('a subscription', () => {
  it.each([
    'subscription { replica @skip(if: true) { id } }',
    'subscription { replica @include(if: false) { id } }',
    'subscription { ... @skip(if: true) { replica { id } } }',
    'subscription { ...F @include(if: false) } fragment F on Subscription { replica { id } }',
    'subscription { ...F } fragment F on Subscription { replica @skip(if: true) { id } }',
    'subscription ($no: Boolean!) { replica @include(if: $no) { id } }',
  ])('that may end up without a root field is refused on every transport: %s', async (query) => {
    const refusal = { code: 'GRAPHQL_VALIDATION_FAILED' };
    const request = { query, variables: { no: false } };
    expect((await server.ask(query, { no: false })).errors).toMatchObject([{ extensions: refusal }]);
    const [received] = await post('text/event-stream')(request);
    expect(received).toContain(refusal.code);
    const transport = new WebSocketTransport();
    expect((await transport.ask(request)).join()).toContain(refusal.code);
    transport.close();
  });
});

describe('JSON that is nested too deeply', () => {
  const queries = [
    'subscription ($v: JSON) { documents(collection: "t", where: { path: "a", eq: $v }) { token } }',
    'subscription ($v: Filter) { documents(collection: "t", where: $v) { token } }',
    'query ($v: Filter) { documents(collection: "t", where: $v) { totalCount } }',
    'query ($v: JSON) { documents(collection: "t", where: { path: "a", eq: $v }) { totalCount } }',
    'mutation ($v: JSON!) { upsert(collection: "t", document: $v) { document { _id } } }',
  ];
  const values = [3_000, 8_000, 100_000].flatMap((levels) => [
    nested(levels),
    `${'['.repeat(levels)}${']'.repeat(levels)}`,
    `${'{"and":['.repeat(levels)}{"path":"a","eq":1}${']}'.repeat(levels)}`,
  ]);

  it.each(queries)('is refused on every transport: %s', async (query) => {
    const transport = new WebSocketTransport();
    for (const value of values) {
      const body = `{"query":${JSON.stringify(query)},"variables":{"v":${value}}}`;
      const received = [...(await transport.send(`{"id":"1","type":"subscribe","payload":${body}}`))];
      for (const accept of ['application/json', 'text/event-stream']) {
        const headers = { 'content-type': 'application/json', accept };
        received.push(await read(await fetch(`${server.url}/graphql`, { method: 'POST', headers, body })));
      }
      expect(faults(received)).toEqual([]);
      expect(received.slice(-2).every((text) => text.includes('"errors"'))).toBe(true);
    }
    expect(faults(transport.received)).toEqual([]);
    transport.close();
  });
});

describe('JSON with too many values', () => {
  const query = 'mutation ($v: JSON!) { upsert(collection: "t", document: $v) { document { _id } } }';
  const value = `{"a":[${'{},'.repeat(jsonLimits.requestValues)}{}]}`;
  const body = `{"query":${JSON.stringify(query)},"variables":{"v":${value}}}`;

  it('is refused by POST with the limit in the error, and the server continues', async () => {
    for (const accept of ['application/json', 'text/event-stream']) {
      const headers = { 'content-type': 'application/json', accept };
      const received = await read(await fetch(`${server.url}/graphql`, { method: 'POST', headers, body }));
      expect(received).toContain(`a request may have at most ${jsonLimits.requestValues} JSON values`);
      expect(received).toContain('BAD_REQUEST');
    }
  });

  it('is refused as a multipart form', async () => {
    const form = new FormData();
    form.set('operations', body);
    form.set('map', '{}');
    const received = await read(await fetch(`${server.url}/graphql`, { method: 'POST', body: form }));
    expect(received).toContain(`operations: a request may have at most ${jsonLimits.requestValues} JSON values`);
    expect(received).toContain('BAD_USER_INPUT');
  });

  it.each(['"id":"1","type":"subscribe"', '"type":"subscribe", "id":"1"'])(
    'ends only its own operation over a WebSocket: %s',
    async (head) => {
      const transport = new WebSocketTransport();
      const [received = ''] = await transport.send(`{${head},"payload":${body}}`);
      expect(JSON.parse(received)).toMatchObject({
        id: '1',
        type: 'error',
        payload: [{ extensions: { code: 'BAD_REQUEST' } }],
      });
      expect(faults(await transport.ask({ query: '{ __typename }' }))).toEqual([]);
      transport.close();
    },
  );

  it('closes a WebSocket if the message does not begin with its operation', async () => {
    const transport = new WebSocketTransport();
    expect(await transport.send(`{"payload":${body},"id":"1","type":"subscribe"}`)).toEqual(['closed 4400']);
  });
});
