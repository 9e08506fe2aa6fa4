import { expect, it } from 'vitest';
import { Inside, TestSite, write } from '../sync/inside.ts';

it('an open view of staging does not see a journaled transaction that is revealed later', () => {
  const { state } = new Inside(new TestSite());
  using view = state.staging.views.open('');

  state.journal(write('a.aaaaaaaa', 1), false);

  expect([view.get('cars', 'vw'), view.count('cars')]).toEqual([undefined, 0]);
  expect(state.staging.reader.count('cars')).toBe(1);
});
