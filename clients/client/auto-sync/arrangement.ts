/**
 * Groups the needs of queries into scopes. Pure. A scope never grows, because a changed scope cannot resume from its
 * token. New members get a new scope, and small scopes are replaced by their union, whose load starts from their rows.
 *
 * Source: size-tiered compaction, as in log-structured merge trees.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { mebibyte } from '../../../common/limits/units.ts';
import type { LoadedScope } from '../../device/engine-types.ts';
import { entryOf } from '../../device/keyed.ts';
import { type FamilyName, type Member, type Need, needMetBy, partsOf } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import type { ScopeName } from '../rows/scopes.ts';
import { mostConditions, rangeOf } from './ranges.ts';

/** What one scope provides: some members of one family, or of several ranges. All have the same size. */
export type ScopeNeeds = readonly Need[];

/** A derived scope that the sync follows. */
export interface HeldScope {
  readonly name: ScopeName;
  readonly needs: ScopeNeeds;
  /** Undefined while the scope loads. */
  readonly key: string | undefined;
  readonly bytes: number;
}

export interface UsedScope extends HeldScope {
  /** The members that are needed, and that no better scope has. */
  readonly used: ScopeNeeds;
}

export interface MergeOptions {
  /** Whether the device is short of scopes, so that merging any two is worth a load. */
  readonly isCrowded: boolean;
  /** Whether different ranges may share a scope. */
  readonly combinesRanges: boolean;
}

/** So many small scopes of a group are merged. */
const mergedAtOnce = 6;

/** The server and the storage have both the union and its parts for a moment. */
const mostMerged = { windows: 250, windowRows: 15_000, bytes: 2 * mebibyte };

/** The same for all needs that can share a scope. */
export function groupOf(family: FamilyName, size: number, combinesRanges: boolean): string {
  const range = combinesRanges && size === 0 ? rangeOf(family) : undefined;
  return range?.shape ?? `${size} ${family}`;
}

export const needsOf = (scope: LoadedScope): ScopeNeeds => partsOf(scope).map(needMetBy);

export const memberCountOf = (needs: ScopeNeeds): number => needs.reduce((sum, { members }) => sum + members.length, 0);

const windowSizeOf = (needs: ScopeNeeds): number => needs[0]?.size ?? 0;

export function unionOf(needs: readonly Need[]): Needs {
  const union = new Needs();
  for (const need of needs) union.add(need);
  return union;
}

export const needsMetBy = (scopes: readonly HeldScope[]): Needs => unionOf(scopes.flatMap(({ needs }) => needs));

/** Keeps some members, and leaves out each family that has none left. */
export const withMembers = (needs: ScopeNeeds, isKept: (family: FamilyName, member: Member) => boolean): ScopeNeeds =>
  needs
    .map((need) => ({ ...need, members: need.members.filter((member) => isKept(need.family, member)) }))
    .filter(({ members }) => members.length > 0);

/** Collects members for one scope, and knows when the server would refuse it. */
class ScopeBuilder {
  readonly #needs = new Map<FamilyName, Need & { readonly members: Member[] }>();
  #members = 0;
  #conditions = 0;

  get needs(): ScopeNeeds {
    return [...this.#needs.values()];
  }

  /** @returns false, and adds nothing, if the scope is full */
  add(family: FamilyName, member: Member, size: number): boolean {
    const { conditions = 0, conditionsPerMember = 0 } = rangeOf(family) ?? {};
    const isNew = !this.#needs.has(family);
    const total = this.#conditions + conditionsPerMember + (isNew ? conditions : 0);
    const isCombined = this.#needs.size + Number(isNew) > 1;
    if (isCombined ? total > mostConditions : this.#members >= syncLimits.eachValues) return false;
    entryOf(this.#needs, family, () => ({ family, members: [], size })).members.push(member);
    this.#members += 1;
    this.#conditions = total;
    return true;
  }

  addAll(needs: ScopeNeeds): boolean {
    return needs.every(({ family, members, size }) => members.every((member) => this.add(family, member, size)));
  }
}

/** Among loaded scopes, a member belongs to the largest window, and then to the newest. @param held oldest first */
export function withUses(held: readonly HeldScope[], needed: Needs): readonly UsedScope[] {
  const taken = new Needs();
  const best = [...held].reverse().sort((a, b) => windowSizeOf(b.needs) - windowSizeOf(a.needs));
  return best.map((scope) => {
    const used = withMembers(scope.needs, (family, member) => needed.has(family, member) && !taken.has(family, member));
    if (scope.key !== undefined) for (const need of used) taken.add(need);
    return { ...scope, used };
  });
}

/** The new scopes for the needs that are not met yet. */
export function additions(met: Needs, needed: Needs, combinesRanges: boolean): readonly ScopeNeeds[] {
  const open = new Map<string, ScopeBuilder>();
  const added: ScopeBuilder[] = [];
  needed.each((family, member, size) => {
    if (met.has(family, member, size)) return;
    const group = groupOf(family, size, combinesRanges);
    if (open.get(group)?.add(family, member, size)) return;
    const builder = new ScopeBuilder();
    builder.add(family, member, size);
    open.set(group, builder);
    added.push(builder);
  });
  return added.map(({ needs }) => needs);
}

/** The unions that are worth their load, and the used rest of each scope that is mostly unused. */
export function* replacements(scopes: readonly UsedScope[], options: MergeOptions): Generator<ScopeNeeds> {
  const groups = new Map<string, UsedScope[]>();
  for (const scope of scopes) {
    const [first, second] = scope.used;
    const combines = options.combinesRanges || second !== undefined;
    if (first) entryOf(groups, groupOf(first.family, first.size, combines), () => []).push(scope);
  }
  for (const group of groups.values()) {
    const union = new ScopeBuilder();
    for (const { used } of partsToMerge(group, options.isCrowded)) union.addAll(used);
    if (union.needs.length > 0) yield union.needs;
    yield* group.filter(isMostlyUnused).map(({ used }) => used);
  }
}

const isMostlyUnused = ({ needs, used }: UsedScope): boolean =>
  memberCountOf(needs) > 2 * memberCountOf(used) + mergedAtOnce;

/**
 * The smallest scopes of a group, or none if their union is not worth its load. No part is larger than the others
 * together, so each member is merged only a logarithmic number of times.
 */
function partsToMerge(group: readonly UsedScope[], isCrowded: boolean): readonly UsedScope[] {
  const fewest = isCrowded ? 2 : mergedAtOnce;
  const sorted = group.map((scope) => ({ scope, count: memberCountOf(scope.used) })).sort((a, b) => a.count - b.count);
  const union = new ScopeBuilder();
  const parts: UsedScope[] = [];
  const total = { members: 0, bytes: 0, largest: 0 };
  for (const { scope, count } of group.length < fewest ? [] : sorted) {
    if (parts.length >= fewest && count > total.members) break;
    if (isTooLarge(total.members + count, windowSizeOf(scope.needs), total.bytes + scope.bytes)) break;
    if (!union.addAll(scope.used)) break;
    parts.push(scope);
    total.members += count;
    total.bytes += scope.bytes;
    total.largest = count;
  }
  const isBalanced = isCrowded || 2 * total.largest <= total.members;
  return parts.length >= fewest && isBalanced ? parts : [];
}

const isTooLarge = (members: number, size: number, bytes: number): boolean =>
  bytes > mostMerged.bytes || (size > 0 && members > mostMerged.windows) || members * size > mostMerged.windowRows;
