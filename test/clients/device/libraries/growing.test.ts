/** A first page that keeps its rows, against a list in memory. */
import { parse, print } from 'graphql';
import { describe, expect, it } from 'vitest';
import { GrowingList } from '../../../../clients/libraries/growing-list.ts';
import { resized, sizesOf } from '../../../../clients/libraries/sizes.ts';
import { libraryLimits } from '../../../../common/limits/libraries.ts';
import { scaled, seed } from '../../../seed.ts';
import { Random } from '../../../simulation/random.ts';

const size = { key: 'list', argument: 'first', count: 3 };
const range = (from: number, to: number) => Array.from({ length: from - to + 1 }, (_, at) => from - at);

describe.each([
  ['newest', (rows: number[]) => rows],
  ['oldest', (rows: number[]) => rows.toReversed()],
])('a first page with its %s row first', (_, arranged) => {
  /** @param most the server refuses a larger size */
  function openList(most = Infinity) {
    const ranks = new Set(range(100, 1));
    const top = (count: number) => [...ranks].sort((one, other) => other - one).slice(0, count);
    const answer = (count: number) => (count > most ? undefined : { list: arranged(top(count)).map((id) => ({ id })) });
    const list = new GrowingList(size, answer(size.count));
    function shown(meanwhile = () => {}): number[] {
      if (list.take(answer(list.count))) meanwhile();
      while (list.take(answer(list.count)));
      return top(list.count);
    }
    return { ranks, shown };
  }

  it('keeps its rows if more new rows come than it had, and further ones during the search', () => {
    const { ranks, shown } = openList();

    for (const rank of range(105, 101)) ranks.add(rank);
    expect(shown()).toEqual(range(105, 98));
    ranks.add(106);

    expect(shown(() => ranks.add(107))).toEqual(range(107, 98));
  });

  it('does not grow by a removal', () => {
    const { ranks, shown } = openList();

    ranks.delete(100);
    expect(shown()).toEqual([99, 98, 97]);
    ranks.delete(97);

    expect(shown()).toEqual([99, 98, 96]);
  });

  it.each([
    ["the server's", 5, 5],
    ['its own', Infinity, size.count + libraryLimits.addedRows],
  ])('lets rows go at %s limit', (_, most, length) => {
    const { ranks, shown } = openList(most);

    for (let rank = 101; rank <= 101 + length; rank += 1) {
      ranks.add(rank);
      shown();
    }

    expect(shown()).toHaveLength(length);
  });

  it('loses no row under random changes', () => {
    const random = new Random(seed);
    for (let story = 0; story < scaled(50); story += 1) {
      const { ranks, shown } = openList();
      let before = shown();
      for (let step = 1; step <= 20; step += 1) {
        for (const part of [1, 2]) {
          if (random.pick([true, true, false])) ranks.add(100 + 2 * step + part);
          else ranks.delete(random.pick(before));
        }

        const after = shown();
        expect(after).toEqual(expect.arrayContaining(before.filter((rank) => ranks.has(rank))));
        before = after;
      }
    }
  });
});

it.each([
  ['query ($n: Int) { list(first: $n) { id } }', 'query ($n: Int) { list(first: $n) { id } }', 4],
  ['query ($n: Int) { list(first: 3) { id } }', 'query ($n: Int) { list(first: 4) { id } }', 3],
  [
    'query ($n: Int) { list(first: $n) { id } other(first: $n) { id } }',
    'query ($n: Int) { list(first: 4) { id } other(first: $n) { id } }',
    3,
  ],
])('changes only the size of one list in %s', (text, expected, n) => {
  const { document, variables } = resized({ document: parse(text), variables: { n: 3 } }, size, 4);

  expect([print(document), variables]).toEqual([print(parse(expected)), { n }]);
});

it('leaves numbered pages their size', () => {
  expect(sizesOf({ document: parse('{ list(page: 1, perPage: 3) { id } }'), variables: {} })).toEqual([]);
});
