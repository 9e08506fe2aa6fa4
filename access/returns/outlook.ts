/**
 * An outlook is all that decides which documents a user's copy of a collection has. Two outlooks show where two users'
 * copies may differ, so that one user's first load can start from the other's rows.
 */
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import { sortStrings } from '../../replica/values/value.ts';
import type { Grant, GrantTurns } from '../audiences/grants.ts';
import type { Router } from '../audiences/router.ts';
import type { Viewer } from '../audiences/viewers.ts';
import { isPlain } from '../rule-filter.ts';
import { shortHash, textOf } from '../text.ts';

export interface Outlook {
  /** A hash of the filter, the form of the rules, and the claims that are no grants. */
  readonly kind: string;
  /** By place, in the order of ids. Empty where there is no grant. */
  readonly grants: readonly (readonly string[])[];
  readonly token: string;
}

/**
 * The outlook of a user, or undefined if the user has too many memberships to keep in memory.
 * @param filter the copy's filter, as text
 */
export function outlookOf(viewer: Viewer, filter: string, token: string): Outlook | undefined {
  if (viewer.grants.some((grant) => grant !== undefined && grant.counts === undefined)) return undefined;
  const claims = viewer.grants.map((_, place) => viewer.part(place)).filter(isPlain);
  const grants = viewer.grants.map((grant) => sortStrings([...(grant?.counts?.keys() ?? [])]));
  return { kind: shortHash(viewer.crowd.name + filter + textOf(claims)), grants, token };
}

/**
 * At least the documents that the viewer sees otherwise than an outlook of the same kind showed them.
 * @param changes since the outlook's token, as far as they may concern either
 * @returns undefined above `most`
 */
export function idsApart(
  router: Router,
  viewer: Viewer,
  { grants }: Outlook,
  changes: readonly DocumentChange[],
  most: number,
): ReadonlySet<string> | undefined {
  const turned = router.turned(viewer.crowd, changes, turnsFrom(grants, viewer), most);
  if (turned === undefined) return undefined;
  const written = changes.filter(({ collection }) => collection === viewer.crowd.form.collection);
  const ids = new Set([...written, ...turned].map(({ id }) => id));
  return ids.size > most ? undefined : ids;
}

function turnsFrom(grants: Outlook['grants'], viewer: Viewer): GrantTurns<Viewer> {
  const turns = new Map<Grant<Viewer>, Set<string>>();
  for (const [place, grant] of viewer.grants.entries()) {
    if (grant === undefined) continue;
    const theirs = new Set(grants[place]);
    const own = new Set(grant.counts?.keys());
    for (const id of [...theirs, ...own])
      if (theirs.has(id) !== own.has(id)) turns.getOrInsertComputed(grant, () => new Set()).add(id);
  }
  return turns;
}
