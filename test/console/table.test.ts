/** The parts of the console's table and conflicts that need no browser. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { choosingCreator, type Unsettled, type Variant } from '../../console/src/conflicts/unsettled.ts';
import { conditionsOf, type FieldsByPath, filterOf } from '../../console/src/data/conditions.ts';
import type { Filter } from '../../console/src/data/query.ts';
import { ScrollScale } from '../../console/src/data/scroll-scale.ts';

describe('the scale of the scroll bar', () => {
  it('reaches both ends of any table, in order, within the height that Firefox allows', async () => {
    const share = fc.double({ min: 0, max: 1, noNaN: true });
    await fc.assert(
      fc.property(fc.nat(100_000_000), share, share, (rows, one, other) => {
        const scale = new ScrollScale(34 * rows, 600);
        const offsetAt = (part: number) => scale.offsetAt(Math.round(part * scale.greatestTop));

        expect(scale.height).toBeLessThan(17_000_000);
        expect([offsetAt(0), offsetAt(1)]).toEqual([0, Math.max(0, 34 * rows - 600)]);
        expect(offsetAt(Math.min(one, other))).toBeLessThanOrEqual(offsetAt(Math.max(one, other)));
        expect(scale.topAt(offsetAt(one))).toBe(Math.round(one * scale.greatestTop));
      }),
    );
  });
});

describe('the builder of filters', () => {
  const fields: FieldsByPath = new Map([['zip', { kind: 'string' }]]);

  it.each<[Filter, string]>([
    [{ path: 'zip', eq: '5' }, '5'],
    [{ path: 'free', eq: '5' }, '"5"'],
    [{ path: 'free', in: [5, 'a', null] }, '5, a, null'],
    [{ path: 'free', exists: false }, ''],
  ])('shows %j, and makes the same of it', (filter, text) => {
    const conditions = conditionsOf(filter, fields) ?? [];

    expect(conditions).toMatchObject([{ text }]);
    expect(filterOf(conditions, fields)).toEqual(filter);
  });

  it.each<Filter>([
    { or: [{ path: 'zip', eq: '5' }] },
    { and: [] },
    { path: 'zip', eq: 5 },
    { path: 'zip', in: ['a, b'] },
    { path: 'zip', eq: 'a', mode: 'INSENSITIVE' },
  ])('leaves %j to JSON, as it would change its meaning', (filter) => {
    expect(conditionsOf(filter, fields)).toBeUndefined();
  });
});

it("the choice of a creator writes only what differs or is disputed, and keeps the document's counters", () => {
  const register = (value: string): Variant => ({ type: 'REGISTER', value, replica: 'a', writtenAt: '' });
  const document: Unsettled = {
    _id: 'd',
    value: { _id: 'd', owner: 'bob', same: 1, stats: { views: 7, extra: true } },
    fieldTypes: [{ path: 'stats.views', type: 'COUNTER' }],
    conflicts: [{ path: 'owner', shown: register('bob'), retained: [register('ann')] }],
    creators: [],
    isRemnant: false,
    updatedAt: '',
  };

  expect(choosingCreator(document, { owner: 'bob', same: 1, stats: { views: 2 } })).toEqual([
    { set: { path: 'owner', value: 'bob' } },
    { remove: { path: 'stats.extra' } },
    { keep: { path: 'stats.views', type: 'COUNTER' } },
    { increment: { path: 'stats.views', by: -5 } },
  ]);
});
