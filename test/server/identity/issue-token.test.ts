import { describe, expect, it } from 'vitest';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { openIdentity } from '../../../server/identity/identity.ts';
import { tokenIssuer } from '../../../server/identity/issue-token.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import type { Environment } from '../../servers/tideline.ts';
import { jwtSecret } from './tokens.ts';

const issuedAt = Date.parse('2026-03-01T12:00:00Z');
const now = () => issuedAt;
const settingsOf = (environment: Environment) => readConfiguration(environment, 'test', '/').identity;

describe('issueToken', () => {
  const settings = settingsOf({
    JWT_SECRET: jwtSecret,
    JWT_ISSUER: 'https://app.example',
    JWT_AUDIENCE: 'app',
    JWT_REQUIRED_CLAIMS: '{"verified":true}',
  });
  const issueToken = tokenIssuer(settings, now);

  it.each([
    [undefined, 86_400_000],
    [{ expiresInSeconds: 60 }, 60_000],
  ])('signs a token that a site with an issuer, an audience and required claims accepts: %j', async (options, life) => {
    const token = await issueToken({ sub: 'ada', roles: ['editor'], team: 'red' }, options);

    const identity = await openIdentity({ settings, logger: silentLogger, now, elapsed: () => 0 });
    const principal = await identity.identify(`Bearer ${token}`);
    identity.close();

    expect(principal).toMatchObject({
      subject: 'ada',
      roles: ['editor'],
      isAdmin: false,
      claims: { team: 'red' },
      expiresAtMilliseconds: issuedAt + life,
    });
  });

  it.each([{}, { sub: '' }, { sub: 7 }, undefined])('refuses the claims %j', async (claims) => {
    await expect(Reflect.apply(issueToken, undefined, [claims])).rejects.toThrow('the claim sub');
  });

  it.each([0, -1, 1.5, Number.NaN, '60'])('refuses a life of %s seconds', async (expiresInSeconds) => {
    await expect(Reflect.apply(issueToken, undefined, [{ sub: 'ada' }, { expiresInSeconds }])).rejects.toThrow(
      'expiresInSeconds',
    );
  });

  it('names the setting that it needs', async () => {
    await expect(tokenIssuer(settingsOf({}), now)({ sub: 'ada' })).rejects.toThrow('JWT_SECRET');
  });
});
