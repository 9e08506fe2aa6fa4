/** Each test has its own server, without a port. See node_modules/tideline/docs/guide/testing.md. */
import { createHash } from 'node:crypto';
import { createTestSite, type TestUser } from 'tideline/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import collections from './collections.ts';

async function mutate(user: Pick<TestUser, 'execute'>, fields: string): Promise<void> {
  expect((await user.execute(`mutation { ${fields} { __typename } }`)).errors).toBeUndefined();
}

/** Alex owns a workspace with one issue, and has invited Kim with the code "secret", for a week. */
async function createTeam() {
  const site = await createTestSite({ collections, now: '2100-01-01' });
  onTestFinished(site.close);
  const [alex, kim] = [site.user('alex'), site.user('kim')];
  const hash = createHash('sha256').update('secret').digest('hex');
  await mutate(site.admin, 'upsertUser(user: { _id: "alex", name: "Alex", email: "alex@example.com" })');
  await mutate(site.admin, 'upsertUser(user: { _id: "kim", name: "Kim", email: "kim@example.com" })');
  await mutate(alex, 'upsertWorkspace(workspace: { _id: "ferry", name: "Ferry" })');
  await mutate(alex, 'upsertMembership(membership: { _id: "owner", workspace: "ferry", role: OWNER })');
  await mutate(
    alex,
    'upsertIssue(issue: { _id: "leak", workspace: "ferry", title: "Leak", status: TODO, rank: "a0" })',
  );
  const invitation = `{ _id: "${hash}", inviter: "owner", note: "Kim", role: MEMBER, until: "2100-01-08T00:00:00Z" }`;
  await mutate(alex, `upsertInvitation(invitation: ${invitation})`);
  return { site, alex, kim };
}

const accept = 'acceptInvitation(code: "secret")';
const read = '{ issue(id: "leak") { title status } }';

it('signs up a user, and refuses a wrong password', async () => {
  await using site = await createTestSite({ collections });
  const signUp = 'mutation { signUp(name: "Sam", email: "sam@example.com", password: "long enough") }';

  const { data } = await site.anonymous.execute<{ signUp: string }>(signUp);
  const { errors } = await site.anonymous.execute('mutation { signIn(email: "sam@example.com", password: "guess") }');

  const sam = site.withToken(data?.signUp ?? '');
  expect((await sam.execute('{ users { nodes { name } } }')).data).toEqual({ users: { nodes: [{ name: 'Sam' }] } });
  expect(errors).toMatchObject([{ extensions: { code: 'WRONG_PASSWORD' } }]);
});

it('shows an issue to Kim once Kim has joined', async () => {
  const { kim } = await createTeam();
  expect((await kim.execute(read)).data).toEqual({ issue: null });

  await mutate(kim, accept);

  expect((await kim.execute(read)).data).toEqual({ issue: { title: 'Leak', status: 'TODO' } });
});

it('refuses an invitation after its week', async () => {
  const { site, kim } = await createTeam();

  await site.clock.advance({ days: 8 });

  const { errors } = await kim.execute(`mutation { ${accept} { _id } }`);
  expect(errors).toMatchObject([{ extensions: { code: 'NOT_INVITED' } }]);
});

it('mails the assignee', async () => {
  const { site, kim } = await createTeam();
  using mail = vi.spyOn(console, 'log').mockImplementation(() => {});
  await mutate(kim, accept);

  await mutate(kim, 'updateIssue(id: "leak", set: { assignee: "owner" })');
  await site.settled();

  expect(mail.mock.calls).toEqual([['Mail to alex@example.com: #1 "Leak" is yours']]);
});

it('merges what two members changed offline', async () => {
  const { site, alex, kim } = await createTeam();
  await mutate(kim, accept);
  const sync = [{ collection: 'issues' }] as const;
  const [laptop, phone] = [await alex.device({ sync }), await kim.device({ sync })];

  for (const device of [laptop, phone]) await device.goOffline();
  await mutate(laptop, 'updateIssue(id: "leak", set: { title: "Leak in the hull" })');
  await mutate(phone, 'updateIssue(id: "leak", set: { status: DONE })');
  for (const device of [laptop, phone]) await device.goOnline();
  await site.settled();

  expect((await laptop.execute(read)).data).toEqual({ issue: { title: 'Leak in the hull', status: 'DONE' } });
});
