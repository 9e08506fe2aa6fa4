/** `viewAs` and `dryRun` in a team app on two replicas, against what real tokens get. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { signer } from '../server/identity/issuer.ts';
import { bearer, tokenOf } from '../server/identity/tokens.ts';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user, write } from './closed-site.ts';
import { teamDefinitions } from './team.ts';
import { send } from './trials.ts';

let folder: string;
let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;

/** Writes at `a`, and waits until `b` shows it. */
async function shared(mutation: string): Promise<void> {
  const { token = '' } = await write(a, mutation);
  await b.ask('{ collections { name } }', {}, { ...admin, 'causality-token': token });
}

const put = (collection: string, documents: string) =>
  `${collection}: upsertMany(collection: "${collection}", documents: [${documents}]) { __typename }`;

const team = (id: string) =>
  shared(`${put('workspaces', `{ _id: "${id}" }`)}
    ${put(
      'memberships',
      `{ _id: "${id}:ann", workspace: "${id}", user: "ann", role: "OWNER" },
       { _id: "${id}:bob", workspace: "${id}", user: "bob", role: "MEMBER" }`,
    )}
    ${put('issues', `{ _id: "${id} 1", workspace: "${id}", title: "One", budget: 5, createdBy: "ann" }`)}`);

/** The admin can view the generic API as anybody, so real tokens need it too for a comparison. */
const definitions = teamDefinitions.replace(/\);$/, ', { api: { generic: true } });');

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-view-as-'));
  site = await openClosedSite();
  a = await site.open('a', definitions);
  b = await site.open('b', definitions, { AUDIT_LOG: join(folder, 'audit.log') });
  await shared(put('users', ['ann', 'bob', 'cy'].map((id) => `{ _id: "${id}", email: "${id}@example.com" }`).join()));
  await team('acme');
});
afterAll(async () => {
  await site[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

function subscribe(headers: Readonly<Record<string, string>>, query: string, extensions?: Record<string, unknown>) {
  const client = createClient({ url: b.socketUrl, webSocketImpl: WebSocket, connectionParams: headers });
  onTestFinished(() => client.dispose());
  const events = client.iterate({ query, extensions });
  return async () => (await events.next()).value;
}

describe('viewAs', () => {
  const queries = [
    '{ issues { totalCount nodes { title budget workspace { memberships { nodes { role user { email } } } } } } }',
    '{ document(collection: "issues", id: "acme 1") { value } collections { name documentCount } }',
    '{ issues(where: { budget: { gt: 1 } }) { totalCount } viewer { subject roles isAdmin } }',
    '{ changes(collection: "users") { documents { value } token } }',
    '{ documents(collection: "users", where: { hasConflicts: true }) { totalCount } }',
    '{ replica { unindexedCount accessRules { roles } endedSessions { subject } } }',
  ];

  it.each([{ sub: 'ann' }, { sub: 'bob' }, { sub: 'cy', roles: ['moderator'] }, { roles: ['moderator'] }, 'anonymous'])(
    'answers as for the token of %j',
    async (viewAs) => {
      const headers = typeof viewAs === 'string' ? {} : bearer(await tokenOf(viewAs));
      for (const query of queries) {
        const { extensions, ...viewed } = await send(b, admin, query, { viewAs, asAdmin: true });
        const { access, ...others } = extensions ?? {};
        expect({ ...viewed, extensions: others }).toEqual({ extensions: {}, ...(await send(b, headers, query)) });
      }
    },
  );

  it('gets the live events of the user, as a role and a membership change at the other replica', async () => {
    await team('live');
    const query = `subscription { issues(where: { workspaceId: { eq: "live" } }) {
      inserted { node { title budget } } updated { node { title budget } } removed { reason } token } }`;
    const real = subscribe(await user('bob'), query);
    const viewed = subscribe(admin, query, { viewAs: { sub: 'bob' } });
    const own = subscribe(admin, query);
    const next = async () => {
      const event = await viewed();
      expect(event).toEqual(await real());
      return event?.data;
    };

    expect(await next()).toMatchObject({ issues: { inserted: [{ node: { title: 'One', budget: null } }] } });
    expect((await own())?.data).toMatchObject({ issues: { inserted: [{ node: { budget: 5 } }] } });
    await write(a, 'updateMembership(id: "live:bob", set: { role: OWNER }) { __typename }');
    expect(await next()).toMatchObject({ issues: { updated: [{ node: { budget: 5 } }] } });
    await write(a, 'removeMembership(id: "live:bob") { __typename }');
    expect(await next()).toMatchObject({ issues: { removed: [{ reason: 'ACCESS_LOST' }] } });
  });

  it('is for the admin only, and writes only in a dry run', async () => {
    const mutation = 'mutation { updateIssue(id: "acme 1", set: { title: "Two" }) { __typename } }';
    const codeOf = async (...asked: [Record<string, string>, string, object]) =>
      (await send(b, ...asked)).errors?.[0]?.extensions;

    for (const who of [await user('bob'), {}]) {
      expect(await codeOf(who, '{ __typename }', { viewAs: { sub: 'ann' } })).toMatchObject({ code: 'FORBIDDEN' });
      expect(await codeOf(who, mutation, { dryRun: true })).toMatchObject({ code: 'FORBIDDEN' });
    }
    expect(await codeOf(admin, mutation, { viewAs: { sub: 'ann' } })).toMatchObject({ argument: 'extensions.viewAs' });
    expect(await codeOf(admin, mutation, { dryRun: 'true' })).toMatchObject({ argument: 'extensions.dryRun' });
    expect((await send(b, admin, '{ issue(id: "acme 1") { title } }')).data).toEqual({ issue: { title: 'One' } });
  });

  it.each([
    ['ann', 'extensions.viewAs: must be "anonymous", or an object'],
    [{ role: 'editor' }, 'extensions.viewAs: has no member "role": did you mean roles?'],
    [{ sub: 7 }, "extensions.viewAs.sub: must be the user's id as a string"],
    [{ roles: 'editor' }, 'extensions.viewAs.roles: must be a list of strings'],
    [{ claims: [] }, 'extensions.viewAs.claims: must be a JSON object'],
  ])('refuses %j', async (viewAs, message) => {
    const { errors, data } = await send(b, admin, '{ viewer { isAdmin } }', { viewAs });
    expect([data, errors?.[0]?.message]).toEqual([undefined, expect.stringContaining(message)]);
  });

  it('stands in the audit log under the name of the admin', async () => {
    await send(b, admin, 'query Look { issues { totalCount } }', { viewAs: { sub: 'bob', roles: ['moderator'] } });
    await send(b, admin, 'mutation { removeIssue(id: "acme 1") { ids } }', { viewAs: { sub: 'ann' }, dryRun: true });

    const lines = (await readFile(join(folder, 'audit.log'), 'utf8')).trimEnd().split('\n').slice(-2);
    const [look, removal] = lines.map((line) => JSON.parse(line));
    const common = { time: expect.any(String), address: '127.0.0.1', outcome: 'OK', admin: true };
    const viewAs = { subject: 'bob', roles: 'moderator' };
    expect(look).toEqual({ ...common, action: 'query', operationName: 'Look', viewAs, causality: expect.anything() });
    const documents = { issues: ['acme 1'] };
    expect(removal).toEqual({ ...common, action: 'mutation', viewAs: { subject: 'ann' }, dryRun: true, documents });
  });

  it('needs no key and no trusted document, and spends nothing of the budget of the user', async () => {
    const key = await signer('one', 'ES256');
    const [keys, manifest] = [join(folder, 'keys.json'), join(folder, 'trusted.json')];
    const query = '{ viewer { subject roles } issue(id: "acme 1") { title budget } }';
    const costly = '{ issues(first: 400) { nodes { title } } }';
    await writeFile(keys, JSON.stringify({ keys: [key.jwk] }));
    await writeFile(manifest, JSON.stringify({ look: query, costly }));
    const c = await site.open('c', teamDefinitions, {
      JWT_SECRET: '',
      JWT_JWKS_FILE: keys,
      JWT_ROLES_CLAIM: 'realm.roles',
      JWT_REQUIRED_CLAIMS: '{"verified":true}',
      TRUSTED_DOCUMENTS: manifest,
      TRUSTED_DOCUMENTS_ONLY: 'true',
      CLIENT_COST_PER_MINUTE: '1000',
    });
    const claims = { sub: 'bob', verified: true, realm: { roles: ['moderator'] } };

    for (let round = 0; round < 5; round += 1)
      expect((await send(c, admin, costly, { viewAs: { sub: 'bob' } })).errors).toBeUndefined();
    const bob = bearer(await key.sign(claims));
    const byBob = (sha256Hash: string) => send(c, bob, '', { persistedQuery: { sha256Hash } });
    const { data } = await byBob('look');
    const own = await Promise.all(Array.from({ length: 5 }, () => byBob('costly')));
    expect(new Set(own.map(({ errors }) => errors?.[0]?.extensions.code))).toEqual(
      new Set([undefined, 'RATE_LIMITED']),
    );
    expect(data).toEqual({ viewer: { subject: 'bob', roles: ['moderator'] }, issue: { title: 'One', budget: null } });
    for (const viewAs of [{ sub: 'bob', roles: ['moderator'] }, { claims }])
      expect((await send(c, admin, query, { viewAs })).data).toEqual(data);
    const unverified = await send(c, admin, query, { viewAs: { sub: 'bob', claims: { verified: false } } });
    expect(unverified.errors).toMatchObject([{ extensions: { argument: 'extensions.viewAs.claims' } }]);
  });

  it('shows on an open server what the rules will allow once it has keys', async () => {
    const open = await site.open('open', teamDefinitions, { JWT_SECRET: '', ADMIN_SECRET: '' });
    const issueOf = async (extensions: object) =>
      (await send(open, {}, '{ issue(id: "acme 1") { budget } }', extensions)).data?.issue;

    expect(await issueOf({ viewAs: { sub: 'cy' } })).toBeNull();
    expect(await issueOf({ viewAs: { sub: 'bob' } })).toEqual({ budget: null });
    expect(await issueOf({})).toEqual({ budget: 5 });
  });
});

describe('extensions.access', () => {
  const decisionsOf = async (viewAs: unknown, query: string) =>
    (await send(b, admin, query, { viewAs, dryRun: true })).extensions?.access ?? [];
  const reasonsOf = async (viewAs: unknown, query: string) =>
    (await decisionsOf(viewAs, query)).map(
      ({ action, collection, id = '*', field = '', allowed, reason }) =>
        `${allowed ? 'may' : 'may not'} ${action} ${collection}/${id}${field && ` ${field}`}: ${reason}`,
    );
  const read = (id: string) => `{ issue(id: "${id}") { title } }`;
  const member = "one of workspace.memberships with user = claim('sub')";
  const noOwner = `fails on workspace.memberships.role (it needs ${member} and role = 'OWNER')`;

  it('says why a user sees a document or a field, or does not', async () => {
    const needs = `fails on workspace.memberships.user (it needs ${member})`;
    const failure = { failed: 'filter', fields: ['workspace.memberships.user'], needs: member };
    expect(await decisionsOf({ sub: 'cy' }, read('acme 1'))).toEqual([
      {
        collection: 'issues',
        id: 'acme 1',
        action: 'read',
        allowed: false,
        reason: `access.read ${needs}`,
        rules: [{ rule: 'access.read', text: `signed in; ${member}`, ...failure }],
      },
    ]);
    expect(await reasonsOf({ sub: 'bob' }, read('acme 1'))).toEqual([
      'may read issues/acme 1: access.read allows it',
      `may not read issues/acme 1 budget: budget.read ${noOwner}`,
    ]);
    expect(await reasonsOf('anonymous', '{ issues { totalCount } }')).toEqual([
      'may not read issues/*: access.read needs a signed-in user',
    ]);
    expect(await reasonsOf({ sub: 'cy' }, '{ users { totalCount } }')).toEqual([
      'may read users/*: shown where access.read.0 or access.read.1 holds',
      'may read users/* email: shown where email.read holds',
    ]);
  });

  it.each([
    ['ann', 'updateIssue(id: "acme 1", set: { title: "x" })', 'may update issues/acme 1: access.update.0 allows it'],
    ['ann', 'updateIssue(id: "acme 1", set: { budget: 1 })', 'may update issues/acme 1 budget: budget.read allows it'],
    ['bob', 'updateIssue(id: "acme 1", add: { watchers: ["bob"] })', 'may update issues/acme 1: access.update.1 allo'],
    ['bob', 'updateIssue(id: "acme 1", set: { title: "x" })', 'access.update.1 does not allow set of title'],
    [
      'bob',
      'updateIssue(id: "acme 1", set: { budget: 1 })',
      `may not update issues/acme 1 budget: budget.read ${noOwner}`,
    ],
    ['bob', 'removeIssue(id: "acme 1")', 'may not remove issues/acme 1: access.remove.0 needs the role moderator;'],
    ['ann', 'removeIssue(id: "acme 1")', 'may remove issues/acme 1: access.remove.1 allows it'],
    ['cy', 'removeIssue(id: "acme 1")', 'may not read issues/acme 1: access.read fails on workspace.memberships.user'],
    ['cy', 'upsertWorkspace(workspace: { _id: "acme" })', 'may not create workspaces/acme: access.read does not show'],
    ['ann', 'updateWorkspace(id: "acme", set: { name: "x" })', 'no rule allows it: access.update is for the admin'],
    ['bob', 'upsertIssue(issue: { _id: "new", workspace: "acme" })', 'may create issues/new: access.create allows it'],
    ['bob', 'upsertIssue(issue: { _id: "new", workspace: "none" })', '(it needs an existing workspace)'],
  ])('names the rule for %s: %s, and the errors stay those of the user', async (sub, field, reason) => {
    const mutation = `mutation { ${field} { __typename } }`;
    expect(await reasonsOf({ sub }, mutation)).toContainEqual(expect.stringContaining(reason));

    if (reason.startsWith('may ') && !reason.startsWith('may not')) return;
    const { extensions, ...tried } = await send(b, admin, mutation, { viewAs: { sub }, dryRun: true });
    const { extensions: real, ...refused } = await send(b, await user(sub), mutation);
    expect(tried).toEqual(refused);
    expect(JSON.stringify([real, refused])).not.toMatch(/"needs"|it needs|"access"/);
  });

  it('names the remnant that hides a document', async () => {
    await team('gone');
    await site.apart(async () => {
      await write(a, 'removeIssue(id: "gone 1") { ids }');
      await write(b, 'updateIssue(id: "gone 1", set: { title: "Late" }) { __typename }');
    });

    expect(await reasonsOf({ sub: 'ann' }, read('gone 1'))).toEqual([
      'may not read issues/gone 1: access.read fails on workspace (it needs an existing workspace, and issues/gone 1 is a remnant)',
    ]);
  });

  it('is bounded, and keeps the refusal', async () => {
    const issues = Array.from({ length: 120 }, (_, n) => `{ workspace: "${n < 119 ? 'acme' : 'none'}" }`);
    const mutation = `mutation { upsertIssues(documents: [${issues}]) { __typename } }`;
    const { extensions } = await send(b, admin, mutation, { viewAs: { sub: 'bob' }, dryRun: true });

    expect(extensions?.access).toHaveLength(100);
    expect(extensions?.access?.at(-1)).toMatchObject({ action: 'create', allowed: false });
    expect(extensions?.warnings).toEqual([expect.stringContaining('only 100 decisions')]);
  });
});
