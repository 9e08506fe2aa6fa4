/** Scopes with `orderBy` and `first`, at two real replicas. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import type { WorldServer } from '../../world/server.ts';
import type { Site } from '../../world/site.ts';
import { World } from '../../world/world.ts';
import { asAdmin, upsert } from '../adapters/members.ts';
import { chatQuery, chatSite, latest, openChat, remove, send, timesIn, watched } from './chat.ts';
import { codeOf } from './shop.ts';

let world: World;
let site: Site;
let server: WorldServer;
let other: WorldServer;
beforeAll(async () => {
  world = await World.open();
  site = await world.openSite({ settings: chatSite, replicas: 2 });
  server = site.at(0);
  other = site.at(1);
});
afterAll(() => world[Symbol.asyncDispose]());

const timesOn = async (client: Client, job: string, first = 30) =>
  timesIn((await client.execute(chatQuery, { job, first })).data);

it('keeps the latest rows across a restart, and answers offline as the server did, with unsent rows', async () => {
  const { job, message, device, options, received } = await openChat(100, server);
  await (await device.syncedTab(options)).close();
  device.goOffline();
  const client = device.tab(options);

  expect(received).toEqual(latest(100, 30));
  expect((await client.execute(chatQuery, { job })).data).toEqual(await asAdmin(server, chatQuery, { job }));

  await client.execute(send, { message: message(101) });
  const reverse = `{ job(id: "${job}") { messages(orderBy: { sentAt: ASC }, last: 31) {
    edges { node { sentAt } } pageInfo { hasPreviousPage hasNextPage } } } }`;
  const { data } = await client.execute(reverse);

  expect(await timesOn(client, job)).toEqual(latest(101, 30));
  expect(timesIn(data?.job)).toEqual(latest(101, 31).reverse());
  expect(Object(data?.job).messages.pageInfo).toEqual({ hasPreviousPage: true, hasNextPage: false });
});

it('refuses offline what lies beyond the edge, and names the scope to add', async () => {
  const { job, device, options } = await openChat(100, server);
  const client = await device.syncedTab(options);
  const filter = `where: { jobId: { eq: "${job}" } }`;
  device.goOffline();

  for (const text of [
    `{ messages(${filter}, orderBy: { sentAt: DESC }, first: 3) { totalCount nodes { text } } }`,
    `{ messages(${filter}, orderBy: { sentAt: ASC }, first: 3) { nodes { text } } }`,
    `{ message(id: "${job}-70") { text } }`,
    `mutation { removeMessages(${filter}) { ids } }`,
  ])
    expect(codeOf(await client.execute(text)), text).toBe('NOT_SYNCED');

  expect((await client.execute(chatQuery, { job: 'x' })).errors?.[0]?.message).toContain(
    `{ collection: 'messages', where: { jobId: { eq: "x" } }, orderBy: [{ sentAt: 'DESC' }], first: 30 }`,
  );

  await client.execute(remove, { id: `${job}-100` });

  expect(await timesOn(client, job, 29)).toEqual(latest(99, 29));
  const short = await client.execute(chatQuery.replace('hasNextPage', ''), { job });
  expect([timesIn(short.data), short.extensions.partial]).toEqual([latest(99, 29), true]);
});

it('gives a first page that unsent removals have made short, if it tells that more follow', async () => {
  const { job, message, device, options } = await openChat(100, server);
  const first = await device.syncedTab(options);
  const list = watched(first, chatQuery, { job });
  device.goOffline();

  for (const time of [100, 99]) await first.execute(remove, { id: `${job}-${time}` });
  await first.execute(send, { message: message(101) });
  await world.settled();
  expect(timesIn(list.result?.data)).toEqual([101, ...latest(98, 28)]);
  await first.close();
  const client = device.tab(options);
  const { data, errors } = await client.execute(chatQuery, { job });
  const again = watched(client, chatQuery, { job });

  expect([timesIn(data), Object(data).messages.pageInfo.hasNextPage, errors]).toEqual([
    [101, ...latest(98, 28)],
    true,
    undefined,
  ]);
  await world.settled();
  expect(timesIn(again.result?.data)).toEqual([101, ...latest(98, 28)]);
  device.goOnline();
  await world.settled();
  expect(timesIn(again.result?.data)).toEqual([101, ...latest(98, 29)]);
});

it('answers everything from a window that has all matches, until it has not', async () => {
  const { job, message, device, options } = await openChat(30, server);
  const client = await device.syncedTab(options);
  const count = watched(client, `{ messages(where: { jobId: { eq: "${job}" } }) { totalCount } }`, {});
  const shown = () => [Object(count.result?.data).messages?.totalCount, count.result?.extensions.source];
  await world.settled();
  expect(shown()).toEqual([30, 'device']);

  await upsert(server, 'messages', message(0));
  await world.settled();
  expect(shown()).toEqual([31, 'server']);

  await asAdmin(server, remove, { id: `${job}-0` });
  await world.settled();
  expect(shown()).toEqual([30, 'device']);
});

it('lets the next row enter, shows whole transactions in all tabs, and follows the membership', async () => {
  const { ann, job, message, device, options } = await openChat(100, server);
  const [follower, leader] = [await device.syncedTab(options), await device.syncedTab(options)];
  const both = `{ job(id: "${job}") { last } messages(where: { jobId: { eq: "${job}" } }, orderBy: { sentAt: DESC }, first: 1) { nodes { sentAt } } }`;
  const seen: string[] = [];
  follower.watch(both, {}, ({ data }) => seen.push(String(JSON.stringify(data).match(/\d+/g))));
  await world.settled();
  expect(seen).toEqual(['100']);

  const transaction = `mutation ($message: MessageInput!) {
    upsertMessage(message: $message) { __typename } updateJob(id: "${job}", set: { last: "101" }) { __typename } }`;
  await asAdmin(server, transaction, { message: message(101) });
  for (const time of [100, 99]) await asAdmin(server, remove, { id: `${job}-${time}` });
  await follower.synced();

  expect(seen).toEqual(['100', '101,101']);
  for (const tab of [leader, follower]) {
    const { data, extensions } = await tab.execute(chatQuery, { job });
    expect([timesIn(data), extensions.source]).toEqual([[101, ...latest(98, 29)], 'device']);
  }

  await upsert(server, 'crews', { _id: job, user: 'bob' });
  await follower.synced();
  expect(await timesOn(follower, job)).toEqual([]);

  await upsert(server, 'crews', { _id: job, user: ann.name });
  await follower.synced();
  device.goOffline();
  expect(await timesOn(follower, job)).toEqual([101, ...latest(98, 29)]);
});

it('resumes at another replica with only the changes', async () => {
  const { job, message, device, options, received } = await openChat(100, server, other);
  const client = await device.syncedTab(options);
  device.goOffline();
  await upsert(server, 'messages', message(101));
  await upsert(server, 'messages', { _id: `${job}-90`, text: 'edited' });
  for (const time of [100, 99]) await asAdmin(server, remove, { id: `${job}-${time}` });
  await other.tideline.replica.waitFor(server.tideline.replica.token, 60_000);
  received.length = 0;

  device.goOnline(1);
  await client.synced();
  device.goOffline();

  expect((await client.execute(chatQuery, { job })).data).toEqual(await asAdmin(server, chatQuery, { job }));
  expect(received).toEqual([101, 70]);
});

it('grows for a watch of any tab by the further rows, and has its own size after a restart', async () => {
  const { job, device, options, received } = await openChat(200, server);
  const [follower, leader] = [await device.syncedTab(options), await device.syncedTab(options)];
  received.length = 0;

  for (const first of [60, 90]) {
    const list = watched(follower, chatQuery, { job, first });
    await world.settled();
    expect(timesIn(list.result?.data)).toEqual(latest(200, first));
  }

  expect(received).toEqual(latest(170, 70));

  await Promise.all([follower.close(), leader.close()]);
  const restarted = await device.syncedTab(options);
  device.goOffline();

  expect(await timesOn(restarted, job)).toEqual(latest(200, 30));
  expect(await timesOn(restarted, job, 31)).toBeUndefined();
});

it('does not grow for a watch that needs the server anyway', async () => {
  const { job, device, options, received } = await openChat(100, server);
  const client = await device.syncedTab(options);
  const after = Object((await client.execute(chatQuery, { job })).data).messages.pageInfo.endCursor;
  received.length = 0;

  const list = watched(client, chatQuery.replace('edges', 'totalCount edges'), { job, after });
  await world.settled();
  expect(timesIn(list.result?.data)).toEqual(latest(70, 30));
  await client.synced();

  expect(received).toEqual(latest(70, 30));
});

it('tells a watch offline that it lacks rows, and answers it once they have come', async () => {
  const { job, device, options } = await openChat(100, server);
  const client = await device.syncedTab(options);
  device.goOffline();

  const list = watched(client, chatQuery, { job, first: 40 });
  await world.settled();
  expect(list.result && codeOf(list.result)).toBe('NOT_SYNCED');
  device.goOnline();

  await world.settled();
  expect([timesIn(list.result?.data), list.result?.extensions.source]).toEqual([latest(100, 40), 'device']);
});

it('loads no row again when a scope asks for its files, or stops asking', async () => {
  const { device, options, window, received } = await openChat(40, server);
  const client = await device.syncedTab({ ...options, sync: [] });

  for (const files of [false, true, false]) {
    client.sync({ ...window, files });
    await client.synced();
  }

  expect(received).toEqual(latest(40, 30));
});

it('names the member of a window that is wrong', async () => {
  const { device, options, window } = await openChat(1, server);
  const open = (members: object) => device.tab({ ...options, sync: [{ ...window, ...members }] });

  for (const first of [undefined, 0, 1.5, 5_001]) expect(() => open({ first })).toThrow('sync.first');
  for (const orderBy of ['sentAt', { sentAt: 'DESC', text: 'ASC' }])
    expect(() => open({ orderBy })).toThrow('sync.orderBy');
  await expect(open({ orderBy: { sendAt: 'DESC' } }).synced()).rejects.toThrow(/orderBy.*sendAt/);
});
