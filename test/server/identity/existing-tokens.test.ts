/** The tokens and clients of an existing app: JWT_SUBJECT_CLAIM and JWT_BEARER_OPTIONAL. */
import { createClient } from 'graphql-ws';
import { CompactSign, decodeJwt } from 'jose';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { claim, collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { tokenIssuer } from '../../../server/identity/issue-token.ts';
import { viewedPrincipal } from '../../../server/identity/view-as.ts';
import { createTestSite } from '../../../testing/testing.ts';
import type { Environment } from '../../servers/tideline.ts';
import { openWorld, settled } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './tokens.ts';

const mine = signedIn({ owner: { eq: claim('sub') } });
const notes = collection(
  'Note',
  { text: string(), owner: string({ onCreate: claim('sub') }) },
  { access: { read: mine, create: mine } },
);
const collections = defineCollections({ notes }, { spokes: { shop: { notes: { write: true } } } });

const secrets = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const byId = { JWT_SUBJECT_CLAIM: 'id' };
const settingsOf = (environment: Environment) =>
  readConfiguration({ ...secrets, ...environment }, 'test', '/').identity;
const openSite = (settings: Environment) =>
  World.present.openSite({ collections, settings: { ...secrets, ...settings } });
const open = async (settings: Environment) => (await openSite(settings)).at(0);

/** Without `iat` and `exp`, and with the digits of the text. */
const signed = (payload: string) =>
  new CompactSign(Buffer.from(payload)).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(jwtSecret));

const viewer = '{ viewer { subject } }';
const subject = (id: string | null) => ({ viewer: { subject: id } });
const add = 'mutation { createNote(note: { text: "hello" }) { note { owner } } }';
const owners = '{ notes { nodes { owner } } }';

/** @returns the data, or the message of the refusal */
async function ask(server: WorldServer, headers: Readonly<Record<string, string>>, query = viewer) {
  const { data, errors } = await server.ask(query, {}, headers);
  return errors[0]?.message ?? data;
}

/** @returns the data, or the code with which the server has closed the socket */
async function askBySocket(server: WorldServer, connectionParams: Record<string, unknown>) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams, retryAttempts: 0 });
  onTestFinished(() => client.terminate());
  const first = client.iterate({ query: viewer }).next();
  return await first.then(
    ({ value }) => value?.data,
    (closed) => closed.code,
  );
}

describe('JWT_SUBJECT_CLAIM', () => {
  beforeEach(openWorld);

  it.each([
    ['id', '{"id":7}', '7'],
    ['id', '{"id":0}', '0'],
    ['id', '{"id":9007199254740993}', '9007199254740993'],
    ['id', '{"id":7,"sub":"access"}', '7'],
    ['sub', '{"sub":7}', '7'],
    ['userId', '{"userId":"ann"}', 'ann'],
    ['user.id', '{"user":{"id":7}}', '7'],
    ['https://example.org/id', '{"https://example.org/id":"ann"}', 'ann'],
  ])('%s makes %s the user %s, also in rules and in onCreate', async (JWT_SUBJECT_CLAIM, payload, id) => {
    const server = await open({ JWT_SUBJECT_CLAIM });
    const headers = bearer(await signed(payload));

    expect(await ask(server, headers)).toEqual(subject(id));
    expect(await ask(server, headers, add)).toEqual({ createNote: { note: { owner: id } } });
    expect(await ask(server, headers, owners)).toEqual({ notes: { nodes: [{ owner: id }] } });
  });

  it.each(['{"sub":"ann"}', '{"id":""}', '{"id":1.5}', '{"id":1e21}', '{"id":true}', '{"id":[7]}'])(
    'refuses %s',
    async (payload) => {
      expect(await ask(await open(byId), bearer(await signed(payload)))).toContain(
        'its `id` must be a text or an integer, as JWT_SUBJECT_CLAIM names it',
      );
    },
  );

  it('is the remedy for a number in `sub`, which the server refuses without it', async () => {
    expect(await ask(await open({}), bearer(await signed('{"sub":7}')))).toContain('JWT_SUBJECT_CLAIM is `sub`');
  });

  it('names the user whose sessions end', async () => {
    const server = await open(byId);

    await ask(server, bearer(adminSecret), 'mutation { endSessions(subject: "7") }');
    await settled();

    expect(await ask(server, bearer(await signed('{"id":7}')))).toContain('the sessions of this subject ended');
    expect(await ask(server, bearer(await signed('{"id":8,"sub":"7"}')))).toEqual(subject('8'));
  });

  it("holds at a spoke, whose own token lacks the claim, and the hub gets the user's write", async () => {
    const hub = await openSite(byId);
    const spoke = await hub.openSpoke('store', { kind: 'shop', claims: {}, to: [hub.at(0)], settings: byId });
    const headers = bearer(await signed('{"id":7}'));

    await ask(spoke.at(0), headers, add);
    await settled();

    expect(await ask(hub.at(0), headers, owners)).toEqual({ notes: { nodes: [{ owner: '7' }] } });
  });

  it('gets its claim from issueToken, which keeps a given number and refuses another user', async () => {
    const settings = { JWT_SUBJECT_CLAIM: 'user.id' };
    const issue = tokenIssuer(settingsOf(settings), Date.now);
    const token = await issue({ sub: '7', user: { name: 'Ann' } });

    expect(decodeJwt(token)).toMatchObject({ sub: '7', user: { id: '7', name: 'Ann' } });
    expect(await ask(await open(settings), bearer(token))).toEqual(subject('7'));
    expect(decodeJwt(await issue({ sub: '7', user: { id: 7 } }))).toMatchObject({ user: { id: 7 } });
    await expect(issue({ sub: '7', user: { id: 8 } })).rejects.toThrow(/claims\.user\.id.*leave it out/);
  });

  it.each([{ sub: '7' }, { claims: { id: '7' } }])('holds for the admin who views as %j', (described) => {
    expect(viewedPrincipal(described, settingsOf(byId))).toMatchObject({ subject: '7', claims: { sub: '7', id: '7' } });
  });
});

describe('a device', () => {
  beforeEach(openWorld);

  /** Both tokens have the same `sub`. */
  const tokenFor = (id: number) => tokenOf({ sub: 'access', user: { id } });
  const settings = { JWT_SUBJECT_CLAIM: 'user.id' };
  const options = { sync: [{ collection: 'notes' }], subjectClaim: 'user.id' };
  const seven = { notes: { nodes: [{ owner: '7' }] } };

  it('tells its users apart offline by subjectClaim, and sends each write as its own user', async () => {
    const server = await open(settings);
    const device = await World.present.openDevice({ name: 'phone', token: await tokenFor(8), server });
    async function restartAs(id: number) {
      await tab.close();
      device.token = await tokenFor(id);
      tab = device.openTab(options);
      await settled();
    }
    let tab = device.openTab(options);
    await settled();
    await restartAs(7);
    device.goOffline();
    await tab.client.execute(add);

    await restartAs(8);
    // The other user's sign-in has ended this session, so only unsent mutations were kept.
    expect(await tab.client.execute(owners)).toMatchObject({ errors: [{ extensions: { code: 'NOT_SYNCED' } }] });
    expect(tab.client.status.get().waiting).toBe(0);
    device.goOnline();
    await settled();
    device.goOffline();
    await restartAs(7);
    expect(tab.client.status.get().waiting).toBe(1);
    device.goOnline();
    await settled();

    expect((await tab.client.execute(owners)).data).toEqual(seven);
    expect(await ask(server, bearer(adminSecret), owners)).toEqual(seven);
  });

  it('asks the server without subjectClaim if there is no `sub`, and restarts offline as its only user', async () => {
    const server = await open(byId);
    const device = await World.present.openDevice({ name: 'phone', token: await signed('{"id":7}'), server });
    const tab = device.openTab({ sync: options.sync });
    await settled();
    device.goOffline();
    await tab.client.execute(add);
    await tab.close();

    const { client } = device.openTab({ sync: options.sync });

    expect((await World.present.within(10_000, client.execute(owners))).data).toEqual(seven);
  });
});

describe('JWT_BEARER_OPTIONAL', () => {
  beforeEach(openWorld);

  const optional = { JWT_BEARER_OPTIONAL: 'true' };

  it.each(['', 'JWT ', 'Token ', 'Bearer '])('accepts a header with "%s" before the token', async (scheme) => {
    const server = await open(optional);
    const authorization = scheme + (await tokenOf({ sub: 'ann' }));

    expect(await ask(server, { authorization })).toEqual(subject('ann'));
    expect(await askBySocket(server, { authorization })).toEqual(subject('ann'));
  });

  it.each(['null', 'undefined', 'Bearer null', 'Bearer'])(
    'takes the header "%s" for a visitor',
    async (authorization) => {
      expect(await ask(await open(optional), { authorization })).toEqual(subject(null));
    },
  );

  it.each<[string, (token: string) => Record<string, unknown>]>([
    ['authToken', (authToken) => ({ authToken })],
    ['token', (token) => ({ token })],
    ['accessToken', (accessToken) => ({ accessToken })],
    ['headers', (token) => ({ headers: { Authorization: `Bearer ${token}` } })],
  ])('reads %s in connectionParams, which is ignored without it', async (_, paramsOf) => {
    const params = paramsOf(await tokenOf({ sub: 'ann' }));

    expect(await askBySocket(await open(optional), params)).toEqual(subject('ann'));
    expect(await askBySocket(await open({}), params)).toEqual(subject(null));
  });

  it('still verifies the token, and wants Bearer before the admin secret', async () => {
    const server = await open(optional);
    const forged = await tokenOf({ sub: 'ann' }, 'another secret of more than 32 characters');

    expect(await ask(server, { authorization: forged })).toContain('the token is refused');
    expect(await askBySocket(server, { authToken: forged })).toBe(4401);
    expect(await ask(server, { authorization: adminSecret })).toContain('must be `Bearer`');
  });

  it('is the remedy for a bare token, which the server refuses without it', async () => {
    const authorization = await tokenOf({ sub: 'ann' });

    expect(await ask(await open({}), { authorization })).toContain('unless JWT_BEARER_OPTIONAL is set');
  });
});

it('says why an existing short secret must be replaced', () => {
  expect(() => settingsOf({ JWT_SECRET: 'secret' })).toThrow('replace it wherever it signs tokens');
});

describe('a test site', () => {
  const sync = [{ collection: 'notes' }] as const;
  const openTestSite = () => createTestSite({ collections, settings: { jwtSubjectClaim: 'user.id' } });

  it('gives its users the claim, which their devices learn', async () => {
    await using site = await openTestSite();
    const device = await site.user('7').device({ sync });

    await device.execute(add);
    await device.synced();

    expect((await site.admin.execute(owners)).data).toEqual({ notes: { nodes: [{ owner: '7' }] } });
  });
});
