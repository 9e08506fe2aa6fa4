/** `_entities` and `_service`. test/clients/federation has composition and a gateway. */
import { buildSchema as buildFromText, parse, printSchema } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { encodeGlobalId } from '../../resolvers/global-ids.ts';
import { appSchema } from '../../schema/app-schema.ts';
import { buildSchema } from '../../schema/schema.ts';
import { Prepared } from '../../server/operation/request.ts';
import { operator, person } from '../access/rights.ts';
import subgraph, { blog } from '../clients/federation/collections.ts';
import { type Api, openApi } from './api.ts';

const definitions = checkDefinitions(subgraph);
const globalId = (id: string, collection = 'posts') => encodeGlobalId({ view: 'typed', collection, id });

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  const posts = {
    own: { team: 'red', title: 'Own', author: 'ann', notes: 'mine' },
    7: { team: 'red', title: 'Seven', author: 'bob', notes: 'his' },
    hidden: { team: 'blue', title: 'Hidden' },
    incomplete: { team: 'red' },
    [globalId('own')]: { team: 'red', title: 'Impostor' },
  };
  const all = { posts, teams: { red: {}, blue: {} }, memberships: { m: { team: 'red', user: 'ann' } } };
  const transaction = api.replica.begin();
  for (const [collection, documents] of Object.entries(all))
    for (const [id, fields] of Object.entries(documents))
      transaction.request((writer) => writer.upsert(collection, id, fields, 'MERGE', () => false));
  await api.replica.commit(transaction);
});
afterAll(() => api[Symbol.asyncDispose]());

const query = 'query ($all: [_Any!]!) { _entities(representations: $all) { __typename ... on Post { title notes } } }';
const post = (key: object) => ({ __typename: 'Post', ...key });
const entities = async (all: readonly unknown[], principal = person('ann')) =>
  Object(await api.as(principal).run(query, { all }))._entities;

describe('_entities', () => {
  it('gives the documents in order, by either key, under field rules', async () => {
    const keys = [{ _id: 7 }, { id: globalId('own') }, { id: 'own' }, { _id: globalId('own') }, { _id: '7', more: 1 }];
    const [own, seven] = [post({ title: 'Own', notes: 'mine' }), post({ title: 'Seven', notes: null })];
    const expected = [seven, own, own, post({ title: 'Impostor', notes: null }), seven];
    // The second execution runs by a plan.
    for (const _ of [1, 2]) expect(await entities(keys.map(post))).toEqual(expected);
  });

  it('gives null alike for what is missing, hidden, incomplete, or no id', async () => {
    const ids = ['none', 'hidden', 'incomplete', '', 'x'.repeat(5_000), '\ud800', globalId('own', 'teams')];
    const all = [...ids.map((id) => post({ id })), { __typename: 'Team', _id: 'red' }];
    expect(await entities(all)).toEqual(all.map(() => null));
    expect(await entities([post({ _id: 'hidden' }), all.at(-1)], operator)).toEqual([
      post({ title: 'Hidden', notes: null }),
      { __typename: 'Team' },
    ]);
  });

  it('takes a literal', async () => {
    const literal = '{ _entities(representations: [{ __typename: "Post", _id: "own" }]) { ... on Node { id } } }';
    expect(await api.as(person('ann')).run(literal)).toEqual({ _entities: [{ id: globalId('own') }] });
  });

  it.each([
    ['own', 'representations.1', 'must be an object'],
    [{ _id: 'own' }, 'representations.1.__typename', 'must be the type of a collection'],
    [{ __typename: 'Membership', _id: 'm' }, 'representations.1.__typename', 'must be the type of a collection'],
    [post({}), 'representations.1', 'needs the id or the _id'],
    [post({ _id: { eq: 'own' } }), 'representations.1', 'needs the id or the _id'],
  ])('refuses %o', async (given, argument, problem) => {
    expect(await api.as(operator).refused(query, { all: [post({ _id: 'own' }), given] })).toEqual({
      code: 'BAD_USER_INPUT',
      argument,
      message: expect.stringContaining(problem),
    });
  });

  it('takes a page of representations, each of which costs as an object does', async () => {
    const all = Array.from({ length: queryLimits.pageSize }, () => post({ _id: 'own' }));
    expect(await entities(all)).toHaveLength(queryLimits.pageSize);
    expect(await api.refused(query, { all: [...all, ...all] })).toMatchObject({ argument: 'representations' });

    const prepared = api.execution.prepare({ principal: operator, client: undefined, query, mayWrite: false });
    expect(prepared instanceof Prepared && prepared.operation.cost.of({ all })).toBe(
      rateLimits.costOfOperation + all.length,
    );
  });
});

describe('_service', () => {
  it('has the schema of users, also for the admin, with keys for the collections that have an API', async () => {
    const { sdl } = Object(await api.as(operator).run('{ _service { sdl } }'))._service;
    const without = appSchema(buildSchema({ ...definitions, federation: undefined }));
    const ownTypes = parse(sdl).definitions.filter(({ kind }) => kind.endsWith('TypeDefinition'));

    expect(
      printSchema(without)
        .split('\n\n')
        .filter((type) => !printSchema(buildFromText(sdl)).includes(type)),
    ).toEqual([]);
    expect(ownTypes).toHaveLength(parse(printSchema(without)).definitions.length + 1);
    expect(sdl.match(/^type \w+(?=.* @key\(fields: "id"\) @key\(fields: "_id"\))/gm).sort()).toEqual([
      'type Post',
      'type Team',
    ]);
  });

  it('is there without an entity, too', async () => {
    await using empty = await openApi(checkDefinitions(t.defineCollections({}, { federation: true })));
    expect(await empty.run('{ _service { sdl } }')).toEqual({ _service: { sdl: expect.stringContaining('@link') } });
  });
});

it('without the option, the schema has nothing of a subgraph', () => {
  for (const options of [{}, { federation: false }])
    expect(printSchema(buildSchema(checkDefinitions(t.defineCollections(blog, options))))).not.toMatch(/_service|_Any/);
});

it.each(['yes', { builtIn: 'no' }, { builtin: false }])('the option may not be %o', (federation) => {
  expect(() => checkDefinitions(t.defineCollections(blog, Object({ federation })))).toThrow(/federation/);
});
