/** The watches of queries that are unmounted while a value of the server is missing. */
import { InMemoryCache } from '@apollo/client';
import { Client as Urql } from '@urql/core';
import { parse } from 'graphql';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { Client } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { libraryLimits } from '../../../../common/limits/libraries.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { messageOf, openChat } from './chat.ts';

const query = parse(`query Loud($above: Int) {
  messages(orderBy: [{ rank: DESC }], where: { rank: { gt: $above } }) { nodes { id rank loud } } }`);
const add = 'mutation ($message: MessageCreateInput!) { createMessage(message: $message) { __typename } }';

type Mount = (above: number, show?: (data: unknown) => void) => { unsubscribe(): void };

function mountInApollo(client: Client, cache = new InMemoryCache()): Mount {
  const apollo = createApolloClient(client, { cache });
  return (above, show) => apollo.watchQuery({ query, variables: { above } }).subscribe(({ data }) => show?.(data));
}

function mountInUrql(client: Client): Mount {
  const urql = new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });
  return (above) => urql.query(query, { above }).subscribe(() => undefined);
}

async function open() {
  const site = await openChat(World.present);
  const token = await tokenOf({ sub: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token, server: site.at(0) });
  const { client } = device.openTab({ sync: [{ collection: 'chats' }, { collection: 'messages' }], waitFor: 'device' });
  await settled();
  const watches = new Set<unknown>();
  const watch: (...given: Parameters<Client['watch']>) => () => void = client.watch.bind(client);
  vi.spyOn(client, 'watch').mockImplementation((...given) => {
    const stop = watch(...given);
    watches.add(stop);
    return () => {
      watches.delete(stop);
      stop();
    };
  });

  /** Mounts queries, gives each a row without its value, and unmounts them. */
  async function leaveIncomplete(mount: Mount, count: number): Promise<void> {
    const mounted = Array.from({ length: count }, (_, at) => mount(-at));
    await settled();
    device.goOffline();
    await client.execute(add, { message: messageOf({ action: 'add', rank: 11 }) });
    await settled();
    for (const one of mounted) one.unsubscribe();
    await pass(1_000);
  }
  return { client, device, watches, leaveIncomplete };
}

beforeEach(openWorld);

describe.each([
  { library: 'Apollo', mountIn: mountInApollo },
  { library: 'urql', mountIn: mountInUrql },
])('$library', ({ mountIn }) => {
  it('keeps a limited number of watches, and ends them once the values have come', async () => {
    const { client, device, watches, leaveIncomplete } = await open();

    await leaveIncomplete(mountIn(client), libraryLimits.leftQueries + 2);
    expect(watches.size).toBe(libraryLimits.leftQueries);

    device.goOnline();
    await settled();
    expect(watches.size).toBe(0);
  });

  it('ends the watch when the user changes', async () => {
    const { client, device, watches, leaveIncomplete } = await open();
    await leaveIncomplete(mountIn(client), 1);

    device.token = await tokenOf({ sub: 'bob' });
    await client.connection.user();
    await settled();

    expect(watches.size).toBe(0);
  });
});

it("gives its rows to no mounted query that has the same field of Apollo's cache", async () => {
  const { client, device, leaveIncomplete } = await open();
  const cache = new InMemoryCache({ typePolicies: { Query: { fields: { messages: { keyArgs: false } } } } });
  const mount = mountInApollo(client, cache);
  await leaveIncomplete(mount, 1);
  const shown: unknown[][] = [];
  mount(9, (data) => shown.push(partsOf(data).flatMap(({ value }) => valueAt(value, ['rank']) ?? [])));
  await settled();
  device.goOnline();

  await settled();

  const own = shown.slice(shown.findIndex(({ length }) => length === 2));
  expect(new Set(own.map(String))).toEqual(new Set(['11,10']));
});
