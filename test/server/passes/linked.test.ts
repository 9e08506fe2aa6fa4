/** A spoke that reaches its hub accepts a pass only while the hub stands behind it. */
import { createClient } from 'graphql-ws';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { claim, collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import type { CookieClaims } from '../../../server/identity/settings.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { bearer } from '../identity/tokens.ts';
import { askForPass, minuteTokenOf, openPassHub, passOf, subjectAt } from './shop.ts';

beforeEach(openWorld);

const collections = defineCollections(
  { sales: collection('Sale', { org: string() }, { access: { read: signedIn({ org: { eq: claim('org') } }) } }) },
  { spokes: { shop: { sales: { write: true } } } },
);

/** Ann has a cookie of the hub, and a pass for it. The spoke cannot check cookies. */
async function openSites(cookie = 'session=of-ann') {
  const sessions = new Map<string | null, CookieClaims | Error>([[cookie, { sub: 'ann', roles: ['manager'] }]]);
  const authenticate = ({ headers }: Request) => {
    const found = sessions.get(headers.get('cookie'));
    if (found instanceof Error) throw found;
    return found;
  };
  const hub = await openPassHub({ collections, authenticate });
  const shop = await hub.openSpoke('store-7');
  await settled();
  const ofAnn: string = (await askForPass(hub, { cookie })).pass;
  expect(await subjectAt(shop, ofAnn)).toBe('ann');
  return { hub, shop, sessions, cookie, ofAnn };
}

it('refuses the pass of a cookie that was signed out, and still does once it is cut off', async () => {
  const { shop, sessions, ofAnn } = await openSites();

  sessions.clear();

  expect(await subjectAt(shop, ofAnn)).toMatch(/has ended with its session/);
  shop.line.cut();
  await settled();
  expect(await subjectAt(shop, ofAnn)).toMatch(/has ended with its session/);
});

it('refuses the pass of a cookie that has lost a role, and accepts the next one', async () => {
  const { hub, shop, sessions, cookie, ofAnn } = await openSites();

  sessions.set(cookie, { sub: 'ann' });

  expect(await subjectAt(shop, ofAnn)).toMatch(/has roles or claims that its user has lost/);
  expect(await subjectAt(shop, (await askForPass(hub, { cookie })).pass)).toBe('ann');
});

it('checks a cookie of 4,000 random characters', async () => {
  const value = Buffer.from(crypto.getRandomValues(new Uint8Array(3_000))).toString('base64url');
  const { shop, sessions, ofAnn } = await openSites(`session=${value}`);

  sessions.clear();

  expect(await subjectAt(shop, ofAnn)).toMatch(/has ended/);
});

it.each([
  ['a role', { org: 'acme' }],
  ['a claim that a rule reads', { org: 'globex', roles: ['manager'] }],
])('refuses the pass of a token once a newer token lacks %s', async (_, claims) => {
  const { hub, shop } = await openSites();
  const oldToken = await minuteTokenOf('bob', { org: 'acme', roles: ['manager'] });
  const old = (await askForPass(hub, bearer(oldToken))).pass;
  expect(await subjectAt(shop, old)).toBe('bob');
  await pass(2_000);

  const next = await passOf(hub, 'bob', claims);

  expect(await subjectAt(shop, old)).toMatch(/its user has lost/);
  expect(await subjectAt(shop, (await askForPass(hub, bearer(oldToken))).pass)).toMatch(/its user has lost/);
  expect(await subjectAt(shop, next)).toBe('bob');
});

it("accepts the pass of a user's other device, if the newer token takes nothing away", async () => {
  const { hub, shop } = await openSites();
  const old = await passOf(hub, 'bob', { org: 'acme', roles: ['clerk'], sid: 'till' });
  await pass(2_000);

  await passOf(hub, 'bob', { org: 'acme', roles: ['clerk', 'manager'], sid: 'phone' });

  expect(await subjectAt(shop, old)).toBe('bob');
});

it('falls back on the pass alone only while it is cut off', async () => {
  const { shop, sessions, ofAnn } = await openSites();
  shop.line.cut();
  sessions.clear();
  expect(await subjectAt(shop, ofAnn)).toBe('ann');

  shop.line.heal();
  await pass(60_000);

  expect(await subjectAt(shop, ofAnn)).toMatch(/has ended with its session/);
});

it('takes a failure at its hub neither for a sign-out nor for consent', async () => {
  allowAnswer(503, '/graphql');
  allowAnswer(503, '/link/pass-check');
  allowLoggedError('authenticate failed');
  const { shop, sessions, cookie, ofAnn } = await openSites();

  sessions.set(cookie, new Error('the database is away'));
  const { errors } = await shop.ask('{ viewer { subject } }', {}, bearer(ofAnn));
  expect(errors).toMatchObject([{ extensions: { code: 'STORE_UNAVAILABLE' } }]);

  sessions.set(cookie, { sub: 'ann', roles: ['manager'] });
  expect(await subjectAt(shop, ofAnn)).toBe('ann');
});

it('closes the open connection of a pass that its hub refuses', async () => {
  const { shop, sessions, ofAnn } = await openSites();
  const url = `${shop.url.replace('http', 'ws')}/graphql`;
  const client = createClient({ url, webSocketImpl: WebSocket, connectionParams: bearer(ofAnn), retryAttempts: 0 });
  onTestFinished(() => client.dispose());
  const events = client.iterate({ query: '{ viewer { subject } }', extensions: { live: true } });
  expect((await events.next()).value.data).toEqual({ viewer: { subject: 'ann' } });
  const end = events.next().catch((error: unknown) => error);

  sessions.clear();
  await pass(10_000);

  expect(await Promise.race([end, 'still open'])).toMatchObject({ reason: expect.stringContaining('has ended') });
});

it('the hub tells only its spokes whether a pass holds', async () => {
  const { hub, ofAnn } = await openSites();
  const headers = { 'tideline-user-authorization': `Bearer ${ofAnn}` };

  expect((await fetch(`${hub.url}/link/pass-check`, { method: 'POST', headers })).status).toBe(401);
});
