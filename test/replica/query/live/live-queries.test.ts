import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import type { DocumentReader } from '../../../../replica/query/indexes/document-reader.ts';
import { LiveQueries } from '../../../../replica/query/live/live-queries.ts';
import type { LiveQueryDefinition, ResultChange } from '../../../../replica/query/live/result-change.ts';
import type { LiveReader } from '../../../../replica/query/live/shared-results.ts';
import { AttachmentToken, type Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { openedLiveQuery } from '../at-once.ts';
import { expectSame } from '../clients.ts';
import { filters, freshly, ids } from '../queries.ts';
import { documentFields, idsOf, Store, storeOf, things, type Write, withoutIndexes } from '../store.ts';

const define = (definition: Partial<LiveQueryDefinition> = {}): LiveQueryDefinition => ({
  collection: 'things',
  filter: undefined,
  order: [],
  first: undefined,
  ...definition,
});

const withId = (id: string): Filter => ({ kind: 'eq', path: ['_id'], value: id });

const ignore = () => {};

/** Shows a version for good, as long as nobody writes to this store. */
const viewOf =
  (store: Store, all: Pick<DocumentReader, 'all'> = store) =>
  (): DocumentReader & Disposable => ({
    ...withoutIndexes(store),
    all: (collection) => all.all(collection),
    indexes: (collection) => store.indexes(collection),
    index: (collection, path) => store.index(collection, path),
    noteQuery: (how) => store.noteQuery(how),
    [Symbol.dispose]: () => {},
  });

describe('LiveQueries', () => {
  it('lets readers of equal definitions share one result', () => {
    const live = new LiveQueries(storeOf({ a: { a: 1 } }));
    const words = (): LiveQueryDefinition =>
      define({
        filter: { kind: 'and', filters: [withId('a'), { kind: 'in', path: ['a'], values: [1, 2n ** 60n] }] },
        order: [{ path: ['a'], direction: 'DESC' }],
        first: 3,
      });
    const one = live.documents.open(words(), ignore);
    const other = live.documents.open(words(), ignore);
    expect(live.size).toEqual({ queries: 1, readers: 2 });
    expect(one.result).toBe(other.result);
    one.close();
    one.close();
    expect(live.size).toEqual({ queries: 1, readers: 1 });
    other.close();
    expect(live.size).toEqual({ queries: 0, readers: 0 });
  });

  it('gives readers of different definitions results of their own', () => {
    const live = new LiveQueries(new Store());
    const values: Value[] = [1, '1', null, true, [1], 2n ** 60n, String(2n ** 60n), new AttachmentToken('1')];
    const different = [
      define(),
      define({ collection: 'others' }),
      define({ first: 1 }),
      define({ order: [{ path: ['a'], direction: 'ASC' }] }),
      define({ order: [{ path: ['a'], direction: 'DESC' }] }),
      define({ order: [{ path: ['a', 'b'], direction: 'ASC' }] }),
      define({ order: [{ path: ['a.b'], direction: 'ASC' }] }),
      ...values.map((value) => define({ filter: { kind: 'eq', path: ['a'], value } })),
      define({ filter: { kind: 'ne', path: ['a'], value: 1 } }),
      define({ filter: { kind: 'in', path: ['a'], values: [1] } }),
      define({ filter: { kind: 'not', filter: withId('a') } }),
      define({ filter: { kind: 'and', filters: [withId('a')] } }),
      define({ filter: { kind: 'or', filters: [withId('a')] } }),
    ];
    for (const definition of different) live.documents.open(definition, ignore);
    expect(live.size.queries).toBe(different.length);
  });

  it('notifies each reader of every change in the turn of `apply`, after all results are at the new version', () => {
    const store = storeOf({ a: { a: 1 }, b: { a: 2 } });
    const live = new LiveQueries(store);
    const notified: string[][] = [];
    const all = live.documents.open(define(), () => notified.push(['all', ...idsOf(one.result)]));
    const one = live.documents.open(define({ filter: withId('a') }), () =>
      notified.push(['one', ...idsOf(all.result)]),
    );
    live.apply(store.turn([{ kind: 'remove', id: 'a' }]));
    expect(notified.sort()).toEqual([['all'], ['one', 'b']]);
    live.apply(store.turn([{ kind: 'remove', id: 'a' }], 'others'));
    expect(notified).toHaveLength(2);
  });

  it('notifies no closed reader, even if another reader closes it during the notification', () => {
    const store = storeOf({ a: { a: 1 } });
    const live = new LiveQueries(store);
    const notified: string[] = [];
    const readers = new Map<string, LiveReader>();
    const open = (name: string, closes: readonly string[]) =>
      readers.set(
        name,
        live.documents.open(define(), () => {
          notified.push(name);
          for (const other of closes) readers.get(other)?.close();
        }),
      );
    open('first', ['first', 'third']);
    open('second', []);
    open('third', []);
    live.apply(store.turn([{ kind: 'set', id: 'a', path: ['a'], value: 2 }]));
    expect(notified).toEqual(['first', 'second']);
    expect(live.size).toEqual({ queries: 1, readers: 1 });
    live.apply(store.turn([{ kind: 'set', id: 'a', path: ['a'], value: 3 }]));
    expect(notified).toEqual(['first', 'second', 'second']);
  });

  it('does not notify a reader that opens during a notification of changes that its result already has', () => {
    const store = storeOf({ a: { a: 1 } });
    const live = new LiveQueries(store);
    const late: ResultChange[] = [];
    const results: string[][] = [];
    live.documents.open(define(), () => {
      for (const definition of [define(), define({ first: 5 })]) {
        results.push(idsOf(live.documents.open(definition, (change) => late.push(change)).result));
      }
    });
    live.apply(store.turn([{ kind: 'upsert', id: 'b', fields: {} }]));
    expect(results).toEqual([
      ['a', 'b'],
      ['a', 'b'],
    ]);
    expect(late).toEqual([]);
  });

  const many = Object.fromEntries(Array.from({ length: 2_000 }, (_, a) => [`d${a}`, { a, b: a % 3 }]));

  it('reads a result once for all who wait for it', () => {
    const store = storeOf(many);
    const live = new LiveQueries(store);
    const waiting = [0, 1, 2].map(() => live.documents.prepare(define(), viewOf(store)));
    const prepared: Disposable[] = [];
    while (prepared.length < waiting.length)
      for (const steps of waiting) {
        const step = steps.next();
        if (step.done && step.value !== undefined) prepared.push(step.value);
      }
    expect(store.queries).toEqual({ index: 1, scan: 0 });
    const reader = live.documents.open(define(), ignore);
    expect(reader.result).toHaveLength(2_000);
    expect(live.size).toEqual({ queries: 1, readers: 4 });
    for (const one of prepared) one[Symbol.dispose]();
    expect(live.size).toEqual({ queries: 1, readers: 1 });
    reader.close();
    expect(live.size).toEqual({ queries: 0, readers: 0 });
  });

  it.each([
    [
      'all matches',
      define({ filter: { kind: 'lt', path: ['b'], value: 2 }, order: [{ path: ['a'], direction: 'DESC' }] }),
    ],
    ['a window', define({ order: [{ path: ['a'], direction: 'ASC' }], first: 1_100 })],
  ])('applies everything that changes while a result is read: %s', (_, definition) => {
    const [store, version] = [storeOf(many, [['a']]), storeOf(many, [['a']])];
    const live = new LiveQueries(store);
    const steps = live.documents.prepare(definition, viewOf(version));
    let step = steps.next();
    const changed: ResultChange[] = [];
    for (let turn = 0; !step.done; turn += 1) {
      const writes = Array.from({ length: turn < 3 ? 600 : 1 }, (_, n): Write => {
        const id = `d${(n * 3 + turn) % 2_100}`;
        if (n % 3 === 0) return { kind: 'remove', id };
        return { kind: 'upsert', id, fields: { a: (n * 7) % 2_000, b: n % 4 } };
      });
      live.apply(store.turn(writes));
      step = steps.next();
    }
    using _prepared = step.value;
    const reader = live.documents.open(definition, (change) => changed.push(change));
    const wanted = () => freshly(things(store), definition.filter, definition.order).slice(0, definition.first);
    expectSame([...reader.result], wanted());
    live.apply(store.turn([{ kind: 'remove', id: reader.result.at(0)?.id ?? '' }]));
    expectSame([...reader.result], wanted());
    expect(changed).toHaveLength(1);
  });

  it('keeps at most so many documents in memory for a client', () => {
    const store = storeOf({ a: { a: 1 } });
    const live = new LiveQueries(store);
    const tooMany = { all: () => Array.from({ length: liveLimits.liveDocuments + 1 }, () => things(store)).flat() };
    for (const first of [undefined, 3]) {
      const definition = define({ order: [{ path: ['a'], direction: 'ASC' }], first });
      const prepare = () => atOnce(live.documents.prepare(definition, viewOf(store, tooMany)));
      expect(prepare).toThrow(/at most 100000 documents: filter more narrowly, or give `first` and add an index/);
    }
    expect(live.size).toEqual({ queries: 0, readers: 0 });
    const counted = define({ filter: { kind: 'exists', path: ['a'], value: true }, first: 0, isCounted: true });
    const refused = { ...counted, most: liveLimits.liveDocuments };
    expect(() => atOnce(live.documents.prepare(refused, viewOf(store, tooMany)))).toThrow(/follows references/);
    using _prepared = atOnce(live.documents.prepare(counted, viewOf(store, tooMany)));
    expect(live.documents.open(counted, ignore).result).toMatchObject({
      length: 0,
      total: liveLimits.liveDocuments + 1,
    });
  });

  it('loses no change, whatever the filters say about ids', async () => {
    const upserts = fc.record({
      kind: fc.constant('upsert'),
      id: fc.constantFrom(...ids),
      fields: documentFields,
    });
    const turns = fc.array(fc.array(upserts, { minLength: 1, maxLength: 4 }), { maxLength: 6 });
    await fc.assert(
      fc.property(fc.array(filters, { minLength: 1, maxLength: 4 }), turns, (asked, history) => {
        const store = new Store();
        const live = new LiveQueries(store);
        const readers = asked.map((filter) => live.documents.open(define({ filter }), ignore));
        for (const turn of history) {
          live.apply(store.turn(turn));
          for (const [index, filter] of asked.entries()) {
            const fresh = openedLiveQuery(define({ filter }), store).result;
            expect(idsOf(readers[index]?.result ?? [])).toEqual(idsOf(fresh));
          }
        }
      }),
      { numRuns: scaled(300) },
    );
  });
});
