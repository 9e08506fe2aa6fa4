/** What the stories do not reach in urql and Relay: restarts, late refusals and options. */
import { type Exchange, Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { parse } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import type { Artefacts } from '../../relay-artefacts.ts';
import { idOf, messageOf, openChat, writeAt } from './chat.ts';
import { compileOperations } from './relay-operations.ts';

let artefacts: Artefacts;
beforeAll(async () => {
  artefacts = await compileOperations();
});
afterAll(() => artefacts[Symbol.asyncDispose]());
beforeEach(openWorld);

const all = { sync: [{ collection: 'messages' }] };
const spam = messageOf({ action: 'spam', rank: 11 });
const textOf = (name: string) => artefacts.request(name).params.text ?? '';
const ranksIn = (data: unknown) => partsOf(data).flatMap(({ value }) => valueAt(value, ['rank']) ?? []);
const urqlOn = (client: Client, ...own: Exchange[]) =>
  new Urql({ url: '/graphql', exchanges: [...own, tidelineExchange(client)] });

async function open(options: Partial<ClientOptions>) {
  const site = await openChat(World.present);
  const token = await tokenOf({ sub: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token, server: site.at(0) });
  device.line.delay(100);
  const tab = device.openTab({ waitFor: 'device', ...options });
  await settled();
  return { site, device, tab, client: tab.client };
}

function mount(urql: Urql, text: string, variables = {}): () => unknown {
  let data: unknown;
  urql.query(text, variables).subscribe((result) => {
    data = result.data;
  });
  return () => data;
}

function urqlApp(client: Client) {
  const cache = graphcache({
    updates: {
      Mutation: {
        createMessage(result, _, cache) {
          cache.updateQuery({ query: parse(textOf('AppListQuery')) }, (data) => {
            const edges = valueAt(data, ['messages', 'edges']);
            const node = valueAt(result, ['createMessage', 'message']);
            if (Array.isArray(edges)) edges.unshift({ __typename: 'MessageEdge', cursor: '', node });
            return data;
          });
        },
      },
    },
  });
  const urql = urqlOn(client, cache);
  return {
    mount: (name: string) => mount(urql, textOf(name)),
    fetch: async (context = {}) =>
      (await urql.query(textOf('AppListQuery'), {}, { ...context, requestPolicy: 'network-only' })).data,
    mutate: async (name: string, variables: object) => (await urql.mutation(textOf(name), variables)).error,
  };
}

function relayApp(client: Client) {
  const environment = createRelayEnvironment(client);
  return {
    mount(name: string) {
      const operation = relay.createOperationDescriptor(artefacts.request(name), {});
      environment.retain(operation);
      return () => environment.lookup(operation.fragment).data;
    },
    fetch: (metadata = {}) =>
      relay
        .fetchQuery(environment, artefacts.request('AppListQuery'), {}, { networkCacheConfig: { metadata } })
        .toPromise(),
    mutate: (name: string, variables: object) =>
      new Promise((resolve) => {
        relay.commitMutation(environment, {
          mutation: artefacts.request(name),
          variables: { ...variables, lists: [relay.ConnectionHandler.getConnectionID('client:root', 'List_messages')] },
          onCompleted: (_, errors) => resolve(errors ?? undefined),
          onError: resolve,
        });
      }),
  };
}

describe.each(Object.entries({ urql: urqlApp, Relay: relayApp }))('%s', (_, appOn) => {
  it('answers network-only with what the server has got while the app was closed', async () => {
    const { site, device, tab } = await open(all);
    await tab.close();
    await writeAt(site, { action: 'add', rank: 11 });

    expect(ranksIn(await appOn(device.openTab(all).client).fetch())).toContain(11);
  });

  it("keeps an updater's row in a list of the server, until the mutation is refused", async () => {
    const { device, client } = await open({});
    const app = appOn(client);
    const shown = app.mount('AppListQuery');
    await settled();
    device.goOffline();

    await app.mutate('AppAddMutation', { message: spam });
    await pass(60_000);
    expect(ranksIn(shown())).toContain(11);

    device.goOnline();
    await settled();
    expect(ranksIn(shown())).toEqual([10, 9, 8, 7, 6, 5, 4, 3, 2, 1]);
  });

  it('queues a mutation that selects a value of the server, and keeps that value', async () => {
    const { device, client } = await open({ autoSync: true });
    const app = appOn(client);
    const shown = app.mount('AppLoudQuery');
    await settled();
    device.goOffline();

    expect(await app.mutate('AppLoudMutation', { id: idOf(10) })).toBeUndefined();
    await settled();

    expect(valueAt(shown(), ['messages', 'edges', 0, 'node'])).toMatchObject({ votes: 1, loud: '0!' });
  });

  it('passes partial on', async () => {
    const { device, client } = await open({ sync: [{ collection: 'messages', where: { rank: { lt: 3 } } }] });
    device.goOffline();

    expect(ranksIn(await appOn(client).fetch({ partial: true }))).toEqual([2, 1]);
  });
});

it.each([0, 20])('Relay does not wait for the server if a hook looks for the data after %i ms', async (delay) => {
  const { client } = await open(all);
  const environment = createRelayEnvironment(client);
  const request = artefacts.request('AppListQuery');
  const operation = relay.createOperationDescriptor(request, {});

  const fetched = relay.fetchQuery(environment, request, {}).toPromise();
  if (delay > 0) await pass(delay);
  environment.retain(operation);
  environment.lookup(operation.fragment);

  expect(ranksIn(await World.present.within(16, fetched))).toHaveLength(10);
});

it.each([
  {
    kind: 'keys',
    text: 'query ($from: Int = 99) { messages(orderBy: [{ rank: DESC }], first: 3, where: { rank: { lt: $from } }) { nodes { id rank } } }',
    path: ['nodes', -1, 'rank'],
    pages: [
      [14, 13, 12, 11, 10, 9],
      [7, 6, 5],
    ],
  },
  {
    kind: 'cursors backward',
    text: `query ($from: String) { messages(orderBy: [{ rank: ASC }], last: 3, before: $from) {
      nodes { id rank } pageInfo { startCursor hasPreviousPage } } }`,
    path: ['pageInfo', 'startCursor'],
    pages: [
      [9, 10, 11, 12, 13, 14],
      [5, 6, 7],
    ],
  },
])('urql leaves no gap between pages by $kind', async ({ text, path, pages }) => {
  const { site, client } = await open(all);
  const urql = urqlOn(client);
  const first = mount(urql, text);
  await settled();
  const second = mount(urql, text, { from: valueAt(first(), ['messages', ...path]) });

  await writeAt(site, { action: 'remove', rank: 8 });
  for (const rank of [11, 12, 13, 14]) await writeAt(site, { action: 'add', rank });
  await settled();

  expect([ranksIn(first()), ranksIn(second())]).toEqual(pages);
});

it('V25: urql gives the next user nothing that it remembers, also offline', async () => {
  const { device, client } = await open({});
  const urql = urqlOn(client);
  const ask = async () => (await urql.query(textOf('AppListQuery'), {})).data;
  await ask();
  device.goOffline();
  await settled();
  expect(ranksIn(await ask())).toHaveLength(10);
  await settled();

  device.token = await tokenOf({ sub: 'bob' });

  expect(ranksIn(await ask())).toEqual([]);
});
