/** Random histories on two replicas: what a client makes of the patches equals a fresh query. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { at } from '../../schema/live-selections/site.ts';
import { scaled, seed } from '../../seed.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';
import { connect, garden, settings, soon, task, type Write, write } from './watchers.ts';

const page = '{ edges { cursor node { id title } } pageInfo { hasNextPage hasPreviousPage endCursor } }';
const byHours = 'orderBy: [{ hours: ASC }]';

/** Most have one kind of read, as another would hide that a change was missed. */
const queriesWith = (id: unknown, cursor: unknown) => [
  '{ projects { nodes { name tasks(first: 2) { totalCount nodes { title } } } } task(id: "1") { price } viewer { subject } }',
  `{ tasks(${byHours}, first: 2) ${page} }`,
  `{ tasks(${byHours}, first: 2, after: "${cursor}") ${page} }`,
  `{ tasks(${byHours}, last: 1, before: "${cursor}") ${page} }`,
  '{ tasks(first: 0, where: { hours: { gt: 1 } }) { totalCount } }',
  '{ tasks(first: 2, orderBy: [{ price: DESC }]) { nodes { _id price } } }',
  '{ tasks(where: { project: { is: { name: { eq: "Park" } } } }) { nodes { hours } } }',
  '{ tasks(search: "rose", first: 2) { nodes { _id title } } }',
  '{ tasksAggregate(groupBy: [title]) { groups { key { title } count hours { sum } price { max } } } }',
  `{ node(id: "${id}") { ... on Task { title project { name } } } }`,
  '{ documents(collection: "tasks", first: 3) { nodes { _id value } } }',
  '{ aggregate(collection: "tasks", groupBy: ["hours"]) { groups { key count } } }',
  '{ collections { name documentCount } }',
  '{ load }',
  '{ one: task(id: "1") { pace } two: task(id: "2") { pace } }',
  '{ tasks(first: 2) { nodes { pace } } }',
];

const project = fc.constantFrom('p', 'q', 'r');
const mostly = <Value>(values: fc.Arbitrary<Value>) => fc.option(values, { nil: undefined, freq: 10 });
const isMember = fc.constantFrom(true, true, false);
const ofProject = fc.record({
  name: fc.constantFrom('Garden', 'Park'),
  members: fc.record({ ann: isMember, bob: isMember }),
});
const ofTask = fc.record(
  {
    title: fc.constantFrom('rose', 'cut the rose', 'dig'),
    hours: fc.nat(4),
    owner: fc.constantFrom('ann', 'bob'),
    price: fc.nat(3),
    secret: fc.nat(),
    project,
  },
  { requiredKeys: [] },
);
const writes: fc.Arbitrary<Write> = fc.oneof(fc.tuple(fc.constant('projects'), project, mostly(ofProject)), {
  arbitrary: fc.tuple(fc.constant('tasks'), fc.constantFrom(...'123456'), mostly(ofTask)),
  weight: 3,
});
const few = { minLength: 1, maxLength: 2 };
const transactions = fc.uniqueArray(writes, { ...few, selector: ([, id]) => id });
const bursts = fc.array(fc.record({ isAtA: fc.boolean(), transaction: transactions }), few);

it('patched results equal fresh queries after random writes and changes of membership', async () => {
  await using redis = await startRedisWithLog();
  await using a = await openServer({ ...settings, REDIS_URL: redis.url, REPLICA_ID: 'a' });
  await using b = await openServer({ ...settings, REDIS_URL: redis.url, REPLICA_ID: 'b' });
  await using ann = await connect(a, 'ann');
  await using bob = await connect(a, 'bob');
  await using annAtB = await connect(b, 'ann');
  const idle = a.tideline.replica.counters.liveReaders;
  await write(a, garden, task('3', { hours: 2 }));
  const edge = at(await ann.ask(`{ tasks(${byHours}) ${page} }`), 'data.tasks.edges.0');
  const queries = queriesWith(at(edge, 'node.id'), at(edge, 'cursor'));
  const watches = await Promise.all(
    [ann, bob, annAtB].flatMap((user) => queries.map(async (query) => ({ user, ...(await user.watch(query)) }))),
  );

  for (const [step, burst] of (await fc.sample(bursts, { seed, numRuns: scaled(40) })).entries()) {
    const tokens = await Promise.all(burst.map(({ isAtA, transaction }) => write(isAtA ? a : b, ...transaction)));
    const query = String(queries[step % queries.length]);
    for (const token of tokens) await Promise.all([ann, bob, annAtB].map((user) => user.caughtUp(token)));
    const shown = watches.map(({ results }) => results.at(-1));
    const joined = await annAtB.watch(query);

    expect(joined.results[0]).toEqual(await annAtB.ask(query));
    const fresh = await Promise.all(watches.map(({ user, query }) => user.ask(query)));
    for (const [n, watch] of watches.entries()) expect(shown[n], watch.query).toEqual(fresh[n]);
    joined.stop();
  }

  expect(watches.filter(({ results }) => results.length > 1).length).toBeGreaterThan(watches.length / 2);
  for (const { results, query, stop } of watches) {
    for (const [n, result] of results.entries()) expect(result, query).not.toEqual(results[n - 1]);
    stop();
  }
  for (const { tideline } of [a, b]) await soon(() => tideline.replica.counters.liveReaders).toBe(idle);
});
