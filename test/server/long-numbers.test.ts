/** Long numbers on their way through each transport of a real server. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { temporaryFolder } from '../replica/replicas.ts';
import { answerOf, openServer, type TestServer } from '../servers/tideline.ts';

const definitions = `import * as t from 'tideline';
export default t.defineCollections(
  {
    items: t.collection('Item', {
      price: t.decimal(), prices: t.mapOf(t.list(t.decimal())), weight: t.float(), size: t.int64(), sold: t.counter(),
    }),
  },
  {
    api: { generic: true },
    extend: (builder) => builder.queryField('typeOf', (field) =>
      field.string({ args: { json: field.arg({ type: 'JSON' }) }, resolve: (_, { json }) => typeof json.n })),
  },
);`;

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let server: TestServer;
beforeAll(async () => {
  folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});

const long = '1234567890.1234567891';
const headers = { 'content-type': 'application/json' };
const post = (path: string, body: string) => fetch(`${server.url}${path}`, { method: 'POST', headers, body });
const payloadOf = (query: string, variables: string) => `{"query":${JSON.stringify(query)},"variables":${variables}}`;
const ask = async (query: string, variables: string) => answerOf(await post('/graphql', payloadOf(query, variables)));

const fields = `"price":${long},"prices":{"eur":[1e-7,${long}]},"weight":${long},"size":1234567890123456768`;
const item = (_id: string) => `{"_id":"${_id}",${fields}}`;
const typed = 'mutation ($item: ItemInput!) { upsertItem(item: $item) { __typename } }';
const generic = 'mutation ($item: JSON!) { upsert(collection: "items", document: $item) { __typename } }';

async function overSocket(payload: string): Promise<void> {
  const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws');
  const next = (event: string) => new Promise((resolve) => socket.once(event, resolve));
  await next('open');
  socket.send('{"type":"connection_init"}');
  await next('message');
  socket.send(`{"id":"1","type":"subscribe","payload":${payload}}`);
  await next('message');
  socket.close();
}

function asForm(payload: string): Promise<Response> {
  const body = new FormData();
  body.set('operations', payload);
  body.set('map', '{}');
  return fetch(`${server.url}/graphql`, { method: 'POST', headers: { 'apollo-require-preflight': 'true' }, body });
}

const command = (members: string) => post('/api/v1/store/write', `{"commands":[{"collection":"items",${members}}]}`);

describe('a JSON number with more digits than a double holds', () => {
  it.each<[string, (id: string) => Promise<unknown>]>([
    ['a typed variable', (id) => ask(typed, `{"item":${item(id)}}`)],
    ['a generic variable', (id) => ask(generic, `{"item":${item(id)}}`)],
    ['a WebSocket', (id) => overSocket(payloadOf(typed, `{"item":${item(id)}}`))],
    ['a form', (id) => asForm(payloadOf(generic, `{"item":${item(id)}}`))],
    ['a command', (id) => command(`"method":"upsert","value":${item(id)}`)],
    ['a push of RxDB', (id) => post('/api/v1/replication/items/push', `{"rows":[{"newDocumentState":${item(id)}}]}`)],
    [
      'a literal',
      (id) =>
        server.run(
          `mutation { upsert(collection: "items", document: ${item(id).replace(/"(\w+)":/g, '$1:')}) { __typename } }`,
        ),
    ],
  ])('keeps them in a decimal or an int64, and is a double in a float: %s', async (id, write) => {
    await write(id);
    expect(await server.run('query ($id: ID!) { item(id: $id) { price prices weight size } }', { id })).toEqual({
      item: { price: long, prices: { eur: ['0.0000001', long] }, weight: Number(long), size: '1234567890123456768' },
    });
  });

  it('is set, added and compared by its digits', async () => {
    const other = '1234567890.1234567892';
    await command('"method":"upsert","value":{"_id":"other"}');
    const operations = `{"method":"set","path":"price","value":${other}},{"method":"increment","path":"sold","value":0.10000000000000001}`;
    await command(`"method":"update","id":"other","value":[${operations}]`);
    const query = `query ($generic: Filter, $typed: ItemFilter) {
      documents(collection: "items", where: $generic) { totalCount } items(where: $typed) { nodes { price sold } }
    }`;
    const variables = `{"generic":{"path":"price","in":[${other}]},"typed":{"price":{"gt":${long}}}}`;
    const data = { documents: { totalCount: 1 }, items: { nodes: [{ price: other, sold: 0.1 }] } };
    expect((await ask(query, variables)).data).toEqual(data);
    expect(
      (await answerOf(await fetch(`${server.url}/graphql?${new URLSearchParams({ query, variables })}`))).data,
    ).toEqual(data);
  });

  it('is a number to a custom resolver', async () => {
    const query = `query ($json: JSON) { variable: typeOf(json: $json) literal: typeOf(json: { n: ${long} }) }`;
    expect((await ask(query, `{"json":{"n":${long}}}`)).data).toEqual({ variable: 'number', literal: 'number' });
  });

  it('is refused as a decimal that has too many, and loses to a later member of its name', async () => {
    const { errors } = await ask(generic, '{"item":{"price":1e-2000}}');
    expect(errors[0]?.extensions).toMatchObject({ code: 'BAD_USER_INPUT', argument: 'document.price' });
    await ask(generic, `{"item":{"_id":"twice","price":${long},"price":5}}`);
    expect(await server.run('{ item(id: "twice") { price } }')).toEqual({ item: { price: '5' } });
  });
});
