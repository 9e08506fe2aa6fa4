import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Grouping, type GroupingDefinition } from '../../../../replica/query/aggregates/grouping.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import { writtenDocument } from '../../../resolvers/written-document.ts';
import { scaled } from '../../../seed.ts';

const kinds = ['sum', 'avg', 'min', 'max', 'countValues'] as const;
const definition: GroupingDefinition = {
  groupBy: [['kind']],
  compute: [
    ...kinds.map((kind) => ({ kind, path: ['n'] })),
    ...kinds.map((kind) => ({ kind, path: ['price'], numbers: 'decimals' as const })),
  ],
};

const documents = fc.array(
  fc.record({
    kind: fc.constantFrom(1, 1.5, 'a', null, [1]),
    n: fc.constantFrom(0.1, 0.2, 0.3, 1e300, -1e300, 7, { $int64: '9007199254740993' }, 'x', null),
    price: fc.constantFrom('1.5', '1.50', '-0.001', '9999999999999999999999', 3, 'x', null),
  }),
  { maxLength: 12 },
);

function groupsOf(all: readonly StoredDocument[], mayShrink = false) {
  const grouping = new Grouping(definition, mayShrink);
  for (const document of all) grouping.add(document);
  return grouping;
}

describe('groups', () => {
  it('do not depend on the order in which documents come and go', async () => {
    await fc.assert(
      fc.property(documents, documents, (staying, leaving) => {
        const [stay, leave] = [staying, leaving].map((all) =>
          all.map((fields) => writtenDocument('cars', 'a', fields)),
        );
        if (stay === undefined || leave === undefined) throw new Error('there are two');
        const expected = groupsOf(stay).groups();
        expect(groupsOf(stay.toReversed()).groups()).toEqual(expected);
        const grouping = groupsOf([...leave, ...stay], true);
        for (const document of leave) grouping.remove(document);
        expect(grouping.groups()).toEqual(expected);
      }),
      { numRuns: scaled(500) },
    );
  });

  it('compute with decimals of any precision', () => {
    const price = ['0.1', '0.20', '12345678901234567890'].map((text) => writtenDocument('cars', 'a', { price: text }));
    expect(groupsOf(price).groups()[0]?.values.slice(5)).toEqual([
      '12345678901234567890.3',
      '4115226300411522630.1',
      '0.1',
      '12345678901234567890',
      3,
    ]);
  });
});
