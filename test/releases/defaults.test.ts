/** D51. Release 0.2.0 lets no default stand in for a missing value, and 0.3.0 does. Neither records that. */
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { command as backup } from '../../cli/commands/backup.ts';
import { command as restore } from '../../cli/commands/restore.ts';
import * as t from '../../definitions/language.ts';
import { createTideline } from '../../server/embedded.ts';
import { runCommand } from '../cli/start-script.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import {
  type Environment,
  listenServer,
  openServer,
  startServerProcess,
  type TestServer,
} from '../servers/tideline.ts';
import { buildRelease } from './running.ts';

allowLoggedError('This start could widen access');

type Release = Awaited<ReturnType<typeof buildRelease>>;
type Client = Pick<TestServer, 'ask' | 'url'>;

let scratch: Awaited<ReturnType<typeof temporaryFolder>>;
let redis: RedisServer;
let v2: Release;
let v3: Release;
beforeAll(async () => {
  scratch = await temporaryFolder();
  redis = await startRedis({ appendOnly: false });
  v2 = await buildRelease('0697735b', '');
  v3 = await buildRelease('9fcc75e0', '');
}, 400_000);
afterAll(async () => {
  for (const each of [v2, v3, redis, scratch]) await each[Symbol.asyncDispose]();
});
afterEach(() => vi.unstubAllEnvs());

const newPath = () => join(scratch.path, randomUUID());
const newSite = () => ({ DATA_DIR: newPath() });
const newRedisSite = () => ({ REDIS_URL: redis.url, NAMESPACE: randomUUID() });

interface App {
  readonly field?: string;
  readonly read?: string;
  readonly api?: string;
  readonly options?: string;
}

const audience = "audience: t.enumeration('Audience', ['ALL', 'ME'], { required: true, default: 'ALL' })";
const first: App = { field: '', read: '[]' };

async function settingsOf(site: Environment, app: App = {}) {
  const { field = audience, read = "t.anyone({ audience: { eq: 'ALL' } })", api = '', options = '' } = app;
  const COLLECTIONS = `${newPath()}.ts`;
  const source = `import * as t from 'tideline';
    const posts = t.collection('Post', { author: t.string(), ${field} }, { access: { read: ${read} } });
    export default t.defineCollections({ posts }, { api: { nonNull: true, ${api} }, ${options} });`;
  await writeFile(COLLECTIONS, source);
  return { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret, REPLICA_ID: randomUUID(), COLLECTIONS, ...site };
}

async function asAdmin(server: Client, query: string, variables = {}) {
  const { data, errors } = await server.ask(query, variables, bearer(adminSecret));
  expect(errors).toEqual([]);
  return data;
}

const store = (server: Client, ...documents: readonly object[]) =>
  asAdmin(
    server,
    'mutation ($documents: [JSON!]!) { upsertMany(collection: "posts", documents: $documents) { __typename } }',
    {
      documents,
    },
  );

/** Stores a diary before the field exists. */
async function storeDiary(release: Release, site: Environment, app = first) {
  await using server = await release.start(await settingsOf(site, app));
  await store(server, { _id: 'diary', author: 'ada' });
}

const publicPosts = '{ documents(collection: "posts") { nodes { _id } } }';

async function seenByVisitor(server: Client) {
  const { data, errors } = await server.ask(publicPosts);
  expect(errors).toEqual([]);
  return JSON.stringify(data).includes('diary');
}

async function showsDiary(site: Environment, app?: App) {
  await using server = await openServer(await settingsOf(site, app));
  return await seenByVisitor(server);
}

/** @returns the message with which the start stops */
async function refusalAt(site: Environment, app?: App): Promise<string> {
  await using server = await listenServer(await settingsOf(site, app));
  const codes = async () => (await server.ask(publicPosts)).errors.map(({ extensions }) => extensions.code);
  expect(await codes()).toEqual(['STORE_UNAVAILABLE']);
  const error = await server.tideline.ready.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'CONFIGURATION' });
  expect(await codes()).toEqual(['STORE_UNAVAILABLE']);
  expect((await fetch(`${server.url}/health/ready`)).status).toBe(503);
  return String(error);
}

async function restoredFrom(server: Client): Promise<Environment> {
  const place = newPath();
  const site = newSite();
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  expect(await runCommand(backup, place, '--url', server.url)).toMatchObject({ code: 0 });
  for (const [name, value] of Object.entries(await settingsOf(site))) vi.stubEnv(name, value);
  expect(await runCommand(restore, place)).toMatchObject({ code: 0 });
  return site;
}

const oneDiary = /posts\.audience has no value in 1 document[\s\S]*readDefaults: false[\s\S]*readDefaults: true/;

describe('D51: a site of 0.2.0 whose rule tests a field that a document lacks', () => {
  it('stops each start until an option decides, and then remembers that the default counts', async () => {
    const site = newSite();
    await storeDiary(v2, site);
    {
      await using released = await v2.start(await settingsOf(site));
      expect(await seenByVisitor(released)).toBe(false);
    }

    expect(await refusalAt(site)).toMatch(oneDiary);
    expect(await refusalAt(site)).toMatch(oneDiary);
    expect(await showsDiary(site, { api: 'readDefaults: false' })).toBe(false);
    expect(await refusalAt(site)).toMatch(oneDiary);
    expect(await showsDiary(site, { api: 'readDefaults: true' })).toBe(true);
    expect(await showsDiary(site)).toBe(true);
  });

  it('shows documents as they are stored with readDefaults: false, and needs no option once they have values', async () => {
    const site = newSite();
    await storeDiary(v2, site);
    {
      await using server = await openServer(await settingsOf(site, { api: 'readDefaults: false' }));
      const lacking =
        '{ documents(collection: "posts", where: { path: "audience", exists: false }) { nodes { value } } }';
      expect(await asAdmin(server, lacking)).toEqual({
        documents: { nodes: [{ value: { _id: 'diary', author: 'ada' } }] },
      });
      await store(server, { _id: 'diary', audience: 'ME' });
    }

    expect(await showsDiary(site)).toBe(false);
  });

  it('ends the process with the question', async () => {
    const site = newSite();
    await storeDiary(v2, site);

    await using child = startServerProcess(await settingsOf(site));

    await expect.poll(() => child.process.exitCode, { timeout: 100_000 }).toBe(1);
    await expect.poll(() => child.lastWords).toMatch(oneDiary);
  });

  it('rejects `ready` of createTideline, whose feeds stay closed too', async () => {
    const site = newSite();
    await storeDiary(v2, site);
    const fields = { audience: t.string({ required: true, default: 'ALL' }) };
    const posts = t.collection('Post', fields, { access: { read: t.anyone({ audience: { eq: 'ALL' } }) } });
    const sinks = { news: t.feed({ collections: ['posts'], read: t.anyone }) };
    const collections = t.defineCollections({ posts }, { api: { nonNull: true }, sinks });
    const logger = { info() {}, warn() {}, error() {} };

    const tideline = await createTideline({ collections, dataDir: site.DATA_DIR, jwtSecret, logger });
    await using _ = { [Symbol.asyncDispose]: tideline.close };

    await expect(tideline.ready).rejects.toThrow(oneDiary);
    const feed = await tideline.fetch(new Request('http://localhost/events/news'));
    expect(await feed.text()).toContain('defaults');
  });

  it('stops a new replica in a rolling upgrade, while the old one goes on', async () => {
    const site = newRedisSite();
    await storeDiary(v2, site);
    await using released = await v2.start(await settingsOf(site));

    const refusals = await Promise.all([refusalAt(site), refusalAt(site)]);

    for (const refusal of refusals) expect(refusal).toMatch(oneDiary);
    expect(await showsDiary(site, { api: 'readDefaults: false' })).toBe(false);
    expect(await seenByVisitor(released)).toBe(false);
    expect(await showsDiary(site, { api: 'readDefaults: true' })).toBe(true);
    expect(await showsDiary(site)).toBe(true);
  });

  it('stops after a restore of its backup', async () => {
    const site = newSite();
    await storeDiary(v2, site);
    await using released = await v2.start(await settingsOf(site));

    const restored = await restoredFrom(released);

    expect(await refusalAt(restored)).toMatch(oneDiary);
    expect(await showsDiary(restored, { api: 'readDefaults: true' })).toBe(true);
  });

  it("stops if only a field's rule or a spoke's scope tests the field, also a second time", async () => {
    const site = newSite();
    await storeDiary(v2, site);
    const guarded = {
      read: 't.anyone',
      field: `${audience}, text: t.string({ read: t.anyone({ audience: { eq: 'ALL' } }) })`,
    };
    const shared = { read: '[]', options: "spokes: { shop: { posts: { where: { audience: { eq: 'ALL' } } } } }" };

    for (const app of [guarded, guarded, shared]) expect(await refusalAt(site, app)).toMatch(oneDiary);
  });

  it('stops if only a rule for writing, or a rule behind a reference, tests the field', async () => {
    const site = newSite();
    await storeDiary(v2, site);
    const isPublic = "{ audience: { eq: 'ALL' } }";
    const written = { read: 't.anyone', field: `${audience}, text: t.string({ write: t.signedIn(${isPublic}) })` };
    const referred = {
      read: `t.anyone({ parent: { is: ${isPublic} } })`,
      field: `${audience}, parent: t.reference('posts')`,
    };

    for (const app of [written, referred]) expect(await refusalAt(site, app)).toMatch(oneDiary);
  });

  it('stops if only versions in the history lack the field', async () => {
    const site = newSite();
    const options = 'history: { days: 1 }';
    {
      await using released = await v2.start(await settingsOf(site, { ...first, options }));
      await store(released, { _id: 'diary', author: 'ada' });
      await store(released, { _id: 'diary', audience: 'ALL' });
    }

    expect(await refusalAt(site, { options })).toContain('posts.audience has no value in 2 versions of the history');
  });
});

describe('D52: a start without a question', () => {
  it('follows 0.2.0 if no rule tests the field', async () => {
    const site = newSite();
    await storeDiary(v2, site);

    expect(await showsDiary(site, { read: 't.anyone' })).toBe(true);
    // The site is checked once, so a later rule is the decision of its deploy.
    expect(await showsDiary(site)).toBe(true);
  });

  it('follows 0.2.0 if all documents have the field', async () => {
    const site = newSite();
    await storeDiary(v2, site, {});

    expect(await showsDiary(site)).toBe(true);
  });

  it('follows 0.3.0 in its data folder', async () => {
    const site = newSite();
    await storeDiary(v3, site);

    expect(await showsDiary(site)).toBe(true);
  });

  it('follows 0.3.0 beside one of its replicas', async () => {
    const site = newRedisSite();
    await storeDiary(v2, site);
    {
      await using _ = await v3.start(await settingsOf(site));
      expect(await showsDiary(site)).toBe(true);
    }

    expect(await showsDiary(site)).toBe(true);
  });

  it('follows 0.3.0 in Redis alone, if it has recorded a guarded field', async () => {
    const site = newRedisSite();
    await storeDiary(v3, site, { ...first, field: 'pay: t.int({ read: [] })' });

    expect(await showsDiary(site)).toBe(true);
  });

  it.for([newSite, newRedisSite])('follows a restore of a backup of 0.3.0: %o', async (siteOf) => {
    const site = siteOf();
    await storeDiary(v2, site);
    await using released = await v3.start(await settingsOf(site));
    await store(released, { _id: 'news' });

    vi.stubEnv('NAMESPACE', 'NAMESPACE' in site ? site.NAMESPACE : 'tideline');
    const restored = async () => ({ ...(await restoredFrom(released)), NAMESPACE: String(process.env.NAMESPACE) });

    // A backup has the indexes of 0.3.0 from its first checkpoint on, which nothing announces.
    await expect.poll(async () => await showsDiary(await restored()), { timeout: 90_000 }).toBe(true);
  });

  it('follows a deploy at a new site', async () => {
    const site = newRedisSite();
    {
      await using server = await openServer(await settingsOf(site, first));
      await store(server, { _id: 'diary', author: 'ada' });
    }

    expect(await showsDiary(site)).toBe(true);
  });
});
