/** Better Auth's data under rules, on devices, in the history, and at its end. */
import { customSession } from 'better-auth/plugins';
import { expect, it, onTestFinished } from 'vitest';
import { invariant } from '../../../common/invariant.ts';
import { betterAuthLimits } from '../../../common/limits/better-auth.ts';
import { isSecretCollection } from '../../../replica/values/collections.ts';
import { type Attachable, attach, type Host, isAttachable } from '../../../server/attached.ts';
import { type AuthenticateOptions, authenticateWith } from '../../../server/better-auth/better-auth.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { ask, Browser, collections, inviteGuest, lastMailTo, newAuth, origin, password, subjectAt } from './app.ts';

const secrets = Object.keys(collections).filter(isSecretCollection);

async function openApp(options?: AuthenticateOptions, auth = newAuth()) {
  const real = authenticateWith(auth, options);
  invariant(isAttachable(real), 'the adapter needs its server');
  const doubted: string[] = [];
  const authenticate: Attachable = Object.assign((request: Request) => real(request), {
    [attach]: (host: Host) =>
      real[attach]({
        ...host,
        reauthenticate(subject) {
          doubted.push(subject);
          host.reauthenticate(subject);
        },
      }),
  });
  const site = await createTestSite({ collections, authenticate });
  onTestFinished(() => site.close());
  const { adapter } = await auth.$context;
  const claimsOf = ({ cookie }: { readonly cookie: string }) => real(new Request(origin, { headers: { cookie } }));
  /** All that the admin reads of all collections. */
  async function dump(field: string, selection: string): Promise<string> {
    const fields = Object.keys(collections).map(
      (name) => `of${name}: ${field}(collection: "${name}", first: 100) { nodes { ${selection} } }`,
    );
    const { data, errors } = await site.admin.execute(`{ ${fields.join(' ')} }`);
    expect(errors).toBeUndefined();
    return JSON.stringify(data);
  }
  return { auth, site, adapter, doubted, claimsOf, dump, fetch: site.anonymous.fetch };
}

it("a device follows references to users, and loses a team's rows with the membership", async () => {
  const app = await openApp();
  const { owner, guest, organizationId, invitationId } = await inviteGuest(app);
  const sync = ['tasks', 'users', 'organizations', 'members', 'invitations'].map((collection) => ({ collection }));
  const device = await app.site.user(guest.id).device({ sync });
  async function shown() {
    await app.site.settled();
    await device.goOffline();
    const { data } = await device.execute(
      '{ tasks { nodes { author { name email } organization { members { totalCount } } } } users { totalCount } }',
    );
    await device.goOnline();
    return data;
  }

  await guest.call(app, 'organization/accept-invitation', { invitationId });
  const task = { author: { name: 'Ann', email: null }, organization: { members: { totalCount: 2 } } };
  expect(await shown()).toEqual({ tasks: { nodes: [task] }, users: { totalCount: 2 } });

  await owner.call(app, 'organization/remove-member', { memberIdOrEmail: guest.email, organizationId });
  expect(await shown()).toEqual({ tasks: { nodes: [] }, users: { totalCount: 1 } });

  await owner.call(app, 'organization/delete', { organizationId });
  expect(await app.dump('documents', 'value')).not.toContain('"Plan"');
});

it('users write none of the collections, and read none without a rule', async () => {
  const app = await openApp();
  const { owner, guest, organizationId } = await inviteGuest(app);

  const joined = await ask(
    app,
    guest,
    `mutation { createMember(member: { user: "${guest.id}", organization: "${organizationId}", role: "owner", createdAt: "2026-01-01T00:00:00Z" }) { __typename } }`,
  );
  const read = await ask(app, owner, '{ teams { totalCount } invitations { nodes { aboutUserId } } }');

  expect(joined.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  expect(await app.adapter.count({ model: 'team' })).toBe(1);
  expect(read.data).toEqual({ teams: { totalCount: 0 }, invitations: { nodes: [{ aboutUserId: null }] } });
});

it('secrets reach no user, no device and no version', async () => {
  const app = await openApp();
  const ann = await Browser.signedUp(app);
  await ann.call(app, 'request-password-reset', { email: ann.email });
  await ann.call(app, 'token');
  const stored = await app.dump('documents', 'value');
  const versions = await app.dump('history', 'before after');

  expect(versions).toContain(ann.email);
  for (const secret of ['"token"', '"password"', '"privateKey"', lastMailTo(ann.email)]) {
    expect(stored).toContain(secret);
    expect(versions).not.toContain(secret);
  }
  for (const collection of secrets) {
    const { data } = await ask(app, ann, `{ documents(collection: "${collection}") { nodes { value } } }`);
    expect(data?.documents?.nodes ?? []).toEqual([]);
    await expect(app.site.user(ann.id).device({ sync: [{ collection }] })).rejects.toThrow(collection);
  }
});

it('an erasure takes all that names the user, also from before the sign-up, and nothing of others', async () => {
  const app = await openApp();
  const { owner, guest, organizationId } = await inviteGuest(app);
  const ann = new Browser();
  const { email } = ann;
  const invitation = await owner.call(app, 'organization/invite-member', { email, role: 'member', organizationId });
  await ann.call(app, 'sign-in/magic-link', { email });
  const { user } = await ann.call(app, 'sign-up/email', { name: 'Ann', email, password });
  await ann.send(app, lastMailTo(email));
  await ann.call(app, 'organization/accept-invitation', { invitationId: invitation.id });
  await ann.call(app, 'request-password-reset', { email });
  await ann.call(app, 'email-otp/send-verification-otp', { email, type: 'sign-in' });
  const phoneNumber = '+15550100';
  await ann.call(app, 'phone-number/send-otp', { phoneNumber });
  await ann.call(app, 'phone-number/verify', { phoneNumber, code: lastMailTo(phoneNumber), updatePhoneNumber: true });
  await ann.call(app, 'phone-number/send-otp', { phoneNumber });
  await ann.call(app, 'phone-number/request-password-reset', { phoneNumber });
  expect(await app.adapter.count({ model: 'verification' })).toBe(5);
  expect(await subjectAt(app, ann)).toBe(user.id);

  await app.site.admin.execute(`mutation { erase(collection: "users", id: "${user.id}") { state } }`);
  expect(await subjectAt(app, ann)).toBeNull();
  await app.site.settled();

  const left = (await app.dump('documents', 'value')) + (await app.dump('history', 'before after'));
  expect(left).not.toContain(email);
  expect(left).not.toContain(phoneNumber);
  expect(left).not.toContain(user.id);
  expect((await ask(app, guest, '{ invitations { totalCount } }')).data).toEqual({ invitations: { totalCount: 1 } });
});

it('expired sessions, verifications and invitations go, and users and accounts stay', async () => {
  const app = await openApp();
  const { owner } = await inviteGuest(app);
  await owner.call(app, 'sign-in/magic-link', { email: owner.email });
  const counts = () =>
    Promise.all(
      ['session', 'verification', 'invitation', 'user', 'account'].map((model) => app.adapter.count({ model })),
    );
  expect(await counts()).toEqual([2, 1, 1, 2, 2]);

  await app.site.clock.advance({ days: 8 });

  expect(await counts()).toEqual([0, 0, 0, 2, 2]);
  expect(await subjectAt(app, owner)).toBeNull();
});

it('a known cookie is answered at once, with claims that follow the user', async () => {
  const app = await openApp(
    { claims: ({ user }) => ({ plan: user.plan }) },
    newAuth([customSession(async () => ({}))]),
  );
  const ann = await Browser.signedUp(app);
  const first = await app.claimsOf(ann);
  expect(first).toEqual({
    sub: ann.id,
    plan: 'free',
    roles: ['user'],
    iat: expect.any(Number),
    exp: expect.any(Number),
  });
  expect(app.claimsOf({ cookie: `theme=dark; ${ann.cookie}` })).toBe(first);

  await ann.send(app, lastMailTo(ann.email));
  await app.site.admin.execute(
    `mutation { updateUser(id: "${ann.id}", set: { plan: "pro", role: "user,admin" }) { __typename } }`,
  );

  expect(await app.claimsOf(ann)).toMatchObject({ email: ann.email, plan: 'pro', roles: ['user', 'admin'] });
});

it("a sign-out has the user's connections checked before it answers, and leaves their other session", async () => {
  const app = await openApp();
  const ann = await Browser.signedUp(app);
  const phone = new Browser();
  await phone.call(app, 'sign-in/email', { email: ann.email, password });

  await ann.call(app, 'sign-out', {});

  expect(app.doubted).toEqual([ann.id]);
  expect(await subjectAt(app, phone)).toBe(ann.id);
});

it('a sign-out between the reads of a session and of its user leaves the cookie anonymous', async () => {
  const duringRead: (() => Promise<unknown>)[] = [];
  const output = async () => void (await duringRead.pop()?.());
  const fields = { userAgent: { type: 'string', required: false, transform: { output } } } as const;
  const auth = newAuth([{ id: 'slow', schema: { session: { fields } } }]);
  const app = await openApp({}, auth);
  const ann = await Browser.signedUp(app);
  const { cookie } = ann;

  duringRead.push(() => ann.call(app, 'sign-out', {}));

  expect(await app.claimsOf({ cookie })).toBeUndefined();
  expect(await app.claimsOf({ cookie })).toBeUndefined();
});

it('a cookie that is damaged, unsigned or of something else is anonymous', async () => {
  const app = await openApp();
  const ann = await Browser.signedUp(app);
  const { session } = await ann.call(app, 'get-session');
  await app.claimsOf(ann);

  for (const value of ['', '%', session.token, `${session.token}.${'A'.repeat(43)}%3D`])
    expect(await subjectAt(app, { cookie: `better-auth.session_token=${value}` })).toBeNull();
  expect(app.claimsOf({ cookie: 'theme=dark' })).toBeUndefined();
});

it('a session outlasts a deploy', async () => {
  const app = await openApp();
  const ann = await Browser.signedUp(app);

  await app.site.deploy(collections);

  expect(await subjectAt(app, ann)).toBe(ann.id);
});

it('deleteMany removes more rows than one of its transactions takes', async () => {
  const { adapter } = await openApp();
  const rows = betterAuthLimits.removedAtOnce + 1;
  const data = { publicKey: 'public', privateKey: 'private', createdAt: new Date() };
  await adapter.transaction((transaction) =>
    Promise.all(Array.from({ length: rows }, () => transaction.create({ model: 'jwks', data }))),
  );

  expect(await adapter.deleteMany({ model: 'jwks', where: [] })).toBe(rows);
  expect(await adapter.count({ model: 'jwks' })).toBe(0);
});

it('a transaction gives up if each of its runs reads what changes before the commit', async () => {
  const { adapter } = await openApp();
  const key = { model: 'jwks', data: { publicKey: 'public', privateKey: 'private', createdAt: new Date() } };

  const outcome = adapter.transaction(async (transaction) => {
    await transaction.count(key);
    await transaction.create(key);
    await adapter.create(key);
  });

  await expect(outcome).rejects.toMatchObject({ code: 'TRANSACTION_CONFLICT' });
  expect(await adapter.count(key)).toBe(betterAuthLimits.transactionAttempts);
});

it("work that a transaction's hook has left running still reads and writes after the commit", async () => {
  const { adapter } = await openApp();
  const transaction = await adapter.transaction(async (inner) => inner);

  await transaction.create({ model: 'user', data: { name: 'Late', email: 'late@example.com' } });

  expect(await transaction.count({ model: 'user' })).toBe(1);
});
