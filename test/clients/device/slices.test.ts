/** Thousands of rows in tabs that are so slow that their work pauses wherever it can. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import { inSlices } from '../../../clients/sync/slices.ts';
import { mapped } from '../../../replica/environment/turns.ts';
import type { Device, Tab } from '../../world/device.ts';
import { World } from '../../world/world.ts';
import { asAdmin, upsert } from '../adapters/members.ts';
import { chatSite, latest, send, watched } from './chat.ts';
import { newMember } from './site.ts';

const sync = [{ collection: 'jobs' }, { collection: 'messages' }];
const counts = `{ old: messages(where: { text: { eq: "old" } }) { totalCount }
  own: messages(where: { text: { eq: "own" } }) { totalCount } }`;

type Counts = Record<'old' | 'own', { readonly totalCount: number }>;

function slowTab(device: Device): Tab {
  const tab = device.openTab({ sync });
  const { performance } = tab.page.globals;
  const { now } = performance;
  let spent = 0;
  performance.now = () => {
    spent += 10;
    return now() + spent;
  };
  return tab;
}

const write = (client: Client) => client.execute(send, { message: { job: 'j', text: 'own' } });

function countsIn({ client }: Tab): { readonly old: number[]; readonly own: number[] } {
  const old: number[] = [];
  const own: number[] = [];
  client.watch<Counts>(counts, {}, ({ data }) => {
    old.push(data?.old.totalCount ?? -1);
    own.push(data?.own.totalCount ?? -1);
  });
  return { old, own };
}

/** A device that has synced, and has then missed 5,000 messages. */
async function openBehind(world: World): Promise<Device> {
  const server = (await world.openSite({ settings: chatSite })).at(0);
  const { name, token } = await newMember('ann');
  await upsert(server, 'jobs', { _id: 'j' });
  await upsert(server, 'crews', { _id: 'c', job: 'j', user: name });
  const device = await world.openDevice({ name, token, server });
  const tab = device.openTab({ sync });
  await tab.client.synced();
  await tab.close();
  const many = 'mutation ($all: [MessageInput!]!) { upsertMessages(documents: $all) { __typename } }';
  const all = latest(1_000, 1_000).map((sentAt) => ({ job: 'j', sentAt, text: 'old' }));
  for (let count = 0; count < 5; count++) await asAdmin(server, many, { all });
  return device;
}

it('shows a large version whole in each tab, and each mutation meanwhile at once and once', async () => {
  await using world = await World.open();
  const device = await openBehind(world);
  device.goOffline();
  const tabs = [slowTab(device), slowTab(device)];
  const shown = tabs.map(countsIn);
  await world.pass(1_000);
  let written = 0;

  device.goOnline();
  while (shown.some(({ old }) => old.at(-1) === 0))
    for (const [place, { client }] of tabs.entries()) {
      const before = shown[place]?.own.at(-1) ?? 0;
      await write(client);
      written += 1;
      expect(shown[place]?.own.at(-1)).toBeGreaterThan(before);
      await world.pass(5);
    }
  await world.settled();

  for (const { old, own } of shown) {
    expect([...new Set(old)]).toEqual([0, 5_000]);
    expect(own).toEqual(own.toSorted((a, b) => a - b));
    expect(own.at(-1)).toBe(written);
  }
  expect(world.errors).toEqual([]);
});

it('starts with all rows and queued mutations, and has answered its watches once it is synced', async () => {
  await using world = await World.open();
  const device = await openBehind(world);
  const first = slowTab(device);
  await first.client.synced();
  device.goOffline();
  for (let count = 0; count < 25; count++) await write(first.client);
  first.kill();

  const tab = slowTab(device);
  const shown = countsIn(tab);
  await world.pass(5_000);
  expect(shown).toEqual({ old: [5_000], own: [25] });

  device.goOnline();
  await tab.client.synced();
  const list = watched(
    tab.client,
    '{ messages(orderBy: { sentAt: DESC }, first: 1, offset: 4999) { nodes { sentAt } } }',
    {},
  );
  await tab.client.synced();
  expect(list.result?.data).toEqual({ messages: { nodes: [{ sentAt: 1 }] } });
});

it('pauses neither small work on a slow device, nor any work under fake timers', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const work = (steps: number, milliseconds: number) =>
    inSlices(mapped(latest(steps, steps), () => void vi.advanceTimersByTime(milliseconds), 1));

  expect(work(5, 100)).toHaveLength(5);
  expect(work(1_000, 0)).toHaveLength(1_000);
  await expect(work(20, 100)).resolves.toHaveLength(20);
});
