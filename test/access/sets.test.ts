/** Sets under rules, at two servers that are cut off from their Redis at times. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { membersOf, withMembers, withoutMembers } from '../../clients/connection/sets.ts';
import { scaled } from '../seed.ts';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user, watch, write } from './closed-site.ts';

const definitions = `
  import { claim, collection, defineCollections, id, not, path, reference, role, setOf, signedIn, string } from 'tideline';
  const me = claim('sub');
  const isMember = { members: { contains: me } };
  const inMyTeam = signedIn({ team: { is: isMember } });
  export default defineCollections({
    users: collection('User', { name: string() }, { access: { read: signedIn({ teams: { some: isMember } }) } }),
    teams: collection('Team', { members: setOf(reference('users', { reverse: 'teams' })) }, {
      access: { read: signedIn(isMember), create: signedIn(isMember), update: signedIn(isMember) } }),
    issues: collection('Issue', { team: reference('teams'), labels: setOf(string()), watchers: setOf(reference('users')),
        audited: setOf(id(), { write: role('auditor') }), owner: id(),
        notes: setOf(string(), { index: true, read: signedIn({ owner: { eq: me } }) }) }, {
      search: ['notes'],
      access: { read: inMyTeam, create: inMyTeam, update: inMyTeam } }),
    posts: collection('Post', { likes: setOf(id()), tags: setOf(string()), blocked: setOf(id()) }, {
      access: { read: signedIn(not({ blocked: { contains: me } })), update: signedIn(true, { only: { set: [path('likes', me), 'tags'] } }) } }),
  }, { api: { generic: true } });`;

type Who = Readonly<Record<string, string>>;
const [ann, bob, cy] = [await user('ann'), await user('bob'), await user('cy')];

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  site = await openClosedSite();
  a = await site.open('a', definitions);
  b = await site.open('b', definitions);
  await write(a, 'upsertUsers(documents: [{ _id: "ann" }, { _id: "bob" }, { _id: "cy" }]) { users { _id } }');
  await write(a, 'upsertTeam(team: { _id: "t", members: ["ann", "bob"] }) { team { _id } }', ann);
});
afterAll(() => site[Symbol.asyncDispose]());

const read = async (server: EmbeddedServer, query: string, who: Who) => Object((await server.ask(query, {}, who)).data);
const refusals = async (mutation: string, who: Who) =>
  (await a.ask(`mutation { ${mutation} }`, {}, who)).errors.map(({ extensions }) => extensions.code);
const updateIssue = (id: string, changes: string) => `updateIssue(id: "${id}", ${changes}) { issue { _id } }`;
const updatePost = (id: string, changes: string) => `updatePost(id: "${id}", ${changes}) { post { _id } }`;

const members = fc.subarray(['a', 'b', 'c']);
const steps = fc.array(fc.record({ kind: fc.constantFrom('add', 'discard', 'set', 'upsert'), members }), {
  maxLength: 3,
});
type Step = { readonly kind: string; readonly members: readonly string[] };

/** Which additions a replica is left with: those from before, and its own. */
function additionsAfter(start: readonly string[], made: readonly Step[]): ReadonlyMap<string, 'former' | 'own'> {
  const additions = new Map<string, 'former' | 'own'>(start.map((member) => [member, 'former']));
  for (const { kind, members } of made) {
    if (kind === 'set' || kind === 'upsert') additions.clear();
    for (const member of members) kind === 'discard' ? additions.delete(member) : additions.set(member, 'own');
  }
  return additions;
}

it('after a merge, a set has the members of which no discard saw the addition', async () => {
  const histories = await fc.sample(fc.record({ start: fc.option(members), atA: steps, atB: steps }), {
    numRuns: scaled(40),
  });
  const documents = histories.map(
    ({ start }, id) => `{ _id: "h${id}", team: "t" ${start ? `labels: ${JSON.stringify(start)}` : ''} }`,
  );
  await write(a, `upsertIssues(documents: [${documents}]) { issues { _id } }`, ann);
  const run = async (server: EmbeddedServer, who: Who, side: 'atA' | 'atB') => {
    for (let turn = 0; turn < 3; turn += 1) {
      const fields = histories.flatMap(({ [side]: made }, id) => {
        const step = made[turn];
        if (step === undefined) return [];
        const labels = `labels: ${JSON.stringify(step.members)}`;
        const upsert = `upsertIssue(issue: { _id: "h${id}", ${labels} }) { issue { _id } }`;
        return `h${id}: ${step.kind === 'upsert' ? upsert : updateIssue(`h${id}`, `${step.kind}: { ${labels} }`)}`;
      });
      for (let at = 0; at < fields.length; at += 10) await write(server, fields.slice(at, at + 10).join(' '), who);
    }
  };

  await site.apart(() => Promise.all([run(a, ann, 'atA'), run(b, bob, 'atB')]));

  const expected = histories.map(({ start, atA, atB }, id) => {
    const sides = [atA, atB].map((made) => additionsAfter(start ?? [], made));
    const stays = (member: string) =>
      sides.some((side) => side.get(member) === 'own') || sides.every((side) => side.has(member));
    return [`h${id}`, { labels: ['a', 'b', 'c'].filter(stays), conflicts: [] }];
  });
  for (const server of [a, b]) {
    const { issues } = await read(server, '{ issues(first: 10000) { nodes { _id labels conflicts { path } } } }', bob);
    const nodes: { _id: string }[] = issues.nodes;
    expect(Object.fromEntries(nodes.map(({ _id, ...rest }) => [_id, rest]))).toEqual(Object.fromEntries(expected));
  }
});

it('a set of references shows only the documents that the reader sees', async () => {
  await write(a, 'upsertIssue(issue: { _id: "w", team: "t", watchers: ["cy", "bob"] }) { issue { _id } }', ann);
  expect(await read(a, '{ issue(id: "w") { watchersIds watchers { _id } } }', ann)).toEqual({
    issue: { watchersIds: ['bob', 'cy'], watchers: [{ _id: 'bob' }] },
  });
});

it('a set that a filter hides is absent for filters, searches and groups', async () => {
  const issues = ['ann', 'bob'].map(
    (owner) => `{ _id: "${owner}", team: "t", owner: "${owner}", notes: ["secret", "${owner}"] }`,
  );
  await write(a, `upsertIssues(documents: [${issues}]) { issues { _id } }`);
  const query = `{ issue(id: "bob") { notes }
    filtered: issues(where: { notes: { contains: "secret" } }) { nodes { _id } }
    searched: issues(search: "secret") { nodes { _id } }
    issuesAggregate(where: { owner: { exists: true } }, groupBy: [notes]) { groups { key { notes } count } } }`;
  expect(await read(a, query, ann)).toEqual({
    issue: { notes: [] },
    filtered: { nodes: [{ _id: 'ann' }] },
    searched: { nodes: [{ _id: 'ann' }] },
    issuesAggregate: { groups: [null, 'ann', 'secret'].map((notes) => ({ key: { notes }, count: 1 })) },
  });
});

it('live queries follow a rule through a set, in both directions', async () => {
  await write(a, 'upsertIssue(issue: { _id: "l", team: "t" }) { issue { _id } }', ann);
  await using issue = watch(a, cy, 'subscription { issue(id: "l") { issue { _id } } }');
  await using users = watch(a, ann, 'subscription { users { nodes { _id } } }');
  await using one = watch(a, ann, 'subscription { user(id: "cy") { user { _id } } }');
  const next = () => Promise.all([issue.next(), users.next(), one.next()]);
  const before = [
    { issue: { issue: null } },
    { users: { nodes: [{ _id: 'ann' }, { _id: 'bob' }] } },
    { user: { user: null } },
  ];
  expect(await next()).toEqual(before);

  await write(a, 'updateTeam(id: "t", add: { members: ["cy"] }) { team { _id } }', ann);
  expect(await next()).toEqual([
    { issue: { issue: { _id: 'l' } } },
    { users: { nodes: [{ _id: 'ann' }, { _id: 'bob' }, { _id: 'cy' }] } },
    { user: { user: { _id: 'cy' } } },
  ]);
  await write(a, 'updateTeam(id: "t", discard: { members: ["cy"] }) { team { _id } }', ann);
  expect(await next()).toEqual(before);
});

it('only lets users add and discard themselves, and any member of a set that they may set', async () => {
  await write(a, 'upsertPost(post: { _id: "p", likes: ["bob"], tags: ["x"] }) { post { _id } }');
  for (const changes of ['add: { likes: ["ann"] }', 'discard: { likes: ["ann"], tags: ["x"] }'])
    expect(await refusals(updatePost('p', changes), ann)).toEqual([]);
  for (const changes of [
    'add: { likes: ["cy"] }',
    'discard: { likes: ["bob"] }',
    'set: { likes: ["ann"] }',
    'remove: [likes]',
  ])
    expect(await refusals(updatePost('p', changes), ann)).toEqual(['FORBIDDEN']);
  expect(await refusals('upsertPost(post: { _id: "p", likes: ["ann"] }) { post { _id } }', ann)).toEqual(['FORBIDDEN']);
});

it('the rules judge the members that an upsert leaves out', async () => {
  await write(a, 'upsertIssue(issue: { _id: "u", team: "t", audited: ["x", "y"] }) { issue { _id } }');
  expect(await refusals('upsertIssue(issue: { _id: "u", audited: ["x"] }) { issue { _id } }', ann)).toEqual([
    'FORBIDDEN',
  ]);
  expect(await refusals('upsertTeam(team: { _id: "t", members: ["bob"] }) { team { _id } }', ann)).toEqual([
    'FORBIDDEN',
  ]);
});

it('a remnant that has lost a member does not pass a rule that excludes the member', async () => {
  await write(a, 'upsertPost(post: { _id: "r", blocked: ["ann"] }) { post { _id } }');
  await site.apart(async () => {
    await write(a, 'removePost(id: "r") { ids }');
    await write(b, updatePost('r', 'add: { blocked: ["cy"] }'));
  });
  const query = '{ post(id: "r") { blocked } posts(where: { blocked: { contains: "cy" } }) { totalCount } }';
  expect(await read(a, query, admin)).toEqual({ post: { blocked: ['cy'] }, posts: { totalCount: 1 } });
  expect(await read(a, query, ann)).toEqual({ post: null, posts: { totalCount: 0 } });
});

it('the pushes of two adapters that began from one state merge their members', async () => {
  const push = async (who: Who, collection: string, assumedMasterState: object | null, newDocumentState: object) => {
    const response = await fetch(`${a.url}/api/v1/replication/${collection}/push`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...who },
      body: JSON.stringify({ rows: [{ assumedMasterState, newDocumentState }] }),
    });
    expect(await response.json()).toEqual({ conflicts: [] });
  };
  const known = { _id: 'pushed', team: 'new', labels: withMembers(undefined, ['kept', 'gone']) };
  await push(ann, 'teams', null, { _id: 'new', members: ['ann', 'bob'] });
  await push(ann, 'issues', null, known);

  await push(ann, 'issues', known, { ...known, labels: withMembers(withoutMembers(known.labels, ['gone']), ['ann']) });
  await push(bob, 'issues', known, { ...known, labels: ['kept', 'gone', 'bob'] });

  const { document } = await read(a, '{ document(collection: "issues", id: "pushed") { value } }', ann);
  expect(membersOf(document.value.labels)).toEqual(['ann', 'bob', 'kept']);
});
