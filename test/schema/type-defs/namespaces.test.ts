/** Mutations that a type groups, as in `mutation { tasks { add } }`. differential.test.ts has their usual answers. */
import { setImmediate } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const typeDefs = `
  type AddPayload { again: Task }
  type Tools { add: Task }
  type TaskOps { add(title: String!): Task, fail: Int, slow(title: String!): Int, raw: Anything }
  scalar Anything
  extend type Mutation { tasks: TaskOps!, add: AddPayload, tools: Tools }
`;

const add = (_, { title = 'Late' }, { upsert }) => upsert('tasks', { title });
const resolvers = {
  Mutation: { tasks: () => ({}), add: () => ({}), tools: (_, __, tools) => ({ add: () => add(_, {}, tools) }) },
  AddPayload: { again: add },
  TaskOps: { add, fail: () => new GraphQLError('No') },
};

const serverResolvers = {
  TaskOps: {
    async slow(_, { title }, { transaction }) {
      await setImmediate();
      return transaction(({ upsert, count }) => upsert('tasks', { title }) && count('tasks'));
    },
    raw: async (_, __, { reader }) => (await reader().find('tasks')).slice(0, 1),
  },
};

function openSite(create = t.signedIn) {
  const tasks = t.collection('Task', { title: t.string() }, { access: { read: t.signedIn, create } });
  return createTestSite({ collections: t.defineCollections({ tasks }, { typeDefs, resolvers, serverResolvers }) });
}

const countIn = async (caller) => (await caller.execute('{ tasks { totalCount } }')).data.tasks.totalCount;

it('runs the fields one after the other, and commits all or none', async () => {
  await using site = await openSite();
  const ann = site.user('ann');

  const failed = await ann.execute('mutation { tasks { add(title: "A") { title } fail } }');
  expect(failed.errors).toMatchObject([{ message: 'No', path: ['tasks', 'fail'] }]);
  expect(await countIn(ann)).toBe(0);

  const { data } = await ann.execute('mutation { tasks { slow(title: "A") raw add(title: "B") { title } } }');
  expect(data.tasks).toEqual({ slow: 1, raw: [{ _id: expect.any(String), title: 'A' }], add: { title: 'B' } });
  expect(await countIn(ann)).toBe(2);
});

it('queues nothing that has a field which only the server has', async () => {
  await using site = await openSite();
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }], resolvers });
  await phone.goOffline();

  const { errors } = await phone.execute('mutation { tasks { add(title: "A") { title } slow(title: "B") } }');

  expect(errors[0].message).toContain('slow needs the server');
  await phone.goOnline();
  expect(await countIn(site.user('ann'))).toBe(0);
});

it.each([
  ['add { again { title } }', 'AddPayload.again: cannot write: move the write to a field of Mutation'],
  ['tools { add { title } }', 'Mutation.tools: cannot write after it has returned'],
])('refuses the write of %s, also offline', async (selection, problem) => {
  await using site = await openSite();
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }], resolvers });
  await phone.goOffline();

  for (const caller of [site.user('ann'), phone])
    expect((await caller.execute(`mutation { ${selection} }`)).errors?.[0].message).toContain(problem);

  await phone.goOnline();
  expect(await countIn(site.user('ann'))).toBe(0);
});

it.each([
  ['TaskOps.add', 'FORBIDDEN'],
  ['tasks', undefined],
])('through may name %s', async (name, codeOfOther) => {
  await using site = await openSite(t.through([name], t.signedIn));
  const codeOf = async (selection) =>
    (await site.user('ann').execute(`mutation { ${selection} }`)).errors?.[0].extensions.code;

  expect(await codeOf('own: tasks { add(title: "A") { title } }')).toBeUndefined();
  expect(await codeOf('tasks { slow(title: "A") }')).toBe(codeOfOther);
  expect(await codeOf('createTask(task: { title: "A" }) { __typename }')).toBe('FORBIDDEN');
});
