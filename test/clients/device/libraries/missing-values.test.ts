/**
 * Offline, the device may lack a value. `quote` is non-null and `loud` is nullable, and both need the server. The
 * clients have `strictNonNull`, except in the tests that say "by default".
 */
import { join } from 'node:path';
import type { ApolloClient } from '@apollo/client';
import { type Exchange, Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { parse } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import {
  anyone,
  attachment,
  collection,
  defineCollections,
  int,
  reference,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { root } from '../../../tidy/source-files.ts';
import { type Bundle, bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import type { Artefacts } from '../../relay-artefacts.ts';
import { idOf, messageOf, openChat } from '../differential/chat.ts';
import { compileOperations } from '../differential/relay-operations.ts';
import type * as Exports from './apollo-exports.ts';

const listOf = (fields: string) =>
  `{ messages(where: { rank: { gt: 8 } }, orderBy: [{ rank: DESC }]) { nodes { id rank ${fields} } } }`;
const quoted = listOf('quote');
const ninth = '{ message(id: "m9") { id rank quote } }';
const add = 'mutation ($message: MessageCreateInput!) { createMessage(message: $message) { __typename } }';

const codeIn = (error: unknown) => /"code":"(\w+)"/.exec(JSON.stringify(error ?? null))?.[1];

/** Such as `10=q10 9=null NOT_SYNCED`. */
function textOf(data: unknown, error?: unknown): string {
  const rows = partsOf(data).flatMap(({ value }) => (valueAt(value, ['rank']) ? [Object(value)] : []));
  const texts = rows.map((row) => ('quote' in row ? `${row.rank}=${row.quote}` : row.rank));
  return [...texts, codeIn(error) ?? []].flat().join(' ');
}

function recorder() {
  const frames: string[] = [];
  const show = (text: string) => text === (frames.at(-1) ?? '') || frames.push(text);
  return { frames, show };
}

beforeEach(openWorld);

async function open(options: Partial<ClientOptions> = {}) {
  const site = await openChat(World.present);
  const token = await tokenOf({ sub: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token, server: site.at(0) });
  const openTab = () =>
    device.openTab({
      strictNonNull: true,
      waitFor: 'device',
      ...options,
      autoSync: true,
      sync: [{ collection: 'chats' }, { collection: 'messages' }],
    });
  const tab = openTab();
  await settled();
  async function goOffline() {
    device.goOffline();
    await settled();
  }
  async function goOnline() {
    device.goOnline();
    await settled();
  }
  return { tab, openTab, goOffline, goOnline };
}

const byDefault = { strictNonNull: undefined };

async function addRow(client: Client, rank: number) {
  await client.execute(add, { message: messageOf({ action: 'add', rank }) });
  await settled();
}

it('says of each value that the device lacks whether its field is non-null', async () => {
  const access = { read: anyone };
  const topics = { editor: reference('people') };
  const collections = defineCollections(
    { people: collection('Person', { name: string() }, { access }), topics: collection('Topic', topics, { access }) },
    {
      api: { generic: false, nonNull: true },
      extend(builder) {
        builder.queryField('motto', (t) => t.string({ resolve: () => 'motto' }));
        builder.queryField('news', (t) => t.string({ nullable: true, resolve: () => 'news' }));
        builder.objectFields('Topic', (t) => ({
          replies: t.stringList({ resolve: () => [] }),
          hint: t.string({ nullable: true, resolve: () => 'hint' }),
        }));
      },
    },
  );
  const server = (await World.present.openSite({ collections, settings: { ADMIN_SECRET: adminSecret } })).at(0);
  await upsert(server, 'people', { _id: 'ann' });
  await upsert(server, 'topics', { _id: 't1', editor: 'ann' });
  const device = await World.present.openDevice({ name: 'visitor', server });
  const { client } = device.openTab({ sync: [{ collection: 'topics' }] });
  await settled();
  device.goOffline();

  const { errors = [] } = await client.execute('{ motto news topic(id: "t1") { editor { name } replies hint } }');

  expect(errors.map(({ path, extensions }) => [path?.at(-1), extensions?.code, extensions?.nonNull])).toEqual([
    ['motto', 'NOT_SYNCED', true],
    ['news', 'NOT_SYNCED', undefined],
    ['editor', 'NOT_SYNCED', undefined],
    ['replies', 'NOT_SYNCED', true],
    ['hint', 'NOT_SYNCED', undefined],
  ]);
});

it('by default, marks no hole within an unsent row, attachment or reference, but each other one', async () => {
  const access = { read: anyone, create: anyone, update: anyone };
  const topics = { title: string(), editor: reference('people'), photo: attachment() };
  const collections = defineCollections(
    { people: collection('Person', { name: string() }, { access }), topics: collection('Topic', topics, { access }) },
    {
      extend(builder) {
        builder.objectField('Person', 'badge', (t) => t.string({ resolve: () => 'badge' }));
        builder.objectField('Topic', 'replies', (t) => t.stringList({ resolve: () => [] }));
      },
    },
  );
  const settings = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
  const server = (await World.present.openSite({ collections, settings })).at(0);
  for (const _id of ['ann', 'bob']) await upsert(server, 'people', { _id });
  for (const _id of ['renamed', 'reassigned']) await upsert(server, 'topics', { _id, editor: 'ann' });
  const device = await World.present.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const { client } = device.openTab({ sync: [{ collection: 'topics' }, { collection: 'people' }] });
  await settled();
  device.goOffline();
  const { id: photo } = await client.files.add(new Uint8Array([1, 2, 3]));
  const written = await client.execute(`mutation {
    renamed: updateTopic(id: "renamed", set: { title: "new" }) { __typename }
    reassigned: updateTopic(id: "reassigned", set: { editor: "bob", photo: "${photo}" }) { __typename }
    createTopic(topic: { _id: "created", editor: "ann" }) { __typename }
  }`);
  expect(written.errors).toBeUndefined();
  async function marksOf(id: string) {
    const { errors = [] } = await client.execute(`{ topic(id: "${id}") { editor { badge } photo { url } replies } }`);
    return Object.fromEntries(errors.map(({ path, extensions }) => [path?.at(-1), extensions?.nonNull === true]));
  }

  expect(await marksOf('renamed')).toEqual({ badge: true, replies: true });
  expect(await marksOf('reassigned')).toEqual({ badge: false, url: false, replies: true });
  expect(await marksOf('created')).toEqual({ badge: false, replies: false });
});

describe.each(['apollo-client-3', 'apollo-client-4', '@apollo/client'])('%s', (name) => {
  let load: Bundle<typeof Exports>;
  beforeAll(async () => {
    const build = { alias: { '@apollo/client': name }, absWorkingDir: join(root, 'test/clients') };
    load = await bundle('./test/clients/device/libraries/apollo-exports.ts', undefined, build);
  });

  function appOn({ client, page }: Awaited<ReturnType<typeof open>>['tab']) {
    const apollo = load(page.globals).createApolloClient(client, { devtools: { enabled: false } });
    async function mount(text: string, options: Partial<ApolloClient.WatchQueryOptions> = {}) {
      const { frames, show } = recorder();
      apollo.watchQuery({ query: parse(text), ...options }).subscribe({
        next: (result) => show(textOf(result.data, result.error ?? Reflect.get(result, 'errors'))),
        error: (error) => show(textOf(undefined, error)),
      });
      await settled();
      return { frames };
    }
    const ask = (text: string, errorPolicy?: 'all' | 'ignore') =>
      apollo.query({ query: parse(text), errorPolicy }).then(
        (result) => textOf(result.data, result.error ?? Reflect.get(result, 'errors')),
        (error) => textOf(undefined, error),
      );
    return { apollo, mount, ask };
  }

  it('reports a non-null value that the device never had as errorPolicy says', async () => {
    const { tab, goOffline } = await open();
    const { ask } = appOn(tab);
    await goOffline();

    expect(await ask(ninth)).toBe('NOT_SYNCED');
    expect(await ask(ninth, 'ignore')).toBe('');
    expect(await ask(ninth, 'all')).toBe('9=null NOT_SYNCED');
    expect(await ask(ninth)).toBe('NOT_SYNCED');
  });

  it('gives null without an error for a nullable value', async () => {
    const { tab, goOffline } = await open();
    await goOffline();

    expect(await appOn(tab).ask(listOf('loud'))).toBe('10 9');
  });

  it('by default, shows the rows beside a nullable root field that only the server has', async () => {
    const collections = defineCollections(
      { topics: collection('Topic', { rank: int() }, { access: { read: anyone } }) },
      {
        extend(builder) {
          builder.queryField('motto', (t) => t.string({ nullable: true, resolve: () => 'motto' }));
        },
      },
    );
    const server = (await World.present.openSite({ collections, settings: { ADMIN_SECRET: adminSecret } })).at(0);
    await upsert(server, 'topics', { rank: 1 });
    const device = await World.present.openDevice({ name: 'visitor', server });
    const tab = device.openTab({ sync: [{ collection: 'topics' }], autoSync: true });
    await settled();
    device.goOffline();
    await settled();

    expect(await appOn(tab).ask('{ motto topics { nodes { id rank } } }')).toBe('1');
  });

  it.each(['cache-first', 'cache-and-network', 'network-only', 'no-cache'] as const)(
    'fails a mounted %s list that was never loaded, although a write is unsent',
    async (fetchPolicy) => {
      const { tab, goOffline } = await open();
      await goOffline();
      await addRow(tab.client, 11);

      expect((await appOn(tab).mount(quoted, { fetchPolicy })).frames).toEqual(['NOT_SYNCED']);
    },
  );

  it('keeps the null of errorPolicy all from other queries', async () => {
    const { tab, goOffline, goOnline } = await open();
    const { mount } = appOn(tab);
    await goOffline();

    const lenient = await mount(ninth, { errorPolicy: 'all' });
    const strict = await mount('{ message(id: "m9") { quote rank id } }');
    expect(strict.frames).toEqual(['NOT_SYNCED']);
    await goOnline();

    expect(lenient.frames).toEqual(['9=null NOT_SYNCED', '9=q9']);
  });

  it.each(['cache-first', 'no-cache'] as const)(
    'keeps a %s list live, and shows a new row once it has its value',
    async (fetchPolicy) => {
      const { tab, goOffline, goOnline } = await open();
      const { frames } = await appOn(tab).mount(quoted, { fetchPolicy });
      await goOffline();

      await addRow(tab.client, 11);
      await tab.client.execute('mutation { removeMessage(id: "m9") { __typename } }');
      await settled();
      await goOnline();

      expect(frames).toEqual(['10=q10 9=q9', '10=q10', '11=q11 10=q10']);
    },
  );

  it.each(['cache-first', 'no-cache'] as const)(
    'by default, shows an unsent row with null in a %s list, also after a restart and by itself',
    async (fetchPolicy) => {
      const { tab, openTab, goOffline, goOnline } = await open(byDefault);
      const before = await appOn(tab).mount(quoted, { fetchPolicy });
      await goOffline();

      await addRow(tab.client, 11);
      await tab.close();
      const { mount, ask } = appOn(openTab());
      const after = await mount(quoted, { fetchPolicy });
      expect(await ask(`{ message(id: "${idOf(11)}") { id rank quote } }`)).toBe('11=null');
      expect(await ask('{ message(id: "m8") { id rank quote } }')).toBe('NOT_SYNCED');
      await goOnline();

      expect(before.frames).toEqual(['10=q10 9=q9', '11=null 10=q10 9=q9']);
      expect(after.frames).toEqual(['11=null 10=q10 9=q9', '11=q11 10=q10 9=q9']);
    },
  );

  it('by default, shows a row that its own mutation has returned with null', async () => {
    const { tab, goOffline, goOnline } = await open(byDefault);
    const { apollo, mount } = appOn(tab);
    const { frames } = await mount(quoted);
    await goOffline();

    await apollo.mutate({
      mutation: parse(`mutation ($message: MessageCreateInput!) {
        createMessage(message: $message) { message { id rank quote } } }`),
      variables: { message: messageOf({ action: 'add', rank: 11 }) },
    });
    await settled();
    await goOnline();

    expect(frames).toEqual(['10=q10 9=q9', '11=null 10=q10 9=q9', '11=q11 10=q10 9=q9']);
  });

  it('shows the new row in a list with the same arguments that needs no such value', async () => {
    const { tab, goOffline } = await open();
    const { mount } = appOn(tab);
    const plain = await mount(listOf(''));
    const { frames } = await mount(quoted);
    await goOffline();

    await addRow(tab.client, 11);

    expect([plain.frames, frames]).toEqual([['10 9', '11 10 9'], ['10=q10 9=q9']]);
  });

  it('shows the list after a restart with an unsent row', async () => {
    const { tab, openTab, goOffline } = await open();
    await appOn(tab).mount(quoted);
    await goOffline();
    await addRow(tab.client, 11);
    await tab.close();

    expect((await appOn(openTab()).mount(quoted)).frames).toEqual(['10=q10 9=q9']);
  });

  it.each([
    { guess: 'guessed', expected: '11=guessed 10=q10 9=q9' },
    { guess: undefined, expected: '10=q10 9=q9' },
  ])('takes the value of a new row only from an optimistic response: $guess', async ({ guess, expected }) => {
    const { tab, goOffline } = await open();
    const { apollo, mount } = appOn(tab);
    const { frames } = await mount(quoted);
    await goOffline();
    const message = { __typename: 'Message', id: idOf(11), rank: 11, quote: guess };

    await apollo.mutate({
      mutation: parse(`mutation ($message: MessageCreateInput!) {
        createMessage(message: $message) { message { id rank quote } } }`),
      variables: { message: messageOf({ action: 'add', rank: 11 }) },
      ...(guess && { optimisticResponse: { createMessage: { __typename: 'MessagePayload', message } } }),
      update(cache, { data }) {
        cache.updateQuery<object>({ query: parse(quoted) }, (list) => {
          const nodes = [valueAt(data, ['createMessage', 'message']), valueAt(list, ['messages', 'nodes'])].flat();
          return { messages: { __typename: 'MessageConnection', nodes } };
        });
      },
    });
    await settled();

    expect(frames.at(-1)).toBe(expected);
    expect(frames.join()).not.toContain('null');
  });

  it("keeps the null in a queued mutation's result from a query", async () => {
    const { tab, goOffline } = await open();
    const { apollo, mount, ask } = appOn(tab);
    await ask('{ message(id: "m9") { id rank } }');
    await goOffline();

    await apollo.mutate({
      mutation: parse('mutation { updateMessage(id: "m9", increment: { votes: 1 }) { message { id quote } } }'),
    });

    expect((await mount(ninth)).frames).toEqual(['NOT_SYNCED']);
  });

  it('keeps the values of a row that a new row pushes into an earlier page', async () => {
    const { tab, goOffline } = await open();
    const { apollo } = appOn(tab);
    const query = parse(`query ($before: String) { messages(orderBy: [{ rank: ASC }], last: 2, before: $before) {
      nodes { id rank quote } pageInfo { startCursor hasPreviousPage } } }`);
    const { frames, show } = recorder();
    const observable = apollo.watchQuery({ query });
    observable.subscribe(({ data, error }) => show(textOf(data, error)));
    await settled();
    const before = valueAt(observable.getCurrentResult().data, ['messages', 'pageInfo', 'startCursor']);
    await observable.fetchMore({ variables: { before } });
    await settled();
    await goOffline();

    await addRow(tab.client, 11);

    expect(frames).toEqual(['9=q9 10=q10', '7=q7 8=q8 9=q9 10=q10']);
  });
});

describe.each<[string, () => Exchange[]]>([
  ['no cache', () => []],
  ['Graphcache', () => [graphcache({})]],
])('urql with %s', (_, cachesOf) => {
  async function mount(client: Client, text: string) {
    const urql = new Urql({ url: '/graphql', exchanges: [...cachesOf(), tidelineExchange(client)] });
    const { frames, show } = recorder();
    urql.query(text, {}).subscribe(({ data, error }) => show(textOf(data, error?.graphQLErrors[0]?.extensions)));
    await settled();
    return frames;
  }

  it('has an error for a list that was never loaded, although a write is unsent', async () => {
    const { tab, goOffline } = await open();
    await goOffline();
    await addRow(tab.client, 11);

    expect(await mount(tab.client, quoted)).toEqual([expect.stringMatching(/NOT_SYNCED$/)]);
  });

  it('keeps a list live, and shows a new row once it has its value', async () => {
    const { tab, goOffline, goOnline } = await open();
    const frames = await mount(tab.client, quoted);
    await goOffline();

    await addRow(tab.client, 11);
    await tab.client.execute('mutation { removeMessage(id: "m9") { __typename } }');
    await settled();
    await goOnline();

    expect(frames).toEqual(['10=q10 9=q9', '10=q10', '11=q11 10=q10']);
  });

  it('by default, shows an unsent row with null and no error', async () => {
    const { tab, goOffline, goOnline } = await open(byDefault);
    const frames = await mount(tab.client, quoted);
    await goOffline();

    await addRow(tab.client, 11);
    await goOnline();

    expect(frames).toEqual(['10=q10 9=q9', '11=null 10=q10 9=q9', '11=q11 10=q10 9=q9']);
  });
});

describe('Relay', () => {
  let artefacts: Artefacts;
  beforeAll(async () => {
    artefacts = await compileOperations();
  });
  afterAll(() => artefacts[Symbol.asyncDispose]());

  function mount(client: Client) {
    const environment = createRelayEnvironment(client);
    const request = artefacts.request('AppQuotedQuery');
    const operation = relay.createOperationDescriptor(request, {});
    environment.retain(operation);
    return {
      fetch: () => relay.fetchQuery(environment, request, {}).toPromise().then(textOf, codeIn),
      shown: () => textOf(environment.lookup(operation.fragment).data),
    };
  }

  it('fails a query with a non-null value that the device never had, and stores no null', async () => {
    const { tab, goOffline } = await open();
    await goOffline();
    const { fetch, shown } = mount(tab.client);

    expect(await World.present.within(10_000, fetch())).toBe('NOT_SYNCED');
    await settled();

    expect(shown()).toBe('');
  });

  it('keeps a list live, and shows a new row once it has its value', async () => {
    const { tab, goOffline, goOnline } = await open();
    const { shown } = mount(tab.client);
    await settled();
    await goOffline();

    await addRow(tab.client, 11);
    await tab.client.execute('mutation { removeMessage(id: "m9") { __typename } }');
    await settled();
    expect(shown()).toMatch(/^10=q10 8=q8 /);
    await goOnline();

    expect(shown()).toMatch(/^11=q11 10=q10 8=q8 /);
  });

  it('by default, shows an unsent row with null', async () => {
    const { tab, goOffline } = await open(byDefault);
    const { shown } = mount(tab.client);
    await settled();
    await goOffline();

    await addRow(tab.client, 11);

    expect(shown()).toMatch(/^11=null 10=q10 9=q9 /);
  });
});
