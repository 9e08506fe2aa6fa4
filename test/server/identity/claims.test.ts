/** What a principal knows of the claims of its token. */
import { CompactSign } from 'jose';
import { describe, expect, it } from 'vitest';
import { readConfiguration } from '../../../server/configuration.ts';
import { parseClaims } from '../../../server/identity/claims-json.ts';
import { openIdentity } from '../../../server/identity/identity.ts';
import { signToken } from '../../../server/identity/sign-token.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import type { Environment } from '../../servers/tideline.ts';
import { jwtSecret } from './tokens.ts';

const settingsOf = (environment: Environment = {}) =>
  readConfiguration({ JWT_SECRET: jwtSecret, ...environment }, 'test', '/').identity;

/** Signs the text as it is. */
const signed = (payload: string) =>
  new CompactSign(Buffer.from(payload)).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(jwtSecret));

async function principalOf(token: string, environment?: Environment) {
  const settings = settingsOf(environment);
  const identity = await openIdentity({ settings, logger: silentLogger, now: Date.now, elapsed: () => 0 });
  try {
    return await identity.identify(`Bearer ${token}`);
  } finally {
    identity.close();
  }
}

describe('a number in a token', () => {
  it.each<[string, unknown]>([
    ['9007199254740991', 9_007_199_254_740_991],
    ['9007199254740993', 9_007_199_254_740_993n],
    ['-9223372036854775808', -(2n ** 63n)],
    ['18446744073709551615', 2n ** 64n - 1n],
    ['18446744073709551616', '18446744073709551616'],
    ['0.1234567890123456', 0.1234567890123456],
    ['[{"id": 1234567890123456789}]', [{ id: 1_234_567_890_123_456_789n }]],
    ['"a \\" 1234567890123456789"', 'a " 1234567890123456789'],
  ])('keeps its digits: %s', async (json, expected) => {
    const { claims } = await principalOf(await signed(`{"sub":"ada","team":${json}}`));
    expect(claims.team).toEqual(expected);
  });

  it('keeps its digits in a token for development, beside the roles', async () => {
    const environment = { JWT_ROLES_CLAIM: 'app.roles' };
    const claims = parseClaims('{"app": {"team": 1234567890123456789}}', 'claims');
    const request = { subject: 'ada', roles: ['editor'], claims, secret: jwtSecret };
    const token = await signToken(request, settingsOf(environment));

    expect(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()).toContain('"team":1234567890123456789');
    const principal = await principalOf(token, environment);
    expect(principal.claims.app).toEqual({ team: 1_234_567_890_123_456_789n, roles: ['editor'] });
  });
});
