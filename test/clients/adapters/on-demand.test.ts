/**
 * Collections that load what queries ask for: each query shows the rows that it would have over the whole collection.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  BasicIndex,
  type Collection,
  createCollection,
  createLiveQueryCollection,
  eq,
  gt,
  inArray,
  isUndefined,
  like,
  localOnlyCollectionOptions,
  lte,
  not,
  or,
} from '@tanstack/db';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { Connection, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { scaled } from '../../seed.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import type { Row } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: EmbeddedServer;
let connection: Connection;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer();
  connection = new Connection({ url: `${server.url}/graphql`, webSocketImpl: WebSocket });
});
afterAll(closeWorld);

const n = fc.nat({ max: 4 });
const text = fc.constantFrom<string>('', 'Ann', 'ann', 'Bob', 'Zoë');
const asked = fc.record({
  filter: fc.constantFrom('none', 'equal', 'range', 'either', 'absent', 'like', 'not'),
  orderBy: fc.constantFrom('n' as const, 'text' as const),
  direction: fc.constantFrom('asc' as const, 'desc' as const),
  nulls: fc.constantFrom('first' as const, 'last' as const),
  limit: fc.option(fc.integer({ min: 1, max: 5 }), { nil: undefined }),
  offset: fc.nat({ max: 3 }),
  n,
  text,
});
type Asked = typeof asked extends fc.Arbitrary<infer Value> ? Value : never;
const id = fc.constantFrom(...Array.from({ length: 12 }, (_, index) => `${index}`));
const rowsOf = (maxLength: number) =>
  fc.uniqueArray(fc.record({ _id: id, n, text }, { requiredKeys: ['_id'] }), { selector: ({ _id }) => _id, maxLength });

function queryOf(collection: Collection<Row, string>, query: Asked) {
  const filtered = createLiveQueryCollection((q) => {
    const rows = q.from({ row: collection });
    const selected = {
      none: () => rows,
      equal: () => rows.where(({ row }) => eq(row.n, query.n)),
      range: () => rows.where(({ row }) => gt(row.text, query.text)).where(({ row }) => lte(row.n, query.n)),
      either: () => rows.where(({ row }) => or(inArray(row.text, ['Ann', query.text]), eq(row.n, query.n))),
      absent: () => rows.where(({ row }) => isUndefined(row.n)),
      like: () => rows.where(({ row }) => like(row.text, '%n%')),
      not: () => rows.where(({ row }) => not(eq(row.n, query.n))),
    }[query.filter]();
    const { direction, nulls, limit, offset } = query;
    const sorted = selected.orderBy(({ row }) => row[query.orderBy], { direction, nulls });
    return limit === undefined ? sorted : sorted.offset(offset).limit(limit);
  });
  filtered.subscribeChanges(() => undefined);
  return filtered;
}

/** The server has rows without a value first, this query last: they must not take the places of those that it needs. */
const emptyLast: [Row[], Asked[], Row[], string[]] = [
  [
    { _id: '4', n: 0 },
    { _id: '11', n: 1 },
  ],
  [{ filter: 'none', orderBy: 'n', direction: 'asc', nulls: 'last', limit: 1, offset: 1, n: 0, text: '' }],
  [{ _id: '9' }, { _id: '0', n: 0 }],
  [],
];

const idsOf = (query: ReturnType<typeof queryOf>) => query.toArray.map(({ _id }) => _id).join();

let runs = 0;
it('shows the rows of each query, also after writes of others', async () => {
  const property = fc.property(
    rowsOf(12),
    fc.array(asked, { minLength: 1, maxLength: 3 }),
    rowsOf(4),
    fc.uniqueArray(id, { maxLength: 4 }),
    async (rows, queries, written, removed) => {
      runs += 1;
      const collection = `rows${runs}`;
      const upsert =
        'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { documents { _id } } }';
      const remove = 'mutation ($c: String!, $id: ID!) { remove(collection: $c, id: $id) { ids } }';
      await server.run(upsert, { c: collection, d: rows });
      const asks = createCollection(tidelineCollectionOptions<Row>({ connection, collection, syncMode: 'on-demand' }));
      const whole = createCollection(
        localOnlyCollectionOptions<Row, string>({
          getKey: ({ _id }) => _id,
          initialData: [...rows],
          defaultStringCollation: { stringSort: 'lexical' },
          autoIndex: 'eager',
          defaultIndexType: BasicIndex,
        }),
      );
      const pairs = queries.map((query) => [queryOf(asks, query), queryOf(whole, query)] as const);
      const shown = () => pairs.map(([loaded]) => idsOf(loaded));
      const wanted = () => pairs.map(([, local]) => idsOf(local));
      await world.settled();
      expect(shown()).toEqual(wanted());

      await server.run(upsert, { c: collection, d: written });
      for (const _id of removed) await server.run(remove, { c: collection, id: _id });
      for (const { _id, ...changes } of written) {
        if (whole.has(_id)) whole.update(_id, (draft) => void Object.assign(draft, changes));
        else whole.insert({ _id, ...changes });
      }
      for (const _id of removed) if (whole.has(_id)) whole.delete(_id);
      await world.settled();
      expect(shown()).toEqual(wanted());
      for (const [loaded, local] of pairs) for (const query of [loaded, local]) await query.cleanup();
      await asks.cleanup();
    },
  );
  await fc.assert(property, { numRuns: scaled(30), examples: [emptyLast], endOnFailure: true });
}, 1_200_000);

it('compares texts as TanStack DB does, also if they have a collation', async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  const rows = "t.collection('Row', { text: t.string({ collation: 'sv', index: true }) })";
  await writeFile(
    COLLECTIONS,
    `import * as t from 'tideline'; export default t.defineCollections({ rows: ${rows} }, { api: { generic: true } });`,
  );
  await using collating = await world.openServer({ COLLECTIONS });
  const own = new Connection({ url: `${collating.url}/graphql`, webSocketImpl: WebSocket });
  onTestFinished(() => own.dispose());
  await collating.run('mutation ($d: [JSON!]!) { upsertMany(collection: "rows", documents: $d) { __typename } }', {
    d: ['adam', 'Bob', 'Zoe', 'Émile'].map((text) => ({ _id: text, text })),
  });
  const rising = { orderBy: 'text', direction: 'asc', nulls: 'first', offset: 0, n: 0, text: 'M' } as const;
  const open = () =>
    createCollection(tidelineCollectionOptions<Row>({ connection: own, collection: 'rows', syncMode: 'on-demand' }));

  const first = queryOf(open(), { ...rising, filter: 'none', limit: 2 });
  const later = createLiveQueryCollection((q) => q.from({ row: open() }).where(({ row }) => gt(row.text, 'M')));
  await Promise.all([first.preload(), later.preload()]);

  await world.settled();
  expect(idsOf(first)).toBe('Bob,Zoe');
  expect([...later.keys()].sort()).toEqual(['Zoe', 'adam', 'Émile']);
});

it('loads no more than a query asks for', async () => {
  const documents = Array.from({ length: 300 }, (_, index) => ({ _id: `${index}`, n: index }));
  await server.run('mutation ($d: [JSON!]!) { upsertMany(collection: "many", documents: $d) { documents { _id } } }', {
    d: documents,
  });
  const many = createCollection(
    tidelineCollectionOptions<Row>({ connection, collection: 'many', syncMode: 'on-demand' }),
  );
  const newest = createLiveQueryCollection((q) =>
    q
      .from({ row: many })
      .orderBy(({ row }) => row.n, 'desc')
      .limit(3),
  );
  newest.subscribeChanges(() => undefined);
  await world.settled();
  expect(newest.toArray.map(({ n }) => n)).toEqual([299, 298, 297]);
  await server.run('mutation { upsert(collection: "many", document: { _id: "new", n: 1000 }) { document { _id } } }');
  await world.settled();
  expect(newest.toArray.map(({ n }) => n)).toEqual([1000, 299, 298]);
  expect(many.size).toBeLessThan(20);
  await newest.cleanup();
  await world.settled();
  expect(many.size).toBe(0);
  await many.cleanup();
});

it('loads the rows of a query whose limit is larger than a page, and of a range that the server orders otherwise', async () => {
  const documents = ['a', '\uff5e', '😀'].map((text, n) => ({ _id: `${n}`, n, text }));
  await server.run('mutation ($d: [JSON!]!) { upsertMany(collection: "few", documents: $d) { documents { _id } } }', {
    d: documents,
  });
  const all: Asked = {
    filter: 'none',
    orderBy: 'n',
    direction: 'asc',
    nulls: 'first',
    limit: 20_000,
    offset: 0,
    n: 9,
    text: '😀',
  };
  for (const [query, ids] of [
    [all, '0,1,2'],
    [{ ...all, filter: 'range' }, '1'],
  ] as const) {
    const few = createCollection(
      tidelineCollectionOptions<Row>({ connection, collection: 'few', syncMode: 'on-demand' }),
    );
    const shown = queryOf(few, query);
    await world.settled();
    expect(idsOf(shown)).toBe(ids);
    await shown.cleanup();
    await few.cleanup();
  }
});
