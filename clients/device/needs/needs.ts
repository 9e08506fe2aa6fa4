/** V64. What a query needs of the sync, and the derived scopes that provide it. docs/internals/auto-sync.md */
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { type Each, splitEach } from '../../../resolvers/sync/each.ts';
import type { LoadedScope, Variables } from '../engine-types.ts';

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

export function needMetBy({ collection, where, orderBy = [], first }: LoadedScope): Need {
  const { each, rest } = splitEach(where);
  const family = familyName({ collection, path: each?.path, where: rest, orderBy: first ? orderBy : undefined });
  return { family, members: each?.values ?? [''], size: first ?? 0 };
}
