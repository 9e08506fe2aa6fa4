import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import { compileFilter, type Filter } from '../../../../replica/query/filters/filter.ts';
import { QueryIndex } from '../../../../replica/query/live/query-index.ts';
import type { DocumentChange } from '../../../../replica/query/live/result-change.ts';
import type { Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { filters, ids } from '../queries.ts';
import { documentFields, Store, type Write } from '../store.ts';

const withId = (id: string): Filter => ({ kind: 'eq', path: ['_id'], value: id });

const upserts: fc.Arbitrary<Write> = fc.record({
  kind: fc.constant('upsert'),
  id: fc.constantFrom(...ids),
  fields: documentFields,
});

describe('QueryIndex', () => {
  it('passes a query for one document no changes of other documents', () => {
    const store = new Store();
    const index = new QueryIndex<string>();
    for (let n = 0; n < 10_000; n += 1) index.add(`of d${n}`, 'things', withId(`d${n}`));
    index.add('of two', 'things', { kind: 'in', path: ['_id'], values: ['d1', 'd2'] });
    const changes = store.turn(['d1', 'd2', 'none'].map((id) => ({ kind: 'upsert', id, fields: {} })));
    const concerned = Array.from(index.concerned(changes), ([query, shown]) => [query, shown.map(({ id }) => id)]);
    expect(concerned.sort()).toEqual([
      ['of d1', ['d1']],
      ['of d2', ['d2']],
      ['of two', ['d1', 'd2']],
    ]);
  });

  it('passes a query only changes of its collection, and none after its deletion', () => {
    const store = new Store();
    const index = new QueryIndex<string>();
    const queries: [string, string, Filter | undefined][] = [
      ['things', 'things', undefined],
      ['thing', 'things', withId('a')],
      ['others', 'others', undefined],
    ];
    for (const query of queries) index.add(...query);
    const changes = [
      ...store.turn([{ kind: 'upsert', id: 'a', fields: {} }]),
      ...store.turn([{ kind: 'upsert', id: 'b', fields: {} }]),
      ...store.turn([{ kind: 'upsert', id: 'a', fields: {} }], 'others'),
    ];
    const concerned = Array.from(index.concerned(changes), ([query, shown]) => [
      query,
      shown.map(({ collection, id }) => `${collection} ${id}`),
    ]);
    expect(concerned.sort()).toEqual([
      ['others', ['others a']],
      ['thing', ['things a']],
      ['things', ['things a', 'things b']],
    ]);
    for (const [query, collection] of queries) index.delete(query, collection);
    expect(index.concerned(changes).size).toBe(0);
  });

  it('passes a change to all queries whose filters hold before or after it, until they are deleted', async () => {
    const asked = fc.array(fc.record({ filter: filters, isDeleted: fc.boolean() }), { maxLength: 12 });
    await fc.assert(
      fc.property(asked, fc.array(upserts, { maxLength: 6 }), upserts, (queries, earlier, write) => {
        const store = new Store();
        store.turn(earlier);
        const index = new QueryIndex<Filter>();
        for (const { filter } of queries) index.add(filter, 'things', filter);
        for (const { filter, isDeleted } of queries) if (isDeleted) index.delete(filter, 'things');
        const changes = store.turn([write, { kind: 'remove', id: 'd0' }]);
        const concerned = index.concerned(changes);
        for (const { filter, isDeleted } of queries) {
          const isMatch = compileFilter(filter);
          const holdsFor = ({ before, after }: DocumentChange) =>
            [before, after].some((document) => document !== undefined && isMatch(document));
          const shown = concerned.get(filter) ?? [];
          expect(shown).toEqual(changes.filter((change) => shown.includes(change)));
          if (isDeleted) expect(shown).toEqual([]);
          else expect(shown).toEqual(expect.arrayContaining(changes.filter(holdsFor)));
        }
      }),
      { numRuns: scaled(1_000) },
    );
  });

  it('passes a change only to its own columns among those of 2,000 boards', () => {
    const store = new Store();
    const index = new QueryIndex<string>();
    const all = (...filters: Filter[]): Filter => ({ kind: 'and', filters });
    for (let board = 0; board < 2_000; board += 1) {
      const rule: Filter = { kind: 'certain', filter: { kind: 'in', path: ['a'], values: [board, board + 1] } };
      const ofBoard: Filter = { kind: 'eq', path: ['a'], value: board };
      for (const value of ['todo', 'doing', 'done']) {
        index.add(`${board} ${value}`, 'things', all(rule, all(ofBoard, { kind: 'eq', path: ['b'], value })));
        index.add(`${board} label ${value}`, 'things', all(rule, ofBoard, { kind: 'contains', path: ['c'], value }));
      }
      index.add(`watcher ${board}`, 'things', { kind: 'contains', path: ['c'], value: board });
    }
    const concerned = (b: string, c: readonly (string | number)[]) =>
      [...index.concerned(store.turn([{ kind: 'upsert', id: 'd', fields: { a: 7, b, c } }])).keys()].sort();

    expect(concerned('todo', [])).toEqual(['7 todo']);
    expect(concerned('done', [])).toEqual(['7 done', '7 todo']);
    expect(concerned('done', ['doing', 9])).toEqual(['7 done', '7 label doing', 'watcher 9']);
  });

  it('passes a change to a query for which equalities and a member hold together', async () => {
    const value = fc.constantFrom<Value>(0, -0, 2 ** 60, 2n ** 60n, '0', 'ab', 'a', null, [0], ['a', 2 ** 60], [[0]]);
    const path = fc.constantFrom(['a'], ['b'], ['c']);
    const condition = fc.record({ kind: fc.constantFrom('eq', 'contains', 'gte'), path, value });
    const conjunctions = fc.array(fc.array(condition, { maxLength: 3 }), { minLength: 30, maxLength: 30 });
    await fc.assert(
      fc.property(conjunctions, fc.record({ a: value, b: value, c: value }), (all, fields) => {
        const index = new QueryIndex<Filter>();
        const queries = all.map((filters): Filter => ({ kind: 'and', filters }));
        for (const filter of queries) index.add(filter, 'things', filter);
        const changes = new Store().turn([{ kind: 'upsert', id: 'd', fields }]);
        const concerned = index.concerned(changes);
        const holding = queries.filter((filter) => changes.some(({ after }) => after && compileFilter(filter)(after)));
        expect(holding.filter((filter) => !concerned.has(filter))).toEqual([]);
      }),
      { numRuns: scaled(200) },
    );
  });

  it('passes every change to a query with more keys than the limit', () => {
    const index = new QueryIndex<string>();
    const values = Array.from({ length: liveLimits.liveQueryKeys + 1 }, (_, n) => n);
    index.add('many', 'things', { kind: 'in', path: ['a'], values: values.slice(1) });
    index.add('more', 'things', { kind: 'in', path: ['a'], values });
    const changes = new Store().turn([{ kind: 'upsert', id: 'd', fields: { a: -1 } }]);
    expect([...index.concerned(changes).keys()]).toEqual(['more']);
  });

  it('passes a change only to those of 10,000 different queries that it concerns', () => {
    const store = new Store();
    const kinds: Readonly<Record<string, (n: number) => Filter>> = {
      equal: (n) => ({ kind: 'eq', path: ['a'], value: n }),
      among: (n) => ({ kind: 'in', path: ['a'], values: [n, n + 0.5, `${n}`] }),
      between: (n) => ({
        kind: 'and',
        filters: [
          { kind: 'gte', path: ['a'], value: n },
          { kind: 'lt', path: ['a'], value: n + 1 },
        ],
      }),
      beginning: (n) => ({ kind: 'startsWith', path: ['b'], value: `${n};` }),
      nested: (n) => ({
        kind: 'and',
        filters: [
          { kind: 'contains', path: ['b'], value: ';' },
          { kind: 'or', filters: [withId(`d${n}`), { kind: 'eq', path: ['a'], value: n }] },
        ],
      }),
      // All queries have the same status, so only the other condition distinguishes them.
      crowded: (n) => ({
        kind: 'and',
        filters: [
          { kind: 'eq', path: ['c'], value: 'open' },
          { kind: 'eq', path: ['a'], value: n },
        ],
      }),
    };
    for (const [name, filterOf] of Object.entries(kinds)) {
      const index = new QueryIndex<number>();
      for (let n = 0; n < 10_000; n += 1) index.add(n, 'things', filterOf(n));
      const write = (a: number): Write => ({ kind: 'upsert', id: 'd7777', fields: { a, b: `${a};`, c: 'open' } });
      const concerned = (changes: readonly DocumentChange[]) => [...index.concerned(changes).keys()];
      const most = name === 'crowded' ? 80 : 2;
      const came = concerned(store.turn([write(4_000)]));
      expect(came, name).toContain(4_000);
      expect(came.length, name).toBeLessThanOrEqual(most);
      // The index finds the queries for the old value and for the new one.
      const moved = concerned(store.turn([write(5_000)]));
      expect(moved, name).toEqual(expect.arrayContaining([4_000, 5_000]));
      expect(moved.length, name).toBeLessThanOrEqual(most + 1);
      const gone = concerned(store.turn([{ kind: 'remove', id: 'd7777' }]));
      expect(gone, name).toContain(5_000);
      expect(gone.length, name).toBeLessThanOrEqual(most);
    }
  });
});
