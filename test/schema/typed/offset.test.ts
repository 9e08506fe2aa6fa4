/** The argument `offset`, through every field that takes it. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  claim,
  collection,
  defineCollections,
  int,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { operator, person } from '../../access/rights.ts';
import { type Api, type Asking, idsAt, openApi } from '../api.ts';

const mine = { owner: { eq: claim('sub') } };
const definitions = checkDefinitions(
  defineCollections(
    {
      shelves: collection('Shelf', { owner: string() }, { access: { read: signedIn(mine) } }),
      books: collection(
        'Book',
        { shelf: reference('shelves', { reverse: 'books' }), year: int(), pages: int() },
        { indexes: [['shelf', 'year']], access: { read: signedIn({ shelf: { is: mine } }) } },
      ),
    },
    {
      extend(builder, { reader }) {
        builder.queryField('later', (t) =>
          t.stringList({
            resolve: async (_, __, context) =>
              (await reader(context).find('books', { offset: 3, first: 2 })).map(({ _id }) => _id),
          }),
        );
      },
    },
  ),
);

describe('an offset', () => {
  let api: Api;
  let ann: Asking;
  beforeAll(async () => {
    api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
    const put = (collection: string, all: readonly object[]) =>
      api
        .as(operator)
        .run(`mutation ($all: [JSON!]!) { upsertMany(collection: "${collection}", documents: $all) { __typename } }`, {
          all,
        });
    await put(
      'shelves',
      ['ann', 'ann', 'bob'].map((owner, n) => ({ _id: `s${n}`, owner })),
    );
    await put(
      'books',
      [...'abcdefghi'].map((_id, n) => ({ _id, shelf: `s${n % 3}`, year: -n, pages: n })),
    );
    ann = api.as(person('ann'));
  });
  afterAll(() => api[Symbol.asyncDispose]());

  it.each([
    ['books(offset: 2, first: 2)', 'de'],
    ['books(offset: 4)', 'gh'],
    ['books(offset: 1, first: 3, orderBy: [{ year: ASC }])', 'ged'],
    ['books(offset: 1, first: 3, orderBy: [{ pages: DESC }])', 'ged'],
    ['books(offset: null, last: 1)', 'h'],
    ['books(offset: 6)', ''],
    ['books: documents(collection: "books", offset: 5)', 'h'],
  ])('skips only what the reader sees: %s', async (field, ids) => {
    expect(idsAt(await ann.run(`{ ${field} { nodes { _id } } }`), 'books.nodes')).toBe(ids);
  });

  it('works in a reverse field and in a custom resolver', async () => {
    const page = 'nodes { _id } totalCount pageInfo { hasPreviousPage hasNextPage }';

    expect(await ann.run(`{ shelf(id: "s0") { books(offset: 1, first: 1) { ${page} } } later }`)).toEqual({
      shelf: {
        books: { nodes: [{ _id: 'd' }], totalCount: 3, pageInfo: { hasPreviousPage: true, hasNextPage: true } },
      },
      later: ['e', 'g'],
    });
  });

  it.each([
    ['offset: -1', /offset: must be 0 or more/],
    ['offset: 1, last: 1', /offset: counts from the start/],
  ])('is refused in (%s)', async (args, message) => {
    expect(await ann.refused(`{ books(${args}) { totalCount } }`)).toEqual({
      code: 'BAD_USER_INPUT',
      argument: 'offset',
      message: expect.stringMatching(message),
    });
  });
});
