/** Reads the claims of a JSON Web Token. The server checks the signature. */
import { isRecord } from '../../common/is-record.ts';
import { memoized } from '../../common/memoized.ts';
import { textOfBase64Url } from '../../common/utf8.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** Each call of a client looks at the token, which seldom changes. */
let lastRead: { readonly accessToken: string; readonly payload: Claims | undefined } | undefined;

function payloadOf(accessToken: string): Claims | undefined {
  if (lastRead?.accessToken !== accessToken) lastRead = { accessToken, payload: decodePayload(accessToken) };
  return lastRead.payload;
}

function decodePayload(accessToken: string): Claims | undefined {
  const [, payload = '', ...rest] = accessToken.split('.');
  if (rest.length !== 1) return undefined;
  try {
    const claims: unknown = JSON.parse(textOfBase64Url(payload));
    return isRecord(claims) ? claims : undefined;
  } catch {
    return undefined;
  }
}

const lastingClaimsIn = memoized((payload: Claims) => JSON.stringify({ ...payload, exp: 0, iat: 0, nbf: 0, jti: 0 }));

/** What decides the rights of a token. A mere renewal does not change it, unless the token is opaque. */
export function claimsOf(accessToken: string | undefined): string | undefined {
  const payload = accessToken && payloadOf(accessToken);
  return payload ? lastingClaimsIn(payload) : accessToken;
}

/** Without the registered claims that describe the token itself. */
export const userClaimsOf = memoized(({ iss, aud, exp, nbf, iat, jti, ...others }: Claims): Claims => others);

/** @returns undefined unless it is a JSON Web Token */
export function userClaimsIn(accessToken: string | undefined): Claims | undefined {
  const payload = accessToken === undefined ? undefined : payloadOf(accessToken);
  return payload && userClaimsOf(payload);
}

/** Hasura's claims may be in a JSON text. */
function unpacked(claim: unknown): unknown {
  try {
    return typeof claim === 'string' && claim.startsWith('{') ? JSON.parse(claim) : claim;
  } catch {
    return claim;
  }
}

/** A number beyond the safe integers has lost digits, so it has a name but no value. */
function idEntriesOf(claims: Claims, prefix = ''): [string, string | undefined][] {
  return Object.entries(claims).flatMap(([key, given]): [string, string | undefined][] => {
    const claim = unpacked(given);
    if (isRecord(claim)) return idEntriesOf(claim, `${prefix}${key}.`);
    if (typeof claim === 'string' || Number.isSafeInteger(claim)) return [[prefix + key, String(claim)]];
    return typeof claim === 'number' ? [[prefix + key, undefined]] : [];
  });
}

export type Ids = ReadonlyMap<string, string | undefined>;

const idsOf = memoized((payload: Claims): Ids => new Map(idEntriesOf(userClaimsOf(payload))));

/** The claims that could be a user's id, by names such as `user.id`. An opaque token has none. */
export function idsIn(accessToken: string): Ids {
  const payload = payloadOf(accessToken);
  return payload ? idsOf(payload) : new Map();
}
