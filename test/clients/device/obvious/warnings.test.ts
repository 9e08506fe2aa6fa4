/** In development, the console tells an online developer what would not work offline. */
import type { FormattedExecutionResult } from 'graphql';
import { beforeEach, expect, it } from 'vitest';
import type { ClientBundle } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { addFirst, feed, openForum } from './forum.ts';

beforeEach(openWorld);

const bundles = new Map<string, Promise<ClientBundle>>();

function clientFor(mode: string): Promise<ClientBundle> {
  const define = { 'process.env.NODE_ENV': JSON.stringify(mode) };
  const known: Promise<ClientBundle> = bundles.get(mode) ?? bundle('./clients/client/client.ts', undefined, { define });
  bundles.set(mode, known);
  return known;
}

async function openPage(mode = 'development') {
  const forum = await openForum();
  const load = await forum.world.outside(() => clientFor(mode));
  const lines: string[] = [];
  const note = (...parts: unknown[]) => lines.push(parts.join(' '));
  forum.device.line.delay(20);
  const reopen = () =>
    forum.openTab({}, (globals) => load({ ...globals, console: { ...console, warn: note, error: note } }));
  const tab = reopen();
  return { ...forum, tab, client: tab.client, reopen, lines };
}

const list = '{ topics(orderBy: { rank: ASC }, first: 3) { nodes { title } } }';

it.each([
  ['query Feed { feed { rows { title } total } }', /Feed would be stale offline:\n- count\('topics'\).*add the scope/],
  ['query Found { found { rows { title } } }', /Found would be stale offline:\n- found: .*add the scope.*search/s],
  ['query Motto { motto topic(id: "t1") { title } }', /Motto would be stale offline:\n- motto: .*option resolvers/],
  [
    'query Total { topics(first: 1) { nodes { title } totalCount } }',
    /Total would be stale offline:\n- topics.totalCount: .*scope/,
  ],
])('names once the stale part of %s', async (query, warning) => {
  const { client, visit, lines } = await openPage();

  await visit(client, query);
  await visit(client, query);

  expect(lines).toEqual([expect.stringMatching(warning)]);
});

it.each([
  ['mutation Vote { upvote(n: 15) { score } }', /Vote would show no effect offline:\n- .*add the scope.*preload/],
  ['mutation Ping { ping }', /Ping would fail offline:\n- the field ping .*share its resolver.*optimistic/],
  ['mutation Edit { updateTopic(id: "t15", set: { title: "x" }) { __typename } }', /Edit would .* offline:\n- .*scope/],
])('names once why the device cannot run %s', async (mutation, warning) => {
  const { client, visit, lines } = await openPage();
  await visit(client, list);

  for (const _ of [1, 2]) expect((await client.execute(mutation)).errors).toBeUndefined();
  await settled();

  expect(lines).toEqual([expect.stringMatching(warning)]);
});

it('names a mutation without an effect after an offline restart too, when no rows can arrive', async () => {
  const { client, tab, device, reopen, visit, lines } = await openPage();
  await visit(client, list);
  tab.kill();
  device.goOffline();

  await reopen().client.execute('mutation Vote { upvote(n: 15) { score } }');
  await settled();

  expect(lines).toEqual([expect.stringMatching(/Vote would show no effect offline:\n- .*add the scope/)]);
});

it('says nothing about operations that work offline, also while their rows load', async () => {
  const { client, visit, lines, put } = await openPage();

  for (const query of [list, '{ topicAt(n: 9) { title board { name } } }', '{ idAt(n: 12) }'])
    await visit(client, query);
  await put('topics', { board: 'ours', title: 'late', rank: 70 });
  await visit(client, '{ idAt(n: 22) }');
  for (const mutation of [addFirst, 'mutation { upvote(n: 2) { score replyCount } }', 'mutation { drop(n: 1) }'])
    await client.execute(mutation);
  await settled();
  client.watch('{ topicAt(n: 17) { title } }', {}, () => {});
  await client.execute('mutation { upvote(n: 17) { title } }');
  await settled();

  expect(lines).toEqual([]);
});

it('says nothing about a query that the server fails, as it has nothing to keep', async () => {
  const { client, lines } = await openPage();
  const codes: unknown[] = [];
  const note = ({ errors }: FormattedExecutionResult) => codes.push(errors?.[0]?.extensions?.code);

  client.watch('query Watched { secret }', {}, note);
  note(await client.execute('query Once { secret }'));
  await settled();

  expect(new Set(codes)).toEqual(new Set(['UNAUTHENTICATED']));
  expect(lines).toEqual([]);
});

it('says nothing in production', async () => {
  const { client, visit, lines } = await openPage('production');

  await visit(client, feed);
  await client.execute('mutation { upvote(n: 15) { score } }');
  await settled();

  expect(lines).toEqual([]);
});
