/** V68. Which kept queries fit the budget. Pure. */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { entryOf } from '../../device/keyed.ts';
import type { FamilyName, Member, Need } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { groupOf, type HeldScope, needsMetBy } from './arrangement.ts';
import type { Budget } from './options.ts';

export interface Candidate {
  readonly key: string;
  /** The same for queries that differ only in their values. */
  readonly outline: string;
  readonly usedAt: number;
  readonly isInUse: boolean;
  readonly needs: Needs;
  /** What is stored for this query alone. */
  readonly bytes: number;
}

export interface Admission {
  /** The most important first. */
  readonly admitted: readonly Candidate[];
  readonly needs: Needs;
}

/** The rest of each limit is for scopes that are loading, and for members that are no longer needed. */
const admittedShare = 0.8;

/** A family may have several scopes until they are merged. */
const admittedShareOfScopes = 0.6;

class Cost {
  bytes = 0;
  members = 0;
  windows = 0;
  windowRows = 0;

  addMembers(count: number, size: number): void {
    this.members += count;
    this.windows += size > 0 ? count : 0;
    this.windowRows += count * size;
  }

  exceeds({ bytes }: Budget, share: number): boolean {
    const limits = { ...autoSyncLimits, bytes };
    return (['bytes', 'members', 'windows', 'windowRows'] as const).some((name) => this[name] > share * limits[name]);
  }
}

/** @param otherBytes those of the queries themselves */
export function exceedsBudget(
  scopes: readonly (Need & { readonly bytes?: number })[],
  otherBytes: number,
  budget: Budget,
): boolean {
  const cost = new Cost();
  cost.bytes = otherBytes;
  for (const { members, size, bytes = 0 } of scopes) {
    cost.addMembers(members.length, size);
    cost.bytes += bytes;
  }
  return cost.exceeds(budget, 1);
}

/** A query that does not fit is passed over, so it pushes out no other. @param room for so many scopes */
export function admit(all: readonly Candidate[], held: readonly HeldScope[], budget: Budget, room: number): Admission {
  const bytes = bytesOfMembers(held);
  const met = needsMetBy(held);
  const admitted: Candidate[] = [];
  const needs = new Needs();
  const groups = new Set<string>();
  let total = new Cost();
  for (const candidate of ranked(all, budget)) {
    const cost = Object.assign(new Cost(), total);
    const added = new Set<string>();
    cost.bytes += candidate.bytes;
    candidate.needs.each((family, member, least) => {
      // A window keeps the size that it has grown to.
      const grown = (needed: number) => Math.max(needed, met.sizeOf(family, member) ?? 0);
      const size = grown(least);
      const former = needs.sizeOf(family, member);
      if (former !== undefined && grown(former) >= size) return;
      if (former === undefined) cost.bytes += bytes.get(family)?.get(member) ?? 0;
      else cost.addMembers(-1, grown(former));
      cost.addMembers(1, size);
      if (!groups.has(groupOf({ family, size }))) added.add(groupOf({ family, size }));
    });
    const hasRoom = groups.size + added.size <= Math.ceil(admittedShareOfScopes * room);
    if (!hasRoom || admitted.length >= budget.queries || cost.exceeds(budget, admittedShare)) continue;
    admitted.push(candidate);
    needs.addAll(candidate.needs);
    for (const group of added) groups.add(group);
    total = cost;
  }
  return { admitted, needs };
}

/** The members of a scope count alike. */
function bytesOfMembers(held: readonly HeldScope[]): ReadonlyMap<FamilyName, ReadonlyMap<Member, number>> {
  const families = new Map<FamilyName, Map<Member, number>>();
  for (const { family, members, bytes } of held) {
    const known = entryOf(families, family, () => new Map());
    for (const member of members) known.set(member, Math.max(bytes / members.length, known.get(member) ?? 0));
  }
  return families;
}

/** What the more recent queries of one outline need. */
class Outline {
  readonly needs = new Needs();
  variants = 0;
  textFilters = 0;
}

/** Of a small budget, the variants of one query take no more. */
const variantShare = 0.1;

const filtersText = (family: FamilyName): boolean => /"(contains|startsWith)":"/.test(family);

/**
 * V69. Queries in use come first, and then the most recently used. A query that reads a further member, such as another
 *      chat, is a screen. Any other is a variant, such as a filter for one keystroke, and only a few keep their rank.
 */
function ranked(candidates: readonly Candidate[], { queries }: Budget): readonly Candidate[] {
  const variants = Math.min(autoSyncLimits.variants, Math.ceil(variantShare * queries));
  const recent = [...candidates].sort((a, b) => Number(b.isInUse) - Number(a.isInUse) || b.usedAt - a.usedAt);
  const outlines = new Map<string, Outline>();
  const front: Candidate[] = [];
  const back: Candidate[] = [];
  for (const candidate of recent) {
    const outline = entryOf(outlines, candidate.outline, () => new Outline());
    const families = [...candidate.needs.families.keys()].filter((family) => !outline.needs.families.has(family));
    const isScreen = families.length === 0 && !outline.needs.hasAll(candidate.needs);
    const isRetyped = outline.variants > 0 && families.some(filtersText);
    outline.needs.addAll(candidate.needs);
    if (isRetyped) outline.textFilters += 1;
    else if (!isScreen) outline.variants += 1;
    const keepsRank = isScreen || (!isRetyped && outline.variants <= variants);
    if (candidate.isInUse || keepsRank) front.push(candidate);
    else if (!isRetyped || outline.textFilters <= autoSyncLimits.variants) back.push(candidate);
  }
  return [...front, ...back];
}
