/** A user scrolls back from a window while new messages arrive, in each library. */
import { gql, InMemoryCache } from '@apollo/client';
import { relayStylePagination } from '@apollo/client/utilities';
import { Client as Urql } from '@urql/core';
import relay from 'relay-runtime';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createApolloClient } from '../../../clients/apollo/apollo.ts';
import type { Client } from '../../../clients/client/api/types.ts';
import { createRelayEnvironment } from '../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../clients/urql/urql.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, upsert } from '../adapters/members.ts';
import { compileRelay } from '../relay-artefacts.ts';
import { chatQuery, chatSite, latest, openChat, remove, timesIn, watched } from './chat.ts';
import { schemaOf } from './libraries/schema.ts';

let world: World;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(chatSite);
});
afterAll(() => world[Symbol.asyncDispose]());

interface List {
  /** The result of all pages together. */
  data(): unknown;
  more(): unknown;
}

const endOf = (data: unknown): string => Object(data).messages.pageInfo.endCursor;

function apollo(client: Client, job: string): List {
  const cache = new InMemoryCache({
    typePolicies: { Query: { fields: { messages: relayStylePagination(['where']) } } },
  });
  const query = createApolloClient(client, { cache }).watchQuery({ query: gql(chatQuery), variables: { job } });
  const subscription = query.subscribe(() => {});
  onTestFinished(() => subscription.unsubscribe());
  const data = () => query.getCurrentResult().data;
  return { data, more: () => query.fetchMore({ variables: { after: endOf(data()) } }) };
}

function urql(client: Client, job: string): List {
  const library = new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });
  let [data, first, stop]: [unknown, number, () => void] = [undefined, 0, () => {}];
  const more = () => {
    stop();
    first += 30;
    stop = library.query(chatQuery, { job, first }).subscribe((result) => {
      data = result.data;
    }).unsubscribe;
  };
  more();
  return { data: () => data, more };
}

async function relayList(client: Client, job: string): Promise<List> {
  const text = `query ChatQuery($job: ID!, $after: String) {
    messages(where: { jobId: { eq: $job } }, orderBy: { sentAt: DESC }, first: 30, after: $after)
      @connection(key: "Chat_messages") { edges { node { sentAt text } } } }`;
  const schema = await schemaOf(server);
  await using artefacts = await world.outside(() => compileRelay('Chat', schema, [text]));
  const environment = createRelayEnvironment(client);
  const operationOf = (after?: string) =>
    relay.createOperationDescriptor(artefacts.request('ChatQuery'), { job, after });
  const first = operationOf();
  onTestFinished(environment.retain(first).dispose);
  const data = () => environment.lookup(first.fragment).data;
  return { data, more: () => environment.execute({ operation: operationOf(endOf(data())) }).toPromise() };
}

const libraries = Object.entries({ Apollo: apollo, urql, Relay: relayList });

it.for(libraries)('transfers each row once, and leaves no gap, with %s', async ([name, open]) => {
  const { job, message, device, options, received } = await openChat(200, server);
  const list = await open(await device.syncedTab(options), job);
  await world.settled();
  expect(timesIn(list.data())).toEqual(latest(200, 30));

  // The list of urql is a single page, which has no room for the row that a new message pushes out.
  const kept = name === 'urql' ? 0 : 1;
  for (let page = 1; page <= 4; page += 1) {
    await Promise.all([list.more(), upsert(server, 'messages', message(200 + page))]);
    await world.settled();
    expect(timesIn(list.data())).toEqual(latest(200 + page, 30 + 30 * page + kept * page));
  }
  await asAdmin(server, remove, { id: `${job}-100` });
  await world.settled();
  expect(timesIn(list.data())).toEqual(latest(204, kept ? 154 : 151).filter((time) => time !== 100));

  // The row that a new message pushes out comes again, as may a message that meets a growth. No page does.
  expect(received.length - new Set(received).size).toBeLessThan(15);
  expect(device.sockets).toHaveLength(1);
});

it('keeps the rows before a fixed page live, without a gap', async () => {
  const { job, message, device, options, received } = await openChat(100, server);
  const client = await device.syncedTab(options);
  const after = endOf((await client.execute(chatQuery, { job })).data);
  const { data: older } = await client.execute(chatQuery, { job, after });
  const before = Object(older).messages.edges[0].cursor;
  const live = watched(client, chatQuery.replaceAll('after', 'before'), { job, before, first: null });

  await world.settled();
  expect(timesIn(live.result?.data)).toEqual(latest(100, 30));

  for (const time of [101, 102]) await upsert(server, 'messages', message(time));

  expect(timesIn(older)).toEqual(latest(70, 30));
  await world.settled();
  expect([timesIn(live.result?.data), live.result?.extensions.source]).toEqual([latest(102, 32), 'device']);
  expect(received.filter((time) => time > 72 && time <= 100)).toEqual(latest(100, 28));
});
