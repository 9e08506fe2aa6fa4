/** What the members of a team share, counted in executions, searches and results. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { type Api, openApi, type Subscription } from '../../schema/api.ts';
import { searchesOf } from '../../schema/turns-of-search.ts';
import { operator, person } from '../rights.ts';
import choirs, { executed } from './choirs.ts';

const definitions = checkDefinitions(choirs);
const singers = Array.from({ length: 30 }, (_, n) => `s${n}`);

let api: Api;
const put = (name: string, ...all: readonly object[]) =>
  api
    .as(operator)
    .run(`mutation ($all: [JSON!]!) { upsertMany(collection: "${name}", documents: $all) { __typename } }`, { all });

async function openChoirs() {
  api = await openApi(definitions, {
    rightsOf: rightsByRules(definitions),
    turnMilliseconds: Number.POSITIVE_INFINITY,
  });
  await put('choirs', ...['big', 'other', ...singers].map((_id) => ({ _id })));
  await put('singers', ...[...singers, 'new'].map((_id) => ({ _id, name: _id, phone: `phone of ${_id}` })));
  await put('voices', ...singers.map((singer) => ({ _id: singer, singer, choir: 'big' })));
  await put('songs', { _id: 'hymn', choir: 'big', soloist: 's0' }, { _id: 'round', choir: 'other' });
  await put('notes', { _id: 'slower', song: 'hymn' }, { _id: 'louder', song: 'round' });
}
beforeEach(openChoirs);
afterEach(() => api[Symbol.asyncDispose]());

const giveEachOwnGrants = () => put('voices', ...singers.map((singer) => ({ singer, choir: singer })));
const nextOf = (all: readonly Subscription[]) => Promise.all(all.map((one) => one.next()));

async function subscribe(field: string, who = singers) {
  const all: Subscription[] = [];
  for (const singer of who) all.push(await api.as(person(singer)).subscribe(`subscription { live: ${field} }`));
  await nextOf(all);
  return all;
}

/** The execution of an event opens one view, and the write has none. */
async function executionsOf(write: () => Promise<unknown>, all: readonly Subscription[]) {
  using views = vi.spyOn(api.replica, 'read');
  await write();
  return { events: await nextOf(all), executions: views.mock.calls.length };
}

const board = (node: string) => `songs(where: { choirId: { eq: "big" } }) { nodes { ${node} } }`;
const copy = (name: string, node = '_id') => `${name} { initial inserted { node { ${node} } } removed { _id reason } }`;

it('members with different grants share one execution, despite a mask that they do not select', async () => {
  await giveEachOwnGrants();
  const all = await subscribe(board('soloist { name } notes { totalCount }'));

  const { events, executions } = await executionsOf(() => put('notes', { song: 'hymn' }), all);

  expect(events).toEqual(
    singers.map(() => ({ live: { nodes: [{ soloist: { name: 's0' }, notes: { totalCount: 2 } }] } })),
  );
  expect(executions).toBe(1);
});

it('a selected mask parts its owner from the others, and only for the events that show it', async () => {
  const all = await subscribe(board('soloist { phone }'));

  const parted = await executionsOf(() => put('songs', { _id: 'hymn', soloist: 's7' }), all);
  const united = await executionsOf(() => put('songs', { _id: 'hymn', soloist: null }), all);

  expect(parted.events).toEqual(
    singers.map((one) => ({ live: { nodes: [{ soloist: { phone: one === 's7' ? 'phone of s7' : null } }] } })),
  );
  expect([parted.executions, united.executions]).toEqual([2, 1]);
});

it('a shared custom field that does not read the principal runs once for all', async () => {
  executed.length = 0;
  const all = await subscribe(board('counted'));
  await put('songs', { _id: 'hymn', title: 'Evening' });
  await nextOf(all);

  expect(executed).toEqual(['hymn', 'hymn']);
});

it('a new colleague enters all copies with one execution', async () => {
  await giveEachOwnGrants();
  const all = await subscribe(copy('singers', 'name phone'));

  const { events, executions } = await executionsOf(() => put('voices', { singer: 'new', choir: 'big' }), all);

  expect(events).toEqual(
    singers.map(() => ({ live: { initial: false, inserted: [{ node: { name: 'new', phone: null } }], removed: [] } })),
  );
  expect(executions).toBe(1);
});

it('a colleague comes and goes without a scan, and without a search for each member', async () => {
  await put('voices', ...Array.from({ length: 200 }, (_, n) => ({ singer: `stranger${n}`, choir: 'other' })));
  const all = await subscribe(copy('singers'));
  const [searches, scans] = [searchesOf(api), api.replica.counters.queriesByScan];

  for (const choir of ['big', 'other']) {
    await put('voices', { _id: 'new', singer: 'new', choir });
    for (const event of await nextOf(all)) expect(JSON.stringify(event)).toContain('"new"');
  }

  expect(api.replica.counters.queriesByScan).toBe(scans);
  expect(searchesOf(api) - searches).toBeLessThan(singers.length);
});

it.each([copy('notes'), 'notes(orderBy: [{ text: ASC }], first: 5) { nodes { _id } }'])(
  'a new song needs no more searches for thirty members than for one: %s',
  async (field) => {
    const searchesWith = async (who: string[]) => {
      const all = await subscribe(field, who);
      const before = searchesOf(api);
      for (const song of ['a', 'b', 'c']) {
        await put('songs', { _id: song, choir: 'big' });
        await put('notes', { _id: `on ${song}`, song });
        for (const event of await nextOf(all)) expect(JSON.stringify(event)).toContain(`on ${song}`);
      }
      return searchesOf(api) - before;
    };

    const alone = await searchesWith(['s0']);
    await api[Symbol.asyncDispose]();
    await openChoirs();

    expect(await searchesWith(singers)).toBe(alone);
  },
);

it.each([0, liveLimits.grantDocuments])(
  'a member with %i further memberships gains and loses documents',
  async (length) => {
    await put('voices', { singer: 's1' }, ...Array.from({ length }, (_, n) => ({ singer: 's0', choir: `gone${n}` })));
    const [own] = await subscribe(copy('notes'));

    await put('voices', { _id: 's0', choir: 'other' });
    await put('notes', { _id: 'unseen', song: 'hymn' }, { _id: 'seen', song: 'round' });

    expect([await own?.next(), await own?.next()]).toMatchObject([
      { live: { inserted: [{ node: { _id: 'louder' } }], removed: [{ _id: 'slower', reason: 'ACCESS_LOST' }] } },
      { live: { inserted: [{ node: { _id: 'seen' } }], removed: [] } },
    ]);
  },
);
