/**
 * Both offline adapters keep each write until the server has judged it for its user, and one bad write never
 * stops the others.
 */
import { createServer, request as forward, type RequestListener } from 'node:http';
import { text as bodyOf } from 'node:stream/consumers';
import { createRevision, type RxStorageInstance } from 'rxdb';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { type App, adapters, openRxDb } from './apps.ts';
import { type Account, addMember, asAdmin, closedSite, type Member, notesOf, upsert } from './members.ts';
import { closeWorld, emptyIndexedDb, openWorld, retryMilliseconds } from './world.ts';

let world: World;
let server: EmbeddedServer;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
});
afterAll(closeWorld);
beforeEach(emptyIndexedDb);
afterEach(() => vi.unstubAllEnvs());

const texts = (notes: readonly { readonly [field: string]: unknown }[]) => notes.map(({ text }) => text);
const stored = async (member: Member) => texts(await notesOf(server, member));
const shownBy = async (app: App) => texts(await app.shown());

/** A proxy that answers some requests itself, and opens no WebSockets. */
function startFront(answers: (...exchange: Parameters<RequestListener>) => boolean) {
  const front = createServer((request, response) => {
    if (answers(request, response)) return;
    const { url, method, headers } = request;
    const passed = forward(`${server.url}${url}`, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    request.pipe(passed);
  }).on('upgrade', (_, socket) => socket.destroy());
  return world.listen(front);
}

/** Ann, with the app open on her one note. */
async function begin<Opened extends App>(
  open: (at: { url: string }, account: Account) => Promise<Opened>,
  at = server.url,
) {
  const ann = await addMember(server, 'ann');
  const note = (id: string, fields: object) => ({ _id: `${ann.name} ${id}`, project: ann.name, ...fields });
  await upsert(server, 'notes', note('a', { text: 'first' }));
  const account: Account = { token: ann.token };
  const app = await open({ url: at }, account);
  return { ann, account, app, note, a: `${ann.name} a`, [Symbol.asyncDispose]: () => app[Symbol.asyncDispose]() };
}

describe.each(adapters)('%s', (_, open) => {
  it.each(['expired', 'missing', 'wrong', 'of another user'] as const)(
    'W5: keeps offline writes while the token is %s, also over a reload',
    async (kind) => {
      await using story = await begin<App>(open);
      const { ann, account, app, note, a } = story;
      await world.settled();
      expect(await shownBy(app)).toEqual(['first']);
      app.setOnline(false);
      await app.change(a, { text: 'edited' });
      await app.insert(note('b', { text: 'new' }));
      // He may write Ann's notes, so the server would take them from him.
      const bob = await addMember(server, 'bob');
      await upsert(server, 'projects', { _id: ann.name, members: { [bob.name]: true } });
      const tokens = { expired: ann.expired, missing: undefined, wrong: `${ann.token}x`, 'of another user': bob.token };
      account.token = tokens[kind];
      app.setOnline(true);
      await world.pass(retryMilliseconds);
      expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'UNAUTHENTICATED' }));
      await app.reload();
      expect(texts(await notesOf(server, ann))).toEqual(['first']);
      account.token = ann.token;
      await world.pass(retryMilliseconds);
      expect(await stored(ann)).toEqual(['edited', 'new']);
      await upsert(server, 'notes', note('c', { text: 'later' }));
      await world.pass(retryMilliseconds);
      expect(await shownBy(app)).toEqual(['edited', 'new', 'later']);
      expect(app.reports().filter(({ written }) => written !== undefined)).toEqual([]);
    },
  );

  it.each(['throws', 'hangs'])('sends a write that was made while accessToken %s', async (failure) => {
    await using story = await begin<App>(open);
    const { ann, account, app, note } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    let calls = 0;
    const get = () => {
      calls += 1;
      return failure === 'throws' ? Promise.reject(new Error('503')) : new Promise(() => {});
    };
    Object.defineProperty(account, 'token', { get });
    await app.insert(note('b', { text: 'new' }));
    // The write, the regular look and the sender.
    await world.pass(retryMilliseconds);
    expect(calls).toBeGreaterThanOrEqual(3);

    Object.defineProperty(account, 'token', { value: ann.token });

    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'new']);
  });

  it('gives the writes that were made before the first sign-in to that user', async () => {
    const ann = await addMember(server, 'ann');
    const account: Account = { token: undefined };
    await using app = await open(server, account);
    app.setOnline(false);
    await app.insert({ _id: ann.name, project: ann.name, text: 'early' });
    await app.reload();
    account.token = ann.token;
    app.setOnline(true);
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['early']);
  });

  const cycle: Record<string, unknown> = {};
  cycle.self = cycle;
  it.each([
    [{ text: 'NO_STOCK' }, 'NO_STOCK', 'the custom check refuses it'],
    [{ text: 'NOT_FOUND' }, 'NOT_FOUND', 'the custom check refuses it'],
    [{ text: 'FORBIDDEN' }, 'FORBIDDEN', 'the custom check refuses it'],
    [{ tags: { x: Number.NaN } }, 'BAD_USER_INPUT', '.tags.x is NaN'],
    [{ tags: { x: [Number.POSITIVE_INFINITY] } }, 'BAD_USER_INPUT', '.tags.x.0 is Infinity'],
    [{ tags: { x: new Set([1]) } }, 'BAD_USER_INPUT', '.tags.x is of the type Set'],
    [{ tags: { x: 2n ** 64n } }, 'BAD_USER_INPUT', 'more than 64 bits'],
    [{ tags: { x: JSON.parse('{"__proto__":{"y":1}}') } }, 'BAD_USER_INPUT', '.tags.x has the key __proto__'],
  ])('hands the app a write of %o, and sends the others', async (fields, code, words) => {
    await using story = await begin<App>(open);
    const { ann, app, note, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.change(a, fields);
    await app.insert(note('b', { text: 'new' }));
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({
        code,
        message: expect.stringContaining(words),
        written: expect.objectContaining(fields),
      }),
    );
    expect(await stored(ann)).toEqual(['first', 'new']);
    expect(await shownBy(app)).toEqual(['first', 'new']);
    await app.change(a, { text: 'edited' });
    await world.pass(retryMilliseconds);
    expect(await notesOf(server, ann)).toEqual([note('a', { text: 'edited' }), note('b', { text: 'new' })]);
  });

  it('hands the app a document that contains itself', async () => {
    await using story = await begin<App>(open);
    const { ann, app, note } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.insert(note('b', { text: 'cycle', tags: cycle }));
    await app.insert(note('c', { text: 'new' }));
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('.tags.self contains itself') }),
    );
    expect(await stored(ann)).toEqual(['first', 'new']);
    expect(await shownBy(app)).toEqual(['first', 'new']);
  });

  it('sends large integers exactly, dates as texts, and undefined as no value', async () => {
    await using story = await begin<App>(open);
    const { ann, app, note, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    const tags = { small: 7n, large: -(2n ** 63n), largest: 2n ** 64n - 1n, day: new Date(0), none: undefined };
    await app.change(a, { text: undefined, tags });
    const json = {
      small: 7,
      large: { $int64: '-9223372036854775808' },
      largest: { $uint64: '18446744073709551615' },
      day: '1970-01-01T00:00:00.000Z',
    };
    await world.pass(retryMilliseconds);
    expect(await notesOf(server, ann)).toEqual([note('a', { tags: json })]);
    expect(app.reports()).toEqual([]);
  });

  it('keeps a write at which a custom check fails, and lets the others pass', async () => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    await using story = await begin<App>(open);
    const { ann, app, note, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.change(a, { text: 'fails' });
    await app.change(a, { n: 1 });
    await app.insert(note('b', { text: 'new' }));
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'new']);
    expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'INTERNAL_SERVER_ERROR' }));
    expect(await notesOf(server, ann)).toContainEqual(note('a', { text: 'first' }));
    vi.unstubAllEnvs();
    await world.pass(retryMilliseconds);
    expect(await notesOf(server, ann)).toContainEqual(note('a', { text: 'fails', n: 1 }));
  });

  it('stays live while a custom check fails at writes, until the user mends or removes their documents', async () => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    await using story = await begin<App>(open);
    const { ann, app, note } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.insert(note('b', { text: 'fails', hits: 2 }));
    await app.insert(note('c', { text: 'fails' }));
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'INTERNAL_SERVER_ERROR' }));
    await upsert(server, 'notes', note('d', { text: 'other' }));
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual(['first', 'fails', 'fails', 'other']);
    await app.reload();
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual(['first', 'fails', 'fails', 'other']);
    await upsert(server, 'notes', note('d', { text: 'later' }));
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual(['first', 'fails', 'fails', 'later']);
    await app.change(`${ann.name} b`, { text: 'mended' });
    await app.remove(`${ann.name} c`);
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'mended', 'later']);
    vi.unstubAllEnvs();
    await app.reload();
    await app.insert(note('e', { text: 'last' }));
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'mended', 'later', 'last']);
    expect(await shownBy(app)).toEqual(['first', 'mended', 'later', 'last']);
    expect(await notesOf(server, ann)).toContainEqual(note('b', { text: 'mended', hits: 2 }));
  });

  it('W36: counts a write once if a lost request arrives after the user has mended it', async () => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    let deliver: (() => Promise<Response>) | undefined;
    const front = startFront((request, response) => {
      if (deliver !== undefined || !request.url?.endsWith('/push')) return false;
      const body = bodyOf(request).finally(() => response.destroy());
      deliver = async () =>
        fetch(server.url + request.url, { method: 'POST', headers: Object(request.headers), body: await body });
      return true;
    });
    await using story = await begin<App>(open, front.url);
    const { ann, app, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.change(a, { text: 'fails', visits: 2 });
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'INTERNAL_SERVER_ERROR' }));
    await app.change(a, { text: 'mended' });
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['mended']);
    vi.unstubAllEnvs();

    expect(await (await deliver?.())?.text()).toContain('IDEMPOTENCY_MISMATCH');
    expect(await notesOf(server, ann)).toMatchObject([{ text: 'mended', visits: 2 }]);
  });

  it('hands the app an offline edit of a document that was removed meanwhile', async () => {
    await using story = await begin<App>(open);
    const { app, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    app.setOnline(false);
    await asAdmin(server, 'mutation ($id: ID!) { remove(collection: "notes", id: $id) { ids } }', { id: a });
    await app.change(a, { text: 'edited' });
    app.setOnline(true);
    const message = `rows.0: document "${a}" of "notes" was removed, or you may not see it: the edit was not saved`;
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({
        code: 'DOCUMENT_NOT_FOUND',
        message,
        written: expect.objectContaining({ text: 'edited' }),
      }),
    );
    expect(await shownBy(app)).toEqual([]);
  });

  it.each([
    ['404', 404, 'text/html', '<p>Cannot POST</p>'],
    ['the page of the app', 200, 'text/html', '<!doctype html>'],
    ['the JSON of another API', 200, 'application/json', '{"ok":true}'],
    ['nothing that a page may read', 0, '', ''],
  ])('says so if its path answers %s, and keeps the write', async (_, status, type, body) => {
    let isMounted = false;
    const front = startFront(({ url }, response) => {
      if (isMounted || !url?.startsWith('/api/')) return false;
      if (status === 0) response.destroy();
      else response.writeHead(status, { 'content-type': type }).end(body);
      return true;
    });
    await using story = await begin<App>(open, front.url);
    const { ann, app, note } = story;
    await app.insert(note('b', { text: 'new' }));
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ code: 'NOT_FOUND', message: expect.stringContaining('/api/v1/replication/notes/pu') }),
    );
    isMounted = true;
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'new']);
    expect(app.reports()).not.toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('opens no WebSocket') }),
    );
    await upsert(server, 'notes', note('c', { text: 'live' }));
    await world.pass(1_000);
    expect(await shownBy(app)).toContain('live');
  });

  it('hands the app a write that is too large for a proxy', async () => {
    const front = startFront(({ headers }, response) => {
      if (Number(headers['content-length']) < 2_000) return false;
      return Boolean(response.writeHead(413, { 'content-type': 'text/html' }).end('<p>Too large</p>'));
    });
    await using story = await begin<App>(open, front.url);
    const { ann, app, note } = story;
    await app.insert(note('b', { text: 'large', tags: { x: 'x'.repeat(2_000) } }));
    await app.insert(note('c', { text: 'new' }));
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ code: 'PAYLOAD_TOO_LARGE', written: expect.objectContaining({ text: 'large' }) }),
    );
    expect(await stored(ann)).toEqual(['first', 'new']);
  });

  it('asks the server whose an opaque token is', async () => {
    const signed = new Map<unknown, string>();
    const front = startFront(({ headers }) => {
      if (headers.authorization) headers.authorization = `Bearer ${signed.get(headers.authorization)}`;
      return false;
    });
    const [ann, bob] = [await addMember(server, 'ann'), await addMember(server, 'bob')];
    signed.set('Bearer one', ann.token).set('Bearer two', bob.token).set('Bearer three', ann.token);
    const account: Account = { token: 'one' };
    await using app = await open(front, account);
    await app.insert({ _id: `${ann.name} a`, project: ann.name, text: 'first' });
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first']);
    app.setOnline(false);
    await app.insert({ _id: `${ann.name} b`, project: ann.name, text: 'new' });
    account.token = 'two';
    app.setOnline(true);
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'UNAUTHENTICATED' }));
    account.token = 'three';
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'new']);
  });
});

describe('a database of RxDB', () => {
  it('migrates after local and remote removals, and sends unsent edits and what the strategy changes', async () => {
    await using story = await begin(openRxDb);
    const { ann, app, note, a } = story;
    for (const id of ['b', 'c', 'd']) await app.insert(note(id, { text: id }));
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['first', 'b', 'c', 'd']);
    await (await app.browser.notes.findOne(`${ann.name} b`).exec(true)).incrementalRemove();
    await asAdmin(server, 'mutation ($id: ID!) { remove(collection: "notes", id: $id) { ids } }', { id: a });
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual(['c', 'd']);
    // The next session finds all edits sent, and notes its place in the storage.
    await app.reload();
    await app.browser.session.replication.awaitInSync();
    app.setOnline(false);
    await app.change(`${ann.name} c`, { text: 'edited' });
    app.browser.migrations.push((former) => ({ ...former, text: `${former.text?.trim() ?? expect.unreachable()}!` }));
    await app.reload();
    app.setOnline(true);
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['edited!', 'd!']);
    expect(await shownBy(app)).toEqual(['edited!', 'd!']);
  });

  it('takes back a value outside JSON that was stored while no replication ran', async () => {
    await using story = await begin(openRxDb);
    const { ann, app, note, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    await app.browser.session.replication.cancel();
    await app.change(a, { text: 'bad', n: Number.NaN });
    await app.insert(note('b', { text: 'new', n: 7n }));
    await app.reload();
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ code: 'BAD_USER_INPUT', written: expect.objectContaining({ text: 'bad' }) }),
    );
    expect(await stored(ann)).toEqual(['first', 'new']);
    expect(await shownBy(app)).toEqual(['first', 'new']);
  });

  it('stays with its user while it is open, and is taken over by the next one who opens it', async () => {
    await using story = await begin(openRxDb);
    const { ann, app, account, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    const bob = await addMember(server, 'bob');
    await upsert(server, 'notes', { _id: bob.name, project: bob.name, text: 'of bob' });
    account.token = bob.token;
    await app.change(a, { text: 'by bob' });
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('give each user a database of their own') }),
    );
    expect(app.reports()).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('is not signed in') }),
    );
    expect(await app.shown()).toEqual([]);
    app.setOnline(false);
    await app.reload();
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual([]);
    await app.insert({ _id: `${bob.name} new`, project: bob.name, text: 'by bob' });
    app.setOnline(true);
    await world.pass(retryMilliseconds);
    expect(await stored(bob)).toEqual(['of bob', 'by bob']);
    expect(await shownBy(app)).toEqual(['of bob', 'by bob']);
    await app.browser.session.replication.awaitInSync();
    account.token = ann.token;
    await app.reload();
    await world.pass(retryMilliseconds);
    expect(await shownBy(app)).toEqual(['first']);
    expect(texts(await notesOf(server, bob))).toEqual(['of bob', 'by bob']);
  });

  it('keeps the edits of a copy in the first format until their user has signed in', async () => {
    await using story = await begin(openRxDb);
    const { ann, app, account, a } = story;
    await world.settled();
    expect(await shownBy(app)).toEqual(['first']);
    const { database, replication } = app.browser.session;
    await replication.awaitInSync();
    app.setOnline(false);
    await replication.pause();
    await app.change(a, { text: 'edited' });
    // That format has no owner, and its progress says nothing of one.
    await forget(database.internalStore, 'OTHER|tideline owner notes', () => ({ _deleted: true }));
    await forget(replication.metaInstance ?? expect.unreachable(), 'down|1', ({ checkpointData }) => ({
      checkpointData: { ...Object(checkpointData), hasKnownOwner: undefined, takeovers: undefined },
    }));
    account.token = undefined;
    await app.reload();
    app.setOnline(true);
    await world.pass(retryMilliseconds);
    expect(app.reports()).toContainEqual(expect.objectContaining({ code: 'UNAUTHENTICATED' }));
    expect(texts(await app.shown())).toEqual(['edited']);
    account.token = ann.token;
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['edited']);
  });
});

async function forget<Record>(
  storage: RxStorageInstance<Record, unknown, unknown>,
  id: string,
  change: (record: Record) => object,
) {
  const [previous = expect.unreachable(id)] = await storage.findDocumentsById([id], false);
  const document = { ...previous, ...change(previous), _rev: createRevision('test', previous) };
  expect((await storage.bulkWrite([{ previous, document }], 'test')).error).toEqual([]);
}
