/**
 * Heaviest increasing subsequence: the part of a permutation that can stay in place while the rest moves.
 * Source: the greatest sum below each value, from a binary indexed tree: Fenwick, A New Data Structure for Cumulative
 * Frequency Tables (1994).
 */
import { partitionPoint } from '../../values/binary-search.ts';

/** An increasing subsequence, as a list from its last index backwards. */
interface Run {
  readonly index: number;
  readonly weight: number;
  readonly before: Run | undefined;
}

const weightOf = (run: Run | undefined): number => run?.weight ?? 0;

/**
 * @param values all different
 * @param weights one per value, above 0; their sum must be exact as a double
 * @returns 1 at each index that belongs to the subsequence; O(n log n)
 */
export function longestIncreasing(values: Int32Array, weights: Float64Array): Uint8Array {
  const rising = values.slice().sort();
  /** The heaviest runs, by the rank of their last values. */
  const tree = Array<Run | undefined>(values.length + 1);
  const heaviestBelow = (rank: number): Run | undefined => {
    let heaviest: Run | undefined;
    for (let node = rank; node > 0; node -= node & -node)
      if (weightOf(tree[node]) > weightOf(heaviest)) heaviest = tree[node];
    return heaviest;
  };
  values.forEach((value, index) => {
    const rank = partitionPoint(0, rising.length, (at) => (rising[at] ?? 0) < value);
    const before = heaviestBelow(rank);
    const run = { index, weight: weightOf(before) + (weights[index] ?? 0), before };
    for (let node = rank + 1; node < tree.length; node += node & -node)
      if (run.weight > weightOf(tree[node])) tree[node] = run;
  });
  const kept = new Uint8Array(values.length);
  for (let run = heaviestBelow(values.length); run !== undefined; run = run.before) kept[run.index] = 1;
  return kept;
}
