/** What live queries read and keep if compound indexes serve them. */
import { expect, it, vi } from 'vitest';
import { type Filter, ifSettled } from '../../../../replica/query/filters/filter.ts';
import { unsettledPath } from '../../../../replica/query/filters/merge-paths.ts';
import type { IndexField } from '../../../../replica/query/indexes/index-fields.ts';
import { groupsIn } from '../../../../replica/query/live/live-aggregate.ts';
import { LiveQueries } from '../../../../replica/query/live/live-queries.ts';
import { freshly } from '../queries.ts';
import { idsOf, storeOf, things, type Write } from '../store.ts';

const ignore = () => {};
const index = (...keys: readonly string[]) => ({
  fields: keys.map((key): IndexField => ({ kind: key === 'labels' ? 'members' : 'value', path: [key] })),
});
const eq = (key: string, value: string): Filter => ({ kind: 'eq', path: [key], value });
const among = (...values: readonly string[]): Filter => ({ kind: 'in', path: ['board'], values });
const all = (...filters: readonly Filter[]): Filter => ({ kind: 'and', filters });
const underRule = (filter: Filter, ...boards: readonly string[]) =>
  all({ kind: 'certain', filter: among(...boards) }, filter);

/** Three boards with 200 cards each. */
function openBoards() {
  const cards = Array.from({ length: 600 }, (_, rank) => {
    const labels = rank % 5 < 3 ? ['bug', 'ux'] : [];
    return [`d${rank}`, { board: `b${rank % 3}`, status: rank % 2 === 0 ? 'open' : 'done', labels, rank }] as const;
  });
  const indexes = [index('board', 'status', 'rank'), index('board', 'labels', 'rank'), unsettledPath];
  const store = storeOf(Object.fromEntries(cards), indexes);
  return { store, live: new LiveQueries(store, 10), get: vi.spyOn(store, 'get'), scan: vi.spyOn(store, 'all') };
}

it.each([
  ['a column', all(eq('board', 'b1'), eq('status', 'open'))],
  ['a column under a rule', underRule(all(eq('board', 'b1'), eq('status', 'open')), 'b0', 'b1')],
  ['a column of all boards that a rule allows', underRule(eq('status', 'open'), 'b0', 'b2')],
  ['a label', underRule({ kind: 'contains', path: ['labels'], value: 'ux' }, 'b0', 'b2')],
])('%s reads only its window, and nothing for its total', (_, filter) => {
  for (const direction of ['ASC', 'DESC'] as const) {
    const { store, live, get, scan } = openBoards();
    const order = [{ path: ['rank'], direction }];
    const matches = idsOf(freshly(things(store), ifSettled(filter), order));
    scan.mockClear();

    const reader = live.documents.open({ collection: 'things', filter, order, first: 5, isCounted: true }, ignore);
    live.apply(store.turn(matches.slice(0, 20).map((id): Write => ({ kind: 'remove', id }))));

    const { result } = reader;
    expect([idsOf(result), result.total, result.root.count]).toEqual([matches.slice(20, 25), matches.length - 20, 15]);
    expect([get.mock.calls.length, scan.mock.calls.length]).toEqual([30, 0]);
  }
});

it('counts that an index serves read no document and have no limit, whatever lists a rule gives them', () => {
  const { live, get, scan } = openBoards();
  const grouping = { groupBy: [['status']], compute: [] };

  const counts = [['b0'], ['b0', 'b1'], []].map((boards) => {
    const watched = { collection: 'things', filter: underRule(all(), ...boards), most: 50 };
    const { total } = live.documents.open({ ...watched, order: [], first: 0 }, ignore).result;
    const groups = groupsIn(live.aggregates.open({ ...watched, grouping }, ignore).result);
    return [total, ...groups.map(({ count }) => count)];
  });

  expect(counts).toEqual([[200, 100, 100], [400, 200, 200], [0]]);
  expect([get.mock.calls.length, scan.mock.calls.length]).toEqual([0, 0]);
});

it('a column keeps only a window after its reader has joined the board', () => {
  const { live, get } = openBoards();
  const column = all(eq('board', 'b1'), eq('status', 'open'));
  const order = [{ path: ['rank'], direction: 'ASC' }] as const;
  const open = (...boards: readonly string[]) =>
    live.documents.open(
      { collection: 'things', filter: underRule(column, ...boards), order, first: 5, most: 50 },
      ignore,
    );

  expect(open().result.total).toBe(0);
  const { result } = open('b1');

  expect([result.total, result.root.count, get.mock.calls.length]).toEqual([100, 15, 15]);
});
