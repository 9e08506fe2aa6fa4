/** V25. The app changes its token and asks at once, before the client has looked at the token by itself. */
import type { WatchQueryFetchPolicy } from '@apollo/client';
import { QueryClient, QueryObserver } from '@tanstack/react-query';
import { Client as Urql } from '@urql/core';
import { parse } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { createClient } from '../../../../clients/client/client.ts';
import { connect, liveQueryOptions } from '../../../../clients/react-query/react-query.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { openServer, type TestServer } from '../../../servers/tideline.ts';
import { addMember, closedSite, upsert } from '../../adapters/members.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import { schemaOf } from './schema.ts';

type Person = 'ann' | 'bob' | 'nobody';

const text = 'query AppNotesQuery($first: Int) { notes(first: $first) { nodes { id text } } }';
const query = parse(text);
const tokens = new Map<Person, string>();
let server: TestServer;
let artefacts: Artefacts;
beforeAll(async () => {
  server = await openServer(closedSite);
  artefacts = await compileRelay('App', await schemaOf(server), [text]);
  for (const person of ['ann', 'bob'] as const) {
    const { name, token } = await addMember(server, person);
    tokens.set(person, token);
    await upsert(server, 'notes', { project: name, text: person });
  }
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await artefacts[Symbol.asyncDispose]();
});

/** Whose notes a result has; undefined without data. */
function readerOf(data: unknown): string | undefined {
  const json = JSON.stringify(data ?? null);
  return json.includes('"nodes"') ? (/"text":"(\w+)"/.exec(json)?.[1] ?? 'nobody') : undefined;
}

/** The data that a mounted query has shown. */
class Screen {
  readonly readers = new Set<string>();
  readonly show = ({ data }: { readonly data?: unknown }): void => {
    const reader = readerOf(data);
    if (reader !== undefined) this.readers.add(reader);
  };

  async shows(...people: readonly Person[]): Promise<void> {
    await expect.poll(() => this.readers).toContain(people.at(-1));
    expect([...this.readers]).toEqual(people);
  }
}

describe.each([
  { from: 'ann', to: 'bob', isAsync: false, source: 'device' },
  { from: 'ann', to: 'nobody', isAsync: false, source: 'server' },
  { from: 'nobody', to: 'bob', isAsync: true, source: 'device' },
] as const)(
  'V25: from $from to $to, on the $source, with an async token: $isAsync',
  ({ from, to, isAsync, source }) => {
    function account() {
      let person: Person = from;
      const fetchToken = () => new Promise<string | undefined>((resolve) => setImmediate(resolve, tokens.get(person)));
      const accessToken = isAsync ? fetchToken : () => tokens.get(person);
      const change = () => {
        person = to;
      };
      return { options: { url: `${server.url}/graphql`, accessToken, webSocketImpl: WebSocket }, change };
    }

    async function open(more: Partial<ClientOptions> = {}) {
      const { options, change } = account();
      const client = createClient({ ...options, sync: source === 'device' ? [{ collection: 'notes' }] : [], ...more });
      onTestFinished(() => client.close());
      await client.synced();
      return { client, change };
    }

    /** A cache answers synchronously, so it cannot wait for an asynchronous token. */
    const throughCache = isAsync ? [from, to] : [to];

    describe('the client', () => {
      it('asks again if the user changes while the server answers', async () => {
        const { client, change } = await open({
          sync: [],
          fetch: (url, init) => fetch(url, init).finally(() => String(init?.body).includes('AppNotes') && change()),
        });

        expect(readerOf((await client.execute(text)).data)).toBe(to);
      });

      it('drops the first result of a watch if the user changes while the server answers', async () => {
        class Changing extends WebSocket {
          override send(message: string): void {
            super.send(message);
            if (message.includes('AppNotes')) change();
          }
        }
        const { client, change } = await open({ sync: [], webSocketImpl: Changing });
        const screen = new Screen();

        client.watch(text, {}, screen.show);

        await screen.shows(to);
      });

      it('gives no file of the former user, although the read has begun', async () => {
        const { client, change } = await open();
        const { id } = await client.files.add(new Uint8Array([1, 2, 3]));

        const bytes = client.files.bytes(id);
        change();

        await expect(bytes).rejects.toMatchObject({ name: 'RequestError' });
      });
    });

    describe('Apollo', () => {
      async function mount(fetchPolicy?: WatchQueryFetchPolicy) {
        const { client, change } = await open();
        const apollo = createApolloClient(client);
        const screen = new Screen();
        const observable = apollo.watchQuery({ query, fetchPolicy });
        observable.subscribe(screen.show);
        await screen.shows(from);
        change();
        return { apollo, observable, screen };
      }

      it.each(['cache-first', 'no-cache'] as const)('refetches a %s query for the next user', async (fetchPolicy) => {
        const { observable, screen } = await mount(fetchPolicy);

        expect(readerOf((await observable.refetch()).data)).toBe(to);
        await screen.shows(from, to);
      });

      it('reobserves for the next user', async () => {
        const { observable } = await mount();

        expect(readerOf((await observable.reobserve({ fetchPolicy: 'network-only' })).data)).toBe(to);
      });

      it('resets its store for the next user', async () => {
        const { apollo, observable } = await mount();

        expect(readerOf(await apollo.resetStore())).toBe(to);
        expect(readerOf(observable.getCurrentResult().data)).toBe(to);
      });

      it('has nothing of the former user after clearStore', async () => {
        const { apollo } = await mount();
        const screen = new Screen();

        await apollo.clearStore();
        apollo.watchQuery({ query }).subscribe(screen.show);

        await screen.shows(to);
      });

      it.each(['cache-first', 'network-only', 'no-cache', 'cache-only'] as const)('answers %s', async (fetchPolicy) => {
        const { apollo } = await mount();

        const { data } = await apollo.query({ query, fetchPolicy });

        expect(readerOf(data)).toBe(fetchPolicy === 'cache-only' ? undefined : to);
      });

      it.each(['cache-first', 'cache-and-network', 'network-only'] as const)('mounts %s', async (fetchPolicy) => {
        const { apollo } = await mount();
        const screen = new Screen();

        apollo.watchQuery({ query, fetchPolicy }).subscribe(screen.show);

        await screen.shows(...(fetchPolicy === 'network-only' ? [to] : throughCache));
      });

      it('reads nothing of the former user from the cache', async () => {
        const { apollo } = await mount();

        expect(readerOf(apollo.readQuery({ query }))).toBe(isAsync ? from : undefined);
      });

      it('empties a mounted cache-only query', async () => {
        const { client, change } = await open();
        const apollo = createApolloClient(client);
        await apollo.query({ query });
        const observable = apollo.watchQuery({ query, fetchPolicy: 'cache-only' });
        let shown: unknown;
        observable.subscribe(({ data }) => {
          shown = readerOf(data);
        });
        await expect.poll(() => shown).toBe(from);

        change();
        await client.connection.user();

        await expect.poll(() => shown).toBeUndefined();
      });

      it('merges a further page into nothing of the former user', async () => {
        const { observable, screen } = await mount();
        const bases = new Set<unknown>();
        const updateQuery = (previous: unknown) => {
          bases.add(readerOf(previous));
          return previous;
        };

        await observable.fetchMore({ variables: { first: 2 }, updateQuery });

        expect([...bases].filter((base) => base !== to)).toEqual([]);
        await screen.shows(from, to);
      });

      it('fetches more for the next user', async () => {
        const { observable, screen } = await mount();

        expect(readerOf((await observable.fetchMore({ variables: { first: 2 } })).data)).toBe(to);
        await screen.shows(from, to);
      });
    });

    it.each(['cache-first', 'cache-and-network', 'network-only'] as const)('urql answers %s', async (requestPolicy) => {
      const { client, change } = await open();
      const urql = new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });
      const first = new Screen();
      const second = new Screen();
      urql.query(text, {}).subscribe(first.show);
      await first.shows(from);

      change();
      urql.query(text, {}, { requestPolicy }).subscribe(second.show);

      expect(readerOf((await urql.query(text, {}, { requestPolicy })).data)).toBe(to);
      await second.shows(...throughCache);
    });

    it.each([
      { fetchPolicy: 'network-only', isTold: false },
      { fetchPolicy: 'network-only', isTold: true },
      { fetchPolicy: 'store-or-network', isTold: isAsync },
    ] as const)('Relay answers $fetchPolicy; told of the change: $isTold', async ({ fetchPolicy, isTold }) => {
      const { client, change } = await open();
      const environment = createRelayEnvironment(client);
      const request = artefacts.request('AppNotesQuery');
      const fetched = () => relay.fetchQuery(environment, request, {}, { fetchPolicy }).toPromise();
      environment.retain(relay.createOperationDescriptor(request, {}));
      expect(readerOf(await fetched())).toBe(from);

      change();
      if (isTold) await client.connection.user();

      expect(readerOf(await fetched())).toBe(to);
    });

    it.each(['refetch', 'fetchQuery'])('TanStack Query answers %s', async (call) => {
      vi.stubGlobal('window', globalThis);
      const { options, change } = account();
      const client = new QueryClient();
      const connection = connect(client, options);
      const live = liveQueryOptions(parse('subscription { notes { nodes { text } } }'));
      const observer = new QueryObserver(client, live);
      const screen = new Screen();
      const leave = observer.subscribe((result) => {
        screen.show(result);
        expect.soft(result.isPending || result.data !== undefined, 'is pending or has data').toBe(true);
      });
      onTestFinished(async () => {
        leave();
        client.clear();
        await connection.dispose();
        vi.unstubAllGlobals();
      });
      await screen.shows(from);

      change();
      if (isAsync && call === 'fetchQuery') await connection.user();

      expect(readerOf(call === 'refetch' ? (await observer.refetch()).data : await client.fetchQuery(live))).toBe(to);
    });
  },
);
