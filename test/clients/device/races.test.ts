/** A device whose token, storage and tabs answer late, or at a bad moment. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { addBoard, boardsSite, Device, newMember, votesOn } from './site.ts';
import { allVotes, customVote, vote, votesIn } from './site-app.ts';

let world: World;
let server: WorldServer;
let device: Device;
let card: string;

beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(boardsSite);
});
afterAll(() => world[Symbol.asyncDispose]());

beforeEach(async () => {
  const ann = await newMember('ann');
  ({ card } = await addBoard(server, ann));
  device = await Device.open(ann, server);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await device[Symbol.asyncDispose]();
});

const storedKeys = async () => [...(await device.storage.read('')).keys()];

describe('a device', () => {
  it("V7: gives the next user none of the former's rows while the token is late", async () => {
    await (await device.syncedTab()).close();
    const bob = await newMember('bob');
    const requests = vi.spyOn(globalThis, 'fetch');
    // The client asks whether the server answers once it has stopped waiting for the token.
    const late = world.until(() => requests.mock.settledResults[0]?.type === 'fulfilled').then(() => bob.token);

    const client = device.tab({ accessToken: () => late });

    expect(await votesOn(client)).toEqual({});
  });

  it('V5: lets no queued mutation pass one that goes straight to the server', async () => {
    const client = await device.syncedTab({ optimistic: {} });
    await client.execute(vote, { card });

    const results = await Promise.all([
      client.execute(customVote, { card }),
      client.execute('mutation ($card: ID!) { removeCard(id: $card) { ids } }', { card }),
    ]);

    // The removal comes second, so it meets a vote that had not shown when its user made it.
    expect(results.map(({ errors }) => errors?.[0]?.extensions?.code)).toEqual([undefined, 'PRECONDITION_FAILED']);
  });

  it('keeps the rows of an added scope if one read of its scopes fails', async () => {
    const first = device.tab({ sync: [] });
    first.sync({ collection: 'cards' });
    await first.synced();
    await first.close();
    const [own, faults] = [device.storage, [new Error('the disk is busy')]];
    const storage: DeviceStorage = {
      read: (key) => (key.endsWith('scopes') && faults.length > 0 ? Promise.reject(faults.pop()) : own.read(key)),
      update: (keys, change) => own.update(keys, change),
      onEnd: (listener) => own.onEnd(listener),
    };

    const client = await device.syncedTab({ sync: [], storage });
    device.goOffline();

    expect([faults, await votesOn(client)]).toEqual([[], { [card]: 0 }]);
  });

  it('loads no rows again for a new tab with fewer scopes', async () => {
    const first = await device.syncedTab();
    const before = await storedKeys();

    await device.syncedTab({ sync: [] });
    await first.synced();

    expect(await storedKeys()).toEqual(expect.arrayContaining(before));
  });

  it('V7: takes the rows out of the watches of a tab when another clears them', async () => {
    const [watching, clearing] = [await device.syncedTab(), await device.syncedTab()];
    const seen: unknown[] = [];
    watching.watch(allVotes, {}, ({ data, errors }) => seen.push(errors?.[0]?.extensions?.code ?? votesIn(data)));
    await world.settled();
    expect(seen.length).toBe(1);

    await clearing.clear();

    await world.settled();
    expect(seen).toEqual([{ [card]: 0 }, 'NOT_SYNCED']);
    expect(await storedKeys()).toEqual([]);
  });

  it('V7: clears what a busy tab stores between the listing of the keys and their deletion', async () => {
    const own = device.storage;
    let afterRead: (() => Promise<unknown>) | undefined;
    const read: DeviceStorage['read'] = (prefix) =>
      own.read(prefix).finally(prefix.endsWith('" ') ? afterRead : undefined);
    const [clearing, busy] = [await device.syncedTab({ storage: { ...own, read } }), await device.syncedTab()];
    device.goOffline();
    vi.spyOn(BroadcastChannel.prototype, 'postMessage').mockImplementation(() => {});
    afterRead = async () => {
      afterRead = undefined;
      expect((await busy.execute(vote, { card })).errors).toBeUndefined();
      await busy.close();
    };

    await clearing.clear();

    expect([afterRead, await storedKeys()]).toEqual([undefined, []]);
  });
});
