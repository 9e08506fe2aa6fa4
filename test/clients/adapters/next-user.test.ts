/** One page and one connection, at which one user signs in after another. */
import { createCollection, createLiveQueryCollection } from '@tanstack/db';
import { MutationObserver, QueryClient, QueryObserver } from '@tanstack/react-query';
import { parse } from 'graphql';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import {
  connect,
  liveQueryOptions,
  type TypedDocument,
  writeOptions,
} from '../../../clients/react-query/react-query.ts';
import { tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import { bearer } from '../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { type Account, addMember, closedSite, type Member, notesOf, upsert } from './members.ts';
import { Page, type Row, resultOf } from './page.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

let world: World;
let server: EmbeddedServer;
let device: Device;
let ann: Member;
let bob: Member;
let account: Account;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
  device = Device.open(server);
});
afterAll(closeWorld);
beforeEach(async () => {
  [ann, bob] = [await addMember(server, 'ann'), await addMember(server, 'bob')];
  await upsert(server, 'notes', noteOf(ann, 'of ann'));
  await upsert(server, 'notes', noteOf(bob, 'of bob'));
  account = { token: ann.token };
  device.goOnline(0);
});

const noteOf = ({ name }: Member, text: string) => ({ _id: `${name} ${text}`, project: name, text });
const texts = (rows: Iterable<{ readonly _id: string; readonly text?: unknown }>) =>
  Array.from(rows, ({ text }) => text).sort();
const stored = async (member: Member) => texts(await notesOf(server, member));
const quiet = { collection: 'notes', onError: () => undefined };

describe('TanStack DB', () => {
  it('gives the collection of the next user its own rows, while that of the former one is open', async () => {
    const page = new Page(device, { ...quiet, offline: ann.name }, account);
    await world.settled();
    expect(texts(page.rows)).toEqual(['of ann']);
    account.token = bob.token;
    const { connection } = page;
    const next = createCollection(tidelineCollectionOptions<Row>({ ...quiet, connection, offline: bob.name }));
    const seen = new Set<unknown>();
    next.subscribeChanges((changes) => {
      for (const { value } of changes) seen.add(value.text);
    });
    await next.preload();
    await upsert(server, 'notes', noteOf(ann, 'secret'));
    await upsert(server, 'notes', noteOf(bob, 'later'));
    for (const { collection } of [page, { collection: next }]) {
      await world.settled();
      expect(texts(collection.values())).toEqual(['later', 'of bob']);
    }
    expect(seen).toEqual(new Set(['of bob', 'later']));
    await world.pass(retryMilliseconds);
    await next.cleanup();
    await page.close();

    device.goOffline();
    for (const [member, rows] of [
      [bob, ['later', 'of bob']],
      [ann, []],
    ] as const) {
      const reopened = new Page(device, { ...quiet, offline: member.name }, { token: member.token });
      await world.settled();
      expect(texts(reopened.rows)).toEqual(rows);
      await reopened.close();
    }
  });

  it.each([
    ['stores its rows', { offline: 'shared' }],
    ['stores nothing', {}],
    ['loads on demand', { syncMode: 'on-demand' }],
  ] as const)('hides the rows and unsent writes of the former user in a collection that %s', async (_, options) => {
    const page = new Page(device, { ...quiet, ...options }, account);
    const query = createLiveQueryCollection((q) => q.from({ note: page.collection }));
    query.subscribeChanges(() => undefined);
    const shown = () => texts(query.values());
    await world.settled();
    expect(shown()).toEqual(['of ann']);
    device.goOffline();
    const written = page.collection.insert(noteOf(ann, 'unsent'));
    account.token = bob.token;
    page.collection.insert(noteOf(bob, 'by bob'));
    await world.settled();
    expect(shown()).toEqual(['by bob']);
    device.goOnline(0);
    await world.pass(retryMilliseconds);
    expect(await stored(bob)).toEqual(['by bob', 'of bob']);
    await world.settled();
    expect(shown()).toEqual(['by bob', 'of bob']);
    account.token = ann.token;
    await page.connection.user();
    expect(texts(query.values())).not.toContain('of bob');
    await written.isPersisted.promise;
    await world.settled();
    expect(shown()).toEqual(['of ann', 'unsent']);
    await query.cleanup();
    await page.close();
  });

  it('notices a sign-out by itself, and shows what everybody may see unless it stores the rows', async () => {
    const page = new Page(device, quiet, account);
    await world.settled();
    expect(texts(page.rows)).toEqual(['of ann']);
    account.token = undefined;
    await world.settled();
    expect(page.rows).toEqual([]);
    await page.close();
  });

  it('lists a write that was refused without a token for the user who returns, and for no other', async () => {
    const page = new Page(device, { ...quiet, onRefused: () => undefined }, account);
    await page.collection.preload();
    const refusedFor = async ({ token }: Member) => {
      account.token = token;
      await page.connection.user();
      return page.connection.status.get().refused;
    };

    account.token = undefined;
    await expect(page.collection.insert(noteOf(ann, 'no token')).isPersisted.promise).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });

    expect(await refusedFor(bob)).toEqual([]);
    expect(await refusedFor(ann)).toMatchObject([{ rows: [{ after: { text: 'no token' } }] }]);
    await page.close();
  });

  it('has stored its writes at the cleanup, and the connection still sends them', async () => {
    const page = new Page(device, { ...quiet, offline: ann.name }, account);
    await page.collection.preload();
    device.goOffline();
    const written = page.collection.insert(noteOf(ann, 'unsent'));
    await page.collection.cleanup();
    expect(await page.unsent()).toBe(1);
    device.goOnline(0);
    await written.isPersisted.promise;
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['of ann', 'unsent']);
    await page.close();
  });

  it('opens a copy in the first format, and keeps its writes until their user has signed in', async () => {
    const { token } = await server.ask('{ notes { totalCount } }', {}, bearer(ann.token));
    const opening = indexedDB.open(`tideline notes ${ann.name}`, 1);
    const first = noteOf(ann, 'of ann');
    opening.onupgradeneeded = () => {
      const { result: database } = opening;
      database.createObjectStore('rows', { keyPath: '_id' }).put(first);
      database.createObjectStore('state').put({ newest: token, lasting: token }, 'tokens');
      const writes = database.createObjectStore('writes', { keyPath: 'id', autoIncrement: true });
      writes.add({ key: 'one', rows: [{ assumedMasterState: first, newDocumentState: { ...first, n: 7n } }] });
      writes.add({ key: 'two', rows: [{ newDocumentState: { ...noteOf(ann, 'bad'), tags: { x: new Map() } } }] });
      writes.add({ key: 'three', rows: [{ newDocumentState: noteOf(ann, 'unsent') }] });
    };
    (await resultOf(opening)).close();
    account.token = undefined;
    const onRefused = vi.fn();
    const page = new Page(device, { ...quiet, offline: ann.name, onRefused }, account);
    // The server has refused the other two, as they came without a token.
    await world.settled();
    expect(onRefused.mock.calls.length > 0 && page.rows).toEqual([]);
    expect(await page.unsent()).toBe(2);
    account.token = ann.token;
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['of ann', 'unsent']);
    expect(await notesOf(server, ann)).toContainEqual({ ...first, n: 7 });
    expect(onRefused.mock.calls).toMatchObject([[[{ after: { text: 'bad' } }], { code: 'BAD_USER_INPUT' }]]);
    await page.close();
  });
});

describe('TanStack Query', () => {
  const live: TypedDocument<{ notes: { nodes: readonly Row[] } }, object> = parse(
    'subscription { notes { nodes { _id text } } }',
  );
  const add: TypedDocument<unknown, { d: object }> = parse(
    'mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }',
  );
  beforeEach(() => vi.stubGlobal('window', globalThis));
  afterEach(() => vi.unstubAllGlobals());

  function open(url = device.url) {
    const client = new QueryClient();
    const connection = connect(client, { url, accessToken: () => account.token, webSocketImpl: WebSocket });
    const observer = new QueryObserver(client, liveQueryOptions(live));
    const leave = observer.subscribe(() => undefined);
    return {
      client,
      connection,
      leave,
      shown: () => texts(observer.getCurrentResult().data?.notes.nodes ?? []),
      error: () => observer.getCurrentResult().error,
      write: (d: object) => new MutationObserver(client, writeOptions(add)).mutate({ d }),
      async [Symbol.asyncDispose]() {
        leave();
        client.clear();
        await connection.dispose();
      },
    };
  }

  it('shows the next user their own rows, and sends a waiting mutation only as the user who made it', async () => {
    await using page = open();
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual(['of ann']);
    device.goOffline();
    const written = page.write(noteOf(ann, 'unsent'));
    await world.settled();
    expect(page.client.isMutating()).toBe(1);
    account.token = bob.token;
    await page.connection.user();
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual([]);
    device.goOnline(0);
    await page.write(noteOf(bob, 'by bob'));
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual(['by bob', 'of bob']);
    account.token = ann.expired;
    await page.connection.user();
    await expect(page.write(noteOf(ann, 'at once'))).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
    account.token = ann.token;
    await world.pass(retryMilliseconds);
    expect(await stored(ann)).toEqual(['of ann', 'unsent']);
    await written;
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual(['of ann', 'unsent']);
  });

  it('empties the queries that no component shows', async () => {
    await using page = open();
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual(['of ann']);
    page.leave();
    account.token = undefined;
    await page.connection.user();
    expect(page.client.getQueryData(liveQueryOptions(live).queryKey)).toBeUndefined();
  });

  it('shows that the server refuses the token, and goes on with the next one', async () => {
    account.token = `${ann.token}x`;
    await using page = open();
    await world.pass(retryMilliseconds);
    expect(page.error()).toMatchObject({ code: 'UNAUTHENTICATED' });
    account.token = ann.token;
    await world.pass(retryMilliseconds);
    expect(page.shown()).toEqual(['of ann']);
    expect(page.error()).toBeNull();
  });

  it('says so if its path is wrong, or a variable is no JSON', async () => {
    await using page = open(`${server.url}/elsewhere`);
    const wrongPath = { code: 'NOT_FOUND', message: expect.stringContaining('/elsewhere answers 404') };
    await world.pass(retryMilliseconds);
    expect(page.error()).toMatchObject(wrongPath);
    await expect(page.write({})).rejects.toMatchObject(wrongPath);
    await expect(page.write({ n: Number.NaN })).rejects.toThrow('variables.d.n is NaN');
  });
});
