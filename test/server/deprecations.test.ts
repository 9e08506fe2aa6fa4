/** `ReplicaInspection.deprecations` on real servers. */
import { createClient } from 'graphql-ws';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { deprecationLimits } from '../../common/limits/inspection.ts';
import {
  collection,
  counter,
  defineCollections,
  int,
  list,
  map,
  reference,
  setOf,
  string,
} from '../../definitions/language.ts';
import type { Deprecation } from '../../resolvers/inspection.ts';
import { syncByHand } from '../clients/device/sync/by-hand.ts';
import { startRedis } from '../servers/redis.ts';
import { clientOf } from '../servers/tideline.ts';
import { SkippingClock } from './jobs/clock.ts';
import { admin, openSite, type Site, user } from './sinks/site.ts';

const deprecated = 'Leave it out.';
const sources = {
  jobs: collection('Job', {
    name: string({ was: 'title' }),
    hours: int({ deprecated }),
    views: counter({ deprecated }),
    tags: setOf(string(), { deprecated }),
    parent: reference('jobs', { deprecated }),
    site: map({ zip: string({ deprecated }), town: string() }),
    steps: list(map({ note: string({ deprecated }) })),
  }),
  notes: collection('Note', { job: reference('jobs'), title: string() }),
};

const tally = '{ kind count lastAt operation client version }';
const query = `{ replica { inspection { deprecations { collection path reason since totals ${tally} users ${tally} } } } }`;

const listed = async (site: Site): Promise<readonly (Deprecation & { readonly since: string })[]> =>
  Object(await site.run(query)).replica.inspection.deprecations;

const totalsAt = async (site: Site) =>
  (await listed(site))
    .flatMap(({ path, totals }) => totals.map(({ kind, count }) => `${path} ${kind} ${count}`))
    .sort();

async function post({ url }: Site, path: string, body: object, headers = {}) {
  const init = { method: 'POST', headers: { ...admin, ...headers, 'content-type': 'application/json' } };
  const { errors } = JSON.parse(await (await fetch(url + path, { ...init, body: JSON.stringify(body) })).text());
  expect(errors).toBeUndefined();
}

const ofTitle = '{ jobs { nodes { title } } }';
const filtered = 'query ($where: NoteFilter) { notes(where: $where) { totalCount } }';
const upserted = 'mutation ($jobs: [JobInput!]!) { upsertJobs(documents: $jobs) { __typename } }';

it.for<[string, object, string[]]>([
  ['{ jobs { nodes { name site { town } } } notes { nodes { title } } }', {}, []],
  ['{ jobs { nodes { ...F again: title } } } fragment F on Job { title parentId }', {}, ['parent READ', 'title READ']],
  ['{ jobs { nodes { site { zip } steps { note } } } }', {}, ['site.zip READ', 'steps.note READ']],
  [
    '{ jobs(where: { title: { eq: "a" } }, orderBy: { hours: ASC }) { totalCount } }',
    {},
    ['hours FILTERED', 'title FILTERED'],
  ],
  ['{ jobsAggregate(groupBy: [title]) { groups { hours { sum } } } }', {}, ['hours READ', 'title FILTERED']],
  [filtered, { where: { or: [{ job: { is: { site: { zip: { eq: 'a' } } } } }] } }, ['site.zip FILTERED']],
  [filtered, { where: { title: { eq: 'title' } } }, []],
  [
    upserted,
    { jobs: [{ name: 'hours' }, { title: 'a', steps: [{ note: 'b' }] }] },
    ['steps.note WRITTEN', 'title WRITTEN'],
  ],
  [
    'mutation ($gone: [JobField!]) { updateJob(id: "j", remove: $gone, increment: { views: 1 }, add: { tags: ["a"] }) { __typename } }',
    { gone: ['hours'] },
    ['hours WRITTEN', 'tags WRITTEN', 'views WRITTEN'],
  ],
  [
    'mutation { upsert(collection: "jobs", document: { title: "a", site: { zip: "b" } }) { __typename } }',
    {},
    ['site.zip WRITTEN', 'title WRITTEN'],
  ],
  [
    '{ documents(collection: "jobs", where: { not: { path: "site.zip", eq: "a" } }) { totalCount } }',
    {},
    ['site.zip FILTERED'],
  ],
])('counts what this names, once a request: %s %j', async ([query, variables, uses]) => {
  const site = await openSite(sources);
  await site.run('mutation { upsertJob(job: { _id: "j" }) { __typename } }');

  for (const _ of [1, 2]) await post(site, '/graphql', { query, variables });

  expect(await totalsAt(site)).toEqual(uses.map((use) => `${use} 2`));
});

it('names operations and clients, also devices and adapters, and leaves out the console', async () => {
  const site = await openSite(sources);
  const ios = { 'apollographql-client-name': 'ios', 'apollographql-client-version': '1.2' };
  const socket = createClient({ url: clientOf(site.url).socketUrl, webSocketImpl: WebSocket, connectionParams: admin });
  onTestFinished(() => socket.terminate());
  const scopes = [{ key: 'a', collection: 'jobs', where: { hours: { gt: 1 } } }];
  const queued = { query: upserted, variables: { jobs: [{ hours: 1 }] }, extensions: { device: { seed: 's' } } };

  await post(
    site,
    '/graphql',
    { query: `query Old { jobs { nodes { hours } } } query Other ${ofTitle}`, operationName: 'Old' },
    ios,
  );
  await post(site, '/graphql', { query: `query ConsoleRows ${ofTitle}` });
  await post(site, '/graphql', { query: ofTitle, extensions: { fromConsole: true } });
  await post(site, '/graphql', queued);
  await post(site, '/api/v1/replication/jobs/push', {
    rows: [{ newDocumentState: { _id: 'j', name: 'a', hours: 2 } }],
  });
  await socket.iterate({ query: syncByHand, variables: { scopes } }).next();

  const users = (await listed(site)).flatMap(({ path, users }) =>
    users.map(({ kind, operation, client, version }) => [path, kind, operation, client, version]),
  );
  expect(users.sort()).toEqual([
    ['hours', 'FILTERED', 'TidelineSync', null, null],
    ['hours', 'READ', 'Old', 'ios', '1.2'],
    ['hours', 'WRITTEN', null, 'a device', null],
    ['hours', 'WRITTEN', null, 'an adapter', null],
  ]);
});

it('keeps only the latest users of a field, with short names, and all in its totals', async () => {
  const timers = new SkippingClock('2030-01-01T00:00:00Z');
  const site = await openSite(sources, {}, { timers });

  for (let number = 1; number <= 50; number += 1) {
    timers.skip(1);
    await post(site, '/graphql', { query: `query Q${number}${'x'.repeat(200)} ${ofTitle}` });
    if (number === 5) await listed(site);
  }

  const [title] = await listed(site);
  expect([title?.totals[0]?.count, title?.users.length]).toEqual([50, deprecationLimits.users]);
  expect(title?.users[0]?.operation).toBe('Q50'.padEnd(deprecationLimits.nameCharacters, 'x'));
});

it('adds up the replicas of a site, which store their counts each minute and when they stop', async () => {
  await using redis = await startRedis({ appendOnly: false });
  const timers = new SkippingClock(new Date().toISOString());
  const open = (REPLICA_ID: string, system = {}) => openSite(sources, { REDIS_URL: redis.url, REPLICA_ID }, system);
  const [a, b, c] = [await open('a'), await open('b', { timers }), await open('c')];
  for (const site of [a, b, b, c]) await site.run(ofTitle);

  await c.close();
  timers.skip(deprecationLimits.storeMilliseconds);

  await expect.poll(() => totalsAt(a)).toEqual(['title READ 4']);
  for (const site of [a, b]) await site.close();
});

it('counts on after a restart, and anew once a field is deprecated again', async () => {
  const at = (year: number) => ({ timers: new SkippingClock(`${year}-01-01T00:00:00Z`) });
  const first = await openSite(sources, {}, at(2030));
  await first.run(ofTitle);
  await first.close();
  const titleIn = async (year: number, collections: object) => {
    const site = await openSite(collections, { DATA_DIR: first.dataFolder }, at(year));
    const [title] = await listed(site);
    await site.close();
    return title && [title.path, title.reason, title.since.slice(0, 4), title.totals.length];
  };

  expect(await titleIn(2031, sources)).toEqual(['title', 'Renamed: use name.', '2030', 1]);
  expect(await titleIn(2032, { jobs: collection('Job', { title: string() }) })).toBeUndefined();
  expect(await titleIn(2033, sources)).toEqual(['title', 'Renamed: use name.', '2033', 0]);
});

it('writes nothing while nobody uses a deprecated field, and is for the admin only', async () => {
  const site = await openSite(defineCollections(sources, { api: { generic: true } }));
  await listed(site);
  const { token } = site.replica;

  await site.run('{ jobs { nodes { name } } }');
  await listed(site);

  expect(site.replica.token).toBe(token);
  const { errors } = await clientOf(site.url).ask(query, {}, await user('ann'));
  expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
});
