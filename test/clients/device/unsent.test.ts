import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import * as Y from 'yjs';
import { fileStorage } from '../../../clients/client/node.ts';
import { joinRoom } from '../../../clients/presence/presence.ts';
import { StorageError } from '../../../clients/storage/storage.ts';
import { TidelineProvider } from '../../../clients/yjs/yjs.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, type Member } from '../adapters/members.ts';
import { addBoard, admit, boardsSite, Device, expel, newMember, votesAt, votesOn } from './site.ts';
import { allVotes, customVote, upsertCard, vote, votesIn } from './site-app.ts';

let world: World;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(boardsSite);
});
afterAll(() => world[Symbol.asyncDispose]());

const folders = mkdtempSync(join(tmpdir(), 'tideline-devices-'));
afterAll(() => rmSync(folders, { recursive: true }));

let ann: Member;
let board: string;
let card: string;
let device: Device;
beforeEach(async () => {
  ann = await newMember('ann');
  ({ board, card } = await addBoard(server, ann));
  device = await Device.open(ann, server);
  device.storage = fileStorage(join(folders, ann.name));
});
afterEach(() => device[Symbol.asyncDispose]());

const stored = async () => inspect(await device.storage.read(''), { depth: null, maxStringLength: null });
const fillStorage = () => vi.spyOn(device.storage, 'update').mockRejectedValue(new StorageError('the disk is full'));

it('keeps rows and a write while the token is expired', async () => {
  const former = await device.syncedTab();
  device.token = ann.expired;
  await former.execute(vote, { card });
  await world.settled();
  expect(former.status.get().error?.code).toBe('UNAUTHENTICATED');
  await former.close();

  const client = device.tab();
  await world.settled();
  expect(client.status.get()).toMatchObject({ waiting: 1, refused: [], error: { code: 'UNAUTHENTICATED' } });
  expect([await votesOn(client), await votesAt(server, card)]).toEqual([{ [card]: 1 }, 0]);
  device.token = ann.token;

  await world.settled();
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
  expect([await votesOn(client), await votesAt(server, card)]).toEqual([{ [card]: 1 }, 1]);
});

it('V7: keeps a write for its user, and shows the next user nothing of the former', async () => {
  const bob = await newMember('bob');
  const ofBob = await addBoard(server, bob);
  const client = await device.syncedTab();
  const shown: unknown[] = [];
  client.watch(allVotes, {}, ({ data }) => shown.push(votesIn(data)));
  await client.execute(vote, { card, kind: 'spoilt' });
  await client.synced();
  device.goOffline();
  await client.execute(customVote, { card });

  device.token = bob.token;
  shown.length = 0;
  expect(await client.execute(allVotes)).toMatchObject({ errors: [{ extensions: { code: 'NOT_SYNCED' } }] });
  await world.settled();
  expect(shown).toContain(undefined);
  device.goOnline();
  await client.synced();
  expect(shown.at(-1)).toEqual({ [ofBob.card]: 0 });
  expect(JSON.stringify(shown)).not.toContain(card);
  for (const { status } of [client, client.connection]) expect(status.get()).toMatchObject({ waiting: 0, refused: [] });
  expect(await votesAt(server, card)).toBe(0);
  device.token = ann.token;
  await client.synced();

  expect([shown.at(-1), await votesAt(server, card)]).toEqual([{ [card]: 1 }, 1]);
  expect(client.status.get().refused).toMatchObject([{ error: { code: 'SPOILT' } }]);
});

it.for(['open', 'closed'])('deletes the rows that a user may no longer read, if the app was %s', async (state) => {
  const former = await device.syncedTab();
  await asAdmin(server, vote, { card, kind: 'secret' });
  await former.synced();
  expect(await stored()).toContain('secret');
  if (state === 'closed') await former.close();

  await expel(server, board, ann);
  const client = state === 'closed' ? device.tab() : former;
  await client.synced();

  expect(await votesOn(client)).toEqual({});
  expect(await stored()).not.toMatch(new RegExp(`secret|${card}`));
  await admit(server, board, ann);
  await world.settled();
  expect(await votesOn(client)).toEqual({ [card]: 1 });
});

it('deletes the rows that only an evicted scope held, also offline and after a restart', async () => {
  for (const kind of ['yes', 'no']) {
    const receipt = { _id: `receipt-${kind}`, card, kind };
    await asAdmin(server, 'mutation ($receipt: ReceiptInput!) { upsertReceipt(receipt: $receipt) { __typename } }', {
      receipt,
    });
  }
  const former = device.tab();
  former.sync({ collection: 'receipts' });
  former.sync({ collection: 'receipts', where: { kind: { eq: 'yes' } } });
  await former.synced();
  await former.close();
  device.goOffline();
  const client = device.tab();
  expect((await client.execute('{ receipts { totalCount } }')).data).toEqual({ receipts: { totalCount: 2 } });

  await client.sync({ collection: 'receipts' }).evict();

  expect(new Set((await stored()).match(/receipt-\w+/g))).toEqual(new Set(['receipt-yes']));
});

it('neither shows nor sends a mutation that it cannot store offline', async () => {
  const client = await device.syncedTab();
  device.goOffline();
  await world.until(() => !client.status.get().isConnected);
  const full = fillStorage();

  const { errors } = await client.execute(vote, { card, weight: 1 });
  expect(errors).toMatchObject([{ extensions: { code: 'STORAGE_FAILED' } }]);
  expect(await votesOn(client)).toEqual({ [card]: 0 });
  full.mockRestore();
  device.goOnline();
  await client.execute(vote, { card, weight: 2 });
  await client.synced();

  expect([await votesOn(client), await votesAt(server, card)]).toEqual([{ [card]: 2 }, 2]);
});

it('reports rows that it cannot store, and stores them later', async () => {
  const client = await device.syncedTab();
  const full = fillStorage();

  await asAdmin(server, vote, { card });
  await world.settled();
  expect(client.status.get().error?.code).toBe('STORAGE_FAILED');
  full.mockRestore();
  const later = await addBoard(server, ann);
  await world.settled();
  expect(client.status.get().error).toBeUndefined();
  await client.synced();
  await client.close();
  device.goOffline();

  expect(await votesOn(device.tab())).toEqual({ [card]: 1, [later.card]: 0 });
});

it('closes while its WebSocket gets no answer', async () => {
  device.webSocket.loseAnswers();
  const [client, closed] = [device.tab(), vi.fn()];
  await world.settled();
  expect(device.sockets).toHaveLength(1);

  void client.close().then(closed);

  await world.settled();
  expect(closed).toHaveBeenCalled();
});

it('shares its socket and the order of its outbox with presence and Yjs', async () => {
  const client = await device.syncedTab();
  const { connection } = client;
  const open = (text: string) => {
    const provider = new TidelineProvider(new Y.Doc(), { connection, collection: 'textUpdates', text });
    onTestFinished(() => provider.destroy());
    return provider;
  };
  const room = joinRoom(connection, { collection: 'cards', id: card }, 'here');
  await open(card).whenLoaded;
  await world.settled();
  expect(room.members.get()).toMatchObject([{ value: 'here' }]);
  room.leave();
  expect(device.sockets).toHaveLength(1);
  device.goOffline();

  // The rules take a text only while its card exists.
  await client.execute(upsertCard, { card: { _id: 'brief', board } });
  open('brief').doc.getText().insert(0, 'typed');
  await client.execute('mutation { removeCard(id: "brief") { ids } }');
  await world.settled();
  expect(connection.status.get().waiting).toBe(3);
  device.goOnline();

  await world.settled();
  expect(connection.status.get()).toMatchObject({ waiting: 0, refused: [] });
  const left = await asAdmin(server, '{ card(id: "brief") { _id } textUpdates { totalCount } }');
  expect(left).toEqual({ card: null, textUpdates: { totalCount: 1 } });
});
