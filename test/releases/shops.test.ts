/** Data keeps opening: the unique values, sequences, indexes and linked sites that each release stored. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { readSite, releases, sitesOf } from './fixtures.ts';
import { expectAnswers, openSite } from './open-site.ts';
import { upsert } from './scenario.ts';
import { fillArticles, orders, refusedWrites, sell } from './shops.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

const words = ['น้ำ', 'ราคา', 'ນ້ຳ', 'مكتبة', 'مکتبه', '٤٥٦', '456', 'wi-fi', 'wifi', 'bakers', '부산 생선'];
const indexedQueries = [
  ...words.map((word) => `search: "${word}"`),
  'orderBy: [{ rank: ASC }]',
  'orderBy: [{ rank: ASC }, { title: ASC }]',
  'where: { rank: { eq: null } }',
].map((selection) => `{ articles(${selection}, first: 12) { totalCount nodes { _id } } }`);

describe.each(releases().filter((one) => sitesOf(one).includes('shops-hub')))('the shops of %s', (release) => {
  it.each(['shops-hub', 'shops-spoke', 'shops-replica'])('search and sort as a new site does: %s', async (name) => {
    allowLoggedError('HUB_URL is not set');
    const site = readSite(release, name);
    await using empty = await openSite(
      release,
      { madeAt: site.madeAt, definitions: site.definitions, answers: [] },
      redis,
    );
    await using fresh = await empty.serve();
    await fillArticles(fresh);

    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();

    await expectAnswers(server, site);
    for (const query of indexedQueries) expect(await server.run(query), query).toEqual(await fresh.run(query));
  });

  it.each(['shops-hub', 'shops-replica', 'shops-redis'])('give no value or number twice: %s', async (name) => {
    await using stored = await openSite(release, readSite(release, name), redis);
    await using server = await stored.serve();

    await expect(upsert(server, 'articles', { code: 'c7' })).rejects.toThrow('NOT_UNIQUE');
    await upsert(server, 'articles', { _id: 'new', code: 'c300' });

    expect(await server.run('{ article(id: "new") { number } }')).toEqual({ article: { number: 302 } });
  });

  it('drop the unsent write to an order that the hub has erased, and deliver the others', async () => {
    const spokeSite = readSite(release, 'shops-spoke');
    await using storedHub = await openSite(release, { ...readSite(release, 'shops-hub'), madeAt: spokeSite.madeAt });
    await using storedSpoke = await openSite(release, spokeSite);
    await using hub = await storedHub.serve();
    const asked = '(collection: "orders", id: "sent") { state }';
    const reaches = (state: string) =>
      expect.poll(() => hub.run(`{ erasure${asked} }`), { timeout: 90_000 }).toEqual({ erasure: { state } });
    await hub.run(`mutation { erase${asked} }`);
    await reaches('WAITING');

    await using spoke = await storedSpoke.serve({ HUB_URL: hub.url, HUB_TOKEN: spokeSite.hubToken ?? '' });
    await reaches('DONE');

    const [first, second] = [{ _id: 'unsent 1' }, { _id: 'unsent 2' }];
    expect(await hub.run(orders)).toMatchObject({
      orders: { nodes: [{ _id: 'moved' }, first, second, { _id: 'web' }] },
    });
    expect(await spoke.run(orders)).toMatchObject({ orders: { nodes: [first, second] } });
  });

  it('deliver their backlog once, keep their refused write, and go on selling', async () => {
    const spokeSite = readSite(release, 'shops-spoke');
    await using storedHub = await openSite(
      release,
      { ...readSite(release, 'shops-hub'), madeAt: spokeSite.madeAt },
      redis,
    );
    await using storedSpoke = await openSite(release, spokeSite, redis);
    await using hub = await storedHub.serve();
    const refused = await hub.run(refusedWrites);

    await using spoke = await storedSpoke.serve({ HUB_URL: hub.url, HUB_TOKEN: spokeSite.hubToken ?? '' });
    await sell(spoke, '7', 'upgraded');

    const own = [
      { _id: 'sent', store: '7', number: 2, note: 'paid' },
      { _id: 'unsent 1', store: '7', number: 3, note: null },
      { _id: 'unsent 2', store: '7', number: 4, note: null },
      { _id: 'upgraded', store: '7', number: 5, note: null },
    ];
    const moved = { _id: 'moved', store: '8', number: 1, note: null };
    const web = { _id: 'web', store: 'web', number: 1, note: null };
    const stock = { nodes: [{ sold: 6 }] };
    await expect.poll(() => hub.run(orders)).toEqual({ orders: { nodes: [moved, ...own, web] }, stock });
    await expect.poll(() => spoke.run(orders)).toEqual({ orders: { nodes: own }, stock });
    await expect.poll(() => spoke.run('{ replica { hub { backlog } } }')).toEqual({ replica: { hub: { backlog: 0 } } });
    expect(refused).toMatchObject({ replica: { refusedWrites: { nodes: [{ writes: [{ id: 'moved' }] }] } } });
    expect([await hub.run(refusedWrites), await spoke.run(refusedWrites)]).toEqual([refused, refused]);
  });
});
