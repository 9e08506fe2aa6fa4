/** Who gets an offline pass, where it counts, and what ends it. */
import { createServer } from 'node:http';
import { decodeJwt } from 'jose';
import { beforeEach, expect, it } from 'vitest';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { openHub } from '../../world/hub.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { signer } from '../identity/issuer.ts';
import { adminSecret, bearer, spokeSecret } from '../identity/tokens.ts';
import { askForPass, endSessions, hour, hubSettings, minuteTokenOf, openPassHub, passOf, subjectAt } from './shop.ts';

beforeEach(openWorld);

async function openSites() {
  const hub = await openPassHub();
  const shop = await hub.openSpoke('store-7');
  await settled();
  return { hub, shop };
}

it('a cut-off spoke accepts a pass after a restart, with its roles and claims, until it runs out', async () => {
  const { hub, shop } = await openSites();
  const token = await minuteTokenOf('ann', { roles: ['clerk'], store: '7' });
  const given = [await askForPass(hub, bearer(token)), await askForPass(shop, bearer(token))];
  shop.line.cut();
  await shop.restart();
  await pass(120_000);

  expect(await subjectAt(shop, token)).toMatch(/token has expired/);
  for (const { pass } of given) {
    const { data } = await shop.ask('{ viewer { subject roles } }', {}, bearer(pass));
    expect(data).toEqual({ viewer: { subject: 'ann', roles: ['clerk'] } });
  }
  shop.clock.jump(2 * hour - 180_000);
  expect(await subjectAt(shop, given[0]?.pass)).toBe('ann');
  shop.clock.jump(60_000);
  expect(await subjectAt(shop, given[0]?.pass)).toMatch(/^the offline pass has run out/);
});

it('a spoke that cannot read the key of a token asks for the pass', async () => {
  const hub = await openPassHub();
  const iss = 'https://issuer.example';
  const issuer = World.present.listen(createServer((_, response) => response.writeHead(503).end()));
  const settings = { JWT_SECRET: '', JWT_JWKS_URL: `${issuer.url}/jwks.json`, JWT_ISSUER: iss };
  const shop = await hub.openSpoke('store-7', { settings });
  await settled();
  const { sign } = await signer('new', 'ES256');

  const { errors } = await shop.ask('{ viewer { subject } }', {}, bearer(await sign({ iss })));

  expect(errors).toMatchObject([
    { message: expect.stringContaining('offline pass'), extensions: { code: 'UNAUTHENTICATED' } },
  ]);
  expect(await subjectAt(shop, await passOf(hub, 'ann', { iss }))).toBe('ann');
});

it('a pass is worthless at the hub, and at the spoke of a hub with the same secrets', async () => {
  const { hub, shop } = await openSites();
  const otherShop = await (await openPassHub()).openSpoke('store-8');
  await settled();
  const ofAnn = await passOf(shop, 'ann');

  expect(await subjectAt(hub, ofAnn)).toMatch(/^only a spoke accepts an offline pass/);
  expect(await subjectAt(otherShop, ofAnn)).toMatch(/not signed with the present key/);
  expect(await subjectAt(otherShop, await passOf(otherShop, 'ann'))).toBe('ann');
});

it('only a valid credential of a user gets a pass, so a pass cannot renew itself', async () => {
  const { hub, shop } = await openSites();
  const expired = await minuteTokenOf('ann');
  const ofAnn = await passOf(hub, 'ann');
  await pass(61_000);

  for (const server of [hub, shop])
    for (const headers of [{}, bearer(ofAnn), bearer(expired), bearer(adminSecret)])
      expect(await askForPass(server, headers)).toMatchObject({ status: 401, pass: undefined });
});

it("a spoke's own token gets no pass, and a cut-off spoke gives none", async () => {
  const { hub, shop } = await openSites();
  const ofSpoke = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: { store: '7' } }, spokeSecret);
  const relay = (headers: Record<string, string>) => fetch(`${hub.url}/link/pass`, { method: 'POST', headers });
  const ofUser = { 'tideline-user-authorization': `Bearer ${await minuteTokenOf('ann')}` };

  expect((await relay(bearer(ofSpoke))).status).toBe(401);
  expect((await relay(ofUser)).status).toBe(401);
  expect((await relay({ ...bearer(ofSpoke), ...ofUser })).status).toBe(200);
  shop.line.cut();
  expect(await askForPass(shop, bearer(await minuteTokenOf('ann')))).toMatchObject({ status: 200, pass: null });
});

it('a pass shows no claim, and cannot be given to another subject', async () => {
  const { hub, shop } = await openSites();
  const ofAnn = await passOf(hub, 'ann', { store: '7' });
  const [header, , signature] = ofAnn.split('.');
  const ofBob = Buffer.from(JSON.stringify({ ...decodeJwt(ofAnn), sub: 'bob' })).toString('base64url');

  expect(Object.keys(decodeJwt(ofAnn))).toEqual(['sub', 'iat', 'exp', 'sealed']);
  expect(await subjectAt(shop, [header, ofBob, signature].join('.'))).toMatch(/not signed/);
});

it.each(['hub', 'shop'] as const)('endSessions at the %s voids a pass, and a new sign-in gets one', async (at) => {
  const sites = await openSites();
  const { hub, shop } = sites;
  const oldToken = await minuteTokenOf('ann');
  const ofAnn = await passOf(shop, 'ann');
  const ofBob = await passOf(shop, 'bob');
  expect(await subjectAt(shop, ofAnn)).toBe('ann');

  await endSessions(sites[at], 'ann');
  await settled();

  expect(await subjectAt(shop, ofAnn)).toMatch(/sessions of this subject ended/);
  expect(await subjectAt(shop, (await askForPass(hub, bearer(oldToken))).pass ?? oldToken)).toMatch(/ended/);
  expect(await subjectAt(shop, ofBob)).toBe('bob');
  expect(await subjectAt(shop, await passOf(shop, 'ann'))).toBe('ann');
});

it('unsetting the variable ends all passes for good, and fewer hours shorten them', async () => {
  const { hub, shop } = await openSites();
  const deploy = (hours: string) => hub.site.deploy({ settings: { OFFLINE_PASS_HOURS: hours } }).then(() => settled());
  const first = await passOf(shop, 'ann');
  expect(await subjectAt(shop, first)).toBe('ann');

  await deploy('');
  expect(await subjectAt(shop, first)).toMatch(/has no OFFLINE_PASS_HOURS/);
  for (const server of [hub, shop]) {
    expect(await askForPass(server, bearer(await minuteTokenOf('ann')))).toMatchObject({ status: 404 });
    expect((await server.ask('{ __typename }')).headers.has('tideline-passes')).toBe(false);
  }

  await deploy('2');
  const second = await passOf(shop, 'ann');
  expect(await subjectAt(shop, first)).toMatch(/not signed/);
  expect(await subjectAt(shop, second)).toBe('ann');

  await deploy('1');
  shop.clock.jump(hour);
  expect(await subjectAt(shop, second)).toMatch(/has run out/);
  expect(World.present.errors).toEqual([]);
});

it('all replicas of a hub sign with one key', async () => {
  const hub = await openPassHub({ replicas: 2 });
  const shop = await hub.openSpoke('store-7');
  await settled();

  for (const replica of hub.replicas) expect(await subjectAt(shop, await passOf(replica, 'ann'))).toBe('ann');
});

it('a spoke that is stricter with tokens than its hub is as strict with passes', async () => {
  const hub = await openPassHub({ settings: { JWT_REQUIRED_CLAIMS: '{"aud":["till",null]}' } });
  const shop = await hub.openSpoke('store-7', {
    settings: { JWT_REQUIRED_CLAIMS: '{"store":"7"}', JWT_AUDIENCE: 'till' },
  });
  await settled();
  const subjectWith = async (claims: object) => subjectAt(shop, await passOf(hub, 'ann', { ...claims }));

  expect(await subjectWith({ store: '7', aud: 'till' })).toBe('ann');
  expect(await subjectWith({ store: '8', aud: 'till' })).toMatch(/JWT_REQUIRED_CLAIMS/);
  expect(await subjectWith({ store: '7' })).toMatch(/JWT_AUDIENCE/);
});

it('a user with too many claims for a header gets no pass', async () => {
  const { hub } = await openSites();

  const refusal = await askForPass(hub, bearer(await minuteTokenOf('ann', { note: 'x'.repeat(6_000) })));

  expect(refusal).toMatchObject({ status: 403, message: expect.stringContaining('fewer claims') });
});

it('the variable is refused where it would have no effect', async () => {
  const hub = await openPassHub();

  await expect(openPassHub({ settings: { OFFLINE_PASS_HOURS: '0' } })).rejects.toThrow(/give a number of hours/);
  await expect(openHub({ settings: { OFFLINE_PASS_HOURS: '1' } })).rejects.toThrow(/nobody can sign in/);
  await expect(hub.openSpoke('store-7', { settings: hubSettings })).rejects.toThrow(/a spoke learns it from its hub/);
  await expect(World.present.openSite({ settings: hubSettings })).rejects.toThrow(/add spokes/);
});
