/**
 * The operations of a backdated write list the dots that they drop (M29).
 *
 * Known limit: they can list only entries that the replica has. If a transaction that had removed a value turns out to
 * be void, the value comes back, although the backdated write had seen it. No data is lost.
 */
import { partitionPoint } from '../values/binary-search.ts';
import type { DotName, WireOperation } from './delta.ts';

/** By origin, then by number. */
export function compareDots(a: DotName, b: DotName): number {
  if (a.origin !== b.origin) return a.origin < b.origin ? -1 : 1;
  return a.number - b.number;
}

export const isSameDot = (a: DotName, b: DotName): boolean => compareDots(a, b) === 0;

/** @param dots in the order of `compareDots` */
export function isAmong(dots: readonly DotName[], dot: DotName): boolean {
  const found = dots[partitionPoint(0, dots.length, (index) => compareDots(dots[index] ?? dot, dot) < 0)];
  return found !== undefined && compareDots(found, dot) === 0;
}

/** In the order of `compareDots`, each once. Keeps nothing of the entries that the dots may be part of. */
export function distinctDots(dots: readonly DotName[]): readonly DotName[] {
  const distinct: DotName[] = [];
  for (const dot of [...dots].sort(compareDots)) {
    const last = distinct.at(-1);
    if (last === undefined || compareDots(last, dot) !== 0) distinct.push({ origin: dot.origin, number: dot.number });
  }
  return distinct;
}

/** The spread comes last: V8 gives an object a shape of its own if it gains a key after one. */
export const naming = (observed: readonly DotName[], ordinary: WireOperation): WireOperation => ({
  observed,
  ...ordinary,
});
