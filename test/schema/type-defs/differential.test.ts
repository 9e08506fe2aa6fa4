/** One resolver map gives the same answers in plain graphql-js, at the server, and on a device that is offline. */
import { makeExecutableSchema } from '@graphql-tools/schema';
import { buildClientSchema, findBreakingChanges, getIntrospectionQuery, graphql } from 'graphql';
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { operations, resolvers, typeDefs } from './resolver-forms.ts';

const access = { read: t.signedIn(true), create: t.signedIn, update: t.signedIn, remove: t.signedIn };
const collections = {
  tasks: t.collection('Task', { title: t.string(), due: t.dateTime(), day: t.date() }, { access }),
};
const rows = [
  { _id: 'a', title: 'Act', due: '2026-05-05T08:00:00.123Z', day: '2026-05-06' },
  { _id: 'b', title: 'Bake', due: null, day: null },
];

/** The tools over a list. As a database driver does, it gives times as dates. */
function plainTools() {
  const dateOf = (text) => (text ? new Date(text) : null);
  const loaded = (row) => ({
    ...row,
    __typename: 'Task',
    id: row._id,
    due: dateOf(row.due),
    day: dateOf(row.day),
    toJSON: () => row,
  });
  const tasks = new Map(rows.map((row) => [row._id, loaded(row)]));
  const find = (_, { where } = {}) =>
    [...tasks.values()]
      .filter(({ title }) => !where || title === where.title.eq)
      .sort((a, b) => a.title.localeCompare(b.title));
  return {
    find,
    get: (_, id) => tasks.get(id),
    count: () => tasks.size,
    upsert: (_, row) => tasks.set(row.title, loaded({ _id: row.title, ...row })).get(row.title),
    update: (_, id, { set }) => Object.assign(tasks.get(id), set),
    remove: (_, id) => tasks.delete(id),
  };
}

const comparable = (query, { data, errors }) =>
  JSON.parse(JSON.stringify({ query, data, errors: errors?.map(({ message, path }) => ({ message, path })) }));

async function answersOf(execute) {
  const answers = [];
  for (const [query, variables] of operations) answers.push(comparable(query, await execute(query, variables)));
  return answers;
}

const schema = makeExecutableSchema({ typeDefs, resolvers });

function plainAnswers() {
  const contextValue = plainTools();
  return answersOf((source, variableValues) => graphql({ schema, source, variableValues, contextValue }));
}

async function openSite() {
  const api = { generated: false, maskErrors: false };
  const site = await createTestSite({
    collections: t.defineCollections(collections, { typeDefs, resolvers, api }),
    settings: { introspection: 'everyone' },
  });
  const seed = 'mutation ($rows: [TaskInput!]!) { upsertTasks(documents: $rows) { __typename } }';
  expect((await site.admin.execute(seed, { rows })).errors).toBeUndefined();
  return site;
}

it('the server answers as graphql-js does', async () => {
  await using site = await openSite();
  const ann = site.user('ann');

  expect(await answersOf((query, variables) => ann.execute(query, variables))).toEqual(await plainAnswers());

  const introspected = await ann.execute(getIntrospectionQuery());
  expect(introspected.errors).toBeUndefined();
  expect(findBreakingChanges(schema, buildClientSchema(introspected.data))).toEqual([]);
});

it('an offline device answers as graphql-js does, and the server then has its rows', async () => {
  await using site = await openSite();
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }], resolvers });
  await phone.goOffline();

  expect(await answersOf((query, variables) => phone.execute(query, variables))).toEqual(await plainAnswers());

  const all = '{ tasks { id title } }';
  const { data } = await phone.execute(all);
  await phone.goOnline();
  expect((await site.user('bob').execute(all)).data).toEqual(data);
});

it("both blame the caller for a value at which a scalar's function throws", async () => {
  await using site = await openSite();
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }], resolvers });
  await phone.goOffline();

  for (const caller of [site.user('ann'), phone])
    expect((await caller.execute('query ($value: Big) { big(value: $value) }', { value: 'x' })).errors).toMatchObject([
      { message: expect.stringContaining('Cannot convert x'), extensions: { code: 'BAD_USER_INPUT', retry: 'never' } },
    ]);
});
