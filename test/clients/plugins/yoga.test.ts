/** Published Yoga and Envelop plugins, on two replicas, for members under a membership rule. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import { seed } from '../../server/plugins/collections.ts';
import { headersOf, type User, userOf } from '../../server/plugins/site.ts';
import { soon } from '../../server/watched-queries/watchers.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';

let redis: RedisServer;
let a: ServerProcess;
let b: ServerProcess;
let ann: User;
let bob: User;

beforeAll(async () => {
  redis = await startRedisWithLog();
  const settings = {
    COLLECTIONS: fileURLToPath(new URL('yoga-collections.ts', import.meta.url)),
    REDIS_URL: redis.url,
    JWT_SECRET: jwtSecret,
    ADMIN_SECRET: adminSecret,
    INTROSPECTION: 'everyone',
  };
  a = await startServer({ ...settings, REPLICA_ID: 'a' });
  b = await startServer({ ...settings, REPLICA_ID: 'b' });
  const admin = await headersOf('admin');
  const { errors, token = '' } = await a.ask(seed, {}, admin);
  expect(errors).toEqual([]);
  await b.ask('{ viewer { subject } }', {}, { ...admin, 'causality-token': token });
  [ann, bob] = [await userOf(a, 'ann'), await userOf(b, 'bob')];
});
afterAll(async () => {
  for (const one of [ann, bob, a, b, redis]) await one[Symbol.asyncDispose]();
});

const query = '{ task(id: "dig") { title } }';
const like = { query: 'mutation { updateTask(id: "dig", increment: { likes: 1 }) { task { likes } } }' };

async function overSocket(user: User, query: string): Promise<unknown> {
  const { messages, stop } = user.overSocket({ query });
  await soon(() => messages.length).toBeGreaterThan(0);
  stop();
  return messages[0];
}

it('The depth limit refuses queries and subscriptions', async () => {
  const deep = '{ tasks { edges { node { project { tasks { nodes { title } } } } } } }';
  const errors = [{ message: expect.stringContaining('exceeds maximum operation depth of 4') }];
  expect(await ann.ask({ query: deep })).toMatchObject({ errors });
  expect(await overSocket(ann, deep)).toMatchObject(errors);
  const subscription = 'subscription { tasks { nodes { project { tasks { nodes { title } } } } } }';
  expect(await (await ann.stream(subscription)).event()).toMatchObject({ errors });
});

it('Introspection is disabled for some, although another has just sent the same', async () => {
  const query = '{ __schema { types { name } } }';
  const errors = [{ message: expect.stringContaining('introspection has been disabled') }, {}];
  expect((await a.ask(query, {}, await headersOf('admin'))).errors).toEqual([]);
  expect(await ann.ask({ query })).toMatchObject({ errors });
  expect(await overSocket(ann, query)).toMatchObject(errors);
});

it("The rate limiter counts a member's operations over all transports", async () => {
  const query = '{ project(id: "p") { _id } }';
  const found = { data: { project: { _id: 'p' } } };
  expect(await ann.ask({ query })).toMatchObject(found);
  expect(await overSocket(ann, query)).toMatchObject(found);
  const refused = await ann.post({ query });
  expect(await refused.json()).toMatchObject({ errors: [{ message: expect.stringContaining('too often') }] });
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([429, '3600']);
  await using other = await userOf(a, 'bob');
  expect(await other.ask({ query })).toMatchObject(found);
});

it("useOnResolve changes one member's events of another replica's write", async () => {
  await using other = await userOf(b, 'ann');
  const query = 'subscription { tasks { nodes { title likes } } }';
  const readers = [bob, other].map((user) => user.overSocket({ query }).messages);
  await soon(() => readers.flat()).toHaveLength(2);
  const { likes } = (await ann.ask(like)).data.updateTask.task;
  await soon(() => readers.map((messages) => messages[1])).toMatchObject(
    ['DIG', 'Dig'].map((title) => ({ data: { tasks: { nodes: [{ title, likes }] } } })),
  );
});

describe('The response cache', () => {
  const cached = (isHit: boolean) => ({ extensions: { responseCache: { hit: isHit } } });

  it('answers each member from entries of their own, until a mutation', async () => {
    await using member = await userOf(a, 'ann', { 'x-cache': '1' });
    await using stranger = await userOf(a, 'eve', { 'x-cache': '1' });
    const first = await member.ask({ query });
    expect([first, first.data]).toEqual([
      expect.objectContaining({ extensions: expect.anything() }),
      { task: { title: 'Dig' } },
    ]);
    expect(await overSocket(member, query)).toMatchObject({ data: first.data, ...cached(true) });
    expect(await stranger.ask({ query })).toMatchObject({ data: { task: null }, ...cached(false) });
    expect((await member.ask(like)).errors).toBeUndefined();
    expect(await member.ask({ query })).toMatchObject(cached(false));
  });

  it('cannot show a stranger what it keeps for all', async () => {
    await using member = await userOf(a, 'ann', { 'x-cache': '1', 'x-for-all': '1' });
    await using stranger = await userOf(a, 'eve', { 'x-cache': '1', 'x-for-all': '1' });
    expect(await member.ask({ query })).toMatchObject({ data: { task: { title: 'Dig' } } });
    expect(await stranger.ask({ query })).toEqual({
      data: { task: null },
      extensions: { causality: expect.anything() },
    });
  });

  it("misses if its entry lacks the write of the request's token", async () => {
    await using member = await userOf(a, 'ann', { 'x-cache': '1' });
    const query = 'query Likes { task(id: "dig") { likes } }';
    const { causality: before } = (await member.ask({ query })).extensions;
    const { data, extensions } = await bob.ask(like);
    expect(await member.ask({ query, extensions: { causality: before } })).toMatchObject(cached(true));
    const { token } = extensions.causality;
    expect((await member.ask({ query, extensions: { causality: { token } } })).data).toEqual(data.updateTask);
  });

  it('never leaves a watched query stale, with or without an entry at its start', async () => {
    await using member = await userOf(a, 'ann', { 'x-cache': '1' });
    for (let round = 0; round < 2; round += 1) {
      const { messages } = member.overSocket({ query: '{ task(id: "dig") { likes } }', extensions: { live: true } });
      await soon(() => messages).toHaveLength(1);
      const { likes } = (await bob.ask(like)).data.updateTask.task;
      const patch = [{ op: 'replace', path: '/data/task/likes', value: likes }];
      await soon(() => messages[1]).toMatchObject({ extensions: { patch } });
    }
  });
});
