/**
 * V67. Puts needs into scopes. A scope never changes at the server: new members get a new scope, and small scopes are
 *      replaced by their union, which begins with their rows (V38). Pure.
 * Source: size-tiered compaction, as in log-structured merge trees.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { mebibyte } from '../../../common/limits/units.ts';
import { entryOf } from '../../device/keyed.ts';
import type { Member, Need } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import type { ScopeName } from '../rows/scopes.ts';

/** A derived scope that the sync follows. */
export interface HeldScope extends Need {
  readonly name: ScopeName;
  /** Undefined while the scope loads. */
  readonly key: string | undefined;
  readonly bytes: number;
}

export interface UsedScope extends HeldScope {
  /** The members that are needed, and that no better scope has. */
  readonly used: readonly Member[];
}

/** So many small scopes of a family are merged. */
const mergedAtOnce = 6;

/** The server and the storage have both the union and its parts for a moment. */
const mostMerged = { windows: 250, windowRows: 15_000, bytes: 2 * mebibyte };

/** The same for needs that can share a scope. */
export const groupOf = ({ family, size }: Pick<Need, 'family' | 'size'>): string => `${size} ${family}`;

export function needsMetBy(scopes: readonly Need[]): Needs {
  const met = new Needs();
  for (const scope of scopes) met.add(scope);
  return met;
}

/** Among loaded scopes, a member belongs to the largest window, and then to the newest. @param held oldest first */
export function withUses(held: readonly HeldScope[], needs: Needs): readonly UsedScope[] {
  const taken = new Needs();
  const best = [...held].reverse().sort((a, b) => b.size - a.size);
  return best.map((scope) => {
    const { family, members, key } = scope;
    const used = members.filter((member) => needs.has(family, member) && !taken.has(family, member));
    if (key !== undefined) taken.add({ ...scope, members: used });
    return { ...scope, used };
  });
}

/** The scopes for the needs that no held scope meets. */
export function additions(held: readonly Need[], needs: Needs): readonly Need[] {
  const met = needsMetBy(held);
  const open = new Map<string, Member[]>();
  const added: Need[] = [];
  needs.each((family, member, size) => {
    if (met.has(family, member, size)) return;
    const group = groupOf({ family, size });
    const members = entryOf(open, group, () => []);
    if (members.push(member) === 1) added.push({ family, members, size });
    if (members.length === syncLimits.eachValues) open.delete(group);
  });
  return added;
}

/**
 * The unions that are worth their load, and the rest of each scope that is mostly unused.
 * @param isCrowded whether the device is short of scopes, so that any two are worth it
 */
export function* replacements(scopes: readonly UsedScope[], isCrowded: boolean): Generator<Need> {
  const groups = new Map<string, UsedScope[]>();
  for (const scope of scopes) if (scope.used.length > 0) entryOf(groups, groupOf(scope), () => []).push(scope);
  for (const group of groups.values()) {
    const parts = smallestOf(group, isCrowded);
    const [first] = parts;
    if (first && parts.length >= (isCrowded ? 2 : mergedAtOnce))
      yield { family: first.family, members: parts.flatMap(({ used }) => used), size: first.size };
    for (const { family, members, used, size } of group)
      if (members.length > 2 * used.length + mergedAtOnce) yield { family, members: used, size };
  }
}

/** A part is at most as large as the smaller parts together, so a member is merged a logarithmic number of times. */
function smallestOf(group: readonly UsedScope[], isCrowded: boolean): readonly UsedScope[] {
  const sorted = [...group].sort((a, b) => a.used.length - b.used.length);
  const parts: UsedScope[] = [];
  let members = 0;
  let bytes = 0;
  for (const scope of sorted) {
    const { length } = scope.used;
    const isEnough = parts.length >= (isCrowded ? 2 : mergedAtOnce) && length > members;
    members += length;
    bytes += scope.bytes;
    if (isEnough || members > (scope.size > 0 ? mostMerged.windows : syncLimits.eachValues)) break;
    if (bytes > mostMerged.bytes || members * scope.size > mostMerged.windowRows) break;
    parts.push(scope);
  }
  const largest = parts.at(-1)?.used.length ?? 0;
  const isLopsided = 2 * largest > parts.reduce((sum, { used }) => sum + used.length, 0);
  return isLopsided && !isCrowded ? [] : parts;
}
