/**
 * Purges erased values from the separators of an index. The entries of a branch only separate the pages below it, so
 * they outlast the deleted entries from which they were copied.
 */
import type { IndexPage } from '../../codec/index-codec.ts';
import { belowOf, entryIn, pageAt, placeAfter } from './index-pages.ts';
import { compareEntries, type IndexEntry } from './sorted-index.ts';

/** The way from the root to the leaf of an entry. */
export interface Descent {
  /** Undefined for the first leaf. */
  readonly to: IndexEntry | undefined;
  /** Where the next descent goes; undefined after the last. */
  next?: IndexEntry;
}

type Pages = Readonly<Record<'get' | 'own', (page: number) => IndexPage>>;

export const after = ({ next }: Descent): Descent | undefined => next && { to: next };

export function childOn(descent: Descent, branch: IndexPage): number {
  const child = descent.to ? placeAfter(branch, descent.to, 1) - 1 : 0;
  if (child + 1 < branch.ids.length) descent.next = entryIn(branch, child + 1);
  return child;
}

/** Gives each branch on the way the lowest entries that are stored below it. */
export function renewSeparators(pages: Pages, number: number, descent: Descent): void {
  if (pages.get(number).below === undefined) return;
  const branch = pages.own(number);
  for (const child of branch.ids.keys()) {
    const { id, key } = lowestBelow(pages, branch, child);
    branch.ids[child] = id;
    if (branch.keys) branch.keys[child] = key;
  }
  const below = belowOf(branch);
  if (pages.get(pageAt(below, 0)).below) renewSeparators(pages, pageAt(below, childOn(descent, branch)), descent);
}

function lowestBelow(pages: Pages, branch: IndexPage, child: number): IndexEntry {
  const below = belowOf(branch);
  const page = pages.get(pageAt(below, child));
  const lowest = page.below ? lowestBelow(pages, page, 0) : entryIn(page, 0);
  const [waiting] = below.buffers[child] ?? [];
  return waiting && compareEntries(waiting, lowest) < 0 ? waiting : lowest;
}
