/** `Replica.inspection` on real servers. test/browser/console/site.test.ts has the outages. */
import { once } from 'node:events';
import { createClient } from 'graphql-ws';
import { describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { inspectionLimits } from '../../common/limits/inspection.ts';
import { collection, defineCollections, int, schedule, signedIn, sink, string } from '../../definitions/language.ts';
import { SlowOperations } from '../../server/execution/slow-operations.ts';
import { Activity } from '../../server/inspection/activity.ts';
import { release } from '../../server/inspection/release.ts';
import { startRedis } from '../servers/redis.ts';
import { clientOf, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { SkippingClock } from './jobs/clock.ts';
import { admin, openSite, type Site, user } from './sinks/site.ts';

const sources = {
  cars: collection('Car', { make: string(), price: int({ index: true }) }, { access: { read: signedIn } }),
};
const everyOperation = { SLOW_OPERATION_MILLISECONDS: '0' };

const inspect = async (site: Pick<Site, 'run'>, selection: string) =>
  Object(await site.run(`{ replica { inspection { ${selection} } } }`)).replica.inspection;

const addCars = (site: Site) =>
  site.run('mutation { upsertMany(collection: "cars", documents: [{ price: 1 }, { price: 2 }]) { __typename } }');

function socketTo({ url }: Site, connectionParams: Record<string, string>) {
  const client = createClient({ url: clientOf(url).socketUrl, webSocketImpl: WebSocket, connectionParams });
  onTestFinished(() => client.terminate());
  return client;
}

describe('an inspection', () => {
  it('is refused to a member, also when the admin views as one, and given to everybody on an open server', async () => {
    const site = await openSite(defineCollections(sources, { api: { generic: true } }));
    const query = '{ replica { inspection { place } } }';
    const viewed = await fetch(`${site.url}/graphql`, {
      method: 'POST',
      headers: { ...admin, 'content-type': 'application/json' },
      body: JSON.stringify({ query, extensions: { viewAs: { sub: 'ann' } } }),
    });
    const ticks = socketTo(site, await user('ann')).iterate({
      query: 'subscription { replica(everySecond: true) { id } }',
    });
    const forbidden = [{ extensions: { code: 'FORBIDDEN' } }];

    expect((await ticks.next()).value).toMatchObject({ errors: forbidden });
    expect(await viewed.json()).toMatchObject({ errors: forbidden });
    expect((await clientOf(site.url).ask(query, {}, await user('ann'))).errors).toMatchObject(forbidden);
    await using open = await openServer();
    expect(await inspect(open, 'place')).toEqual({ place: open.dataFolder });
  });

  it('lists slow operations without their values, with what they read and the index that they lack', async () => {
    const site = await openSite(sources, everyOperation);
    await site.run('mutation Add { upsertMany(collection: "cars", documents: [{ secretKey: 7 }]) { __typename } }');
    for (const make of ['secret one', 'secret two']) {
      await site.run(`query ByMake($n: Int = 77) { cars(where: { make: { in: ["${make}"] } }, first: $n) { ...Ids } }
        fragment Ids on CarConnection { nodes { _id } }`);
    }

    const { slowOperations } = await inspect(
      site,
      'slowOperations { name kind text count explain { path index documentsRead suggestedIndex } }',
    );

    expect(JSON.stringify(slowOperations)).not.toMatch(/secret|77/);
    expect(slowOperations).toHaveLength(2);
    expect(slowOperations).toContainEqual({
      name: 'ByMake',
      kind: 'query',
      text: expect.stringMatching(/^query ByMake\(\$n: Int = \?\).*make: \{ ?in: \? ?\}.*first: \$n.*fragment Ids/s),
      count: 2,
      explain: [{ path: 'cars', index: null, documentsRead: 1, suggestedIndex: "indexes: [['make']]" }],
    });
  });

  it('counts the entries of each index, and the queries that use it', async () => {
    const site = await openSite(sources);
    await addCars(site);
    await site.run('{ cars(where: { price: { eq: 2 } }) { nodes { _id } } }', await user('ann'));

    const { indexes } = await inspect(site, 'indexes { collection name isBuiltIn entries progress queries }');

    expect(indexes).toContainEqual({
      collection: 'cars',
      name: "['price']",
      isBuiltIn: false,
      entries: 2,
      progress: 1,
      queries: 1,
    });
    expect(indexes[0]).toMatchObject({ name: "['_id']", isBuiltIn: true });
  });

  it('sums up open subscriptions by their text, and counts a reader that has stalled', async () => {
    const site = await openSite(sources);
    const query = (id: string) => `subscription Car { car(id: "${id}") { car { make } } }`;
    const [stalled, other] = [socketTo(site, await user('ann')), socketTo(site, await user('ann'))];
    const connected = new Promise((found) => stalled.on('connected', found));
    await stalled.iterate({ query: query('a') }).next();
    for (const id of ['a', 'b']) await other.iterate({ query: query(id) }).next();
    const open = async () =>
      (await inspect(site, 'subscriptions { name variants readers stalledReaders }')).subscriptions;
    expect(await open()).toEqual([{ name: 'Car', variants: 2, readers: 3, stalledReaders: 0 }]);

    other.terminate();
    Object(await connected).pause();
    let writes = 0;
    await eventually('the reader has stalled', async () => {
      const make = `${writes++}`.repeat(200_000);
      const write = 'mutation ($make: String) { upsertCar(car: { _id: "a", make: $make }) { __typename } }';
      await clientOf(site.url).ask(write, { make }, admin);
      return (await open())[0].stalledReaders === 1;
    });
  });

  it('has a sample for each second from before anybody asked, and sends the next ones', async () => {
    const timers = new SkippingClock('2030-01-01T00:00:00Z');
    const delivered = new EventTarget();
    const handle = () => void delivered.dispatchEvent(new Event('event'));
    const site = await openSite(
      defineCollections(sources, { sinks: { log: sink({ collections: ['cars'], handle }) } }),
      {},
      { timers },
    );
    await Promise.all([once(delivered, 'event'), addCars(site)]);
    const rates = ['commits', 'transactions', 'sinkEvents', 'operations'];
    await timers.until(
      'the samples have the write and its delivery',
      async () => {
        const { activity } = await inspect(site, `activity { ${rates} }`);
        return rates.every((rate) => activity.some((sample: object) => Object(sample)[rate] > 0));
      },
      1_000,
    );

    const query = 'subscription { replica(everySecond: true) { inspection { activity(last: 1) { at } } } }';
    const events = socketTo(site, admin).iterate({ query });
    const newest = async () => Date.parse(Object((await events.next()).value).data.replica.inspection.activity[0].at);
    const before = await newest();
    timers.skip(1_000);
    expect(await newest()).toBeGreaterThan(before);
    const { errors } = await clientOf(site.url).ask(
      '{ replica { inspection { activity(last: 0) { at } } } }',
      {},
      admin,
    );
    expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', argument: 'last' } }]);
  });

  it('may watch a few transactions a second, which end with the newest', async () => {
    const timers = new SkippingClock(new Date().toISOString());
    const site = await openSite(defineCollections(sources, { api: { generic: true } }), {}, { timers });
    const follow = (who: Record<string, string>, args: string) =>
      socketTo(site, who).iterate({ query: `subscription { transactions(${args}) { changes { _id } } }` });
    const events = follow(admin, 'perSecond: 2');
    await eventually(
      'it is open',
      async () => (await inspect(site, 'subscriptions { readers }')).subscriptions.length > 0,
    );

    const ids = Array.from({ length: 40 }, (_, number) => `${number}`);
    const write = (id: string) => site.run(`mutation { upsertCar(car: { _id: "${id}" }) { __typename } }`);
    for (const id of ids) await write(id);
    timers.skip(1_000);
    const seen: string[] = [];
    while (seen.at(-1) !== '39') seen.push(Object((await events.next()).value).data.transactions.changes[0]._id);

    const { activity } = await inspect(site, 'activity { at }');
    expect(seen.length).toBeLessThanOrEqual(2 * (activity.length + 1));
    expect(seen).toEqual(ids.filter((id) => seen.includes(id)));
    for (const [who, args, code] of [
      [await user('ann'), 'perSecond: 2', 'FORBIDDEN'],
      [admin, 'perSecond: 0', 'BAD_USER_INPUT'],
    ] as const)
      expect((await follow(who, args).next()).value).toMatchObject({ errors: [{ extensions: { code } }] });
  });

  it("shows the other replica, its schedule's error, and doctor's findings, and never the password of Redis", async () => {
    const password = 'not-for-the-console';
    await using redis = await startRedis({ appendOnly: false });
    await redis.client.config('SET', 'requirepass', password);
    const REDIS_URL = `redis://:${password}@127.0.0.1:${redis.port}`;
    const timers = new SkippingClock('2030-01-01T00:30:00Z');
    const run = () => Promise.reject(new Error('the mail server is down'));
    const definitions = defineCollections(sources, { schedules: { hourly: schedule('0 * * * *', run) } });
    const open = (REPLICA_ID: string) => openSite(definitions, { REDIS_URL, REPLICA_ID }, { timers });
    const [a, b] = [await open('a'), await open('b')];
    const fields = `place problem findings { kind text } schedules { name pattern problem }
      replicas { id state unsent release oldestFormat newestFormat }`;
    await eventually(
      'the schedule has a record',
      async () => Object(await a.run('{ replica { lastWriteAt } }')).replica.lastWriteAt !== null,
    );
    timers.skipTo('2030-01-01T01:00:00Z');

    for (const site of [a, b]) {
      await eventually('the replica knows of the failure and of its peer', async () => {
        const { schedules, replicas } = await inspect(site, 'schedules { problem } replicas { state }');
        return schedules[0].problem !== null && replicas[1]?.state === 'CONNECTED';
      });
    }
    const seen = await inspect(b, fields);

    expect(JSON.stringify(seen)).not.toContain(password);
    expect(seen.place).toBe(`127.0.0.1:${redis.port}`);
    expect(seen.schedules).toEqual([{ name: 'hourly', pattern: '0 * * * * UTC', problem: 'the mail server is down' }]);
    expect(seen.findings).toContainEqual({ kind: 'good', text: expect.stringContaining('flushes each write itself') });
    const peer = { id: expect.stringMatching(/^a\./), unsent: 0, release, oldestFormat: 1, newestFormat: 7 };
    expect(seen.replicas).toMatchObject([{ id: expect.stringMatching(/^b\./), state: 'CONNECTED' }, peer]);
    for (const site of [a, b]) await site.close();
  });
});

it('Only the slowest operations are kept, each for a day after its last slow run', () => {
  const { operations, operationKeptMilliseconds } = inspectionLimits;
  let now = 0;
  const slow = new SlowOperations(() => now);
  const add = (key: string, milliseconds: number) =>
    slow.add({ operation: { key, name: key, kind: 'query', text: key }, plans: '', explain: [], milliseconds });
  for (let number = 1; number <= 3 * operations; number += 1) add(`${number}`, number);
  add('quick', 1);
  expect(slow.list().map(({ longestMilliseconds }) => longestMilliseconds)).toEqual(
    Array.from({ length: operations }, (_, place) => 3 * operations - place),
  );

  now = operationKeptMilliseconds;
  add('250', 50);
  now += 1;

  expect(slow.list()).toMatchObject([{ key: '250', count: 2, totalMilliseconds: 300, longestMilliseconds: 250 }]);
});

it('The samples of activity are rates and percentiles, and only the newest are kept', () => {
  let [now, commits, sample] = [0, 0, () => {}];
  const after = (_: number, call: () => void) => {
    sample = call;
    return { [Symbol.dispose]() {} };
  };
  const totals = () => ({ commits, transactions: 0, liveEvents: 0, sinkEvents: 0 });
  using activity = new Activity({ timers: { now: () => now, after }, elapsed: () => now, totals });
  for (let second = 0; second <= inspectionLimits.samples; second += 1) {
    now += 1_000;
    sample();
  }
  for (const milliseconds of [0, ...Array(97).fill(2), 500, 1e9]) activity.answered(milliseconds);
  [now, commits] = [now + 2_000, 10];
  sample();

  expect(activity.samples).toHaveLength(inspectionLimits.samples);
  expect(activity.samples.slice(-2)).toMatchObject([
    { commits: 0, operations: 0, medianMilliseconds: undefined },
    {
      commits: 5,
      operations: 50,
      medianMilliseconds: expect.closeTo(2, 0.5),
      p99Milliseconds: expect.closeTo(500, -2),
    },
  ]);
});
