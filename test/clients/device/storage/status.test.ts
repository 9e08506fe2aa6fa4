/** What the client as a whole does while its storage is unavailable, for an app whose users have cookies. */
import { describe, expect, it } from 'vitest';
import type { ClientOptions, LogEntry } from '../../../../clients/client/api/types.ts';
import { openApp } from '../../../together/cookies/app.ts';
import { addNote, listNotes, textsIn } from '../../../together/cookies/operations.ts';
import { storageFaults } from '../../../world/storage/disk.ts';
import { World } from '../../../world/world.ts';

async function open(world: World) {
  const app = await openApp(world);
  const device = await world.openDevice({ name: 'laptop', server: world.openProxy(app.site.replicas, {}) });
  device.cookie = app.sessions.signIn('ann');
  const openTab = (options: Partial<ClientOptions> = {}) => {
    const trace: LogEntry[] = [];
    const log = (entry: LogEntry) => trace.push(entry);
    const tab = device.openTab({ accessToken: undefined, autoSync: true, log, ...options });
    const statuses = [tab.client.status.get().storage];
    tab.client.status.subscribe(({ storage }) => void (storage === statuses.at(-1) || statuses.push(storage)));
    const shown: { texts: readonly string[] | undefined; source: string }[] = [];
    tab.client.watch(listNotes, {}, (result) =>
      shown.push({ texts: textsIn(result), source: result.extensions.source }),
    );
    return { ...tab, trace, statuses, shown };
  };
  const visit = async () => {
    const tab = openTab();
    await tab.client.synced();
    await world.settled();
    await tab.close();
  };
  return { ...app, device, openTab, visit };
}

it('says opening, and then ready, and logs JSON without any value', async () => {
  await using world = await World.open();
  const { openTab } = await open(world);

  const { client, statuses, trace } = openTab();
  await client.execute(addNote, { text: 'a secret' });
  await client.synced();

  expect(statuses).toEqual(['opening', 'ready']);
  expect(trace.filter(({ machine }) => machine === 'storage')).toMatchObject([
    { from: 'unlocking', event: 'unlocked', to: 'opening' },
    { from: 'opening', event: 'sessionOpened', to: 'ready' },
  ]);
  expect(new Set(trace.map(({ machine }) => machine))).toEqual(new Set(['storage', 'tab', 'watch', 'mutation']));
  expect(JSON.parse(JSON.stringify(trace))).toEqual(trace);
  expect(JSON.stringify(trace)).not.toMatch(/a secret|of ann|both/);
});

describe.each(storageFaults)('a storage that %s', (fault) => {
  it('leaves a new page working online, and the device resumes with it', async () => {
    await using world = await World.open();
    const { openTab, device } = await open(world);
    device.disk.fail(fault);

    const { client, shown } = openTab();
    const result = await world.within(8_000, client.execute(addNote, { text: 'meanwhile' }));
    await world.pass(1_000);

    expect(result).toMatchObject({
      data: { upsertNote: { note: { author: 'ann' } } },
      extensions: { source: 'server' },
    });
    expect(shown.at(-1)?.texts).toEqual(['meanwhile by ann', 'of ann']);
    expect(client.status.get()).toMatchObject({ storage: 'unavailable', error: { code: 'STORAGE_FAILED' } });
    await expect(client.preload(listNotes)).rejects.toMatchObject({ code: 'STORAGE_FAILED' });

    device.disk.heal();
    await world.pass(10_000);
    expect(client.status.get()).toMatchObject({ storage: 'ready', error: undefined });
    expect(shown.at(-1)).toEqual({ texts: ['meanwhile by ann', 'of ann'], source: 'device' });
    device.goOffline();
    await client.execute(addNote, { text: 'offline' });
    await client.close();
    const later = openTab();
    await world.pass(10_000);
    expect(later.shown.at(-1)?.texts).toEqual(['meanwhile by ann', 'of ann', 'offline by ann']);
  });

  it('keeps two tabs live, and lets them share the store again afterwards', async () => {
    await using world = await World.open();
    const { openTab, device } = await open(world);
    device.disk.fail(fault);
    const tabs = [openTab(), openTab()] as const;
    await tabs[0].client.execute(addNote, { text: 'meanwhile' });
    await world.pass(10_000);
    for (const { shown } of tabs) expect(shown.at(-1)?.texts).toEqual(['meanwhile by ann', 'of ann']);

    device.disk.heal();
    await world.pass(20_000);
    device.goOffline();
    for (const [place, { client }] of tabs.entries()) await client.execute(addNote, { text: `x${place}` });
    await world.pass(1_000);

    for (const { shown, client } of tabs) {
      expect(shown.at(-1)?.texts).toEqual(['meanwhile by ann', 'of ann', 'x0 by ann', 'x1 by ann']);
      expect(client.status.get()).toMatchObject({ storage: 'ready', waiting: 2 });
    }
  });

  it('is reported by a tab that only follows, whose watches stay live', async () => {
    await using world = await World.open();
    const { openTab, device } = await open(world);
    const follower = openTab();
    await follower.client.synced();
    const leader = openTab();
    await leader.client.synced();
    await world.settled();

    device.disk.fail(fault);
    await leader.client.execute(addNote, { text: 'meanwhile' });
    await world.pass(15_000);
    const claims = () => follower.trace.filter(({ event }) => event === 'claim').length;
    const claimsBefore = claims();
    const callsBefore = device.disk.callCount;
    await world.pass(60_000);

    expect(device.disk.callCount - callsBefore).toBeLessThan(400);
    expect(follower.shown.at(-1)?.texts).toEqual(['meanwhile by ann', 'of ann']);
    expect(follower.client.status.get()).toMatchObject({ storage: 'unavailable', error: { code: 'STORAGE_FAILED' } });
    expect(claims()).toBe(claimsBefore);
  });

  it('refuses a new file', async () => {
    await using world = await World.open();
    const { openTab, device } = await open(world);
    const { client } = openTab();
    await client.synced();
    device.disk.fail(fault);

    const added = world.within(25_000, client.files.add(new Uint8Array([1])));

    await expect(added).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  });

  it('lets the client change its user, and close', async () => {
    await using world = await World.open();
    const { openTab, device, sessions } = await open(world);
    const { client, shown } = openTab();
    await client.synced();
    device.disk.fail(fault);

    device.cookie = sessions.signIn('bob');
    await world.within(10_000, client.checkUser());
    await world.pass(5_000);

    expect(shown.at(-1)?.texts).toEqual(['of bob']);
    await world.within(1_000, client.close());
  });
});

it.each(['hangs', 'hangs in a commit'] as const)(
  "keeps the server's last result on screen offline while the storage %s",
  async (fault) => {
    await using world = await World.open();
    const { openTab, device } = await open(world);
    const { client, shown } = openTab();
    await client.synced();
    await world.settled();
    device.disk.fail(fault);
    for (const text of ['first', 'second']) await world.within(10_000, client.execute(addNote, { text }));
    await world.pass(1_000);

    device.goOffline();
    await world.pass(30_000);

    expect(shown.at(-1)?.texts).toEqual(['first by ann', 'of ann', 'second by ann']);
  },
);

it('stays unavailable while a full storage takes only commits that do not grow', async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const { client, statuses } = openTab();
  await world.settled();
  const keys = [...(await device.storage.read('')).keys()];
  device.goOffline();
  device.disk.fail('is full');

  await client.execute(addNote, { text: 'too much' });
  await world.pass(120_000);
  expect(client.status.get()).toMatchObject({ storage: 'unavailable', error: { code: 'STORAGE_FAILED' } });

  device.disk.heal();
  device.goOnline();
  await world.pass(120_000);
  expect(statuses).toEqual(['opening', 'ready', 'unavailable', 'opening', 'ready']);
  expect([...(await device.storage.read('')).keys()]).toEqual(keys);
});

it('syncs a screen that was mounted while the storage was full, once there is room', async () => {
  await using world = await World.open();
  const { device } = await open(world);
  const { client } = device.openTab({ accessToken: undefined, autoSync: true });
  const sources: string[] = [];
  await world.settled();
  device.disk.fail('is full');
  client.watch(listNotes, {}, ({ extensions }) => sources.push(extensions.source));
  await world.pass(60_000);

  device.disk.heal();
  await world.pass(60_000);

  expect([sources[0], sources.at(-1)]).toEqual(['server', 'device']);
});

it('does not sync again and again while two tabs wait for room', async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const tabs = [openTab(), openTab()];
  await world.settled();
  device.disk.fail('is full');
  await Promise.all(tabs.map(({ client }) => client.execute(addNote, { text: 'meanwhile' })));
  await world.pass(30_000);

  const { down } = device.line.bytes;
  await world.pass(60_000);

  expect(device.line.bytes.down - down).toBeLessThan(2_000);
});

it('keeps a scope that the app adds on a later visit whose storage is blocked from the start', async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const first = openTab({ autoSync: false });
  await first.client.synced();
  await first.close();
  device.disk.fail('is blocked');
  const { client, shown } = openTab({ autoSync: false });
  client.sync({ collection: 'notes' });
  await world.pass(5_000);

  device.disk.heal();
  await world.pass(20_000);

  expect(shown.at(-1)).toEqual({ texts: ['of ann'], source: 'device' });
});

it.each(['is full', 'is blocked'] as const)('keeps a scope that the app adds while the storage %s', async (fault) => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const first = openTab({ autoSync: false });
  await first.client.synced();

  device.disk.fail(fault);
  first.client.sync({ collection: 'notes' });
  await world.pass(5_000);
  device.disk.heal();
  await world.pass(10_000);
  first.kill();
  device.goOffline();
  const { shown } = openTab({ autoSync: false });
  await world.pass(10_000);

  expect(shown.at(-1)).toEqual({ texts: ['of ann'], source: 'device' });
});

it("sends a healthy tab's queued mutations when only the leader's storage is lost", async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const follower = openTab();
  await follower.client.synced();
  const leader = openTab();
  await leader.client.synced();

  device.disk.fail('is lost', leader.page);
  await follower.client.execute(addNote, { text: 'queued' });
  await world.pass(15_000);

  expect(follower.client.status.get()).toMatchObject({ storage: 'ready', waiting: 0, error: undefined });
  expect(leader.shown.at(-1)?.texts).toEqual(['of ann', 'queued by ann']);
});

it("opens the last user's rows offline after a hang, although only the storage knows who that is", async () => {
  await using world = await World.open();
  const { openTab, device, visit } = await open(world);
  await visit();
  device.goOffline();
  device.disk.fail('hangs');

  const { client, shown } = openTab();
  const result = await world.within(15_000, client.execute(addNote, { text: 'too early' }));
  device.disk.heal();
  await world.pass(10_000);

  expect(result.errors).toMatchObject([{ extensions: { code: 'STORAGE_FAILED' } }]);
  expect(shown.at(-1)?.texts).toEqual(['of ann']);
  expect(client.status.get()).toMatchObject({ storage: 'ready', waiting: 0 });
});

it('rejects clear while the storage hangs, and deletes the data once it answers', async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const { client } = openTab();
  await client.synced();
  const stored = async () => JSON.stringify([...(await device.storage.read(''))]);
  device.disk.fail('hangs');

  await expect(client.clear()).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  expect(await stored()).toContain('of ann');
  device.disk.heal();
  await world.pass(5_000);

  expect(await stored()).not.toContain('ann');
});

it('deletes nothing at clear if a hang has kept the unsent mutations from the status', async () => {
  await using world = await World.open();
  const { openTab, device } = await open(world);
  const first = openTab();
  await first.client.synced();
  device.goOffline();
  await first.client.execute(addNote, { text: 'unsent' });
  first.kill();
  device.disk.fail('hangs');
  device.goOnline();
  const { client, shown } = openTab();
  await world.pass(6_000);
  expect(client.status.get()).toMatchObject({ storage: 'unavailable', waiting: 0 });

  await expect(world.within(10, client.clear())).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  device.disk.heal();
  await world.pass(10_000);

  expect(shown.at(-1)).toEqual({ texts: ['of ann', 'unsent by ann'], source: 'device' });
});

it('takes a frozen tab for no hang', async () => {
  await using world = await World.open();
  const { openTab } = await open(world);
  const tab = openTab();
  await tab.client.synced();

  const result = tab.client.execute(addNote, { text: 'before the freeze' });
  await world.pass(0.3);
  tab.freeze();
  await world.pass(60_000);
  tab.resume();
  await result;
  await world.settled();

  expect(tab.statuses).toEqual(['opening', 'ready']);
});

it('counts the unsent mutations of a session that has ended, without showing them', async () => {
  await using world = await World.open();
  const { openTab, device, sessions } = await open(world);
  const first = openTab();
  await first.client.synced();
  device.goOffline();
  for (const text of ['one', 'two']) await first.client.execute(addNote, { text });
  const ended = { waiting: 2, unsent: [], error: { code: 'UNAUTHENTICATED' } };

  sessions.signOut(device.cookie);
  device.goOnline();
  await world.pass(10_000);
  expect(first.client.status.get()).toMatchObject(ended);
  await first.close();
  const { client, shown } = openTab();
  await world.pass(10_000);
  expect(client.status.get()).toMatchObject(ended);

  device.cookie = sessions.signIn('bob');
  await client.checkUser();
  await client.synced();
  expect(client.status.get()).toMatchObject({ waiting: 0, error: undefined });
  device.cookie = sessions.signIn('ann');
  await client.checkUser();
  await client.synced();
  await world.settled();
  expect(client.status.get()).toMatchObject({ waiting: 0, error: undefined });
  expect(shown.at(-1)?.texts).toEqual(['of ann', 'one by ann', 'two by ann']);
});
