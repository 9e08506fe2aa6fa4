/** A Pothos resolver gets the context of `serverResolvers`. The compiler checks the types of its tools here. */
import { createContextCache } from '@pothos/core';
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  collection,
  counter,
  defineCollections,
  type ServerContext,
  type ServerResolvers,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { openApi } from '../api.ts';

const collections = {
  notes: collection(
    'Note',
    { title: string(), likes: counter() },
    { access: { read: signedIn, create: signedIn, update: through(['like'], signedIn) } },
  ),
  secrets: collection('Secret', { text: string() }),
};

type Context = ServerContext<typeof collections>;

const createPlan = 'mutation { createNote(note: { _id: "plan", title: "Plan" }) { __typename } }';

const like = (_: unknown, __: unknown, { transaction }: Context) =>
  transaction(({ update }) => update('notes', 'plan', { increment: { likes: 1 } }).likes);

async function countSecrets(_: unknown, __: unknown, { asAdmin, transaction }: Context) {
  asAdmin().transaction(({ upsert }) => upsert('secrets', {}));
  return [await asAdmin().reader().count('secrets'), transaction(({ count }) => count('notes'))];
}

const serverResolvers = {
  Mutation: { like, countSecrets },
  Subscription: {
    planned: { subscribe: (_, __, { events }) => events('notes', 'created', (note) => note.title === 'Plan') },
    changed: {
      subscribe: (_, __, { events }) => events('notes', ['created', 'updated'], ({ document }) => document.likes > 0),
    },
    liked: {
      subscribe: (_, __, { live }): Promise<AsyncIterable<{ documents: readonly { likes: number }[] }>> =>
        live('notes', { where: { likes: { gt: 0 } } }),
    },
  },
} satisfies ServerResolvers<typeof collections>;

const withTypeDefs = defineCollections(collections, {
  typeDefs: `
    extend type Mutation { like: Float!, countSecrets: [Int!]! }
    extend type Subscription { planned: Note!, changed: String, liked: [Note!]! }
  `,
  serverResolvers,
});

const withPothos = defineCollections(collections, {
  extend(builder) {
    builder.mutationFields((t) => ({
      like: t.float({ resolve: like }),
      countSecrets: t.intList({ resolve: countSecrets }),
    }));
  },
});

it.each([
  ['serverResolvers', withTypeDefs],
  ['extend', withPothos],
])('the same functions serve in %s', async (_, definitions) => {
  await using site = await createTestSite({ collections: definitions });
  const ann = site.user('ann');
  await ann.execute(createPlan);

  expect((await ann.execute('mutation { like countSecrets }')).data).toEqual({ like: 1, countSecrets: [1, 1] });
});

/** What `extend` needs of the collections, without a rule that names a mutation. */
const open = { notes: collection('Note', { title: string(), likes: counter() }) };

it('a Pothos resolver subscribes through its context, and what it reads there is live', async () => {
  const source = defineCollections(open, {
    extend(builder) {
      builder.objectField('Note', 'total', (t) => t.int({ resolve: (_, __, { reader }) => reader().count('notes') }));
      builder.subscriptionFields((t) => ({
        plans: t.field({
          type: ['Note'],
          subscribe: (_, __, { live }) => live('notes', { where: { title: { eq: 'Plan' } } }),
          resolve: ({ documents }) => documents,
        }),
        planned: t.field({
          type: 'Note',
          subscribe: (_, __, { events }) => events('notes', 'created', (note) => note.title === 'Plan'),
          resolve: (note) => note,
        }),
      }));
    },
  });
  await using api = await openApi(checkDefinitions(source));
  await using plans = await api.subscribe('subscription { plans { total } }');
  await using planned = await api.subscribe('subscription { planned { title } }');
  expect(await plans.next()).toEqual({ plans: [] });

  await api.run(createPlan);
  expect(await planned.next()).toEqual({ planned: { title: 'Plan' } });
  expect(await plans.next()).toEqual({ plans: [{ total: 1 }] });

  await api.run('mutation { createNote(note: { title: "Other" }) { __typename } }');
  expect(await plans.next()).toEqual({ plans: [{ total: 2 }] });
});

it("the caches of Pothos plugins span an operation, but the admin's context has its own", async () => {
  let made = 0;
  const numberOf = createContextCache(() => ++made);
  const source = defineCollections(collections, {
    extend(builder) {
      builder.mutationFields((t) => ({
        like: t.int({ resolve: (_, __, context) => numberOf(context) }),
        other: t.int({ resolve: (_, __, context) => numberOf(context) }),
        raised: t.int({ resolve: (_, __, { asAdmin }) => numberOf(asAdmin()) }),
      }));
    },
  });
  await using api = await openApi(checkDefinitions(source));

  expect(await api.run('mutation { like other raised }')).toEqual({ like: 1, other: 1, raised: 2 });
  expect(await api.run('mutation { other like }')).toEqual({ other: 3, like: 3 });
});

it('the tests of types get that context, and the helpers of extend take it', async () => {
  const source = defineCollections(open, {
    extend(builder, { asAdmin, reader }) {
      const Found = builder.objectRef<{ id: string }>('Found').implement({
        isTypeOf: (_, context) => context.reader().get('notes', 'plan') !== undefined,
        fields: (t) => ({
          title: t.string({
            nullable: true,
            resolve: ({ id }, _, context) => reader(asAdmin(context).asAdmin()).get('notes', id)?.title,
          }),
        }),
      });
      const Result = builder.unionType('Result', {
        types: [Found],
        resolveType: (_, context) => (context.reader().get('notes', 'plan') ? Found : null),
      });
      builder.queryField('result', (t) => t.field({ type: Result, resolve: () => ({ id: 'plan' }) }));
    },
  });
  await using api = await openApi(checkDefinitions(source));
  await api.run(createPlan);

  expect(await api.run('{ result { ... on Found { title } } }')).toEqual({ result: { title: 'Plan' } });
});

it('a shared resolver takes that context, as from a plugin or a resolver around it', async () => {
  const source = defineCollections(open, {
    extend(builder, { shared }) {
      const count = shared((_, __, tools) => tools.count('notes'));
      builder.queryField('twice', (t) => t.int({ resolve: (...given) => 2 * count(...given) }));
    },
  });
  await using api = await openApi(checkDefinitions(source));
  await api.run(createPlan);

  expect(await api.run('{ twice }')).toEqual({ twice: 2 });
});
