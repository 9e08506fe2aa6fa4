/** An additional field with `returned: false` is a secret, also where rules open its row and its history. */
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { expect, it, onTestFinished } from 'vitest';
import { defineCollections, role, signedIn, sink } from '../../../definitions/language.ts';
import { authCollections, authenticateWith, tidelineAdapter } from '../../../server/better-auth/better-auth.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { Browser, origin } from './app.ts';

const options = {
  baseURL: origin,
  secret: 'a3f1c9e07b5d48629f0e1d2c3b4a5968',
  telemetry: { enabled: false },
  logger: { disabled: true },
  emailAndPassword: { enabled: true },
  user: { additionalFields: { apiKey: { type: 'string', input: false, returned: false, defaultValue: 'marked-1' } } },
} satisfies BetterAuthOptions;

it('reaches the admin, but no user, device, history or sink with a role', async () => {
  const events: unknown[] = [];
  const readers = [signedIn, role('crm')];
  const collections = defineCollections(authCollections(options, { users: { read: readers, history: readers } }), {
    api: { generic: true },
    history: { days: 30 },
    sinks: { crm: sink({ collections: ['users'], role: 'crm', handle: (event) => void events.push(event) }) },
  });
  const auth = betterAuth<BetterAuthOptions>({ ...options, database: tidelineAdapter() });
  const site = await createTestSite({ collections, authenticate: authenticateWith(auth) });
  onTestFinished(() => site.close());
  const { id } = await Browser.signedUp({ auth, fetch: site.anonymous.fetch });
  await (await auth.$context).internalAdapter.updateUser(id, { name: 'Anna', apiKey: 'marked-2' });
  const typed = '{ users { nodes { name apiKey } } }';
  const generic = `{
    documents(collection: "users") { nodes { value } }
    history(collection: "users", id: "${id}") { nodes { before after } }
  }`;
  const ann = site.user(id);
  const device = await ann.device({ sync: [{ collection: 'users' }] });
  await site.settled();
  await device.goOffline();

  const seen = [await ann.execute(typed), await ann.execute(generic), await device.execute(typed), events];

  for (const text of seen.map((one) => JSON.stringify(one))) {
    expect(text).toContain('Anna');
    expect(text).not.toContain('marked');
  }
  expect(JSON.stringify(await site.admin.execute(generic))).toMatch(/marked-1.*marked-2|marked-2.*marked-1/);
});
