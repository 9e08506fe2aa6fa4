/** Devices at servers that are cut off from the rest. */
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import type { WorldServer } from '../../world/server.ts';
import type { Site } from '../../world/site.ts';
import { World } from '../../world/world.ts';
import { asAdmin } from '../adapters/members.ts';
import { addBoard, boardsSite, Device, expel, newMember, replicated, votesAt, votesOn } from './site.ts';
import { allVotes, customVote, vote, votesIn } from './site-app.ts';

const atOnce = { waitFor: 'device' } as const;

let world: World;
let site: Site;
let a: WorldServer;
let b: WorldServer;
beforeAll(async () => {
  world = await World.open();
  site = await world.openSite({ settings: boardsSite, replicas: 2 });
  a = site.at(0);
  b = site.at(1);
});
afterAll(() => world[Symbol.asyncDispose]());
afterEach(() => void vi.restoreAllMocks());
afterEach(() => site.replicas.map((server) => server.healRedis()));

it('resumes, loads and writes at a replica that is cut off from Redis', async () => {
  const ann = await newMember('ann');
  const { card } = await addBoard(a, ann);
  await using moving = await Device.open(ann, a, b);
  await using staying = await Device.open(ann, a);
  await using fresh = await Device.open(ann, b);
  const [resumed, apart] = [await moving.syncedTab(), await staying.syncedTab()];
  await replicated(site);
  site.at(1).cutFromRedis();

  moving.goOnline(1);
  await resumed.execute(vote, { card, weight: 1 });
  await resumed.synced();
  const loaded = await fresh.syncedTab();
  await loaded.execute(customVote, { card, weight: 2 });
  await apart.execute(vote, { card, weight: 4 });
  await world.settled();
  expect(await votesOn(resumed)).toEqual({ [card]: 3 });
  site.at(1).healRedis();

  await world.settled();
  for (const client of [resumed, loaded, apart]) expect(await votesOn(client)).toEqual({ [card]: 7 });
});

it('shows a write once that a cut-off replica and another one both took', async () => {
  const ann = await newMember('ann');
  const { card } = await addBoard(a, ann);
  await using device = await Device.open(ann, a, b);
  const client = await device.syncedTab();
  await client.execute(vote, { card });
  await client.synced();
  const shown: unknown[] = [];
  client.watch(allVotes, {}, ({ data }) => shown.push(votesIn(data)?.[card]));
  await world.settled();
  expect(shown).toEqual([1]);
  await replicated(site);
  site.at(0).cutFromRedis();

  device.webSocket.loseAnswers();
  device.http.loseAnswers();
  await client.execute(vote, { card }, atOnce);
  await world.settled();
  expect(await votesAt(a, card)).toBe(2);
  device.goOnline(1);
  await client.synced();
  site.at(0).healRedis();
  await replicated(site);
  device.goOnline(0);
  await client.synced();

  expect([shown, await votesAt(a, card), await votesAt(b, card)]).toEqual([[1, 2], 2, 2]);
});

it('V9: holds a write back at a replica that lacks what the device had seen', async () => {
  const ann = await newMember('ann');
  const { card } = await addBoard(a, ann);
  await using device = await Device.open(ann, a, b);
  await replicated(site);
  site.at(1).cutFromRedis();
  await asAdmin(a, vote, { card, weight: 1 });
  const client = await device.syncedTab();
  const { calls } = vi.spyOn(globalThis, 'fetch').mock;
  const isRepeated = () => calls.filter(([, init]) => String(init?.body).includes('updateCard')).length > 1;

  device.http.leadTo(1);
  await client.execute(vote, { card, weight: 2 }, atOnce);
  await world.until(() => isRepeated() || client.status.get().waiting === 0);
  expect(await votesAt(b, card)).toBe(0);
  site.at(1).healRedis();
  await client.synced();

  expect(await votesAt(b, card)).toBe(3);
});

it('takes the older version of a replica that stays behind, and sends its write there once', async () => {
  const ann = await newMember('ann');
  const { card } = await addBoard(a, ann);
  await using device = await Device.open(ann, a, b);
  await replicated(site);
  site.at(1).cutFromRedis();
  await asAdmin(a, vote, { card, weight: 1 });
  const client = await device.syncedTab();

  device.goOnline(1);
  await client.execute(vote, { card, weight: 2 }, atOnce);
  await world.until(() => client.status.get().error?.code === 'REPLICA_BEHIND');
  expect([await votesOn(client), await votesAt(b, card)]).toEqual([{ [card]: 3 }, 0]);
  await world.pass(180_000);
  await world.settled();
  expect(await votesAt(b, card)).toBe(2);
  expect(await votesOn(client)).toEqual({ [card]: 2 });
  site.at(1).healRedis();

  await world.settled();
  expect(await votesOn(client)).toEqual({ [card]: 3 });
  expect(await votesAt(a, card)).toBe(3);
  expect(client.status.get()).toMatchObject({ error: undefined, waiting: 0, refused: [] });
});

it('does not hand back a write whose answer was lost before its user lost access', async () => {
  const ann = await newMember('ann');
  const { board, card } = await addBoard(a, ann);
  await using device = await Device.open(ann, a);
  const client = await device.syncedTab();
  await client.execute(vote, { card });
  await client.synced();
  device.webSocket.loseAnswers();
  device.http.loseAnswers();
  await client.execute(customVote, { card }, atOnce);
  await world.settled();
  expect(await votesAt(a, card)).toBe(2);

  await expel(a, board, ann);
  device.http.leadTo(0);

  await world.settled();
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
});

it('syncs and writes at a spoke without its hub, and goes on at the hub', async () => {
  await using office = await world.openSite({ settings: boardsSite });
  const hub = office.at(0);
  const ann = await newMember('ann');
  const { card } = await addBoard(hub, ann);
  await using shop = await office.openSpoke('shop', { kind: 'shop' });
  const spoke = shop.at(0);
  await using moving = await Device.open(ann, spoke, hub);
  await using inShop = await Device.open(ann, spoke);
  await using inOffice = await Device.open(ann, hub);
  shop.line.cut();
  const [writer, reader, atHub] = [await moving.syncedTab(), await inShop.syncedTab(), await inOffice.syncedTab()];
  const shown: unknown[] = [];
  writer.watch(allVotes, {}, ({ data }) => shown.push(votesIn(data)?.[card]));
  await world.settled();
  expect(shown).toEqual([0]);

  await writer.execute(customVote, { card, weight: 1 });
  await atHub.execute(vote, { card, weight: 2 });
  await writer.synced();
  await world.settled();
  expect(await votesOn(reader)).toEqual({ [card]: 1 });
  shop.line.heal();
  await world.pass(10_000);
  await world.settled();
  for (const client of [writer, reader, atHub]) expect(await votesOn(client)).toEqual({ [card]: 3 });
  moving.goOnline(1);
  await writer.execute(vote, { card, weight: 4 });
  await writer.synced();

  await world.settled();
  expect(await votesOn(reader)).toEqual({ [card]: 7 });
  expect(shown).toEqual([0, 1, 3, 7]);
});
