/** A page of `tideline/client/early` before the chunk with the engine has loaded. */
import { parse } from 'graphql';
import { expect, it } from 'vitest';
import type { Client, ClientOptions, Result } from '../../../../clients/client/api/types.ts';
import { FirstVisit } from '../../../../clients/client/link/first-visit.ts';
import { encryptedStorage } from '../../../../clients/encryption/encryption.ts';
import { collection, defineCollections, json, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openApp as openCookieApp } from '../../../together/cookies/app.ts';
import type { Device, Tab } from '../../../world/device.ts';
import { bundleEarlyClient } from '../../../world/platform/downloads.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';

const lazy = await bundleEarlyClient();

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
const collections = defineCollections({ notes: collection('Note', { title: string(), extra: json() }, { access }) });

const titles = '{ notes { nodes { title } } }';
const rename = 'mutation ($title: String) { updateNote(id: "one", set: { title: $title }) { __typename } }';
const titled = (title: string) => ({ notes: { nodes: [{ title }] } });
const lacksCode = { code: 'NOT_SYNCED', message: expect.stringContaining('could not load its code') };
const failed = { errors: [{ message: lacksCode.message }] };
/** Only a mutation that has been in the outbox has an id. */
const queued = { data: { updateNote: {} }, extensions: { id: expect.any(String) } };

type ChunkState = 'late' | 'missing' | 'served';

async function openApp(world: World) {
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const server = site.at(0);
  await upsert(server, 'notes', { _id: 'one', title: 'tea' });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const chunks: { state: ChunkState } = { state: 'late' };
  /** The bodies of the app's requests by HTTP. */
  const asked: string[] = [];
  const download = async () => {
    await world.until(() => chunks.state !== 'late');
    if (chunks.state === 'missing') throw new TypeError('Failed to fetch');
  };
  const open = (state: ChunkState, options: Partial<ClientOptions> = {}) => {
    chunks.state = state;
    const tab = device.openTab(
      {
        autoSync: true,
        fetch(url, init) {
          if (String(init.body).includes('"trusted"')) asked.push(String(init.body));
          return tab.page.globals.fetch(url, init);
        },
        ...options,
      },
      (globals) => lazy({ ...globals, download }),
    );
    return tab;
  };
  const serve = async () => {
    chunks.state = 'served';
    await world.pass(10_000);
  };
  /** Leaves a store that has the note, and with a title also an unsent mutation. */
  const visit = async (title?: string) => {
    const tab = device.openTab({ autoSync: true });
    await tab.client.preload(titles);
    device.goOffline();
    if (title) await tab.client.execute(rename, { title });
    await tab.close();
    device.goOnline();
  };
  return { server, device, asked, open, serve, visit };
}

function resultsOf(client: Client, document = titles): Result[] {
  const results: Result[] = [];
  client.watch(document, {}, (result) => results.push(result));
  return results;
}

async function entriesOfAnn(device: Device): Promise<string[]> {
  const entries = await device.storage.read('');
  return [...entries.keys()].filter((key) => key.includes('subject ann'));
}

const screensOf = (results: readonly Result[]) =>
  results.map(({ data, errors, extensions }) => [extensions.source, errors?.[0]?.extensions?.code ?? data]);

it('shows the answer of the server before the engine, hands the watch over, and keeps it live', async () => {
  await using world = await World.open();
  const { server, device, asked, open, serve } = await openApp(world);
  const results = resultsOf(open('late').client);
  await world.pass(30_000);
  expect(screensOf(results)).toEqual([['server', titled('tea')]]);
  expect([asked.length, device.line.webSockets]).toEqual([1, 0]);

  await serve();
  await upsert(server, 'notes', { _id: 'one', title: 'coffee' });
  await world.settled();
  expect(screensOf(results)).toEqual([
    ['server', titled('tea')],
    ['device', titled('tea')],
    ['device', titled('coffee')],
  ]);
  expect(world.errors).toEqual([]);
});

it('gives the same data as the usual entry, for a parsed document and for JSON that has the key of identities', async () => {
  await using world = await World.open();
  const { server, device, open } = await openApp(world);
  await upsert(server, 'notes', { _id: 'one', extra: { __identity: 'mine' } });
  const document = parse('query Mutation { list: notes { nodes { ...F } } } fragment F on Note { id title extra }');

  const early = await open('late').client.execute(document);

  const usual = await device.openTab().client.execute(document);
  expect(early).toEqual(usual);
  expect(early.data).toMatchObject({ list: { nodes: [{ extra: { __identity: 'mine' } }] } });
});

it('asks before the storage has opened, and shows the answer only after it has', async () => {
  await using world = await World.open();
  const { device, asked, open } = await openApp(world);
  device.disk.fail('hangs');
  const results = resultsOf(open('late').client);
  await world.pass(1_000);
  expect([asked.length, results.length]).toEqual([1, 0]);

  device.disk.heal();
  await world.pass(1_000);
  expect(screensOf(results)).toEqual([['server', titled('tea')]]);
  expect(asked).toHaveLength(1);
});

it.each([
  ['a query until its answer is in', titles, 100, [400, 1_000]],
  ['a slow query only for a while', titles, 2_000, [1_400, 1_600]],
  ['no mutation', rename, 100, [0, 50]],
  ['an app without a query only briefly', undefined, 100, [50, 150]],
] as const)('on a first visit, the downloads wait for %s', async (_, document, delay, [before, after]) => {
  await using world = await World.open();
  const { device, open } = await openApp(world);
  device.line.delay(delay * 2);
  const { client } = open('served');

  if (document) void client.execute(document);

  await world.pass(before);
  expect(client.status.get().storage).toBe('opening');
  await world.pass(after - before);
  expect(client.status.get().storage).toBe('ready');
});

it('a client without a storage leaves no mark in the browser', async () => {
  await using world = await World.open();
  const { open } = await openApp(world);
  const { client, page } = open('served', { storage: undefined });

  await client.preload(titles);

  expect(Object.keys(page.globals.localStorage)).toEqual([]);
});

it('a start in Node is no first visit, although Node has a global named localStorage', () => {
  expect('localStorage' in globalThis).toBe(true);
  expect(FirstVisit.begin()).toBeUndefined();
});

it('a returning user costs the server no query, and gets the first result from the device', async () => {
  await using world = await World.open();
  const { asked, open, serve } = await openApp(world);
  const first = open('late');
  await first.client.execute(titles);
  await serve();
  await first.close();

  const results = resultsOf(open('late').client);
  await world.pass(5_000);
  await serve();

  expect(screensOf(results)).toEqual([['device', titled('tea')]]);
  expect(asked).toHaveLength(1);
});

it.each([
  ['late', []],
  ['missing', [['device', 'NOT_SYNCED']]],
] as const)('never shows a result without unsent writes while the engine is %s', async (state, before) => {
  await using world = await World.open();
  const { open, serve, visit } = await openApp(world);
  await visit('mine');

  const results = resultsOf(open(state).client);
  await world.pass(10_000);
  expect(screensOf(results)).toEqual(before);

  await serve();
  expect(screensOf(results)).toEqual([...before, ['device', titled('mine')]]);
});

it('drops an early answer once another tab has an unsent write', async () => {
  await using world = await World.open();
  const { device, open, serve, visit } = await openApp(world);
  const { client } = open('late');
  expect((await client.execute(titles)).data).toEqual(titled('tea'));
  await visit('mine');

  const results = resultsOf(client);
  await world.pass(5_000);
  device.goOffline();
  await serve();

  expect(screensOf(results)).toEqual([['device', titled('mine')]]);
});

it('an encrypted store gives no early answer while it is locked, or has unsent writes', async () => {
  await using world = await World.open();
  const { device, asked, open, serve } = await openApp(world);
  const withKey = (byte: number) => ({ storage: encryptedStorage(device.storage, new Uint8Array(32).fill(byte)) });
  const first = device.openTab({ autoSync: true, ...withKey(1) });
  await first.client.preload(titles);
  device.goOffline();
  await first.client.execute(rename, { title: 'mine' });
  await first.close();
  device.goOnline();

  const locked = resultsOf(open('late', withKey(2)).client);
  const unlocked = resultsOf(open('late', withKey(1)).client);
  await world.pass(5_000);
  expect([screensOf(locked), unlocked, asked]).toEqual([[['device', 'STORAGE_FAILED']], [], []]);

  await serve();
  expect(screensOf(unlocked)).toEqual([['device', titled('mine')]]);
});

it('an app without accessToken gets an early answer too', async () => {
  await using world = await World.open();
  const { open } = await openApp(world);
  const { client } = open('late', { accessToken: undefined });

  const { data } = await world.within(1_000, client.execute('{ viewer { subject } }'));

  expect(data).toEqual({ viewer: { subject: null } });
});

it('offline, the first result comes from the device, with no error before it', async () => {
  await using world = await World.open();
  const { device, open, serve, visit } = await openApp(world);
  await visit();
  device.goOffline();
  const { client } = open('late');

  const results = resultsOf(client);
  const answer = client.execute(titles);
  await world.pass(20_000);
  await serve();

  expect(screensOf([...results, await answer])).toEqual([
    ['device', titled('tea')],
    ['device', titled('tea')],
  ]);
});

it('an answer for a user who has left does not show', async () => {
  await using world = await World.open();
  const { device, open } = await openApp(world);
  device.line.delay(100);
  const { client } = open('late');
  const results = resultsOf(client);
  const answer = client.execute(titles);
  await world.pass(150);

  device.token = undefined;
  await world.pass(5_000);

  expect(JSON.stringify([results, await Promise.race([answer, world.pass(1)])])).not.toContain('tea');
});

it('with cookies, each user gets and stores only their own answers', async () => {
  await using world = await World.open();
  const { sessions, server } = await openCookieApp(world);
  const device = await world.openDevice({ name: 'browser', server });
  const chunks = { areLate: true };
  const download = () => world.until(() => !chunks.areLate);
  const texts = '{ notes { nodes { text } } }';
  const noteOf = (name: string) => ({ notes: { nodes: [{ text: `of ${name}` }] } });
  const storeOf = async (name: string) => JSON.stringify([...(await device.storage.read(`1 "subject ${name}" `))]);
  device.cookie = sessions.signIn('ann');
  const { client } = device.openTab({ autoSync: true, accessToken: undefined }, (page) => lazy({ ...page, download }));
  expect((await world.within(1_000, client.execute(texts))).data).toEqual(noteOf('ann'));

  device.cookie = sessions.signIn('bob');
  const results = resultsOf(client, texts);
  await world.pass(5_000);
  expect(screensOf(results)).toEqual([['server', noteOf('bob')]]);

  chunks.areLate = false;
  await world.pass(10_000);
  expect(results.at(-1)).toMatchObject({ data: noteOf('bob'), extensions: { source: 'device' } });
  expect(await storeOf('bob')).toContain('of bob');
  expect(await storeOf('bob')).not.toContain('of ann');
  expect(await storeOf('ann')).not.toContain('of bob');
});

it('clear deletes the data of a client that was closed before its engine came', async () => {
  await using world = await World.open();
  const { device, open, visit } = await openApp(world);
  await visit('mine');
  const { client } = open('late');
  await world.within(1_000, client.close());

  await world.within(1_000, client.clear());

  expect([...(await device.storage.read('1 "subject ann" ')).keys()]).toEqual([]);
});

it.each([
  ['late', 'has checked'],
  ['late', 'has not checked'],
  ['missing', 'has checked'],
  ['missing', 'has not checked'],
] as const)('stores nothing after a sign-out elsewhere, if the engine is %s and the tab %s', async (state, tab) => {
  await using world = await World.open();
  const { device, open, serve } = await openApp(world);
  const { client } = open(state);
  const counted = '{ notes { totalCount nodes { title } } }';
  expect((await client.execute(counted)).data).toMatchObject(titled('tea'));
  const other = device.openTab({ autoSync: true });
  await other.client.preload(titles);
  await other.client.clear();

  device.token = undefined;
  if (tab === 'has checked') await client.checkUser();
  await serve();

  expect(await entriesOfAnn(device)).toEqual([]);
  expect(world.errors).toEqual([]);
});

it('stores the waiting mutation of a user who has left', async () => {
  await using world = await World.open();
  const { server, device, open, serve } = await openApp(world);
  const { client } = open('late');
  const ann = device.token;
  await client.execute('{ notes { totalCount nodes { title } } }');
  const other = device.openTab({ autoSync: true });
  await other.client.preload(titles);
  await other.close();
  const result = client.execute(rename, { title: 'mine' });
  await world.pass(100);

  device.token = undefined;
  await serve();

  expect(await result).toMatchObject(queued);
  device.token = ann;
  await client.synced();
  expect(await asAdmin(server, titles)).toEqual(titled('mine'));
});

it('a query that waits for the engine when its user leaves is answered for the next user', async () => {
  await using world = await World.open();
  const { device, open, serve, visit } = await openApp(world);
  await visit();
  const { client } = open('late');
  const answer = client.execute('{ viewer { subject } }');
  const results = resultsOf(client, '{ viewer { subject } }');
  await world.pass(100);

  device.token = await tokenOf({ sub: 'bob' });
  await client.checkUser();
  await serve();

  const ofBob = { viewer: { subject: 'bob' } };
  expect([(await answer).data, results.at(-1)?.data]).toEqual([ofBob, ofBob]);
  expect(results.flatMap(({ errors }) => errors ?? [])).toEqual([]);
});

it('autoSync keeps what an early query has read', async () => {
  await using world = await World.open();
  const { device, open, serve } = await openApp(world);
  const first = open('late');
  const counted = '{ notes { totalCount nodes { title } } }';
  const { data } = await first.client.execute(counted);
  await serve();
  await first.close();

  device.goOffline();

  expect(await open('served').client.execute(counted)).toMatchObject({ data, extensions: { source: 'device' } });
});

it.each([
  ['a watch', (client: Client) => client.watch(titles, {}, () => {})],
  ['a query', (client: Client) => void client.execute(titles)],
])('autoSync keeps %s that has ended without an answer before the engine came', async (_, ask) => {
  await using world = await World.open();
  const { device, open, serve } = await openApp(world);
  device.goOffline();
  const first = open('missing');
  void first.client.execute('{ notes { nodes { title(: } } }');
  const stop = ask(first.client);
  await world.pass(5_000);
  stop?.();
  device.goOnline();
  await serve();
  await world.pass(60_000);
  await first.close();

  device.goOffline();

  const result = await open('served').client.execute(titles);
  expect(result).toMatchObject({ data: titled('tea'), extensions: { source: 'device' } });
});

it('the rows that another tab has stored do not take the screen back in time', async () => {
  await using world = await World.open();
  const { server, device, open, serve, visit } = await openApp(world);
  const { client } = open('late');
  await world.pass(100);
  await visit();
  await upsert(server, 'notes', { _id: 'one', title: 'coffee' });
  device.line.delay(200);

  const results = resultsOf(client);
  await world.pass(5_000);
  await serve();

  expect(screensOf(results)).toEqual([
    ['server', titled('coffee')],
    ['device', titled('coffee')],
  ]);
});

it('mutations wait for the engine, are queued in their order, and show in later queries', async () => {
  await using world = await World.open();
  const { server, device, open, serve, visit } = await openApp(world);
  await visit();
  device.goOffline();
  const tab = open('late');
  const variables = { title: 'first' };
  const first = tab.client.execute(rename, variables);
  variables.title = 'second';
  const second = tab.client.execute(parse(rename), variables);
  const read = tab.client.execute(titles);
  const closed = tab.close();
  await world.pass(5_000);
  await serve();
  await closed;
  expect([await first, await second]).toMatchObject([queued, queued]);
  expect((await read).data).toEqual(titled('second'));

  const { client } = open('served');
  await client.execute(titles);
  expect(client.status.get().unsent.map(({ variables }) => variables.title)).toEqual(['first', 'second']);
  device.goOnline();
  await client.synced();
  expect(await asAdmin(server, titles)).toEqual(titled('second'));
});

it('a mutation that waits for the engine stays with the user who made it', async () => {
  await using world = await World.open();
  const { device, open, serve, visit } = await openApp(world);
  await visit();
  const { client } = open('late');
  const ann = device.token;
  const result = client.execute(rename, { title: 'mine' });
  await world.pass(100);
  device.token = await tokenOf({ sub: 'bob' });
  await serve();
  expect(await result).toMatchObject(queued);
  expect((await client.execute(titles)).data).toEqual(titled('tea'));

  device.token = ann;
  await client.synced();
  expect((await client.execute(titles)).data).toEqual(titled('mine'));
});

/** Whether the browser would ask its user before it leaves the page. */
const asksBeforeLeaving = ({ page }: Tab): boolean =>
  !page.dispatchEvent(new Event('beforeunload', { cancelable: true }));

it.each(['a first', 'a later'])('on %s visit, a mutation that waits for the engine is reported', async (kind) => {
  await using world = await World.open();
  const { server, open, serve, visit } = await openApp(world);
  if (kind === 'a later') await visit();
  const tab = open('late');
  await world.pass(1_000);
  expect(asksBeforeLeaving(tab)).toBe(false);
  const isWaiting = [tab.client.status.get().waiting > 0];
  tab.client.status.subscribe(() => isWaiting.push(tab.client.status.get().waiting > 0));

  const result = tab.client.execute(rename, { title: 'mine' });
  await world.pass(1_000);
  expect([tab.client.status.get().waiting, asksBeforeLeaving(tab)]).toEqual([1, true]);

  await serve();
  expect(await result).toMatchObject(queued);
  expect(await asAdmin(server, titles)).toEqual(titled('mine'));
  // An app may let its user leave at any moment in which nothing waits.
  expect(isWaiting.filter((value, at) => value !== isWaiting[at - 1])).toEqual([false, true, false]);
  expect(asksBeforeLeaving(tab)).toBe(false);
});

it('a mutation that has failed for lack of the engine is no longer reported', async () => {
  await using world = await World.open();
  const { open } = await openApp(world);
  const tab = open('missing');

  expect(await tab.client.execute(rename, { title: 'mine' })).toMatchObject(failed);

  await world.pass(100);
  expect([tab.client.status.get().waiting, asksBeforeLeaving(tab)]).toEqual([0, false]);
});

it('the next user does not see the early mutation of another, whose caller learns that it failed', async () => {
  await using world = await World.open();
  const { server, device, open, serve } = await openApp(world);
  const tab = open('late');
  const result = tab.client.execute(rename, { title: 'mine' });
  await world.pass(100);

  device.token = await tokenOf({ sub: 'bob' });
  await tab.client.checkUser();
  expect([tab.client.status.get().waiting, asksBeforeLeaving(tab)]).toEqual([0, true]);

  await serve();
  expect((await result).errors).toMatchObject([{ extensions: { code: 'UNAUTHENTICATED' } }]);
  expect(await asAdmin(server, titles)).toEqual(titled('tea'));
  expect(asksBeforeLeaving(tab)).toBe(false);
});

it.each(['with', 'without'])('a write %s basedOn replaces what an early answer has shown', async (way) => {
  await using world = await World.open();
  const { server, device, open, serve } = await openApp(world);
  device.line.delay(50);
  const { client } = open('late');
  const results = resultsOf(client);
  await world.until(() => results.length > 0);

  const result = client.execute(rename, { title: 'mine' }, way === 'with' ? { basedOn: client.basedOn() } : {});
  const read = client.execute(titles);
  await world.pass(5_000);
  await serve();

  expect(await result).toMatchObject(queued);
  expect((await read).data).toEqual(titled('mine'));
  expect(await asAdmin(server, titles)).toEqual(titled('mine'));
  expect(client.conflicts.get().get('one')).toBeUndefined();
  expect(
    JSON.stringify(results.map(({ data }) => data))
      .match(/tea|mine/g)
      ?.join(' '),
  ).toMatch(/^(tea )+mine( mine)*$/);
});

it('a form that was opened on an early answer does not replace a later edit', async () => {
  await using world = await World.open();
  const { server, open, serve } = await openApp(world);
  const { client } = open('late');
  await client.execute(titles);
  const basedOn = client.basedOn();
  await upsert(server, 'notes', { _id: 'one', title: 'theirs' });
  await serve();

  await client.execute(rename, { title: 'mine' }, { basedOn });
  await client.synced();

  expect(client.conflicts.get().get('one')).toMatchObject([{ path: 'title', retained: [{ value: 'theirs' }] }]);
});

it('without the engine, the server answers queries, other calls say why they fail, and it is tried again', async () => {
  await using world = await World.open();
  const { server, open, serve, visit } = await openApp(world);
  await visit();
  await upsert(server, 'notes', { _id: 'one', title: 'coffee' });
  const { client } = open('missing');

  const results = resultsOf(client);
  expect(await client.execute(rename, { title: 'mine' })).toMatchObject(failed);
  expect(screensOf([await client.execute(titles)])).toEqual([['server', titled('coffee')]]);
  for (const call of [client.synced, client.inspect, client.clear, () => client.preload(titles)])
    await expect(call()).rejects.toMatchObject(lacksCode);
  expect(client.status.get().error).toMatchObject(lacksCode);

  await serve();
  expect(screensOf(results)).toEqual([
    ['server', titled('coffee')],
    ['device', titled('coffee')],
  ]);
  expect(client.status.get()).toMatchObject({ error: undefined, storage: 'ready', waiting: 0 });
});

it('a subscription and an invalid document wait for the engine, and closing does not', async () => {
  await using world = await World.open();
  const { asked, open, serve } = await openApp(world);
  const { client } = open('late');
  const events = resultsOf(client, `subscription ${titles}`);
  const invalid = client.execute('query A { a } query B { b }');
  await world.within(1_000, open('late').close());
  await world.pass(20_000);
  expect([events, asked]).toEqual([[], []]);

  await serve();
  expect(events[0]?.data).toEqual(titled('tea'));
  expect((await invalid).errors?.[0]?.message).toContain('operationName');
});
