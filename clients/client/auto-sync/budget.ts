/** Decides which kept queries fit the budget. Pure. */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { entryOf } from '../../device/keyed.ts';
import type { FamilyName, Member } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { groupOf, type HeldScope, memberCountOf, needsMetBy, type ScopeNeeds } from './arrangement.ts';
import type { Budget } from './options.ts';
import { mostConditions, rangeOf } from './ranges.ts';
import type { Candidate } from './ranking.ts';

const limitNames = ['queries', 'bytes', 'members', 'windows', 'windowRows', 'scopes'] as const;

export type Limit = (typeof limitNames)[number];

type Amounts = Record<Limit, number>;

export interface Admission {
  /** The most important first. */
  readonly admitted: readonly Candidate[];
  readonly needs: Needs;
  /** By the key of a query that was passed over, the limit that it would exceed. */
  readonly exceeded: ReadonlyMap<string, Limit>;
}

/**
 * The shares of a limit up to which queries are admitted.
 * - `usual` leaves room for scopes that are loading, and for members that are no longer needed.
 * - `preloaded` is higher, so that a preload which has only just fitted does not leave when it gains a row.
 * - `visits` is theirs even if preloads have taken the usual share, or the app's first screen would not open offline.
 */
const shares = { usual: 0.8, preloaded: 0.85, visits: 0.1 };

/** A group may have several scopes until they are merged. So of 100 scopes, the usual share admits 60 groups. */
const groupsPerScope = 0.75;

const nothing = (): Amounts => ({ queries: 0, bytes: 0, members: 0, windows: 0, windowRows: 0, scopes: 0 });

function addMembers(cost: Amounts, count: number, size: number): void {
  cost.members += count;
  cost.windows += size > 0 ? count : 0;
  cost.windowRows += count * size;
}

/** Whether the scopes exceed a whole limit. @param otherBytes those of the queries themselves */
export function exceedsBudget(
  scopes: readonly { readonly needs: ScopeNeeds; readonly bytes: number }[],
  otherBytes: number,
  budget: Budget,
): boolean {
  const cost = { ...nothing(), bytes: otherBytes };
  for (const { needs, bytes } of scopes) {
    addMembers(cost, memberCountOf(needs), needs[0]?.size ?? 0);
    cost.bytes += bytes;
  }
  const limits = { ...autoSyncLimits, ...budget };
  return limitNames.some((name) => name !== 'scopes' && cost[name] > limits[name]);
}

/** Prices queries by the scopes that the device holds. */
export class Admissions {
  readonly #budget: Budget;
  readonly #room: number;
  readonly #combinesRanges: boolean;
  readonly #met: Needs;
  readonly #bytes = new Map<FamilyName, Map<Member, number>>();

  /** @param room the number of scopes that the declared ones leave */
  constructor(held: readonly HeldScope[], budget: Budget, room: number, combinesRanges: boolean) {
    this.#budget = budget;
    this.#room = room;
    this.#combinesRanges = combinesRanges;
    this.#met = needsMetBy(held);
    // The store knows only the bytes of a whole scope, so its members count alike.
    for (const { needs, bytes } of held) {
      const each = bytes / memberCountOf(needs);
      for (const { family, members } of needs) {
        const known = entryOf(this.#bytes, family, () => new Map());
        for (const member of members) known.set(member, Math.max(each, known.get(member) ?? 0));
      }
    }
  }

  /** A query that does not fit is passed over, so it pushes out no other. @param ranked the most important first */
  admit(ranked: readonly Candidate[]): Admission {
    const usual = this.#limitsAt(shares.usual);
    const preloaded = this.#limitsAt(shares.preloaded);
    const reserved = this.#limitsAt(shares.visits);
    // The number of preloads never keeps a mounted screen off the device.
    const reservedInUse = { ...reserved, queries: usual.queries };
    const admitted: Candidate[] = [];
    const exceeded = new Map<string, Limit>();
    const needs = new Needs();
    const groups = new Set<string>();
    const total = nothing();
    const ofVisits = nothing();
    for (const candidate of ranked) {
      const isVisit = candidate.standing === 'visited';
      const limits = isVisit || candidate.standing === 'pending' ? usual : preloaded;
      const { cost, newGroups } = this.#priceOf(candidate, needs, groups);
      const reserve = candidate.isInUse ? reservedInUse : reserved;
      const isReserved = (name: Limit) => isVisit && ofVisits[name] + cost[name] <= reserve[name];
      const limit = limitNames.find(
        (name) => cost[name] > 0 && total[name] + cost[name] > limits[name] && !isReserved(name),
      );
      if (limit !== undefined) {
        exceeded.set(candidate.key, limit);
        continue;
      }
      admitted.push(candidate);
      needs.addAll(candidate.needs);
      for (const group of newGroups) groups.add(group);
      add(total, cost);
      if (isVisit) add(ofVisits, cost);
    }
    return { admitted, needs, exceeded };
  }

  #limitsAt(share: number): Amounts {
    const { members, windows, windowRows } = autoSyncLimits;
    const { bytes, queries } = this.#budget;
    const isReserve = share === shares.visits;
    return {
      // Queries are counted exactly, so they need no room to spare.
      queries: isReserve ? share * queries : queries,
      bytes: share * bytes,
      members: share * members,
      windows: share * windows,
      windowRows: share * windowRows,
      scopes: Math[isReserve ? 'floor' : 'ceil'](share * (groupsPerScope * this.#room)),
    };
  }

  /** What a query costs beyond the needs and groups of those admitted before it. */
  #priceOf(candidate: Candidate, admitted: Needs, groups: ReadonlySet<string>) {
    const cost = { ...nothing(), queries: 1, bytes: candidate.bytes };
    const newGroups = new Set<string>();
    candidate.needs.each((family, member, needed) => {
      // A window keeps the size that it has grown to.
      const heldSize = this.#met.sizeOf(family, member) ?? 0;
      const size = Math.max(needed, heldSize);
      const former = admitted.sizeOf(family, member);
      if (former !== undefined && Math.max(former, heldSize) >= size) return;
      if (former === undefined) cost.bytes += this.#bytes.get(family)?.get(member) ?? 0;
      else addMembers(cost, -1, Math.max(former, heldSize));
      addMembers(cost, 1, size);
      const group = groupOf(family, size, this.#combinesRanges);
      if (!groups.has(group)) newGroups.add(group);
      cost.scopes += this.#shareOfScope(family, size, admitted);
    });
    cost.scopes += newGroups.size;
    return { cost, newGroups };
  }

  /** A group of ranges needs further scopes as its filters fill up. On average these are at least half full. */
  #shareOfScope(family: FamilyName, size: number, admitted: Needs): number {
    const range = this.#combinesRanges && size === 0 ? rangeOf(family) : undefined;
    return range && !admitted.families.has(family)
      ? (2 * (range.conditions + range.conditionsPerMember)) / mostConditions
      : 0;
  }
}

function add(sum: Amounts, cost: Amounts): void {
  for (const name of limitNames) sum[name] += cost[name];
}
