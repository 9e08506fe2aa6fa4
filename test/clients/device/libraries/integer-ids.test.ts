/** Topics and replies have `id: Int!`, and each type counts from 1. */
import { join } from 'node:path';
import { Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { parse } from 'graphql';
import relay from 'relay-runtime';
import { beforeEach, describe, expect, it } from 'vitest';
import { idOf, partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import {
  anyone,
  collection,
  defineCollections,
  int,
  type Resolvers,
  reference,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { root } from '../../../tidy/source-files.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { compileRelay } from '../../relay-artefacts.ts';
import type * as Exports from './apollo-exports.ts';
import { schemaOf } from './schema.ts';

const access = { read: anyone, create: anyone, update: anyone, remove: anyone };
const fields = { number: int({ index: true }), text: string() };
const model = {
  topics: collection('Topic', { ...fields, answer: reference('replies') }, { access }),
  replies: collection('Reply', fields, { access }),
};

const resolvers = {
  Topic: { id: ({ number }) => number ?? 0 },
  Reply: { id: ({ number }) => number ?? 0 },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  extend(builder, { shared }) {
    builder.objectField('Topic', 'id', (t) => t.int({ resolve: shared(resolvers.Topic.id) }));
    builder.objectField('Reply', 'id', (t) => t.int({ resolve: shared(resolvers.Reply.id) }));
    builder.objectField('Topic', 'loud', (t) =>
      t.string({ nullable: true, resolve: ({ text }) => text?.toUpperCase() }),
    );
  },
});

const list = 'query AppListQuery { topics(orderBy: [{ number: ASC }]) { nodes { id text answer { id text } } } }';
const add = `mutation AppAddMutation { createTopic(topic: { number: 3, text: "third" }) { topic { id text } } }`;
const remove = 'mutation AppRemoveMutation { removeTopic(id: "t2") { ids } }';
const guess = { createTopic: { __typename: 'TopicPayload', topic: { __typename: 'Topic', id: 3, text: 'third' } } };

const textOf = (data: unknown): string =>
  partsOf(data)
    .filter(({ value }) => valueAt(value, ['text']))
    .map(({ value }) => `${valueAt(value, ['id'])}=${valueAt(value, ['text'])}`)
    .sort()
    .join(' ');

beforeEach(openWorld);

async function open() {
  const settings = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
  const server = (await World.present.openSite({ collections, settings })).at(0);
  await upsert(server, 'replies', { _id: 'r1', number: 1, text: 'reply' });
  await upsert(server, 'topics', { _id: 't1', number: 1, text: 'first', answer: 'r1' });
  await upsert(server, 'topics', { _id: 't2', number: 2, text: 'second' });
  const device = await World.present.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const openTab = () => device.openTab({ autoSync: true, resolvers });
  return { server, device, openTab };
}

type Data = Record<string, unknown>;
type Opened = Awaited<ReturnType<typeof open>>;

interface Library {
  shown(): string;
  add(): unknown;
  remove(): unknown;
}

/** Mounts the list. */
type Mount = (tab: ReturnType<Opened['openTab']>) => Library;

const apollo = (name: string) => async (): Promise<Mount> => {
  const build = { alias: { '@apollo/client': name }, absWorkingDir: join(root, 'test/clients') };
  const load = await bundle<typeof Exports>('./test/clients/device/libraries/apollo-exports.ts', undefined, build);
  return ({ client, page }) => {
    const app = load(page.globals).createApolloClient(client, { devtools: { enabled: false } });
    let shown = '';
    app.watchQuery({ query: parse(list) }).subscribe(({ data }) => {
      shown = textOf(data);
    });
    return {
      shown: () => shown,
      add: () => app.mutate({ mutation: parse(add), optimisticResponse: guess }),
      remove: () => app.mutate({ mutation: parse(remove) }),
    };
  };
};

const urql = async (): Promise<Mount> => {
  return ({ client }) => {
    const keys = { TopicConnection: () => null, TopicPayload: () => null, IdsPayload: () => null };
    const app = new Urql({ url: '/graphql', exchanges: [graphcache({ keys }), tidelineExchange(client)] });
    let shown = '';
    app.query(list, {}).subscribe(({ data }) => {
      shown = textOf(data);
    });
    return {
      shown: () => shown,
      add: () => app.mutation(add, {}).toPromise(),
      remove: () => app.mutation(remove, {}).toPromise(),
    };
  };
};

async function relayApp({ server }: Opened): Promise<Mount> {
  await using artefacts = await compileRelay('App', await schemaOf(server), [list, add, remove]);
  const operation = relay.createOperationDescriptor(artefacts.request('AppListQuery'), {});
  return ({ client }) => {
    const environment = createRelayEnvironment(client);
    environment.retain(operation);
    const commit = (name: string, optimisticResponse?: Data) =>
      relay.commitMutation<{ variables: Data; response: Data; rawResponse: Data }>(environment, {
        mutation: artefacts.request(name),
        variables: {},
        optimisticResponse,
      });
    return {
      shown: () => textOf(environment.lookup(operation.fragment).data),
      add: () => commit('AppAddMutation', { createTopic: { topic: { id: 3, text: 'third' } } }),
      remove: () => commit('AppRemoveMutation'),
    };
  };
}

it.each([
  ['Apollo 3', apollo('apollo-client-3')],
  ['Apollo 4', apollo('apollo-client-4')],
  ['urql with Graphcache', urql],
  ['Relay', relayApp],
])('%s keeps the types apart, and shows offline writes across a restart', async (_, prepare) => {
  const opened = await open();
  const { server, device, openTab } = opened;
  const mount = await prepare(opened);
  const tab = openTab();
  const before = mount(tab);
  await settled();
  expect(before.shown()).toBe('1=first 1=reply 2=second');
  device.goOffline();

  void before.add();
  void before.remove();
  await settled();
  expect(before.shown()).toBe('1=first 1=reply 3=third');
  await tab.close();
  const after = mount(openTab());
  await settled();
  expect(after.shown()).toBe('1=first 1=reply 3=third');

  device.goOnline();
  await upsert(server, 'replies', { _id: 'r1', text: 'edited' });
  await settled();
  expect(after.shown()).toBe('1=edited 1=first 3=third');
});

describe('the device', () => {
  it('keeps a value of the server with its row', async () => {
    const { device, openTab } = await open();
    const query = '{ topics(orderBy: [{ number: DESC }]) { nodes { id loud } } }';
    const { client } = openTab();
    client.watch(query, {}, () => {});
    await settled();
    device.goOffline();

    await client.execute(add);

    const { data } = await client.execute(query);
    expect(valueAt(data, ['topics', 'nodes'])).toEqual([
      { id: 3, loud: null },
      { id: 2, loud: 'SECOND' },
      { id: 1, loud: 'FIRST' },
    ]);
  });

  it('answers `node` with null, as the server does', async () => {
    const { device, openTab } = await open();
    const { client } = openTab();
    client.watch(list, {}, () => {});
    await settled();
    device.goOffline();
    const id = valueAt((await client.execute('{ topic(id: "t1") { derivedId } }')).data, ['topic', 'derivedId']);

    const result = await client.execute('query ($id: ID!) { node(id: $id) { id } topic(id: $id) { id } }', { id });

    expect(result).toMatchObject({ data: { node: null, topic: { id: 1 } }, extensions: { source: 'device' } });
  });
});

it('tells the rows of a union apart', () => {
  expect(idOf({ __typename: 'Topic', id: 1 })).not.toBe(idOf({ __typename: 'Reply', id: 1 }));
});
