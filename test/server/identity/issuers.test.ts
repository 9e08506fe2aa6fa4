/** Tokens as the services of docs/guide/identity-providers.md make them, at a server with the settings of that page. */
import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from 'jose';
import { describe, expect, it } from 'vitest';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { openIdentity } from '../../../server/identity/identity.ts';
import { readPage } from '../../guide/pages.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { serveKeys } from './issuer.ts';

/** The variables in the section of a service. */
function settingsOf(service: string): Readonly<Record<string, string>> {
  const [, section = ''] = readPage('docs/guide/identity-providers.md').split(`\n## ${service}\n`);
  const [own = ''] = section.split('\n## ');
  return Object.fromEntries([...own.matchAll(/^(JWT_\w+)='?([^'\n]+)'?$/gm)].map(([, name, value]) => [name, value]));
}

/** The documented claims, without those that say nothing to a server. */
const tokens: readonly (readonly [
  service: string,
  algorithm: string,
  claims: JWTPayload,
  role: string,
  refused: readonly JWTPayload[],
])[] = [
  [
    'Auth0',
    'RS256',
    {
      iss: 'https://TENANT.auth0.com/',
      sub: 'auth0|5f7c8ec7c33c6c004bbafe82',
      aud: ['https://api.example.org', 'https://TENANT.auth0.com/userinfo'],
      scope: 'openid profile',
      permissions: [],
      'https://example.org/roles': ['editor'],
    },
    'editor',
    [],
  ],
  [
    'Keycloak',
    'RS256',
    {
      iss: 'https://keycloak.example.org/realms/REALM',
      sub: '36fa0f91-f94d-4a0c-afed-6b7d952e47da',
      aud: ['tideline', 'account'],
      typ: 'Bearer',
      azp: 'shop',
      'allowed-origins': ['https://shop.example.org'],
      realm_access: { roles: ['offline_access', 'editor'] },
      resource_access: { account: { roles: ['view-profile'] } },
    },
    'editor',
    [{ aud: 'account' }],
  ],
  [
    'Supabase',
    'ES256',
    {
      iss: 'https://PROJECT.supabase.co/auth/v1',
      sub: '8ccaa7af-909f-44e7-84cb-67cdccb56be6',
      aud: 'authenticated',
      role: 'authenticated',
      amr: [{ method: 'password', timestamp: 1_715_686_621 }],
      app_metadata: {},
      user_metadata: {},
      is_anonymous: false,
    },
    'authenticated',
    [{ is_anonymous: true }],
  ],
  [
    'Clerk',
    'RS256',
    {
      iss: 'https://clerk.example.org',
      sub: 'user_2faXKkmYEjvjEKmDGyXhAXAAcXz',
      azp: 'https://example.org',
      sid: 'sess_2faXKsd',
      fva: [7, -1],
      v: 2,
      sts: 'active',
      roles: ['editor'],
    },
    'editor',
    [{ sts: 'pending' }, { azp: 'https://other.example' }],
  ],
  [
    'Firebase',
    'RS256',
    {
      iss: 'https://securetoken.google.com/PROJECT',
      sub: 'Xk893u23H9SI893',
      aud: 'PROJECT',
      auth_time: 1_623_847_832,
      email_verified: true,
      firebase: { identities: { email: ['ada@example.org'] }, sign_in_provider: 'password' },
      roles: ['editor'],
    },
    'editor',
    [],
  ],
];

describe('a server with the settings of docs/guide/identity-providers.md', () => {
  it.each(tokens)('identifies people by their tokens from %s', async (service, alg, claims, role, refused) => {
    const { publicKey, privateKey } = await generateKeyPair(alg);
    await using keys = await serveKeys({ ...(await exportJWK(publicKey)), kid: 'one', alg });
    const settings = settingsOf(service);
    expect(settings.JWT_JWKS_URL).toMatch(/^https:/);
    const environment = { ...settings, JWT_JWKS_URL: keys.url.href };
    const { identity: read } = readConfiguration(environment, 'test', '/');
    const [now, elapsed] = [() => Date.now(), () => performance.now()];
    const identity = await openIdentity({ settings: read, logger: silentLogger, now, elapsed });

    const signed = (payload: JWTPayload) =>
      new SignJWT(payload)
        .setIssuedAt()
        .setExpirationTime('1h')
        .setProtectedHeader({ alg, kid: 'one' })
        .sign(privateKey);
    const principal = await identity.identify(`Bearer ${await signed(claims)}`);
    expect(principal.subject).toBe(claims.sub);
    expect(principal.roles).toContain(role);
    // The keys may be those of all customers of a service.
    for (const other of [{ iss: `${claims.iss}-2` }, ...refused]) {
      const token = await signed({ ...claims, ...other });
      await expect(identity.identify(`Bearer ${token}`)).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
    }
  });
});
