/** Searches by the text index: they find what a scan finds, and read little. */
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import { shapeOfOption } from '../../../../replica/query/indexes/index-shape.ts';
import { PagedIndex } from '../../../../replica/query/indexes/paged-index.ts';
import { searchPath } from '../../../../replica/query/text/search.ts';
import { searchWordsOf } from '../../../../replica/query/text/words.ts';
import { scaled } from '../../../seed.ts';
import { pageOf } from '../at-once.ts';
import { freshly } from '../queries.ts';
import { checkAnswers } from '../questions.ts';
import { idsOf, Store, storeOf, things } from '../store.ts';
import { firstCards, indexes, questions, textIndex, writes } from './texts.ts';

it('L21: a search finds and sorts as the guide says, with any indexes', async () => {
  const asked = fc.array(questions, { minLength: 4, maxLength: 4 });
  await fc.assert(
    fc.property(indexes, firstCards, fc.array(writes), asked, (indexes, cards, writes, questions) => {
      const store = new Store(indexes);
      store.turn([...cards, ...writes]);
      for (const question of questions) {
        const { collection, filter, order } = question.definition;
        const { documents } = pageOf(store, { collection, filter, order });
        expect(idsOf(documents)).toEqual(idsOf(freshly(things(store), filter, order)));
        checkAnswers(store, question);
      }
    }),
    { numRuns: scaled(25) },
  );
});

/** The first two matches and their number, with the reads that these take. */
function searched(store: Store, text: string, ...beside: Filter[]) {
  const path = searchPath({ fields: [['c'], ['d']], words: text.split(' ') });
  const filter: Filter = { kind: 'and', filters: [...beside, { kind: 'gt', path, value: 0 }] };
  using get = vi.spyOn(store, 'get');
  using keyAt = vi.spyOn(PagedIndex.prototype, 'keyAt');
  const page = pageOf(store, { collection: 'things', filter, order: [{ path, direction: 'DESC' }], first: 2 });
  expect(store.queries.scan).toBe(0);
  const reads = { documents: get.mock.calls.length, keys: keyAt.mock.calls.length };
  return { ids: idsOf(page.documents), totalCount: page.totalCount, ...reads };
}

const cards = (count: number, fields: (number: number) => Readonly<Record<string, string>>) =>
  storeOf(Object.fromEntries(Array.from({ length: count }, (_, number) => [`d${number}`, fields(number)])), [
    textIndex(['a']),
  ]);

it.each(['新しい', 'ラーメン', 'コミュニケーション', 'スケジュール', 'สามารถ'])(
  'each beginning of %s finds it, however the segmenter splits that',
  (word) => {
    const store = cards(2, (number) => ({ c: number === 0 ? `fire ${word}` : 'fire' }));

    for (let length = 1; length <= word.length; length += 1) {
      const typed = searchWordsOf(`fire ${word.slice(0, length)}`).words.join(' ');
      expect(searched(store, typed).ids, typed).toEqual(['d0']);
    }
  },
);

it('words of a script with spaces are never joined', () => {
  const store = cards(1, () => ({ c: 'dragon' }));

  expect(searched(store, 'dra gon').ids).toEqual([]);
});

it('the search of one tenant reads as much among 200 others as among 20, whatever their words', () => {
  const [few, many] = [20, 200].map((others) => {
    const store = cards(10 + others, (number) =>
      number < 10 ? { a: 'mine', c: `fire dragon${number % 2}` } : { a: `${number}`, c: `fire drag${number}` },
    );
    expect(searched(store, 'fire dr').totalCount).toBe(10 + others);
    return searched(store, 'fire dr', { kind: 'eq', path: ['a'], value: 'mine' });
  });

  expect(many).toEqual(few);
  expect(many).toMatchObject({ ids: ['d0', 'd1'], totalCount: 10 });
});

it('a page reads its own documents, and a count none', () => {
  const store = cards(120, (number) => ({ c: `${number % 2 ? '' : 'fire'} ${number % 3 ? '' : 'dragon'}` }));

  expect(searched(store, 'fire drag')).toMatchObject({ ids: ['d0', 'd102'], totalCount: 20, documents: 2 });
});

it('the documents of a rare word are read instead of the entries of a common one', () => {
  const store = cards(200, (number) => ({ c: number === 7 ? 'dragon fire' : number === 8 ? 'dragon' : 'fire' }));

  const { keys, ...found } = searched(store, 'dragon fire');

  expect(found).toEqual({ ids: ['d7'], totalCount: 1, documents: 3 });
  expect(keys).toBeLessThan(50);
});

it('a filter that selects few documents leaves the entries of a common word alone', () => {
  const store = cards(200, () => ({ c: 'fire' }));

  const { keys, ids } = searched(store, 'fire', { kind: 'in', path: ['_id'], values: ['d5', 'd6'] });

  expect(ids).toEqual(['d5', 'd6']);
  expect(keys).toBeLessThan(50);
});

it('L21: a search scans while its index is not whole', () => {
  const store = cards(3, (number) => ({ c: ['dragon', 'fire', 'drag'][number] ?? '' }));
  const path = searchPath({ fields: [['c']], words: ['drag'] });
  using _ = vi.spyOn(store, 'index').mockReturnValue(undefined);

  const page = pageOf(store, {
    collection: 'things',
    filter: { kind: 'gt', path, value: 0 },
    order: [{ path, direction: 'DESC' }],
  });

  expect([idsOf(page.documents), store.queries]).toEqual([['d2', 'd0'], { index: 0, scan: 1 }]);
});

it('a write that leaves the texts and the tenant alone splits no text', () => {
  const shape = shapeOfOption(textIndex(['a']));
  const store = cards(1, () => ({ a: 'x', c: 'fire' }));
  const [change] = store.turn([{ kind: 'set', id: 'd0', path: ['b'], value: 1 }]);
  using keysOf = vi.spyOn(shape, 'keysOf');

  expect(shape.changes(change?.before, change?.after)).toEqual({ gone: [], come: [] });
  expect(keysOf).not.toHaveBeenCalled();
});
