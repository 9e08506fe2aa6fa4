/** Unique values, sequences and `ifUnchangedSince` at two replicas, for a member under a rule through a reference. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { admin, type ClosedSite, openClosedSite, user } from '../../access/closed-site.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { remove, set, upsert } from './site.ts';

const definitions = `
  import { claim, collection, defineCollections, reference, sequence, signedIn, string } from 'tideline';
  const all = (rule) => ({ read: rule, create: rule, update: rule, remove: rule });
  const access = all(signedIn({ team: { is: { owner: { eq: claim('sub') } } } }));
  export default defineCollections({
    teams: collection('Team', { owner: string() }),
    seats: collection('Seat', { team: reference('teams'), row: string(), place: string(), note: string() },
      { unique: [['row', 'place']], access }),
    tickets: collection('Ticket', { team: reference('teams'), number: sequence({ per: 'team' }) }, { access }),
  }, { api: { generic: true } });`;

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
let ann: Readonly<Record<string, string>>;
beforeAll(async () => {
  site = await openClosedSite();
  [a, b, ann] = [await site.open('a', definitions), await site.open('b', definitions), await user('ann')];
  await write(a, upsert('teams', '_id: "t", owner: "ann"'), admin);
  await bothCurrent();
});
afterAll(() => site[Symbol.asyncDispose]());

const write = async (server: EmbeddedServer, fields: string, who = ann) =>
  (await server.ask(`mutation { ${fields} }`, {}, who)).errors[0]?.extensions.code ?? 'ok';

async function bothCurrent(): Promise<void> {
  await a.tideline.replica.waitFor(b.tideline.replica.token, 10_000);
  await b.tideline.replica.waitFor(a.tideline.replica.token, 10_000);
}

const seat = (id: string, row: string, place: string, more = '') =>
  upsert('seats', `_id: "${id}", team: "t", row: "${row}", place: "${place}" ${more}`);

const atBoth = <Result>(count: number, ask: (server: EmbeddedServer, place: number) => Promise<Result>) =>
  Promise.all(Array.from({ length: count }, (_, place) => ask(place % 2 === 0 ? a : b, place)));

const post = (server: EmbeddedServer, path: string, body: object) =>
  fetch(`${server.url}/api/v1/${path}`, {
    method: 'POST',
    headers: { ...ann, 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });

it('C3: gives a value to exactly one of the writers at both', async () => {
  for (const row of ['r1', 'r2', 'r3']) {
    const outcomes = await atBoth(6, (server, place) => write(server, seat(`${row}-${place}`, row, '1')));
    expect(outcomes.sort()).toEqual([...Array(5).fill('NOT_UNIQUE'), 'ok']);
  }
});

it('gives each number once and leaves no gap, although each request is sent to both with one key', async () => {
  const create = 'mutation { upsertTicket(ticket: { team: "t" }) { ticket { number } } }';
  const answers = await atBoth(40, (server, place) =>
    server.ask(create, {}, { ...ann, 'idempotency-key': `ticket-${place >> 1}` }),
  );
  await bothCurrent();

  const tickets = Array.from({ length: 20 }, (_, place) => ({ number: place + 1 }));
  const [atA, atB] = [0, 1].map((side) => answers.filter((_, place) => place % 2 === side).map(({ data }) => data));
  expect(atA).toEqual(atB);
  expect(new Set(atA)).toEqual(new Set(tickets.map((ticket) => ({ upsertTicket: { ticket } }))));
  const { data } = await b.ask('{ tickets(orderBy: [{ number: ASC }]) { nodes { number } } }', {}, ann);
  expect(data).toEqual({ tickets: { nodes: tickets } });
});

it('does not let two halves of a combination merge into one that is taken', async () => {
  for (const row of ['h1', 'h2', 'h3']) {
    await write(a, `taken: ${seat(`${row} taken`, row, '2')} half: ${upsert('seats', `_id: "${row}", team: "t"`)}`);
    await bothCurrent();
    const halves = [write(a, set('seats', row, 'row', row)), write(b, set('seats', row, 'place', '2'))];
    expect((await Promise.all(halves)).sort()).toEqual(['NOT_UNIQUE', 'ok']);
  }
});

it('lets exactly one of the writers at both pass with one token', async () => {
  await write(a, seat('contested', 'c', '1'));
  await bothCurrent();
  const { token } = a.tideline.replica;
  const update = `updateSeat(id: "contested", set: { note: "mine" }, ifUnchangedSince: "${token}") { __typename }`;
  const outcomes = await atBoth(6, (server) => write(server, update));
  expect(outcomes.sort()).toEqual([...Array(5).fill('PRECONDITION_FAILED'), 'ok']);
});

it('a replica that is cut off refuses new values, and takes writes that keep or free one', async () => {
  await write(a, ['1', '2', '3'].map((place) => `s${place}: ${seat(`cut${place}`, 'cut', place)}`).join(' '));
  await bothCurrent();
  const { token } = a.tideline.replica;

  await site.apart(async () => {
    const refused = [
      seat('new', 'cut', '9'),
      set('seats', 'cut1', 'place', '9'),
      upsert('tickets', 'team: "t"'),
      `removeSeat(id: "cut1", ifUnchangedSince: "${token}") { ids }`,
    ];
    for (const fields of refused) {
      const { errors } = await a.ask(`mutation { ${fields} }`, {}, ann);
      expect(errors).toMatchObject([{ extensions: { code: 'STORE_UNAVAILABLE', retry: 'same' } }]);
    }
    const taken = [set('seats', 'cut1', 'place', '1'), set('seats', 'cut2', 'place', null), remove('seats', 'cut3')];
    for (const fields of taken) expect(await write(a, fields)).toBe('ok');
    // It brings the removed document back.
    expect(await write(b, seat('cut3', 'cut', '3', 'note: "edited"'))).toBe('ok');
  });

  const outcomes = [];
  for (const place of ['1', '2', '3']) outcomes.push(await write(b, seat(`after${place}`, 'cut', place)));
  expect(outcomes).toEqual(['NOT_UNIQUE', 'ok', 'ok']);
  const { data } = await b.ask('{ seat(id: "cut3") { row place note } }', {}, admin);
  expect(data).toEqual({ seat: { row: null, place: null, note: 'edited' } });
});

it('answers without GraphQL with 409 and 412', async () => {
  const { token } = a.tideline.replica;
  await write(a, seat('rest', 'rest', '1'));
  const [collection, id] = ['seats', 'rest'];
  const value = { team: 't', row: 'rest', place: '1' };
  const edit = { method: 'set', path: 'note', value: 'n' };
  const answers = [
    await post(a, 'store/write', { commands: [{ method: 'upsert', collection, value }] }),
    await post(a, 'replication/seats/push', { rows: [{ newDocumentState: { _id: 'pushed', ...value } }] }),
    await post(a, 'store/write', {
      commands: [{ method: 'update', collection, id, value: [edit], ifUnchangedSince: token }],
    }),
    await post(a, 'store/write', { commands: [{ method: 'remove', collection, id, ifUnchangedSince: token }] }),
  ];
  expect(answers.map(({ status }) => status)).toEqual([409, 409, 412, 412]);
  const current = { method: 'remove', collection, id, ifUnchangedSince: a.tideline.replica.token };
  expect(await (await post(a, 'store/write', { commands: [current] })).json()).toEqual({ ids: [id] });
});
