/** Small requests that stand for more work or memory than any server has, against a real process. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';

const many = <Item>(length: number, item: (at: number) => Item) => Array.from({ length }, (_, at) => item(at));
const aliases = (count: number, field: string) => many(count, (at) => `a${at}: ${field}`).join(' ');
const levels = (count: number, around: (inner: string) => string): string =>
  count === 0 ? '_id title' : around(levels(count - 1, around));

const rowsOfBox = (count: number) => levels(count, (inner) => `box { rows { nodes { ${inner} } } }`);
const nested = `{ box(id: "b") { rows { nodes { ${rowsOfBox(3)} } } } }`;
const tooLarge = { data: null, errors: [{ extensions: { code: 'PAYLOAD_TOO_LARGE' } }] };

let server: ServerProcess;

function serveWith(heap: number): void {
  beforeAll(async () => {
    const NODE_OPTIONS = `--max-old-space-size=${heap}`;
    server = await startServer({ COLLECTIONS: 'test/server/limits/boxes.ts', NODE_OPTIONS });
    await server.run(
      'mutation { b: upsertBox(box: { _id: "b" }) { __typename } c: upsertBox(box: { _id: "c" }) { __typename } }',
    );
    await server.run('mutation ($rows: [RowInput!]!) { upsertRows(documents: $rows) { __typename } }', {
      rows: many(3_090, (at) => ({ _id: `${at}`, title: 'A row', box: at < 90 ? 'b' : 'c', next: `${at}` })),
    });
  }, 120_000);
  afterAll(() => server[Symbol.asyncDispose]());
}

describe('a server with a heap of 1 GB', () => {
  serveWith(1_024);

  it('refuses nested lists over 90 rows', async () => {
    expect(await server.ask(nested)).toMatchObject(tooLarge);
  }, 120_000);
});

describe('a server with a heap of 256 MB', { timeout: 120_000 }, () => {
  serveWith(256);

  it.each([
    ['nested lists over 90 rows', nested],
    ['two lists of 3,000 rows', `{ box(id: "c") { rows { nodes { ${rowsOfBox(1)} } } } }`],
    ['lists of a shared resolver', `{ allRows { ${levels(4, (inner) => `siblings { ${inner} }`)} } }`],
    ['promised lists', `{ allRows { ${levels(4, (inner) => `awaited { ${inner} }`)} } }`],
    ['many references of each row', `{ rows { nodes { ${aliases(500, 'next { _id }')} } } }`],
    ['an error in many fields', `{ documents(collection: "rows") { nodes { ${aliases(500, 'at(path: "[")')} } } }`],
    ['a long alias in each row', `{ rows { nodes { ${'a'.repeat(90_000)}: title } } }`],
    [
      'the schema many times',
      `{ __schema { ${aliases(100, 'types { ...T }')} } } fragment T on __Type { ${aliases(100, 'fields { name }')} }`,
    ],
    ['the result of a mutation', `mutation { updateRow(id: "0", set: { title: "Lost" }) { row { ${rowsOfBox(4)} } } }`],
  ])('refuses %s, and goes on', async (_, query) => {
    expect(await server.ask(query)).toMatchObject(tooLarge);
    expect(await server.run('{ row(id: "0") { title } }')).toEqual({ row: { title: 'A row' } });
  });

  it('refuses them in an operation that has a plan', async () => {
    const query = nested.replace('{ box(id: "b")', 'query ($id: ID!) { box(id: $id)');
    for (const _ of [1, 2]) expect(await server.run(query, { id: 'none' })).toEqual({ box: null });
    expect(await server.ask(query, { id: 'b' })).toMatchObject(tooLarge);
  });

  it.each([
    ['a live list', `subscription { rows(first: 90) { nodes { ${rowsOfBox(3)} } } }`],
    ['a live document', `subscription { row(id: "0") { row { ${rowsOfBox(4)} } } }`],
  ])('refuses them in %s', async (_, query) => {
    const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
    const { value } = await client.iterate({ query }).next();
    await client.dispose();
    expect(value).toMatchObject(tooLarge);
  });

  it('refuses many such operations at once, and then has room for a large result again', async () => {
    const answers = await Promise.all(many(12, () => server.ask(nested)));

    const codes = new Set(answers.map(({ errors }) => errors[0]?.extensions.code));
    expect(codes).toEqual(new Set(['SERVER_BUSY', 'PAYLOAD_TOO_LARGE']));
    const large = await server.run(`{ box(id: "c") { rows(first: 60) { nodes { ${rowsOfBox(1)} } } } }`);
    expect(large).toHaveProperty('box.rows.nodes.59.box.rows.nodes.length', 3_000);
  });

  it('sends the events of subscriptions that fit into memory only one after the other', async () => {
    const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
    const queryOf = (at: number) =>
      `subscription { rows(where: { _id: { in: ["1", "2", "3", "4", "5", "6", "7", "8"] } }) { nodes { n${at}: _id ${rowsOfBox(2)} } } }`;

    const events = await Promise.all(many(8, (at) => client.iterate({ query: queryOf(at) }).next()));

    await client.dispose();
    expect(events.map(({ value }) => value.errors)).toEqual(many(8, () => undefined));
  });

  it('refuses fragments that stand for millions of fields', async () => {
    const fragments = many(22, (at) => `fragment F${at} on Row { ${aliases(2, `next { ...F${at + 1} }`)} }`);
    const { errors } = await server.ask(
      `{ row(id: "0") { ...F0 } } ${fragments.join(' ')} fragment F22 on Row { _id }`,
    );
    expect(errors).toMatchObject([{ message: expect.stringContaining('at most 100000 fields') }]);
  });

  it.each([
    ['stock', [5, -1, -1e-17], [5, 4, 4]],
    ['likes', [1e17, -1e17, 9e15, -9e15, 1], ['BAD_USER_INPUT', 'BAD_USER_INPUT', 9e15, 0, 1]],
    [
      'stock',
      [1e17, -1e17, -1, 0.3, -0.1, -0.1, -0.1],
      ['BAD_USER_INPUT', 'BAD_USER_INPUT', 'PRECONDITION_FAILED', 0.3, 0.2, 0.1, 0],
    ],
  ])('answers each increment of %s by %j', async (field, amounts, expected) => {
    const id = JSON.stringify(amounts.join());
    await server.run(`mutation { upsertBox(box: { _id: ${id} }) { __typename } }`);
    const outcomes = [];
    for (const by of amounts) {
      const { data, errors } = await server.ask(
        `mutation { it: updateBox(id: ${id}, increment: { ${field}: ${by} }) { box { n: ${field} } } }`,
      );
      outcomes.push(errors[0]?.extensions.code ?? Object(data).it.box.n);
    }
    expect(outcomes).toEqual(expected);
  });
});
