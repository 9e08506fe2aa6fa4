/** Which tokens are believed, by the keys that a server has. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { base64url, type JWTPayload, SignJWT, UnsecuredJWT } from 'jose';
import { beforeAll, describe, expect, it } from 'vitest';
import { accessLimits } from '../../../common/limits/access.ts';
import { type Identity, openIdentity } from '../../../server/identity/identity.ts';
import type { IdentitySettings, KeySource } from '../../../server/identity/settings.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { eventually } from '../../servers/wait.ts';
import { type Issuer, type Signer, serveKeys, signer } from './issuer.ts';
import { jwtSecret, tokenOf } from './tokens.ts';

let first: Signer;
let second: Signer;
beforeAll(async () => {
  first = await signer('first', 'RS256');
  second = await signer('second', 'ES256');
});

/** A clock that tests set. */
const clock = { elapsed: 0 };

function open(keys: KeySource, settings: Partial<IdentitySettings> = {}): Promise<Identity> {
  const all = { issuer: undefined, audience: undefined, adminSecret: undefined, rolesClaim: ['roles'], ...settings };
  return openIdentity({
    settings: { keys, clockToleranceSeconds: 0, requiredClaims: [], ...all },
    logger: silentLogger,
    now: () => Date.now(),
    elapsed: () => clock.elapsed,
  });
}
const openSecret = (settings?: Partial<IdentitySettings>) => open({ kind: 'SECRET', secret: jwtSecret }, settings);

/** The subject of a token, or the code of its refusal. */
async function subjectOf(identity: Identity, token: string): Promise<unknown> {
  try {
    return (await identity.identify(`Bearer ${token}`)).subject;
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error;
  }
}

const sourceOf = ({ url }: Issuer): KeySource => ({ kind: 'URL', url });

describe('a token signed with a shared secret', () => {
  const now = () => Math.floor(Date.now() / 1_000);

  it.each(['HS256', 'HS384', 'HS512'])('is accepted with %s', async (algorithm) => {
    expect(await subjectOf(await openSecret(), await tokenOf({ sub: 'ada' }, jwtSecret, algorithm))).toBe('ada');
  });

  it.each<[string, () => JWTPayload]>([
    ['that is not valid yet', () => ({ nbf: now() + 60 })],
    ['that has expired', () => ({ exp: now() - 1 })],
    ['of another issuer', () => ({ iss: 'https://other.example' })],
    ['without an issuer', () => ({ iss: undefined })],
    ['for another audience', () => ({ aud: ['shop'] })],
    ['without an audience', () => ({ aud: undefined })],
    ['whose subject is empty', () => ({ sub: '' })],
  ])('is refused if it is one %s', async (_, claims) => {
    const identity = await openSecret({ issuer: 'https://issuer.example', audience: 'tideline' });
    const valid = { sub: 'ada', iss: 'https://issuer.example', aud: ['tideline', 'shop'] };
    expect(await subjectOf(identity, await tokenOf(valid))).toBe('ada');
    expect(await subjectOf(identity, await tokenOf({ ...valid, ...claims() }))).toBe('UNAUTHENTICATED');
  });

  it('is accepted only until its expiry, even if it was verified before', async () => {
    const identity = await openSecret();
    const exp = now() + 2;
    const token = await tokenOf({ sub: 'ada', exp });
    expect(await subjectOf(identity, token)).toBe('ada');
    await eventually('it has expired', async () => (await subjectOf(identity, token)) === 'UNAUTHENTICATED');
    expect(Date.now()).toBeGreaterThanOrEqual(exp * 1_000);
  });
});

describe('a server without JWT_AUDIENCE', () => {
  it.each([['some-other-app'], [['shop', 'some-other-app']]])('refuses a token for %j', async (aud) => {
    const identity = await openSecret();

    await expect(identity.identify(`Bearer ${await tokenOf({ sub: 'ada', aud })}`)).rejects.toMatchObject({
      code: 'UNAUTHENTICATED',
      message: expect.stringMatching(/some-other-app.*JWT_AUDIENCE/),
    });
  });

  it.each([[undefined], [[]]])('accepts a token whose aud is %j', async (aud) => {
    expect(await subjectOf(await openSecret(), await tokenOf({ sub: 'ada', ...(aud && { aud }) }))).toBe('ada');
  });

  it('accepts the aud that JWT_REQUIRED_CLAIMS names', async () => {
    const identity = await openSecret({ requiredClaims: [{ path: ['aud'], values: ['shop', 'till'] }] });

    expect(await subjectOf(identity, await tokenOf({ sub: 'ada', aud: 'till' }))).toBe('ada');
    expect(await subjectOf(identity, await tokenOf({ sub: 'ada', aud: 'other' }))).toBe('UNAUTHENTICATED');
  });

  it.each([
    ['/api/auth/jwks', 'https://app.example', 'ada'],
    ['/api/auth/jwks', 'https://other.example', 'UNAUTHENTICATED'],
    ['/oauth2/v1/keys', 'https://app.example', 'UNAUTHENTICATED'],
  ])("takes only Better Auth's issuer for the audience: %s, %s", async (path, aud, outcome) => {
    const iss = 'https://app.example';
    await using issuer = await serveKeys(first.jwk);
    const identity = await open({ kind: 'URL', url: new URL(path, issuer.url) }, { issuer: iss });

    expect(await subjectOf(identity, await first.sign({ iss, aud }))).toBe(outcome);
  });
});

describe('a token signed with the key of an issuer', () => {
  it('is accepted with a JWKS in a file', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-keys-'));
    const path = join(folder, 'jwks.json');
    await writeFile(path, JSON.stringify({ keys: [first.jwk] }));
    const identity = await open({ kind: 'FILE', path });
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
    expect(await subjectOf(identity, await second.sign())).toBe('UNAUTHENTICATED');
    await writeFile(path, '{}');
    await expect(open({ kind: 'FILE', path })).rejects.toMatchObject({
      faults: [expect.stringMatching(/^JWT_JWKS_FILE: .*JWKS/)],
    });
    await rm(folder, { recursive: true });
  });

  it('is refused if it names an algorithm that does not belong to the key', async () => {
    await using issuer = await serveKeys(first.jwk);
    const identity = await open(sourceOf(issuer));
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
    // The public key is known to everybody; as the secret of an HS256 token it would let everybody sign.
    const secret = new TextEncoder().encode(JSON.stringify(first.jwk));
    const forged = new SignJWT({ sub: 'ada' }).setProtectedHeader({ alg: 'HS256', kid: 'first' });
    expect(await subjectOf(identity, await forged.sign(secret))).toBe('UNAUTHENTICATED');
    expect(await subjectOf(identity, new UnsecuredJWT({ sub: 'ada' }).encode())).toBe('UNAUTHENTICATED');
    expect(await subjectOf(await openSecret(), await first.sign())).toBe('UNAUTHENTICATED');
  });

  it('is accepted as soon as the issuer has a new key, and refused after the issuer has withdrawn a key', async () => {
    await using issuer = await serveKeys(first.jwk);
    const identity = await open(sourceOf(issuer));
    const early = await first.sign();
    expect(await subjectOf(identity, early)).toBe('ada');
    issuer.keys = [second.jwk];
    clock.elapsed += accessLimits.keySetPauseMilliseconds;
    expect(await subjectOf(identity, await second.sign())).toBe('ada');
    expect(await subjectOf(identity, early)).toBe('UNAUTHENTICATED');
  });

  it('makes the server read the keys only once in a while, however many tokens name an unknown key', async () => {
    await using issuer = await serveKeys(first.jwk);
    const identity = await open(sourceOf(issuer));
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
    clock.elapsed += accessLimits.keySetPauseMilliseconds;
    const strangers = Array.from({ length: 20 }, async () => subjectOf(identity, await second.sign()));
    expect(new Set(await Promise.all(strangers))).toEqual(new Set(['UNAUTHENTICATED']));
    expect(await subjectOf(identity, await second.sign())).toBe('UNAUTHENTICATED');
    expect(issuer.requests).toBe(2);
  });

  it('is accepted while the issuer is away, or serves something else; one of a new key is to be retried', async () => {
    await using issuer = await serveKeys(first.jwk);
    const identity = await open(sourceOf(issuer));
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
    const faults = [
      { status: 503, body: '' },
      { status: 200, body: '<html>' },
      { status: 200, body: JSON.stringify({ keys: [second.jwk], filler: 'x'.repeat(accessLimits.keySetBytes) }) },
    ];
    for (const [index, fault] of faults.entries()) {
      Object.assign(issuer, fault);
      clock.elapsed += accessLimits.keySetAgeMilliseconds + 1;
      expect(await subjectOf(identity, await first.sign({ jti: `${index}` }))).toBe('ada');
      await eventually('the keys were read again', () => issuer.requests === index + 2);
      expect(await subjectOf(identity, await second.sign())).toBe('STORE_UNAVAILABLE');
    }
    Object.assign(issuer, { body: undefined, keys: [second.jwk] });
    expect(await subjectOf(identity, await second.sign())).toBe('STORE_UNAVAILABLE');
    clock.elapsed += accessLimits.keySetPauseMilliseconds;
    expect(await subjectOf(identity, await second.sign())).toBe('ada');
  });

  it('is tried with each key if it names none, also with a new one', async () => {
    const unnamed = () => signer(undefined, 'ES256');
    const [one, two, three] = [await unnamed(), await unnamed(), await unnamed()];
    await using issuer = await serveKeys(one.jwk, two.jwk);
    const identity = await open(sourceOf(issuer));
    const subjects = () => Promise.all([one, two, three].map(async (key) => subjectOf(identity, await key.sign())));
    expect(await subjects()).toEqual(['ada', 'ada', 'UNAUTHENTICATED']);
    await expect(identity.identify(`Bearer ${await two.sign({ exp: 1 })}`)).rejects.toMatchObject({ isExpired: true });
    issuer.keys = [one.jwk, two.jwk, three.jwk];
    clock.elapsed += accessLimits.keySetPauseMilliseconds;
    expect(await subjects()).toEqual(['ada', 'ada', 'ada']);
  });

  it('is refused if its key is too short or malformed, and the other keys serve', async () => {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
    const signedWeakly = (kid: string) => {
      const text = [{ alg: 'RS256', kid }, { sub: 'ada' }]
        .map((part) => base64url.encode(JSON.stringify(part)))
        .join('.');
      return `${text}.${base64url.encode(sign('sha256', Buffer.from(text), privateKey))}`;
    };
    const short = { ...publicKey.export({ format: 'jwk' }), kid: 'short' };
    await using issuer = await serveKeys(short, { kty: 'RSA', kid: 'malformed' }, first.jwk);
    const identity = await open(sourceOf(issuer));
    await expect(identity.identify(`Bearer ${signedWeakly('short')}`)).rejects.toMatchObject({
      code: 'UNAUTHENTICATED',
      message: expect.stringContaining('2048 bits'),
    });
    expect(await subjectOf(identity, signedWeakly('malformed'))).toBe('UNAUTHENTICATED');
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
  });

  it('is refused with an error to retry if the issuer was never reached', async () => {
    await using issuer = await serveKeys(first.jwk);
    issuer.status = 503;
    const identity = await open(sourceOf(issuer));
    expect(await subjectOf(identity, await first.sign())).toBe('STORE_UNAVAILABLE');
    issuer.status = 200;
    clock.elapsed += accessLimits.keySetPauseMilliseconds;
    expect(await subjectOf(identity, await first.sign())).toBe('ada');
  });
});
