/** Makes the rights of each principal from the rules of a definitions file. */

import { LRUCache } from 'lru-cache';
import { accessLimits } from '../common/limits/access.ts';
import { memoized } from '../common/memoized.ts';
import { claimAt } from '../definitions/claims.ts';
import type { Definitions, FieldDefinition, FieldDefinitions } from '../definitions/definitions.ts';
import { impliedByCollection } from '../definitions/implied-defaults.ts';
import { waysBack } from '../definitions/rule-reach.ts';
import type { GuardedField } from './guarded-fields.ts';
import type { Hiding } from './hidden-dependents.ts';
import type { Principal } from './principal.ts';
import { allRights, type Rights } from './rights.ts';
import { type Reach, RightsByRules } from './rights-by-rules.ts';
import { isPlain } from './rule-filter.ts';
import type { Holder } from './rule-list.ts';
import { shortHash, textOf } from './text.ts';
import { followsReferences, usedBy } from './used.ts';

/**
 * Compiles rights once for all principals for whom the rules have the same effect, and caches the most recent ones.
 * @param retired A40. The fields that were guarded, and that the definitions lack
 * @param hiding hides the dependents of removed documents
 */
export function rightsByRules(
  definitions: Definitions,
  retired: readonly GuardedField[] = [],
  hiding: Hiding = new Map(),
): (principal: Principal) => Rights {
  const admin = everyRight(definitions);
  const { roles, claims } = usedBy(definitions);
  const ways = waysBack(definitions.collections);
  const retiredByCollection = Map.groupBy(retired, ({ collection }) => collection);
  const reach: Reach = {
    hiding,
    followsReferences: followsReferences(definitions) || ![...hiding.values()].every(isPlain),
    defined: [...new Set([...definitions.collections.map(({ name }) => name), ...retiredByCollection.keys()])],
    retired: (name) => retiredByCollection.get(name) ?? [],
    waysBack: (name) => ways.get(name) ?? [],
  };
  const known = new LRUCache<string, Rights>({ max: accessLimits.rightsKept });
  const find = (principal: Principal): Rights => {
    if (principal.isAdmin) return admin;
    const holder: Holder = {
      isSignedIn: principal.subject !== undefined,
      roles: roles.filter((role) => principal.roles.includes(role)),
      claims: principal.claims,
    };
    // The rights of a `viewAs` request are not cached, so no real user shares them or loses a cache entry to them.
    if (principal.viewed)
      return new RightsByRules(definitions, admin.key, holder, reach, principal.viewed === 'explained');
    const name = textOf([
      holder.isSignedIn,
      holder.roles,
      claims.map((path) => claimAt(principal.claims, path) ?? null),
    ]);
    const rights = known.get(name) ?? new RightsByRules(definitions, admin.key, holder, reach);
    known.set(name, rights);
    return rights;
  };
  // A principal is one object for as long as its token is cached or its connection is open.
  return memoized(find);
}

/** On an open server, rules apply only to those as whom somebody acts, who so sees what keys would change. */
export function rightsOnOpenServer(
  definitions: Definitions,
  retired: readonly GuardedField[] = [],
): (principal: Principal) => Rights {
  const open = everyRight(definitions);
  const byRules = rightsByRules(definitions, retired);
  return (principal) => (principal.viewed ? byRules(principal) : open);
}

/** The rights of the admin, and of everybody on an open server. */
export const everyRight = (definitions: Definitions): Rights => ({
  ...allRights,
  key: fingerprintOf(definitions),
});

function fingerprintOf({ collections }: Definitions): string {
  const shapes = collections.map(({ name, type, fields }) => [name, type, shapesOf(fields)]);
  // Another default changes documents without a write, so the copies of clients must begin anew.
  return shortHash(textOf([...shapes, ...impliedByCollection(collections)]));
}

const shapesOf = (fields: FieldDefinitions) => Object.entries(fields).map(([name, field]) => [name, shapeOf(field)]);

/** The part of a definition that affects what clients see of stored values. */
function shapeOf(field: FieldDefinition): unknown {
  if (field.kind === 'map') return [field.kind, shapesOf(field.fields)];
  if (field.kind === 'enumeration') return [field.kind, field.values];
  return 'of' in field ? [field.kind, shapeOf(field.of)] : field.kind;
}
