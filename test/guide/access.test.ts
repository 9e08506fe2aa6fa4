/** The team example of docs/guide/access.md is safe to copy, also beside the template's history and undo. */
import { join } from 'node:path';
import * as graphql from 'graphql';
import { createJiti } from 'jiti';
import { afterEach, beforeEach, expect, it } from 'vitest';
import * as tideline from '../../definitions/language.ts';
import { createTestSite, type TestSite } from '../../testing/testing.ts';
import { root } from '../tidy/source-files.ts';
import { blocksOf } from './pages.ts';

const blocks = blocksOf('docs/guide/access.md');
const example = blocks.find(({ tag, text }) => tag === 'collections' && text.includes('memberships'))?.text ?? '';
const founding = blocks.find(({ language }) => language === 'graphql')?.text ?? '';
const jiti = createJiti(import.meta.url, { virtualModules: { tideline, graphql }, fsCache: false });
const { default: collections } = jiti.evalModule(example, { filename: join(root, 'team-example.ts') }) as {
  default: tideline.CollectionSources;
};

let site: TestSite;

const send = (user: string, ...writes: string[]) =>
  site.user(user).execute(`mutation { ${writes.map((write) => `${write} { __typename }`).join(' ')} }`);
/** @returns the code of the refusal, or `done` */
const outcome = async (user: string, ...writes: string[]) =>
  (await send(user, ...writes)).errors?.[0]?.extensions?.code ?? 'done';
const add = (userId: string, role: string, team = 'acme', id = `${team} ${userId}`) =>
  `upsertMembership(membership: { _id: "${id}", team: "${team}", userId: "${userId}", role: ${role} })`;
const setRole = (id: string, role: string) => `updateMembership(id: "${id}", set: { role: ${role} })`;
const remove = (id: string) => `removeMembership(id: "${id}")`;
const found = (user: string, team: string) =>
  outcome(user, `createTeam(team: { _id: "${team}" })`, add(user, 'OWNER', team));

const everything = '{ teams { totalCount } memberships { totalCount } issues { nodes { title budget } } }';
const nothing = { teams: { totalCount: 0 }, memberships: { totalCount: 0 }, issues: { nodes: [] } };
const seenBy = async (user: string) => (await site.user(user).execute(everything)).data;

async function membershipOfAda(): Promise<string> {
  const { data } = await site.admin.execute<{ memberships: { nodes: { _id: string }[] } }>(
    '{ memberships(where: { userId: { eq: "ada" } }) { nodes { _id } } }',
  );
  return data?.memberships.nodes[0]?._id ?? '';
}

beforeEach(async () => {
  site = await createTestSite({ collections, history: { days: 30 } });
  expect((await site.user('ada').execute(founding)).errors).toBeUndefined();
  const issue = 'createIssue(issue: { _id: "leak", team: "acme", title: "Leak", budget: 300 })';
  expect(await outcome('ada', add('bob', 'MEMBER'), issue)).toBe('done');
});
afterEach(() => site.close());

it('A stranger reads nothing of a team', async () => {
  const history = '{ history(collection: "issues", id: "leak") { nodes { after } } }';

  expect(await seenBy('ada')).toMatchObject({ issues: { nodes: [{ title: 'Leak', budget: 300 }] } });
  expect(await seenBy('eve')).toEqual(nothing);
  expect((await site.anonymous.execute(everything)).data ?? nothing).toEqual(nothing);
  expect((await site.user('eve').execute(history)).data).toEqual({ history: { nodes: [] } });
});

it('A stranger cannot join a team, or write into it', async () => {
  expect(await found('eve', 'own')).toBe('done');

  for (const write of [
    add('eve', 'OWNER'),
    add('eve', 'MEMBER'),
    add('eve', 'OWNER', 'acme', 'own eve'),
    add('eve', 'OWNER', 'own', 'acme bob'),
    'upsertTeam(team: { _id: "acme", name: "Mine" })',
    'createIssue(issue: { team: "acme", title: "Spam" })',
  ])
    expect(await outcome('eve', write), write).toBe('FORBIDDEN');
  expect(await seenBy('eve')).toMatchObject({ teams: { totalCount: 1 }, issues: { nodes: [] } });
});

it('Only its founder joins a team that has no members', async () => {
  expect(await outcome('ada', 'createTeam(team: { _id: "new" })')).toBe('done');

  expect(await outcome('eve', add('eve', 'OWNER', 'new'))).toBe('FORBIDDEN');
  expect(await outcome('ada', add('ada', 'MEMBER', 'new'))).toBe('FORBIDDEN');
  expect(await outcome('ada', add('ada', 'OWNER', 'new'))).toBe('done');
});

it('A member cannot promote themselves, add or remove others, or reach a budget', async () => {
  expect(await found('bob', 'own')).toBe('done');

  for (const write of [
    setRole('acme bob', 'OWNER'),
    add('bob', 'OWNER'),
    add('bob', 'OWNER', 'acme', 'second'),
    add('eve', 'MEMBER'),
    remove(await membershipOfAda()),
    'updateIssue(id: "leak", set: { team: "own" })',
    'updateIssue(id: "leak", set: { budget: 1 })',
    'removeTeam(id: "acme")',
  ])
    expect(await outcome('bob', write), write).toBe('FORBIDDEN');
  expect(await seenBy('bob')).toMatchObject({ issues: { nodes: [{ title: 'Leak', budget: null }] } });
  expect(await outcome('bob', 'updateMembership(id: "acme bob", set: { nickname: "Bob" })')).toBe('done');
});

it('An owner learns nothing by adding a stranger', async () => {
  expect(await outcome('bob', 'updateMembership(id: "acme bob", set: { nickname: "Bob" })')).toBe('done');
  expect([await found('eve', 'own'), await outcome('eve', add('bob', 'MEMBER', 'own'))]).toEqual(['done', 'done']);

  const { data } = await site.user('eve').execute('{ memberships { nodes { teamId nickname } } }');

  const own = { teamId: 'own', nickname: null };
  expect(data).toEqual({ memberships: { nodes: [own, own] } });
});

it('One removal ends access, also on a device that has written offline', async () => {
  expect(await outcome('ada', add('bob', 'MEMBER', 'acme', 'second'))).toBe('NOT_UNIQUE');
  const sync = ['teams', 'memberships', 'issues'].map((collection) => ({ collection }));
  const phone = await site.user('bob').device({ sync });
  expect((await phone.execute(everything)).data).toMatchObject({ issues: { nodes: [{ title: 'Leak' }] } });
  await phone.goOffline();
  await phone.execute('mutation { updateIssue(id: "leak", set: { title: "Late" }) { __typename } }');

  expect(await outcome('ada', remove('acme bob'))).toBe('done');
  await phone.goOnline();
  await site.settled();

  expect([await seenBy('bob'), (await phone.execute(everything)).data]).toEqual([nothing, nothing]);
  expect(phone.client.status.get().refused).toHaveLength(1);
  expect(await seenBy('ada')).toMatchObject({ issues: { nodes: [{ title: 'Leak' }] } });
  expect(await outcome('bob', add('bob', 'MEMBER'))).toBe('FORBIDDEN');
});

it('A member who has left cannot return by an undo', async () => {
  const { extensions } = (await send('bob', remove('acme bob'))) as {
    extensions?: { causality: { transaction: string } };
  };

  expect(await outcome('bob', `undo(transaction: "${extensions?.causality.transaction}")`)).toBe('FORBIDDEN');
  expect(await seenBy('bob')).toEqual(nothing);
});

it('A team keeps an owner, so a removed founder stays out', async () => {
  expect(await outcome('ada', setRole('acme bob', 'OWNER'))).toBe('done');
  expect(await outcome('bob', remove(await membershipOfAda()))).toBe('done');

  expect(await outcome('bob', remove('acme bob'))).toBe('FORBIDDEN');
  expect(await outcome('bob', setRole('acme bob', 'MEMBER'))).toBe('FORBIDDEN');
  expect(await outcome('ada', add('ada', 'OWNER'))).toBe('FORBIDDEN');
  expect(await seenBy('ada')).toEqual(nothing);
});

it('A removed team leaves nothing behind', async () => {
  expect(await outcome('ada', 'removeTeam(id: "acme")')).toBe('done');

  expect((await site.admin.execute(everything)).data).toEqual(nothing);
});
