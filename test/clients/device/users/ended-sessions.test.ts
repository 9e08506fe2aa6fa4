/** After an ended session, only that user's unsent writes stay on the device. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { asAdmin, collections, openApp, seed } from '../../../together/cookies/app.ts';
import { addNote, listNotes, textsIn } from '../../../together/cookies/operations.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { storedText } from './stored-text.ts';

beforeEach(openWorld);

const searched = '{ notes(where: { text: { eq: "searched by ann" } }) { nodes { text } } }';
const traces = ['of ann', 'sent photo', 'searched by ann'];

/** Ann's device has a row, a photo and a kept query. */
async function openAsAnn(credential: 'cookie' | 'token') {
  const world = World.present;
  const { sessions, server } = await openApp(world);
  const device = await world.openDevice({ name: 'laptop', server });
  async function signIn(sub: string) {
    if (credential === 'cookie') device.cookie = sessions.signIn(sub);
    else device.token = await tokenOf({ sub, iat: Math.floor(Date.now() / 1_000) });
  }
  const openTab = (options: Partial<ClientOptions> = {}) =>
    device.openTab({ ...(credential === 'cookie' && { accessToken: undefined }), ...options });
  await signIn('ann');
  const tab = openTab();
  async function addPhoto(text: string) {
    const { id } = await tab.client.files.add(Buffer.from(`bytes of the ${text}`), { filename: 'a.txt' });
    await tab.client.execute(addNote.replace('"both"', '"ann"'), { text, photo: id });
  }
  await tab.client.preload(listNotes);
  await tab.client.preload(searched);
  await addPhoto('sent photo');
  await settled();
  async function left(marks = traces) {
    const text = await storedText(device);
    return marks.filter((mark) => text.includes(mark));
  }
  expect(await left()).toEqual(traces);
  async function endSession() {
    if (credential === 'cookie') sessions.signOut(device.cookie);
    else expect((await server.ask('mutation { endSessions(subject: "ann") }', {}, asAdmin)).errors).toEqual([]);
  }
  return { device, server, tab, openTab, signIn, addPhoto, endSession, left };
}

describe.each(['cookie', 'token'] as const)('a session by %s that the server ends', (credential) => {
  it('leaves nothing of its user in the storage or on the screens of two tabs', async () => {
    const { tab, openTab, endSession, left } = await openAsAnn(credential);
    const screens = [tab, openTab()].map(({ client }) => {
      const screen: { texts?: readonly string[] } = {};
      client.watch(listNotes, {}, (result) => Object.assign(screen, { texts: textsIn(result) ?? [] }));
      return screen;
    });
    await settled();

    await endSession();
    await pass(60_000);

    expect(await left()).toEqual([]);
    expect(screens).toEqual([{ texts: [] }, { texts: [] }]);
  });

  it('keeps an unsent write with its photo, and sends both when the user returns', async () => {
    const { device, server, tab, openTab, signIn, addPhoto, endSession, left } = await openAsAnn(credential);
    device.goOffline();
    await addPhoto('queued picture');
    await tab.close();

    await endSession();
    device.goOnline();
    const { client } = openTab();
    await pass(30_000);
    expect(await left([...traces, 'bytes of the queued picture'])).toEqual(['bytes of the queued picture']);
    expect(client.status.get()).toMatchObject({ waiting: 1, error: { code: 'UNAUTHENTICATED' } });

    await signIn('ann');
    await client.checkUser();
    await pass(60_000);
    const all = ['of ann', 'queued picture by ann', 'sent photo by ann'];
    expect(textsIn(await client.execute(listNotes))).toEqual(all);
    expect(textsIn(await server.ask(listNotes, {}, asAdmin))).toContain('queued picture by ann');
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
  });

  it('is not what an absent server means', async () => {
    const { device, tab, openTab, left } = await openAsAnn(credential);
    await tab.close();
    device.goOffline();

    openTab();
    await pass(120_000);

    expect(await left()).toEqual(traces);
  });
});

it("deletes the former user's store, and their name, when the cookie is another's", async () => {
  const { tab, openTab, signIn, left } = await openAsAnn('cookie');
  await tab.close();

  await signIn('bob');
  await openTab().client.synced();
  await pass(10_000);

  expect(await left([...traces, 'subject ann'])).toEqual([]);
});

describe('with tokens', () => {
  it("deletes the former user's store when they have signed out, and another signs in", async () => {
    const { device, tab, signIn, left } = await openAsAnn('token');
    device.token = undefined;
    await pass(30_000);
    expect(await left()).toEqual(traces);

    await signIn('bob');
    await tab.client.checkUser();
    await pass(10_000);

    expect(await left()).toEqual([]);
  });

  it.each(['in its page', 'by a reload'])("deletes it when the token becomes another's %s", async (how) => {
    const { device, tab, openTab, signIn, addPhoto, left } = await openAsAnn('token');
    device.goOffline();
    await addPhoto('queued picture');
    if (how === 'by a reload') await tab.close();

    await signIn('bob');
    openTab();
    await pass(10_000);

    expect(await left([...traces, 'bytes of the queued picture'])).toEqual(['bytes of the queued picture']);
  });

  it('keeps the store of a user who is signed in in another window', async () => {
    const { openTab, left } = await openAsAnn('token');
    const window: { token?: string } = {};
    openTab({ accessToken: () => window.token });
    await settled();

    window.token = await tokenOf({ sub: 'bob' });
    await pass(30_000);

    expect(await left()).toEqual(traces);
  });

  it('keeps the store of a user whose token has expired', async () => {
    const { device, tab, left } = await openAsAnn('token');

    device.token = await tokenOf({ sub: 'ann', exp: 1 });
    await tab.client.execute(addNote, { text: 'late' }, { waitFor: 'device' });
    await pass(60_000);

    expect(tab.client.status.get().error).toMatchObject({ code: 'UNAUTHENTICATED' });
    expect(await left()).toEqual(traces);
  });
});

it("gives the unsent writes of a store that is named by a token's sub to the user whom its manifest names", async () => {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, JWT_SUBJECT_CLAIM: 'id' };
  const server = (await World.present.openSite({ collections, settings })).at(0);
  await server.ask(seed, {}, asAdmin);
  const device = await World.present.openDevice({
    name: 'laptop',
    server,
    token: await tokenOf({ sub: 'x', id: 'ann' }),
  });
  const tab = device.openTab({ sync: [{ collection: 'notes' }] });
  await tab.client.synced();
  device.goOffline();
  const { id } = await tab.client.files.add(Buffer.from('bytes'), { filename: 'a.txt' });
  await tab.client.execute(addNote, { text: 'queued', photo: id });
  await tab.close();
  // This is how 0.4.0 has stored it.
  const entries = [...(await device.storage.read(''))];
  const renamed = entries.map(([key, value]) => [key.replace('subject ann', 'subject x'), value] as const);
  await device.storage.update([], () => new Map([...entries.map(([key]) => [key, undefined] as const), ...renamed]));
  await device.storage.update([], () => new Map([['subject claims', undefined]]));

  device.goOnline();
  device.openTab({ sync: [{ collection: 'notes' }] });
  await pass(30_000);

  expect(textsIn(await server.ask(listNotes, {}, asAdmin))).toContain('queued by ann');
  expect(await storedText(device)).not.toContain('subject x');
});
