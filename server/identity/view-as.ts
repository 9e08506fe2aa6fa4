/** Makes the principal that a token with given claims would have. No key is needed, as no token is made. */
import { anonymous, type Principal } from '../../access/principal.ts';
import { BadUserInputError, UnauthenticatedError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { suggestion } from '../../definitions/check-conditions.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import type { IdentitySettings } from './settings.ts';
import { completedClaims, withSubjectClaim } from './sign-token.ts';
import { subjectAt } from './subject-claim.ts';
import { principalOf } from './tokens.ts';

const argument = 'extensions.viewAs';
const members = ['sub', 'roles', 'claims'];

/** @throws {BadUserInputError} */
export function viewedPrincipal(described: unknown, settings: IdentitySettings): Principal {
  if (described === 'anonymous') return anonymous;
  if (!isRecord(described))
    throw new BadUserInputError(argument, 'must be "anonymous", or an object such as {"sub": "ann", "roles": []}');
  const unknown = Object.keys(described).find((name) => !members.includes(name));
  if (unknown !== undefined)
    throw new BadUserInputError(argument, `has no member ${JSON.stringify(unknown)}: ${suggestion(unknown, members)}`);
  const [sub, roles] = [described.sub ?? undefined, described.roles ?? []];
  if (sub !== undefined && (typeof sub !== 'string' || sub === ''))
    throw new BadUserInputError(`${argument}.sub`, "must be the user's id as a string");
  if (!Array.isArray(roles) || !roles.every((role) => typeof role === 'string'))
    throw new BadUserInputError(`${argument}.roles`, 'must be a list of strings');
  const given = objectFromJson(described.claims ?? {}, `${argument}.claims`);
  const subject = sub ?? (settings.subjectClaim && subjectAt(given, settings.subjectClaim));
  const named = subject === undefined ? given : { ...withSubjectClaim(given, subject, settings), sub: subject };
  const claims = completedClaims(named, roles, settings);
  try {
    return principalOf({ sub: claims.sub }, claims, settings);
  } catch (cause) {
    // The admin's own secret is in order, so the answer must not ask for another.
    if (cause instanceof UnauthenticatedError) throw new BadUserInputError(`${argument}.claims`, cause.message);
    throw cause;
  }
}
