import { describe, expect, expectTypeOf, it } from 'vitest';
import { indexLimits } from '../../common/limits/indexes.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  type CollectionOptions,
  claim,
  collection,
  dateTime,
  decimal,
  int,
  list,
  map,
  mapOf,
  reference,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { pathAs } from '../../replica/query/filters/fields.ts';

const fields = {
  shop: reference('shops'),
  title: string({ was: 'name' }),
  placedAt: dateTime(),
  prices: list(decimal()),
  notes: mapOf(string()),
  address: map({ city: string(), floor: int({ index: true }) }),
};
const shops = collection('Shop', { owner: string() });
const withIndexes = (indexes: unknown) =>
  checkDefinitions({ shops, orders: { ...collection('Order', fields), indexes } });

describe('the option indexes', () => {
  it('names fields as the API does, and compares them in their forms', () => {
    const orders = collection('Order', fields, {
      indexes: [
        ['shop', 'prices', 'placedAt'],
        ['notes', 'address.city', 'title'],
      ],
    });

    expect(checkDefinitions({ shops, orders }).indexes.map((index) => index.fields)).toEqual([
      [{ kind: 'value', path: ['address', 'floor'] }],
      [
        { kind: 'value', path: ['shop'] },
        { kind: 'members', path: pathAs(['prices'], 'decimal') },
        { kind: 'value', path: pathAs(['placedAt'], 'instant') },
      ],
      [
        { kind: 'keys', path: ['notes'] },
        { kind: 'value', path: ['address', 'city'] },
        { kind: 'value', path: ['name'] },
      ],
    ]);
  });

  it('has typed names', () => {
    type Options = Exclude<CollectionOptions<typeof fields>, string>;

    expectTypeOf<NonNullable<Options['indexes']>[number][number]>().toEqualTypeOf<
      'shop' | 'shopId' | 'title' | 'placedAt' | 'prices' | 'notes' | 'address.city' | 'address.floor'
    >();
    expect(() => withIndexes([['shop', 'address.town']])).toThrow('there is no field address.town');
  });

  it.each([
    [[['shop', 'titel']], `collection "orders": index ['shop', 'titel']: there is no field titel: did you mean title?`],
    [[['notes.first']], 'only the fields of a map have names of their own'],
    [[['address']], 'name its fields, such as address.city'],
    [[['shop', '_id']], 'every index ends with _id by itself'],
    [[['title', 'shop', 'name']], 'it has name twice'],
    [[['address.floor']], 'the collection has this index already'],
    [[['prices', 'notes']], 'only one list, set or mapOf: give prices and notes an index each'],
    [[[]], 'it needs at least one field'],
    [['shop', 'title'], 'must be a list of lists of fields'],
    [[Array(indexLimits.indexFields + 1).fill('shop')], `at most ${indexLimits.indexFields} fields`],
    [Array(indexLimits.indexesOfCollection + 1).fill(['shop']), `may have ${indexLimits.indexesOfCollection}`],
  ])('refuses %j', (indexes, problem) => {
    expect(() => withIndexes(indexes)).toThrow(problem);
  });
});

it('index: true indexes the members of a list, and the keys of a mapOf', () => {
  const notes = collection('Note', { tags: list(string(), { index: true }), votes: mapOf(int(), { index: true }) });

  expect(checkDefinitions({ notes }).indexes.map((index) => index.fields)).toEqual([
    [{ kind: 'members', path: ['tags'] }],
    [{ kind: 'keys', path: ['votes'] }],
  ]);
});

describe('a reference has an index of its own', () => {
  type Indexes = readonly (readonly ('shop' | 'title' | 'prices')[])[];
  const hasOwn = (shop: typeof fields.shop, indexes: Indexes = [], access = {}) => {
    const orders = collection('Order', { ...fields, shop }, { indexes, access });
    const own = JSON.stringify([{ kind: 'value', path: ['shop'] }]);
    return checkDefinitions({ shops, orders }).indexes.some((index) => JSON.stringify(index.fields) === own);
  };
  const reversed = reference('shops', { reverse: 'orders' });

  it('if a reverse field, onRemove or a read rule uses it', () => {
    const read = signedIn({ shop: { is: { owner: { eq: claim('sub') } } } });

    expect(hasOwn(fields.shop)).toBe(false);
    expect(hasOwn(reversed)).toBe(true);
    expect(hasOwn(reference('shops', { onRemove: 'clear' }))).toBe(true);
    expect(hasOwn(fields.shop, [], { read })).toBe(true);
  });

  it('unless it is the first field of an index that has all documents', () => {
    expect(hasOwn(reversed, [['shop', 'title']])).toBe(false);
    expect(hasOwn(reversed, [['title', 'shop']])).toBe(true);
    expect(hasOwn(reversed, [['shop', 'prices']])).toBe(true);
    expect(hasOwn(reference('shops', { index: true }), [['shop', 'title']])).toBe(true);
  });
});
