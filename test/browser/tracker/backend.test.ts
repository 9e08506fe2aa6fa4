/** The tracker's definitions, through the requests that its page never sends. */
import { execFile } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { initialUpdate, toBase64 } from '../../../clients/yjs/updates.ts';
import { type Answer, answerOf, type TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { type Site, startSite, tracker } from './site.ts';

describe("The tracker's backend", () => {
  async function source(): Promise<string> {
    const more = (await readdir(join(tracker, 'server'))).map((name) => `server/${name}`);
    const files = ['collections.ts', ...more];
    return (await Promise.all(files.map((file) => readFile(join(tracker, file), 'utf8')))).join('');
  }

  it('bypasses the rules only for accounts and invitations', async () => {
    const [, ...parts] = (await source()).split('asAdmin(').reverse();
    const fields = parts.map((before) => [...before.matchAll(/^ {4}(\w+): /gm)].at(-1)?.[1]);
    expect(fields.sort()).toEqual(['acceptInvitation', 'signIn', 'signUp']);
  });

  it('keeps its table of who may do what', async () => {
    const { stdout } = await promisify(execFile)(process.execPath, [join(root, 'scripts/cli.js'), 'test-access'], {
      cwd: tracker,
    });
    expect(stdout).toContain('lines hold');
  });
});

describe("The tracker's backend on two replicas", () => {
  /** Sends an operation, or a body to the generic API without GraphQL. */
  type User = (
    request: string | { readonly path: string; readonly body: object },
    variables?: object,
  ) => Promise<Answer>;
  let site: Site;
  let ann: User;
  let bob: User;
  let eve: User;
  /** Each request sees all that the requests before it wrote, at either replica. */
  let seen: string | undefined;

  const client =
    (replica: TestServer, token?: string): User =>
    async (request, variables) => {
      const headers = { ...(token && { authorization: `Bearer ${token}` }), ...(seen && { 'causality-token': seen }) };
      const post = (path: string, body: object) =>
        fetch(`${replica.url}/api/v1/store/${path}`, {
          method: 'POST',
          headers: { ...headers, 'content-type': 'application/json' },
          body: JSON.stringify(body),
        }).then(answerOf);
      const answer = await (typeof request === 'string'
        ? replica.ask(request, variables, headers)
        : post(request.path, request.body));
      seen = answer.token ?? seen;
      return answer;
    };

  async function signUp(replica: TestServer, name: string): Promise<User> {
    const { data } = await client(replica)(
      `mutation { signUp(name: "${name}", email: "${name}@example.com", password: "long enough") }`,
    );
    return client(replica, z.object({ signUp: z.string() }).parse(data).signUp);
  }

  beforeAll(async () => {
    site = await startSite();
    const [a, b] = site.replicas;
    [ann, bob, eve] = [await signUp(a, 'ann'), await signUp(b, 'bob'), await signUp(a, 'eve')];
  });
  afterAll(() => site?.[Symbol.asyncDispose]());

  const outcome = async (answer: Promise<Answer>) => (await answer).errors[0]?.extensions.code ?? 'done';
  async function write(user: User, fields: string): Promise<void> {
    expect((await user(`mutation { ${fields} { __typename } }`)).errors).toEqual([]);
  }

  /** @returns the id of the workspace, which its founder's membership has too */
  async function found(user: User): Promise<string> {
    const id = randomUUID();
    await write(user, `upsertWorkspace(workspace: { _id: "${id}", name: "W" })`);
    await write(user, `upsertMembership(membership: { _id: "${id}", workspace: "${id}", role: OWNER })`);
    return id;
  }

  const hashOf = (code: string) => createHash('sha256').update(code).digest('hex');
  async function invite(user: User, inviter: string, { role = 'MEMBER', until = '2999-01-01T00:00:00Z' } = {}) {
    const code = randomUUID();
    const fields = `_id: "${hashOf(code)}", inviter: "${inviter}", note: "N", role: ${role}, until: "${until}"`;
    await write(user, `upsertInvitation(invitation: { ${fields} })`);
    return code;
  }

  const accept = (user: User, code: string) => user(`mutation { acceptInvitation(code: "${code}") { _id } }`);
  async function admit(user: User, code: string): Promise<string> {
    const { data } = await accept(user, code);
    return z.object({ acceptInvitation: z.object({ _id: z.string() }) }).parse(data).acceptInvitation._id;
  }

  const addIssue = (user: User, workspace: string) =>
    write(
      user,
      `upsertIssue(issue: { _id: "${workspace}", workspace: "${workspace}", title: "T", status: TODO, rank: "a0" })`,
    );

  it('admits one of two people who accept an invitation at once', async () => {
    const code = await invite(ann, await found(ann));

    const outcomes = await Promise.all([bob, eve].map((user) => outcome(accept(user, code))));

    expect(outcomes.sort()).toEqual([expect.stringMatching(/^NOT_(INVITED|UNIQUE)$/), 'done']);
  });

  it('admits nobody with an expired or revoked invitation, with its hash, or without a token', async () => {
    const workspace = await found(ann);
    const expired = await invite(ann, workspace, { until: '2020-01-01T00:00:00Z' });
    const [revoked, open] = [await invite(ann, workspace), await invite(ann, workspace)];
    await write(ann, `removeInvitation(id: "${hashOf(revoked)}")`);

    for (const code of [expired, revoked, hashOf(open), ''])
      expect(await outcome(accept(bob, code))).toBe('NOT_INVITED');
    expect(await outcome(accept(client(site.replicas[1]), open))).toBe('NOT_INVITED');
    expect(await outcome(accept(bob, open))).toBe('done');
  });

  it('does not promote a member who accepts a second invitation', async () => {
    const workspace = await found(ann);
    await admit(bob, await invite(ann, workspace));

    expect(await outcome(accept(bob, await invite(ann, workspace, { role: 'OWNER' })))).toBe('NOT_UNIQUE');
  });

  it('voids the invitations of an owner who is demoted or removed', async () => {
    const membership = await admit(bob, await invite(ann, await found(ann), { role: 'OWNER' }));
    const code = await invite(bob, membership, { role: 'OWNER' });

    await write(ann, `updateMembership(id: "${membership}", set: { role: MEMBER })`);
    expect(await outcome(accept(eve, code))).toBe('NOT_INVITED');
    await write(ann, `removeMembership(id: "${membership}")`);
    expect(await outcome(accept(bob, code))).toBe('NOT_INVITED');
  });

  it('does not let a founder back in who was removed', async () => {
    const workspace = await found(ann);
    await admit(bob, await invite(ann, workspace, { role: 'OWNER' }));
    await write(bob, `removeMembership(id: "${workspace}")`);

    const rejoin = `mutation { upsertMembership(membership: { workspace: "${workspace}", role: OWNER }) { __typename } }`;
    const refound = `mutation { upsertWorkspace(workspace: { _id: "${workspace}", name: "W" }) { __typename } }`;
    for (const mutation of [rejoin, refound]) expect(await outcome(ann(mutation))).toBe('FORBIDDEN');
  });

  it('keeps an issue and its assignee within their workspace', async () => {
    const [first, second, foreign] = [await found(ann), await found(ann), await found(eve)];
    await addIssue(ann, first);
    const set = (fields: string) =>
      outcome(ann(`mutation { updateIssue(id: "${first}", set: { ${fields} }) { __typename } }`));

    expect(await set(`workspace: "${second}"`)).toBe('FORBIDDEN');
    expect(await set(`assignee: "${second}"`)).toBe('NOT_A_MEMBER');
    expect(await set(`assignee: "${foreign}"`)).toBe(await set('assignee: "nobody"'));
    expect(await set(`assignee: "${foreign}"`)).not.toBe('done');
    expect(await set(`assignee: "${first}"`)).toBe('done');
  });

  it('takes no forged author and no unknown field through the generic API', async () => {
    const issue = await found(ann);
    await addIssue(ann, issue);
    const comment = (more: object) => {
      const command = { method: 'upsert', collection: 'comments', value: { issue, text: 'T', ...more } };
      return ann({ path: 'write', body: { commands: [command] } });
    };

    expect(await outcome(comment({ junk: 1 }))).toBe('BAD_USER_INPUT');
    expect(await outcome(comment({ author: 'somebody' }))).toBe('done');
    const { data } = await ann(`{ issue(id: "${issue}") { comments { nodes { author { name } } } } }`);
    expect(data).toEqual({ issue: { comments: { nodes: [{ author: { name: 'ann' } }] } } });
  });

  it('copies a description for search, though one of its updates is damaged', async () => {
    const issue = await found(ann);
    await addIssue(ann, issue);

    const typed = initialUpdate((doc) => doc.getText('description').insert(0, 'The goat gets out.'));

    for (const update of ['AQID', toBase64(typed ?? new Uint8Array())])
      await write(ann, `upsertTextUpdate(textUpdate: { text: "${issue}", update: "${update}" })`);

    const described = async () => (await ann(`{ issue(id: "${issue}") { description } }`)).data;
    await expect.poll(described).toEqual({ issue: { description: 'The goat gets out.' } });
  });

  it("finds no fellow member by their email, and shows nobody's password hash", async () => {
    await admit(bob, await invite(ann, await found(ann)));

    const { data } = await ann('{ users(where: { email: { contains: "@" } }) { nodes { name } } }');
    expect(data).toEqual({ users: { nodes: [{ name: 'ann' }] } });
    expect(await outcome(ann({ path: 'find', body: { collection: 'accounts' } }))).toBe('FORBIDDEN');
  });
});
