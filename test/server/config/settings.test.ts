/** Settings as people and other products write them: each applies, or stops the start. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { ConfigurationError } from '../../../common/errors.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { readOptions } from '../../../server/config/options.ts';
import { checkSettingsFiles } from '../../../server/config/settings-file.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const read = (environment: Environment) => readConfiguration(environment, 'zebra', '/srv');

function faultsOf(check: () => unknown): readonly string[] {
  try {
    check();
    return [];
  } catch (error) {
    if (error instanceof ConfigurationError) return error.faults;
    throw error;
  }
}

const secret = 'a-secret-of-32-characters-or-more';

describe('JWT_SECRET', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = String(publicKey.export({ type: 'spki', format: 'pem' }));
  const der = publicKey.export({ type: 'spki', format: 'der' });
  const jwks = JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] });

  it.each([
    ['a public key', pem, 'JWT_JWKS_FILE'],
    ['a public key on one line', pem.replaceAll('\n', '\\n'), 'JWT_JWKS_FILE'],
    ['a public key without its first and last line', der.toString('base64'), 'JWT_JWKS_FILE'],
    ['a public key in hexadecimal', der.toString('hex'), 'JWT_JWKS_FILE'],
    ['an encoded file of a public key', btoa(pem), 'JWT_JWKS_FILE'],
    ['a private key', String(privateKey.export({ type: 'pkcs8', format: 'pem' })), 'JWT_JWKS_FILE'],
    ['a key of SSH', `ssh-ed25519 AAAA${secret}`, 'JWT_JWKS_FILE'],
    ['a JWKS', jwks, 'JWT_JWKS_FILE'],
    ['an encoded JWKS', btoa(jwks), 'JWT_JWKS_FILE'],
    ["Hasura's object", `{"type":"HS256","key":"${secret}"}`, 'Hasura'],
    ['that object after a shell', `{type:HS256,key:${secret}}`, 'Hasura'],
    ['a secret in double quotes', `"${secret}"`, 'quotes'],
    ['a secret in single quotes', `'${secret}'`, 'quotes'],
    ['an address', 'https://issuer.example/.well-known/jwks.json', 'JWT_JWKS_URL'],
    ['the name of a file', '@/etc/postgrest/keys-of-the-issuer', 'names a file'],
    ['a token', 'eyJhbGciOiJIUzI1NiJ9.eyJyb2xlIjoiYW5vbiJ9.c2ln', 'is a token'],
    ['a command', '$(cat /run/credentials/the-secret-of-tokens)', 'no shell'],
  ])('is refused if it is %s', (_, JWT_SECRET, remedy) => {
    const faults = faultsOf(() => read({ JWT_SECRET }));
    expect(faults).toEqual([expect.stringMatching(`^JWT_SECRET: .*${remedy}`)]);
    expect(faults.join()).not.toContain(secret);
  });

  it.each([
    randomBytes(32).toString('hex'),
    `/${btoa(secret)}`,
    `{${secret}}`,
    `"${secret}`,
    `@${secret}`,
    'only for this machine, 32 characters',
  ])('is accepted if it is an ordinary secret %#', (JWT_SECRET) => {
    expect(read({ JWT_SECRET }).identity.keys).toEqual({ kind: 'SECRET', secret: JWT_SECRET });
  });
});

describe('a word as a setting', () => {
  it.each([
    ['TRUE', true],
    ['True', true],
    ['1', true],
    ['yes', true],
    ['False', false],
    ['off', false],
  ])('is a boolean in any usual spelling: %s', (BLOB_REDIRECT, expected) => {
    expect(read({ BLOB_STORE: 's3://files', BLOB_REDIRECT }).redirectsToBucket).toBe(expected);
  });

  it('is read in any letter case, and refused if it is another', () => {
    expect(read({ HOST: '0.0.0.0', ACCESS: 'Open', INTROSPECTION: 'ADMIN' }).isSchemaPublic).toBe(false);
    expect(faultsOf(() => read({ BLOB_REDIRECT: 'maybe' }))).toEqual(['BLOB_REDIRECT: give true or false']);
  });
});

describe('a variable with nearly the name of a setting', () => {
  it.each([
    ...['jwt_secret', 'JWT-SECRET', 'JWTSECRET', 'JWT_SECERT', 'JTW_SECRET', 'JWT_SECRETS', 'JWT_SECRET_KEY'],
    ...['JWT_SECRET_FILE', 'TIDELINE_JWT_SECRET', 'JWKS_URL', 'JWT_JWK_URI', 'JWT_JWKS_PATH', 'ADMIN_SECRT'],
    ...['JWT_KEY', 'JWT_SIGNING_KEY', 'JWT_PUBLIC_KEY', 'JWT_PUBLIC_KEY_FILE'],
  ])('stops a server that would be open: %s', (name) => {
    expect(faultsOf(() => read({ [name]: secret }))).toEqual([
      expect.stringMatching(`but "${name}" is: .*ACCESS=open`),
    ]);
    expect(faultsOf(() => read({ [name]: secret, ACCESS: 'open' }))).toEqual([]);
    expect(faultsOf(() => read({ [name]: secret, JWT_SECRET: secret }))).toEqual([]);
  });

  it.each([
    ['JWT_AUDIANCE', 'JWT_AUDIENCE'],
    ['JWT_AUD', 'JWT_AUDIENCE'],
    ['jwt_issuer', 'JWT_ISSUER'],
    ['JWT_REQUIRED_CLAIM', 'JWT_REQUIRED_CLAIMS'],
  ])('stops a server that would lack a check of tokens: %s', (name, setting) => {
    const environment = { JWT_SECRET: secret, [name]: 'shop' };
    expect(faultsOf(() => read(environment))).toEqual([expect.stringMatching(`^${setting}: is not set`)]);
    expect(faultsOf(() => read({ ...environment, [setting]: '' }))).toEqual([]);
  });

  it.each(['\uFEFFJWT_SECRET', 'JWT_SECRET ', '\u200BJWT_SECRET', 'export JWT_SECRET', 'Settings\nJWT_SECRET'])(
    'stops a server if a settings file has damaged the name: %j',
    (name) => {
      const faults = faultsOf(() => read({ [name]: secret, ADMIN_SECRET: secret }));
      expect(faults).toEqual([expect.stringMatching(/^JWT_SECRET: has other characters/)]);
    },
  );

  it('stops a server if it is in the value of another variable, behind a CR', () => {
    const faults = faultsOf(() => read({ TZ: `UTC\rJWT_SECRET=${secret}` }));
    expect(faults).toEqual([expect.stringMatching(/^JWT_SECRET: .*CR alone/)]);
  });

  it('stops an embedded server, too', () => {
    const options = { jwtSecret: secret, jwtAudiance: 'shop' };
    expect(faultsOf(() => readOptions(options, '/srv', () => true))).toEqual([
      expect.stringMatching(/^jwtAudience: is not set, but "jwtAudiance" is/),
    ]);
  });

  it("stops no server if it is another program's", () => {
    const names = [
      ...['AWS_SECRET', 'JWE_SECRET', 'APP_SECRET', 'PGRST_JWT_SECRET', 'HASURA_GRAPHQL_ADMIN_SECRET', 'JWT_USER'],
      ...['JWT_EXPIRES_IN', 'JWT_TOKEN', 'ADMIN_EMAIL', 'ADMIN_SERVER', 'HOSTNAME', 'port', 'PORTS', 'REDIS_URI'],
      ...['TIDELINE_PORT', 'TIDELINE_SERVICE_HOST', 'DATADIR', '_PORT', '# JWT_SECRET'],
    ];
    const others = Object.fromEntries(names.map((name) => [name, 'JWT_SECRET=1 node app.js']));
    expect(read(others)).toEqual(read({}));
    expect(read({ ...others, JWT_SECRET: secret })).toEqual(read({ JWT_SECRET: secret }));
  });
});

describe('a file for node --env-file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-settings-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const check = (content: string | Buffer) => {
    const path = join(folder, 'tideline.env');
    writeFileSync(path, content);
    checkSettingsFiles(['--expose-gc', `--env-file=${path}`, '--env-file-if-exists', join(folder, 'none')]);
    return read({ ...parseEnv(String(content)) }).identity;
  };
  const lines = ['TZ=UTC', `JWT_SECRET=${secret}`, 'JWT_AUDIENCE=shop', ''];

  it.each([
    lines.join('\n'),
    lines.join('\r\n'),
    `# JWT_ISSUER=none\n\nexport JWT_SECRET="${secret}"\nJWT_AUDIENCE=shop # ours\nSCRIPT="one\nPORT=1\ntwo"`,
  ])('is accepted if Node reads all of it %#', (content) => {
    expect(check(content)).toMatchObject({ keys: { secret }, audience: 'shop', issuer: undefined });
  });

  it.each([
    ['a byte order mark', `\uFEFF${lines.slice(1).join('\n')}`],
    ['a line of spaces', lines.join('\n  \n')],
    ['a title', `Settings\n${lines.slice(1).join('\n')}`],
    ['CR as the end of lines', lines.join('\r')],
    ['UTF-16', Buffer.from(`\uFEFF${lines.join('\r\n')}`, 'utf16le')],
    ['colons', `JWT_SECRET: ${secret}\nJWT_AUDIENCE: shop\n`],
    ['a secret that begins with #', `JWT_SECRET=#${secret}\n`],
  ])('never loses a setting silently, if it has %s', (_, content) => {
    // Which of these Node reads depends on its version.
    const [fault] = faultsOf(() => expect(check(content)).toMatchObject({ keys: { secret }, audience: 'shop' }));
    if (fault !== undefined)
      expect(fault).toMatch(/^(?:JWT_SECRET|TZ): (?:Node does not read )?line \d of .*tideline\.env/);
  });
});
