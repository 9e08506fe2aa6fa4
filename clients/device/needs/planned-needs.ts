/** Collects the needs of queries, and makes scopes of them. Only the planning of `autoSync` uses this file. */
import type { LoadedScope } from '../engine-types.ts';
import { entryOf } from '../keyed.ts';
import { type Family, type FamilyName, familyName, type Member, type Need } from './needs.ts';

const idFamilies = new Map<string, FamilyName>();

export const needOfIds = (collection: string, members: readonly string[]): Need => ({
  family: entryOf(idFamilies, collection, () => familyName({ collection, path: ['_id', 'eq'] })),
  members,
  size: 0,
});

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
