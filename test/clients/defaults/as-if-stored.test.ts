/**
 * Two sites get the same deploys and writes. The documents of one store the defaults, and those of the other do not.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { TestResult } from '../../../testing/testing.ts';
import { dataOf, defaults, openTeam, release } from './releases.ts';

const maybe = <Value>(...values: readonly Value[]) => fc.constantFrom(undefined, undefined, null, ...values);

const tasks = fc.record({
  owner: fc.constantFrom('ann', 'bob'),
  priority: maybe(1, 3, 5),
  label: maybe('big pump', 'valve'),
  isSecret: maybe(true, false),
  cost: maybe(2, 8),
  tags: fc.constantFrom<readonly string[] | undefined>(undefined, undefined, [], ['b', 'c']),
  place: fc.option(fc.record({ town: fc.constant('Oslo'), zone: maybe('east', 'west') }), { freq: 3 }),
});

type Task = typeof tasks extends fc.Arbitrary<infer Value> ? Value : never;

const withDefaults = (task: Task): Task => ({
  ...task,
  priority: task.priority ?? defaults.priority,
  label: task.label ?? defaults.label,
  isSecret: task.isSecret ?? defaults.isSecret,
  cost: task.cost ?? defaults.cost,
  tags: task.tags ?? defaults.tags,
  place: task.place && { ...task.place, zone: task.place.zone ?? defaults.zone },
});

const fields = '_id title priority label cost tags place { town zone } conflicts { path }';
const conditions = fc.constantFrom(
  ...['eq: 3', 'ne: 3', 'gt: 1', 'lt: 4', 'in: [3, 5]', 'exists: false'].map((test) => `{ priority: { ${test} } }`),
  '{ label: { eq: "plain pump" } }',
  '{ label: { startsWith: "p" } }',
  '{ cost: { eq: 5 } }',
  '{ tags: { contains: "a" } }',
  '{ cost: { exists: false } }',
  '{ place: { zone: { eq: "north" } } }',
);
const filters = fc.oneof(
  conditions,
  conditions.map((one) => `{ not: ${one} }`),
  fc.tuple(fc.constantFrom('and', 'or'), conditions, conditions).map(([kind, a, b]) => `{ ${kind}: [${a}, ${b}] }`),
);
const orders = fc.constantFrom(
  '{ priority: ASC }',
  '{ priority: DESC }',
  '{ label: ASC }, { priority: ASC }',
  '{ cost: DESC }',
  '{ place: { zone: ASC } }',
);
const queries = fc.tuple(filters, orders).map(
  ([where, order]) => `query ($after: String) {
    tasks(where: ${where}, orderBy: [${order}], first: 4, after: $after) {
      totalCount nodes { ${fields} } pageInfo { endCursor }
    }
    found: tasks(where: ${where}, search: "plain") { nodes { _id } }
    tasksAggregate(where: ${where}, groupBy: [label]) { groups { key { label } count priority { sum } cost { sum } } }
  }`,
);

const count = 24;
const changes = fc.constantFrom(
  'title: "Edited"',
  'priority: 3',
  'priority: 4',
  'priority: null',
  'label: "plain valve"',
  'place: { town: "Bergen", zone: "north" }',
  'place: { zone: "south" }',
  'place: { zone: null }',
  'place: null',
  'place: { town: "Bergen" }',
  'tags: []',
);
const writes = fc
  .tuple(fc.nat(count - 1), changes)
  .map(([id, change]) => `mutation { updateTask(id: "${id}", set: { ${change} }) { task { ${fields} } } }`);

const outcomeOf = ({ data, errors }: TestResult) => ({ data, errors: errors?.map(({ message }) => message) });

type Page = { readonly tasks: { readonly pageInfo: { readonly endCursor: string | null } } };

it.each([false, true])('D14: older documents answer as if they stored the default (index: %s)', async (index) => {
  const sample = (await fc.sample(tasks, { numRuns: count })).map((task, id) => ({ ...task, _id: String(id) }));
  await using older = await openTeam(sample, {}, { index });
  await using whole = await openTeam(sample.map(withDefaults), { role: 'EDITOR' }, { index });
  const phone = await older.user('ann').device({ sync: [{ collection: 'tasks' }] });
  const window = await older
    .user('ann')
    .device({ sync: [{ collection: 'tasks', orderBy: [{ priority: 'ASC' }], first: 6 }] });
  // Indexes and devices first get other defaults.
  await older.deploy(release({ index, defaults: { ...defaults, priority: 0, label: 'odd', zone: 'x', cost: 9 } }));
  await older.settled();
  for (const site of [older, whole]) await site.deploy(release({ index, defaults }));

  for (const [query, write, isOnDevice] of await fc.sample(fc.tuple(queries, writes, fc.boolean()), { numRuns: 20 })) {
    await older.settled();
    await phone.goOffline();
    const pairs = [
      [older.admin, whole.admin],
      [older.user('ann'), whole.user('ann')],
      [phone, whole.user('ann')],
    ] as const;
    for (const [asked, oracle] of pairs) {
      const { data } = await oracle.execute<Page>(query);
      const next = { after: data?.tasks.pageInfo.endCursor };
      expect(await dataOf(asked.execute(query)), query).toEqual(data);
      expect(await dataOf(asked.execute(query, next)), query).toEqual(await dataOf(oracle.execute(query, next)));
    }
    const expected = outcomeOf(await whole.user('ann').execute(write));
    const writer = isOnDevice ? phone : older.user('ann');
    expect(outcomeOf(await writer.execute(write)), write).toEqual(expected);
    await phone.goOnline();
  }

  await older.settled();
  await window.goOffline();
  const top = `{ tasks(orderBy: [{ priority: ASC }], first: 6) { nodes { ${fields} } } }`;
  expect(await dataOf(window.execute(top))).toEqual(await dataOf(whole.user('ann').execute(top)));
  expect(await dataOf(older.admin.execute('{ usual }'))).toEqual(await dataOf(whole.admin.execute('{ usual }')));
  expect(phone.client.status.get().refused).toEqual([]);
});
