/** A mutation is committed, queued or failed. A queued one never looks like a failure, so nobody makes it twice. */
import { join } from 'node:path';
import { type Exchange, Client as Urql } from '@urql/core';
import { cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { parse } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions, LogEntry } from '../../../../clients/client/api/types.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import {
  anyone,
  collection,
  counter,
  defineCollections,
  int,
  type MutationTools,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret } from '../../../server/identity/tokens.ts';
import { root } from '../../../tidy/source-files.ts';
import type { Tab } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import type * as ApolloExports from '../libraries/apollo-exports.ts';
import { schemaOf } from '../libraries/schema.ts';
import { openQueuingField, write } from '../lines/field.ts';

const access = { read: anyone, create: anyone, update: anyone };
const stored = {
  topics: collection('Topic', { title: string(), number: int(), votes: counter() }, { access }),
  jobs: collection('Job', { votes: counter() }, { access }),
};

type Tools = MutationTools<typeof stored>;

/** Only the server gives a topic its number, so `num` fails on the device for a new one. */
const resolvers = {
  Topic: { num: ({ number }: { readonly number: number | null }) => number as number },
  Mutation: {
    bump: (_: unknown, { id }: { id: string }, { get, update }: Tools) =>
      get('jobs', id) ? update('jobs', id, { increment: { votes: 1 } }) : null,
  },
};

const collections = defineCollections(stored, {
  extend(builder, { shared }) {
    builder.objectField('Topic', 'num', (t) => t.int({ resolve: shared(resolvers.Topic.num) }));
    builder.objectField('Topic', 'loud', (t) => t.string({ resolve: ({ title }) => `${title}!` }));
    const args = builder.args((arg) => ({ id: arg.id({ required: true }) }));
    builder.mutationField('bump', (t) =>
      t.field({ type: 'Job', nullable: true, args, resolve: shared(resolvers.Mutation.bump) }),
    );
  },
});

const operations = {
  AppLoudQuery: 'query AppLoudQuery { topic(id: "t") { id loud } }',
  AppBumpMutation: 'mutation AppBumpMutation { bump(id: "j") { id votes } }',
  AppCreateMutation:
    'mutation AppCreateMutation { createTopic(topic: { _id: "new", number: null }) { topic { id num } } }',
  AppVoteMutation: 'mutation AppVoteMutation { updateTopic(id: "t", increment: { votes: 1 }) { topic { id loud } } }',
  AppJobMutation: 'mutation AppJobMutation { job: updateJob(id: "j", increment: { votes: 1 }) { job { id votes } } }',
};
type Name = keyof typeof operations;

const openSite = (world: World) => world.openSite({ collections, settings: { ADMIN_SECRET: adminSecret } });

let artefacts: Artefacts;
beforeAll(async () => {
  await using world = await World.open();
  const schema = await schemaOf((await openSite(world)).at(0));
  artefacts = await world.outside(() => compileRelay('App', schema, Object.values(operations)));
});
afterAll(() => artefacts[Symbol.asyncDispose]());

async function open(options: Partial<ClientOptions> = {}) {
  const world = World.present;
  const server = (await openSite(world)).at(0);
  await upsert(server, 'topics', { _id: 't', title: 'old', number: 1 });
  await upsert(server, 'jobs', { _id: 'j' });
  const device = await world.openDevice({ name: 'visitor', server });
  const tab = device.openTab({ sync: [{ collection: 'topics' }], resolvers, waitFor: 'device', ...options });
  await tab.client.synced();
  device.line.delay(200);
  return {
    tab,
    device,
    /** Cuts the network once a mutation is stored, and before it is sent. */
    async cutOnceStored() {
      await world.until(() => tab.client.status.get().waiting > 0);
      device.goOffline();
    },
    async votesOfJob() {
      device.goOnline();
      await tab.client.synced();
      return Object(await asAdmin(server, '{ job(id: "j") { votes } }')).job.votes;
    },
  };
}

describe('a queued mutation', () => {
  beforeEach(openWorld);

  it('has no error if its resolver reads a row that the device lacks', async () => {
    const { tab, device, votesOfJob } = await open();
    device.goOffline();
    const { data, errors, extensions } = await tab.client.execute(operations.AppBumpMutation);

    expect([data, errors, extensions.pending]).toEqual([{ bump: null }, undefined, true]);
    expect(extensions.missing).toMatchObject([{ path: ['bump'], extensions: { code: 'NOT_SYNCED' } }]);
    expect(await votesOfJob()).toBe(1);
  });

  it('has no error if its selection fails on the device', async () => {
    const { tab, device } = await open();
    device.goOffline();
    const { errors, extensions } = await tab.client.execute(operations.AppCreateMutation);

    expect([errors, extensions.pending]).toEqual([undefined, true]);
    expect(extensions.missing).toHaveLength(1);
    expect(tab.client.status.get().unsent).toMatchObject([{ id: extensions.id }]);
  });

  it('has no error if the device has no result, and the client closes before the verdict', async () => {
    const { tab, cutOnceStored } = await open();
    const result = tab.client.execute(operations.AppJobMutation);
    await cutOnceStored();
    await tab.client.close();
    const { data, errors, extensions } = await result;

    expect([data, errors, extensions.pending]).toEqual([{ job: null }, undefined, true]);
  });

  it('differs from one that fails offline', async () => {
    const { tab, device, votesOfJob } = await open();
    device.goOffline();
    const { errors, extensions } = await tab.client.execute(operations.AppJobMutation);

    expect([errors?.[0]?.extensions?.code, extensions]).toEqual(['NOT_SYNCED', { source: 'device' }]);
    expect(await votesOfJob()).toBeFalsy();
  });

  it('has only its id if the device has the whole result', async () => {
    const { tab } = await open();
    const { extensions } = await tab.client.execute('mutation { createTopic(topic: {}) { topic { _id } } }');

    expect(extensions).toEqual({ source: 'device', id: tab.client.status.get().unsent[0]?.id });
  });
});

interface App {
  /** Rejects if the library reports a failure. */
  mutate(name: Name): Promise<unknown>;
  /** Loads `AppLoudQuery`. @returns a function that reads it from the library's cache */
  load(): Promise<() => Promise<unknown>>;
}

function urqlApp(client: Client, ...caches: Exchange[]): App {
  const urql = new Urql({ url: '/graphql', exchanges: [...caches, tidelineExchange(client)] });
  return {
    async mutate(name) {
      const { data, error } = await urql.mutation(operations[name], {});
      return error ? Promise.reject(error) : data;
    },
    async load() {
      let shown: unknown;
      urql.query(operations.AppLoudQuery, {}).subscribe(({ data }) => {
        shown = data;
      });
      return async () => shown;
    },
  };
}

function relayApp(client: Client): App {
  const environment = createRelayEnvironment(client);
  return {
    mutate: (name) =>
      new Promise((resolve, onError) =>
        relay.commitMutation(environment, {
          mutation: artefacts.request(name),
          variables: {},
          onCompleted: (data, errors) => (errors ? onError(errors) : resolve(data)),
          onError,
        }),
      ),
    async load() {
      const request = artefacts.request('AppLoudQuery');
      const { fragment } = relay.createOperationDescriptor(request, {});
      await relay.fetchQuery(environment, request, {}).toPromise();
      return async () => environment.lookup(fragment).data;
    },
  };
}

async function apolloApp({ client, page }: Tab, version: string): Promise<App> {
  const build = { alias: { '@apollo/client': version }, absWorkingDir: join(root, 'test/clients') };
  const path = './test/clients/device/libraries/apollo-exports.ts';
  const load = await World.present.outside(() => bundle<typeof ApolloExports>(path, undefined, build));
  const apollo = load(page.globals).createApolloClient(client, { devtools: { enabled: false } });
  const query = parse(operations.AppLoudQuery);
  return {
    mutate: async (name) => (await apollo.mutate({ mutation: parse(operations[name]) })).data,
    async load() {
      await apollo.query({ query });
      return async () => apollo.readQuery({ query });
    },
  };
}

describe.each<[string, (tab: Tab) => App | Promise<App>]>([
  ['Apollo 3', (tab) => apolloApp(tab, 'apollo-client-3')],
  ['Apollo 4', (tab) => apolloApp(tab, '@apollo/client')],
  ['urql', ({ client }) => urqlApp(client)],
  ['Graphcache', ({ client }) => urqlApp(client, graphcache({}))],
  ['Relay', ({ client }) => relayApp(client)],
])('under %s, a queued mutation', (_, appOn) => {
  beforeEach(openWorld);

  it('succeeds with missing values, and leaves the cached ones alone', async () => {
    const { tab, device } = await open();
    const app = await appOn(tab);
    const read = await app.load();
    await settled();
    device.goOffline();

    expect(await app.mutate('AppBumpMutation')).toMatchObject({ bump: null });
    expect(await app.mutate('AppCreateMutation')).toHaveProperty('createTopic');
    expect(await app.mutate('AppVoteMutation')).toMatchObject({ updateTopic: { topic: { loud: 'old!' } } });
    await settled();
    expect(await read()).toMatchObject({ topic: { loud: 'old!' } });
    expect(tab.client.status.get().waiting).toBe(3);
  });

  it('succeeds if the device has no result', async () => {
    const { tab, cutOnceStored, votesOfJob } = await open({ waitFor: 'server' });
    const result = (await appOn(tab)).mutate('AppJobMutation');
    await cutOnceStored();

    expect(await result).toMatchObject({ job: null });
    expect(await votesOfJob()).toBe(1);
  });
});

describe('the trace of a queued mutation', () => {
  async function openTraced() {
    const entries: LogEntry[] = [];
    const field = await openQueuingField({ log: (entry) => entry.machine === 'mutation' && entries.push(entry) });
    const trace = () => entries.map(({ event, to, details }) => [event, to, details?.code ?? []].flat().join(' '));
    return { ...field, entries, trace };
  }
  const untilResult = ['started preparing', 'tried storing', 'stored queued'];

  it('goes on until the rows include it, and has no values', async () => {
    const { client, entries, trace } = await openTraced();
    await write(client, 'secret-id', 'secret text');
    await client.synced();

    expect(trace()).toEqual([...untilResult, 'sent queued', 'committed queued', 'removed done']);
    expect(new Set(entries.map(({ operation }) => operation))).toEqual(new Set(['AddNote']));
    expect(JSON.stringify(entries)).not.toContain('secret');
  });

  it('names a refusal', async () => {
    const { client, trace } = await openTraced();
    await client.execute('mutation { createNote(note: { job: "cellar" }) { __typename } }');
    await client.synced();

    expect(trace()).toEqual([...untilResult, 'sent queued', 'refused done FORBIDDEN']);
  });

  it('names why it is deferred, and its cancellation', async () => {
    const { world, proxy, client, trace } = await openTraced();
    proxy.behaviour = { firewall: { blocks: (body) => body.includes('createNote'), answer: 503 } };
    await write(client, 'a');
    await world.until(() => client.status.get().unsent[0]?.error !== undefined);
    const code = client.status.get().unsent[0]?.error?.code;
    await client.status.get().unsent[0]?.cancel();

    expect(trace()).toEqual([...untilResult, 'sent queued', `deferred queued ${code}`, 'cancelled done']);
  });
});
