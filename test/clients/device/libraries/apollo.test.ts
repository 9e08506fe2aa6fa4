/** The habits of an Apollo app, in each supported version. The differential stories have its React hooks. */
import { join } from 'node:path';
import type { ApolloClient, ApolloLink, InMemoryCache } from '@apollo/client';
import { parse } from 'graphql';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt, withValueAt } from '../../../../clients/libraries/data.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { root } from '../../../tidy/source-files.ts';
import type { Tab } from '../../../world/device.ts';
import { type Bundle, bundle } from '../../../world/platform/bundles.ts';
import { World } from '../../../world/world.ts';
import { idOf, messageOf, openChat, writeAt } from '../differential/chat.ts';
import type * as Exports from './apollo-exports.ts';

const top = parse(`query Top($above: Int = 8) {
  messages(where: { rank: { gt: $above } }, orderBy: { rank: DESC }) { nodes { id rank votes } } }`);
const firstTwo = parse(`query ($size: Int = 2) {
  messages(first: $size, orderBy: { rank: DESC }) { nodes { id rank votes } } }`);
const loud = parse('query Loud { message(id: "m9") { id rank votes loud } }');
const add = parse(
  'mutation Add($message: MessageCreateInput!) { createMessage(message: $message) { message { id rank votes } } }',
);
const cheer = parse('mutation Cheer { cheer(id: "m9") { id votes } }');
const newest = parse('subscription { messages(where: { rank: { gt: 10 } }) { nodes { id rank votes } } }');
const nodes = ['messages', 'nodes'];
const everything = { sync: [{ collection: 'chats' }, { collection: 'messages' }] };

const rowOf = (rank: number, votes = 0) => ({ __typename: 'Message', id: idOf(rank), rank, votes });

const withRow = <Data>(data: Data, row: unknown, path = nodes) =>
  withValueAt(data, path, [row ?? [], valueAt(data, path)].flat());

/** Such as `10 9+`, with a plus for each vote. */
function textOf(data: unknown): string {
  const rows = partsOf(data).filter(({ value }) => valueAt(value, ['rank']));
  return rows.map(({ value }) => valueAt(value, ['rank']) + '+'.repeat(Number(valueAt(value, ['votes'])))).join(' ');
}

const codeIn = (error: unknown) => /"code":"(\w+)"/.exec(JSON.stringify(error ?? null))?.[1];

describe.each(['apollo-client-3', 'apollo-client-4', '@apollo/client'])('%s', (name) => {
  let load: Bundle<typeof Exports>;
  beforeAll(async () => {
    const build = { alias: { '@apollo/client': name }, absWorkingDir: join(root, 'test/clients') };
    load = await bundle('./test/clients/device/libraries/apollo-exports.ts', undefined, build);
  });

  async function open(options: Partial<ClientOptions> = everything, linkOf?: (library: typeof Exports) => ApolloLink) {
    const world = await World.open();
    onTestFinished(() => world[Symbol.asyncDispose]());
    const site = await openChat(world);
    const user = { token: await tokenOf({ sub: 'ann' }) };
    const device = await world.openDevice({ name: 'ann', token: user.token, server: site.at(0) });
    const requests: Headers[] = [];
    const { client, page }: Tab = device.openTab({
      waitFor: 'device',
      ...options,
      accessToken: () => user.token,
      async fetch(url, init) {
        requests.push(new Headers(init?.headers));
        return await page.globals.fetch(url, init);
      },
    });
    const warnings: string[] = [];
    const logger = { ...console, warn: (text: string) => warnings.push(text) };
    const library = load({ ...page.globals, console: logger });
    const apollo = library.createApolloClient(client, { link: linkOf?.(library), devtools: { enabled: false } });
    await client.synced();
    device.line.delay(100);
    /** `frames` has each different text that the query has shown. */
    async function mount(options: Partial<ApolloClient.WatchQueryOptions> = {}) {
      const frames: string[] = [];
      const observable = apollo.watchQuery({ query: top, ...options });
      const show = (text: string) => text === (frames.at(-1) ?? '') || frames.push(text);
      const subscription = observable.subscribe({
        next: ({ data, error }) => show(textOf(data) + (codeIn(error) ?? '')),
        error: (error) => show(String(codeIn(error))),
      });
      await world.settled();
      return { observable, frames, subscription };
    }
    async function addElsewhere(rank: number) {
      await writeAt(site, { action: 'add', rank });
      await world.settled();
    }
    async function goOffline() {
      device.goOffline();
      await world.settled();
    }
    const send = (action: 'add' | 'spam', rank: number, context = {}) =>
      apollo.mutate({
        mutation: add,
        variables: { message: messageOf({ action, rank }) },
        context,
        optimisticResponse: {
          createMessage: { __typename: 'Payload', message: { ...rowOf(rank), id: `guess${rank}` } },
        },
        update(cache, { data }) {
          cache.updateQuery({ query: top }, (list) => withRow(list, valueAt(data, ['createMessage', 'message'])));
        },
      });
    return {
      world,
      site,
      device,
      client,
      library,
      apollo,
      user,
      warnings,
      requests,
      mount,
      addElsewhere,
      goOffline,
      send,
    };
  }

  it('keeps a query live that has the name of a directive in a string', async () => {
    const { mount, addElsewhere } = await open();
    const query = parse(`{ messages(
      where: { rank: { gt: 8 }, not: { text: { eq: "ann@stream.example.org" } } }, orderBy: { rank: DESC }
    ) { nodes { id rank votes } } }`);
    const { frames } = await mount({ query });

    await addElsewhere(11);

    expect(frames).toEqual(['10 9', '11 10 9']);
  });

  it("passes each operation once through the app's links, with its live results, and warns of headers", async () => {
    const seen: unknown[] = [];
    const app = await open(
      everything,
      ({ ApolloLink, Observable }) =>
        new ApolloLink((operation, forward) => {
          seen.push(operation.operationName);
          operation.variables.above = 9;
          operation.setContext({ headers: { Authorization: 'Bearer x', 'x-tenant': 'a' } });
          const voted = (result: ApolloLink.Result) => withValueAt(result, ['data', ...nodes, -1, 'votes'], 1);
          return new Observable((observer) => forward(operation).subscribe((result) => observer.next(voted(result))));
        }),
    );
    const { frames, observable } = await app.mount();

    await app.addElsewhere(11);
    await observable.refetch();

    expect(frames).toEqual(['10+', '11 10+']);
    expect(seen).toEqual(['Top', 'Top']);
    expect(app.warnings).toEqual([expect.stringContaining('x-tenant')]);
  });

  it('sends the headers of a query and of each mutation, but never another token', async () => {
    const app = await open();
    const contextOf = (proof: string) => ({
      headers: { 'X-Proof': proof, Authorization: 'Bearer x', none: undefined },
    });

    await app.apollo.mutate({ mutation: cheer, context: contextOf('direct') });
    await app.apollo.query({ query: loud, context: contextOf('query') });
    expect(await app.apollo.mutate({ mutation: cheer, context: contextOf('a\nb') }).catch(codeIn)).toBe(
      'BAD_USER_INPUT',
    );
    expect(app.warnings).toEqual([]);
    await app.send('add', 11, contextOf('queued'));
    await app.world.settled();

    const token = `Bearer ${app.user.token}`;
    const sent = app.requests.filter((one) => one.has('x-proof'));
    expect(sent.map((one) => [one.get('x-proof'), one.get('authorization')])).toEqual([
      ['direct', token],
      ['query', token],
      ['queued', token],
    ]);
    expect(app.warnings).toEqual([]);
  });

  it('leaves the queries of another API to Apollo, and passes on the error of a link', async () => {
    let calls = 0;
    const { apollo, warnings } = await open(
      {},
      ({ ApolloLink, Observable }) =>
        new ApolloLink(({ operationName }, _) => {
          if (operationName === 'Top') throw new Error('broken link');
          return new Observable((observer) => observer.next({ data: { calls: ++calls } }));
        }),
    );
    const query = parse('{ calls }');

    await apollo.query({ query });

    expect((await apollo.query({ query })).data).toEqual({ calls: 1 });
    await expect(apollo.query({ query: top })).rejects.toThrow('broken link');
    expect(warnings).toEqual([expect.stringContaining('HttpLink')]);
  });

  it('lets a link of the app send the mutations that have a file', async () => {
    const file = new Blob(['text']);
    const sent: unknown[] = [];
    const { apollo, mount, send, world } = await open(everything, ({ ApolloLink, Observable }) => {
      const upload = new ApolloLink(({ variables }) => {
        sent.push(variables.file);
        return new Observable((observer) => {
          observer.next({ data: { uploadAttachment: true } });
          observer.complete();
        });
      });
      return ApolloLink.split(({ variables }) => variables.file instanceof Blob, upload);
    });
    const { frames } = await mount();
    const mutation = parse('mutation ($file: Upload!) { uploadAttachment(file: $file) }');

    const { data } = await apollo.mutate({ mutation, variables: { file } });
    await send('add', 11);
    await world.settled();

    expect([data, sent, frames]).toEqual([{ uploadAttachment: true }, [file], ['10 9', '11 10 9']]);
  });

  it("keeps the app's own write until the next result", async () => {
    const { apollo, mount, addElsewhere, world } = await open();
    const { frames } = await mount();

    apollo.cache.modify({ id: apollo.cache.identify(rowOf(9)), fields: { votes: () => 2 } });
    await world.settled();
    await addElsewhere(11);

    expect(frames).toEqual(['10 9', '10 9++', '11 10 9']);
  });

  describe.each([
    ['device', everything],
    ['server', { sync: [{ collection: 'chats' }, { collection: 'messages', where: { rank: { gt: 10 } } }] }],
  ])('with a list from the %s', (_, options) => {
    it('shows a row of subscribeToMore once', async () => {
      const { mount, addElsewhere, world } = await open(options);
      const { frames, observable } = await mount();
      observable.subscribeToMore({
        document: newest,
        updateQuery: (list, { subscriptionData }) => withRow(list, valueAt(subscriptionData.data, [...nodes, 0])),
      });
      await world.settled();

      await addElsewhere(11);

      expect(frames).toEqual(['10 9', '11 10 9']);
    });

    it('shows overlapping mutations once, and takes back those that are refused', async () => {
      const { mount, send, world } = await open(options);
      const { frames } = await mount();

      const first = send('add', 11, { waitFor: 'server' });
      await world.pass(50);
      await Promise.all([first, send('add', 12, { waitFor: 'server' })]);
      await world.settled();
      expect(await send('spam', 13, { waitFor: 'server' }).catch(codeIn)).toBe('SPAM');
      await world.settled();
      await send('spam', 14).catch(codeIn);
      await world.settled();

      const kept = '12 11 10 9';
      expect(frames).toEqual(['10 9', '11 10 9', kept, `13 ${kept}`, kept, `14 ${kept}`, kept]);
    });

    it('never takes back the update of a queued mutation', async () => {
      const { mount, send, world } = await open(options);
      const { frames } = await mount();

      await send('add', 11);
      await world.pass(50);
      await send('add', 12);
      await world.settled();

      expect(frames).toEqual(['10 9', '11 10 9', '12 11 10 9']);
    });

    describe.each([
      ['a literal', parse(`{ messages(first: 2, orderBy: { rank: DESC }) { nodes { id rank votes } } }`)],
      ['a variable', firstTwo],
    ])('whose size is %s', (_, query) => {
      const withNew = (list: unknown, row: unknown) => (textOf(list).includes(textOf(row)) ? list : withRow(list, row));

      it('keeps its size if the app adds no rows to it', async () => {
        const { mount, addElsewhere, apollo } = await open(options);
        const { frames } = await mount({ query });
        apollo.subscribe({ query: newest }).subscribe(() => {});

        await addElsewhere(11);

        expect(frames).toEqual(['10 9', '11 10']);
      });

      it('keeps its rows if the cache has one list for all sizes', async () => {
        const { mount, addElsewhere, apollo, site, world } = await open(options);
        (apollo.cache as InMemoryCache).policies.addTypePolicies({
          Query: { fields: { messages: { keyArgs: false } } },
        });
        const { frames } = await mount({ query });

        await addElsewhere(11);
        await addElsewhere(12);
        await writeAt(site, { action: 'remove', rank: 12 });
        await world.settled();
        await writeAt(site, { action: 'vote', rank: 9 });
        await world.settled();

        expect(frames).toEqual(['10 9', '11 10 9', '12 11 10 9', '11 10 9 8', '11 10 9+ 8']);
      });

      it('keeps its rows if subscribeToMore adds those that it lacks', async () => {
        const { mount, addElsewhere, world } = await open(options);
        const { frames, observable } = await mount({ query });
        observable.subscribeToMore({
          document: newest,
          updateQuery: (list, { subscriptionData }) => withNew(list, valueAt(subscriptionData.data, [...nodes, 0])),
        });
        await world.settled();

        await addElsewhere(11);
        expect(frames.splice(0).at(-1)).toBe('11 10 9');
        await addElsewhere(12);

        expect(frames).toEqual(['12 11 10 9']);
      });

      it.each([true, false])('keeps its rows if update adds those that it lacks, guessed: %s', async (guesses) => {
        const { mount, apollo, world } = await open(options);
        const { frames } = await mount({ query });
        const guess = { createMessage: { __typename: 'Payload', message: { ...rowOf(11), id: 'guess' } } };

        await apollo.mutate({
          mutation: add,
          variables: { message: messageOf({ action: 'add', rank: 11 }) },
          ...(guesses && { optimisticResponse: guess }),
          update(cache, { data }) {
            cache.updateQuery({ query }, (list) => withNew(list, valueAt(data, ['createMessage', 'message'])));
          },
        });
        await world.settled();

        expect(frames.at(-1)).toBe('11 10 9');
      });
    });

    it('has no gap and no row twice between pages whose cursor the app computes', async () => {
      const { mount, addElsewhere, site, world } = await open(options);
      const query = parse(`query ($most: Int = 99) {
        messages(where: { rank: { lte: $most } }, orderBy: { rank: DESC }, first: 3) { nodes { id rank votes } } }`);
      const { frames, observable } = await mount({ query });
      for (const most of [7, 4]) {
        await observable.fetchMore({
          variables: { most },
          updateQuery: (list, { fetchMoreResult }) => withRow(fetchMoreResult, valueAt(list, nodes)),
        });
        await world.settled();
      }
      expect(frames.splice(0).at(-1)).toBe('10 9 8 7 6 5 4 3 2');

      await addElsewhere(11);
      for (const rank of [9, 6]) {
        await writeAt(site, { action: 'remove', rank });
        await world.settled();
      }
      await addElsewhere(6);

      const texts = ['11 10 9 8 7 6 5 4 3 2', '11 10 8 7 6 5 4 3 2', '11 10 8 7 5 4 3 2', '11 10 8 7 6 5 4 3 2'];
      expect(frames).toEqual(texts);
    });

    it('answers a cached query anew, and offline from the cache', async () => {
      const { apollo, addElsewhere, goOffline, mount } = await open(options);
      const ask = async () => textOf((await apollo.query({ query: top })).data);
      await ask();
      await addElsewhere(11);

      expect(await ask()).toBe('11 10 9');
      await goOffline();
      expect(await ask()).toBe('11 10 9');
      expect((await mount()).frames).toEqual(['11 10 9']);
    });

    it('V25: shows nothing of the former user, also offline and during a refetch', async () => {
      const { apollo, mount, goOffline, user, world } = await open(options);
      const { observable, frames } = await mount();
      await goOffline();

      user.token = await tokenOf({ sub: 'bob' });
      expect(apollo.readQuery({ query: top })).toBeNull();
      expect(await observable.refetch().then(codeIn, codeIn)).toBe('NOT_SYNCED');
      await world.settled();

      expect(frames).toEqual(['10 9', '', 'NOT_SYNCED']);
      expect(textOf(observable.getCurrentResult().data)).toBe('');
    });
  });

  describe.each(['cache-first', 'cache-and-network', 'network-only', 'no-cache'] as const)(
    'a %s query',
    (fetchPolicy) => {
      it.each([
        { next: 'bob', refetches: true },
        { next: 'bob', refetches: false },
        { next: 'nobody', refetches: true },
      ])('V25: is loading until the result for $next, refetched: $refetches', async ({ next, refetches }) => {
        const { apollo, client, user, world } = await open();
        const observable = apollo.watchQuery({ query: top, fetchPolicy });
        const states: string[] = [];
        const stateOf = ({ data, loading }: { readonly data?: unknown; readonly loading: boolean }) => {
          if (valueAt(data, nodes)) return `[${textOf(data)}]`;
          return loading ? 'loading' : 'nothing';
        };
        observable.subscribe((result) => states.push(stateOf(result), stateOf(observable.getCurrentResult())));
        await world.settled();

        user.token = next === 'nobody' ? '' : await tokenOf({ sub: next });
        void (refetches ? observable.refetch() : client.connection.user());
        await world.settled();

        const changes = states.filter((state, at) => state !== states[at - 1]);
        expect(changes.slice(changes.indexOf('[10 9]'))).toEqual(['[10 9]', 'loading', '[]']);
      });
    },
  );

  it('shows the optimistic response of a mutation that only the server can run', async () => {
    const { apollo, mount, world } = await open();
    const { frames } = await mount();

    await apollo.mutate({ mutation: cheer, optimisticResponse: { cheer: rowOf(9, 3) } });
    await world.settled();

    expect(frames).toEqual(['10 9', '10 9+++', '10 9+']);
  });

  it('waits for the sync under network-only, and before it replaces hydrated data', async () => {
    const { apollo, mount, site } = await open();

    await writeAt(site, { action: 'add', rank: 11 });
    const messages = { __typename: 'MessageConnection', nodes: [rowOf(11), rowOf(10), rowOf(9)] };
    apollo.writeQuery({ query: top, data: { messages } });
    expect((await mount()).frames).toEqual(['11 10 9']);
    await writeAt(site, { action: 'add', rank: 12 });
    expect((await mount({ fetchPolicy: 'network-only', variables: { above: 10 } })).frames).toEqual(['12 11']);
    await writeAt(site, { action: 'add', rank: 13 });

    expect(textOf((await apollo.query({ query: top, fetchPolicy: 'network-only' })).data)).toBe('13 12 11 10 9');
  });

  it.each(['cache-first', 'cache-and-network'] as const)(
    'keeps the pages of a %s query whose own variables take the cursor',
    async (fetchPolicy) => {
      const { apollo, mount, addElsewhere, world } = await open();
      const messages = {
        keyArgs: false,
        merge: (list: unknown, page: unknown) => withRow(page, valueAt(list, ['nodes']), ['nodes']),
      } as const;
      (apollo.cache as InMemoryCache).policies.addTypePolicies({ Query: { fields: { messages } } });
      const query = parse(`query ($last: Int = 99) {
      messages(where: { rank: { lt: $last } }, orderBy: { rank: DESC }, first: 2) { nodes { id rank votes } } }`);
      const { frames, observable } = await mount({ query, fetchPolicy });

      await observable.reobserve({ variables: { last: 9 } });
      if (fetchPolicy === 'cache-first') await observable.fetchMore({ variables: { last: 9 } });
      await world.settled();
      await addElsewhere(11);

      expect(frames).toEqual(['10 9', '10 9 8 7', '11 10 9 8 7']);
    },
  );

  it('replaces the transports at the end of the option link', async () => {
    const seen: unknown[] = [];
    const { mount, goOffline, warnings } = await open(everything, ({ ApolloLink, HttpLink }) => {
      const own = new ApolloLink((operation, forward) => {
        seen.push(operation.operationName);
        return forward(operation);
      });
      return ApolloLink.from([own, ApolloLink.split(() => true, new HttpLink(), new HttpLink())]);
    });
    await goOffline();

    expect((await mount()).frames).toEqual(['10 9']);
    expect([seen, warnings]).toEqual([['Top'], [expect.stringContaining('replaces')]]);
  });

  it('fails a page whose list the device lacks, although it has other fields', async () => {
    const sync = [{ collection: 'chats' }, { collection: 'messages', where: { rank: { gt: 8 } } }];
    const { mount, goOffline, world } = await open({ sync });
    const query = parse(`query ($above: Int = 8) { chat(id: "ours") { id }
      messages(where: { rank: { gt: $above } }, orderBy: { rank: DESC }) { nodes { id rank votes } } }`);
    const { frames, observable } = await mount({ query });
    await goOffline();

    expect(await observable.fetchMore({ variables: { above: 0 } }).catch(codeIn)).toBe('NOT_SYNCED');
    await world.settled();

    expect(frames).toEqual(['10 9']);
  });

  it('polls without a flicker, and leaves a no-cache query out of the cache', async () => {
    let polls = 0;
    const app = await open(
      everything,
      ({ ApolloLink }) =>
        new ApolloLink((operation, forward) => {
          polls += 1;
          return forward(operation);
        }),
    );
    const { frames } = await app.mount({ fetchPolicy: 'no-cache', pollInterval: 20_000 });

    await app.addElsewhere(11);
    await app.world.pass(40_000);

    expect([frames, polls]).toEqual([['10 9', '11 10 9'], 3]);
    expect(JSON.stringify(app.apollo.extract())).not.toContain('rank');
  });

  it('gives errors as errorPolicy says', async () => {
    const { apollo } = await open();
    const query = parse('{ messages(first: -1) { totalCount } }');

    expect(await apollo.query({ query }).catch(codeIn)).toBe('BAD_USER_INPUT');
    expect(codeIn(await apollo.query({ query, errorPolicy: 'all' }))).toBe('BAD_USER_INPUT');
    expect(codeIn(await apollo.query({ query, errorPolicy: 'ignore' }))).toBeUndefined();
  });

  it('shows a row without the field that needs the server, and takes that field from the cache', async () => {
    const { apollo, mount, goOffline } = await open();
    await apollo.query({ query: parse('{ message(id: "m10") { id loud } }') });
    await goOffline();

    const { data } = await apollo.query({
      query: parse('{ messages(where: { rank: { eq: 10 } }) { nodes { id loud } } }'),
    });

    expect(valueAt(data, [...nodes, 0, 'loud'])).toBe('0!');
    expect((await mount({ query: loud })).frames).toEqual(['9']);
  });

  it('answers a partial query from the rows that are there', async () => {
    const { mount, goOffline, send, world } = await open({
      sync: [{ collection: 'messages', where: { rank: { gt: 9 } } }],
    });
    await goOffline();

    const { frames } = await mount({ context: { partial: true } });
    await send('add', 11);
    await world.settled();

    expect(frames).toEqual(['10', '11 10']);
  });

  it('tells a mounted query that another tab has cleared the data', async () => {
    const { mount, device, world } = await open();
    const { frames } = await mount();
    const other = device.openTab(everything).client;
    await other.synced();

    await other.clear();
    await world.settled();

    expect(frames.at(-1)).toContain('NOT_SYNCED');
  });

  describe('with the link alone', () => {
    async function openUnconnected() {
      const app = await open();
      const { ApolloClient, InMemoryCache, tidelineLink } = app.library;
      const link = tidelineLink(app.client);
      return { ...app, apollo: new ApolloClient({ cache: new InMemoryCache(), link, devtools: { enabled: false } }) };
    }

    // Apollo 3 gives a link no way to reach its instance.
    if (name === 'apollo-client-3')
      it('refuses each operation, and names the missing line', async () => {
        const { apollo } = await openUnconnected();

        await expect(apollo.query({ query: top })).rejects.toThrow('call connectApollo(client, apollo)');
        expect(apollo.cache.extract()).toEqual({});
      });
    else
      it('V25: keeps its first query live, and shows no former user', async () => {
        const { apollo, client, library, user, world, addElsewhere, warnings } = await openUnconnected();
        const observable = apollo.watchQuery({ query: top });
        observable.subscribe(() => undefined);
        await world.settled();
        await addElsewhere(11);
        expect(textOf(observable.getCurrentResult().data)).toBe('11 10 9');

        user.token = await tokenOf({ sub: 'bob' });
        expect(apollo.readQuery({ query: top })).toBeNull();
        await world.settled();

        expect(textOf(observable.getCurrentResult().data)).toBe('');
        expect(JSON.stringify(apollo.cache.extract())).not.toContain('rank":9');
        expect(library.connectApollo(client, apollo)).toBe(apollo);
        expect(warnings).toEqual([]);
      });
  });

  it('refuses other versions, and a second connection', async () => {
    const { apollo, client, library } = await open({});
    const connect = () => library.connectApollo(client, apollo);

    expect(connect).toThrow('connected already');
    for (apollo.version of ['3.13.9', '5.0.0']) expect(connect).toThrow(`3.14 to 4, not ${apollo.version}`);
  });
});
