/** The settings of a spoke, and the command that makes its token. */
import { describe, expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/token.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { signSpokeToken, verifySpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { runCommand } from '../../cli/start-script.ts';
import { shopDefinitions } from '../../servers/sites.ts';
import { asUser, secrets } from './shop.ts';

const HUB_TOKEN = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, secrets.JWT_SECRET);
const read = (environment: Record<string, string>) => readConfiguration(environment, 'zebra', '/srv');

describe('the settings of a spoke', () => {
  it.each([
    ['https://hub.example.org', 'https://hub.example.org'],
    ['wss://hub.example.org:8443/', 'https://hub.example.org:8443'],
    ['ws://127.0.0.1:4000/graphql', 'http://127.0.0.1:4000'],
    ['https://example.org/api/', 'https://example.org/api'],
  ])('take %s for the hub at %s', (HUB_URL, url) => {
    expect(read({ HUB_URL, HUB_TOKEN }).hub).toMatchObject({ url, name: 'store-7', kind: 'shop', adopts: false });
  });

  it.each<[Record<string, string>, RegExp]>([
    [{ HUB_URL: 'https://hub' }, /^HUB_TOKEN: is needed with HUB_URL/],
    [{ HUB_TOKEN }, /^HUB_URL: is needed with HUB_TOKEN/],
    [{ HUB_ADOPT: 'true' }, /^HUB_ADOPT: there is no hub/],
    [{ HUB_URL: 'hub:4000', HUB_TOKEN }, /^HUB_URL: give the address of the hub/],
    [{ HUB_URL: `https://hub?token=${HUB_TOKEN}`, HUB_TOKEN }, /^HUB_URL: give the address of the hub[^?]*$/],
    [{ SPOKE_SECRET: 'short' }, /^SPOKE_SECRET: give at least 32/],
  ])('refuse wrong values (%#)', (environment, fault) => {
    expect(() => read(environment)).toThrow(fault);
  });

  it.each(['JWT_SECRET', 'SPOKE_SECRET'])('S22: refuse a %s with which the spoke could sign any token', (variable) => {
    const withSecret = (secret: string) => () => read({ HUB_URL: 'https://hub', HUB_TOKEN, [variable]: secret });

    expect(withSecret(secrets.JWT_SECRET)).toThrow(`HUB_TOKEN: is signed with the ${variable} of this spoke`);
    expect(withSecret('a secret that signs no token of a spoke')).not.toThrow();
  });

  it("S22: refuse a user's token, without showing it", async () => {
    const token = (await asUser('store-7')).authorization.slice('Bearer '.length);

    expect(() => read({ HUB_URL: 'https://hub', HUB_TOKEN: token })).toThrow(
      /^HUB_TOKEN: is not the token of a spoke: make one at the hub with `tideline token --spoke KIND --sub NAME`$/,
    );
  });
});

it('S22: a token of the first format stays valid, as it never expires', async () => {
  const token = [
    'eyJhbGciOiJIUzI1NiIsInR5cCI6InRpZGVsaW5lLXNwb2tlK2p3dCJ9',
    'eyJpYXQiOjE3MDAwMDAwMDAuNSwic3RvcmUiOiI3Iiwic3ViIjoic3RvcmUtNyIsInNwb2tlIjoic2hvcCJ9',
    'QcSslsp0d4ViYoK3hLsv2KQ1QXnL-exz7yVWFUjCCdQ',
  ].join('.');

  expect(await verifySpokeToken(token, secrets.JWT_SECRET)).toMatchObject({ name: 'store-7', kind: 'shop' });
});

describe('tideline token --spoke', () => {
  const SPOKE_SECRET = 'the secret of spokes, of 32 characters';
  const store7 = ['--spoke', 'shop', '--sub', 'store-7', '--claims', '{"store":"7"}'];

  function run(environment: Record<string, string>, args: readonly string[]) {
    const all = { JWT_SECRET: '', ADMIN_SECRET: '', SPOKE_SECRET: '', COLLECTIONS: shopDefinitions, ...environment };
    for (const [name, value] of Object.entries(all)) vi.stubEnv(name, value);
    return runCommand(command, ...args);
  }

  it.each([
    [secrets, secrets.JWT_SECRET],
    [{ ...secrets, SPOKE_SECRET }, SPOKE_SECRET],
  ])(
    'prints a token that does not expire, signed with the first secret that is set (%#)',
    async (environment, secret) => {
      const { stdout, stderr } = await run(environment, store7);

      expect(stderr).toBe('');
      expect(await verifySpokeToken(stdout.trim(), secret)).toMatchObject({
        ...{ name: 'store-7', kind: 'shop', claims: { store: '7' } },
        expiresAtMilliseconds: undefined,
      });
    },
  );

  it('prints one for an open hub, which no other hub takes', async () => {
    const { stdout, stderr } = await run({}, store7);

    expect(stderr).toContain('only an open hub takes it');
    expect(await verifySpokeToken(stdout.trim(), undefined)).toMatchObject({ name: 'store-7' });
    await expect(verifySpokeToken(stdout.trim(), SPOKE_SECRET)).rejects.toThrow('is not signed with');
  });

  it.each<[Record<string, string>, string[], string]>([
    [secrets, ['--spoke', 'shop', '--sub', 'store-7'], 'the token lacks the claim store'],
    [secrets, ['--spoke', 'shops', '--sub', 'store-7'], 'did you mean shop?'],
    [secrets, ['--spoke', 'shop', '--sub', 'store.7'], '--sub: the name of a spoke has 1 to 32'],
    [secrets, ['--spoke', 'region', '--sub', 'east', '--claims', '{"exp":"soon"}'], 'exp is a number'],
    [{ ADMIN_SECRET: secrets.ADMIN_SECRET }, store7, 'SPOKE_SECRET: signs the token of a spoke'],
  ])('refuses what the hub would refuse (%#)', async (environment, args, problem) => {
    expect(await run(environment, args)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(problem) });
  });
});
