/**
 * What a manifest says of its user's claims. Users can read their own token, but the claims of a cookie exist only at
 * the server and may be secret. A device gets those that the app names, and those that its user would read anyway.
 */

import { and, everybody, type Formula, formulaOf, implies, or } from '../access/formulas.ts';
import type { Principal } from '../access/principal.ts';
import { isGranted } from '../access/rule-list.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { ClaimReference, type Condition, type Grantee, noRules } from '../definitions/rules.ts';
import { serverFieldAt, serverFieldsOf } from '../definitions/server-fields.ts';
import { type Json, jsonFromValue } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { Manifest } from '../resolvers/manifest.ts';
import { lastingClaims } from '../resolvers/typed/shared-tools.ts';

interface User {
  readonly definitions: Definitions;
  readonly principal: Principal;
}

export const namedClaims = ({ deviceClaims = [] }: Definitions): readonly string[] => ['sub', ...deviceClaims];

export const hasUnnamedClaims = ({ definitions, principal }: User): boolean =>
  Object.keys(lastingClaims(principal.claims)).some((name) => !namedClaims(definitions).includes(name));

/** The fields whose `onCreate` or `onWrite` takes a claim that this user's device must not get. */
export function fieldsOfWithheldClaims(definition: CollectionDefinition, user: User): readonly Path[] {
  if (!user.principal.isByCookie) return [];
  const named = namedClaims(user.definitions);
  return serverFieldsOf(definition).flatMap(({ path, source, on }) => {
    if (source.kind !== 'claim' || named.includes(source.path[0] ?? '')) return [];
    return canReadBack(definition, on === 'create', user) ? [] : [path];
  });
}

/**
 * Whether the user can certainly learn a claim by writing a document and reading it: some read rule must follow from a
 * rule that allows the write, or from the claims that the server stores. Rules of fields are checked apart.
 */
function canReadBack(definition: CollectionDefinition, isOnCreate: boolean, { principal }: User): boolean {
  const { read, create, update } = definition.access ?? noRules;
  const holder = { isSignedIn: true, roles: principal.roles };
  const isOwn = ({ grantee }: { readonly grantee: Grantee }) => isGranted(grantee, holder);
  const readable = or(read.filter(isOwn).map(({ where }) => formulaOfWhere(where)));
  const stored = read.flatMap(({ where }) => storedClaimsIn(where, definition)).map(formulaOfWhere);
  const afterCreation = create.filter(isOwn).map(({ where }) => and([formulaOfWhere(where), ...stored]));
  const afterUpdate = isOnCreate ? [] : update.filter(isOwn).map(({ after }) => formulaOfWhere(after));
  return [...afterCreation, ...afterUpdate].some((written) => implies(written, readable));
}

const formulaOfWhere = (where: Condition | undefined): Formula => (where ? formulaOf(where) : everybody);

/** The parts of a condition that compare a field with the very claim that the server stores in it. */
function storedClaimsIn(where: Condition | undefined, definition: CollectionDefinition): readonly Condition[] {
  if (where && 'conditions' in where) return where.conditions.flatMap((part) => storedClaimsIn(part, definition));
  if (where?.kind !== 'eq' || !(where.operand instanceof ClaimReference)) return [];
  const source = serverFieldAt(definition, where.path.map(String))?.source;
  return source?.kind === 'claim' && equalValues(source.path, where.operand.path) ? [where] : [];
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
