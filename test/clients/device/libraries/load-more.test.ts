/** "Load more" on a connection, without any setting and beside the settings that apps have. */
import { join } from 'node:path';
import type { ApolloClient, FieldPolicy } from '@apollo/client';
import { Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { relayPagination } from '@urql/exchange-graphcache/extras';
import { parse } from 'graphql';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { root } from '../../../tidy/source-files.ts';
import { type Bundle, bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { messageOf, openChat, writeAt } from '../differential/chat.ts';
import type * as Exports from './apollo-exports.ts';

const selections = {
  nodes: 'nodes { id rank }',
  edges: 'edges { cursor node { id rank } }',
  both: 'nodes { id rank } edges { node { id rank } }',
  'aliased nodes without ids': 'rows: nodes { rank }',
};
const pageInfo = 'pageInfo { startCursor endCursor hasNextPage hasPreviousPage }';
const forward = 'orderBy: [{ rank: DESC }], first: 4, after: $cursor';
const backward = 'orderBy: [{ rank: ASC }], last: 4, before: $cursor';
const add = 'mutation ($message: MessageCreateInput!) { createMessage(message: $message) { __typename } }';

const rootQuery = (rows: string, range = forward) =>
  `query ($cursor: String) { messages(${range}) { ${rows} ${pageInfo} } }`;
const nestedQuery = (rows: string, range: string) => `query ($cursor: String) { chat(id: "ours") { id ...Rows } }
  fragment Rows on Chat { messages(${range}) { ${rows} ${pageInfo} } }`;

const infoOf = (data: unknown) => Object(partsOf(data).find(({ path }) => path.at(-1) === 'pageInfo')?.value);

/** The ranks in each list of the data. Equal lists count once. */
function textOf(data: unknown): string {
  const lists = partsOf(data).flatMap(({ value }) => (Array.isArray(value) ? [value] : []));
  const rankOf = (row: unknown) => valueAt(row, ['rank']) ?? valueAt(row, ['node', 'rank']);
  return [...new Set(lists.map((rows) => rows.map(rankOf).join(' ')))].join(' | ');
}

beforeEach(openWorld);

async function open() {
  const site = await openChat(World.present);
  const token = await tokenOf({ sub: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token, server: site.at(0) });
  const tab = device.openTab({ sync: [{ collection: 'chats' }, { collection: 'messages' }] });
  await settled();
  async function addElsewhere(rank: number) {
    await writeAt(site, { action: 'add', rank });
    await settled();
  }
  return { ...tab, device, addElsewhere };
}

describe.each(['apollo-client-3', 'apollo-client-4', '@apollo/client'])('%s', (name) => {
  let load: Bundle<typeof Exports>;
  beforeAll(async () => {
    const build = { alias: { '@apollo/client': name }, absWorkingDir: join(root, 'test/clients') };
    load = await bundle('./test/clients/device/libraries/apollo-exports.ts', undefined, build);
  });

  interface Setup extends Partial<ApolloClient.WatchQueryOptions> {
    policyOf?(library: typeof Exports): FieldPolicy;
  }

  async function mount(text: string, { policyOf, ...options }: Setup = {}) {
    const tab = await open();
    const library = load(tab.page.globals);
    const fields = { ...(policyOf && { messages: policyOf(library) }) };
    const cache = new library.InMemoryCache({ typePolicies: { Query: { fields }, Chat: { fields } } });
    const apollo = library.createApolloClient(tab.client, { cache, devtools: { enabled: false } });
    const observable = apollo.watchQuery({ query: parse(text), ...options });
    const frames: string[] = [];
    let shown: unknown;
    observable.subscribe(({ data }) => {
      shown = data ?? shown;
      if (textOf(shown) !== (frames.at(-1) ?? '')) frames.push(textOf(shown));
    });
    await settled();
    const variables = () => ({ cursor: infoOf(shown)[text.includes('before:') ? 'startCursor' : 'endCursor'] });
    async function more(options: Pick<Parameters<typeof observable.fetchMore>[0], 'updateQuery'> = {}) {
      await observable.fetchMore({ variables: variables(), ...options });
      await settled();
    }
    return { ...tab, observable, frames, variables, more, info: () => infoOf(shown) };
  }

  const policies = {
    'no policy': undefined,
    relayStylePagination: (library: typeof Exports) => library.relayStylePagination(['where']),
  };

  describe.each(Object.entries(policies))('with %s', (_, policyOf) => {
    describe.each(Object.entries(selections))('and %s', (_, rows) => {
      it.each([
        { place: 'root', queryOf: rootQuery, range: forward },
        { place: 'nested', queryOf: nestedQuery, range: backward },
      ])('adds pages to a $place list by $range, also offline, and keeps them live', async ({ queryOf, range }) => {
        const app = await mount(queryOf(rows, range), { policyOf });

        await app.more();
        await app.addElsewhere(11);
        app.device.goOffline();
        await app.more();
        await app.client.execute(add, { message: messageOf({ action: 'add', rank: 12 }) });
        await settled();

        const expected = ['10 9 8 7', '10 9 8 7 6 5 4 3', '11 10 9 8 7 6 5 4 3', '11 10 9 8 7 6 5 4 3 2 1'];
        const inOrder = (text: string) => (range === forward ? text : text.split(' ').reverse().join(' '));
        expect(app.frames).toEqual([...expected, '12 11 10 9 8 7 6 5 4 3 2 1'].map(inOrder));
        expect(app.info()).toMatchObject({ hasNextPage: false, hasPreviousPage: false });
      });
    });
  });

  it.each(['no-cache', 'network-only', 'cache-and-network'] as const)('adds pages under %s', async (fetchPolicy) => {
    const app = await mount(rootQuery(selections.nodes), { fetchPolicy });

    await app.more();
    await app.addElsewhere(11);

    expect(app.frames).toEqual(['10 9 8 7', '10 9 8 7 6 5 4 3', '11 10 9 8 7 6 5 4 3']);
  });

  it.each(Object.entries(selections))('adds a page of %s once, if it is asked for twice', async (_, rows) => {
    const app = await mount(rootQuery(rows));

    await Promise.all([app.more(), app.more()]);

    expect(app.frames).toEqual(['10 9 8 7', '10 9 8 7 6 5 4 3']);
  });

  const appended = (list: unknown, page: unknown) => ({
    ...Object(page),
    nodes: [valueAt(list, ['nodes']) ?? [], valueAt(page, ['nodes'])].flat(),
  });

  it("leaves the pages to the app's own policy", async () => {
    const app = await mount(rootQuery(selections.nodes), { policyOf: () => ({ keyArgs: false, merge: appended }) });

    await app.more();
    await app.addElsewhere(11);

    expect(app.frames).toEqual(['10 9 8 7', '10 9 8 7 6 5 4 3', '11 10 9 8 7 6 5 4 3']);
  });

  it('leaves the pages to an app that collects their rows itself, as under Apollo alone', async () => {
    const app = await mount(rootQuery(selections.nodes));

    const second = await app.observable.fetchMore({ variables: app.variables() });
    const collected = [textOf(second.data)];
    await settled();
    expect(app.frames.at(-1)).toBe('10 9 8 7');
    const framesBefore = app.frames.length;
    const third = await app.observable.fetchMore({ variables: { cursor: infoOf(second.data).endCursor } });
    collected.push(textOf(third.data));
    await app.addElsewhere(11);

    expect(collected).toEqual(['6 5 4 3', '2 1']);
    expect(app.frames.slice(framesBefore)).toEqual(['11 10 9 8']);
  });

  it('adds a page whose size and pageInfo the app reads, and with a policy also one whose rows it reads', async () => {
    const plain = await mount(rootQuery(selections.nodes));
    const withPolicy = await mount(rootQuery(selections.nodes), { policyOf: policies.relayStylePagination });

    const { data } = await plain.observable.fetchMore({ variables: plain.variables() });
    expect(valueAt(data, ['messages', 'nodes', 'length'])).toBe(4);
    expect(valueAt(data, ['messages', 'pageInfo', 'hasNextPage'])).toBe(true);
    const page = await withPolicy.observable.fetchMore({ variables: withPolicy.variables() });
    expect(textOf(page.data)).toBe('6 5 4 3');
    await settled();

    for (const { frames } of [plain, withPolicy]) expect(frames).toEqual(['10 9 8 7', '10 9 8 7 6 5 4 3']);
  });

  it("leaves the pages to the app's own updateQuery", async () => {
    const app = await mount(rootQuery(selections.nodes));

    await app.more({
      updateQuery: (list, { fetchMoreResult }) => ({
        messages: appended(valueAt(list, ['messages']), valueAt(fetchMoreResult, ['messages'])),
      }),
    });

    expect(app.frames).toEqual(['10 9 8 7', '10 9 8 7 6 5 4 3']);
  });

  it("lets the app's own policy replace the page", async () => {
    const app = await mount(rootQuery(selections.nodes), { policyOf: () => ({ keyArgs: false, merge: false }) });

    await app.more();

    expect(app.frames).toEqual(['10 9 8 7', '6 5 4 3']);
  });

  it('replaces the page if the app changes its variable', async () => {
    const app = await mount(rootQuery(selections.nodes));

    for (const variables of [app.variables(), { cursor: undefined }]) {
      await app.observable.reobserve({ variables });
      await settled();
    }

    expect(app.frames).toEqual(['10 9 8 7', '6 5 4 3', '10 9 8 7']);
  });
});

it.each(['nodes', 'edges', 'both'] as const)("joins live pages of %s by Graphcache's relayPagination", async (rows) => {
  const { client, device, addElsewhere } = await open();
  const cache = graphcache({ resolvers: { Query: { messages: relayPagination() } } });
  const urql = new Urql({ url: '/graphql', exchanges: [cache, tidelineExchange(client)] });
  let shown: unknown;
  let mounted: { unsubscribe(): void } | undefined;
  async function more() {
    mounted?.unsubscribe();
    mounted = urql.query(rootQuery(selections[rows]), { cursor: infoOf(shown).endCursor }).subscribe(({ data }) => {
      shown = data;
    });
    await settled();
  }

  await more();
  await more();
  await addElsewhere(11);
  expect(textOf(shown)).toBe('11 10 9 8 7 6 5 4 3');
  device.goOffline();
  await more();

  expect(textOf(shown)).toBe('11 10 9 8 7 6 5 4 3 2 1');
});
