import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { compilePrecedes, type OrderField, sortDocuments } from '../../../../replica/query/filters/order.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import { AttachmentToken } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { freshly, ids, orders } from '../queries.ts';
import { documentFields, idsOf, storeOf, things } from '../store.ts';

const sortedBy = (documents: readonly StoredDocument[], order: readonly OrderField[]) =>
  atOnce(sortDocuments(documents, order));

const by = (path: string, direction: 'ASC' | 'DESC' = 'ASC'): OrderField => ({ path: [path], direction });

describe('orders', () => {
  it('L8: sort across types as the contract lists them', () => {
    const store = storeOf({
      attachment: { a: new AttachmentToken('one') },
      object: { a: { x: 1 } },
      array: { a: [1] },
      smile: { a: '\u{1f600}' },
      halfwidth: { a: '\uffee' },
      upper: { a: 'B' },
      large: { a: 2n ** 63n },
      zero: { a: 0 },
      minus: { a: -1.5 },
      true: { a: true },
      false: { a: false },
      null: { a: null },
      nothing: { b: 1 },
    });
    const rising = ['nothing', 'null', 'false', 'true', 'minus', 'zero', 'large', 'upper', 'halfwidth', 'smile'];
    rising.push('array', 'object', 'attachment');
    expect(idsOf(sortedBy(things(store), [by('a')]))).toEqual(rising);
    expect(idsOf(sortedBy(things(store), [by('a', 'DESC')]))).toEqual(rising.reverse());
  });

  it('L8: break ties by _id, ascending by code point, in either direction', () => {
    const store = storeOf({ '\u{1f600}': { a: 1 }, '\uffee': { a: 1 }, b: { a: 1 }, B: { a: 1 } });
    for (const order of [[], [by('a')], [by('a', 'DESC')], [by('nothing', 'DESC')]]) {
      expect(idsOf(sortedBy(things(store), order))).toEqual(['B', 'b', '\uffee', '\u{1f600}']);
    }
    expect(idsOf(sortedBy(things(store), [by('_id', 'DESC')]))).toEqual(['\u{1f600}', '\uffee', 'b', 'B']);
  });

  it('L8: are total, and the same in every way to compare documents', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.constantFrom(...ids), documentFields), orders, (documents, order) => {
        const all = things(storeOf(documents));
        const sorted = sortedBy(all, order);
        expect(idsOf(sorted)).toEqual(idsOf(freshly(all, undefined, order)));
        const precedes = compilePrecedes(order);
        for (const [index, a] of sorted.entries()) {
          for (const [other, b] of sorted.entries()) expect(precedes(b)(a)).toBe(index < other);
        }
      }),
      { numRuns: scaled(300) },
    );
  });
});
