/** Two replicas share the store of Yoga's response cache, whose entries never expire. */
import { createInMemoryCache, useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { isAsyncIterable } from 'graphql-yoga';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { collectionsWith, type SitePlugin } from '../../server/plugins/collections.ts';
import { headersOf, openSite, type Site } from '../../server/plugins/site.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';

const store = createInMemoryCache();

/** Runs before the cache stores a result. */
const dropExtensions: SitePlugin = {
  onExecute: ({ context }) => ({
    onExecuteDone({ result, setResult }) {
      if (context.request.headers.has('x-bare') && !isAsyncIterable(result)) setResult({ data: result.data });
    },
  }),
};

let hits = 0;
const countHits: SitePlugin = {
  onExecutionResult({ result }) {
    if (result && Symbol.for('servedFromResponseCache') in result) hits += 1;
  },
};

let redis: RedisServer;
let a: Site;
let b: Site;

function openReplica(replicaId: string): Promise<Site> {
  const cache = useResponseCache({
    cache: store,
    session: (_, context) => Reflect.get(context, 'principal').subject,
    enabled: (request) => !request.headers.has('x-uncached'),
    invalidateViaMutation: false,
  });
  return openSite([], {
    collections: collectionsWith([dropExtensions, cache, countHits]),
    redisUrl: redis.url,
    replicaId,
  });
}

beforeAll(async () => {
  redis = await startRedis();
  a = await openReplica('a');
  b = await openReplica('b');
});
afterAll(async () => {
  for (const part of [a, b, redis]) await part[Symbol.asyncDispose]();
});

/** Resolves once both replicas have what the operation has written or read. */
async function asAdmin(operation: string) {
  const headers = { ...(await headersOf('admin')), 'x-uncached': '1' };
  const { data, errors, token = '' } = await a.ask(operation, {}, headers);
  expect(errors).toEqual([]);
  await b.ask('{ viewer { subject } }', {}, { ...headers, 'causality-token': token });
  return data;
}

const addTask = (id: string) =>
  asAdmin(`mutation {
    upsertProject(project: { _id: "${id}", members: { ann: true, bob: true } }) { __typename }
    upsertTask(task: { _id: "${id}", title: "Secret", project: "${id}" }) { __typename }
  }`);

const dismiss = (user: string, id: string) =>
  `mutation { upsertProject(project: { _id: "${id}", members: { ${user}: false } }) { __typename } }`;

async function getTask(site: Site, id: string, headers: Record<string, string> = {}) {
  const search = new URLSearchParams({ query: `{ task(id: "${id}") { id title } }` });
  const response = await fetch(`${site.url}/graphql?${search}`, {
    headers: { ...(await headersOf('ann')), ...headers },
  });
  const text = await response.text();
  const condition = { 'if-none-match': response.headers.get('etag') ?? '' };
  return { status: response.status, data: text && JSON.parse(text).data, condition };
}

const gone = { status: 200, data: { task: null } };

it('An unchanged answer is 304 at each replica, also after another member has left', async () => {
  await addTask('kept');
  const { condition } = await getTask(a, 'kept');
  await asAdmin(dismiss('bob', 'kept'));

  for (const site of [a, b])
    expect(await getTask(site, 'kept', condition)).toEqual({ status: 304, data: '', condition });
  hits = 0;
  await getTask(b, 'kept');
  expect(hits).toBe(1);
});

it("The browser's next user gets no 304 for the former user's answer", async () => {
  await addTask('next');
  const { condition } = await getTask(a, 'next');

  expect(await getTask(a, 'next', { ...condition, ...(await headersOf('eve')) })).toMatchObject(gone);
});

it('A mutation runs each time, although the cache has stored its result', async () => {
  await addTask('liked');
  const like = 'mutation { updateTask(id: "liked", increment: { likes: 1 }) { task { likes } } }';
  const headers = { ...(await headersOf('ann')), ...(await getTask(a, 'liked')).condition };

  await a.ask(like, {}, await headersOf('ann'));

  expect((await a.ask(like, {}, await headersOf('ann'))).data).toEqual({ updateTask: { task: { likes: 2 } } });
  expect((await a.ask(like, {}, headers)).data).toEqual({ updateTask: { task: { likes: 3 } } });
});

it('a query that catches up passes over an older entry', async () => {
  await addTask('renamed');
  await getTask(a, 'renamed');
  await asAdmin('mutation { updateTask(id: "renamed", set: { title: "New" }) { __typename } }');
  const response = await fetch(`${a.url}/graphql`, {
    method: 'POST',
    headers: { ...(await headersOf('ann')), 'content-type': 'application/json' },
    body: JSON.stringify({ query: '{ task(id: "renamed") { id title } }', extensions: { catchUp: true } }),
  });

  expect(await response.json()).toMatchObject({ data: { task: { title: 'New' } } });
});

it('An entry is checked although a plugin has dropped the extensions of its result', async () => {
  await addTask('bare');
  await getTask(a, 'bare', { 'x-bare': '1' });

  await asAdmin(dismiss('ann', 'bare'));

  expect(await getTask(b, 'bare')).toMatchObject(gone);
});

it.each([
  ['left', dismiss('ann', 'left')],
  [
    'moved',
    `mutation {
      upsertProject(project: { _id: "closed", members: { bob: true } }) { __typename }
      updateTask(id: "moved", set: { project: "closed" }) { __typename }
    }`,
  ],
  ['erased', 'mutation { erase(collection: "tasks", id: "erased") { state } }'],
])('No replica serves or confirms a task that is out of sight: %s', async (id, mutation) => {
  await addTask(id);
  const { data, condition } = await getTask(a, id);
  expect(data.task.title).toBe('Secret');

  await asAdmin(mutation);

  for (const site of [a, b]) {
    expect.soft(await getTask(site, id)).toMatchObject(gone);
    expect.soft(await getTask(site, id, condition)).toMatchObject(gone);
  }
  // A new entry has the key of the former one.
  await store.invalidate([{ typename: 'Task' }]);
  await getTask(a, id);
  expect(await getTask(b, id, condition)).toMatchObject(gone);
});

it("An erasure's report names the cache, and how to empty it", async () => {
  await addTask('told');

  const data = await asAdmin('mutation { erase(collection: "tasks", id: "told") { outOfReach { place remedy } } }');

  const place = { place: expect.stringContaining('response cache'), remedy: expect.stringContaining('restart') };
  expect(data).toEqual({ erase: { outOfReach: expect.arrayContaining([place]) } });
});
