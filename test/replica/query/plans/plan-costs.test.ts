/** What the queries of an issue tracker read, and which indexes they are told to add. */
import { describe, expect, it } from 'vitest';
import { indexLimits } from '../../../../common/limits/indexes.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { groupMatches } from '../../../../replica/query/aggregates/group-matches.ts';
import type { GroupingDefinition } from '../../../../replica/query/aggregates/grouping.ts';
import { compileFilter, type Filter } from '../../../../replica/query/filters/filter.ts';
import { unsettledPath } from '../../../../replica/query/filters/merge-paths.ts';
import type { OrderField } from '../../../../replica/query/filters/order.ts';
import type { DocumentReader, QueryNote } from '../../../../replica/query/indexes/document-reader.ts';
import type { IndexField } from '../../../../replica/query/indexes/index-fields.ts';
import type { SortedIndex } from '../../../../replica/query/indexes/sorted-index.ts';
import { cursorOf } from '../../../../replica/query/pages/cursor.ts';
import type { PageRequest } from '../../../../replica/query/pages/page-request.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import type { Value } from '../../../../replica/values/value.ts';
import { there } from '../../../servers/there.ts';
import { pageOf } from '../at-once.ts';
import { groupsOf } from '../groups.ts';
import { freshly } from '../queries.ts';
import { idsOf, type Store, storeOf, things, withoutIndexes } from '../store.ts';

const fieldFor = ([name = '']: Path): IndexField => {
  if (name === 'labels') return { kind: 'members', path: [name] };
  return { kind: name === 'watchers' ? 'keys' : 'value', path: [name] };
};
const index = (...names: readonly string[]) => ({ fields: names.map((name) => fieldFor([name])) });

const issue = (n: number) => ({
  team: n % 5,
  status: ['open', 'doing', 'done'][n % 3] ?? '',
  rank: (n * 7) % 1_000,
  created: n,
  size: n % 11,
  labels: n % 4 === 0 ? ['bug', 'ui', 'bug'] : ['ui'],
  watchers: Object.assign(Object.create(null), { [`user${n % 100}`]: n % 8 }),
});
const issues = (count: number) =>
  storeOf(Object.fromEntries(Array.from({ length: count }, (_, n) => [`i${n}`, issue(n)])), [
    index('team', 'status', 'rank'),
    index('team', 'created'),
    index('team', 'labels', 'created'),
    index('watchers'),
    unsettledPath,
  ]);
const store = issues(3_000);

/** Counts the documents and the entries that are read, and refuses to scan. */
function counting(of: Store = store) {
  const counts = { documents: 0, entries: 0 };
  const notes: QueryNote[] = [];
  const counted = (index: SortedIndex): SortedIndex => ({
    length: index.length,
    idAt: (place) => index.idAt(place),
    ids: (from, to) => index.ids(from, to),
    countWhile: (test) => index.countWhile(test),
    keyAt(place) {
      counts.entries += 1;
      return index.keyAt(place);
    },
  });
  const reader: DocumentReader = {
    ...withoutIndexes(of),
    get(collection, id) {
      counts.documents += 1;
      return of.get(collection, id);
    },
    all: () => expect.unreachable('an index serves each of these queries'),
    indexes: (collection) => of.indexes(collection),
    index(collection, path) {
      const found = of.index(collection, path);
      return found && counted(found);
    },
    noteQuery: (_, note) => note && notes.push(note),
  };
  return { reader, counts, notes };
}

const eq = (name: string, value: Value): Filter => ({ kind: 'eq', path: [name], value });
const oneOf = (name: string, ...values: readonly Value[]): Filter => ({ kind: 'in', path: [name], values });
const all = (...filters: readonly Filter[]): Filter => ({ kind: 'and', filters });
const by = (direction: 'ASC' | 'DESC', ...names: readonly string[]): readonly OrderField[] =>
  names.map((name) => ({ path: [name], direction }));
const myTeams = oneOf('team', 0, 1, 3);
const rule: Filter = { kind: 'certain', filter: myTeams };
const isBug: Filter = { kind: 'contains', path: ['labels'], value: 'bug' };
const isNotDone: Filter = { kind: 'ne', path: ['status'], value: 'done' };

/** Reads a page of the member, and checks it against a sort of all documents. */
function read(filter: Filter, order: readonly OrderField[], cut: Pick<PageRequest, 'first' | 'offset' | 'after'>) {
  const { reader, counts, notes } = counting();
  const request = { collection: 'things', filter: all(rule, filter), order, ...cut };
  const page = pageOf(reader, request);
  expect(idsOf(page.documents)).toEqual(idsOf(pageOf(withoutIndexes(store), request).documents));
  return { page, counts, notes };
}

describe('a page under a rule', () => {
  const exact: readonly [string, Filter, readonly OrderField[]][] = [
    ['equal fields, then the order', all(eq('team', 1), eq('status', 'open')), by('ASC', 'rank')],
    ['an order with a fixed field', all(eq('team', 1), eq('status', 'open')), by('DESC', 'status', 'rank')],
    ['an order of two fields', eq('team', 1), by('DESC', 'status', 'rank', '_id')],
    ['a range', all(eq('team', 1), { kind: 'gt', path: ['created'], value: 99 }), by('DESC', 'created')],
    ["the rule's list", all(), by('DESC', 'created')],
    ['two lists', { kind: 'or', filters: [eq('status', 'open'), eq('status', 'doing')] }, by('ASC', 'rank')],
    ['a member of a list', isBug, by('DESC', 'created')],
  ];

  it.each(exact)('reads only its own documents, counts included: %s', (_, filter, order) => {
    const { page, counts } = read(filter, order, { first: 10 });

    expect(page).toMatchObject({ hasNextPage: true, hasPreviousPage: false });
    expect(page.totalCount).toBe(freshly(things(store), all(myTeams, filter), []).length);
    expect(counts.documents).toBe(10);
    expect(counts.entries).toBeLessThan(50);
  });

  it.each(exact)('finds an offset and a cursor without a walk: %s', (_, filter, order) => {
    const matches = freshly(things(store), all(myTeams, filter), order);
    const offset = matches.length - 20;
    const before = matches[offset - 1];

    for (const cut of [{ offset }, { after: before && cursorOf(before, order) }]) {
      const { page, counts } = read(filter, order, { first: 10, ...cut });

      expect(idsOf(page.documents)).toEqual(idsOf(matches.slice(offset, offset + 10)));
      expect(counts.documents).toBeLessThanOrEqual(11);
      expect(counts.entries).toBeLessThan(150);
    }
  });

  it('merges the few keys of a field that stands between the filter and the order', () => {
    const { page, counts } = read(all(eq('team', 1), isNotDone), by('DESC', 'rank'), { first: 10 });

    expect(page.totalCount).toBe(400);
    expect(counts.documents).toBe(10);
    expect(counts.entries).toBeLessThan(100);
  });

  it('sorts the keys of an index that has the fields of the order, but not the order', () => {
    const order = [...by('ASC', 'status'), ...by('DESC', 'rank')];

    expect(read(eq('team', 1), order, { first: 10 }).counts.documents).toBe(10);
  });

  it('asks no index for a few listed ids', () => {
    const reader = { ...counting().reader, index: () => expect.unreachable('the ids are listed') };
    const filter = all(rule, oneOf('_id', 'i1', 'i2', 'i3', 'none'));

    expect(idsOf(pageOf(reader, { collection: 'things', filter, order: [], first: 10 }).documents)).toEqual([
      'i1',
      'i3',
    ]);
  });

  it('walks for a frequent condition, and sorts the matches of two rare ones without a walk', () => {
    const frequent = read({ kind: 'gt', path: ['size'], value: 4 }, by('DESC', 'created'), { first: 10 });
    const watched: Filter = { kind: 'exists', path: ['watchers', 'user3'], value: true };
    const rare = read(all(watched, eq('size', 3)), by('DESC', 'created'), { first: 10 });

    expect(frequent.counts.documents).toBeLessThan(30);
    expect(rare.counts.documents).toBe(30 + rare.page.documents.length);
  });
});

describe('a count under a rule', () => {
  it.each<[string, Filter]>([
    ['a prefix of an index', eq('team', 1)],
    ['a range after a list', isNotDone],
    ['a field behind an open one', { kind: 'lt', path: ['rank'], value: 500 }],
    ['a member of a list', isBug],
  ])('reads no document: %s', (_, filter) => {
    const { page, counts } = read(filter, by('ASC', 'size'), { first: 0 });

    expect(page.totalCount).toBe(freshly(things(store), all(myTeams, filter), []).length);
    expect(counts.documents).toBe(0);
  });

  it('reads only the unsettled documents, and leaves out those that the rule refuses', () => {
    const merged = issues(100);
    const rivals = [1, 4].map(
      (team, n) => ({ kind: 'rival', id: `i${n + 5}`, fields: { team: 3, size: team } }) as const,
    );
    merged.turn([...rivals, { kind: 'rival', id: 'i4', fields: { team: 1 } }]);
    const { reader, counts } = counting(merged);

    const { totalCount } = pageOf(reader, { collection: 'things', filter: rule, order: [], first: 0 });

    expect(things(merged).filter(compileFilter(myTeams))).toHaveLength(61);
    expect(totalCount).toBe(60);
    expect(counts.documents).toBe(3);
  });
});

describe('a condition at a key of a map', () => {
  it.each<[Filter, number, number]>([
    [{ kind: 'exists', path: ['watchers', 'user3'], value: true }, 30, 0],
    [{ kind: 'in', path: ['watchers', 'user3'], values: [3, 4] }, 15, 30],
  ])('reads at most the documents that have the key: %j', (filter, totalCount, documents) => {
    const { reader, counts } = counting();

    expect(pageOf(reader, { collection: 'things', filter, order: [], first: 0 }).totalCount).toBe(totalCount);
    expect(counts.documents).toBe(documents);
  });
});

describe('groups under a rule', () => {
  const grouped = (grouping: GroupingDefinition) => {
    const { reader, counts, notes } = counting();
    const options = { mayShrink: false, check: () => {} };
    const found = atOnce(groupMatches(reader, { collection: 'things', filter: rule, grouping }, options));
    expect(found.grouping.groups()).toEqual(groupsOf(freshly(things(store), myTeams, []), grouping));
    return { ...counts, suggested: notes.at(-1)?.suggest(fieldFor) };
  };

  it('cost by their number if they only count', () => {
    const counts = grouped({ groupBy: [['status']], compute: [] });

    expect(counts.documents).toBe(0);
    expect(counts.entries).toBeLessThan(100);
  });

  it('are told to add an index only if none has their fields', () => {
    expect(grouped({ groupBy: [['status']], compute: [] }).suggested).toBeUndefined();
    expect(grouped({ groupBy: [['size']], compute: [] }).suggested).toEqual(index('team', 'size').fields);
  });

  it('read no document for the extremes of a field of the index', () => {
    expect(grouped({ groupBy: [['status']], compute: [{ kind: 'max', path: ['rank'] }] }).documents).toBe(0);
  });
});

describe('the suggested index', () => {
  const isRecent: Filter = { kind: 'gt', path: ['created'], value: 9 };
  const isWatched: Filter = { kind: 'eq', path: ['watchers', 'ann'], value: 1 };

  it.each<[readonly string[] | undefined, Filter, readonly OrderField[]]>([
    [['size', 'team', 'created'], eq('size', 1), by('DESC', 'created')],
    [['size', 'team', 'created'], all(isRecent, eq('size', 1)), []],
    [['team', 'size', 'rank'], all(isRecent, eq('team', 1)), by('ASC', 'team', 'size', 'rank')],
    [['team', 'labels', 'rank'], isBug, by('ASC', 'rank')],
    [['team', 'watchers'], isWatched, []],
    [undefined, eq('status', 'open'), by('ASC', 'rank')],
    [undefined, eq('team', 1), []],
    [undefined, all(oneOf('_id', 'i1', 'i2'), eq('size', 1)), []],
  ])('is %j for %j', (names, filter, order) => {
    const { notes } = read(filter, order, { first: 1 });

    expect(notes.at(-1)?.suggest(fieldFor)).toEqual(names && index(...names).fields);
  });
});

describe('an offset', () => {
  it.each([
    [{ offset: -1 }, /offset: must be 0 or more, not -1/],
    [{ offset: 1.5 }, /offset: must be a whole number/],
    [{ offset: 1, last: 1 }, /offset: counts from the start/],
  ])('is refused in %j', (cut, message) => {
    expect(() => pageOf(store, { collection: 'things', filter: undefined, order: [], ...cut })).toThrow(message);
  });

  it('has a limit only if so many matches must be sorted', () => {
    const [one] = things(store);
    const many = Array.from({ length: indexLimits.sortedOffset + 1 }, (_, n) => ({
      ...there(one, 'one'),
      id: `m${n}`,
    }));
    const reader = { ...withoutIndexes(store), all: () => many };
    const request = { collection: 'things', filter: undefined, order: by('ASC', 'size'), first: 1 };
    const offset = indexLimits.sortedOffset + 1;

    expect(() => pageOf(reader, { ...request, offset })).toThrow(/offset: may be at most 100000 unless an index/);
    expect(pageOf(store, { ...request, offset })).toMatchObject({ documents: [], hasPreviousPage: true });
  });
});
