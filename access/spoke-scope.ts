/** S1, S22. The scope of one spoke: the definitions of its kind, with the claims of its token. */
import { ForbiddenError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { nameOf, suggestion } from '../definitions/check-conditions.ts';
import { claimAt } from '../definitions/claims.ts';
import type { Condition } from '../definitions/rules.ts';
import type { SharedDefinition, SpokeDefinitions } from '../definitions/spokes.ts';
import type { SharedCollection } from '../replica/sites.ts';
import { endedSessionsCollection } from '../replica/values/collections.ts';
import type { ValueObject } from '../replica/values/value.ts';
import { certainly, nothing } from './judgement.ts';
import { claimsIn } from './refusals.ts';
import { isPlain } from './rule-filter.ts';

/** A spoke that could write these would sign out the users of all sites, and revoke the other spokes. */
const endedSessions: SharedCollection = { collection: endedSessionsCollection, filter: undefined, mayWrite: false };

/** @throws {ForbiddenError} no such kind is defined, or the claims do not fill its filters */
export function scopeOf(
  spokes: SpokeDefinitions | undefined,
  kind: string,
  claims: ValueObject,
): readonly SharedCollection[] {
  if (spokes === undefined) throw new ForbiddenError('the definitions have no spokes: add them to defineCollections');
  const scope = spokes.get(kind);
  if (scope === undefined)
    throw new ForbiddenError(`the definitions have no spoke ${kind}: ${suggestion(kind, [...spokes.keys()])}`);
  return [...scope.map((shared) => withClaims(shared, claims, `spokes.${kind}.${shared.collection}`)), endedSessions];
}

function withClaims({ collection, where, mayWrite }: SharedDefinition, claims: ValueObject, place: string) {
  if (where === undefined) return { collection, filter: undefined, mayWrite };
  checkClaims(where, claims, place);
  const filter = certainly(true, where, claims);
  invariant(isPlain(filter), 'the filter of a scope follows no reference');
  return { collection, filter, mayWrite };
}

/** A rule would match nothing without the claim. Here that would take all documents from the spoke, without a word. */
function checkClaims(condition: Condition, claims: ValueObject, place: string): void {
  if ('conditions' in condition) for (const member of condition.conditions) checkClaims(member, claims, place);
  else if ('condition' in condition) checkClaims(condition.condition, claims, place);
  else if (certainly(false, condition, claims) === nothing) {
    const used = claimsIn(condition);
    const missing = used.filter(({ path }) => claimAt(claims, path) === undefined);
    const names = (missing.length > 0 ? missing : used).map(({ path }) => path.join('.')).join(' and ');
    const expected = `${condition.kind === 'in' ? 'a list of ' : ''}${condition.fieldKind ?? 'values'}`;
    const problem =
      missing.length > 0
        ? `the token lacks the claim ${names}, which ${place} compares with ${nameOf(condition.path)}`
        : `the token's claim ${names} does not fit ${place}, which compares it with ${nameOf(condition.path)} as ${expected}`;
    throw new ForbiddenError(`${problem}: make a token with the right --claims`);
  }
}
