/** Documents that together exceed the heap, and requests that show next to nothing of them, against a real process. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { Server } from '../../../cli/client/server.ts';
import { writeBatches } from '../../../cli/client/write-many.ts';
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
});
afterAll(() => server[Symbol.asyncDispose]());

it.each([
  ['in the order of an index', '{ rows { nodes { _id } } }'],
  ['that is sorted', '{ rows(orderBy: [{ title: ASC }]) { nodes { _id } } }'],
  ['of listed ids', `{ rows(where: { ${listed} }) { nodes { _id } } }`],
  ['of the generic API', '{ documents(collection: "rows") { nodes { _id } } }'],
  ['of a resolver', '{ allRows { _id } }'],
  ['in many parts', `{ ${ids.map((at) => `a${at}: rows(first: 2, offset: ${at}) { nodes { _id } }`).join(' ')} }`],
])('refuses a page %s, and goes on', async (_, query) => {
  const { errors } = await server.ask(query);

  expect(errors).toMatchObject([
    { message: expect.stringContaining('ask for shorter pages'), extensions: { code: 'PAYLOAD_TOO_LARGE' } },
  ]);
  expect(await server.run('{ rows(first: 2) { nodes { _id } } }')).toHaveProperty('rows.nodes.length', 2);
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
