/** The subscription `sync`, as a client in another language would use it. */
import { hash } from 'node:crypto';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { fenceDocument } from '../../../common/fence-document.ts';
import { patched } from '../../../common/json-patch.ts';
import { amendmentDocument, modeDocument } from '../../../common/sync-documents.ts';
import { LmdbLog } from '../../../replica/lmdb/log.ts';
import type { ScopeChange, SyncRow } from '../../../resolvers/sync/rows.ts';
import { bearer } from '../../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { asAdmin, type Member, upsert } from '../adapters/members.ts';
import { addBoard, boardsSite, expel, newMember, votesAt } from './site.ts';
import { vote } from './site-app.ts';
import { syncByHand } from './sync/by-hand.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer(boardsSite);
});
afterAll(() => server[Symbol.asyncDispose]());

type Event = { changes: ScopeChange[]; hasMore: boolean; token: string; included: string[] | null; keySalt: string };

const [cards, ballots] = ['cards', 'ballots'].map((collection) => ({ key: collection, collection }));

function sync({ token }: Member, variables: Record<string, unknown>, rows = new Map<string, SyncRow['value']>()) {
  const url = `${new URL(server.url).origin.replace('http', 'ws')}/graphql`;
  const socket = createClient({ url, webSocketImpl: WebSocket, connectionParams: bearer(token) });
  onTestFinished(() => socket.dispose());
  const query = variables.amends ? amendmentDocument : variables.mode ? modeDocument : syncByHand;
  const events = socket.iterate<{ sync: Event }>({ query, variables });
  const next = async (): Promise<Event> => {
    const { data, errors } = (await events.next()).value;
    if (errors) throw errors;
    const event: Event = data.sync;
    for (const change of event.changes ?? []) {
      for (const { value } of change.rows ?? []) rows.set(String(value._id), value);
      for (const { _id, patch } of change.patches ?? []) rows.set(_id, patched(rows.get(_id) ?? {}, patch));
      for (const id of change.removed ?? []) rows.delete(id);
    }
    return event;
  };
  return { next, rows };
}

async function post({ token }: Member, body: object) {
  const headers = { 'content-type': 'application/json', ...bearer(token) };
  return await (
    await fetch(new URL('/graphql', server.url), { method: 'POST', headers, body: JSON.stringify(body) })
  ).json();
}

const queued = (idempotencyKey: string, variables: object) => ({
  ...{ query: vote, variables },
  extensions: {
    idempotencyKey,
    device: { seed: idempotencyKey },
    causality: { client: 'phone', writtenAt: Date.now() },
  },
});

async function team() {
  const ann = await newMember('ann');
  return { ann, ...(await addBoard(server, ann)) };
}

it('V1: sends a transaction over two collections in one event, with only the changed fields', async () => {
  const { ann, board, card } = await team();
  const { next, rows } = sync(ann, { scopes: [cards, ballots] });
  await next();

  await asAdmin(server, vote, { card });

  expect((await next()).changes).toEqual([
    { scope: 'cards', patches: [{ _id: card, patch: [{ op: 'add', path: '/votes', value: 1 }] }] },
    { scope: 'ballots', rows: [{ value: { _id: expect.any(String), card, weight: 1, kind: 'yes' } }] },
  ]);
  await expel(server, board, ann);
  await next();
  expect(rows.size).toBe(0);
});

it('resumes with patches, and loads only the scope that is new', async () => {
  const { ann, board, card } = await team();
  const { token } = await sync(ann, { scopes: [cards] }).next();
  await asAdmin(server, vote, { card });

  const ofBoard = { ...ballots, where: { card: { is: { boardId: { eq: board } } } } };
  const { changes } = await sync(ann, { scopes: [cards, ofBoard], after: token }).next();

  expect(changes.map(Object.keys)).toEqual([
    ['scope', 'patches'],
    ['scope', 'initial', 'rows'],
  ]);
});

it('resumes a load between two pages, and ends at the version of the writes that came meanwhile', async () => {
  const { ann, board, card } = await team();
  const documents = Array.from({ length: 2_500 }, (_, at) => ({
    _id: `${board}-${at}`,
    board,
    title: 'x'.repeat(900),
  }));
  const many =
    'mutation ($documents: [JSON!]!) { upsertMany(collection: "cards", documents: $documents) { __typename } }';
  await asAdmin(server, many, { documents });
  const first = sync(ann, { scopes: [cards] });
  let event = await first.next();
  while (first.rows.size < 1_000) event = await first.next();
  expect(event.hasMore).toBe(true);
  await upsert(server, 'cards', { _id: card, title: 'changed' });
  await asAdmin(server, `mutation { removeCard(id: "${board}-0") { ids } }`);

  const { next, rows } = sync(ann, { scopes: [cards], after: event.token }, first.rows);
  const changes: ScopeChange[] = [];
  while (event.hasMore) {
    event = await next();
    changes.push(...event.changes);
  }

  expect([rows.size, rows.get(card)?.title, rows.has(`${board}-0`)]).toEqual([2_500, 'changed', false]);
  expect(changes.flatMap((change) => change.rows ?? []).length).toBeLessThan(1_510);
});

it('names the operations that a version includes, earlier and later ones, and no fence', async () => {
  const { ann, card } = await team();
  await post(ann, queued('earlier', { card }));
  await post(ann, { query: fenceDocument, extensions: { idempotencyKey: 'fenced' } });
  const sent = ['earlier', 'fenced', 'lost'].map((key) => ({ key }));
  const { next, rows } = sync(ann, { scopes: [cards], client: 'phone', sent });

  const { included, keySalt } = await next();
  await post(ann, queued('later', { card }));

  const digestOf = (key: string) => hash('sha256', JSON.stringify([keySalt, key, 0])).slice(0, 32);
  expect([included, rows.get(card)?.votes]).toEqual([[digestOf('earlier')], 1]);
  expect([(await next()).included, rows.get(card)?.votes]).toEqual([[digestOf('later')], 2]);
});

it("V5: stops a device's batch at its first failure", async () => {
  const { ann, card } = await team();
  const batch = Array.from({ length: 30 }, (_, at) => queued(`k${at}`, { card, kind: at === 20 ? 'spoilt' : 'yes' }));

  expect(await post(ann, batch)).toHaveLength(21);
  expect(await votesAt(server, card)).toBe(20);
});

it('V5: appends the operations of a batch together, and repeats their answers', async () => {
  const { ann, card } = await team();
  const batch = Array.from({ length: 64 }, (_, at) => queued(`k${at}`, { card }));
  const { replica } = server.tideline;
  const { appends } = replica.counters;
  // However slow the machine is, the first append lasts until the last operation is staged.
  const allStaged = Promise.withResolvers<void>();
  const [commit, { append }] = [replica.commit.bind(replica), LmdbLog.prototype];
  let staged = 0;
  using _commit = vi.spyOn(replica, 'commit').mockImplementation((transaction, author, check, subject, observer) =>
    commit(transaction, author, check, subject, (write) => {
      observer?.(write);
      staged += 1;
      if (staged === batch.length) allStaged.resolve();
    }),
  );
  using _append = vi.spyOn(LmdbLog.prototype, 'append').mockImplementation(function (this: LmdbLog, ...given) {
    return allStaged.promise.then(() => append.apply(this, given));
  });

  await post(ann, batch);

  expect(replica.counters.appends - appends).toBeLessThanOrEqual(2);
  expect(await post(ann, batch)).toMatchObject(batch.map(() => ({ data: { updateCard: { card: { votes: 64 } } } })));
});

it('V5: commits no operation of a batch once the replica has taken a staged write back', async () => {
  const { ann, card } = await team();
  using _ = vi.spyOn(server.tideline.replica, 'withdrawnCount', 'get').mockReturnValueOnce(0).mockReturnValue(1);

  const answers = await post(
    ann,
    ['a', 'b', 'c'].map((key) => queued(key, { card })),
  );

  expect(answers).toMatchObject([{ data: {} }, { errors: [{ extensions: { code: 'STORE_UNAVAILABLE' } }] }]);
  expect(await votesAt(server, card)).toBe(1);
});

it('lets only its own user amend an open sync', async () => {
  const { ann, card } = await team();
  const { next } = sync(ann, { mode: 'LOAD_LIVE', name: 'phone', scopes: [ballots] });
  const amendment = { amends: 'phone', scopes: [cards], without: ['ballots'] };
  await next();

  const ofStranger = sync(await newMember('bob'), amendment).next();
  await expect(ofStranger).rejects.toMatchObject([{ extensions: { argument: 'amends' } }]);
  const twice = sync(ann, { amends: 'phone', scopes: [ballots] }).next();
  await expect(twice).rejects.toMatchObject([{ extensions: { argument: 'scopes' } }]);
  await sync(ann, amendment).next();
  await asAdmin(server, vote, { card });

  const changes: ScopeChange[] = [];
  while (!changes.some(({ patches }) => patches)) changes.push(...(await next()).changes);
  expect(changes).toMatchObject([{ scope: 'cards', joined: true }, { initial: true }, { scope: 'cards' }]);
});

it.each([
  [{ scopes: [], mode: 'FAST' }, { argument: 'mode' }],
  [
    { scopes: [{ ...cards, summary: {} }], mode: 'LOAD' },
    { argument: 'summary', scope: 'cards' },
  ],
  [{ scopes: [{ ...cards, after: 'nonsense' }] }, { argument: 'after', scope: 'cards' }],
  [{ scopes: [{ key: 'a', collection: 'crads' }] }, { argument: 'collection', scope: 'a' }],
  [{ scopes: [cards, { ...ballots, where: { knid: { eq: 'yes' } } }] }, { argument: 'where', scope: 'ballots' }],
  [{ scopes: [cards, cards] }, { argument: 'scopes' }],
  [{ scopes: [cards], after: 'nonsense' }, { argument: 'after' }],
  [{ scopes: [], sent: [{ key: 'k', since: 'today' }] }, { argument: 'sent' }],
  [{ scopes: [], answered: ['nonsense'], mode: 'LOAD' }, { argument: 'answered' }],
])('refuses %j, and names what is wrong', async (variables, named) => {
  const refused = sync(await newMember('ann'), variables).next();

  await expect(refused).rejects.toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', ...named } }]);
});
