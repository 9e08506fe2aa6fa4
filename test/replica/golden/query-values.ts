/** A transaction with each part of a condition on a query: what golden.json has as bytes. */
import type { Delta } from '../../../replica/crdt/delta.ts';
import type { LoggedFilter, QueryCondition } from '../../../replica/crdt/query-conditions.ts';
import { noOthers } from '../../../replica/crdt/version.ts';
import { log } from './values.ts';

const comparisons = (['eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'contains'] as const).map(
  (kind): LoggedFilter => ({ kind, path: ['doors'], value: 4 }),
);

const filter: LoggedFilter = {
  kind: 'and',
  filters: [
    { kind: 'or', filters: comparisons },
    { kind: 'not', filter: { kind: 'startsWith', path: ['owner', 'name'], value: 'A' } },
    { kind: 'certain', filter: { kind: 'in', path: ['color'], values: ['red', null] } },
    { kind: 'exists', path: ['make'], value: true },
  ],
};

const name = { key: 'name', aliases: ['title'], isSet: false, value: 'Ann', members: [] };

const counting: QueryCondition = {
  collection: 'cars',
  filter,
  implied: [{ key: 'owner', aliases: [], isSet: false, value: undefined, members: [name] }],
  measure: { kind: 'count' },
  position: 19,
  mark: '0123456789abcdef',
  logged: 2,
  expected: 3,
  isRepeated: false,
};

const named = { ...counting, filter: { kind: 'in', path: ['_id'], values: ['vw'] }, implied: [], logged: 0 } as const;

export const checkedDelta: Delta = {
  origin: 'ann.aaaaaaaa',
  number: 20,
  context: { log, position: 19, numberBefore: 19, others: noOthers },
  time: 1_764_547_300_000_000,
  operations: [{ collection: 'cars', id: 'vw', operations: [{ kind: 'remove', path: ['doors'], floors: [] }] }],
  conditions: [
    counting,
    { ...named, measure: { kind: 'fields', keys: ['doors'] }, expected: 2 ** 48 - 1, isRepeated: true },
    { ...named, measure: { kind: 'documents' } },
    { ...named, measure: { kind: 'unseen' }, expected: 0 },
  ],
};
