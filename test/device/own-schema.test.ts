/** An app's own names, interfaces and plugins beside what the collections generate. */
import SchemaBuilder, { BasePlugin, type SchemaTypes } from '@pothos/core';
import { GraphQLError, type GraphQLFieldResolver } from 'graphql';
import { expect, expectTypeOf, it } from 'vitest';
import type { ClientOptions } from '../../clients/client/api/types.ts';
import { Engine } from '../../clients/device/engine.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { World } from '../world/world.ts';
import { manifestFor, operation, outcomeOf } from './device.ts';

const collections = {
  lists: t.collection('List', { title: t.string(), color: t.string() }),
  todos: t.collection('Todo', { text: t.string(), list: t.reference('lists') }),
};

const viewer = { __typename: 'Viewer', id: 'me' };

const resolvers = {
  List: { title: ({ title }) => title ?? 'Untitled' },
  Todo: { id: ({ _id }) => _id },
  Viewer: { pageInfo: (_, __, { count }) => ({ hasNextPage: count('todos') > 1 }) },
  Query: {
    viewer: () => viewer,
    node: (_, { id }: { id: string }, { get }) => (id === 'me' ? viewer : get('todos', id)),
  },
} satisfies t.Resolvers<typeof collections>;

const todoApp = t.defineCollections(collections, {
  extend(builder, { shared, implement }) {
    const node = builder.interfaceRef<object>('Node').implement({ fields: (field) => ({ id: field.id() }) });
    const colored = builder
      .interfaceRef<object>('Colored')
      .implement({ fields: (field) => ({ color: field.string({ nullable: true }) }) });
    implement('Todo', node);
    implement('List', colored);
    const pageInfo = builder.objectRef<{ hasNextPage: boolean }>('PageInfo').implement({
      fields: (field) => ({ hasNextPage: field.exposeBoolean('hasNextPage') }),
    });
    const type = builder.objectRef<typeof viewer>('Viewer').implement({
      interfaces: [node],
      fields: (field) => ({ pageInfo: field.field({ type: pageInfo, resolve: shared(resolvers.Viewer.pageInfo) }) }),
    });
    builder.objectField('Todo', 'id', (field) => field.id({ resolve: shared(resolvers.Todo.id) }));
    builder.objectField('List', 'title', (field) => field.string({ resolve: shared(resolvers.List.title) }));
    builder.queryFields((field) => ({
      viewer: field.field({ type, resolve: shared(resolvers.Query.viewer) }),
      node: field.field({
        type: node,
        nullable: true,
        args: { id: field.arg.id({ required: true }) },
        resolve: shared(resolvers.Query.node),
      }),
    }));
  },
});

async function openTodos(world: World, options: Partial<ClientOptions>) {
  const server = (await world.openSite({ collections: todoApp })).at(0);
  await server.run(`mutation { upsertList(list: { _id: "home" }) { __typename }
    upsertTodo(todo: { _id: "milk", text: "Milk", list: "home" }) { __typename } }`);
  const phone = await world.openDevice({ name: 'phone', server });
  return { server, phone, client: phone.openTab(options).client };
}

it('an app keeps its own Node, node, viewer, PageInfo and ids, also offline', async () => {
  await using world = await World.open();
  const { server, phone, client } = await openTodos(world, { resolvers, sync: [{ collection: 'todos' }] });
  const text =
    '{ viewer { id pageInfo { hasNextPage } } me: node(id: "me") { id } node(id: "milk") { id ... on Todo { text } } }';
  const data = {
    viewer: { id: 'me', pageInfo: { hasNextPage: false } },
    me: { id: 'me' },
    node: { id: 'milk', text: 'Milk' },
  };

  await client.synced();
  phone.goOffline();

  expect((await server.ask(text)).data).toEqual(data);
  expect((await client.execute(text)).data).toEqual(data);
});

it.each([
  ['under its derived name', 'shown: derivedTitle'],
  ['through an interface', '... on Colored { shown: color }'],
])("the server's subscription follows a referenced field %s", async (_, selection) => {
  await using world = await World.open();
  const { server, client } = await openTodos(world, {});
  const events: unknown[] = [];
  client.watch(`subscription { todos { nodes { list { ${selection} } } } }`, {}, ({ data }) => events.push(data));
  await world.settled();

  await server.run('mutation { updateList(id: "home", set: { title: "red", color: "red" }) { __typename } }');
  await world.settled();

  expect(events.at(-1)).toEqual({ todos: { nodes: [{ list: { shown: 'red' } }] } });
});

it('a device does not pass by the guard of a Pothos plugin', () => {
  class Guard<Types extends SchemaTypes> extends BasePlugin<Types> {
    override wrapResolve(): GraphQLFieldResolver<unknown, unknown> {
      return () => new GraphQLError('no');
    }
  }
  Reflect.apply(SchemaBuilder.registerPlugin, SchemaBuilder, ['guard', Guard]);
  const pothos: object = { plugins: ['guard'] };
  const guarded = t.defineCollections(collections, {
    pothos,
    extend: (builder, { shared }) => builder.queryField('one', (field) => field.int({ resolve: shared(() => 1) })),
  });

  const engine = new Engine(manifestFor(checkDefinitions(guarded)).manifest, {}, { Query: { one: () => 1 } }).extend(
    engineExtension,
  );

  expect(outcomeOf(engine.query(operation('{ one }')))).toBe('uncovered NOT_SYNCED');
});

it('types resolvers by the definitions', () => {
  expectTypeOf(resolvers).toExtend<ClientOptions<typeof todoApp>['resolvers']>();
  expectTypeOf(resolvers.List.title).parameter(0).toEqualTypeOf<t.DocumentOf<typeof collections.lists>>();
  expectTypeOf(resolvers.Query.node).parameter(2).toEqualTypeOf<t.ResolverTools<typeof collections>>();
  t.defineCollections(collections, {
    extend(_, { shared }) {
      expectTypeOf(shared(resolvers.Todo.id)).returns.toEqualTypeOf<string>();
      expectTypeOf(shared(resolvers.Query.node)).parameter(1).toEqualTypeOf<{ id: string }>();
    },
  });
});
