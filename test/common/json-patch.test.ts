import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { patchBetween, patched } from '../../common/json-patch.ts';
import { scaled, seed } from '../seed.ts';

const key = fc.constantFrom('id', 'node', 'a', '', 'a/b', '~1', '0', 'length', '__proto__', 'toString');
const { json } = fc.letrec<{ json: unknown }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, 0, 1, 2, '', '1'),
    fc.array(tie('json'), { maxLength: 6 }),
    fc.array(fc.tuple(key, tie('json')), { maxLength: 4 }).map(Object.fromEntries),
  ),
}));
const frozen = <T>(value: T): T => JSON.parse(JSON.stringify(value), (_, part) => Object.freeze(part));
const rows = (length: number) => Array.from({ length }, (_, id) => ({ id, title: `row ${id}` }));

describe('a JSON patch', () => {
  it.each<[string, fc.Arbitrary<unknown>]>([
    ['value', json],
    ['list with equal items', fc.array(fc.nat(12), { maxLength: 30, size: 'max' })],
    ['list of rows', fc.array(fc.record({ id: fc.nat(9), value: json }))],
  ])('leads from any %s to any other, and changes neither', async (_, values) => {
    const property = fc.property(values.map(frozen), values.map(frozen), (before, after) => {
      expect(patched(before, frozen(patchBetween(before, after)))).toStrictEqual(after);
      expect(patchBetween(before, frozen(before))).toEqual([]);
    });

    await fc.assert(property, { seed, numRuns: scaled(1_000) });
  });

  it.each<[string, (id: number) => object]>([
    ['ids', (id) => ({ id })],
    ['nodes', (id) => ({ node: { id } })],
    ['no ids', (id) => ({ title: `row ${id}` })],
    ['equal items', (id) => ({ done: id % 3 === 0 })],
  ])('costs only the changed item in a list with %s', async (_, item) => {
    const list = Array.from({ length: 200 }, (_, id) => item(id));
    const property = fc.property(fc.nat(199), fc.nat(199), (from, to) => {
      const steps = (after: unknown) => patchBetween(list, after).length;
      expect(steps(list.toSpliced(to, 0, item(200)))).toBe(1);
      expect(steps(list.toSpliced(from, 1))).toBe(1);
      expect(steps(list.toSpliced(from, 1).toSpliced(to, 0, item(from)))).toBeLessThanOrEqual(1);
      expect(steps(list.with(to, { ...item(to), edited: true }))).toBeLessThanOrEqual(2);
      expect(steps([...list.slice(1), item(200)])).toBeLessThanOrEqual(2);
    });

    await fc.assert(property, { seed, numRuns: scaled(50) });
  });

  it('moves and edits a row, and shares the others', () => {
    const before = rows(3);

    const patch = patchBetween(before, [...rows(3).slice(1), { id: 0, title: 'last' }]);

    expect(patch).toEqual([
      { op: 'move', from: '/0', path: '/2' },
      { op: 'replace', path: '/2/title', value: 'last' },
    ]);
    expect(patched(before, patch)[0]).toBe(before[1]);
  });

  it('reverses, fills and empties a very long list', () => {
    const long = rows(20_000);

    for (const other of [long.toReversed(), []]) {
      expect(JSON.stringify(patched(long, patchBetween(long, other)))).toBe(JSON.stringify(other));
      expect(JSON.stringify(patched(other, patchBetween(other, long)))).toBe(JSON.stringify(long));
    }
  });

  it.each(['/__proto__/x', '/constructor/prototype/x', '/list/2', '/list/length'])('refuses the path %s', (path) => {
    expect(() => patched({ list: [0] }, [{ op: 'add', path, value: 1 }])).toThrow(RangeError);
  });
});
