/** Released servers store documents that lack a field, and an upgrade opens none of them by the field's default. */
import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { command as backup } from '../../../cli/commands/backup.ts';
import { command as check } from '../../../cli/commands/check.ts';
import { command as restore } from '../../../cli/commands/restore.ts';
import * as t from '../../../definitions/language.ts';
import { createTideline } from '../../../server/embedded.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { runCommand } from '../../cli/start-script.ts';
import { lastRelease } from '../../releases/fixtures.ts';
import { buildRelease } from '../../releases/running.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { type Environment, listenServer, openServer, startServerProcess } from '../../servers/tideline.ts';
import {
  asAdmin,
  askAsVisitor,
  audience,
  type Client,
  first,
  newPath,
  newSite,
  nonNull,
  refusalAt,
  seenByVisitor,
  settingsOf,
  showsDiary,
  store,
} from './posts.ts';

allowLoggedError('This start could widen access');

type Release = Awaited<ReturnType<typeof buildRelease>>;

let redis: RedisServer;
let v3: Release;
let v4: Release;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
  v3 = await buildRelease('9fcc75e0', '');
  v4 = await buildRelease(lastRelease, '');
}, 400_000);
afterAll(async () => {
  for (const each of [v3, v4, redis]) await each[Symbol.asyncDispose]();
});
afterEach(() => vi.unstubAllEnvs());

const newRedisSite = () => ({ REDIS_URL: redis.url, NAMESPACE: randomUUID() });

/** Stores a diary before the field exists. */
async function storeDiary(release: Release, site: Environment, app = first) {
  await using server = await release.start(await settingsOf(site, app));
  await store(server, { _id: 'diary', author: 'ada' });
  // A server stores its indexes at checkpoints, and when it stops.
  await server.stop();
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

describe('a site that 0.4.0 ran without nonNull, whose rule tests a field that a document lacks', () => {
  it('stops each start until an option decides, and then remembers that the default counts', async () => {
    const site = newSite();
    await storeDiary(v4, site);
    {
      await using released = await v4.start(await settingsOf(site));
      expect(await seenByVisitor(released)).toBe(false);
    }

    expect(await refusalAt(site)).toMatch(oneDiary);
    expect(await refusalAt(site, nonNull)).toMatch(oneDiary);
    expect(await showsDiary(site, { api: 'readDefaults: false' })).toBe(false);
    expect(await showsDiary(site, { api: 'nonNull: false' })).toBe(false);
    expect(await refusalAt(site)).toContain('api: { nonNull: false }');
    expect(await showsDiary(site, { api: 'readDefaults: true' })).toBe(true);
    expect(await showsDiary(site)).toBe(true);
    expect(await showsDiary(site, { api: 'nonNull: false' })).toBe(false);
    expect(await refusalAt(site, nonNull)).toMatch(oneDiary);
  });

  it.for([newSite, newRedisSite])('stops although the site has recorded a guarded field: %o', async (siteOf) => {
    const site = siteOf();
    const pay = 'pay: t.int({ read: [] })';
    await storeDiary(v4, site, { ...first, field: pay });

    expect(await refusalAt(site, { field: `${audience}, ${pay}` })).toMatch(oneDiary);
  });

  it.for([newSite, newRedisSite])('stops although the site once ran with nonNull: %o', async (siteOf) => {
    const site = siteOf();
    await storeDiary(v4, site, { ...first, ...nonNull, field: 'rank: t.int({ required: true, default: 1 })' });
    {
      await using released = await v4.start(await settingsOf(site));
      expect(await seenByVisitor(released)).toBe(false);
      await released.stop();
    }

    // The first start builds indexes over the defaults, which must prove nothing to the second.
    expect(await refusalAt(site)).toMatch(oneDiary);
    expect(await refusalAt(site)).toMatch(oneDiary);
  });

  it('lists each field at once, as tideline check does before the deploy', async () => {
    const site = newSite();
    const options = 'history: { days: 1 }';
    await storeDiary(v4, site, { ...first, options });
    const field = `${audience}, isShared: t.boolean({ required: true, default: true })`;
    const app = {
      field,
      options,
      read: "[t.anyone({ audience: { eq: 'ALL' } }), t.signedIn({ isShared: { eq: true } })]",
    };
    const checked = async (server: Client, api = '') => {
      for (const [name, value] of Object.entries(await settingsOf({}, { ...app, api }))) vi.stubEnv(name, value);
      return await runCommand(check, '--url', server.url);
    };
    const cases = ['audience', 'isShared']
      .map((name) => `  posts.${name} has no value in 1 document and 1 version of the history\n`)
      .join('');
    {
      await using released = await v4.start(await settingsOf(site, app));
      expect(await checked(released)).toMatchObject({ code: 1, stdout: expect.stringContaining(cases) });
      expect((await checked(released)).stdout).toContain('api: { readDefaults: false }');
      expect((await checked(released, 'readDefaults: true')).stdout).not.toContain('would not start');
    }

    expect(await refusalAt(site, app)).toContain(cases);
  });

  it('shows documents as they are stored with readDefaults: false, and needs no option once they have values', async () => {
    const site = newSite();
    await storeDiary(v4, site);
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
    await storeDiary(v4, site);

    await using child = startServerProcess(await settingsOf(site));

    await expect.poll(() => child.process.exitCode, { timeout: 100_000 }).toBe(1);
    await expect.poll(() => child.lastWords).toMatch(oneDiary);
  });

  it('rejects `ready` of createTideline, whose feeds stay closed too', async () => {
    const site = newSite();
    await storeDiary(v4, site);
    const fields = { audience: t.string({ required: true, default: 'ALL' }) };
    const posts = t.collection('Post', fields, { access: { read: t.anyone({ audience: { eq: 'ALL' } }) } });
    const sinks = { news: t.feed({ collections: ['posts'], read: t.anyone }) };
    const collections = t.defineCollections({ posts }, { sinks });
    const logger = { info() {}, warn() {}, error() {} };

    const tideline = await createTideline({ collections, dataDir: site.DATA_DIR, jwtSecret, logger });
    await using _ = { [Symbol.asyncDispose]: tideline.close };

    await expect(tideline.ready).rejects.toThrow(oneDiary);
    const feed = await tideline.fetch(new Request('http://localhost/events/news'));
    expect(await feed.text()).toContain('defaults');
  });

  it('stops a new replica in a rolling upgrade, while the old one goes on', async () => {
    const site = newRedisSite();
    await storeDiary(v4, site);
    await using released = await v4.start(await settingsOf(site));

    const refusals = await Promise.all([refusalAt(site), refusalAt(site)]);

    for (const refusal of refusals) expect(refusal).toMatch(oneDiary);
    expect(await showsDiary(site, { api: 'readDefaults: false' })).toBe(false);
    expect(await seenByVisitor(released)).toBe(false);
    expect(await showsDiary(site, { api: 'readDefaults: true' })).toBe(true);
    expect(await showsDiary(site)).toBe(true);
  });

  it('stops a replica that starts from an old disk without Redis, once it has caught up', async () => {
    await using proxy = await startProxy(redis);
    const site = newRedisSite();
    const stale = { ...site, ...newSite(), REPLICA_ID: 'stale', REDIS_URL: `redis://127.0.0.1:${proxy.port}` };
    // While the release runs, the site keeps its format.
    await using released = await v4.start(await settingsOf(site, first));
    {
      await using server = await openServer(await settingsOf(stale, { ...first, api: 'nonNull: false' }));
      await store(server, { _id: 'news', audience: 'ALL' });
    }
    await store(released, { _id: 'diary', author: 'ada' });
    await released.stop();
    proxy.cut();

    await using server = await listenServer(await settingsOf(stale));
    await server.tideline.replica.ready;
    await expect
      .poll(async () => (await askAsVisitor(server)).errors[0]?.message)
      .toContain('checks what its definitions would change');
    proxy.heal();

    await expect(server.tideline.ready).rejects.toThrow(oneDiary);
  });

  it('stops after a restore of its backup', async () => {
    const site = newSite();
    await storeDiary(v4, site);
    await using released = await v4.start(await settingsOf(site));

    const restored = await restoredFrom(released);

    expect(await refusalAt(restored)).toMatch(oneDiary);
    expect(await showsDiary(restored, { api: 'readDefaults: true' })).toBe(true);
  });

  it("stops if only a field's rule or a spoke's scope tests the field, also a second time", async () => {
    const site = newSite();
    await storeDiary(v4, site);
    const guarded = {
      read: 't.anyone',
      field: `${audience}, text: t.string({ read: t.anyone({ audience: { eq: 'ALL' } }) })`,
    };
    const shared = { read: '[]', options: "spokes: { shop: { posts: { where: { audience: { eq: 'ALL' } } } } }" };

    for (const app of [guarded, guarded, shared]) expect(await refusalAt(site, app)).toMatch(oneDiary);
  });

  it('stops if only a rule for writing, or a rule behind a reference, tests the field', async () => {
    const site = newSite();
    await storeDiary(v4, site);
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
      await using released = await v4.start(await settingsOf(site, { ...first, options }));
      await store(released, { _id: 'diary', author: 'ada' });
      await store(released, { _id: 'diary', audience: 'ALL' });
    }

    expect(await refusalAt(site, { options })).toContain('posts.audience has no value in 2 versions of the history');
  });

  it('stops if only the stored events of a feed lack the field', async () => {
    const site = newSite();
    const options = "sinks: { news: t.feed({ collections: ['posts'], read: t.anyone }) }";
    {
      await using released = await v4.start(await settingsOf(site, { ...first, options }));
      await store(released, { _id: 'diary', author: 'ada' });
      await store(released, { _id: 'diary', audience: 'ME' });
    }

    expect(await refusalAt(site, { options })).toMatch(/posts\.audience has no value in \d stored events?/);
  });

  it('stops its hub and its spoke, each by its own copy', async () => {
    const options = 'spokes: { shop: { posts: { read: true } } }';
    const hubSite = newSite();
    await storeDiary(v4, hubSite, { ...first, options });
    {
      await using hub = await v4.start(await settingsOf(hubSite, { options }));
      const HUB_TOKEN = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, jwtSecret);
      const spokeSite = { ...newSite(), HUB_URL: hub.url, HUB_TOKEN, REPLICA_ID: 'till' };
      {
        await using spoke = await v4.start(await settingsOf(spokeSite, { options }));
        expect(await asAdmin(spoke, '{ posts { totalCount } }')).toEqual({ posts: { totalCount: 1 } });
        expect(await seenByVisitor(spoke)).toBe(false);
      }
      expect(await refusalAt(spokeSite, { options })).toMatch(oneDiary);
    }

    expect(await refusalAt(hubSite, { options })).toMatch(oneDiary);
  });
});

describe('a start without a question', () => {
  /** Deploys the field with `nonNull`, so that the release shows the diary by its default. */
  async function openDiary(release: Release, site: Environment) {
    await storeDiary(release, site, { ...first, ...nonNull });
    const server = await release.start(await settingsOf(site, nonNull));
    await store(server, { _id: 'news' });
    expect(await seenByVisitor(server)).toBe(true);
    return server;
  }

  it('follows if no rule tests the field', async () => {
    const site = newSite();
    await storeDiary(v4, site);

    expect(await showsDiary(site, { read: 't.anyone' })).toBe(true);
    // The site is checked once, so a later rule is the decision of its deploy.
    expect(await showsDiary(site)).toBe(true);
  });

  it('follows if all documents have the field', async () => {
    const site = newSite();
    await storeDiary(v4, site, {});

    expect(await showsDiary(site)).toBe(true);
  });

  it.for([newSite, newRedisSite])('follows 0.4.0 with nonNull, which the app then removes: %o', async (siteOf) => {
    const site = siteOf();
    await (await openDiary(v4, site)).stop();

    expect(await showsDiary(site, nonNull)).toBe(true);
    expect(await showsDiary(site)).toBe(true);
  });

  it.for(['0.3.0', '0.4.0'])('follows %s with nonNull in its data folder, also without the option', async (version) => {
    const site = newSite();
    await (await openDiary(version === '0.3.0' ? v3 : v4, site)).stop();

    expect(await showsDiary(site)).toBe(true);
  });

  it.for([newSite, newRedisSite])('follows a restore of a backup of 0.3.0 with nonNull: %o', async (siteOf) => {
    const site = siteOf();
    await using released = await openDiary(v3, site);

    vi.stubEnv('NAMESPACE', 'NAMESPACE' in site ? site.NAMESPACE : 'tideline');
    const restored = async () => ({ ...(await restoredFrom(released)), NAMESPACE: String(process.env.NAMESPACE) });

    // A backup has the indexes of 0.3.0 from its first checkpoint on, which nothing announces.
    await expect.poll(async () => await showsDiary(await restored()), { timeout: 90_000 }).toBe(true);
  });
});
