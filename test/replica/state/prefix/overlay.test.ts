import { describe, expect, it } from 'vitest';
import { documentValue } from '../../../../replica/crdt/document.ts';
import { everything } from '../../../../replica/query/filters/selection.ts';
import { nothingImplied } from '../../../../replica/query/implied-values.ts';
import { Overlay } from '../../../../replica/state/prefix/overlay.ts';
import type { States } from '../../../../replica/state/prefix/states.ts';
import { staged } from '../../transactions.ts';

const nothing: States = {
  implied: nothingImplied,
  state: () => undefined,
  select: () => undefined,
  range: () => ({ matches: [], last: undefined }),
  collections: () => [],
};

describe('transactions in an overlay', () => {
  it('are visible as long as they are in it, after any number of additions and removals', () => {
    const overlay = new Overlay(nothing, new Map());
    const together = 40;
    const idOf = (number: number) => `d${number % 100}`;
    for (let number = 1; number <= 1_000; number++) {
      overlay.add(staged(number, idOf(number)));
      const gone = number - together;
      if (gone < 1) continue;
      overlay.remove(staged(gone, idOf(gone)));

      const { matches } = overlay.range({ collection: 'cars', after: '', upTo: undefined }, everything);
      const shown = new Map(matches.map(({ id, state }) => [id, documentValue(state).n]));
      const expected = Array.from({ length: together }, (_, at) => gone + 1 + at);
      expect(shown).toEqual(new Map(expected.map((n) => [idOf(n), n])));
      expect(overlay.state('cars', idOf(gone))).toBeUndefined();
    }
  });

  it('become part of the base one by one', () => {
    const overlay = new Overlay(nothing, new Map());
    for (const number of [1, 2, 3]) overlay.add(staged(number));
    expect(overlay.isLowest(staged(1))).toBe(true);
    overlay.sink(staged(1));
    expect(overlay.isLowest(staged(2))).toBe(true);
    expect([...overlay.keys()]).toEqual([['cars', 'vw']]);
    overlay.sink(staged(2));
    overlay.sink(staged(3));
    expect([...overlay.keys()]).toEqual([]);
  });
});
