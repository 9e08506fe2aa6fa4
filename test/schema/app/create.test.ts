/** `createJob`: its input, a taken id, two replicas, and a device. */
import { fileURLToPath } from 'node:url';
import { assertInputObjectType, type GraphQLSchema } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { type Proxy as Line, startProxy } from '../../servers/proxy.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import collections from './crew.ts';

const crews = `mutation {
  upsertCrews(documents: [{ _id: "red", members: ["ann", "bob"] }, { _id: "blue", members: ["eve"] }]) { __typename }
}`;
const create = 'mutation ($job: JobCreateInput!) { createJob(job: $job) { job { _id title state author } } }';

const inputOf = (schema: GraphQLSchema, name: string): string =>
  Object.values(assertInputObjectType(schema.getType(name)).getFields())
    .map(({ name, type }) => `${name}: ${type}`)
    .join(', ');

describe('the input', () => {
  it('demands the required fields that nothing else fills', () => {
    const schema = buildSchema(checkDefinitions(collections));

    expect(inputOf(schema, 'JobCreateInput')).toBe(
      '_id: ID, crew: ID, crewId: ID, title: String!, state: State, place: JobPlaceCreateInput, after: ID, afterId: ID',
    );
    expect(inputOf(schema, 'JobPlaceCreateInput')).toBe('street: String!, floor: Int');
  });

  it("yields to an app's own mutation and type", () => {
    const jobs = t.collection('Job', { title: t.string({ required: true, was: 'name' }) });
    const extend: t.SiteOptions<{ jobs: typeof jobs }>['extend'] = (builder) => {
      const input = builder.inputType('JobCreateInput', { fields: (t) => ({ own: t.string() }) });
      builder.mutationField('createJob', (t) =>
        t.string({ args: { input: t.arg({ type: input }) }, resolve: () => '' }),
      );
    };
    const schema = buildSchema(checkDefinitions(t.defineCollections({ jobs }, Object({ extend }))));

    expect(String(schema.getMutationType()?.getFields().createJob?.type)).toBe('String!');
    expect(inputOf(schema, 'JobCreateInput')).toBe('own: String');
    expect(inputOf(schema, 'DerivedJobCreateInput')).toBe('_id: ID, title: String, name: String');
  });
});

describe('two replicas', () => {
  let redis: RedisServer;
  let line: Line;
  let a: EmbeddedServer;
  let b: EmbeddedServer;
  beforeAll(async () => {
    redis = await startRedisWithLog({ appendOnly: false });
    line = await startProxy({ port: Number(new URL(redis.url).port) });
    const COLLECTIONS = fileURLToPath(new URL('./crew.ts', import.meta.url));
    const site = { COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
    a = await openServer({ ...site, REPLICA_ID: 'a', REDIS_URL: redis.url });
    b = await openServer({ ...site, REPLICA_ID: 'b', REDIS_URL: `redis://127.0.0.1:${line.port}` });
    const { token = '' } = await a.ask(crews, {}, bearer(adminSecret));
    await b.ask('{ crews { totalCount } }', {}, { ...bearer(adminSecret), 'causality-token': token });
  });
  afterAll(async () => {
    for (const one of [a, b, line, redis]) await one[Symbol.asyncDispose]();
  });

  async function outcome(server: EmbeddedServer, sub: string, job: object, headers: object = {}): Promise<unknown> {
    const sent = { job: { crew: 'red', title: sub, ...job } };
    const { errors } = await server.ask(create, sent, { ...bearer(await tokenOf({ sub })), ...headers });
    return errors[0]?.extensions.code ?? 'created';
  }

  it('let one of two users create an id at the same time', async () => {
    const ids = Array.from({ length: 20 }, (_, index) => `race ${index}`);

    const outcomes = await Promise.all(
      ids.map((_id) => Promise.all([outcome(a, 'ann', { _id }), outcome(b, 'bob', { _id })])),
    );

    expect(outcomes.map((pair) => pair.toSorted())).toEqual(ids.map(() => ['NOT_UNIQUE', 'created']));
    const winners = outcomes.map(([ofAnn], index) => ({ _id: ids[index], title: ofAnn === 'created' ? 'ann' : 'bob' }));
    const read = async () => (await a.ask('{ jobs { nodes { _id title } } }', {}, bearer(adminSecret))).data;
    await expect.poll(read).toEqual({ jobs: { nodes: expect.arrayContaining(winners) } });
  });

  it('tell that a hidden document has the id only to those who may create one', async () => {
    await outcome(a, 'ann', { _id: 'secret' });

    expect(await outcome(a, 'eve', { _id: 'secret', crew: 'blue' })).toBe('NOT_UNIQUE');
    expect([await outcome(a, 'eve', { _id: 'secret' }), await outcome(a, 'eve', { _id: 'free' })]).toEqual([
      'FORBIDDEN',
      'FORBIDDEN',
    ]);
  });

  it('take a retry for no duplicate, and the id of a removed document for free', async () => {
    const once = (server: EmbeddedServer) => outcome(server, 'ann', { _id: 'retried' }, { 'idempotency-key': 'k' });

    expect([...(await Promise.all([once(a), once(b)])), await once(a)]).toEqual(['created', 'created', 'created']);
    await a.ask('mutation { removeJob(id: "retried") { ids } }', {}, bearer(adminSecret));
    expect(await outcome(a, 'bob', { _id: 'retried' })).toBe('created');
  });

  it('create only documents with a generated id while they are cut off', async () => {
    line.cut();
    await expect.poll(() => b.tideline.replica.status.connected).toBe(false);

    expect([await outcome(b, 'ann', {}), await outcome(b, 'ann', { _id: 'late' })]).toEqual([
      'created',
      'STORE_UNAVAILABLE',
    ]);
    line.heal();
  });
});

describe('a device', () => {
  const sync = [{ collection: 'jobs' }, { collection: 'bills' }] as const;

  it('creates offline with the id that the server gives, and hands back what the server refuses', async () => {
    await using site = await createTestSite({ collections });
    await site.admin.execute(crews);
    const phone = await site.user('ann').device({ sync });
    const job = (fields: object) => ({ job: { crew: 'red', title: 'Pump', ...fields } });
    await phone.goOffline();
    await site.user('bob').execute(create, job({ _id: 'both', title: "Bob's" }));

    const { data } = await phone.execute(create, job({}));
    const first = await phone.execute(create, job({ _id: 'both' }));
    const again = await phone.execute(create, job({ _id: 'both' }));
    const bill = await phone.execute('mutation { createBill(bill: { crew: "red", price: 5 }) { bill { number } } }');
    await phone.goOnline();

    expect([first.errors, again.errors?.[0]?.extensions?.code]).toEqual([undefined, 'NOT_UNIQUE']);
    expect(bill.data).toEqual({ createBill: { bill: { number: null } } });
    expect(phone.client.status.get().refused).toMatchObject([
      { error: { code: 'NOT_UNIQUE' }, variables: job({ _id: 'both' }) },
    ]);
    const all = '{ jobs(orderBy: [{ title: ASC }]) { nodes { _id title state author } } }';
    const nodes = [{ _id: 'both', title: "Bob's", state: 'OPEN', author: 'bob' }, Object(data).createJob.job];
    for (const asked of [phone, site.admin]) expect((await asked.execute(all)).data).toEqual({ jobs: { nodes } });
  });

  it("hands back what builds on a refused creation, and leaves the other member's document alone", async () => {
    await using site = await createTestSite({ collections });
    await site.admin.execute(crews);
    const phone = await site.user('ann').device({ sync });
    const job = (_id: string, more = {}) => ({ job: { _id, crew: 'red', title: 'Pump', ...more } });
    const edit =
      'mutation ($id: ID!) { updateJob(id: $id, set: { title: "Edited" }, increment: { hours: 1 }) { __typename } }';
    await phone.goOffline();
    await site.user('bob').execute(create, job('both', { title: "Bob's" }));

    for (const id of ['both', 'own']) await phone.execute(create, job(id));
    await phone.execute(edit, { id: 'both' });
    await phone.restart();
    await phone.execute(create, job('next', { after: 'both' }));
    await phone.execute(create, job('last', { after: 'next' }));
    await phone.execute(edit, { id: 'own' });
    await phone.goOnline();

    const refused = () => phone.client.status.get().refused;
    const stored = async () => (await site.admin.execute('{ jobs { nodes { _id title hours } } }')).data;
    expect(refused().map(({ error, variables }) => [error.code, variables])).toEqual([
      ['NOT_UNIQUE', job('both')],
      ['PRECONDITION_FAILED', { id: 'both' }],
      ['PRECONDITION_FAILED', job('next', { after: 'both' })],
      ['PRECONDITION_FAILED', job('last', { after: 'next' })],
    ]);
    const nodes = [
      { _id: 'both', title: "Bob's", hours: 0 },
      { _id: 'own', title: 'Edited', hours: 1 },
    ];
    expect(await stored()).toEqual({ jobs: { nodes } });

    await refused()[0]?.retry(job('second'));
    await refused()[0]?.retry({ id: 'second' });
    await phone.synced();

    expect(await stored()).toEqual({ jobs: { nodes: [...nodes, { _id: 'second', title: 'Edited', hours: 1 }] } });
  });

  it('gets a creation of the former release through to migrate', async () => {
    const access = { read: t.signedIn, create: t.signedIn };
    const release = (jobs: t.CollectionSource) => t.defineCollections({ jobs }, { api: { nonNull: true } });
    await using site = await createTestSite({
      collections: release(t.collection('Job', { name: t.string({ required: true }), hours: t.string() }, { access })),
    });
    const phone = await site.user('ann').device({ sync: [{ collection: 'jobs' }] });
    await phone.goOffline();
    await phone.execute('mutation ($job: JobCreateInput!) { createJob(job: $job) { job { name } } }', {
      job: { name: 'Pump', hours: '2' },
    });

    const fields = {
      name: t.string({ deprecated: 'Use title.' }),
      title: t.string({ required: true }),
      hours: t.int(),
    };
    const migrate = ({ name, title, hours }: Readonly<Record<string, unknown>>) =>
      title == null ? { title: String(name), hours: Number(hours) } : undefined;
    await site.deploy(release(t.collection('Job', fields, { access, migrate })));
    await phone.goOnline();

    expect(phone.client.status.get().refused).toEqual([]);
    expect((await phone.execute('{ jobs { nodes { title hours } } }')).data).toEqual({
      jobs: { nodes: [{ title: 'Pump', hours: 2 }] },
    });
  });
});
