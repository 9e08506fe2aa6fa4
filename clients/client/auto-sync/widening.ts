/**
 * Lets many pages of ranges share a scope. A page needs a window, and windows of different ranges cannot share
 * one. But all matches of a range answer its page too, and those can. So a device with many such pages syncs their
 * whole ranges. Pure.
 */
import type { FamilyName, Member } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import { needsOf } from './arrangement.ts';
import { rangeOf } from './ranges.ts';
import type { Candidate } from './ranking.ts';

/** Whether some scopes meet all needs of a query. A whole range meets the need for any window of it. */
export const meetsAll = (met: Needs, needs: Needs): boolean =>
  !needs.some((family, member, size) => !met.has(family, member, size) && !hasWhole(met, family, member));

function hasWhole(met: Needs, family: FamilyName, member: Member): boolean {
  const range = rangeOf(family);
  return range !== undefined && met.has(range.whole, member);
}

/** The numbers of different ranges that some queries need: in all, and as windows. */
export function countRanges(candidates: readonly Candidate[]): { readonly all: number; readonly windows: number } {
  const all = new Set<FamilyName>();
  const windows = new Set<FamilyName>();
  for (const { needs } of candidates)
    for (const family of needs.families.keys()) {
      const range = rangeOf(family);
      if (range) all.add(family);
      if (range && range.whole !== family) windows.add(family);
    }
  return { all: all.size, windows: windows.size };
}

export class Widening {
  readonly #held: Needs;
  /** The loaded windows that have all their matches. */
  readonly #complete = new Needs();

  /** @param held what the followed scopes provide, loaded or not */
  constructor(held: Needs, loaded: readonly KeyedScope[]) {
    this.#held = held;
    for (const scope of loaded.filter(({ isDerived, first, edge }) => isDerived && first && edge === undefined))
      for (const need of needsOf(scope))
        this.#complete.add({ ...need, members: need.members.filter((_, place) => scope.edges?.[place] === undefined) });
  }

  /** @returns the same object if the query keeps all its windows */
  apply(candidate: Candidate): Candidate {
    const needs = new Needs();
    let hasWidened = false;
    candidate.needs.each((family, member, size) => {
      const whole = size > 0 ? this.#wholeFor(candidate, family, member) : undefined;
      hasWidened ||= whole !== undefined;
      needs.addMember(whole ?? family, member, whole ? 0 : size);
    });
    return hasWidened ? { ...candidate, needs } : candidate;
  }

  #wholeFor({ standing }: Candidate, family: FamilyName, member: Member): FamilyName | undefined {
    const range = rangeOf(family);
    if (range === undefined) return undefined;
    const costsNoRows = this.#held.has(range.whole, member) || this.#complete.has(family, member);
    // Only a preload is worth a download of unknown size, and a range that is open at one end may be all history.
    const isWorthRows = standing !== 'visited' && range.isClosed && !this.#held.has(family, member);
    return costsNoRows || isWorthRows ? range.whole : undefined;
  }
}
