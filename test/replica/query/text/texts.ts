/**
 * Random cards with a tenant `a`, a rank `b`, a title `c` and tags `d`, and searches among them. The words begin alike
 * before, at and after the head of a key.
 */
import * as fc from 'fast-check';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../../replica/query/filters/order.ts';
import type { IndexDefinition } from '../../../../replica/query/indexes/index-shape.ts';
import { searchPath } from '../../../../replica/query/text/search.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import type { Value } from '../../../../replica/values/value.ts';
import type { Question } from '../questions.ts';
import type { Write } from '../store.ts';

const ids = Array.from({ length: 16 }, (_, number) => `d${number}`);
const id = fc.constantFrom(...ids);
const word = fc.constantFrom(
  'd',
  'dr',
  'dra',
  'drag',
  'dragon',
  'dry',
  'fire',
  'fire',
  '𐐨𐐨𐐨',
  '𐐨𐐨𐐨𐐨',
  'ラ',
  'ラーメン',
);
const text = fc.oneof(
  { weight: 12, arbitrary: fc.array(word, { maxLength: 6 }).map((words) => words.join(' ')) },
  {
    weight: 1,
    arbitrary: fc.tuple(word, fc.integer({ min: 28, max: 32 })).map(([one, times]) => `${one} `.repeat(times)),
  },
);
const tenant = fc.constantFrom<Value>('x', 'x', 'y', 'z', 1, '1', null);
const title = fc.oneof({ weight: 10, arbitrary: text }, { weight: 1, arbitrary: fc.constantFrom(3, null) });
const tags = fc.array(text, { maxLength: 2 });
const card = fc.record({ a: tenant, b: fc.nat(3), c: title, d: tags }, { requiredKeys: ['b', 'c'] });

export const firstCards: fc.Arbitrary<readonly Write[]> = fc.tuple(
  ...ids.map((id) => card.map((fields): Write => ({ kind: 'upsert', id, fields }))),
);

const set = (key: string, value: fc.Arbitrary<Value>): fc.Arbitrary<Write> =>
  fc.record({ kind: fc.constant('set'), id, path: fc.constant([key]), value });

export const writes: fc.Arbitrary<Write> = fc.oneof(
  fc.record({ kind: fc.constant('upsert'), id, fields: card }),
  set('a', tenant),
  set('b', fc.nat(3)),
  set('c', title),
  set('d', tags),
  fc.record({ kind: fc.constantFrom('remove', 'evict'), id }),
);

export const textIndex = (tenant: Path | undefined): IndexDefinition => ({
  collection: 'things',
  fields: [{ kind: 'words', path: [], paths: [['c'], ['d']], tenant, version: '' }],
});

export const indexes: fc.Arbitrary<readonly IndexDefinition[]> = fc
  .tuple(fc.constantFrom(['a'], ['a'], undefined), fc.subarray(['a', 'b']))
  .map(([tenant, keys]) => [
    textIndex(tenant),
    ...keys.map((key): IndexDefinition => ({ collection: 'things', fields: [{ kind: 'value', path: [key] }] })),
  ]);

const typedWord = fc.oneof(word, fc.constantFrom('f', 'drago', '𐐨'));

const searches = fc
  .record({
    fields: fc.constantFrom<Path[]>([['c'], ['d']], [['c'], ['d']], [['c']], [['d']]),
    words: fc.oneof(
      { weight: 8, arbitrary: fc.array(typedWord, { minLength: 1, maxLength: 2 }) },
      { weight: 1, arbitrary: fc.constantFrom(['ラ', 'ー'], ['fire', 'ラ', 'ー']) },
    ),
  })
  .map(searchPath);

const besides = fc.oneof(
  fc.constant<Filter[]>([]),
  fc.array(tenant, { minLength: 1, maxLength: 3 }).map((values): Filter[] => [{ kind: 'in', path: ['a'], values }]),
  fc.constantFrom<Filter[]>(
    [{ kind: 'gte', path: ['b'], value: 1 }],
    [{ kind: 'ne', path: ['a'], value: 'y' }],
    [{ kind: 'exists', path: ['a'], value: false }],
  ),
);

export const questions: fc.Arbitrary<Question> = fc.record({
  grouping: fc.constant({ groupBy: [['a']], compute: [] }),
  definition: fc
    .tuple(searches, besides, fc.constantFrom(true, true, false), fc.nat(3), fc.boolean())
    .map(([path, filters, isByRelevance, first, isCounted]) => {
      const filter: Filter = { kind: 'and', filters: [...filters, { kind: 'gt', path, value: 0 }] };
      const order: OrderField[] = [{ path: isByRelevance ? path : ['b'], direction: 'DESC' }];
      return { collection: 'things', filter, order, first, isCounted };
    }),
  size: fc.nat(4),
  after: fc.integer({ min: -1, max: 12 }),
  isBackwards: fc.boolean(),
});
