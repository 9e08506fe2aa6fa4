/** The helper `events` gives a removal the last values that its subscriber could read. */
import { fileURLToPath } from 'node:url';
import { createClient } from 'graphql-ws';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { logLimits } from '../../../common/limits/log.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { user } from '../../access/closed-site.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type FirstReplica, openHub } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { admin, put, remove, run, secrets } from '../erasure/site.ts';

const settings = { ...secrets, COLLECTIONS: fileURLToPath(new URL('./collections.ts', import.meta.url)) };

beforeEach(openWorld);

/** @returns the events so far */
async function subscribe(server: FirstReplica, connectionParams: Readonly<Record<string, string>>, field: string) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams, retryAttempts: 0 });
  onTestFinished(() => client.terminate());
  const events: unknown[] = [];
  client.subscribe(
    { query: `subscription { event: ${field} }` },
    {
      next: ({ data, errors }) => events.push(errors ?? data?.event),
      error: (error) => events.push(error),
      complete() {},
    },
  );
  await settled();
  return events;
}

const post = { _id: 'p', title: 'Old', author: 'ann', team: 't', flag: 'spam', draft: 'secret' };
const postDeleted = 'postDeleted { _id title flag draft }';
const nothing = { _id: 'p', title: null, flag: null, draft: null };

async function openTeam() {
  const hub = await openHub({ settings });
  await put(hub, { teams: [{ _id: 't', leader: 'lea' }], posts: [post] });
  return hub;
}

describe('a removal', () => {
  it('shows each subscriber the fields that this subscriber could read', async () => {
    const hub = await openTeam();
    const users = [user('ann'), user('lea'), user('mo', 'moderator'), user('eve'), admin];
    const all: unknown[] = [];
    for (const who of users) all.push(await subscribe(hub, await who, postDeleted));

    await remove(hub, 'posts', 'p');
    await settled();

    const shown = { ...nothing, title: 'Old' };
    expect(all).toEqual([
      [{ ...shown, draft: 'secret' }],
      [shown],
      [{ ...shown, flag: 'spam' }],
      [],
      [{ ...shown, flag: 'spam', draft: 'secret' }],
    ]);
  });

  it('gives the filter no hidden value', async () => {
    const hub = await openTeam();
    const ofAnn = await subscribe(hub, await user('ann'), 'filteredBy(flag: "spam")');
    const ofModerator = await subscribe(hub, await user('mo', 'moderator'), 'filteredBy(flag: "spam")');

    await remove(hub, 'posts', 'p');
    await settled();

    expect([ofAnn, ofModerator]).toEqual([[], ['p']]);
  });

  it.each<{ cause: string; documents: Record<string, object[]> }>([
    { cause: 'its own update', documents: { posts: [{ _id: 'p', title: 'New', team: 'other' }] } },
    { cause: 'an update of its team', documents: { teams: [{ _id: 't', leader: 'max' }] } },
    {
      cause: 'an update of its team, beside one of its title',
      documents: { teams: [{ _id: 't', leader: 'max' }], posts: [{ _id: 'p', title: 'New' }] },
    },
  ])('has only the former values of a document that is hidden by $cause', async ({ documents }) => {
    const hub = await openTeam();
    const events = await subscribe(hub, await user('lea'), 'postDeleted { title teamId draft document { value } }');

    await put(hub, documents);
    await settled();

    const value = { _id: 'p', title: 'Old', author: 'ann', team: 't' };
    expect(events).toEqual([{ title: 'Old', teamId: 't', draft: null, document: { value } }]);
  });

  it('has only its ids if its transaction is larger than the recent history', async () => {
    const records = vi.spyOn(logLimits.recentHistory as { records: number }, 'records', 'get').mockReturnValue(2);
    onTestFinished(() => records.mockRestore());
    const hub = await openHub({ settings });
    await put(hub, { posts: ['a', 'b', 'c'].map((_id) => ({ _id, title: 'Old' })) });
    const events = await subscribe(hub, admin, 'postDeleted { _id title }');

    await run(hub, 'mutation { removePosts(where: {}, all: true) { ids } }');
    await settled();

    expect(events).toEqual(['a', 'b', 'c'].map((_id) => ({ _id, title: null })));
  });

  it('has the values at a spoke, too', async () => {
    const hub = await openTeam();
    const events = await subscribe(await hub.openSpoke('store-7'), await user('lea'), postDeleted);

    await remove(hub, 'posts', 'p');
    await settled();

    expect(events).toEqual([{ ...nothing, title: 'Old' }]);
  });

  it('still is `{ _id, id }` for a resolver that passes it on, although documents store a key `id`', async () => {
    const hub = await openHub({ settings });
    await put(hub, { notifications: [{ _id: 'n', id: 7, text: 'private' }] });
    const asObject = await subscribe(hub, await user('ann'), 'asObject { _id id }');
    const asJson = await subscribe(hub, await user('ann'), 'asJson');

    await remove(hub, 'notifications', 'n');
    await settled();

    const ids = { _id: 'n', id: encodeGlobalId({ view: 'typed', collection: 'notifications', id: 'n' }) };
    expect([asObject, asJson]).toEqual([[ids], [JSON.stringify([ids, ids, 7])]]);
  });
});

describe.each(['hub', 'spoke'])('an erasure, seen at the %s', (place) => {
  it.each([
    ['the document', 'collection: "posts", id: "p"'],
    ['its owner', 'collection: "teams", id: "t"'],
  ])('of %s gives nobody a value', async (_, name) => {
    const hub = await openTeam();
    const server = place === 'hub' ? hub : await hub.openSpoke('store-7');
    const all: unknown[][] = [];
    for (const who of [user('ann'), user('lea'), admin])
      all.push(await subscribe(server, await who, 'postDeleted { _id title flag draft document { value } }'));

    await run(hub, `mutation { erase(${name}) { state } }`);
    await settled();

    for (const events of all) expect(events).toEqual([{ ...nothing, document: { value: { _id: 'p' } } }]);
  });
});

describe('a subscription to several kinds', () => {
  const mine = 'myNotifications { operation notification { text } }';

  it("tells each user of the creation and the deletion of this user's notifications", async () => {
    const hub = await openHub({ settings });
    const ofAnn = await subscribe(hub, await user('ann'), mine);
    const ofBob = await subscribe(hub, await user('bob'), mine);

    await put(hub, { notifications: ['ann', 'bob'].map((name) => ({ _id: name, user: name, text: `to ${name}` })) });
    await put(hub, { notifications: [{ _id: 'ann', text: 'edited' }] });
    await remove(hub, 'notifications', 'ann');
    await settled();

    expect(ofAnn).toEqual([
      { operation: 'CREATE', notification: { text: 'to ann' } },
      { operation: 'DELETE', notification: { text: 'edited' } },
    ]);
    expect(ofBob).toEqual([{ operation: 'CREATE', notification: { text: 'to bob' } }]);
  });

  it('reaches a device, also for a removal that another device has made offline', async () => {
    const server = await openHub({ settings });
    await put(server, { notifications: [{ _id: 'n', user: 'ann', text: 'hello' }] });
    const open = async (name: string) =>
      World.present.openDevice({ name, token: await tokenOf({ sub: name }), server });
    const ann = await open('ann');
    const bob = await open('bob');
    const events: unknown[] = [];
    const { client } = ann.openTab({ autoSync: true });
    client.watch(`subscription { ${mine} }`, {}, ({ data, errors }) => events.push(errors ?? data));
    const ofBob = bob.openTab({ sync: [{ collection: 'notifications' }] });
    await settled();

    bob.goOffline();
    await ofBob.client.execute('mutation { removeNotification(id: "n") { ids } }');
    bob.goOnline();
    await settled();

    expect(events).toEqual([{ myNotifications: { operation: 'DELETE', notification: { text: 'hello' } } }]);
  });

  it.each(['[]', '["created", "deleted"]'])('is refused for the kinds %s', async (kinds) => {
    allowLoggedError('pass one of created, updated, removed, or a list of these');
    const events = await subscribe(await openHub({ settings }), admin, `ofKinds(kinds: ${kinds})`);

    expect(events).toMatchObject([[{ extensions: { code: 'INTERNAL_SERVER_ERROR' } }]]);
  });
});
