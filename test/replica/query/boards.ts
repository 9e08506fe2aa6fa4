/**
 * Random cards of boards, and queries that compound indexes serve. A card has a board `a`, a rank `b`, labels `c` and
 * a status `d`. The values are so few that most filters match more cards than a window has.
 */
import * as fc from 'fast-check';
import type { GroupingDefinition } from '../../../replica/query/aggregates/grouping.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import type { IndexField } from '../../../replica/query/indexes/index-fields.ts';
import type { Value } from '../../../replica/values/value.ts';
import type { Question } from './questions.ts';
import type { Write } from './store.ts';

const cardIds = Array.from({ length: 16 }, (_, number) => `d${number}`);
const boardKeys = ['x', 'y', 'z'];
const board = fc.constantFrom('x', ...boardKeys);
const rank = fc.constantFrom<Value>(0, 1, 1.5, 2, 3, null);
const label = fc.constantFrom('bug', 'ux');
const labels = fc.oneof({ weight: 12, arbitrary: fc.array(label, { maxLength: 3 }) }, { weight: 1, arbitrary: label });
const status = fc.constantFrom('open', 'open', 'done');
const card = fc.record({ a: board, b: rank, c: labels, d: status }, { requiredKeys: ['a', 'd'] });
const id = fc.constantFrom(...cardIds);

export const firstCards: fc.Arbitrary<readonly Write[]> = fc.tuple(
  ...cardIds.map((id) => card.map((fields): Write => ({ kind: 'upsert', id, fields }))),
);

const set = (key: string, value: fc.Arbitrary<Value>): fc.Arbitrary<Write> =>
  fc.record({ kind: fc.constant('set'), id, path: fc.constant([key]), value });

export const writes: fc.Arbitrary<Write> = fc.oneof(
  fc.record({ kind: fc.constant('upsert'), id, fields: card }),
  set('a', board),
  set('b', rank),
  set('c', labels),
  set('d', status),
  fc.record({ kind: fc.constantFrom('remove', 'evict'), id }),
);

const fieldOf = (key: string): IndexField => ({ kind: key === 'c' ? 'members' : 'value', path: [key] });

export const indexes = fc
  .subarray(['adb', 'ab', 'acb', 'cb', 'c', 'b'], { minLength: 2 })
  .map((all) => all.map((keys) => ({ collection: 'things', fields: [...keys].map(fieldOf) })));

const compared = (kind: 'eq' | 'ne' | 'gte' | 'contains', key: string, value: fc.Arbitrary<Value>) =>
  value.map((value): Filter => ({ kind, path: [key], value }));
const among = fc.subarray(boardKeys, { minLength: 1 }).map((values): Filter => ({ kind: 'in', path: ['a'], values }));
const perhaps = (...filters: readonly fc.Arbitrary<Filter>[]) => fc.oneof(fc.constant(undefined), ...filters);

const filters = fc
  .tuple(
    fc.oneof(compared('eq', 'a', board), among, fc.constant(undefined), among),
    perhaps(compared('eq', 'd', status), compared('ne', 'd', status)),
    perhaps(compared('contains', 'c', label), compared('gte', 'b', rank)),
  )
  .map((all): Filter => ({ kind: 'and', filters: all.filter((filter) => filter !== undefined) }));

export const questions: fc.Arbitrary<Question> = fc.record({
  grouping: fc.constantFrom<GroupingDefinition>(
    { groupBy: [], compute: [] },
    { groupBy: [['d']], compute: [] },
    { groupBy: [['a'], ['d']], compute: [] },
    { groupBy: [['a']], compute: [{ kind: 'max', path: ['b'] }] },
  ),
  definition: fc.record({
    collection: fc.constant('things'),
    filter: filters,
    order: fc.constantFrom<OrderField['direction']>('ASC', 'DESC').map((direction) => [{ path: ['b'], direction }]),
    first: fc.nat(3),
    isCounted: fc.boolean(),
  }),
  size: fc.nat(4),
  after: fc.integer({ min: -1, max: 12 }),
  isBackwards: fc.boolean(),
});
