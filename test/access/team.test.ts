/** The rules of a team app with roles, tried by its users on two replicas with default settings. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkTable } from '../../cli/access/access-table.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import type { Answer, EmbeddedServer } from '../servers/tideline.ts';
import { type ClosedSite, openClosedSite, user, watch, write } from './closed-site.ts';
import { teamDefinitions } from './team.ts';

let folder: string;
let site: ClosedSite;
let servers: readonly [EmbeddedServer, EmbeddedServer];
let requests = 0;
let token: string | undefined;

const headersOf = async (who: string) => ({ ...(await user(who)), ...(token && { 'causality-token': token }) });

/** Each request goes to the other replica, and sees all earlier writes. */
async function ask(who: string, query: string): Promise<Answer> {
  const answer = await servers[requests++ % 2 === 0 ? 0 : 1].ask(query, {}, await headersOf(who));
  token = answer.token ?? token;
  return answer;
}

const tries = async (who: string, fields: string) => (await ask(who, `mutation { ${fields} }`)).errors[0];
const does = async (who: string, fields: string) => expect(await tries(who, fields)).toBeUndefined();
const codeOf = async (who: string, fields: string) => (await tries(who, fields))?.extensions.code;

const joins = (workspace: string, who: string, role: string) =>
  `upsertMembership(membership: { _id: "${workspace}:${who}", workspace: "${workspace}", user: "${who}", role: ${role} }) { __typename }`;
const becomes = (membership: string, role: string) =>
  `updateMembership(id: "${membership}", set: { role: ${role} }) { __typename }`;
const leaves = (membership: string) => `removeMembership(id: "${membership}") { __typename }`;
const edits = (id: string, changes: string) => `updateIssue(id: "${id}", ${changes}) { __typename }`;

/** Ann founds a workspace, and invites Bob. Each writes an issue. */
async function team(id: string): Promise<void> {
  await does('ann', `upsertWorkspace(workspace: { _id: "${id}" }) { __typename } ${joins(id, 'ann', 'OWNER')}`);
  await does('ann', joins(id, 'bob', 'MEMBER'));
  await does('ann', `upsertIssue(issue: { _id: "${id} 1", workspace: "${id}", budget: 5 }) { __typename }`);
  await does('bob', `upsertIssue(issue: { _id: "${id} 2", workspace: "${id}" }) { __typename }`);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-team-'));
  site = await openClosedSite();
  const settings = { AUDIT_LOG: join(folder, 'audit.log') };
  servers = [await site.open('a', teamDefinitions, settings), await site.open('b', teamDefinitions, settings)];
  for (const who of ['ann', 'bob', 'cy', 'di'])
    await does(who, `upsertUser(user: { _id: "${who}", email: "${who}@example.com" }) { __typename }`);
});
afterAll(async () => {
  await site[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

describe('in a team', () => {
  it('only the founder becomes the first owner, only owners manage members, and a member can leave', async () => {
    await does('ann', 'upsertWorkspace(workspace: { _id: "new" }) { __typename }');
    expect(await codeOf('bob', joins('new', 'bob', 'OWNER'))).toBe('FORBIDDEN');
    await does('ann', joins('new', 'ann', 'OWNER'));
    await does('ann', joins('new', 'bob', 'MEMBER'));

    for (const refused of [joins('new', 'cy', 'MEMBER'), becomes('new:bob', 'OWNER'), leaves('new:ann')])
      expect(await codeOf('bob', refused)).toBe('FORBIDDEN');
    await does('ann', becomes('new:bob', 'OWNER'));
    await does('bob', `${joins('new', 'cy', 'MEMBER')} ${leaves('new:ann')}`);
    await does('cy', leaves('new:cy'));

    for (const who of ['ann', 'cy'])
      expect((await ask(who, '{ workspace(id: "new") { _id } }')).data).toEqual({ workspace: null });
    expect(await codeOf('ann', joins('new', 'ann', 'OWNER'))).toBe('FORBIDDEN');
  });

  it('users see those who share a workspace with them, and only their own address', async () => {
    await team('seen');
    await using users = watch(servers[1], await user('di'), 'subscription { users { nodes { _id email } } }');
    const di = { _id: 'di', email: 'di@example.com' };
    expect(await users.next()).toEqual({ users: { nodes: [di] } });

    await does('ann', joins('seen', 'di', 'MEMBER'));
    expect(await users.next()).toEqual({
      users: { nodes: [{ _id: 'ann', email: null }, { _id: 'bob', email: null }, di] },
    });
    const found = await ask('di', '{ users(where: { email: { eq: "ann@example.com" } }) { totalCount } }');
    expect(found.data).toEqual({ users: { totalCount: 0 } });

    await does('di', leaves('seen:di'));
    expect(await users.next()).toEqual({ users: { nodes: [di] } });
  });

  it('an assignee is a member of the workspace, for as long as the membership lasts', async () => {
    await team('here');
    await team('there');

    expect(await codeOf('bob', edits('here 2', 'set: { assignee: "there:ann" }'))).toBe('NOT_A_MEMBER');
    expect(await tries('bob', edits('here 2', 'set: { assignee: "here:cy" }'))).toBeDefined();
    await does('ann', edits('here 1', 'set: { assignee: "here:bob" }'));
    await does('bob', leaves('here:bob'));

    expect((await ask('ann', '{ issue(id: "here 1") { assigneeId } }')).data).toEqual({ issue: { assigneeId: null } });
  });

  it('an issue stays editable if its assignee has left at the moment of the assignment', async () => {
    await team('left');
    const [ann, bob] = [await user('ann'), await user('bob')];
    await site.apart(async () => {
      await write(servers[0], edits('left 1', 'set: { assignee: "left:bob" }'), ann);
      await write(servers[1], leaves('left:bob'), bob);
    });

    await does('ann', edits('left 1', 'set: { title: "edited" }'));
  });

  it('the copy of an adapter gains and loses a field with the role, and its edits leave the field alone', async () => {
    await team('synced');
    const post = async (path: string, body: object) => {
      const headers = { ...(await headersOf('bob')), 'content-type': 'application/json' };
      const url = `${servers[requests++ % 2 === 0 ? 0 : 1].url}/api/v1/replication/issues/${path}`;
      const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
      token = response.headers.get('causality-token') ?? token;
      return Object(await response.json());
    };
    let checkpoint: unknown;
    const pull = async () => {
      const page = await post('pull', { checkpoint, where: { path: '_id', eq: 'synced 2' } });
      expect(page.initial).toBe(checkpoint === undefined);
      ({ checkpoint } = page);
      return page.documents;
    };
    const issue = { _id: 'synced 2', _deleted: false, workspace: 'synced', createdBy: 'bob' };
    await does('ann', becomes('synced:bob', 'OWNER'));
    await does('bob', edits('synced 2', 'set: { budget: 3 }'));
    expect(await pull()).toEqual([{ ...issue, budget: 3 }]);

    await does('ann', becomes('synced:bob', 'MEMBER'));
    expect(await pull()).toEqual([issue]);
    const rows = [{ assumedMasterState: issue, newDocumentState: { ...issue, title: 'new' } }];
    expect(await post('push', { rows })).toMatchObject({ conflicts: [] });
    expect(await pull()).toEqual([{ ...issue, title: 'new' }]);

    await does('ann', becomes('synced:bob', 'OWNER'));
    expect(await pull()).toEqual([{ ...issue, title: 'new', budget: 3 }]);
  });
});

describe('a refusal', () => {
  beforeAll(() => team('acme'));
  const ownership = "one of workspace.memberships with user = claim('sub') and role = 'OWNER'";

  /** What the client is told, and what the audit log says. */
  async function refusalOf(who: string, fields: string) {
    const error = await tries(who, fields);
    const [line = ''] = (await readFile(join(folder, 'audit.log'), 'utf8')).trimEnd().split('\n').slice(-1);
    return { message: error?.message, told: error?.extensions.refusal, audited: JSON.parse(line).refusal };
  }

  it('tells a wrong author from a field outside `only`, and names no value', async () => {
    const { message, told, audited } = await refusalOf('bob', edits('acme 1', 'set: { title: "mine" }'));

    expect(message).toBe(
      'you may not update document "acme 1" of "issues": access.update.0 fails on createdBy before the write; access.update.1 does not allow set of title',
    );
    const author = { rule: 'access.update.0', failed: 'before', fields: ['createdBy'] };
    const only = { rule: 'access.update.1', failed: 'only', operation: 'set' };
    expect(told).toEqual({ collection: 'issues', action: 'update', rules: [author, { ...only, fields: ['title'] }] });
    const byAuthor = { ...author, needs: "createdBy = claim('sub')" };
    expect(audited).toEqual({ ...Object(told), rules: [byAuthor, { ...only, fields: ['title'] }] });
    const ofMember = await refusalOf('bob', edits('acme 1', 'add: { watchers: ["cy"] }'));
    expect(ofMember.audited.rules).toEqual([byAuthor, { ...only, fields: ['watchers'] }]);
  });

  it('names the condition behind a reference only in the audit log', async () => {
    const { told, audited } = await refusalOf('bob', 'removeIssue(id: "acme 2") { __typename }');

    const [user, role] = ['workspace.memberships.user', 'workspace.memberships.role'];
    const rulesFailingOn = (...fields: readonly string[]) => [
      { rule: 'access.remove.0', failed: 'role', roles: ['moderator'] },
      { rule: 'access.remove.1', failed: 'filter', fields },
    ];
    expect(told).toEqual({ collection: 'issues', action: 'remove', rules: rulesFailingOn(user, role) });
    expect(audited.rules).toMatchObject(rulesFailingOn(role));
    expect(audited.rules[1].needs).toBe(ownership);
  });

  it('does not tell the client whether a hidden document exists', async () => {
    const create = (workspace: string) =>
      refusalOf('cy', `upsertIssues(documents: [{ _id: "i", workspace: "${workspace}" }]) { __typename }`);
    const [hidden, missing] = [await create('acme'), await create('nowhere')];

    expect(hidden.told).toMatchObject({ action: 'create' });
    expect([hidden.message, hidden.told]).toEqual([missing.message, missing.told]);
    expect(hidden.audited.rules).toMatchObject([{ fields: ['workspace.memberships.user'] }]);
    expect(missing.audited.rules).toMatchObject([{ fields: ['workspace'] }]);
  });

  it('is in the audit log also where the client is told that nothing is there, or no reason', async () => {
    const audited = { collection: 'issues', action: 'read', rules: [{ rule: 'access.read', failed: 'filter' }] };
    for (const fields of [edits('acme 1', 'set: { title: "x" }'), 'removeIssue(id: "acme 1") { __typename }'])
      expect(await refusalOf('cy', fields)).toMatchObject({ told: undefined, audited });
    expect(await refusalOf('cy', 'upsertWorkspace(workspace: { _id: "acme" }) { __typename }')).toMatchObject({
      told: undefined,
      audited: { action: 'create', rules: [{ failed: 'taken' }] },
    });
  });

  it('is explained by test-access, which knows sets, masks and the values that the server sets', async () => {
    const file = join(folder, 'collections.ts');
    await writeFile(file, teamDefinitions);
    const table = `
documents:
  workspaces: { acme: { founder: ann } }
  memberships: { m: { workspace: acme, user: bob, role: MEMBER } }
  issues: { i: { workspace: acme, budget: 1, watchers: [cy], createdBy: ann } }
tests:
  - as: bob
    may:
      - create issues/new: { workspace: acme }
      - update issues/i: { add: { watchers: [bob] } }
      - read issues/i: [watchers, budget]
      - update issues/i: { discard: { watchers: [cy] } }
      - create issues/new: { workspace: acme, budget: 1 }
  - as: nobody
    may:
      - create workspaces/new: { founder: ann }`;

    expect(checkTable(table, await loadDefinitions(file)).faults.map(({ problem }) => problem)).toEqual([
      `bob may read issues/i (budget): budget.read fails on workspace.memberships.role (it needs ${ownership})`,
      "bob may update issues/i: access.update.0 fails on createdBy before the write (it needs createdBy = claim('sub')); access.update.1 does not allow remove of watchers",
      `bob may create issues/new: budget.read fails on workspace.memberships.role (it needs ${ownership})`,
      'nobody may create workspaces/new: founder.onCreate needs a token with a fitting claim',
    ]);
  });
});
