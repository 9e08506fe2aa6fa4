/** V64. What a query needs of the sync, and the derived scopes that provide it. docs/internals/auto-sync.md */
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { type Each, splitEach } from '../../resolvers/sync/each.ts';
import type { LoadedScope, Variables } from '../engine-types.ts';
import { entryOf } from '../keyed.ts';

/** Reads that differ in at most one value, such as the latest messages of any chat. */
export interface Family {
  readonly collection: string;
  /** Where the typed filter has that value. */
  readonly path?: Each['path'] | undefined;
  /** The other conditions. */
  readonly where?: Variables | undefined;
  /** Set for windows, if only to an empty list. */
  readonly orderBy?: readonly Variables[] | undefined;
}

/** A family as canonical JSON. */
export type FamilyName = string;

/** The value of one read. A family without a path has only the empty text. */
export type Member = Each['values'][number];

/** Members of a family, as one derived scope has them. */
export interface Need {
  readonly family: FamilyName;
  readonly members: readonly Member[];
  /** Of each member's window; 0 for all matches. */
  readonly size: number;
}

export const familyName = ({ collection, path, where, orderBy }: Family): FamilyName =>
  canonicalJson({
    collection,
    ...(path && { path }),
    ...(where && Object.keys(where).length > 0 && { where }),
    ...(orderBy && { orderBy }),
  });

const idFamilies = new Map<string, FamilyName>();

export const needOfIds = (collection: string, members: readonly string[]): Need => ({
  family: entryOf(idFamilies, collection, () => familyName({ collection, path: ['_id', 'eq'] })),
  members,
  size: 0,
});

export function needMetBy({ collection, where, orderBy = [], first }: LoadedScope): Need {
  const { each, rest } = splitEach(where);
  const family = familyName({ collection, path: each?.path, where: rest, orderBy: first ? orderBy : undefined });
  return { family, members: each?.values ?? [''], size: first ?? 0 };
}

export function scopeFor({ family, members, size }: Need): LoadedScope {
  const { collection, path, where, orderBy }: Family = JSON.parse(family);
  const each = path && { $each: { path, values: members } };
  return { collection, where: { ...where, ...each }, orderBy, first: size || undefined, isDerived: true };
}

/** A union of needs. Of two windows of one member, the larger counts. */
export class Needs {
  /** The size of each member. */
  readonly families = new Map<FamilyName, Map<Member, number>>();

  add({ family, members, size }: Need): void {
    for (const member of members) this.addMember(family, member, size);
  }

  addMember(family: FamilyName, member: Member, size: number): void {
    const sizes = entryOf(this.families, family, () => new Map());
    sizes.set(member, Math.max(size, sizes.get(member) ?? 0));
  }

  addAll(others: Needs): void {
    others.each((family, member, size) => this.addMember(family, member, size));
  }

  sizeOf(family: FamilyName, member: Member): number | undefined {
    return this.families.get(family)?.get(member);
  }

  has(family: FamilyName, member: Member, size = 0): boolean {
    return (this.sizeOf(family, member) ?? -1) >= size;
  }

  hasAll(others: Needs): boolean {
    return !others.some((family, member, size) => !this.has(family, member, size));
  }

  each(take: (family: FamilyName, member: Member, size: number) => void): void {
    for (const [family, sizes] of this.families) for (const [member, size] of sizes) take(family, member, size);
  }

  some(holds: (family: FamilyName, member: Member, size: number) => boolean): boolean {
    for (const [family, sizes] of this.families)
      for (const [member, size] of sizes) if (holds(family, member, size)) return true;
    return false;
  }
}
