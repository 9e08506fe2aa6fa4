/** Says in which sequences a principal may hold numbers in advance. */

import type { CollectionDefinition } from '../definitions/definitions.ts';
import { type UniqueKey, uniqueKeysOf } from '../definitions/unique-keys.ts';
import { isWithin } from '../replica/values/keypath.ts';
import { nothing } from './judgement.ts';
import type { Principal } from './principal.ts';
import type { Rights } from './rights.ts';
import { maskedPaths } from './rule-filter.ts';
import { filterOfRules } from './rule-list.ts';

/** The principal must be signed in, be able to create some document, and see the number in each. */
export function reservableKeys(
  definition: CollectionDefinition,
  principal: Principal,
  rights: Rights,
): readonly UniqueKey[] {
  const keys = uniqueKeysOf(definition).filter(({ reserve }) => reserve !== undefined);
  if (keys.length === 0 || principal.subject === undefined) return [];
  if (rights.isUnlimited) return keys;
  const holder = { isSignedIn: true, roles: principal.roles, claims: principal.claims };
  if (filterOfRules(definition.access?.create ?? [], holder) === nothing) return [];
  const concealed = [...rights.hidden(definition.name), ...maskedPaths(rights.masks(definition.name))];
  return keys.filter(({ fields }) => !fields.some(({ path }) => concealed.some((other) => isWithin(path, other))));
}
