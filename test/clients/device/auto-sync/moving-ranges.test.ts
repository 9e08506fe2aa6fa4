/** A screen that filters by the present time opens offline later, from the rows that were kept for it. */
import { beforeEach, expect, it } from 'vitest';
import type { Result } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { days, expectNotSynced, jobsQuery, openCalendar, timeOf } from './calendar.ts';

beforeEach(openWorld);

const overdue = (args = '') =>
  `query ($now: DateTime) { jobs(where: { startsAt: { lt: $now } } ${args}) { nodes { title } } }`;

const partial = (...titles: string[]) => ({
  data: { jobs: { nodes: titles.map((title) => ({ title: `<${title}>` })) } },
  extensions: { source: 'device', partial: true },
});

const quarterHour = 1 / 96;

it.each([quarterHour, 1])('shows the overdue jobs %d days later, marked as partial', async (later) => {
  const { world, openTab, visit, restartOffline } = await openCalendar({ days: 5, jobsPerDay: 1 });
  const latest = overdue('orderBy: { startsAt: DESC }, first: 1');
  const tab = openTab();
  for (const text of [overdue(), latest]) await visit(tab.client, text, { now: timeOf(3) });
  const { client } = restartOffline(tab);
  const variables = { now: timeOf(3 + later) };

  expect(await client.execute(overdue(), variables)).toEqual(partial('0.0', '1.0', '2.0'));
  expect(await client.execute(latest, variables)).toEqual(partial('2.0'));
  const results: Result[] = [];
  client.watch(overdue(), variables, (result) => results.push(result));
  await world.pass(5_000);
  expect(results).toEqual([partial('0.0', '1.0', '2.0')]);
});

it('opens a preloaded screen for a library that adds __typename to its query, with its values and a moved range', async () => {
  const { openTab, restartOffline } = await openCalendar({ days: 5, jobsPerDay: 2 });
  const counted = (added: string) => jobsQuery('first: 1', `nodes { title ${added} } totalCount ${added}`);
  const listed = (added: string) => jobsQuery('orderBy: { startsAt: ASC }', `nodes { title ${added} } ${added}`);
  const tab = openTab();
  await tab.client.preload(counted(''), days(0));
  await tab.client.preload(listed(''), days(2, 4));
  const { client } = restartOffline(tab);

  const count = await client.execute(counted('__typename'), days(0));
  const moved = await client.execute(listed('__typename'), days(3, 5));

  expect(count).not.toHaveProperty('errors');
  expect(count.data).toMatchObject({ jobs: { totalCount: 2, nodes: [{ __typename: 'Job' }] } });
  expect(moved).toMatchObject({ data: { jobs: { nodes: { length: 2 } } }, extensions: { partial: true } });
});

it('shows the next days without those that have passed, and with a job that the user has added offline', async () => {
  const { openTab, visit, restartOffline } = await openCalendar({ days: 10, jobsPerDay: 1 });
  const coming = jobsQuery('orderBy: { startsAt: ASC }');
  const tab = openTab();
  await visit(tab.client, coming, days(2, 5));
  const { client } = restartOffline(tab);

  await client.execute(`mutation { createJob(job: { title: "<new>", startsAt: "${timeOf(5.5)}" }) { __typename } }`);

  expect(await client.execute(coming, days(3, 6))).toEqual(partial('3.0', '4.0', 'new'));
});

it('gives NOT_SYNCED for a range that only touches the kept one, lies apart from it, or is of another query', async () => {
  const { openTab, visit, restartOffline } = await openCalendar({ days: 10 });
  const inclusive = jobsQuery().replace('lt:', 'lte:');
  const ofTeam = `query ($team: ID, $now: DateTime) {
    jobs(where: { teamId: { eq: $team }, startsAt: { lt: $now } }) { nodes { title } } }`;
  const tab = openTab();
  await visit(tab.client, inclusive, days(2));
  await visit(tab.client, ofTeam, { team: 't0', now: timeOf(1) });
  const { client } = restartOffline(tab);

  for (const day of [1, 3, 8]) await expectNotSynced(client, inclusive, days(day));
  await expectNotSynced(client, jobsQuery(), days(2, 4));
  await expectNotSynced(client, ofTeam, { team: 't1', now: timeOf(1.5) });
  expect(await client.execute(ofTeam, { team: 't0', now: timeOf(1.5) })).toEqual(partial('0.0', '0.2'));
});

it('tells that a page has successors, and gives NOT_SYNCED once all its kept rows have passed', async () => {
  const { openTab, visit, restartOffline } = await openCalendar({ days: 10 });
  const coming = jobsQuery('orderBy: { startsAt: ASC }, first: 5', 'nodes { title } pageInfo { hasNextPage }');
  const tab = openTab();
  await visit(tab.client, coming, days(0, 7));
  const { client } = restartOffline(tab);

  const { data } = await client.execute(coming, days(1, 8));

  expect(data).toEqual({ jobs: { ...partial('1.0', '1.1').data.jobs, pageInfo: { hasNextPage: true } } });
  await expectNotSynced(client, coming, days(2, 9));
});

it('asks the server for a moved range while it is online', async () => {
  const { openTab, visit, atServer } = await openCalendar({ days: 5 });
  const { client } = openTab();
  await visit(client, overdue(), { now: timeOf(2) });
  const variables = { now: timeOf(3) };

  const expected = { data: await atServer(overdue(), variables), extensions: { source: 'server' } };
  expect(await client.execute(overdue(), variables)).toMatchObject(expected);
});

it('has what the spare rows of a page refer to, as these move into the page', async () => {
  const { openTab, visit, restartOffline } = await openCalendar({ days: 3, jobsPerDay: 20 });
  const coming = jobsQuery('orderBy: { startsAt: ASC }, first: 2', 'nodes { customer { name } }');
  const tab = openTab();
  await visit(tab.client, coming, days(0, 7));

  const { data } = await restartOffline(tab).client.execute(coming, days(quarterHour, 7 + quarterHour));

  expect(data).toEqual({ jobs: { nodes: [{ customer: { name: 'c1' } }, { customer: { name: 'c2' } }] } });
});
