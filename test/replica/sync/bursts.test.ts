import { describe, expect, it } from 'vitest';
import { indexLimits } from '../../../common/limits/indexes.ts';
import { Bursts } from '../../../replica/sync/bursts.ts';

const { least, most, perTick } = indexLimits.burst;

function collectionOf(documents: number) {
  const state = { documents, isAsked: false, isDeferred: false };
  const bursts = new Bursts({
    countOf: () => state.documents,
    defer: () => Object.assign(state, { isDeferred: true }),
    resume: () => Object.assign(state, { isDeferred: false }),
    takeAsked() {
      const { isAsked } = state;
      state.isAsked = false;
      return isAsked;
    },
  });
  /** @returns whether the indexes are deferred after the next tick */
  const add = (count: number): boolean => {
    for (let left = count; left > 0; left -= 1) {
      state.documents += 1;
      bursts.add('cars');
    }
    bursts.tick();
    return state.isDeferred;
  };
  return { state, add };
}

describe('indexes are deferred', () => {
  it('from the least size of a burst until it slows down', () => {
    const { add } = collectionOf(0);
    expect([least - 1, perTick, perTick - 1, perTick].map(add)).toEqual([false, true, false, false]);
  });

  it('not for a small part of a large collection', () => {
    const { add } = collectionOf(20 * least);
    expect([4 * least, least].map(add)).toEqual([false, true]);
  });

  it('not for slow writes, however many', () => {
    const { add } = collectionOf(0);
    expect(Array.from({ length: 100 }, () => add(perTick - 1))).not.toContain(true);
  });

  it('not while somebody asks for them', () => {
    const { state, add } = collectionOf(0);
    expect(add(least)).toBe(true);
    for (let tick = 0; tick < 10; tick += 1) {
      state.isAsked = true;
      expect(add(perTick)).toBe(false);
      expect(add(least / 2)).toBe(false);
    }
  });

  it('not for ever', () => {
    const { add } = collectionOf(0);
    expect([least, most].map(add)).toEqual([true, false]);
  });
});
