/** `authenticate` on each transport. */
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { readOptions, unknownOptions } from '../../../server/config/options.ts';
import { adminSecret, bearer, tokenOf } from '../../server/identity/tokens.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, openApp } from './app.ts';
import { addNote, listNotes, textsIn } from './operations.ts';

type Headers = Record<string, string>;

const subjectOf = async (server: WorldServer, headers: Headers) =>
  ((await server.ask('{ viewer { subject } }', {}, headers)).data as { viewer: { subject: unknown } }).viewer.subject;

async function openSocket(server: WorldServer, headers: Headers, payload = {}) {
  const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws', { headers });
  const seen = { text: '', code: 0 };
  socket.on('close', (code) => (seen.code = code));
  socket.on('message', (data) => (seen.text += data));
  socket.once('message', () => {
    socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload: { query: `subscription ${listNotes}` } }));
  });
  await once(socket, 'open');
  socket.send(JSON.stringify({ type: 'connection_init', payload }));
  return seen;
}

async function openStream(url: string, cookie: string) {
  const response = await fetch(url, { headers: { cookie, accept: 'text/event-stream' } });
  const seen = { status: response.status, text: '', isOpen: true };
  const write = (chunk: Uint8Array) => {
    seen.text += Buffer.from(chunk);
  };
  const end = () => (seen.isOpen = false);
  response.body?.pipeTo(new WritableStream({ write })).then(end, end);
  return seen;
}

function upload(server: WorldServer, headers: Headers) {
  const body = new FormData();
  body.set('file', new Blob(['a photo']), 'photo.txt');
  return fetch(`${server.url}/attachments`, { method: 'POST', body, headers });
}

async function attach(server: WorldServer, cookie: string) {
  const [photo] = /attachment_\w+/.exec(await (await upload(server, { cookie })).text()) ?? [];
  expect((await server.ask(addNote, { text: 'photo', photo }, { cookie })).errors).toEqual([]);
  return `${server.url}/attachments/${photo}`;
}

describe('a request with a cookie', () => {
  it('runs as its user until the sign-out, and yields to a token', async () => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');

    expect(textsIn(await server.ask(listNotes, {}, { cookie }))).toEqual(['of ann']);
    expect(await subjectOf(server, { cookie, ...bearer(await tokenOf({ sub: 'bob' })) })).toBe('bob');
    expect(await subjectOf(server, {})).toBeNull();
    expect(sessions.requests.map(({ method, url }) => [method, url])).toEqual([
      ['POST', 'https://app.example.org/graphql'],
    ]);
    sessions.signOut(cookie);
    expect(await subjectOf(server, { cookie })).toBeNull();
  });

  it("is a visitor's once the session has expired or was ended, until the next sign-in", async () => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');
    await world.pass(1_000);
    await server.ask('mutation { endSessions(subject: "ann") }', {}, asAdmin);
    await world.pass(1_000);

    expect(await subjectOf(server, { cookie })).toBeNull();
    expect(await subjectOf(server, { cookie: sessions.signIn('bob', { exp: 1 }) })).toBeNull();
    expect(await subjectOf(server, { cookie: sessions.signIn('ann') })).toBe('ann');
  });

  it.each([
    ['throws', {}, 'sessions is away'],
    ['hangs', {}, 'took more than'],
    [undefined, { sub: 7 }, '`sub`'],
    [undefined, { exp: new Date(0) }, '`exp` in seconds'],
  ] as const)('fails for the time being if authenticate %s, with %o', async (failure, claims, logged) => {
    allowLoggedError('authenticate failed');
    allowAnswer(503, '/graphql');
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    sessions.failure = failure;

    const answer = await server.ask(listNotes, {}, { cookie: sessions.signIn('ann', claims) });

    expect(answer).toMatchObject({ status: 503, errors: [{ extensions: { code: 'STORE_UNAVAILABLE' } }] });
    expect(JSON.stringify(answer.errors)).not.toContain(logged);
    expect(world.errors).toEqual([expect.stringContaining(logged)]);
  });

  it('A45: never runs as another user than the one whom it names', async () => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('bob');
    const authorization = 'Cookie sub=ann';

    expect((await server.ask(listNotes, {}, { authorization })).status).toBe(401);
    expect((await server.ask(listNotes, {}, { authorization, cookie })).status).toBe(401);
    expect(await subjectOf(server, { cookie, 'tideline-visitor': 'true' })).toBeNull();
    const other = await openSocket(server, { cookie }, { authorization });
    const visitor = await openSocket(server, { cookie }, { isVisitor: true });
    await world.settled();
    expect(other).toEqual({ code: 4403, text: '' });
    expect(visitor.text).toContain('"id":"1"');
    expect(visitor.text).not.toContain('of bob');
  });
});

describe("a request behind a proxy's password", () => {
  const basic = (password: string) => `Basic ${btoa(`staging:${password}`)}`;
  const viewerOf = async (server: WorldServer, headers: Headers) =>
    (await server.ask('{ viewer { subject isAdmin } }', {}, headers)).data;

  it("runs as the cookie's user or a visitor, unless it has the admin's password and names nobody", async () => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');
    const ofProxy = { authorization: basic('open sesame') };
    const ofAdmin = { authorization: basic(adminSecret), cookie };
    const ann = { viewer: { subject: 'ann', isAdmin: false } };
    const visitor = { viewer: { subject: null, isAdmin: false } };

    expect(await viewerOf(server, { ...ofProxy, cookie })).toEqual(ann);
    expect(await viewerOf(server, ofProxy)).toEqual(visitor);
    expect(await viewerOf(server, ofAdmin)).toMatchObject({ viewer: { isAdmin: true } });
    expect(await viewerOf(server, { ...ofAdmin, 'tideline-user': 'sub=ann' })).toEqual(ann);
    expect(await viewerOf(server, { ...ofAdmin, 'tideline-visitor': 'true' })).toEqual(visitor);
    expect((await fetch(`${server.url}/metrics`, { headers: { ...ofProxy, cookie } })).status).toBe(401);
  });

  it.each(['sub=bob', 'ann', ''])('A45: is refused if Tideline-User is "%s" and the cookie is of ann', async (user) => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const headers = { cookie: sessions.signIn('ann'), authorization: basic('open sesame'), 'tideline-user': user };

    const errors = [{ extensions: { code: 'UNAUTHENTICATED' } }];
    expect(await server.ask(listNotes, {}, headers)).toMatchObject({ status: 403, errors });
  });
});

describe('the origin of a cookie', () => {
  it.each<Headers>([
    {},
    { 'sec-fetch-site': 'same-origin' },
    { origin: 'https://app.example.org' },
    { origin: 'https://admin.example.org', 'sec-fetch-site': 'same-site' },
    { referer: 'https://admin.example.org/', 'sec-fetch-site': 'same-site' },
  ])('is allowed with %o', async (page) => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');
    const headers = { ...page, cookie };

    const file = await fetch(await attach(server, cookie), { headers });

    expect(await file.text()).toBe('a photo');
    expect(file.headers.get('access-control-allow-credentials')).toBe(page.origin ? 'true' : null);
    expect(await subjectOf(server, headers)).toBe('ann');
  });

  it.each<Headers>([
    { origin: 'https://other.example.com' },
    { origin: 'https://blog.example.org', 'sec-fetch-site': 'same-site' },
    { origin: 'http://app.example.org', host: 'app.example.org' },
    { origin: 'null' },
    { 'sec-fetch-site': 'same-site' },
    { 'sec-fetch-site': 'cross-site', 'x-requested-with': 'any' },
    { referer: 'https://other.example.com/' },
  ])('keeps the cookie from authenticate on every route with %o', async (page) => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');
    const headers = { ...page, cookie };
    const fileUrl = await attach(server, cookie);
    sessions.requests.length = 0;

    expect((await server.ask(addNote, { text: 'forged' }, headers)).errors).toHaveLength(1);
    expect((await upload(server, headers)).ok).toBe(false);
    expect((await fetch(fileUrl, { headers })).ok).toBe(false);
    expect((await fetch(`${server.url}/events/teams`, { headers })).ok).toBe(false);
    const byGet = await fetch(`${server.url}/graphql?query=${listNotes}`, { headers });
    const socket = await openSocket(server, headers).catch(() => ({ text: '' }));
    await world.settled();

    expect((await byGet.text()) + socket.text).not.toContain('of ann');
    expect(sessions.requests).toEqual([]);
  });
});

describe('open connections', () => {
  it("end at every replica after a sign-out, and those of the user's other session stay", async () => {
    await using world = await World.open();
    const { site, server, sessions } = await openApp(world);
    const cookie = sessions.signIn('ann');
    const phone = await openSocket(server, { cookie: sessions.signIn('ann') });
    const here = await openSocket(server, { cookie });
    const there = await openSocket(site.at(1), { cookie });
    const stream = await openStream(`${server.url}/graphql?query=subscription${listNotes}`, cookie);
    const feed = await openStream(`${server.url}/events/teams`, cookie);
    await world.pass(30_000);
    for (const { text } of [here, there, stream]) expect(text).toContain('of ann');
    expect([here.code, stream.isOpen, feed.isOpen, feed.status]).toEqual([0, true, true, 200]);

    sessions.signOut(cookie);
    server.tideline.reauthenticate('ann');
    await world.pass(50);
    expect([here.code, stream.isOpen, feed.isOpen]).toEqual([4403, false, false]);
    await world.pass(6_000);
    expect([there.code, phone.code]).toEqual([4403, 0]);
  });

  it('outlast a renewal and a short failure, but neither a lost role nor a long failure', async () => {
    allowLoggedError('authenticate failed');
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const ann = sessions.signIn('ann');
    const bob = sessions.signIn('bob', { roles: ['auditor'] });
    const renewed = await openSocket(server, { cookie: ann });
    const demoted = await openSocket(server, { cookie: bob });
    await world.settled();
    expect(demoted.text).toContain('of ann');

    Object.assign(sessions.claimsByCookie.get(ann) ?? {}, { exp: Date.now() });
    Object.assign(sessions.claimsByCookie.get(bob) ?? {}, { roles: [] });
    await world.pass(6_000);
    sessions.failure = 'throws';
    await world.pass(45_000);
    expect([renewed.code, demoted.code]).toEqual([0, 4403]);
    await world.pass(25_000);
    expect(renewed.code).toBe(4403);
  });

  it('are checked in turns, a hundred at a time', async () => {
    await using world = await World.open();
    const { server, sessions } = await openApp(world);
    const cookies = Array.from({ length: 250 }, (_, index) => sessions.signIn(`user ${index}`));
    const sockets = await Promise.all(cookies.map((cookie) => openSocket(server, { cookie })));
    await world.pass(2_000);
    const closed = () => sockets.filter(({ code }) => code === 4403).length;

    sessions.claimsByCookie.clear();
    await world.until(() => closed() > 0);
    await world.pass(200);
    expect(closed()).toBeLessThanOrEqual(100);
    await world.pass(3_000);
    expect(closed()).toBe(250);
  });
});

it('takes authenticate as the only way to sign in, and names what does not fit it', () => {
  const read = (options: object) => readOptions(options, '/app', () => true);
  const authenticate = () => undefined;

  expect(read({ authenticate, jwtRolesClaim: 'role' }).identity).toMatchObject({ authenticate, rolesClaim: ['role'] });
  expect(unknownOptions({ authenticate })).toEqual([]);
  expect(() => read({ authenticate, access: 'open' })).toThrow('cannot be combined with authenticate');
  expect(() => read({ authenticate: true })).toThrow('authenticate: give a function');
});
