/**
 * Lets many ranges share one scope, as the days of a calendar or the tiles of a map must. Each range is a family
 * of its own, and a device has too few scopes to give one to each. Pure.
 */
import { queryLimits } from '../../../common/limits/queries.ts';
import { conditionOf } from '../../../resolvers/sync/each.ts';
import type { LoadedScope } from '../../device/engine-types.ts';
import { type Alternative, type Family, type FamilyName, familyName, type Need } from '../../device/needs/needs.ts';
import { scopeFor } from '../../device/needs/planned-needs.ts';

/** What the planner knows of a family whose filter has a range. */
export interface Range {
  /** The family without its values and its order. Only ranges of one shape share a scope. */
  readonly shape: string;
  /** The family that has all matches of the same filter. It is the family itself, unless that is one of windows. */
  readonly whole: FamilyName;
  /** Whether the range has both a lower and an upper bound. */
  readonly isClosed: boolean;
  /** The conditions that the family, and each of its members, add to a combined filter. */
  readonly conditions: number;
  readonly conditionsPerMember: number;
}

/** The server limits the nodes of a filter. Two of them enclose the combined ranges, and the rest are conditions. */
export const mostConditions = queryLimits.filterNodes - 2;

/** Each plan asks about all families. The cache starts over once it holds far more than a device can keep. */
const knownRanges = new Map<FamilyName, Range | undefined>();
const mostKnown = 20_000;

/** @returns undefined if the family's filter has no range */
export function rangeOf(name: FamilyName): Range | undefined {
  if (knownRanges.size >= mostKnown) knownRanges.clear();
  if (!knownRanges.has(name)) knownRanges.set(name, analyzed(JSON.parse(name)));
  return knownRanges.get(name);
}

function analyzed({ collection, path, where }: Family): Range | undefined {
  const keys = keysIn(where);
  const hasLower = keys.includes('gt') || keys.includes('gte');
  const hasUpper = keys.includes('lt') || keys.includes('lte');
  if (!hasLower && !hasUpper) return undefined;
  return {
    shape: JSON.stringify([collection, path, [...keys].sort()]),
    whole: familyName({ collection, path, where }),
    isClosed: hasLower && hasUpper,
    conditions: keys.length + 2,
    conditionsPerMember: path?.length ?? 0,
  };
}

/** The server counts at most one condition for each key of a typed filter. */
function keysIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(keysIn);
  return typeof value === 'object' ? Object.entries(value ?? {}).flatMap(([key, one]) => [key, ...keysIn(one)]) : [];
}

/** The scope that meets some needs. Several needs must be whole ranges of one shape. `partsOf` is the inverse. */
export function scopeMeeting(needs: readonly Need[]): LoadedScope {
  const [first = { collection: '' }] = needs.slice(0, 1).map(scopeFor);
  return needs.length > 1 ? { ...first, where: { and: [{ or: needs.map(alternativeOf) }] } } : first;
}

function alternativeOf({ family, members }: Need): Alternative {
  const { path, where = {} }: Family = JSON.parse(family);
  return { and: path ? [where, { or: members.map((member) => conditionOf(path, member)) }] : [where] };
}
