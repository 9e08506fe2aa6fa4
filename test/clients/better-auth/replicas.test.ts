/** Better Auth at two replicas over a real Redis. Replica b has a slow line, so it hears of each write late. */

import { genericOAuth } from 'better-auth/plugins';
import { createClient } from 'graphql-ws';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { type Proxy as Line, startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import {
  ask,
  Browser,
  inviteGuest,
  lastMailTo,
  newAuth,
  password,
  type Replica,
  startReplica,
  subjectAt,
} from './app.ts';
import { startProvider } from './oauth-provider.ts';

let redis: RedisServer;
let line: Line;
let provider: Awaited<ReturnType<typeof startProvider>>;
let a: Replica;
let b: Replica;
const lagMilliseconds = 15;

beforeAll(async () => {
  redis = await startRedis();
  line = await startProxy(redis);
  provider = await startProvider();
  const auth = () => newAuth([genericOAuth({ config: [provider.config] })]);
  a = await startReplica({ replicaId: 'a', redisUrl: redis.url }, auth());
  b = await startReplica({ replicaId: 'b', redisUrl: `redis://127.0.0.1:${line.port}` }, auth());
  line.delay(lagMilliseconds);
});
afterAll(async () => {
  provider[Symbol.dispose]();
  for (const part of [a, b, line, redis]) await part[Symbol.asyncDispose]();
});

const adapterOf = async ({ auth }: Replica) => (await auth.$context).adapter;
const count = async (model: string, field: string, value: string) =>
  (await adapterOf(a)).count({ model, where: [{ field, value }] });
const race = <Result>(run: (replica: Replica) => Promise<Result>) => Promise.all([b, a, b, a].map(run));

async function magicLinkFor(email: string, replica = a): Promise<string> {
  await new Browser().call(replica, 'sign-in/magic-link', { email });
  return lastMailTo(email);
}

async function signsIn(replica: Replica, link: string): Promise<boolean> {
  const browser = new Browser();
  await browser.send(replica, link);
  return browser.cookie.includes('session_token');
}

async function watchTasks({ url }: Replica, { cookie }: Browser) {
  class WithCookie extends WebSocket {
    constructor(address: string, protocol: string) {
      super(address, protocol, { headers: { cookie } });
    }
  }
  const client = createClient({
    url: `${url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WithCookie,
    retryAttempts: 0,
  });
  onTestFinished(() => client.terminate());
  const events = client.iterate({ query: 'subscription { tasks { nodes { title } } }' });
  const next = async () => (await events.next()).value;
  expect(await next()).toHaveProperty('data.tasks.nodes');
  return next;
}

it('a user signs up at one replica, and at once is known and verifies the address at the other', async () => {
  const ann = await Browser.signedUp(a);
  expect(await subjectAt(b, ann)).toBe(ann.id);

  await ann.send(b, lastMailTo(ann.email));

  expect(await ann.call(a, 'get-session?disableCookieCache=true')).toMatchObject({
    user: { emailVerified: true, plan: 'free' },
  });
});

it('one address makes one user, and the rivals learn that it is taken', async () => {
  const { email } = new Browser();
  const accounts = await count('account', 'providerId', 'credential');

  const answers = await race((replica) =>
    new Browser().send(replica, 'sign-up/email', { name: 'Ann', email, password }),
  );

  expect(answers.map(({ status }) => status).sort()).toEqual([200, 422, 422, 422]);
  expect(await count('user', 'email', email)).toBe(1);
  expect(await count('account', 'providerId', 'credential')).toBe(accounts + 1);
});

it('a reset counts once, changes the password everywhere, and ends the sessions', async () => {
  const ann = await Browser.signedUp(a);
  const { email } = ann;
  await ann.call(a, 'request-password-reset', { email });
  const reset = { token: lastMailTo(email), newPassword: 'another password' };

  const answers = await race((replica) => new Browser().send(replica, 'reset-password', reset));

  expect(answers.map(({ status }) => status).sort()).toEqual([200, 400, 400, 400]);
  expect((await new Browser().send(b, 'sign-in/email', { email, password })).status).toBe(401);
  expect((await new Browser().send(b, 'sign-in/email', { email, password: reset.newPassword })).status).toBe(200);
  expect(await subjectAt(b, ann)).toBeNull();
});

it('a magic link works at once at the other replica, and signs in once in a race', async () => {
  const { email } = new Browser();
  expect(await signsIn(b, await magicLinkFor(email))).toBe(true);
  const link = await magicLinkFor(email);

  const outcomes = await race((replica) => signsIn(replica, link));

  expect(outcomes.sort()).toEqual([false, false, false, true]);
});

it('of two transactions that have both consumed a value before either commits, one gets it', async () => {
  const data = { identifier: 'raced', value: 'v', expiresAt: new Date(Date.now() + 600_000) };
  await (await adapterOf(a)).create({ model: 'verification', data });
  const arrived = new Set<Replica>();
  const consume = async (replica: Replica) =>
    (await adapterOf(replica)).transaction(async (transaction) => {
      const row = await transaction.consumeOne({
        model: 'verification',
        where: [{ field: 'identifier', value: 'raced' }],
      });
      arrived.add(replica);
      await expect.poll(() => arrived.size).toBe(2);
      return row !== null;
    });

  expect((await Promise.all([a, b].map(consume))).sort()).toEqual([false, true]);
});

it('guarded increments at both replicas stop at their bound', async () => {
  const data = { name: 'Few', organizationId: 'any', createdAt: new Date() };
  await (await adapterOf(a)).create({ model: 'team', data });
  const where = [{ field: 'name', value: 'Few' }, { field: 'memberCount', operator: 'lt', value: 3 } as const];

  const rows = await race(async (replica) =>
    (await adapterOf(replica)).incrementOne<{ memberCount: number }>({
      model: 'team',
      where,
      increment: { memberCount: 1 },
    }),
  );

  expect(rows.map((row) => row?.memberCount).sort()).toEqual([1, 2, 3, undefined]);
});

it('OAuth begins at one replica and ends at the other, with one user for both ways', async () => {
  async function signIn(first: Replica, second: Replica) {
    const browser = new Browser();
    const { url } = await browser.call(first, 'sign-in/social', { provider: 'local', callbackURL: '/' });
    const consent = await fetch(url, { redirect: 'manual' });
    await browser.send(second, consent.headers.get('location') ?? '');
    return (await ask(first, browser, '{ users { nodes { _id name } } }')).data.users.nodes;
  }

  const users = await signIn(a, b);

  expect(users).toMatchObject([{ name: 'Olga' }]);
  expect(await signIn(b, a)).toEqual(users);
  expect(await count('account', 'providerId', 'local')).toBe(1);
});

it('a live query follows a membership that begins in a race, and ends at the other replica', async () => {
  const { owner, guest, organizationId, invitationId } = await inviteGuest(a);
  const next = await watchTasks(b, guest);

  await race((replica) => guest.send(replica, 'organization/accept-invitation', { invitationId }));
  expect((await next()).data).toEqual({ tasks: { nodes: [{ title: 'Plan' }] } });
  expect(await count('member', 'userId', guest.id)).toBe(1);

  await owner.call(a, 'organization/remove-member', { memberIdOrEmail: guest.email, organizationId });
  expect((await next()).data).toEqual({ tasks: { nodes: [] } });
});

it.each(['sign-out', 'revoke-sessions', 'delete-user'])(
  '%s ends the sockets at both replicas, despite the cookie cache',
  async (path) => {
    const ann = await Browser.signedUp(a);
    const { cookie } = ann;
    expect(cookie).toContain('session_data');
    const sockets = [await watchTasks(a, ann), await watchTasks(b, ann)];
    const ends = Promise.allSettled(sockets.map((next) => next()));

    await ann.call(a, path, {});

    expect(await subjectAt(a, { cookie })).toBeNull();
    expect(await ends).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }]);
    expect(await subjectAt(b, { cookie })).toBeNull();
  },
);

describe.each(['cut', 'freeze'] as const)('a replica whose line to Redis has a %s', (fault) => {
  async function heal(): Promise<void> {
    line.heal();
    await expect.poll(() => magicLinkFor('probe@example.com', b)).toContain('token');
  }
  afterEach(heal);

  it('refuses a link that the other replica has used', async () => {
    const link = await magicLinkFor(new Browser().email, b);
    line[fault]();

    expect(await signsIn(a, link)).toBe(true);
    expect(await signsIn(b, link)).toBe(false);
    await heal();
    expect(await signsIn(b, link)).toBe(false);
  });

  it('serves the sessions that it knows, and signs nobody out whose session it lacks', async () => {
    allowLoggedError('Failed to get session');
    allowAnswer(503, '/graphql');
    const known = await Browser.signedUp(b);
    line[fault]();
    const unknown = await Browser.signedUp(a);

    expect(await subjectAt(b, known)).toBe(known.id);
    expect(await subjectAt(b, unknown)).toBe('STORE_UNAVAILABLE');
    await unknown.send(b, 'get-session?disableCookieCache=true');
    await heal();
    expect(await subjectAt(b, unknown)).toBe(unknown.id);
  });

  it('takes a sign-out, which a renewal at the other replica does not undo', async () => {
    const ann = await Browser.signedUp(b);
    const { cookie } = ann;
    const { session } = await ann.call(b, 'get-session');
    line[fault]();

    await ann.call(b, 'sign-out', {});
    const { internalAdapter } = await a.auth.$context;
    await internalAdapter.updateSession(session.token, { ...session, expiresAt: new Date(Date.now() + 600_000) });
    expect(await subjectAt(a, { cookie })).toBe(ann.id);
    await heal();

    await expect.poll(() => subjectAt(a, { cookie })).toBeNull();
    expect(await subjectAt(b, { cookie })).toBeNull();
  });
});
