/** What works under plain urql or Relay, and needs a schema with more than the stories have. */
import { type Exchange, type OperationResult, Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { simplePagination } from '@urql/exchange-graphcache/extras';
import { GraphQLError } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { collection, defineCollections, int, signedIn } from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import { schemaOf } from '../libraries/schema.ts';

const collections = defineCollections(
  { posts: collection('Post', { rank: int({ index: true }) }, { access: { read: signedIn, create: signedIn } }) },
  {
    extend(builder, { reader }) {
      builder.objectField('Post', 'loud', (t) =>
        t.string({ resolve: ({ rank }) => new Promise<string>((resolve) => setTimeout(resolve, 50, `${rank}!`)) }),
      );
      builder.queryFields((t) => ({
        feed: t.field({
          type: ['Post'],
          args: { skip: t.arg.int({ required: true }), limit: t.arg.int({ required: true }) },
          resolve: (_, { skip, limit }, context) =>
            reader(context).find('posts', { orderBy: [{ rank: 'ASC' }], offset: skip, first: limit }),
        }),
        secret: t.string({
          resolve(_, __, { principal }) {
            if (principal.subject === 'ann') return 'of ann';
            throw new GraphQLError('only for ann', { extensions: { code: 'NOT_ANN' } });
          },
        }),
      }));
    },
  },
);

const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const plain = 'query AppPlainQuery { posts(orderBy: [{ rank: ASC }]) { nodes { id rank } } }';
const loud = 'query AppLoudQuery { posts(orderBy: [{ rank: ASC }]) { nodes { id rank loud } } }';
const secret = 'query AppSecretQuery { secret }';
const add = 'mutation { createPost(post: { rank: 7 }) { __typename } }';
const ranksIn = (data: unknown) => partsOf(data).flatMap(({ value }) => valueAt(value, ['rank']) ?? []);

let artefacts: Artefacts;
beforeAll(async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections, settings });
  const schema = await schemaOf(site.at(0));
  artefacts = await world.outside(() => compileRelay('App', schema, [plain, loud, secret]));
});
afterAll(() => artefacts[Symbol.asyncDispose]());
beforeEach(openWorld);

async function open(options: Partial<ClientOptions>) {
  const site = await World.present.openSite({ collections, settings });
  const server = site.at(0);
  for (const rank of [1, 2, 3, 4, 5, 6]) await upsert(server, 'posts', { _id: `p${rank}`, rank });
  const device = await World.present.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  device.line.delay(100);
  const { client } = device.openTab({ waitFor: 'device', ...options });
  await settled();
  return { server, device, client };
}

describe('urql', () => {
  const urqlOn = (client: Client, ...own: Exchange[]) =>
    new Urql({ url: '/graphql', exchanges: [...own, tidelineExchange(client)] });

  it.each([
    { cache: 'no cache', isOnline: true },
    { cache: 'no cache', isOnline: false },
    { cache: 'Graphcache', isOnline: true },
    { cache: 'Graphcache', isOnline: false },
  ])('fails no list for a value that a new row lacks, with $cache, online: $isOnline', async (setup) => {
    const { device, client } = await open({ autoSync: true });
    const urql = urqlOn(client, ...(setup.cache === 'Graphcache' ? [graphcache({})] : []));
    const results: OperationResult[] = [];
    urql.query(loud, {}).subscribe((result) => results.push(result));
    await settled();
    if (!setup.isOnline) device.goOffline();

    await urql.mutation(add, {});
    await settled();

    expect(results.flatMap(({ error }) => error ?? [])).toEqual([]);
    expect(ranksIn(results.at(-1)?.data)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  it('fails no list whose only row is new, but one that the user has never seen', async () => {
    const { device, client } = await open({ autoSync: true, sync: [{ collection: 'posts' }] });
    const urql = urqlOn(client);
    const results: OperationResult[] = [];
    const newest = '{ posts(where: { rank: { gt: 6 } }) { nodes { id rank loud } } }';
    urql.query(newest, {}).subscribe((result) => results.push(result));
    await settled();
    device.goOffline();
    expect((await urql.query(loud, {})).error).toBeDefined();

    await urql.mutation(add, {});
    await settled();

    expect(results.flatMap(({ error }) => error ?? [])).toEqual([]);
    expect(ranksIn(results.at(-1)?.data)).toEqual([7]);
  });

  it('shows a new row without its value once the line is lost', async () => {
    const { device, client } = await open({ autoSync: true });
    const urql = urqlOn(client);
    let data: unknown;
    urql.query(loud, {}).subscribe((result) => {
      data = result.data;
    });
    await settled();

    await urql.mutation(add, {});
    await pass(50);
    expect(ranksIn(data)).not.toContain(7);
    device.goOffline();
    await pass(5_000);

    expect(valueAt(data, ['posts', 'nodes', -1])).toMatchObject({ rank: 7, loud: null });
  });

  it('gives no hole to a query that is mounted while a new row is on its way', async () => {
    const { client } = await open({ autoSync: true, sync: [{ collection: 'posts' }] });
    const urql = urqlOn(client);
    const results: unknown[] = [];
    urql.query(loud, {}).subscribe(({ data }) => results.push(data));

    await pass(150);
    await urql.mutation(add, {});
    await settled();

    expect(JSON.stringify(results)).not.toContain('"loud":null');
    expect(ranksIn(results.at(-1))).toContain(7);
  });

  it('loses no row between the pages of simplePagination', async () => {
    const { server, client } = await open({});
    const urql = urqlOn(client, graphcache({ resolvers: { Query: { feed: simplePagination() } } }));
    const feed = 'query ($skip: Int!) { feed(skip: $skip, limit: 2) { id rank } }';
    let data: unknown;
    for (const skip of [0, 2, 4]) {
      const mounted = urql.query(feed, { skip }).subscribe((result) => {
        data = result.data;
      });
      await settled();
      if (skip < 4) mounted.unsubscribe();
    }

    await asAdmin(server, 'mutation { removePost(id: "p1") { __typename } }');
    await settled();

    expect(ranksIn(data)).toEqual([2, 3, 4, 5, 6]);
  });
});

describe('Relay', () => {
  function mount(environment: relay.Environment, name: string) {
    const operation = relay.createOperationDescriptor(artefacts.request(name), {});
    environment.retain(operation);
    return () => environment.lookup(operation.fragment);
  }

  it.each(['AppPlainQuery', 'AppLoudQuery'])('gives a shared list no row that lacks fields (%s)', async (first) => {
    const { server, client } = await open({ sync: [{ collection: 'posts' }] });
    const environment = createRelayEnvironment(client);
    mount(environment, first);
    const snapshots = [mount(environment, 'AppPlainQuery'), mount(environment, 'AppLoudQuery')];
    await settled();

    await upsert(server, 'posts', { rank: 7 });
    for (let step = 0; step < 400; step += 1) {
      await pass(1);
      expect(snapshots.map((snapshot) => snapshot().isMissingData)).toEqual([false, false]);
    }

    await settled();
    for (const snapshot of snapshots) expect(ranksIn(snapshot().data)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  it('gives an empty shared list no new row that lacks fields', async () => {
    const { server, client } = await open({ autoSync: true, sync: [{ collection: 'posts' }] });
    for (const rank of [1, 2, 3, 4, 5, 6])
      await asAdmin(server, `mutation { removePost(id: "p${rank}") { __typename } }`);
    await settled();
    const environment = createRelayEnvironment(client);
    const snapshot = mount(environment, 'AppLoudQuery');
    mount(environment, 'AppPlainQuery');
    await settled();

    await client.execute(add);
    await pass(50);
    expect(snapshot().isMissingData).toBe(false);

    await settled();
    expect(valueAt(snapshot().data, ['posts', 'nodes'])).toMatchObject([{ rank: 7, loud: '7!' }]);
  });

  it('V25: fails a mounted query that the server refuses to the next user', async () => {
    const { device, client } = await open({});
    const environment = createRelayEnvironment(client);
    mount(environment, 'AppSecretQuery');
    await settled();

    device.token = await tokenOf({ sub: 'bob' });
    await client.connection.user();
    const refetched = relay.fetchQuery(environment, artefacts.request('AppSecretQuery'), {}).toPromise();

    await expect(World.present.within(10_000, refetched)).rejects.toThrow('only for ann');
    expect(relay.RelayFeatureFlags.ENABLE_RELAY_OPERATION_TRACKER_SUSPENSE).toBe(false);
  });
});
