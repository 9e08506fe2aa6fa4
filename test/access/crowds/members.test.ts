/** Colleagues as members of one topic. alone.test.ts checks their events with random rules. */
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SharedRead } from '../../../access/live/shared-read.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { PayloadTooLargeError } from '../../../common/errors.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { Subscription } from '../../../server/subscriptions/subscription.ts';
import { type Api, openApi } from '../../schema/api.ts';
import { searchesOf } from '../../schema/turns-of-search.ts';
import { TestReader } from '../../server/subscriptions/test-reader.ts';
import { there } from '../../servers/there.ts';
import { operator, person } from '../rights.ts';
import choirs from './choirs.ts';

const definitions = checkDefinitions(choirs);
const singers = ['s0', 's1', 's2', 's3', 's4', 's5'];

let api: Api;
const put = (name: string, ...all: readonly object[]) =>
  api
    .as(operator)
    .run(`mutation ($all: [JSON!]!) { upsertMany(collection: "${name}", documents: $all) { __typename } }`, { all });

beforeEach(async () => {
  const rightsOf = rightsByRules(definitions);
  api = await openApi(definitions, { rightsOf, turnMilliseconds: Number.POSITIVE_INFINITY });
  await put('choirs', { _id: 'big' }, { _id: 'other' });
  await put('singers', ...singers.map((_id) => ({ _id, name: _id, phone: `phone of ${_id}` })));
  await put('voices', ...singers.map((singer) => ({ _id: singer, singer, choir: 'big' })));
  await put('voices', { _id: 'second', singer: 's3', choir: 'other' });
  await put('songs', { _id: 'hymn', choir: 'big', soloist: 's0' }, { _id: 'round', choir: 'other' });
  await put('notes', { _id: 'slower', song: 'hymn' });
});
afterEach(() => api[Symbol.asyncDispose]());

const board = (node: string) => `subscription ($after: CausalToken) {
  live: songs(where: { choirId: { eq: "big" } }, orderBy: [{ title: ASC }], after: $after) {
    initial token nodes { _id ${node} } removed { _id reason } } }`;
const cards = board('soloist { name } notes { totalCount }');

async function open(
  singer: string,
  query = cards,
  { after, unsentBytes = 2 ** 30 }: { after?: string; unsentBytes?: number } = {},
) {
  const reader = new TestReader({ unsentBytes });
  const subscription = await api.as(person(singer)).open(query, { after }, reader);
  if (!(subscription instanceof Subscription)) throw new Error(JSON.stringify(subscription));
  return Object.assign(reader, { subscription });
}

async function openAll(query = cards) {
  const readers = [];
  for (const singer of singers) readers.push(await open(singer, query));
  return readers;
}

/** All that was written to a reader. */
function eventsOf(reader: TestReader | undefined) {
  const events = [];
  for (let read = reader?.read(); read !== undefined; read = reader?.read())
    events.push(JSON.parse(JSON.stringify(read.answer)).data.live);
  return events;
}

async function topicSizes() {
  await setImmediate();
  const topics = api.execution.subscriptions.topics();
  return topics.map(({ readers }) => readers).sort((a, b) => b - a);
}

it.each([cards, board('title'), 'subscription { live: song(id: "hymn") { token song { notes { totalCount } } } }'])(
  'colleagues with different grants are one topic, and each gets a token of their own: %s',
  async (query) => {
    const readers = await openAll(query);
    await put('songs', { _id: 'hymn', title: 'Evening' });

    expect(await topicSizes()).toEqual([6]);
    for (const [place, singer] of singers.entries()) {
      const alone = await api.as(person(singer)).answer('{ choirs { totalCount } }');
      expect(alone.extensions).toMatchObject({ causality: { token: eventsOf(readers[place])[1].token } });
    }
  },
);

it('a colleague joins without a resolver, an execution or a search for the cards', async () => {
  await put('songs', ...Array.from({ length: 40 }, (_, n) => ({ _id: `song${n}`, choir: 'big', soloist: 's0' })));
  const [first] = eventsOf(await open('s0'));
  await put('songs', { _id: 'round', title: 'Of another choir' });
  using views = vi.spyOn(api.replica, 'read');
  const searches = searchesOf(api);

  const [joined] = eventsOf(await open('s3', cards, { after: first.token }));

  expect(joined.nodes).toEqual(first.nodes);
  expect(views).not.toHaveBeenCalled();
  expect(searchesOf(api) - searches).toBeLessThan(10);
});

it('a stranger who asks the same sees nothing of the topic', async () => {
  await openAll();
  const stranger = await open('stranger');
  await put('notes', { song: 'hymn' });

  expect(eventsOf(stranger)).toMatchObject([{ nodes: [] }]);
  expect(await topicSizes()).toEqual([6, 1]);
});

it.each([
  ['a member', 2],
  ['the first reader', 0],
])('%s leaves with the loss of a membership, and returns with it', async (_, place) => {
  const readers = await openAll();
  for (const reader of readers) eventsOf(reader);
  await put('songs', { _id: 'hymn', soloist: 's5' });
  for (const reader of readers) eventsOf(reader);

  await put('voices', { _id: `s${place}`, choir: 'none' });
  expect(readers.map(eventsOf)).toMatchObject(
    singers.map((_, n) => (n === place ? [{ nodes: [], removed: [{ _id: 'hymn', reason: 'ACCESS_LOST' }] }] : [])),
  );
  await put('notes', { song: 'hymn' });
  expect(readers.map((reader) => eventsOf(reader).length)).toEqual(singers.map((_, n) => (n === place ? 0 : 1)));
  expect(await topicSizes()).toEqual([5, 1]);

  await put('voices', { _id: `s${place}`, choir: 'big' });
  expect(eventsOf(readers[place])).toMatchObject([{ nodes: [{ notes: { totalCount: 2 } }] }]);
  expect(await topicSizes()).toEqual([6]);
});

it('a masked field parts its owner only while the board shows it', async () => {
  await put('songs', { _id: 'hymn', soloist: null });
  const readers = await openAll(board('soloist { phone }'));

  await put('songs', { _id: 'hymn', soloist: 's4' });
  expect(readers.map((reader) => eventsOf(reader).at(-1).nodes[0].soloist.phone)).toEqual(
    singers.map((singer) => (singer === 's4' ? 'phone of s4' : null)),
  );
  expect(await topicSizes()).toEqual([5, 1]);

  await put('songs', { _id: 'hymn', soloist: null });
  expect(await topicSizes()).toEqual([6]);
});

it.each([
  ['at once', 2 ** 30],
  ['late', 1],
])('only a member of both choirs learns that a song has moved on, if all read %s', async (_, unsentBytes) => {
  const readers = [];
  for (const singer of singers) readers.push(await open(singer, cards, { unsentBytes }));

  await put('songs', { _id: 'hymn', choir: 'other' });

  expect(readers.map((reader) => eventsOf(reader).at(-1).removed[0].reason)).toEqual(
    singers.map((singer) => (singer === 's3' ? 'LEFT_RESULT' : 'ACCESS_LOST')),
  );
});

it('the topic outlives its first reader, and ends with its last', async () => {
  const [first, ...others] = await openAll();
  first?.subscription.leave();
  await put('voices', { _id: 's0', choir: 'none' });
  await put('songs', { _id: 'hymn', soloist: 's1' });

  for (const reader of others) expect(eventsOf(reader).at(-1).nodes).toMatchObject([{ soloist: { name: 's1' } }]);
  expect(await topicSizes()).toEqual([5]);
  for (const { subscription } of others) subscription.leave();
  expect(await topicSizes()).toEqual([]);
  expect(api.replica.watches).toHaveProperty('sizes', []);
});

it('a member whose own query cannot be opened gets the error, and nothing more', async () => {
  const readers = await openAll();
  const leaving = there(readers[2], 'reader');
  await put('songs', { _id: 'hymn', soloist: null });
  for (const reader of readers) eventsOf(reader);
  using _ = vi.spyOn(api.replica, 'live').mockImplementation(() => {
    throw new PayloadTooLargeError('a list', undefined, 1, 'ask for less', 'documents');
  });

  await put('voices', { _id: 's2', choir: 'none' });
  await put('notes', { song: 'hymn' });

  expect(eventsOf(leaving)).toEqual([]);
  expect(leaving.error).toMatchObject({ extensions: { code: 'PAYLOAD_TOO_LARGE' } });
  expect(await topicSizes()).toEqual([5]);
});

it('a reader who resumes a list gets its own changes, and then joins the others', async () => {
  const query = board('title');
  const [first] = eventsOf(await open('s1', query));
  await open('s0', query);
  await put('songs', { _id: 'new', choir: 'big' });

  const resumed = await open('s1', query, { after: first.token });
  const withForeignToken = await open('s2', query, { after: first.token });

  expect([eventsOf(resumed), eventsOf(withForeignToken)]).toMatchObject([[{ initial: false }], [{ initial: true }]]);
  expect(await topicSizes()).toEqual([4]);
});

it('a colleague with other grants needs no search for each card, also after a write to other cards', async () => {
  await put('songs', ...singers.map((soloist) => ({ _id: `solo of ${soloist}`, choir: 'big', soloist })));
  await put('voices', ...['s4', 's5'].map((singer) => ({ singer, choir: 'other' })));
  const soloists = board('soloist { name }');
  const searchesToJoin = async (singer: string) => {
    await put('songs', { _id: 'round', title: `before ${singer}` });
    const before = searchesOf(api);
    await open(singer, soloists);
    return searchesOf(api) - before;
  };
  await open('s0', soloists);
  await open('s3', soloists);

  // The one search finds the colleague's own voices.
  expect([await searchesToJoin('s4'), await searchesToJoin('s5')]).toEqual([1, 1]);
  expect(await topicSizes()).toEqual([4]);
});

it('who sees a document is judged anew after a write behind the rule', async () => {
  await put('singers', { _id: 'guest', name: 'guest' });
  await put('songs', { _id: 'hymn', soloist: 'guest' });
  await put('voices', { singer: 's4', choir: 'other' });
  const soloists = board('soloist { name }');
  const readers = [await open('s0', soloists), await open('s3', soloists)];
  expect(await topicSizes()).toEqual([2]);

  await put('voices', { singer: 'guest', choir: 'other' });
  readers.push(await open('s4', soloists), await open('s1', soloists));

  const names = readers.map((reader) => eventsOf(reader).at(-1).nodes[0].soloist?.name);
  expect(names).toEqual([undefined, 'guest', 'guest', undefined]);
});

it('a colleague who joins after a write to another choir takes the first event without holding its reads again', async () => {
  await open('s0');
  await open('s1');
  await put('songs', { _id: 'round', title: 'Canon' });
  using held = vi.spyOn(SharedRead.prototype, 'hold');

  const [first] = eventsOf(await open('s2'));

  expect(first.nodes).toEqual([{ _id: 'hymn', soloist: { name: 's0' }, notes: { totalCount: 1 } }]);
  expect(held).not.toHaveBeenCalled();
});
