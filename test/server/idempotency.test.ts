/** Mutations with idempotency keys, over every transport and from two servers of one site. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { showing } from '../servers/answers.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

let folder: string;
let redis: RedisServer;
let a: EmbeddedServer;
let b: EmbeddedServer;
let ada: Readonly<Record<string, string>>;
let bob: Readonly<Record<string, string>>;
const admin = bearer(adminSecret);

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-once-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import { claim, defineCollections, path, signedIn } from 'tideline';
    const own = signedIn(path('owner').eq(claim('sub')));
    const access = { read: own, create: signedIn, update: own, remove: own };
    export default defineCollections({}, { otherCollections: { access } });`,
  );
  redis = await startRedisWithLog();
  const environment = { REDIS_URL: redis.url, COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  a = await openServer({ ...environment, REPLICA_ID: 'a' });
  b = await openServer({ ...environment, REPLICA_ID: 'b' });
  ada = bearer(await tokenOf({ sub: 'ada' }));
  bob = bearer(await tokenOf({ sub: 'bob' }));
});
afterAll(async () => {
  for (const open of [a, b, redis]) await open?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

const add = `mutation ($text: String!, $owner: String!) {
  upsert(collection: "notes", document: { text: $text, owner: $owner }) { document { _id text: at(path: "text") } }
}`;
const addition = (text: string, owner = 'ada') => ({ query: add, variables: { text, owner } });

interface Body {
  readonly data?: unknown;
  readonly errors?: readonly { readonly message: string; readonly extensions: Readonly<Record<string, unknown>> }[];
  readonly extensions?: Readonly<Record<string, unknown>>;
}

/** Sends any JSON by POST. */
async function post(server: EmbeddedServer, json: unknown, headers: Readonly<Record<string, string>>) {
  const response = await fetch(`${server.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(json),
  });
  return { status: response.status, body: JSON.parse(await response.text()) };
}

const notesOf = async (server: EmbeddedServer, text: string) => {
  const query = `query ($text: JSON!) { documents(collection: "notes", where: { path: "text", eq: $text }) { totalCount } }`;
  const { data } = await server.ask(query, { text }, admin);
  return data;
};
const count = (totalCount: number) => ({ documents: { totalCount } });
const replayed = { idempotency: { replayed: true } };

it('a live event names the writes of its reader that it is the first to show, on either server', async () => {
  const query = 'subscription { documents(collection: "own") { writes nodes { _id } } }';
  const clients = [ada, bob].map((connectionParams) =>
    createClient({ url: b.socketUrl, webSocketImpl: WebSocket, connectionParams }),
  );
  const [adas, bobs] = clients.map((client) => client.iterate<{ documents: { writes: string[] } }>({ query }));
  const next = async (events: typeof adas) => {
    const { value } = (await events?.next()) ?? {};
    return value?.data?.documents.writes;
  };
  const before = [await next(adas), await next(bobs)];
  const write = async (server: EmbeddedServer, headers: Readonly<Record<string, string>>, owner: string) => {
    const document = `mutation { upsert(collection: "own", document: { owner: "${owner}" }) { document { _id } } }`;
    const { body } = await post(server, { query: document }, headers);
    return body.extensions.causality.write;
  };
  const unseen = await write(a, ada, 'nobody');
  const first = await write(a, ada, 'ada');
  const second = await write(b, bob, 'bob');
  expect(await next(adas)).toEqual([unseen, first]);
  expect(await next(bobs)).toEqual([second]);
  expect(before.flat()).not.toContain(first);
  for (const client of clients) await client.dispose();
});

describe('a mutation with an Idempotency-Key', () => {
  it('counts once, and its client gets the same document from either server', async () => {
    const headers = { ...ada, 'idempotency-key': 'one' };
    const first = await post(a, addition('one'), headers);
    const again = await post(a, addition('one'), headers);
    const elsewhere = await post(b, addition('one'), headers);
    expect(first.body).toEqual(showing({ upsert: { document: { _id: expect.any(String), text: 'one' } } }));
    expect(again.body).toEqual(showing(first.body.data, replayed));
    expect(elsewhere.body.data).toEqual(first.body.data);
    expect(await notesOf(a, 'one')).toEqual(count(1));
  });

  it('belongs to its principal: another one’s request with the same key counts, too', async () => {
    const key = { 'idempotency-key': 'two' };
    const adas = await post(a, addition('two'), { ...ada, ...key });
    const bobs = await post(a, addition('two', 'bob'), { ...bob, ...key });
    expect([adas, bobs].map(({ body }) => body.extensions.idempotency)).toEqual([undefined, undefined]);
    expect(await notesOf(a, 'two')).toEqual(count(2));
  });

  it('is refused if the key came with another request', async () => {
    const headers = { ...ada, 'idempotency-key': 'three' };
    await post(a, addition('three'), headers);
    const { status, body } = await post(a, addition('four'), {
      ...headers,
      accept: 'application/graphql-response+json',
    });
    expect(body.errors[0].extensions).toEqual({
      code: 'IDEMPOTENCY_MISMATCH',
      retry: 'never',
      token: expect.any(String),
    });
    expect(status).toBe(422);
    expect(await notesOf(a, 'four')).toEqual(count(0));
  });

  it('gives a repeated request only what its principal may see by now', async () => {
    const headers = { ...ada, 'idempotency-key': 'five' };
    const first = await post(a, addition('five'), headers);
    const { _id: id } = first.body.data.upsert.document;
    const give = `mutation ($id: ID!) {
      update(collection: "notes", id: $id, operations: [{ set: { path: "owner", value: "bob" } }, { set: { path: "text", value: "secret" } }]) { document { _id } }
    }`;
    expect((await a.ask(give, { id }, admin)).errors).toEqual([]);
    const { body } = await post(a, addition('five'), headers);
    expect(body).toMatchObject({ errors: [{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }], extensions: replayed });
    expect(JSON.stringify(body)).not.toContain('secret');
  });

  it('answers with ids and counts as before: removals, many documents', async () => {
    const many =
      'mutation { upsertMany(collection: "notes", documents: [{ _id: "x", owner: "ada" }, { _id: "y", owner: "ada" }]) { documents { _id } } }';
    const remove = 'mutation { remove(collection: "notes", id: "x") { ids } }';
    for (const query of [many, remove]) {
      const headers = { ...ada, 'idempotency-key': query.slice(0, 20) };
      const first = await post(a, { query }, headers);
      expect(first.body.errors).toBeUndefined();
      if (query === many) expect((await post(a, { query }, headers)).body).toEqual(showing(first.body.data, replayed));
      else expect((await post(a, { query }, headers)).body.data).toEqual({ remove: { ids: ['x'] } });
    }
  });

  it('says so if the result was too large to be kept', async () => {
    const documents = Array.from({ length: 100 }, (_, index) => ({ _id: `many ${index}`, owner: 'ada' }));
    const query =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "notes", documents: $documents) { documents { _id } } }';
    const headers = { ...ada, 'idempotency-key': 'many' };
    await post(a, { query, variables: { documents } }, headers);
    const { body } = await post(a, { query, variables: { documents } }, headers);
    expect(body).toMatchObject({
      errors: [{ extensions: { code: 'RESULT_NOT_KEPT', retry: 'never' } }],
      extensions: replayed,
    });
  });

  it('names the transaction that counts', async () => {
    const asking = { ...addition('six'), extensions: { idempotencyKey: 'six' } };
    const first = await post(a, asking, ada);
    const again = await post(b, asking, { ...ada, 'causality-token': first.body.extensions.causality.token });
    const { write } = first.body.extensions.causality;
    expect(write).toMatch(/^a\.\w{8}:\d+$/);
    expect(again.body.extensions).toEqual({ causality: { token: expect.any(String), write }, ...replayed });
  });

  it('may be in the body, which comes before the header; in a batch, the header is for each operation by its place', async () => {
    const batch = [
      addition('seven'),
      addition('seven'),
      { ...addition('seven'), extensions: { idempotencyKey: 'own' } },
    ];
    const headers = { ...ada, 'idempotency-key': 'seven' };
    const first = await post(a, batch, headers);
    const again = await post(a, batch, headers);
    expect(again.body.map(({ data }: Body) => data)).toEqual(first.body.map(({ data }: Body) => data));
    expect(await notesOf(a, 'seven')).toEqual(count(3));
  });

  it('is BAD_USER_INPUT if the key is not 1 to 128 printable characters', async () => {
    for (const idempotencyKey of ['', 7, 'é', 'x'.repeat(129)]) {
      const { body } = await post(a, { ...addition('eight'), extensions: { idempotencyKey } }, ada);
      const { code, argument } = body.errors[0].extensions;
      expect([code, argument]).toEqual(['BAD_USER_INPUT', 'extensions.idempotencyKey']);
    }
    expect(await notesOf(a, 'eight')).toEqual(count(0));
  });

  it('counts once over WebSockets and event streams, too', async () => {
    const extensions = { idempotencyKey: 'nine' };
    const client = createClient({ url: a.socketUrl, webSocketImpl: WebSocket, connectionParams: ada });
    const answers: unknown[] = [];
    for (let times = 0; times < 2; times += 1)
      for await (const answer of client.iterate({ ...addition('nine'), extensions })) answers.push(answer);
    await client.dispose();
    const streamed = await fetch(`${a.url}/graphql`, {
      method: 'POST',
      headers: { ...ada, 'content-type': 'application/json', accept: 'text/event-stream' },
      body: JSON.stringify({ ...addition('nine'), extensions }),
    });
    expect(answers).toEqual([showing(expect.anything()), showing(expect.anything(), replayed)]);
    expect(await streamed.text()).toContain(JSON.stringify(answers[1]));
    expect(await notesOf(a, 'nine')).toEqual(count(1));
  });
});
