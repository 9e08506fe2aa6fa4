/** What follows from Better Auth's options, and the errors of a wrong set-up. */
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import * as plugins from 'better-auth/plugins';
import { expect, expectTypeOf, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  collection,
  type DocumentOf,
  defineCollections,
  feed,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { authCollections, authenticateWith, tidelineAdapter } from '../../../server/better-auth/better-auth.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { collections, newAuth, origin, password } from './app.ts';

const base = { baseURL: origin, telemetry: { enabled: false }, emailAndPassword: { enabled: true } };
const body = { name: 'Ann', email: 'ann@example.com', password };

it("renamed models and added fields reach the schema and the types, beside the app's own users", async () => {
  const options = {
    ...base,
    user: { modelName: 'customer' as const, additionalFields: { age: { type: 'number' } } },
    session: { modelName: 'login', fields: { userId: 'owner_id', expiresAt: 'ends' } },
    plugins: [plugins.organization({ schema: { organization: { modelName: 'work_spaces' as const } } })],
  } satisfies BetterAuthOptions;
  const own = defineCollections({
    ...authCollections(options, { customers: { read: signedIn } }),
    users: collection('User', { customer: reference('customers'), space: reference('work_spaces') }),
    sessions: collection('Session', { title: string() }),
  });
  expectTypeOf<DocumentOf<typeof own.customers>['age']>().toEqualTypeOf<number | null>();
  expectTypeOf<keyof typeof own>().toEqualTypeOf<
    'customers' | 'work_spaces' | 'members' | 'invitations' | 'users' | 'sessions'
  >();
  const auth = betterAuth({ ...options, database: tidelineAdapter() });
  await using site = await createTestSite({ collections: own, authenticate: authenticateWith(auth) });

  const { user } = await auth.api.signUpEmail({ body: { ...body, age: 30 } });
  await auth.api.createOrganization({ body: { name: 'Acme', slug: 'acme', userId: user.id } });

  const { data } = await site.admin.execute(
    '{ members { nodes { user { __typename age } organization { __typename } } } }',
  );
  expect(data).toEqual({
    members: { nodes: [{ user: { __typename: 'Customer', age: 30 }, organization: { __typename: 'WorkSpace' } }] },
  });
});

it('the plugins with tables start together, and a call from before the start waits for it', async () => {
  const auth = betterAuth({
    ...base,
    database: tidelineAdapter(),
    rateLimit: { enabled: true, storage: 'database', max: 3, window: 600 },
    plugins: [
      plugins.organization({ teams: { enabled: true }, dynamicAccessControl: { enabled: true } }),
      plugins.twoFactor(),
      plugins.username(),
      plugins.anonymous(),
      plugins.phoneNumber(),
      plugins.deviceAuthorization(),
    ],
  });
  const early = auth.api.signUpEmail({ body });
  await using _site = await createTestSite({
    collections: authCollections(auth.options),
    authenticate: authenticateWith(auth),
  });

  const answers = await Promise.all(
    Array.from({ length: 5 }, () => auth.handler(new Request(`${origin}/api/auth/ok`))),
  );

  expect(await early).toMatchObject({ user: { name: 'Ann' } });
  expect(answers.map(({ status }) => status).sort()).toEqual([200, 200, 200, 429, 429]);
});

it.each([
  [[{}, { user: {} }], 'rules cannot have user: did you mean users'],
  [[{}, { __secret_sessions: { read: signedIn } }], 'rules cannot have __secret_sessions'],
  [[{}, { users: { update: signedIn } }], 'rules.users cannot have update'],
  [[{}, { users: signedIn }], 'rules.users must be an object'],
  [[{}, { users: { fields: { emial: [] } } }], 'rules.users.fields cannot have emial'],
  [[{ session: { modelName: 'accounts' } }], 'another modelName'],
  [[{ secondaryStorage: {} }], 'secondaryStorage: leave it out'],
  [[], 'takes the options'],
])('authCollections refuses %j', (given, problem) => {
  expect(() => Reflect.apply(authCollections, undefined, given)).toThrow(problem);
});

it('a sink cannot select a secret collection', () => {
  const sinks = { all: feed({ collections: ['__secret_accounts'] }) };

  expect(() => checkDefinitions(Reflect.apply(defineCollections, undefined, [collections, { sinks }]))).toThrow(
    'has secrets',
  );
});

it('a server does not start with another database, with other options, or with the adapter of another server', async () => {
  const authenticate = authenticateWith(newAuth());

  expect(() => authenticateWith(betterAuth(base))).toThrow('tidelineAdapter()');
  await expect(createTestSite({ collections: authCollections({}), authenticate })).rejects.toThrow(
    'needs the field role of the collection users',
  );
  await using _first = await createTestSite({ collections, authenticate });
  await expect(createTestSite({ collections, authenticate })).rejects.toThrow('serves another Tideline');
});
