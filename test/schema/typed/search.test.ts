/** The argument `search`, through every field that takes it. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { queryLimits } from '../../../common/limits/queries.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  claim,
  collection,
  defineCollections,
  int,
  list,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { operator, person } from '../../access/rights.ts';
import { type Api, type Asking, idsAt, openApi, textAt } from '../api.ts';

const mine = { owner: { eq: claim('sub') } };
const definitions = checkDefinitions(
  defineCollections(
    {
      shelves: collection('Shelf', { owner: string() }, { access: { read: signedIn(mine) } }),
      books: collection(
        'Book',
        {
          shelf: reference('shelves', { reverse: 'books' }),
          review: string({ read: role('editor') }),
          title: string(),
          tags: list(string()),
          year: int(),
        },
        { search: ['review', 'title', 'tags'], access: { read: signedIn({ shelf: { is: mine } }) } },
      ),
      loans: collection(
        'Loan',
        { note: string({ read: role('editor') }) },
        { search: ['note'], access: { read: signedIn } },
      ),
    },
    {
      extend(builder, { reader }) {
        builder.queryField('titles', (t) =>
          t.stringList({
            resolve: async (_, __, context) => {
              const where = { title: { contains: 'FIRE', mode: 'INSENSITIVE' } } as const;
              return (await reader(context).find('books', { search: 'drag', where })).map(({ title }) => title ?? '');
            },
          }),
        );
      },
    },
  ),
);

const put = (asking: Asking, collection: string, all: readonly object[]) =>
  asking.run(
    'mutation ($collection: String!, $all: [JSON!]!) { upsertMany(collection: $collection, documents: $all) { __typename } }',
    { collection, all },
  );

async function openLibrary(): Promise<Api> {
  const api = await openApi(definitions, { rightsOf: rightsByRules(definitions), warns: true, turnMilliseconds: 0 });
  await put(api.as(operator), 'shelves', [
    { _id: 'left', owner: 'ann' },
    { _id: 'right', owner: 'ann' },
    { _id: 'far', owner: 'bob' },
  ]);
  await put(api.as(operator), 'books', [
    { _id: 'a', shelf: 'left', title: 'Gardens', tags: ['drag', 'drag', 'fire'], year: 1, review: 'A drag' },
    { _id: 'b', shelf: 'right', title: 'Dragons, Dragons and Fire', year: 2 },
    { _id: 'c', shelf: 'left', title: 'Fire Dragon', year: 3 },
    { _id: 'd', shelf: 'left', title: 'Drag the Fire', year: 4 },
    { _id: 'e', shelf: 'left', title: 'Écoles de 北京', year: 5, review: 'On fire' },
    { _id: 'f', shelf: 'far', title: 'Fire Dragon', year: 6 },
  ]);
  return api;
}

describe('a search', () => {
  let api: Api;
  let ann: Asking;
  beforeAll(async () => {
    api = await openLibrary();
    ann = api.as(person('ann'));
  });
  afterAll(() => api[Symbol.asyncDispose]());

  const found = async (asking: Asking, search: string | null, more = '') => {
    const data = await asking.run(`query ($search: String) { books(search: $search ${more}) { nodes { _id } } }`, {
      search,
    });
    return idsAt(data, 'books.nodes');
  };

  it.each([
    ['fire dragon', 'cb'],
    ['drag fire', 'da'],
    ['gardens FIRE', 'a'],
    ['ecole', 'e'],
    ['北京 de', 'e'],
    ['g', 'a'],
    ['ragon', ''],
    ['fire water', ''],
    ['?!', ''],
    [' ', 'abcde'],
    [null, 'abcde'],
  ])('for %j finds "%s"', async (search, ids) => {
    expect(await found(ann, search)).toBe(ids);
  });

  it('sorts by field, then whole words before prefixes, then frequency, then _id', async () => {
    expect(await found(ann, 'drag')).toBe('dbca');
    expect(await found(api.as(operator), 'dragon')).toBe('cfb');
  });

  it('neither finds nor sorts by a field that the reader may not read', async () => {
    const editor = api.as({ ...person('ann'), roles: ['editor'] });

    expect([await found(ann, 'on'), await found(ann, 'fire')]).toEqual(['', 'bcda']);
    expect([await found(editor, 'on'), await found(editor, 'fire')]).toEqual(['e', 'ebcda']);
    expect(await ann.refused('{ loans(search: "x") { totalCount } }')).toMatchObject({ argument: 'search' });
  });

  it('takes a filter and an order beside it', async () => {
    expect(await found(ann, 'drag', 'where: { year: { lt: 4 } }')).toBe('bca');
    expect(await found(ann, 'drag', 'orderBy: [{ year: DESC }], first: 3')).toBe('dcb');
  });

  it('pages by cursors, which belong to its words', async () => {
    const page = await ann.run('{ books(search: "drag", first: 2) { totalCount pageInfo { endCursor hasNextPage } } }');
    const cursor = textAt(page, 'books.pageInfo.endCursor');

    expect(page).toMatchObject({ books: { totalCount: 4, pageInfo: { hasNextPage: true } } });
    expect(await found(ann, 'DRAG', `after: "${cursor}"`)).toBe('ca');
    expect(await found(ann, 'drag', `before: "${cursor}", last: 5`)).toBe('d');
    await expect(found(ann, 'fire', `after: "${cursor}"`)).rejects.toThrow('a cursor of another order');
  });

  it('works in reverse fields, aggregates, the generic API and custom resolvers, without warnings', async () => {
    const answer = await ann.answer(`{
      shelf(id: "left") { books(search: "drag") { nodes { _id } } }
      booksAggregate(search: "dragon") { groups { count year { sum } } }
      documents(collection: "books", search: "drag", first: 2) { nodes { _id } }
      aggregate(collection: "books", search: "dragon", groupBy: ["shelf"]) { groups { key count } }
      titles
    }`);

    expect(idsAt(answer.data, 'shelf.books.nodes')).toBe('dca');
    expect(idsAt(answer.data, 'documents.nodes')).toBe('db');
    expect(answer.data).toMatchObject({
      booksAggregate: { groups: [{ count: 2, year: { sum: 5 } }] },
      aggregate: {
        groups: [
          { key: ['left'], count: 1 },
          { key: ['right'], count: 1 },
        ],
      },
      titles: ['Drag the Fire', 'Dragons, Dragons and Fire', 'Fire Dragon'],
    });
    expect(answer.extensions?.warnings).toBeUndefined();
  });

  it.each([
    ['documents(collection: "shelves", search: "x")', 'shelves has no text index: name its fields in the definition'],
    [`books(search: "${'a '.repeat(33)}")`, 'may have at most 32 words, not 33'],
    [`books(search: "${'a'.repeat(1_001)}")`, 'may have at most 1000 characters'],
  ])('is refused with a remedy: case %#', async (field, problem) => {
    const message = expect.stringContaining(problem);

    expect(await ann.refused(`{ ${field} { totalCount } }`)).toEqual({
      code: 'BAD_USER_INPUT',
      argument: 'search',
      message,
    });
  });
});

it.each([
  'books(search: "dragon", first: 2)',
  'books: documents(collection: "books", search: "dragon", first: 2)',
  'books(search: "dragon", first: 2, where: { shelf: { is: { owner: { exists: true } } } })',
])('a live search follows texts and access: %s', async (field) => {
  await using api = await openLibrary();
  const admin = api.as(operator);
  await using live = await api.as(person('ann')).subscribe(`subscription { ${field} { nodes { _id } } }`);
  const next = async () => idsAt(await live.next(), 'books.nodes');
  expect(await next()).toBe('cb');

  await put(admin, 'books', [
    { _id: 'e', review: 'Dragon' },
    { _id: 'd', title: 'Dragon dragon' },
  ]);
  expect(await next()).toBe('dc');
  await put(admin, 'books', [{ _id: 'c', title: 'Water' }]);
  expect(await next()).toBe('db');
  await put(admin, 'shelves', [{ _id: 'far', owner: 'ann' }]);
  expect(await next()).toBe('df');
});

it('a live aggregate and a live reverse field follow a search', async () => {
  await using api = await openLibrary();
  const ann = api.as(person('ann'));
  await using groups = await ann.subscribe(`subscription {
    booksAggregate(search: "dragon", where: { shelf: { is: { owner: { exists: true } } } }) { groups { count } } }`);
  await using shelf = await ann.subscribe(
    'subscription { shelf(id: "left") { shelf { books(search: "dragon") { nodes { _id } } } } }',
  );
  await Promise.all([groups.next(), shelf.next()]);

  await put(api.as(operator), 'books', [{ _id: 'a', title: 'Dragon gardens' }]);

  expect(await groups.next()).toEqual({ booksAggregate: { groups: [{ count: 3 }] } });
  expect(idsAt(await shelf.next(), 'shelf.shelf.books.nodes')).toBe('ac');
});

it('a write may leave as many distinct words in a field as the limit says, and all are found', async () => {
  await using api = await openLibrary();
  const admin = api.as(operator);
  const title = Array.from({ length: queryLimits.searchFieldWords }, (_, number) => `w${number}`).join(' ');

  await put(admin, 'books', [{ _id: 'g', title: `${title} w0` }]);
  const refusal = await admin.refused(
    `mutation { updateBook(id: "g", set: { title: "${title} more" }) { __typename } }`,
  );

  expect(idsAt(await admin.run('{ books(search: "w0 w9999") { nodes { _id } } }'), 'books.nodes')).toBe('g');
  expect(refusal).toMatchObject({ code: 'BAD_USER_INPUT', argument: 'set.title' });
  expect(refusal.message).toContain(
    'title would have more than 10000 distinct words, and its index takes at most 10000',
  );
});

it.each([
  'search: "wifi e-mail"',
  'where: { title: { contains: "istanbul", mode: INSENSITIVE } }',
  'where: { title: { startsWith: "İSTANBUL Wİ", mode: INSENSITIVE } }',
])('%s finds another spelling', async (args) => {
  await using api = await openLibrary();
  const admin = api.as(operator);

  await put(admin, 'books', [{ _id: 'g', title: 'İstanbul Wi-Fi, email' }]);

  expect(idsAt(await admin.run(`{ books(${args}) { nodes { _id } } }`), 'books.nodes')).toBe('g');
});
