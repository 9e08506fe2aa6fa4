/** Indexes and counts of readers who see other documents than the present ones. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { documentValue } from '../../../replica/crdt/document.ts';
import { nothingImplied } from '../../../replica/query/implied-values.ts';
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import { CurrentReader, Views } from '../../../replica/state/views.ts';
import { PrivateView } from '../../../replica/transactions/private-view.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { scaled } from '../../seed.ts';
import { entriesOf, expectEntries } from '../query/indexes/entries.ts';
import { Store } from '../query/store.ts';

const path = ['n'];

/** Views over a store. It counts the documents that they read. */
function setUp() {
  const store = new Store([path]);
  const read = { documents: 0 };
  const states = {
    implied: nothingImplied,
    state(collection: string, id: string) {
      read.documents += 1;
      return store.get(collection, id)?.state;
    },
    select: (collection: string, id: string) => store.get(collection, id),
    range: ({ collection }: { collection: string }) => ({ matches: [...store.all(collection)], last: undefined }),
    collections: () => ['things'],
  };
  const views = new Views(new CurrentReader(states, () => false, store), () => 0, 1);
  /** @param n undefined removes the document */
  const write = (id: string, n: number | undefined) => {
    views.keep([{ collection: 'things', id }]);
    store.turn([n === undefined ? { kind: 'remove', id } : { kind: 'upsert', id, fields: { n } }]);
  };
  const begin = () => new PrivateView(views.open(''), { origin: 'z.zzzzzzzz', number: 1, time: 2 ** 40 });
  return { views, read, write, begin };
}

const upsert = (view: PrivateView, id: string, n: number) =>
  view.upsert('things', id, objectFromJson({ n }, 'document'), 'MERGE', () => false);

function expectIndexAndCount(reader: DocumentReader, expected: ReadonlyMap<string, number>): void {
  const documents = [...reader.all('things')];
  expect(new Map(documents.map(({ id, state }) => [id, documentValue(state).n]))).toEqual(expected);
  const index = reader.index('things', path);
  if (index === undefined) throw new Error('the store has the index');
  expectEntries(index, entriesOf(documents, path), 1, 'b');
  expect(reader.count('things')).toBe(expected.size);
}

describe('the index and the count of a view', () => {
  const step = fc.record({
    kind: fc.constantFrom('write', 'begin', 'draft', 'read'),
    id: fc.constantFrom('a', 'b', 'c', 'd'),
    n: fc.option(fc.nat(3), { nil: undefined }),
    which: fc.nat(),
  });

  it('show its version and its own writes, however often documents change between two reads', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const { write, begin } = setUp();
        const present = new Map<string, number>();
        const open = () => ({ view: begin(), shown: new Map(present), isRemoved: new Map<string, boolean>() });
        const opened = [open()];
        for (const { kind, id, n, which } of steps) {
          const { view, shown, isRemoved } = opened[which % opened.length] ?? open();
          const note = (documents: Map<string, number>) =>
            n === undefined ? documents.delete(id) : documents.set(id, n);
          if (kind === 'begin') opened.push(open());
          else if (kind === 'read') expectIndexAndCount(view, shown);
          else if (kind === 'write') {
            write(id, n);
            note(present);
          } else if (isRemoved.get(id) !== (n !== undefined)) {
            // A transaction may not both remove and upsert a document.
            isRemoved.set(id, n === undefined);
            if (n === undefined) view.remove('things', id);
            else upsert(view, id, n);
            note(shown);
          }
        }
        for (const { view, shown } of opened) expectIndexAndCount(view, shown);
      }),
      { numRuns: scaled(300) },
    );
  });

  const many = Array.from({ length: 200 }, (_, n) => n);
  const ask = (reader: DocumentReader) => [reader.index('things', path)?.length, reader.count('things')];

  it('read a document that others have changed once, not for each query', () => {
    const { views, read, write } = setUp();
    const view = views.open('');
    for (const n of many) {
      write(`id${n}`, n);
      expect(ask(view)).toEqual([0, 0]);
    }
    expect(read.documents).toBeLessThan(5 * many.length);
  });

  it('read a document that its transaction has written once, not for each query', () => {
    const { read, begin } = setUp();
    const view = begin();
    for (const n of many) {
      upsert(view, `id${n}`, n);
      expect(ask(view)).toEqual([n + 1, n + 1]);
    }
    expect(read.documents).toBeLessThan(5 * many.length);
  });
});

it('views of one version share the former states of documents', () => {
  const { views, write } = setUp();
  const [one, another] = [views.open(''), views.open('')];
  write('a', 1);
  const later = views.open('');
  write('b', 1);
  expect(another.former('things', 'a')).toBe(one.former('things', 'a'));
  expect([one, another, later].map((view) => [...view.changedIds('things')])).toEqual([['a', 'b'], ['a', 'b'], ['b']]);
});
