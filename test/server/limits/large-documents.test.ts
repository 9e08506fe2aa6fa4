/** Documents that together exceed the heap, and requests that show next to nothing of them, against a real process. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { Server } from '../../../cli/client/server.ts';
import { writeBatches } from '../../../cli/client/write-many.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 240_000 });

const ids = Array.from({ length: 60 }, (_, at) => `${at}`);
const listed = `_id: { in: ${JSON.stringify(ids)} }`;
/** Objects take much of the heap for little JSON, and Node keeps long strings outside of it. */
const parts = Array.from({ length: 100_000 }, () => ({}));
let server: ServerProcess;

beforeAll(async () => {
  server = await startServer({ COLLECTIONS: 'test/server/limits/boxes.ts', NODE_OPTIONS: '--max-old-space-size=256' });
  await server.run('mutation { upsertBox(box: { _id: "b" }) { __typename } }');
  for (const _id of ids)
    await server.run('mutation ($row: RowInput!) { upsertRow(row: $row) { __typename } }', {
      row: { _id, parts, box: 'b', next: _id },
    });
  await server.run('mutation ($ids: [ID!]) { upsertBox(box: { _id: "b", favourites: $ids }) { __typename } }', { ids });
});
afterAll(() => server[Symbol.asyncDispose]());

const aliased = (field: (id: string) => string) => `{ ${ids.map((id) => `a${id}: ${field(id)}`).join(' ')} }`;
const globalIds = JSON.stringify(ids.map((id) => encodeGlobalId({ view: 'typed', collection: 'rows', id })));
const tooLarge = [
  { message: expect.stringContaining('with all their fields'), extensions: { code: 'PAYLOAD_TOO_LARGE' } },
];

/** The events of a subscription, up to the first for which `isLast` holds. */
async function eventsOf(query: string, isLast = (_data: unknown) => true) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  const events = [];
  try {
    for await (const event of client.iterate({ query })) {
      events.push(event);
      if (isLast(event.data)) break;
    }
  } catch (errors) {
    events.push({ errors });
  }
  await client.dispose();
  return events;
}

it.each([
  ['a page in the order of an index', '{ rows { nodes { _id } } }'],
  ['a page that is sorted', '{ rows(orderBy: [{ title: ASC }]) { nodes { _id } } }'],
  ['a page of listed ids', `{ rows(where: { ${listed} }) { nodes { _id } } }`],
  ['a page of the generic API', '{ documents(collection: "rows") { nodes { _id } } }'],
  ['many short pages', aliased((at) => `rows(first: 2, offset: ${at}) { nodes { _id } }`)],
  ['a list of nodes', `{ nodes(ids: ${globalIds}) { id } }`],
  ['a set of references', '{ box(id: "b") { favourites { _id } } }'],
  ['a long find', '{ allRows { _id } }'],
  ['many short finds', aliased((at) => `found(offset: ${at}) { _id }`)],
  ['documents whose fields wait', aliased((id) => `row(id: "${id}") { awaited { _id } }`)],
  ['an update by a filter', 'mutation { updateRows(where: {}, all: true, set: { title: "Lost" }) { __typename } }'],
  ['many updates', `mutation ${aliased((id) => `updateRow(id: "${id}", set: { title: "Lost" }) { __typename }`)}`],
  ['a removal by a filter', 'mutation { removeRows(where: {}, all: true) { __typename } }'],
  ['a removal with dependents', 'mutation { removeBox(id: "b") { __typename } }'],
])('refuses %s, and goes on', async (_, query) => {
  const { errors } = await server.ask(query);

  expect(errors.slice(0, 1)).toMatchObject(tooLarge);
  expect(await server.run('{ row(id: "0") { title } }')).toEqual({ row: { title: null } });
});

it('refuses finds that overlap, and lets a resolver go through all pages in turn', async () => {
  const { errors } = await server.ask(aliased((at) => `foundLater(offset: ${at}) { _id }`));

  expect(errors.slice(0, 1)).toMatchObject(tooLarge);
  expect(await server.run('{ paged }')).toEqual({ paged: ids.length });
});

it('reads all of them by id, as it lets each go', async () => {
  const rows = await server.run(aliased((id) => `row(id: "${id}") { _id }`));

  expect(rows).toEqual(Object.fromEntries(ids.map((_id) => [`a${_id}`, { _id }])));
});

it('has some of many requests wait, whose pages each fit', async () => {
  const pages = ids.filter((_, at) => at % 4 === 0).map((at) => `{ rows(first: 4, offset: ${at}) { nodes { _id } } }`);

  const answers = await Promise.all(pages.map((page) => server.ask(page)));

  const outcomes = answers.map(({ errors }) => errors[0]?.extensions.code ?? 'answered');
  expect(outcomes).toContain('answered');
  expect(outcomes.filter((outcome) => outcome !== 'answered' && outcome !== 'SERVER_BUSY')).toEqual([]);
});

it.each([
  ['of all of them', 'rows'],
  ['in an order that no index has', 'rows(first: 1, orderBy: [{ title: ASC }])'],
  ['with a long window', 'rows(first: 50)'],
])('refuses a live query %s', async (_, field) => {
  expect(await eventsOf(`subscription { ${field} { nodes { _id } } }`)).toMatchObject([{ errors: tooLarge }]);
});

it('serves a live query with a short window', async () => {
  const events = await eventsOf('subscription { rows(first: 1) { nodes { _id } } }');

  expect(events).toMatchObject([{ data: { rows: { nodes: [{ _id: '0' }] } } }]);
});

it('sends all of them as changes, in shorter pages', async () => {
  const query =
    'query ($after: CausalToken) { changes(collection: "rows", after: $after) { documents { _id } token hasMore } }';
  const sent: object[] = [];
  for (let page = { token: undefined, hasMore: true, documents: [] }; page.hasMore; sent.push(...page.documents))
    page = Object(await server.run(query, { after: page.token })).changes;

  expect(sent).toEqual(ids.map((_id) => ({ _id })));
});

it('sends all of them to a device', async () => {
  const query = 'subscription { sync(scopes: [{ key: "a", collection: "rows" }]) { changes hasMore } }';

  const events = await eventsOf(query, (data) => !Object(data).sync.hasMore);

  expect(events.flatMap(({ errors }) => errors ?? [])).toEqual([]);
  const sent = JSON.stringify(events).match(/"_id":"\d+"/g);
  expect(sent?.toSorted()).toEqual(ids.map((id) => `"_id":"${id}"`).toSorted());
});

it('follows a reference to all of them in a filter', async () => {
  expect(await server.run(`{ boxes(where: { rows: { some: { ${listed} } } }) { nodes { _id } } }`)).toEqual({
    boxes: { nodes: [{ _id: 'b' }] },
  });
});

it('lets a command go through all of them in shorter batches', async () => {
  const client = new Server({ url: `${server.url}/graphql` });
  const work = { server: client, collection: 'rows', where: undefined, batchDocuments: 16, onProgress() {} };
  const progress = { written: 0, after: undefined, isFinished: false };

  await writeBatches({ ...work, stopped: new AbortController().signal }, progress, async ({ length }) => length);

  expect(progress).toMatchObject({ written: ids.length, isFinished: true });
});
