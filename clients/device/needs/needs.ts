/**
 * What a query needs from the sync, and which needs a derived scope meets. A need has a family, such as "the newest
 * messages of one chat", a member, such as that chat's id, and the number of rows in its window.
 */
import { memoized } from '../../../common/memoized.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { type Each, splitEach } from '../../../resolvers/sync/each.ts';
import type { LoadedScope, Variables } from '../engine-types.ts';

/** The shape of reads that differ in at most one compared value, such as the latest messages of any chat. */
export interface Family {
  readonly collection: string;
  /** Where the typed filter has that value. */
  readonly path?: Each['path'] | undefined;
  /** The conditions that all these reads share. */
  readonly where?: Variables | undefined;
  /** Set for windows, if only to an empty list. */
  readonly orderBy?: readonly Variables[] | undefined;
}

/** A family as canonical JSON. */
export type FamilyName = string;

/** The compared value of one read, such as a chat's id. A family without a path has only the empty string. */
export type Member = Each['values'][number];

/** One shape of reads, and the values for which it is synced. */
export interface Need {
  readonly family: FamilyName;
  readonly members: readonly Member[];
  /** The number of rows in each member's window, or 0 for all matches. */
  readonly size: number;
}

/** One need within a combined scope: the family's conditions, and an equality for each member if it has a path. */
export interface Alternative {
  readonly and: readonly [shared: Variables, members?: { readonly or: readonly Variables[] }];
}

export const familyName = ({ collection, path, where, orderBy }: Family): FamilyName =>
  canonicalJson({
    collection,
    ...(path && { path }),
    ...(where && Object.keys(where).length > 0 && { where }),
    ...(orderBy && { orderBy }),
  });

/** @param scope one of `partsOf` */
export const needMetBy = memoized(({ collection, where, orderBy = [], first }: LoadedScope): Need => {
  const { each, rest } = splitEach(where);
  const family = familyName({ collection, path: each?.path, where: rest, orderBy: first ? orderBy : undefined });
  return { family, members: each?.values ?? [''], size: first ?? 0 };
});

/**
 * Splits a combined scope into one scope for each family. Any other scope is its own only part.
 * A combined scope has the filter `{ and: [{ or: alternatives }] }`. Servers take that as an ordinary
 * filter, and no other derived scope has an `and` with a single operand.
 */
export const partsOf = memoized((scope: LoadedScope): readonly LoadedScope[] => {
  const and = scope.isDerived && scope.where?.and;
  if (!Array.isArray(and) || and.length !== 1) return [scope];
  const alternatives: readonly Alternative[] = and[0].or;
  return alternatives.map(({ and: [shared, members] }) => {
    const equalities = members?.or.map((condition) => equalityIn(condition));
    const each = equalities && { path: equalities[0]?.path, values: equalities.map(({ value }) => value) };
    return { ...scope, where: { ...shared, ...(each && { $each: each }) } };
  });
});

/** Finds the only value in a typed condition such as `{ chatId: { eq: 'c1' } }`. */
function equalityIn(value: unknown, path: readonly string[] = []): { path: readonly string[]; value: unknown } {
  const [entry] = typeof value === 'object' ? Object.entries(value ?? {}) : [];
  return entry ? equalityIn(entry[1], [...path, entry[0]]) : { path, value };
}
