/** A device without `accessToken`, whose browser has a session cookie. */
import { describe, expect, it } from 'vitest';
import type { Fetch } from '../../../clients/connection/http.ts';
import { visitorHeader } from '../../../common/cookie-user.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import { scaled, seed } from '../../seed.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { World } from '../../world/world.ts';
import { asAdmin, openApp } from './app.ts';
import { addNote, listNotes, textsIn } from './operations.ts';

describe.each([
  ['WebSockets', {}],
  ['a proxy without WebSockets', { upgrades: 'refuse' }],
] as const)('a device with a cookie, over %s', (_, behaviour) => {
  async function open(world: World) {
    const app = await openApp(world);
    const device = await world.openDevice({ name: 'laptop', server: world.openProxy(app.site.replicas, behaviour) });
    device.cookie = app.sessions.signIn('ann');
    const openTab = () => {
      const tab = device.openTab({ accessToken: undefined, sync: [{ collection: 'notes' }] });
      const shown: (readonly string[])[] = [];
      tab.client.watch(listNotes, {}, (result) => shown.push(textsIn(result) ?? []));
      return { ...tab, shown };
    };
    const added = async () =>
      textsIn(await app.server.ask(listNotes, {}, asAdmin))?.filter((text) => / by /.test(text));
    return { ...app, device, openTab, added };
  }

  it('writes as its user from the first moment, files too', async () => {
    await using world = await World.open();
    const { openTab, added } = await open(world);
    const { client, shown } = openTab();

    const first = client.execute(addNote, { text: 'first' });
    const { id } = await client.files.add(new Uint8Array([1, 2]), { filename: 'a.bin' });
    await client.execute(addNote, { text: 'photo', photo: id });
    await client.synced();
    await world.pass(1_000);

    expect((await first).data).toEqual({ upsertNote: { note: { author: 'ann' } } });
    expect(await added()).toEqual(['first by ann', 'photo by ann']);
    expect(shown[0]).toContain('of ann');
  });

  it('asks who is signed in after a mutation that only the server runs', async () => {
    await using world = await World.open();
    const { openTab, added, device, sessions } = await open(world);
    const { client, shown } = openTab();
    await client.synced();
    device.line.delay(50);
    // The new cookie stands for one that the answer of a sign-in sets.
    const signIn = client.execute('mutation { ping }');
    await world.pass(75);
    device.cookie = sessions.signIn('bob');

    expect((await signIn).extensions.source).toBe('server');
    await client.execute(addNote, { text: 'next' });
    await client.synced();
    expect(await added()).toEqual(['next by bob']);
    expect(shown.at(-1)).toEqual(['next by bob', 'of bob']);
  });

  it.each(['cut', 'freeze'] as const)('knows the last of several users at a start after a %s', async (fault) => {
    await using world = await World.open();
    const { openTab, added, device, sessions } = await open(world);
    const first = openTab();
    await first.client.synced();
    device.cookie = sessions.signIn('bob');
    await first.client.checkUser();
    await first.client.synced();
    first.kill();
    device.line[fault]();

    const { client, shown } = openTab();
    const patience = fault === 'cut' ? 500 : lineLimits.absentServerMilliseconds + 500;
    await world.within(patience, client.execute(addNote, { text: 'offline' }, { waitFor: 'device' }));
    await world.pass(100);
    expect(shown.at(-1)).toEqual(['of bob', 'offline by bob']);
    device.goOnline();
    await world.pass(30_000);
    expect(await added()).toEqual(['offline by bob']);
  });

  it.each([400, 2_000, 4_000])('shows nothing of the former user at a start with %i ms each way', async (delay) => {
    await using world = await World.open();
    const { openTab, device, sessions } = await open(world);
    const first = openTab();
    await first.client.synced();
    first.kill();
    device.cookie = sessions.signIn('bob');
    device.line.delay(delay);

    const { shown } = openTab();
    await world.pass(120_000);

    expect(new Set(shown.flat())).toEqual(new Set(['of bob']));
  });

  it.each(['bob', undefined])('A45: keeps unsent writes for their user while the cookie is of %s', async (next) => {
    await using world = await World.open();
    const { openTab, added, device, sessions } = await open(world);
    const { client, shown } = openTab();
    await client.synced();
    device.goOffline();
    await client.execute(addNote, { text: 'queued' });

    device.cookie = next && sessions.signIn(next);
    device.goOnline();
    await world.pass(30_000);
    expect(await added()).toEqual([]);
    expect(shown.at(-1)).toEqual(next ? ['of bob'] : []);

    device.cookie = sessions.signIn('ann');
    device.announce('focus');
    await world.pass(10_000);
    expect(await added()).toEqual(['queued by ann']);
    expect(client.status.get()).toMatchObject({ refused: [], error: undefined });
  });

  it('empties all tabs after a sign-out elsewhere, and stays empty at an offline start', async () => {
    await using world = await World.open();
    const { openTab, device, sessions } = await open(world);
    const tabs = [openTab(), openTab()];
    await world.pass(30_000);
    expect(tabs.map(({ shown }) => shown.at(-1))).toEqual([['of ann'], ['of ann']]);

    sessions.signOut(device.cookie);
    await world.pass(10_000);
    expect(tabs.map(({ shown }) => shown.at(-1))).toEqual([[], []]);

    for (const tab of tabs) tab.kill();
    device.goOffline();
    const { shown } = openTab();
    await world.pass(20_000);
    expect(shown.flat()).toEqual([]);
  });

  it('takes neither a failing authenticate nor a rollback for a sign-out', async () => {
    allowLoggedError('authenticate failed');
    allowAnswer(503, '/graphql');
    await using world = await World.open();
    const { openTab, added, sessions, site } = await open(world);
    const first = openTab();
    await first.client.synced();
    first.kill();

    sessions.failure = 'throws';
    const { client, shown } = openTab();
    await client.execute(addNote, { text: 'patient' });
    await world.pass(300_000);
    await site.deploy({ authenticate: undefined });
    await world.pass(60_000);
    sessions.failure = undefined;
    await site.deploy({ authenticate: sessions.authenticate });
    await world.pass(60_000);

    expect(await added()).toEqual(['patient by ann']);
    expect(shown.filter((texts) => !texts.includes('of ann'))).toEqual([]);
    expect(client.status.get().refused).toEqual([]);
  });

  it('asks again if the question after a sign-in fails', async () => {
    allowLoggedError('authenticate failed');
    allowAnswer(503, '/graphql');
    await using world = await World.open();
    const { openTab, sessions, device } = await open(world);
    device.cookie = undefined;
    const { client, shown } = openTab();
    await client.synced();

    device.cookie = sessions.signIn('ann');
    sessions.failure = 'throws';
    await client.checkUser();
    sessions.failure = undefined;
    await world.pass(30_000);

    expect(shown.at(-1)).toEqual(['of ann']);
  });

  it('finds its user after the deploy that brings cookies', async () => {
    await using world = await World.open();
    const { openTab, sessions, site } = await open(world);
    await site.deploy({ authenticate: undefined });
    const { shown } = openTab();
    await world.pass(10_000);
    expect(shown.flat()).toEqual([]);

    await site.deploy({ authenticate: sessions.authenticate });
    await world.pass(30_000);

    expect(shown.at(-1)).toEqual(['of ann']);
  });

  it('stays a visitor if the app gives tokens, and has none', async () => {
    await using world = await World.open();
    const { device } = await open(world);
    const { client } = device.openTab({ accessToken: () => undefined, sync: [{ collection: 'notes' }] });
    await world.pass(10_000);

    expect(textsIn(await client.execute(listNotes))).toEqual([]);
  });

  it("stays a visitor if the app's own fetch adds the cookie, and drops the visitor's mark", async () => {
    await using world = await World.open();
    const { device, added } = await open(world);
    const fetch: Fetch = (url, init) => {
      const headers = new Headers(init.headers);
      headers.delete(visitorHeader);
      headers.set('cookie', device.cookie ?? '');
      return globalThis.fetch(url, { ...init, headers });
    };
    const { client } = device.openTab({ accessToken: () => undefined, sync: [{ collection: 'notes' }], fetch });
    await client.synced();
    expect(textsIn(await client.execute(listNotes))).toEqual([]);

    await client.execute(addNote, { text: 'unsigned' });
    await world.pass(30_000);

    expect(await added()).toEqual([]);
  });

  const seeds = Array.from({ length: scaled(3) }, (_, index) => seed + index);

  it.each(seeds)('delivers each write as the user whom it showed, in schedule %i', async (seed) => {
    // A request may meet a replica that is restarting.
    allowAnswer(503, '/graphql');
    await using world = await World.open({ seed });
    const { openTab, added, device, sessions, site } = await open(world);
    const random = world.randomOf('steps');
    const tabs = [openTab(), openTab()];
    const written: string[] = [];
    const write = async () => {
      const text = `note ${100 + written.length}`;
      const { client } = random.pick(tabs.slice(-2));
      const { data } = await client.execute<{ upsertNote?: { note: { author?: string } } }>(addNote, { text });
      const author = data?.upsertNote?.note.author;
      if (author) written.push(`${text} by ${author}`);
    };
    const visitAll = async () => {
      device.goOnline();
      for (const user of ['bob', 'ann']) {
        device.cookie = sessions.signIn(user);
        await tabs.at(-1)?.client.checkUser();
        await world.pass(60_000);
      }
    };
    const reload = () => {
      tabs.at(-2)?.kill();
      tabs.push(openTab());
    };
    const steps: (() => unknown)[] = [
      write,
      write,
      write,
      reload,
      () => (device.cookie = sessions.signIn(random.pick(['ann', 'bob']))),
      () => sessions.signOut(device.cookie),
      () => device.goOffline(),
      () => device.goOnline(),
      () => device.line.hang(),
      () => device.announce('focus'),
      () => random.pick(site.replicas).restart(),
    ];

    await visitAll();
    await write();
    for (let count = 0; count < 40; count += 1) {
      await random.pick(steps)();
      await world.pass(random.pick([0, 5, 100, 4_000]));
    }
    await visitAll();

    expect(written).not.toEqual([]);
    expect(await added()).toEqual(written);
    const results = tabs.flatMap(({ shown }) => shown);
    expect(results.filter((texts) => texts.includes('of ann') && texts.includes('of bob'))).toEqual([]);
    expect(tabs.slice(-2).map(({ shown }) => shown.at(-1))).toEqual(Array(2).fill([...written, 'of ann']));
  });
});

it.each([503, 'hang'] as const)(
  'a new device whose socket names a user repeats a question that meets %s',
  async (answer) => {
    await using world = await World.open();
    const { site, sessions } = await openApp(world);
    const proxy = world.openProxy(site.replicas, { firewall: { blocks: () => true, answer } });
    const device = await world.openDevice({ name: 'laptop', server: proxy });
    device.cookie = sessions.signIn('ann');
    const { client } = device.openTab({ accessToken: undefined, sync: [{ collection: 'notes' }] });
    await world.pass(60_000);
    expect(textsIn(await client.execute(listNotes)) ?? []).toEqual([]);

    proxy.behaviour = {};
    await world.pass(30_000);

    expect(textsIn(await client.execute(listNotes))).toEqual(['of ann']);
  },
);
