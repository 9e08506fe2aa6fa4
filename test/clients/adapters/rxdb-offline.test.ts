/** `tideline/rxdb`: how the offline edits of two members merge, and what their apps are shown. */

import { createRevision, now } from 'rxdb';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { atOnce } from '../../../clients/rxdb/edits.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';
import type { World } from '../../world/world.ts';
import type { Card } from './schedules/app.ts';
import { openRxDbApp } from './schedules/rxdb-app.ts';
import { addBoard, type Board, cardsAt, connect, openSite, outliveKeysAt, type Site } from './schedules/site.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

let world: World;
let site: Site;
beforeAll(async () => {
  world = await openWorld();
  site = await openSite();
});
afterAll(closeWorld);
afterEach(() => void vi.restoreAllMocks());

/** Edits that follow each other closely count as made at once. */
const later = () => world.pass(2 * atOnce + 1);

/** Ann uses the first replica, and Bob the second. */
async function seat(board: Board, index: 0 | 1) {
  const [device, { name }, id] = [site.devices[index], board.members[index], `${board.id} 0`];
  const token = await tokenOf({ sub: name, exp: 2 ** 32 });
  const open = async () => {
    const [connection, end] = connect(
      () => device.url,
      () => token,
    );
    const app = await openRxDbApp(connection, name);
    const close = () => {
      end();
      return app.close();
    };
    onTestFinished(close);
    return { ...app, close };
  };
  device.goOnline(index);
  const user = {
    device,
    app: await open(),
    status: () => user.app.replication.status.get(),
    conflicts: () => user.app.replication.conflicts.get().get(id) ?? [],
    card: async () => (await user.app.rows()).find(({ _id }) => _id === id),
    write: (change: Partial<Card>) => user.app.edit(id, (shown) => shown && { ...shown, ...change }),
    async reload() {
      await user.app.close();
      user.app = await open();
    },
    async sync() {
      device.goOnline(index);
      await world.pass(retryMilliseconds);
      expect(user.status()).toMatchObject({ waiting: 0, isConnected: true, loading: undefined });
      await user.app.replication.awaitInSync();
    },
  };
  await world.settled();
  expect(await user.card()).toBeDefined();
  return user;
}

async function begin(cards: readonly object[] = [{ title: 'first', text: 'first' }]) {
  const board = await addBoard(site.replicas[0], cards);
  const stored = async () => (await cardsAt(site.replicas[0], board)).find(({ value }) => value._id === id);
  const id = `${board.id} 0`;
  return { board, id, stored, ann: await seat(board, 0), bob: await seat(board, 1) };
}

const conflict = (path: string, shown: string, retained: string) => ({
  path,
  shown: { value: shown },
  retained: [{ value: retained }],
});

function pushes(): () => number {
  const { mock } = vi.spyOn(globalThis, 'fetch');
  return () => mock.calls.filter(([url]) => String(url).endsWith('/push')).length;
}

describe('an offline edit in RxDB', () => {
  it('loses to a later one, whatever else its user edits afterwards, and is settled offline', async () => {
    const { id, ann, bob, stored } = await begin();
    ann.device.goOffline();
    await ann.write({ title: 'old' });
    await later();
    await bob.write({ title: 'newer', text: 'of bob' });
    await world.settled();
    expect(await stored()).toMatchObject({ value: { title: 'newer' } });
    await later();
    await ann.write({ text: 'of ann' });
    await ann.reload();
    await world.pass(retryMilliseconds);
    expect(ann.status()).toMatchObject({ waiting: 1, isConnected: false });
    await ann.sync();
    const both = [conflict('title', 'newer', 'old'), conflict('text', 'of ann', 'of bob')];
    await world.settled();
    expect(bob.conflicts()).toMatchObject(both);

    ann.device.goOffline();
    await ann.reload();
    await world.settled();
    expect(ann.conflicts()).toMatchObject(both);
    await ann.app.replication.settle(id, 'title', 'newer');
    expect([ann.conflicts(), ann.status().waiting]).toMatchObject([both.slice(1), 1]);
    await ann.sync();
    await world.settled();
    expect(bob.conflicts()).toMatchObject(both.slice(1));
    expect(await ann.card()).toMatchObject({ title: 'newer', text: 'of ann' });
  });

  it('does not replace a value that was stored under it, but one that its user saw meanwhile', async () => {
    const { board, ann, bob, stored } = await begin();
    const { fetch } = globalThis;
    const isOfAnn = (url: unknown) => String(url).startsWith(new URL('/api', ann.device.url).href);
    const cut = vi.spyOn(globalThis, 'fetch');
    cut.mockImplementation((url, init) => (isOfAnn(url) ? Promise.reject(new TypeError('cut')) : fetch(url, init)));
    await ann.app.edit(`${board.id} all`, (shown) => shown && { ...shown, title: 'in front' });
    await world.pass(retryMilliseconds);
    expect(cut.mock.calls.some(([url]) => isOfAnn(url))).toBe(true);
    await ann.write({ title: 'of ann' });
    await bob.write({ title: 'unseen', text: 'seen' });
    await world.settled();
    expect(await ann.card()).toMatchObject({ title: 'of ann', text: 'seen' });
    await ann.write({ title: 'of ann again' });
    await ann.write({ text: 'of ann' });
    cut.mockRestore();
    await ann.sync();

    const conflicts = [conflict('title', 'of ann again', 'unseen')];
    expect(await stored()).toMatchObject({ value: { text: 'of ann' }, conflicts });
  });

  it('is not taken off the screen, and its document can be removed before the server has shown it', async () => {
    const { board, ann } = await begin();
    const _id = `${board.id} 2`;
    const shown: unknown[] = [];
    ann.app.cards.$.subscribe(({ documentData }) => shown.push(documentData.votes));
    await ann.app.edit(_id, () => ({ _id, board: board.id, votes: 0 }));
    for (let votes = 1; votes <= 20; votes++) await ann.app.edit(_id, (card) => card && { ...card, votes });
    await ann.app.edit(_id, () => undefined);
    await ann.sync();

    expect([...new Set(shown)]).toEqual(shown.filter((votes, at) => votes !== shown[at - 1]));
    expect((await cardsAt(site.replicas[0], board)).filter(({ value }) => value._id === _id)).toEqual([]);
  });

  it('of a removed document is kept with its values, until it is dismissed', async () => {
    const { id, ann, bob, stored } = await begin();
    ann.device.goOffline();
    await ann.write({ title: 'in vain' });
    await bob.app.edit(id, () => undefined);
    await world.settled();
    expect(await stored()).toBeUndefined();
    await ann.sync();
    await ann.reload();

    const rows = [{ _id: id, before: { title: 'first' }, after: { title: 'in vain' } }];
    await world.pass(retryMilliseconds);
    expect(ann.status().refused).toMatchObject([{ rows, error: { code: 'DOCUMENT_NOT_FOUND' } }]);
    expect(await ann.card()).toBeUndefined();
    await ann.status().refused[0]?.dismiss();
    await ann.reload();
    await ann.sync();
    expect(ann.status().refused).toEqual([]);
  });

  it('of many documents at once takes a request for each hundred, though they came one by one', async () => {
    const { board, ann, bob } = await begin(Array.from({ length: 110 }, () => ({})));
    for (let index = 0; index < 10; index++) {
      await bob.app.edit(`${board.id} ${index * 10}`, (shown) => shown && { ...shown, title: 'of bob' });
      await bob.app.replication.awaitInSync();
    }
    await world.pass(retryMilliseconds);
    expect((await ann.app.rows()).filter(({ title }) => title).length).toBe(10);
    const count = pushes();
    await ann.app.cards.bulkRemove((await ann.app.rows()).map(({ _id }) => _id));
    await world.pass(retryMilliseconds);
    expect(await bob.app.rows()).toEqual([]);
    expect(count()).toBe(2);
  });

  it('that a former release has stored erases no newer one', async () => {
    const { id, ann, bob, stored } = await begin();
    await later();
    const editedAt = now();
    await later();
    await bob.write({ title: 'newer' });
    await world.settled();
    expect(await ann.card()).toMatchObject({ title: 'newer' });
    await ann.app.replication.awaitInSync();
    ann.device.goOffline();
    // As that release leaves it: the newer title is stored under the edit, and its checkpoint is past it.
    const { metaInstance, internalReplicationState: state } = ann.app.replication;
    const [previous, progress] = [(await ann.app.cards.findOne(id).exec(true))._data, state?.lastCheckpointDoc.down];
    if (progress === undefined) return expect.unreachable();
    const checkpoint = { token: progress.checkpointData.tokens.newest };
    const checkpointData = { checkpoint, push: null, created: [], refused: null, load: 'a', isLoading: false };
    const former = { ...progress, checkpointData, _rev: createRevision('former', progress) };
    await ann.app.replication.pause();
    await metaInstance?.bulkWrite([{ previous: progress, document: former }], 'former');
    const _meta = { lwt: editedAt, tideline: { fields: Object(previous._meta).tideline.fields, load: 'a' } };
    const document = { ...previous, title: 'old', text: 'edited', _meta, _rev: createRevision('former', previous) };
    await ann.app.cards.storageInstance.originalStorageInstance.bulkWrite([{ previous, document }], 'tideline');
    await ann.reload();
    await ann.sync();

    const conflicts = [conflict('title', 'newer', 'old')];
    await world.settled();
    expect(await stored()).toMatchObject({ value: { text: 'edited' }, conflicts });
  });

  it('of a unique value waits while its replica is cut off, and lets others pass', async () => {
    allowAnswer(503, '/api/v1/replication/');
    const { board, ann, stored } = await begin();
    site.replicas[0].cutFromRedis();
    onTestFinished(() => site.replicas[0].healRedis());
    await ann.write({ code: board.id, votes: 1 });
    await world.pass(retryMilliseconds);
    expect(ann.status()).toMatchObject({ waiting: 1, error: { code: expect.stringMatching(/STORE_UN|OUTCOME/) } });
    await ann.write({ votes: 2 });
    await ann.app.edit(`${board.id} all`, (shown) => shown && { ...shown, title: 'passes' });
    await world.pass(retryMilliseconds);
    expect((await cardsAt(site.replicas[0], board)).at(-1)?.value.title).toBe('passes');
    await ann.reload();
    site.replicas[0].healRedis();
    await ann.sync();

    expect(await stored()).toMatchObject({ value: { code: board.id, votes: 2 } });
    expect(ann.status()).toMatchObject({ error: undefined, refused: [] });
  });

  // The last one, as it leaves the site's clock ahead.
  it('W18: is handed back if it may have counted under an expired key, and sent if it only waited', async () => {
    const { board, ann, bob, stored } = await begin();
    const { fetch } = globalThis;
    const losing = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
      const answer = await fetch(url, init);
      if (!String(url).endsWith('/push')) return answer;
      losing.mockRestore();
      ann.device.goOffline();
      throw new TypeError('the answer is lost');
    });
    await ann.write({ votes: 1 });
    await world.settled();
    expect(await stored()).toMatchObject({ value: { votes: 1 } });
    bob.device.goOffline();
    await world.pass(retryMilliseconds);
    expect(bob.status()).toMatchObject({ isConnected: false });
    await bob.app.edit(`${board.id} all`, (shown) => shown && { ...shown, votes: 10 });
    await outliveKeysAt(site);
    for (const user of [ann, bob]) {
      await user.reload();
      await user.sync();
    }

    await world.pass(retryMilliseconds);
    expect(ann.status().refused).toMatchObject([{ error: { code: 'IDEMPOTENCY_EXPIRED' } }]);
    expect((await cardsAt(site.replicas[0], board)).map(({ value }) => value.votes)).toEqual([1, 10]);
    expect(await ann.card()).toMatchObject({ votes: 1 });
  });
});
