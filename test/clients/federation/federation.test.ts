/** Apollo's composition, and Hive Gateway in front of a site and of another subgraph. */
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { join } from 'node:path';
import { composeServices } from '@apollo/composition';
import { buildSchema as buildFromText, parse } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import type { Extend } from '../../../definitions/extension.ts';
import * as t from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { subgraphSdl } from '../../../schema/subgraph-sdl.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { eventReader } from '../../servers/event-reader.ts';
import { clientOf } from '../../servers/tideline.ts';
import { asAdmin, closedSite, type Member, upsert } from '../adapters/members.ts';
import { openSite, type Site } from '../device/real-site.ts';
import { Device, newMember, replicated } from '../device/site.ts';
import { blog } from './collections.ts';
import { reviews, reviewsSdl } from './reviews.ts';

type Gateway = RequestListener & { dispose(): Promise<void> };

// Its types add members to those of graphql, for all files that the compiler reads. It does not follow a variable.
const runtime = '@graphql-hive/gateway-runtime';
const createGatewayRuntime: (options: object) => Gateway = (await import(runtime)).createGatewayRuntime;

function sdlOf(source: object): string {
  const definitions = checkDefinitions(source);
  return subgraphSdl(buildSchema(definitions), definitions);
}

const compose = (sdls: Readonly<Record<string, string>>, urls: Readonly<Record<string, string>> = {}) =>
  composeServices(Object.entries(sdls).map(([name, sdl]) => ({ name, url: urls[name] ?? '', typeDefs: parse(sdl) })));

const errorsOf = (sdls: Readonly<Record<string, string>>) => compose(sdls).errors?.map(({ message }) => message) ?? [];

describe.each([{}, { generic: true, nonNull: false }])('with api: %o, the subgraph', (api) => {
  const site = sdlOf(t.defineCollections(blog, { federation: true, api }));
  const products = { products: t.collection('Product', { photo: t.attachment(), madeOn: t.date() }) };

  it('composes with one that extends Post, and is a valid schema by itself', () => {
    expect(errorsOf({ site, reviews: reviewsSdl })).toEqual([]);
    expect(buildFromText(site).getType('Post')).toBeDefined();
  });

  it('composes with one that names posts by their global id, and takes over node', () => {
    const nodes = `extend schema @link(url: "https://specs.apollo.dev/federation/v2.4", import: ["@key", "@override"])
      interface Node { id: ID! }
      type Post implements Node @key(fields: "id") { id: ID! }
      type Query { node(id: ID!): Node @override(from: "site") }`;
    expect(errorsOf({ site, nodes })).toEqual([]);
  });

  it('composes with that of another site, unless both have the built-in fields', () => {
    const shop = (builtIn: boolean) => sdlOf(t.defineCollections(products, { federation: { builtIn } }));
    expect(errorsOf({ site, shop: shop(false), reviews: reviewsSdl })).toEqual([]);
    expect(errorsOf({ site, shop: shop(true) })).toContainEqual(expect.stringContaining('"Query.node"'));
  });
});

it('a subgraph with nothing but a custom query composes', () => {
  const extend: Extend<Record<never, never>> = (builder) =>
    builder.queryField('now', (t) => t.int({ resolve: () => 0 }));
  const site = sdlOf(t.defineCollections({}, { federation: { builtIn: false }, extend }));
  expect(errorsOf({ site })).toEqual([]);
});

describe('a gateway', () => {
  let site: Site;
  let gateway: Gateway;
  let url: string;
  let ann: Member;
  let bob: Member;
  let eve: Member;
  const servers: Server[] = [];

  async function listen(listener: RequestListener): Promise<string> {
    const server = createServer(listener).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    return `http://127.0.0.1:${Object(server.address()).port}`;
  }

  async function ask(member: Member | undefined, query: string) {
    const { data, errors } = await clientOf(url).ask(query, {}, member && bearer(member.token));
    return { data, codes: errors.map(({ extensions }) => extensions.code) };
  }

  beforeAll(async () => {
    const collections = join(import.meta.dirname, 'collections.ts');
    site = await openSite({ ...closedSite, COLLECTIONS: collections, INTROSPECTION: 'admin' });
    const [first, second] = site.replicas;
    [ann, bob, eve] = [await newMember('ann'), await newMember('bob'), await newMember('eve')];
    for (const [team, { name }] of [['red', ann] as const, ['red', bob] as const, ['blue', eve] as const]) {
      await upsert(first, 'teams', { _id: team });
      await upsert(first, 'memberships', { _id: name, team, user: name });
    }
    const post = 'upsertPost(post: { _id: "p", team: "red", title: "Tides", notes: "draft" }) { __typename }';
    await first.ask(`mutation { ${post} }`, {}, bearer(ann.token));
    await replicated(site);

    const { sdl } = Object(await asAdmin(first, '{ _service { sdl } }'))._service;
    const urls = { site: `${second.url}/graphql`, reviews: `${await listen(reviews)}/graphql` };
    gateway = createGatewayRuntime({
      supergraph: compose({ site: sdl, reviews: reviewsSdl }, urls).supergraphSdl ?? '',
      logging: false,
      propagateHeaders: {
        fromClientToSubgraphs: ({ request }: { request: Request }) => ({
          authorization: request.headers.get('authorization'),
        }),
      },
    });
    url = await listen(gateway);
  });
  afterAll(async () => {
    await gateway?.dispose();
    for (const server of servers) server.close().closeAllConnections();
    await site?.[Symbol.asyncDispose]();
  });

  it('resolves the posts that another subgraph names under the rules of the caller', async () => {
    const query = '{ reviews(of: ["none", "p"]) { nodes { post { author notes } } } }';
    const postsOf = async (member: Member | undefined) => {
      const { data, codes } = await ask(member, query);
      return [...codes, ...Object(data).reviews.nodes.map(({ post }: { post: unknown }) => post)];
    };
    const unknown = { author: null, notes: null };
    expect(await postsOf(ann)).toEqual([unknown, { author: ann.name, notes: 'draft' }]);
    expect(await postsOf(bob)).toEqual([unknown, { author: ann.name, notes: null }]);
    expect(await postsOf(eve)).toEqual([unknown, unknown]);
    expect(await postsOf(undefined)).toEqual([unknown, unknown]);
  });

  it('adds the fields of another subgraph to a query', async () => {
    expect(await ask(bob, '{ viewer { subject } post(id: "p") { title stars byline } }')).toEqual({
      data: { viewer: { subject: bob.name }, post: { title: 'Tides', stars: 5, byline: `by ${ann.name}` } },
      codes: [],
    });
  });

  it('passes a mutation, and its refusal', async () => {
    const mutation = 'mutation { upsertPost(post: { team: "blue", title: "Waves" }) { post { title stars } } }';
    expect((await ask(eve, mutation)).data).toEqual({ upsertPost: { post: { title: 'Waves', stars: 5 } } });
    expect((await ask(bob, mutation)).codes).toEqual(['FORBIDDEN']);
  });

  it('passes a subscription, with the writes at another replica, until the member leaves the team', async () => {
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { accept: 'text/event-stream', 'content-type': 'application/json', ...bearer(bob.token) },
      body: JSON.stringify({ query: 'subscription { posts { nodes { title stars } } }' }),
    });
    await using events = eventReader(response.body);
    const next = async () => JSON.parse((await events.next('data: {')).replace(/^.*?data: /s, ''));
    const showing = (...titles: string[]) => ({
      data: { posts: { nodes: titles.map((title) => ({ title, stars: 5 })) } },
    });

    expect(await next()).toEqual(showing('Tides'));
    await upsert(site.replicas[0], 'posts', { _id: 'hidden', team: 'blue', title: 'Hidden' });
    await upsert(site.replicas[0], 'posts', { _id: 'q', team: 'red', title: 'Ebb' });
    expect(await next()).toEqual(showing('Tides', 'Ebb'));
    await asAdmin(site.replicas[0], `mutation { remove(collection: "memberships", id: "${bob.name}") { ids } }`);
    expect(await next()).toEqual(showing());
  });

  it('is not needed by a device, nor given the schema without the secret', async () => {
    await using device = await Device.open(ann, ...site.replicas);
    const client = await device.syncedTab({ sync: [{ collection: 'posts' }], optimistic: {} });
    device.goOffline();
    expect((await client.execute('{ post(id: "p") { title } }')).data).toEqual({ post: { title: 'Tides' } });

    const service = (token: string) =>
      site.replicas[0].ask('{ ...own } fragment own on Query { one: _service { sdl } }', {}, bearer(token));
    expect((await service(ann.token)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    expect((await service(adminSecret)).errors).toEqual([]);
  });
});
