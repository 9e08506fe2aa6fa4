/** Random histories for one live query over the documents of store.ts. */
import * as fc from 'fast-check';
import type { Path } from '../../../../replica/values/keypath.ts';
import { filters, ids, orders } from '../queries.ts';
import { documentFields, paths, values, type Write } from '../store.ts';

const writes: fc.Arbitrary<Write> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant('upsert'), id: fc.constantFrom(...ids), fields: documentFields }),
  },
  {
    weight: 4,
    arbitrary: fc
      .record({ kind: fc.constant('set'), id: fc.constantFrom(...ids), path: paths, value: values })
      .map((write): Write => {
        const { id, path, value } = write;
        const [key = '', inner] = path;
        return inner === undefined ? write : { kind: 'upsert', id, fields: { [key]: { [inner]: value } } };
      }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('count'),
      id: fc.constantFrom(...ids),
      by: fc.integer({ min: -2, max: 2 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('unset'),
      id: fc.constantFrom(...ids),
      path: fc.constantFrom(['a'], ['b'], ['c'], ['counted']),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constantFrom('remove', 'evict', 'rewrite'), id: fc.constantFrom(...ids) }),
  },
);

/** A store, a query, and turns in which the store is written to. */
export const histories = fc.record({
  documents: fc.dictionary(fc.constantFrom(...ids), documentFields),
  filter: fc.option(filters, { nil: undefined }),
  order: orders,
  first: fc.option(fc.integer({ min: 0, max: 6 }), { nil: undefined }),
  turns: fc.array(fc.array(writes, { minLength: 1, maxLength: 6 }), { maxLength: 8 }),
  indexed: fc.subarray<Path>([['a'], ['b'], ['c', 'x']]),
  slack: fc.nat(2),
});
