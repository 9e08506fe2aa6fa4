import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chunkInFormat1 } from '../../../replica/log/chunk-format-1.ts';
import { ChunkLabels } from '../../../replica/sync/snapshots/chunk-labels.ts';
import { compareStrings } from '../../../replica/values/value.ts';

const key = fc.record({
  collection: fc.constantFrom('a', 'b', 'ab'),
  id: fc.string({ unit: 'binary', minLength: 1, maxLength: 2 }),
});
const textOf = ({ collection, id }: { readonly collection: string; readonly id: string }) => `${collection}\0${id}`;
const begin = { log: 'log', position: 3, mark: '' };
const labelAt = (position: number) => ({ ...begin, position });

describe('the labels of a generation', () => {
  it('cover a document up to the label of the first chunk whose range does not end before it', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(key, { selector: textOf }), key, (keys, document) => {
        const ends = keys.sort((a, b) => compareStrings(textOf(a), textOf(b)));
        const labels = new ChunkLabels(begin);
        for (const [index, end] of [...ends, 'REST' as const, 'REST' as const].entries())
          labels.add({ label: labelAt(10 + index), end });

        const before = ends.filter((end) => compareStrings(textOf(end), textOf(document)) < 0).length;
        const covers = (position: number) => labels.covers(document.collection, document.id, position);
        expect([covers(10 + before), covers(11 + before)]).toEqual([true, false]);
        expect(labels.newest).toBe(11 + ends.length);
      }),
    );
  });

  it('use the hash of a document in a generation of a former version', () => {
    const labels = new ChunkLabels(begin);
    for (let index = 0; index < 7; index += 1) labels.add({ label: labelAt(10 + index), end: 'NO_RANGE' });
    for (const id of ['vw', 'bmw', 'opel']) {
      const position = 10 + chunkInFormat1('cars', id, 7);
      expect([labels.covers('cars', id, position), labels.covers('cars', id, position + 1)]).toEqual([true, false]);
    }
  });
});
