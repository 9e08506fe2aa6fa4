/**
 * What a manifest says of its user's claims. Users can read their own token, but the claims of a cookie exist only at
 * the server and may be secret. A device gets those that the app names, and those that its user would read anyway.
 */

import { nothing } from '../access/judgement.ts';
import type { Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { isGranted } from '../access/rule-list.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { noRules } from '../definitions/rules.ts';
import { serverFieldsOf } from '../definitions/server-fields.ts';
import { type Json, jsonFromValue } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';
import { isValueObject, type Value } from '../replica/values/value.ts';
import type { Manifest } from '../resolvers/manifest.ts';
import { lastingClaims } from '../resolvers/typed/shared-tools.ts';

interface User {
  readonly definitions: Definitions;
  readonly principal: Principal;
  readonly rights: Rights;
}

const namedClaims = ({ deviceClaims = [] }: Definitions): readonly string[] => ['sub', ...deviceClaims];

/** The fields whose `onCreate` or `onWrite` takes a claim that this user's device must not get. */
export function fieldsOfWithheldClaims(definition: CollectionDefinition, user: User): readonly Path[] {
  if (!user.principal.isByCookie) return [];
  const named = namedClaims(user.definitions);
  return serverFieldsOf(definition).flatMap(({ path, source, on }) => {
    if (source.kind !== 'claim' || named.includes(source.path[0] ?? '')) return [];
    return canReadBack(definition, on === 'create', user) ? [] : [path];
  });
}

/** Whether the user can learn a claim by writing a document and reading it. Rules of fields are checked apart. */
function canReadBack({ name, access = noRules }: CollectionDefinition, isOnCreate: boolean, user: User): boolean {
  if (user.rights.visible(name) === nothing) return false;
  const holder = { isSignedIn: true, roles: user.principal.roles };
  const rules = isOnCreate ? access.create : [...access.create, ...access.update];
  return rules.some(({ grantee }) => isGranted(grantee, holder));
}

/**
 * The members of a manifest that hold claims and roles.
 * @param ofFields the claims that the device writes into fields
 * @param needsRoles whether shared resolvers may read them, or the page cannot find them in its token
 */
export function manifestClaims(
  { definitions, principal }: User,
  ofFields: readonly Path[],
  needsRoles: boolean,
): Pick<Manifest, 'claims' | 'roles' | 'cookie'> {
  const { claims, roles } = principal;
  if (!needsRoles) return { claims: claimsAt(claims, ofFields) };
  if (!principal.isByCookie) return { claims: jsonFromValue(lastingClaims(claims)), roles };
  const paths = [...namedClaims(definitions).map((name) => [name]), ...ofFields];
  const wholeClaims = paths.filter(({ length }) => length === 1).flat();
  return {
    claims: claimsAt(lastingClaims(claims), paths),
    cookie: { roles, knownClaims: [...new Set(wholeClaims)] },
  };
}

/** The claims without all that is not at one of the keypaths. A null stays, as a resolver can tell it from no claim. */
function claimsAt(claims: Value, paths: readonly Path[]): Json {
  if (paths.some(({ length }) => length === 0)) return jsonFromValue(claims);
  return Object.fromEntries(
    paths.flatMap(([key = '']) => {
      const claim = isValueObject(claims) && Object.hasOwn(claims, key) ? claims[key] : undefined;
      const below = paths.flatMap(([first, ...rest]) => (first === key ? [rest] : []));
      return claim === undefined ? [] : [[key, claimsAt(claim, below)]];
    }),
  );
}
