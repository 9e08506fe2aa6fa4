/** Rules with `some` and `none`, through the API. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, id, reference, signedIn } from '../../definitions/language.ts';
import { type Api, openApi } from '../schema/api.ts';
import { operator, person } from './rights.ts';
import { noCounters, openSite, put, tracker } from './tracker.ts';

const rightsOf = rightsByRules(tracker);
const upsert = (name: string, fields: string) =>
  `upsert(collection: "${name}", document: { ${fields} }) { __typename }`;
const join = (workspace: string, user: string, role = 'MEMBER') =>
  upsert('memberships', `_id: "${workspace}:${user}", workspace: "${workspace}", user: "${user}", role: "${role}"`);
const found = (workspace: string, user: string) => upsert('workspaces', `_id: "${workspace}", founder: "${user}"`);
const remove = (name: string, key: string) => `remove(collection: "${name}", id: "${key}") { __typename }`;

let api: Api;

/** The code of the refusal; undefined if the user may do all this in one transaction. */
async function write(user: string, ...fields: readonly string[]): Promise<unknown> {
  const mutation = `mutation { ${fields.map((field, place) => `f${place}: ${field}`).join(' ')} }`;
  const { errors } = await api.as(user === 'admin' ? operator : person(user)).answer(mutation);
  return errors?.[0]?.extensions.code;
}

async function seenBy(user: string, name: string): Promise<readonly string[]> {
  const data = await api.as(person(user)).run(`{ ${name} { nodes { _id } } }`);
  return Array.from(JSON.stringify(data).matchAll(/"_id":"([^"]+)"/g), ([, key = '']) => key);
}

describe('a tracker with memberships', () => {
  beforeEach(async () => {
    api = await openApi(tracker, { rightsOf });
    await write('admin', ...['ann', 'bob', 'cy', 'dan'].map((user) => upsert('users', `_id: "${user}"`)));
    for (const [workspace, owner] of Object.entries({ acme: 'ann', zeta: 'cy' })) {
      const issue = upsert('issues', `_id: "in ${workspace}", workspace: "${workspace}"`);
      const comment = upsert('comments', `_id: "on ${workspace}", issue: "in ${workspace}"`);
      expect(await write(owner, found(workspace, owner), join(workspace, owner, 'OWNER'), issue, comment)).toBe(
        undefined,
      );
    }
    await write('ann', join('acme', 'bob'));
  });
  afterEach(() => api[Symbol.asyncDispose]());

  it('shows members their workspace, its memberships, issues and comments, and the users who share it', async () => {
    const all = (user: string) =>
      Promise.all(['workspaces', 'memberships', 'issues', 'comments', 'users'].map((name) => seenBy(user, name)));

    expect(await all('bob')).toEqual([['acme'], ['acme:ann', 'acme:bob'], ['in acme'], ['on acme'], ['ann', 'bob']]);
    expect(await all('dan')).toEqual([[], [], [], [], ['dan']]);
  });

  it('applies `none` by documents and fields that the reader may not see', async () => {
    await write('admin', upsert('bans', 'workspace: "acme", user: "bob"'));

    expect([await seenBy('ann', 'comments'), await seenBy('bob', 'comments')]).toEqual([['on acme'], []]);
    expect(await write('bob', upsert('issues', 'workspace: "acme"'))).toBe('FORBIDDEN');
  });

  it('lets only owners invite, promote and remove others', async () => {
    const attempts = [join('acme', 'dan'), join('acme', 'bob', 'OWNER'), remove('memberships', 'acme:ann')];
    for (const attempt of attempts) expect(await write('bob', attempt)).toBe('FORBIDDEN');
    for (const attempt of attempts) expect(await write('ann', attempt)).toBe(undefined);
  });

  it('lets no membership vouch for itself, whether it is new or moves', async () => {
    const move = 'updateMembership(id: "acme:ann", set: { workspace: "zeta" }) { __typename }';

    expect(await write('dan', join('acme', 'dan', 'OWNER'))).toBe('FORBIDDEN');
    expect(await write('ann', move)).toBe('FORBIDDEN');
    expect(await seenBy('ann', 'issues')).toEqual(['in acme']);
  });

  it('lets an owner step down, and judges the next write of the transaction by that', async () => {
    expect(await write('ann', join('acme', 'ann'), join('acme', 'dan'))).toBe('FORBIDDEN');
    expect(await write('ann', join('acme', 'dan'), join('acme', 'ann'))).toBe(undefined);
  });

  it('takes only the first membership from the founder, and none from others', async () => {
    await write('dan', found('new', 'dan'));
    const second = upsert('memberships', 'workspace: "new", user: "dan", role: "OWNER"');

    expect(await write('bob', join('new', 'bob', 'OWNER'))).toBe('FORBIDDEN');
    expect(await write('dan', join('new', 'dan'), second)).toBe('FORBIDDEN');
    expect(await write('dan', join('new', 'dan'))).toBe(undefined);
  });

  it('judges each document of one request by the writes before it', async () => {
    const demote = 'updateMemberships(where: { workspaceId: { eq: "acme" } }, set: { role: MEMBER }) { __typename }';

    expect(await write('ann', demote)).toBe('FORBIDDEN');
  });

  it('reads each field of a mutation with the rights that the writes before it leave', async () => {
    const shown = '{ issue { workspace { _id } comments { totalCount } } }';
    const touch = `upsertComment(comment: { issue: "in acme" }) { comment ${shown} }`;
    const leave = 'updateMembership(id: "acme:ann", set: { user: "dan" }) { membership { workspace { _id } } }';

    expect(await api.as(person('ann')).run(`mutation { ${touch} ${leave} }`)).toMatchObject({
      updateMembership: { membership: { workspace: null } },
    });
  });

  it('changes only the documents in sight by a filter', async () => {
    await write('bob', 'updateComments(where: {}, all: true, set: { at: 1 }) { __typename }');

    expect(await api.as(operator).run('{ comments { nodes { at } } }')).toEqual({
      comments: { nodes: [{ at: 1 }, { at: null }] },
    });
  });

  it('R3: gives nobody the id of a removed workspace while memberships name it', async () => {
    await write('dan', found('trap', 'dan'), join('trap', 'dan', 'OWNER'));
    await write('dan', remove('workspaces', 'trap'));

    expect(await write('ann', found('trap', 'ann'))).toBe('FORBIDDEN');
    await write('admin', remove('memberships', 'trap:dan'));
    expect(await write('ann', found('trap', 'ann'))).toBe(undefined);
  });

  it('R3: lets a user create the profile that a hidden membership names, as the token decides its id', async () => {
    await write('admin', join('gone', 'eve'));

    expect(await write('eve', upsert('users', '_id: "eve"'))).toBe(undefined);
  });

  it('lets a member use the files of the workspace, until the membership ends', async () => {
    const file = await api.file('a photo');
    const upload = 'mutation ($file: File!) { uploadAttachment(file: $file) { id } }';
    const [, photo = ''] = /"id":"([^"]+)"/.exec(JSON.stringify(await api.as(operator).run(upload, { file }))) ?? [];
    await api.as(operator).run(`mutation { updateIssue(id: "in acme", set: { photo: "${photo}" }) { __typename } }`);
    const mayUse = (user: string) => {
      using view = api.replica.read();
      return new GuardedReader(view, rightsOf(person(user)), user).accessTo(photo) !== undefined;
    };

    expect([mayUse('bob'), mayUse('cy')]).toEqual([true, false]);
    await write('bob', remove('memberships', 'acme:bob'));
    expect(mayUse('bob')).toBe(false);
  });
});

describe('A8: principals', () => {
  const me = { eq: claim('sub') };
  const inTeam = signedIn({ team: { is: { seats: { some: { user: me } } } } });
  const definitions = checkDefinitions({
    teams: collection('Team', { name: id() }, { access: { read: signedIn } }),
    seats: collection(
      'Seat',
      { team: reference('teams', { reverse: 'seats' }), user: id() },
      { access: { read: signedIn, create: inTeam } },
    ),
  });

  it('share no subscriptions if a claim behind `some` tells them apart', () => {
    expect(rightsOf(person('ann')).key).not.toBe(rightsOf(person('bob')).key);
  });

  it('share subscriptions, and keep their own rights to write, if only these use the claim', () => {
    const [ann, bob] = [person('ann'), person('bob')].map(rightsByRules(definitions));
    const { a, settle, writeAs } = openSite(definitions);
    put(a, { teams: { red: {} }, seats: { first: { team: 'red', user: 'ann' } } });

    for (const user of ['ann', 'bob'])
      writeAs(user, a, (writer) => writer.upsert('seats', `by ${user}`, { team: 'red' }, 'MERGE', noCounters));
    settle();

    expect(ann?.key).toBe(bob?.key);
    expect(Array.from(a.state.durable.all('seats'), (seat) => seat.id).sort()).toEqual(['by ann', 'first']);
  });
});
