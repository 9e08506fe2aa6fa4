/** The originals in the frame of an undo. */
import { expect, it } from 'vitest';
import { MalformedBytesError } from '../../../common/errors.ts';
import { decodeDelta, encodeDelta } from '../../../replica/codec/delta-codec.ts';
import type { Original } from '../../../replica/crdt/originals.ts';

const mark = '~AAAAAAAAAAAAAAE';

function travelled(originals: readonly (Original | undefined)[]) {
  const operations = originals.map((original) => ({ original, kind: 'makeMap', path: [], isDefault: false }) as const);
  const steps = encodeDelta({
    origin: 'a.x',
    number: 1,
    time: 9,
    context: { log: 'log', position: 0, numberBefore: 0, others: new Map() },
    earlier: { time: 1, client: undefined },
    undoes: 'a'.repeat(32),
    operations: [{ collection: 'things', id: 'x', operations }],
  });
  let step = steps.next();
  while (!step.done) step = steps.next();
  return decodeDelta(step.value).operations[0]?.operations.map(({ original }) => original);
}

it('H24: keeps the original of each operation', () => {
  const originals = [{ time: 1, mark }, undefined, { time: 1, mark }, { time: 2, mark }];

  expect(travelled(originals)).toEqual(originals);
});

it.each([
  { time: 0, mark },
  { time: 1, mark: '~short' },
])('refuses the original %j, which no stamp can hold', (original) => {
  expect(() => travelled([original])).toThrow(MalformedBytesError);
});
