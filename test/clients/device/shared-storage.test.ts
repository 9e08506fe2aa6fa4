/** Each operation arrives and shows once, whoever else uses the storage, and whatever the storage forgets. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import { ConfirmedCopy } from '../../../clients/client/rows/confirmed-copy.ts';
import { type DeviceStorage, type StorageEnd, StorageError } from '../../../clients/storage/storage.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import type { Member } from '../adapters/members.ts';
import { addBoard, boardsSite, Device, newMember, votesAt, votesOn } from './site.ts';
import { allVotes, vote, votesIn } from './site-app.ts';

let world: World;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(boardsSite);
});
afterAll(() => world[Symbol.asyncDispose]());

let ann: Member;
let card: string;
let device: Device;
beforeEach(async () => {
  ann = await newMember('ann');
  ({ card } = await addBoard(server, ann));
  device = await Device.open(ann, server);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await device[Symbol.asyncDispose]();
});

const fillStorage = () => vi.spyOn(device.storage, 'update').mockRejectedValue(new StorageError('the disk is full'));

/** As between processes. */
const muteTabs = () => vi.spyOn(BroadcastChannel.prototype, 'postMessage').mockImplementation(() => {});

async function erase(prefix: string): Promise<void> {
  const keys = [...(await device.storage.read(prefix)).keys()];
  await device.storage.update([], () => new Map(keys.map((key) => [key, undefined])));
}

/** @returns all counts that the client shows from now on */
function countsShownBy(client: Client): ReadonlySet<number | undefined> {
  const counts = new Set<number | undefined>();
  client.watch(allVotes, {}, ({ data }) => counts.add(votesIn(data)?.[card]));
  return counts;
}

it("sends its operations although the storage has lost the device's name", async () => {
  const former = await device.syncedTab();
  device.goOffline();
  await former.execute(vote, { card });
  await former.close();
  await erase('device ');

  const client = device.tab();
  const counts = countsShownBy(client);
  device.goOnline();

  await world.settled();
  expect(await votesAt(server, card)).toBe(1);
  await client.synced();
  expect([...counts]).toEqual([1]);
});

it('V7: stores who the user is with the first change that a full storage takes', async () => {
  const full = fillStorage();
  const former = device.tab();
  await world.settled();
  expect(former.status.get().error?.code).toBe('STORAGE_FAILED');
  full.mockRestore();
  await former.execute(vote, { card });
  await former.synced();
  await former.close();
  device.goOffline();

  const client = device.tab({ accessToken: () => Promise.reject(new Error('the provider is out of reach')) });

  expect(await votesOn(client)).toEqual({ [card]: 1 });
});

it('V7: stores who the user is with the operations that it saves from a lost storage', async () => {
  const [own, listeners] = [device.storage, new Set<(end: StorageEnd) => void>()];
  const ownersOfWrites: number[] = [];
  const storage: DeviceStorage = {
    read: (prefix) => own.read(prefix),
    async update(keys, change) {
      const [, found] = await Promise.all([own.update(keys, change), own.read('')]);
      const count = (part: string) => [...found.keys()].filter((key) => key.includes(part)).length;
      if (count('outbox write ') > 0) ownersOfWrites.push(count('device '));
    },
    onEnd: (listener) => listeners.add(listener),
  };
  const client = await device.syncedTab({ storage });
  device.goOffline();
  await client.execute(vote, { card });

  await erase('');
  ownersOfWrites.length = 0;
  for (const listener of listeners) listener('lost');
  await client.close();

  expect(new Set(ownersOfWrites)).toEqual(new Set([1]));
});

it('shows an operation once that it sent while the storage was full', async () => {
  const former = await device.syncedTab();
  device.goOffline();
  await former.execute(vote, { card });
  const full = fillStorage();
  device.goOnline();
  await world.settled();
  expect(await votesAt(server, card)).toBe(1);
  await former.close();
  full.mockRestore();
  device.http.cut();

  const client = device.tab();
  const counts = countsShownBy(client);

  await world.settled();
  expect(client.status.get()).toMatchObject({ loading: undefined, waiting: 0 });
  expect([...counts]).toEqual([1]);
});

it.for(['the same name', 'another name'])(
  'V4: stores no rows beside an operation that they include, and that another process has sent under %s',
  async (name) => {
    muteTabs();
    const watching = await device.syncedTab();
    if (name === 'another name') await erase('device ');
    await using other = await Device.open(ann, server);
    other.storage = device.storage;
    const voting = await other.syncedTab();
    other.webSocket.loseAnswers();
    const later = await addBoard(server, ann);
    await world.settled();
    expect(await votesOn(watching)).toHaveProperty(later.card);
    const counts = countsShownBy(watching);

    await voting.execute(vote, { card }, { waitFor: 'device' });
    await world.settled();
    expect(counts).toContain(1);
    await watching.synced();
    for (const client of [watching, voting]) await client.close();
    device.goOffline();

    expect([[...counts], await votesOn(device.tab())]).toEqual([[0, 1], { [card]: 1, [later.card]: 0 }]);
  },
);

it('V4: shows no operation twice while two processes write at once', async () => {
  muteTabs();
  const clients = [await device.syncedTab(), await device.syncedTab()];
  const counts = clients.map(countsShownBy);
  const weights = [1, 4, 16, 64, 256, 1024, 4096, 16_384];

  for (const [at, weight] of weights.entries()) {
    await clients[at % 2]?.execute(vote, { card, weight }, { waitFor: 'device' });
    if (at % 4 > 1) await clients[at % 2]?.synced();
  }
  for (const client of [...clients, ...clients]) await client.synced();

  const all = weights.reduce((sum, weight) => sum + weight);
  expect(counts.flatMap((shown) => [...shown]).filter((count = -1) => (count & ~all) !== 0)).toEqual([]);
  expect(await Promise.all(clients.map(votesOn))).toEqual([{ [card]: all }, { [card]: all }]);
});

it('keeps the rows of a scope that another process has added', async () => {
  muteTabs();
  const [staying, adding] = [await device.syncedTab(), await device.syncedTab()];
  adding.sync({ collection: 'receipts' });
  await adding.synced();
  await adding.close();

  await staying.execute(vote, { card });
  await staying.synced();
  await staying.close();
  device.goOffline();

  expect((await device.tab().execute('{ receipts { totalCount } }')).data).toEqual({ receipts: { totalCount: 1 } });
});

it("V4: does not take a tab's own commit for another's, if the tab sends before it hears of that commit", () => {
  const copy = new ConfirmedCopy();
  const { entries, saved } = atOnce(copy.unsaved('first'));

  const sending = copy.noteSending(entries);
  saved();

  expect(copy.isBasedOn(new Map([...entries, ...sending]))).toBe(true);
});
